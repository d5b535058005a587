"""Nothing is lost or duplicated when a process, a connection or the server fails."""

from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import psycopg
import pytest

from tests.postgres.copied_orders import events
from tests.postgres.processes import (
    OPERATOR,
    TERMINATE_CONNECTIONS,
    check_shopping_amid_faults,
    check_webhook_failover,
    processes,
)
from tests.postgres.server import Server, folder
from tests.system.clusters import ProcessCluster, free_ports
from tests.system.conditions import eventually
from tests.system.shoppers import Shopper, ShopperGroup


@pytest.fixture
def cluster(tmp_path: Path, engine: str) -> Iterator[ProcessCluster]:
    with processes(tmp_path, engine) as cluster:
        yield cluster


def test_shopping_survives_faults(cluster: ProcessCluster, server: Server) -> None:
    check_shopping_amid_faults(cluster, server)


class SpreadShoppers(ShopperGroup):
    """Shoppers who each buy an item of their own, so that their checkouts overlap."""

    def create_shoppers(self, count: int) -> list[Shopper]:
        names = [f"own{n}" for n in range(count)]
        with self.operator() as operator:
            for name in names:
                item = {"item": name, "name": name, "price": 5, "stock": self.STOCK}
                operator.call("put_item", item)
        return [Shopper(self.customer(name), name) for name in names]


def test_feed_survives_kills_before_draining(
    cluster: ProcessCluster, server: Server, engine: str
) -> None:
    """A reader that resumes from its cursor gets each order once, in a stable place."""
    crowd = SpreadShoppers(cluster.balancers, OPERATOR)
    crowd.open(6)
    seen: list[tuple[str, str]] = []
    try:
        with crowd.operator() as reader:

            def read_on() -> int:
                seen.extend(events(reader, seen[-1][0] if seen else ""))
                return len(seen)

            for name in cluster.addresses:
                crowd.wait_for_progress()
                cluster.kill(name)
                read_on()
                cluster.start_replica(name)
            with psycopg.connect(engine) as holder:
                holder.execute("SELECT FROM it.counters FOR UPDATE")
                crowd.wait_for_progress()  # Checkouts succeed while draining is stuck.
                crowd.close()
                cluster.kill(*cluster.addresses)
                server.sql(TERMINATE_CONNECTIONS)
                assert holder.execute("SELECT 1 FROM it.backlog").fetchall()
            cluster.start_replica("lb0")
            placed = [order for each in crowd.shoppers for order in each.orders]
            eventually(lambda: read_on() >= len(placed), "the feed is complete")
            assert sorted(order for _, order in seen) == sorted(placed)
            assert events(reader) == seen
        assert "Traceback" not in cluster.logs()
    finally:
        crowd.close()


def test_webhook_delivery_fails_over(tmp_path: Path, engine: str) -> None:
    check_webhook_failover(tmp_path, engine)


def test_shopping_survives_a_stalled_database(
    cluster: ProcessCluster, server: Server, engine: str
) -> None:
    """Processes survive while the database waits for a standby or for a lock."""
    standbys = "ALTER SYSTEM SET synchronous_standby_names = '{}'"
    waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    crowd = ShopperGroup(cluster.balancers, OPERATOR)
    crowd.open(6)
    try:
        crowd.wait_for_progress()
        server.sql(standbys.format("away"))
        server.control("reload")
        eventually(lambda: int(server.sql(waits)) > 1, "some wait for the standby")
        server.sql(TERMINATE_CONNECTIONS)
        server.sql(standbys.format(""))
        server.control("reload")
        crowd.wait_for_progress()
        with psycopg.connect(engine) as holder:
            holder.execute("LOCK TABLE it.items")
            log = server.folder / f"{server.node}.log"
            before = log.read_text().count("due to lock timeout")
            eventually(
                lambda: log.read_text().count("due to lock timeout") > before + 6,
                "transactions give up on the lock",
            )
        crowd.wait_for_progress()
        crowd.verify()
        assert "Traceback" not in cluster.logs()
    finally:
        server.sql(standbys.format(""))
        server.control("reload")
        crowd.close()


def test_failover_loses_nothing(tmp_path: Path) -> None:
    """A promoted synchronous standby has every acknowledged write."""
    with folder() as path:
        primary, standby = (
            Server(path, port, f"n{n}") for n, port in enumerate(free_ports(2))
        )
        primary.initialise()
        primary.control("start")
        try:
            primary.replicate_to([standby])
            hosts = f"127.0.0.1:{primary.port},127.0.0.1:{standby.port}"
            engine = primary.database("shop").replace(
                f"127.0.0.1:{primary.port}", hosts
            )
            with processes(tmp_path, engine) as cluster:
                crowd = ShopperGroup(cluster.balancers, OPERATOR)
                crowd.open(6)
                try:
                    crowd.wait_for_progress()
                    primary.control("stop", "-m", "immediate")
                    cluster.kill("lb0")
                    standby.control("promote")
                    crowd.wait_for_progress()
                    cluster.start_replica("lb0")
                    crowd.wait_for_progress()
                    crowd.verify()
                finally:
                    crowd.close()
        finally:
            for node in (standby, primary):
                if node.is_running:
                    node.control("stop", "-m", "immediate")


def test_console_is_ready_while_the_database_is_up(
    cluster: ProcessCluster, server: Server
) -> None:

    def status() -> int:
        connection = HTTPConnection("127.0.0.1", cluster.console_port)
        with closing(connection):
            connection.request("GET", "/readyz")
            return connection.getresponse().status

    cluster.start("console", "--role", "console", "--admin", "none")
    cluster.wait_for_output("console", "serving after")
    eventually(lambda: status() == 200, "the console is ready")
    server.control("stop", "-m", "immediate")
    try:
        eventually(lambda: status() == 503, "the console notices")
    finally:
        server.control("start")
    eventually(lambda: status() == 200, "the console is ready again")
    assert "Traceback" not in cluster.logs()
