"""A shop that is restarted with a ``[shard:s2]`` section missing."""

import itertools
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.order_events import events
from tests.system.probes import request
from tests.system.webhooks import SECRET, ScriptedWebhook

GROUPS = {"lb": 1, "s1": 1, "s2": 1, "it": 1}


def order_on_s2(cluster: ProcessCluster, *, guest: bool) -> RetryingClient:
    """Return a customer of s2 whose order is in the feed."""
    for number in itertools.count():
        with RetryingClient(f"user{number}", cluster.balancers) as customer:
            if guest:
                customer.session = customer.call("create_guest")["session"]
            else:
                customer.sign_up()
            if customer.session.startswith("s2."):
                customer.call("add_to_cart", {"item": "A", "quantity": 1})
                customer.call("checkout", {"contact": {"email": "ann@example.com"}})
                break
    with cluster.operator() as operator:
        eventually(lambda: events(operator), "the feed has the order")
    return customer


@contextmanager
def without_s2(cluster: ProcessCluster) -> Iterator[None]:
    """Run the cluster without the shard's section and files, then restore them."""
    cluster.stop()
    path = cluster.folder / "cartnet.ini"
    whole = path.read_text()
    section = f"[shard:s2]\nreplicas = {cluster.addresses['s2r0']}\n"
    path.write_text(whole.replace(section, ""))
    moved = [*cluster.folder.glob("db/s2r0.*")]
    for file in moved:
        file.rename(cluster.folder / file.name)
    cluster.start("all", "--role", "all")
    yield
    cluster.stop()
    for file in moved:
        (cluster.folder / file.name).rename(file)
    path.write_text(whole)
    cluster.start_all()


@pytest.mark.parametrize("guest", [True, False])
def test_missing_shard(tmp_path: Path, guest: bool) -> None:
    """While the shard is missing, no data is lost and no response is misleading."""
    [port] = free_ports(1)
    extra = (
        f"[webhook:books]\nurl = http://127.0.0.1:{port}/\nsecret = {SECRET}\n"
        "[shop]\nguests = yes\n"
    )
    with temporary_cluster(
        tmp_path / "shop", GROUPS, console=True, extra=extra
    ) as cluster:
        cluster.warnings.append(r"warning  not ready: .*\n")
        cluster.warnings.append(r"warning  shard s2 has no files in db and no .*\n")
        cluster.start_all()
        with cluster.operator() as operator:
            eventually(lambda: operator.call("list_receivers")["receivers"], "a hook")
        customer = order_on_s2(cluster, guest=guest)
        eventually(lambda: has_shard_map(cluster), "the map has been started")
        receiver = None
        try:
            with without_s2(cluster):
                receiver = ScriptedWebhook(port)
                check_errors(cluster, customer, guest=guest)
                assert receiver.taken == []
            [event] = eventually(lambda: receiver.taken, "the webhook gets the order")
        finally:
            if receiver is not None:
                receiver.end()
        assert event["order"]["user"] is not None
        assert request(cluster, "/api/v1/cart", session=customer.session)[0] == 200
        eventually(lambda: request(cluster, "/readyz")[0] == 200, "it is ready")
        cluster.stop()


def has_shard_map(cluster: ProcessCluster) -> bool:
    uri = f"file:{cluster.folder / 'db' / 'lb0.db'}?mode=ro"
    with closing(sqlite3.connect(uri, uri=True)) as database:
        return bool(database.execute("SELECT * FROM shards").fetchall())


def check_errors(
    cluster: ProcessCluster, customer: RetryingClient, *, guest: bool
) -> None:
    cluster.wait_for_output("all", "serving after")
    with cluster.operator() as operator:
        staff = operator.session
    login = {"username": customer.user, "password": PASSWORD}
    for status, text in (
        request(cluster, "/api/v1/cart", session=customer.session),
        request(cluster, "/api/v1/orders/events", session=staff),
        *([] if guest else [request(cluster, "/api/v1/session", login)]),
    ):
        assert (status, "s2 has no reachable leader" in text) == (503, True), text
    assert request(cluster, "/api/v1/cart", session="s3.made-up")[0] == 401
    backup = cluster.tool("backup", "shop.backup")
    assert (backup.returncode, "s2" in backup.stderr) == (1, True)
    assert not [*cluster.folder.glob("*shop.backup*")]
