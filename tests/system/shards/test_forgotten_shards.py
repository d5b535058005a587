"""Hosts whose configuration lacks an added shard still run their replicas of it."""

import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from cartnet.tools.certificates import create_missing
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.https import REQUIRED

HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")
NO_FILES = r"warning  shard s2 has no files .+\n"


def start_host(cluster: ProcessCluster, number: int) -> None:
    """Start a host. The first has the usual data folder and the admin port."""
    own = ("--data", f"db{number}", "--admin", "none") if number else ()
    cluster.start(f"host{number}", "--host", HOSTS[number], *own)


def is_voter(cluster: ProcessCluster, name: str) -> bool:
    cluster.check_running()
    heartbeat = cluster.heartbeat(name)
    return bool(
        heartbeat
        and heartbeat["leader"]
        and heartbeat["role"] in ("follower", "leader")
    )


def wait_for_votes(cluster: ProcessCluster, *names: str) -> None:
    eventually(lambda: all(is_voter(cluster, name) for name in names), f"{names} vote")


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    """Provide three hosts, whose only open shard is the added shard s2."""
    groups = {"lb": 3, "s1": 1, "it": 1}
    hosts = (*HOSTS, HOSTS[0], HOSTS[0])
    with temporary_cluster(tmp_path / "cluster", groups, hosts=hosts) as cluster:
        for number in range(3):
            start_host(cluster, number)
        cluster.wait_until_upgraded()
        for number, port in enumerate(free_ports(3)):
            cluster.addresses[f"s2r{number}"] = f"{HOSTS[number]}:{port}"
        addresses = " ".join(cluster.addresses[name] for name in cluster.members("s2"))
        cluster.admin_command(f"add-shard s2 {addresses}")
        eventually(lambda: "s2  open" in cluster.admin_command("shards"), "s2 is open")
        assert cluster.admin_command("close-shard s1") == "s1 is closed\n"
        yield cluster


def test_a_reinstalled_host_rebuilds_its_replica(cluster: ProcessCluster) -> None:
    """It waits, and says so, for as long as the shard has no leader to copy from."""
    cluster.warnings.append(NO_FILES)
    with RetryingClient("ada", cluster.balancers[:1]) as ada:
        ada.sign_up()
        ada.call("add_to_cart", {"item": "A", "quantity": 3})
        cluster.kill("host2")
        shutil.rmtree(cluster.folder / "db2")
        cluster.admin_command("kill s2r0")
        eventually(lambda: cluster.leader("s2") is None, "s2 has no leader")

        start_host(cluster, 2)
        cluster.wait_for_output("host2", "shard s2 has no files in db2")
        assert not list(cluster.folder.glob("db2/s2r*"))
        cluster.admin_command("start s2r0")
        wait_for_votes(cluster, "s2r2")

        cluster.admin_command("kill s2r0")
        assert ada.call("checkout")["total"] == 300


def test_a_replica_can_be_started_by_name(cluster: ProcessCluster) -> None:
    cluster.kill("host2")

    advice = cluster.admin_command("start s2r2")
    options = advice.partition(" cartnet ")[2].split()
    assert options[:4] == ["--replica", "s2r2", "--config", "cartnet.ini"]
    cluster.start("advised", *options, "--admin", "none")
    wait_for_votes(cluster, "s2r2")
    cluster.kill("advised")

    cluster.start_replica("s2r2")
    wait_for_votes(cluster, "s2r2")
    cluster.kill("s2r2")

    cluster.start("shard", "--role=shard", "--shard=s2", f"--host={HOSTS[2]}")
    wait_for_votes(cluster, "s2r2")
    assert "--added-shard s3=" in cluster.failed_start("--replica", "s3r0")


def test_the_shard_is_looked_up_over_tls(tmp_path: Path) -> None:
    """The replica's own certificate is enough, and hosts may have names."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, host="localhost") as cluster:
        cluster.tls = REQUIRED
        cluster.configure()
        names = [*cluster.addresses]
        create_missing(cluster.folder / "certs", "test", [*names, "s2r0"], 700)
        cluster.start("first", *(f"--replica={name}" for name in names))
        cluster.wait_until_upgraded()
        cluster.addresses["s2r0"] = address = f"localhost:{free_ports(1)[0]}"
        with ThreadPoolExecutor() as pool:
            pool.submit(cluster.admin_command, f"add-shard s2 {address}")
            eventually(lambda: "s2 " in cluster.admin_command("shards"), "s2 is added")
            cluster.start_replica("s2r0")
            cluster.wait_for_leader("s2")
        cluster.stop()
