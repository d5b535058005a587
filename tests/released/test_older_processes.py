"""The first use of a new feature shuts out the processes of older releases."""

from __future__ import annotations

import json
from contextlib import ExitStack, closing, nullcontext
from pathlib import Path
from typing import Any

import psycopg
import pytest

from cartnet.base import versions
from cartnet.verification.simulator.release import load
from tests.postgres.pooler import POOL_SIZE, pgbouncer
from tests.postgres.server import Server
from tests.released import BEFORE_V7, LATEST, source
from tests.released.operator_calls import PASSWORD, failure, operator_at
from tests.released.stored.record import CONTACT
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.faults.disks import files
from tests.system.line_clients import LineClient, NoResponse
from tests.system.webhooks import ScriptedWebhook

SETTINGS = f"""[operator]
password = {PASSWORD}
[timing]
log_kept = 20
[shop]
currency = CHF
shipping = 590
tax = 8.1
"""
CODE = {"code": "TEN", "percent": "10"}
REFUSAL = "the shop uses features of format version 7"


def start(
    cluster: ProcessCluster, name: str, *options: str, release: bool = False
) -> None:
    """Start a process of today's code or of the release, without an admin port."""
    cluster.environment = {"PYTHONPATH": str(source(BEFORE_V7))} if release else {}
    cluster.start(name, *options, "--admin", "none")
    cluster.environment = {}


def start_replicas(
    cluster: ProcessCluster, name: str, *replicas: str, release: bool = False
) -> None:
    options = [f"--replica={each}" for each in replicas]
    start(cluster, name, *options, "--console", "none", release=release)


def blocker(address: str, operator: RetryingClient) -> str:
    """Try to create a discount code, and return the reason why that must wait."""
    error = failure(address, "put_discount", CODE, operator.session)
    assert (error.code, error.details) == ("unavailable", {"upgrading": True}), error
    return error.message


def buy(address: str) -> dict[str, Any]:
    with RetryingClient("", [address]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 2})
        return guest.call("checkout", {"contact": CONTACT})


class OlderClient:
    """A connection to one replica, which has begun the release's own handshake.

    :ivar refusal: the replica's reason for ending the handshake, if it has.
    """

    def __init__(self, address: str) -> None:
        hello = load(source(BEFORE_V7)).module("wire.hello")
        identity = hello.Identity(cluster="test", replica="console", purpose="client")
        self._handshake = hello.Handshake(
            "dialer", lambda: identity, "challenge", (b"",), lambda _: None
        )
        self.line = LineClient(address)
        self.refusal: str | None = None
        self._proof = self._exchange(self._handshake.start())

    def finish(self) -> OlderClient:
        if self.refusal is None:
            self._exchange(self._proof)
        return self

    def _exchange(self, line: bytes) -> Any:
        self.line.send(line + b"\n")
        reply = self.line.receive()
        if "error" in reply:
            self.refusal = reply["error"]["message"]
            return None
        return self._handshake.receive(json.dumps(reply, separators=",:").encode())

    def close(self) -> None:
        self.line.close()


def is_refused(address: str) -> bool:
    try:
        with closing(OlderClient(address)) as client:
            return REFUSAL in (client.finish().refusal or "")
    except NoResponse:
        return False


def wait_until_refused(cluster: ProcessCluster, *names: str) -> None:
    for name in names or cluster.addresses:
        eventually(lambda at=cluster.addresses[name]: is_refused(at), f"{name} refuses")


# --- Replicas ------------------------------------------------------------------------


def test_older_console(tmp_path: Path) -> None:
    """The console holds up new features while it runs, and cannot return later."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(
        tmp_path / "cluster", groups, console=True, extra=SETTINGS
    ) as cluster:
        start_replicas(cluster, "replicas", *cluster.addresses)
        start(cluster, "console", "--role", "console", release=True)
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
        start(cluster, "console", "--role", "console", release=True)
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
        start_replicas(cluster, "main", "lb0", "s1r0", "it0", "it1")
        start_replicas(cluster, "other", "it2")
        cluster.wait_until_upgraded()
        cluster.wait_until_leads("it0")
        (balancer,) = cluster.balancers
        operator = stack.enter_context(operator_at(balancer))
        follower = cluster.addresses["it1"]

        with closing(OlderClient(follower).finish()) as connected:
            assert connected.refusal is None
            assert "127.0.0.1 (console)" in blocker(balancer, operator)
            connected.line.call("ping")

        # One replica misses the switch, and one client is halfway through its
        # handshake.
        cluster.stop("other")
        late = stack.enter_context(closing(OlderClient(follower)))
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
        start_replicas(cluster, "main", "lb0", "s1r0", "it1", "it2")
        cluster.wait_until_serving()
        wait_until_refused(cluster, "lb0", "s1r0", "it1", "it2")
        operator.call("put_discount", CODE)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


@pytest.mark.parametrize("older", ["s1", "it", "lb"])
def test_older_group(older: str, tmp_path: Path) -> None:
    """Mixed groups sell at the configured tax, and new features wait for all groups."""
    groups = {"lb": 1 + (older == "lb"), "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, extra=SETTINGS) as cluster:
        behind = cluster.members(older)[-1]
        others = [name for name in cluster.addresses if name != behind]
        start_replicas(cluster, "older", behind, release=True)
        start_replicas(cluster, "newer", *others)
        cluster.wait_until_serving()
        cluster.wait_until_upgraded(*set(others) - set(cluster.members(older)))
        balancer = cluster.balancers[0]

        with operator_at(balancer) as operator:
            kept, cancelled = buy(balancer), buy(balancer)
            assert (kept["status"], kept["total"], kept["tax"]) == ("placed", 790, 59)
            operator.call("cancel_order", {"order": cancelled["id"]})
            line = {"order": kept["id"], "lines": [{"item": "A", "quantity": 1}]}
            error = failure(balancer, "refund_order", line, operator.session)
            assert error.details == {"upgrading": True}, error
            assert f"the upgrade of group {older} has not finished" in error.message
            assert buy(balancer)["total"] == 790, "the older group is not cut off"
            if older != "lb":
                with RetryingClient("", [balancer]) as guest:
                    guest.session = guest.call("create_guest")["session"]
                    guest.call("add_to_cart", {"item": "A", "quantity": 1})
                    error = failure(balancer, "quote", {}, guest.session)
                    assert error.details == {"upgrading": True}, error

            cluster.stop("older")
            start_replicas(cluster, "older", behind)
            (refund,) = operator.call("refund_order", line)["refunds"]
            assert refund["amount"] == 100
            assert operator.call("get_item", {"item": "A"})["stock"] == 97

        wait_until_refused(cluster)
        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


# --- PostgreSQL ----------------------------------------------------------------------


def assert_only_newer_writes(cluster: ProcessCluster) -> None:
    """Check that the process ``lb0`` of the release cannot write, but ``lb1`` can."""
    older, newer = cluster.balancers
    # A shop that was created on PostgreSQL requires the newest version.
    reason = "the shop uses features of format version"
    refusals = cluster.logs().count(reason)
    assert failure(older, "create_guest", {}).code == "unavailable"
    eventually(lambda: cluster.logs().count(reason) > refusals, "it logs the reason")
    assert buy(newer)["status"] == "placed"


def start_gateway(cluster: ProcessCluster, name: str, *, release: bool = False) -> None:
    start_replicas(cluster, name, name, release=release)
    cluster.wait_for_output(name, "serving after")


@pytest.mark.parametrize("route", ["direct", "pgbouncer"])
def test_postgresql(route: str, tmp_path: Path, server: Server) -> None:
    """The release creates the database, and writes to it until the first save.

    The release does not work behind PgBouncer, so it always connects directly.
    """
    direct = server.database(f"older_{route}")
    with (
        pgbouncer(server, direct) if route != "direct" else nullcontext(direct) as url,
        temporary_cluster(
            tmp_path / "cluster", {"lb": 2}, engine=direct, extra=SETTINGS
        ) as cluster,
    ):
        start_gateway(cluster, "lb0", release=True)
        cluster.warnings.append(r"warning  cartnet.ini: \[shop\] shipping: .+\n")
        settings = cluster.folder / "cartnet.ini"
        settings.write_text(settings.read_text().replace(direct, url))
        start_gateway(cluster, "lb1")
        older, newer = cluster.balancers
        first = buy(older)
        with RetryingClient("", [older]) as guest, operator_at(newer) as operator:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})
            operator.call("change_settings", {"expected_version": 0, "shipping": 990})

            checkout = {"contact": CONTACT}
            error = failure(older, "checkout", checkout, guest.session)
            assert error.code == "unavailable"
            order = operator.call("checkout", checkout, session=guest.session)
            assert order["total"] == 1090
            line = {"order": first["id"], "lines": [{"item": "A", "quantity": 1}]}
            assert operator.call("refund_order", line)["refunds"][0]["amount"] == 100
        assert_only_newer_writes(cluster)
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
        tmp_path / "cluster", {"lb": 1}, engine=engine, extra=SETTINGS
    ) as cluster:
        start_replicas(cluster, "older", "lb0", release=True)
        cluster.wait_for_output("older", "serving after")  # It creates the database.
        cluster.stop("older")
        start_replicas(cluster, "lb0", "lb0")
        (balancer,) = cluster.balancers
        with operator_at(balancer) as operator, psycopg.connect(engine) as older:
            write = "UPDATE it.items SET name = name WHERE item = 'A'"
            older.execute(write)
            error = failure(balancer, "put_discount", CODE, operator.session)
            assert error.code == "unavailable"
            older.commit()

            operator.call("put_discount", CODE)
            with pytest.raises(psycopg.Error, match="first run SET cartnet"):
                older.execute(write)
            older.rollback()
            older.execute("SET cartnet.format_version = 7")
            assert older.execute(write).rowcount == 1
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
        start_gateway(cluster, "lb0", release=True)
        start_gateway(cluster, "lb1")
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


def test_postgresql_replaces_the_triggers(tmp_path: Path, server: Server) -> None:
    """The latest release's own triggers let it write whatever the shop requires.

    Once today's code has opened the database, the newest version shuts it out too, and
    takes the background jobs away from it.
    """
    (port,) = free_ports(1)
    engine = server.database("older_triggers")
    with (
        temporary_cluster(
            tmp_path / "cluster", {"lb": 2}, engine=engine, extra=with_webhook(port)
        ) as cluster,
        ExitStack() as stack,
    ):
        books = ScriptedWebhook(port)
        stack.callback(books.end)
        cluster.environment = {"PYTHONPATH": str(source(LATEST))}
        cluster.start_replica("lb0")
        cluster.wait_for_output("lb0", "serving after")
        start_gateway(cluster, "lb1")
        older, newer = cluster.balancers
        with RetryingClient("", [older]) as guest, operator_at(newer) as operator:
            guest.session = guest.call("create_guest")["session"]
            buy(older)
            eventually(lambda: books.taken, "the release delivers the first order")

            # No feature needs the newest version yet, so this does what the gate does.
            for group in ("lb", "s1", "it"):
                server.sql(
                    f"SET cartnet.format_version = {versions.NEWEST};"
                    f" UPDATE {group}.machine SET minimum_version = {versions.NEWEST}",
                    "older_triggers",
                )

            for call, args, session in (
                ("add_to_cart", {"item": "A", "quantity": 1}, guest.session),
                ("change_item", {"item": "A", "price": 1}, operator.session),
                ("create_account", {"username": "ann", "password": PASSWORD}, ""),
            ):
                assert failure(older, call, args, session).code == "unavailable"
            order = buy(newer)

            def has_delivered() -> bool:
                (receiver,) = operator.call("list_receivers")["receivers"]
                last = books.taken[-1]["order"]["id"]
                return last == order["id"] and not receiver["waiting"]

            eventually(has_delivered, "today's code delivers the second order")
        assert f"features of format version {versions.NEWEST}" in cluster.logs()
        cluster.stop()


@pytest.mark.parametrize("way", ["pg_dump", "restore", "copy"])
def test_postgresql_after_a_move(way: str, tmp_path: Path, server: Server) -> None:
    """The rule travels with the data."""
    origin = server.database(f"older_before_{way}") if way == "pg_dump" else ""
    target = server.database(f"older_after_{way}")
    backup = str(tmp_path / "shop.backup")
    groups = {"lb": 1} if origin else {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(
        tmp_path / "before", groups, engine=origin, extra=SETTINGS
    ) as cluster:
        if origin:  # The release could not even start on a shop that today's code made.
            start_gateway(cluster, "lb0", release=True)
            cluster.stop("lb0")
        start_replicas(cluster, "replicas", *cluster.addresses)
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
        tmp_path / "after", {"lb": 2}, engine=target, extra=SETTINGS
    ) as cluster:
        if way == "restore":
            assert cluster.tool("restore", backup).returncode == 0
        start_replicas(cluster, "lb0", "lb0", release=True)
        start_replicas(cluster, "lb1", "lb1")
        for name in ("lb0", "lb1"):
            cluster.wait_for_output(name, "serving after")
        assert_only_newer_writes(cluster)
        cluster.stop()
