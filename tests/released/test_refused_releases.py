"""A release before the previous one is refused, and its operator learns what to do."""

import re
import shutil
from contextlib import suppress
from pathlib import Path

import pytest

from cartnet import __version__
from cartnet.base import versions
from tests.postgres.server import Server
from tests.released import LATEST, source
from tests.released.operator_calls import failure
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    ask_replica,
    back_up,
    buy,
    database_minimums,
    get,
    start,
    start_host,
    start_replicas,
    wait_for_readiness,
    wait_until_started,
)
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, NoResponse

TOO_OLD = versions.OLDEST_SERVED - 1
WEB_SERVER = ("--role", "console", "--admin", "none")


@pytest.fixture(scope="module")
def too_old(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of the previous release that claims the format of the one before it."""
    folder = tmp_path_factory.mktemp("too-old") / "source"
    shutil.copytree(source(LATEST), folder)
    path = folder / "cartnet" / "base" / "versions.py"
    text, count = re.subn(r"(?m)^NEWEST\b.+", f"NEWEST = {TOO_OLD}", path.read_text())
    assert count == 1
    path.write_text(text)
    return folder


def advice(name: str) -> str:
    return (
        f"{name} runs a release before {LATEST}, which cannot run beside"
        f" cartnet {__version__}: install {__version__} on its host"
    )


def wait_until_logged(cluster: ProcessCluster, name: str, text: str) -> None:
    log = cluster.folder / "logs" / f"{name}.log"
    eventually(lambda: text in log.read_text(), f"{name} logs {text!r}", 0.1)


def test_replica(tmp_path: Path, too_old: Path) -> None:
    """A forgotten member does not hold up its group, and catches up once replaced."""
    groups = {"lb": 1, "s1": 3, "it": 1}
    others = ("lb0", "s1r0", "s1r1", "it0")
    with temporary_cluster(tmp_path / "cluster", groups) as cluster:
        start_replicas(cluster, "others", *others, code=too_old)
        start_replicas(cluster, "forgotten", "s1r2", code=too_old)
        wait_until_started(cluster, "others", "forgotten")
        buy(cluster.balancers[0])
        cluster.wait_until_caught_up("s1")
        cluster.stop("others")

        start_replicas(cluster, "others", *others)

        wait_until_logged(cluster, "s1r0", advice("s1r2"))
        wait_until_logged(cluster, "s1r2", advice("s1r2"))
        assert buy(cluster.balancers[0])["status"] == "placed"
        assert ask_replica(cluster, "s1r2", "status")["version"] == TOO_OLD

        cluster.stop("forgotten")
        start_replicas(cluster, "forgotten", "s1r2")
        cluster.wait_until_upgraded()
        cluster.wait_until_caught_up("s1")
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


def test_web_server_and_backup(tmp_path: Path, too_old: Path) -> None:
    with temporary_cluster(
        tmp_path / "cluster", ONE_REPLICA_EACH, console=True
    ) as cluster:
        start_replicas(cluster, "replicas", *cluster.addresses, code=too_old)
        start(cluster, "web", *WEB_SERVER, code=too_old)
        wait_until_started(cluster, "replicas", "web")
        wait_for_readiness(cluster.console_port, 200)
        cluster.stop("replicas")

        start_replicas(cluster, "replicas", *cluster.addresses)

        wait_until_started(cluster, "replicas")
        wait_until_logged(cluster, "it0", advice("console"))
        wait_for_readiness(cluster.console_port, 503)
        assert get(cluster.console_port, "/api/v1/items/A")[0] == 503
        assert f"Use cartnet {__version__}." in str(back_up(cluster, "old", too_old))
        assert back_up(cluster, "new") is None
        cluster.stop()


def test_postgresql(tmp_path: Path, too_old: Path, server: Server) -> None:
    """The first start of today's code stops an old process's writes, and backups."""
    engine = server.database("too_old")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, console=True
    ) as cluster:
        older, newer = cluster.balancers
        start_host(cluster, 0, too_old)
        start(cluster, "web", *WEB_SERVER, code=too_old)
        wait_until_started(cluster, "host0", "web")
        buy(older)
        wait_for_readiness(cluster.console_port, 200)

        start_host(cluster, 1)

        wait_until_started(cluster, "host1")
        assert database_minimums(server, "too_old") == {versions.OLDEST_SERVED}
        assert failure(older, "create_guest", {}).code == "unavailable"
        reason = "does not support: upgrade and restart the process"
        eventually(lambda: reason in cluster.logs(), "the old process logs why", 0.1)
        wait_for_readiness(cluster.console_port, 503)
        refusal = back_up(cluster, "old", too_old)
        assert "the release that the shop runs" in str(refusal)
        assert back_up(cluster, "new") is None
        assert buy(newer)["status"] == "placed"
        cluster.stop()


def test_closed_replica_is_a_witness(tmp_path: Path, too_old: Path) -> None:
    """A directory that lost its file during the upgrade does not start empty."""
    groups = {"lb": 1, "s1": 3, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups) as cluster:
        start_replicas(cluster, "old", *cluster.addresses, code=too_old)
        wait_until_started(cluster, "old")
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
        cluster.stop()
        for path in cluster.folder.glob("db/lb0.*"):
            path.unlink()

        start_replicas(
            cluster, "alone", "s1r0"
        )  # It cannot upgrade without a majority.

        def known_groups() -> list[str] | None:
            with suppress(NoResponse, ErrorResponse):
                return ask_replica(cluster, "s1r0", "list_known_groups")["groups"]
            return None

        assert eventually(known_groups, "s1r0 answers", 0.1) == ["lb"]
        with pytest.raises(ErrorResponse, match="is not serving yet"):
            ask_replica(cluster, "s1r0", "get_versions")
        start_replicas(cluster, "directory", "lb0")
        eventually(
            lambda: "no replica has the group's data" in cluster.logs(),
            "the directory refuses to start empty",
            0.1,
        )
        assert ask_replica(cluster, "s1r0", "status")["version"] == TOO_OLD
