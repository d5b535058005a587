"""``/readyz`` and the log explain why the database is unusable."""

from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import psycopg
import pytest

from cartnet.postgres import schema
from tests.postgres.processes import process
from tests.postgres.server import Server, pair
from tests.postgres.shop import TOPOLOGY
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually


def wait_for_readyz(cluster: ProcessCluster, status: int, text: str = "") -> None:
    def matches() -> bool:
        with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as connection:
            connection.request("GET", "/readyz")
            response = connection.getresponse()
            return response.status == status and text in response.read().decode()

    eventually(matches, f"/readyz says {status} {text}", 0.1)


def test_read_only_database_is_not_ready(
    tmp_path: Path, server: Server, engine: str
) -> None:
    """Managed databases become read-only when their disk is nearly full."""
    with process(tmp_path, engine) as cluster:
        wait_for_readyz(cluster, 200)
        server.sql("ALTER SYSTEM SET default_transaction_read_only = on")
        server.control("reload")
        try:
            wait_for_readyz(cluster, 503, "the database is read-only")
        finally:
            server.sql("ALTER SYSTEM RESET default_transaction_read_only")
            server.control("reload")
        wait_for_readyz(cluster, 200)
        assert "the database is read-only: " in cluster.logs()


@pytest.mark.usefixtures("server")
def test_missing_synchronous_standby_is_not_ready(tmp_path: Path) -> None:
    with pair() as (primary, standby):
        primary.replicate_to([standby])
        with process(tmp_path, primary.database("shop")) as cluster:
            wait_for_readyz(cluster, 200)
            standby.control("stop", "-m", "immediate")
            wait_for_readyz(cluster, 503, "synchronous standby")
            standby.control("start")
            wait_for_readyz(cluster, 200)


def test_refused_functions_are_logged(
    tmp_path: Path, server: Server, engine: str
) -> None:
    """The shop works without these functions, so only the log shows the problem."""
    database = engine.rpartition("/")[2]
    server.sql(
        f"CREATE ROLE limited LOGIN; GRANT ALL ON DATABASE {database} TO limited;"
        " REVOKE ALL ON FUNCTION pg_try_advisory_lock(bigint), pg_notify,"
        " pg_try_advisory_xact_lock(bigint) FROM PUBLIC",
        database,
    )
    limited = engine.replace("postgres@", "limited@")
    with process(tmp_path, limited, "[backup]\nfolder = backups\n") as cluster:
        for text in (
            "(mail, webhooks and backups): permission denied",
            "changes later: permission denied",
        ):
            eventually(lambda: text in cluster.logs(), text)  # noqa: B023 (called at once)
        wait_for_readyz(cluster, 200)


def test_shard_mismatch_is_not_ready(tmp_path: Path, engine: str) -> None:
    with psycopg.connect(engine, autocommit=True) as connection:
        schema.create(TOPOLOGY, connection)
    cluster = ProcessCluster(tmp_path, {"lb": 1}, console=True, engine=engine)
    try:
        cluster.start("all", "--role", "all")
        cluster.wait_for_output("all", "console ")
        wait_for_readyz(cluster, 503, "has the shards s1, s2")
    finally:
        cluster.kill_all()


def test_web_server_that_cannot_write_is_not_ready(
    tmp_path: Path, server: Server, engine: str
) -> None:
    """The balancer is another process, and can write."""
    database = engine.rpartition("/")[2]
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 1}, engine=engine, console=True
    ) as cluster:
        cluster.start_each()
        cluster.wait_for_output("lb0", "serving after")
        cluster.environment = {"PGOPTIONS": "-c cartnet.test_process=web"}
        cluster.start("web", "--role", "console", "--admin", "none")
        cluster.wait_for_output("web", "serving after")
        wait_for_readyz(cluster, 200)
        server.sql(
            "ALTER TABLE it.heartbeat ADD CHECK (current_setting("
            "'cartnet.test_process', true) IS DISTINCT FROM 'web')",
            database,
        )
        wait_for_readyz(cluster, 503, "the database refuses writes")
