"""A shop grows from two shards to four while customers shop and leaders die."""

import itertools
import json
from pathlib import Path
from typing import override

from cartnet.replication.cluster.topology import slot_of
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD
from tests.system.order_events import events
from tests.system.probes import request
from tests.system.shoppers import Shopper, ShopperGroup
from tests.system.webhooks import SECRET, ScriptedWebhook

NUMBERS = itertools.count()


class Newcomer(Shopper):
    """A shopper whose account exists already."""

    @override
    def begin(self) -> None:
        self.customer.log_in()


def test_two_shards_become_four(tmp_path: Path) -> None:
    """No call fails for good, and every write and order event happens once (S11, L6).

    No process is restarted, and only the new shards' own processes get a configuration
    that names those shards.
    """
    [port] = free_ports(1)
    extra = f"[webhook:books]\nurl = http://127.0.0.1:{port}/\nsecret = {SECRET}\n"
    webhook = ScriptedWebhook(port)
    try:
        with temporary_cluster(tmp_path / "shop", console=True, extra=extra) as cluster:
            start_hosts(cluster)
            with cluster.operator() as operator:
                eventually(
                    lambda: operator.call("list_receivers")["receivers"], "a webhook"
                )
            with cluster.crowd(3) as crowd:
                grow(cluster, crowd)
                crowd.verify()
            check_orders(cluster, crowd, webhook)
            cluster.stop()
            checked = cluster.tool("check")
            assert checked.returncode == 0, checked.stdout + checked.stderr
            assert "on s1, s2, s3, s4" in checked.stdout
    finally:
        webhook.end()


def start_hosts(cluster: ProcessCluster) -> None:
    """Start a console, and three processes with one replica of each group."""
    admin = f"tcp:{cluster.admin_port}:interface=127.0.0.1"
    cluster.start("console", "--role", "console", "--admin", admin)
    for slot in range(3):
        names = [cluster.members(group)[slot] for group in cluster.groups]
        replicas = [f"--replica={name}" for name in names]
        cluster.start(f"host{slot}", *replicas, "--admin", "none")
    cluster.wait_until_serving()
    cluster.wait_for_output("console", "serving after")


def grow(cluster: ProcessCluster, crowd: ShopperGroup) -> None:
    crowd.wait_for_progress()

    # The directory's leader dies while s3 is joining, before its replicas run.
    configure_shard(cluster, "s3")
    add_shard(cluster, "s3")
    kill_leaders(cluster, "lb", "s1", "s2")
    crowd.wait_for_progress()
    start_shard(cluster, "s3")
    add_shopper(crowd, "s3")
    crowd.wait_for_progress()

    # As s4 is added, the host of the feed's leader dies for good.
    configure_shard(cluster, "s4")
    start_shard(cluster, "s4")
    add_shard(cluster, "s4")
    cluster.kill(f"host{slot_of(cluster.wait_for_leader('it'))}")
    kill_leaders(cluster, "s3")
    add_shopper(crowd, "s4")
    crowd.wait_for_progress()

    # A closed shard keeps its shopper, but gets no new ones.
    control(cluster, "close-shard", "s3")
    kill_leaders(cluster, "s4")
    assert "s3" not in [create_account(crowd)[1] for _ in range(20)]
    crowd.wait_for_progress()


def check_orders(
    cluster: ProcessCluster, crowd: ShopperGroup, webhook: ScriptedWebhook
) -> None:
    """Check that the feed, the webhook and the console have every shard's orders."""
    ordered = sorted(order for shopper in crowd.shoppers for order in shopper.orders)
    with cluster.operator() as operator:
        eventually(lambda: len(events(operator)) >= len(ordered), "a complete feed")
        feed = [(cursor, order) for cursor, order, *_ in events(operator)]
    assert sorted(order for _, order in feed) == ordered

    def delivered() -> list[tuple[str, str]]:
        # A new leader may repeat a delivery.
        return [*dict.fromkeys((e["cursor"], e["order"]["id"]) for e in webhook.taken)]

    eventually(lambda: len(delivered()) >= len(feed), "the webhook has every event")
    assert delivered() == feed
    for shopper in crowd.shoppers:
        path = f"/api/v1/orders/{max(shopper.orders)}"
        for session in (shopper.customer.session, operator.session):
            status, text = request(cluster, path, session=session)
            assert (status, json.loads(text).get("status")) == (200, "placed"), text


def configure_shard(cluster: ProcessCluster, shard: str) -> None:
    """Write the configuration of a new shard: the previous one plus its section."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
    cluster.addresses |= {f"{shard}r{n}": each for n, each in enumerate(addresses)}
    cluster.groups = {**cluster.groups, shard: len(addresses)}
    section = f"[shard:{shard}]\nreplicas = {' '.join(addresses)}\n"
    previous = max(cluster.folder.glob("*.ini"))
    (cluster.folder / f"{shard}.ini").write_text(previous.read_text() + section)


def start_shard(cluster: ProcessCluster, shard: str) -> None:
    options = "--config", f"{shard}.ini", "--admin", "none"
    cluster.start(shard, "--role", "shard", "--shard", shard, *options)
    cluster.wait_for_leader(shard)


def add_shard(cluster: ProcessCluster, shard: str) -> None:
    addresses = [cluster.addresses[name] for name in cluster.members(shard)]
    control(cluster, "add-shard", shard, *addresses)


def control(cluster: ProcessCluster, *words: str) -> None:
    """Repeat an admin command until it succeeds, which an election may delay."""
    command = " ".join(words)
    eventually(lambda: not cluster.admin_command(command).startswith("error"), command)


def kill_leaders(cluster: ProcessCluster, *groups: str) -> None:
    """Kill each group's leader within its process, and start it once it is replaced."""
    leaders = {group: cluster.wait_for_leader(group) for group in groups}
    for leader in leaders.values():
        set_running(cluster, leader, False)
    for group, leader in leaders.items():
        cluster.wait_for_leader(group, other_than=leader)
        set_running(cluster, leader, True)


def set_running(cluster: ProcessCluster, name: str, running: bool) -> None:
    """Start or kill a replica. On a busy machine the command itself may time out."""

    def attempt() -> bool:
        cluster.admin_command(f"{'start' if running else 'kill'} {name}")
        return (cluster.heartbeat(name) is not None) == running

    eventually(attempt, f"{name} {'runs' if running else 'is dead'}")


def create_account(crowd: ShopperGroup) -> tuple[str, str]:
    """Create an account, and return its username and shard."""
    user = f"newcomer{next(NUMBERS)}"
    with crowd.customer(user) as customer:
        account = {"username": user, "password": PASSWORD}
        return user, customer.call("create_account", account)["shard"]


def add_shopper(crowd: ShopperGroup, shard: str) -> None:
    """Create accounts until one is on ``shard``, and let its user join the crowd."""

    def find_user() -> str | None:
        user, home = create_account(crowd)
        return user if home == shard else None

    user = eventually(find_user, f"an account on {shard}")
    shopper = Newcomer(crowd.customer(user), crowd.ITEM)
    shopper.start()
    crowd.shoppers.append(shopper)
