"""The first use of a new feature shuts out the processes of the previous release."""

import sys
from contextlib import ExitStack, closing, nullcontext
from pathlib import Path
from typing import Any

import psycopg
import pytest

from cartnet.base.versions import NEWEST, OLDEST_SERVED
from tests.postgres.pooler import POOL_SIZE, pgbouncer
from tests.postgres.server import Server
from tests.released import LATEST, source
from tests.released.operator_calls import failure, operator_at
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    OPERATOR,
    PASSWORD,
    ClusterClient,
    buy,
    start,
    start_replicas,
    wait_until_started,
)
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.faults.disks import files
from tests.system.line_clients import NoResponse
from tests.system.webhooks import ScriptedWebhook

SETTINGS = f"{OPERATOR}[timing]\nlog_kept = 20\n"
CODE = {"code": "TEN", "percent": "10"}
REFUSAL = f"the shop uses features of format version {NEWEST}"
WRITE = "UPDATE it.items SET name = name WHERE item = 'A'"
AS_PREVIOUS_RELEASE = f"-c cartnet.format_version={OLDEST_SERVED}"

DISCOUNTS_ARE_NEW = f"""
import runpy, sys
from cartnet.shop.discounts.calls import PUT_DISCOUNT
PUT_DISCOUNT.since = {NEWEST}
_, _, *sys.argv = sys.argv
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper whose process takes ``put_discount`` for a call of the newest format."""


def start_newer(cluster: ProcessCluster, name: str, *replicas: str) -> None:
    wrapper = [sys.executable, "-c", DISCOUNTS_ARE_NEW]
    start_replicas(cluster, name, *replicas, wrapper=wrapper)


def start_older(cluster: ProcessCluster, name: str, *replicas: str) -> None:
    start_replicas(cluster, name, *replicas, code=source(LATEST))


def blocker(address: str, operator: RetryingClient) -> str:
    """Try to create a discount code, and return the reason why that must wait."""
    error = failure(address, "put_discount", CODE, operator.session)
    assert (error.code, error.details) == ("unavailable", {"upgrading": True}), error
    return error.message


def is_refused(address: str) -> bool:
    try:
        with closing(ClusterClient(address, OLDEST_SERVED)) as client:
            return REFUSAL in (client.finish().refusal or "")
    except NoResponse:
        return False


def wait_until_refused(cluster: ProcessCluster, *names: str) -> None:
    for name in names or cluster.addresses:
        eventually(lambda at=cluster.addresses[name]: is_refused(at), f"{name} refuses")


# --- Replicas ------------------------------------------------------------------------


def test_older_console(tmp_path: Path) -> None:
    """The console holds up new features while it runs, and cannot return later."""
    options = ("--role", "console", "--admin", "none")
    with temporary_cluster(
        tmp_path / "cluster", ONE_REPLICA_EACH, console=True, extra=SETTINGS
    ) as cluster:
        start_newer(cluster, "replicas", *cluster.addresses)
        start(cluster, "console", *options, code=source(LATEST))
        cluster.wait_for_output("console", "serving after")
        (balancer,) = cluster.balancers
        with operator_at(balancer) as operator:
            message = blocker(balancer, operator)
            assert "an older release still runs on 127.0.0.1 (" in message
            operator.call("change_item", {"item": "A", "price": 200})
            assert operator.call("list_discounts") == {"discounts": []}

            cluster.stop("console")
            assert failure(balancer, "put_discount", CODE).code == "unauthenticated"
            assert not is_refused(balancer), "only staff can shut processes out"
            operator.call("put_discount", CODE)

        wait_until_refused(cluster)
        start(cluster, "console", *options, code=source(LATEST))
        logged = f"rejected a connection from 127.0.0.1: {REFUSAL}"
        eventually(lambda: logged in cluster.logs(), "the replicas log the refusal")
        cluster.stop()


def test_followers_restarts_and_snapshots(tmp_path: Path) -> None:
    """Every replica counts, and keeps refusing whatever happens to it."""
    groups = {"lb": 1, "s1": 1, "it": 3}
    with (
        temporary_cluster(tmp_path / "cluster", groups, extra=SETTINGS) as cluster,
        ExitStack() as stack,
    ):
        start_newer(cluster, "main", "lb0", "s1r0", "it0", "it1")
        start_replicas(cluster, "other", "it2")
        cluster.wait_until_upgraded()
        cluster.wait_until_leads("it0")
        (balancer,) = cluster.balancers
        operator = stack.enter_context(operator_at(balancer))
        follower = cluster.addresses["it1"]

        with closing(ClusterClient(follower, OLDEST_SERVED).finish()) as connected:
            assert connected.refusal is None
            assert "127.0.0.1 (console)" in blocker(balancer, operator)
            connected.line.call("ping")

        # One replica misses the switch, and one client is halfway through its
        # handshake.
        cluster.stop("other")
        late = stack.enter_context(closing(ClusterClient(follower, OLDEST_SERVED)))
        operator.call("put_discount", CODE)
        wait_until_refused(cluster, "lb0", "s1r0", "it0", "it1")
        assert REFUSAL in (late.finish().refusal or "")

        for stock in range(100):
            operator.call("change_item", {"item": "A", "stock": stock})
        for path in files(cluster, "it2"):
            path.unlink()
        start_replicas(cluster, "other", "it2")
        wait_until_refused(cluster, "it2")
        eventually(lambda: "installed a snapshot" in cluster.logs(), "it2 logs it")

        # Without it0, an election needs it2, which votes once it has stored that its
        # new file is registered.
        own_log = cluster.folder / "logs" / "it2.log"
        eventually(
            lambda: "so that replica can vote" in own_log.read_text(), "it2 can vote"
        )
        cluster.stop("other")
        cluster.kill("main")
        start_newer(cluster, "main", "lb0", "s1r0", "it1", "it2")
        cluster.wait_until_serving()
        wait_until_refused(cluster, "lb0", "s1r0", "it1", "it2")
        operator.call("put_discount", CODE)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


@pytest.mark.parametrize("older", ["s1", "it", "lb"])
def test_older_group(older: str, tmp_path: Path) -> None:
    """Mixed groups sell, and new features wait for all groups."""
    groups = {"lb": 1 + (older == "lb"), "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, extra=SETTINGS) as cluster:
        behind = cluster.members(older)[-1]
        others = [name for name in cluster.addresses if name != behind]
        start_older(cluster, "older", behind)
        start_newer(cluster, "newer", *others)
        cluster.wait_until_serving()
        cluster.wait_until_upgraded(*set(others) - set(cluster.members(older)))
        balancer = cluster.balancers[0]

        with operator_at(balancer) as operator:
            message = blocker(balancer, operator)
            assert f"the upgrade of group {older} has not finished" in message
            assert buy(balancer)["status"] == "placed", "the older group is not cut off"

            cluster.stop("older")
            start_replicas(cluster, "older", behind)
            operator.call("put_discount", CODE)

        wait_until_refused(cluster)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


# --- PostgreSQL ----------------------------------------------------------------------


def start_both(cluster: ProcessCluster) -> None:
    """Let the previous release create the database as lb0, and add today's lb1."""
    start_older(cluster, "lb0", "lb0")
    wait_until_started(cluster, "lb0")
    start_newer(cluster, "lb1", "lb1")
    wait_until_started(cluster, "lb1")


@pytest.mark.parametrize("route", ["direct", "pgbouncer"])
def test_postgresql(route: str, tmp_path: Path, server: Server) -> None:
    """The previous release writes to every group until a new feature is used."""
    direct = server.database(f"older_{route}")
    with (
        pgbouncer(server, direct) if route != "direct" else nullcontext(direct) as url,
        temporary_cluster(
            tmp_path / "cluster", {"lb": 2}, engine=url, extra=SETTINGS
        ) as cluster,
    ):
        start_both(cluster)
        older, newer = cluster.balancers
        buy(older)
        with RetryingClient("", [older]) as guest, operator_at(newer) as operator:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})

            operator.call("put_discount", CODE)

            checkout = {"contact": {"email": "guest@example.org"}}
            refused: list[tuple[str, dict[str, Any], str]] = [
                ("checkout", checkout, guest.session),
                ("change_item", {"item": "A", "price": 1}, operator.session),
                ("create_account", {"username": "ann", "password": PASSWORD}, ""),
            ]
            for call, args, session in refused:
                assert failure(older, call, args, session).code == "unavailable"
            order = operator.call("checkout", checkout, session=guest.session)
            assert order["total"] == 100
        eventually(lambda: REFUSAL in cluster.logs(), "lb0 logs the reason")
        # No pooled session passes the newer process's version on to another client.
        with psycopg.connect(url, autocommit=True, prepare_threshold=None) as other:
            for _ in range(2 * POOL_SIZE):
                with pytest.raises(psycopg.Error, match=REFUSAL):
                    other.execute("DELETE FROM s1.carts")
        cluster.stop()


def test_postgresql_waits_for_older_writes(tmp_path: Path, server: Server) -> None:
    """A write that began before the switch cannot commit after it."""
    engine = server.database("older_in_flight")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=SETTINGS
    ) as cluster:
        start_both(cluster)
        cluster.stop("lb0")
        balancer = cluster.balancers[1]
        with (
            operator_at(balancer) as operator,
            psycopg.connect(engine, options=AS_PREVIOUS_RELEASE) as older,
        ):
            older.execute(WRITE)
            error = failure(balancer, "put_discount", CODE, operator.session)
            assert error.code == "unavailable"
            older.commit()

            operator.call("put_discount", CODE)
            with pytest.raises(psycopg.Error, match="first run SET cartnet"):
                older.execute(WRITE)
            older.rollback()
            older.execute(f"SET cartnet.format_version = {NEWEST}")
            assert older.execute(WRITE).rowcount == 1
        cluster.stop()


def with_webhook(port: int) -> str:
    return f"""{SETTINGS}[webhook:books]
url = http://127.0.0.1:{port}/
secret = whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD
"""


def test_postgresql_takes_over_background_jobs(tmp_path: Path, server: Server) -> None:
    """The release cannot record its progress any more, so it must not send webhooks."""
    (port,) = free_ports(1)
    engine = server.database("older_jobs")
    with (
        temporary_cluster(
            tmp_path / "cluster", {"lb": 2}, engine=engine, extra=with_webhook(port)
        ) as cluster,
        ExitStack() as stack,
    ):
        books = ScriptedWebhook(port)
        stack.callback(books.end)
        start_both(cluster)
        with operator_at(cluster.balancers[1]) as operator:

            def has_caught_up() -> bool:
                (receiver,) = operator.call("list_receivers")["receivers"]
                return not receiver["waiting"]

            buy(cluster.balancers[0])
            eventually(has_caught_up, "the release delivers the first order")
            operator.call("put_discount", CODE)
            order = buy(cluster.balancers[1])
            eventually(has_caught_up, "today's code delivers the second order")
        assert books.taken[-1]["order"]["id"] == order["id"]
        cluster.stop()


@pytest.mark.parametrize("way", ["pg_dump", "restore", "copy"])
def test_postgresql_after_a_move(way: str, tmp_path: Path, server: Server) -> None:
    """The rule travels with the data."""
    origin = server.database(f"older_before_{way}") if way == "pg_dump" else ""
    target = server.database(f"older_after_{way}")
    backup = str(tmp_path / "shop.backup")
    groups = {"lb": 1} if origin else ONE_REPLICA_EACH
    with temporary_cluster(
        tmp_path / "before", groups, engine=origin, extra=SETTINGS
    ) as cluster:
        if origin:  # A database that today's code creates has the rule at once.
            start_older(cluster, "lb0", "lb0")
            wait_until_started(cluster, "lb0")
            cluster.stop("lb0")
        start_newer(cluster, "replicas", *cluster.addresses)
        with operator_at(cluster.balancers[0]) as operator:
            operator.call("put_discount", CODE)
        if way == "restore":
            assert cluster.tool("backup", backup).returncode == 0
        cluster.stop()
        if way == "copy":
            assert cluster.tool("copy", "--to", target).returncode == 0
        elif way == "pg_dump":
            dump = server.run("pg_dump", *server.target, f"older_before_{way}")
            server.sql(dump, f"older_after_{way}")

    with temporary_cluster(
        tmp_path / "after", {"lb": 1}, engine=target, extra=SETTINGS
    ) as cluster:
        if way == "restore":
            assert cluster.tool("restore", backup).returncode == 0
        with (
            psycopg.connect(target, options=AS_PREVIOUS_RELEASE) as older,
            pytest.raises(psycopg.Error, match=REFUSAL),
        ):
            older.execute(WRITE)
        start_replicas(cluster, "lb0", "lb0")
        assert buy(cluster.balancers[0])["status"] == "placed"
        cluster.stop()
