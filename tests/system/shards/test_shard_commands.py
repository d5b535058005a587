"""The admin commands for shards, in a process that starts the new replicas itself."""

import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

SMALL = {"lb": 1, "s1": 1, "it": 1}


def new_addresses(cluster: ProcessCluster, *names: str) -> str:
    """Give each replica a free address, and have the cluster clean up after it."""
    for name, port in zip(names, free_ports(len(names)), strict=True):
        cluster.addresses[name] = f"127.0.0.1:{port}"
    return " ".join(cluster.addresses[name] for name in names)


def wait_until_open(cluster: ProcessCluster, name: str) -> None:
    eventually(lambda: cluster.shards()[name][0] == "open", f"{name} is open")


@pytest.mark.parametrize("options", [(), ("--processes",)], ids=["one", "processes"])
def test_added_shard_runs_here(tmp_path: Path, options: tuple[str, ...]) -> None:
    """The new replicas start, obey commands, and return with their data."""
    with temporary_cluster(tmp_path / "cluster", SMALL) as cluster:
        cluster.start_all(*options)
        cluster.wait_until_upgraded()
        addresses = new_addresses(cluster, "s2r0", "s2r1")
        twice = cluster.admin_command(f"add-shard s2 {addresses} {addresses}")
        assert "is given twice" in twice
        added = cluster.admin_command(f"add-shard s2 {addresses}")
        assert "fewer than three replicas" in added
        wait_until_open(cluster, "s2")
        assert cluster.admin_command("close-shard s1") == "s1 is closed\n"
        assert "last open shard" in cluster.admin_command("close-shard s2")
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
            ada.call("add_to_cart", {"item": "A", "quantity": 3})
            assert cluster.shards() == {"s1": ("closed", 0), "s2": ("open", 1)}
            assert cluster.admin_command("restart s2r1") == "restarted s2r1\n"
            cluster.wait_for_output("all", "serving")
            cluster.stop()
            cluster.start_all(*options)
            cluster.wait_for_output("all", " s2r")
            assert ada.call("checkout")["total"] == 300


def test_taken_port_and_foreign_files(tmp_path: Path) -> None:
    """A wrong address can be corrected. A shard without its files stays down."""
    with (
        temporary_cluster(tmp_path / "cluster", SMALL) as cluster,
        socket.create_server(("127.0.0.1", 0)) as other_program,
    ):
        cluster.start_all()
        cluster.wait_until_upgraded()
        first, second = new_addresses(cluster, "s2r0", "s2r1").split()
        taken = f"127.0.0.1:{other_program.getsockname()[1]}"
        with ThreadPoolExecutor() as pool:
            pool.submit(cluster.admin_command, f"add-shard s2 {first} {taken}")
            eventually(lambda: cluster.heartbeat("s2r0"), "s2r0 runs")
            assert cluster.shards()["s2"] == ("joining", None)
            cluster.admin_command(f"add-shard s2 {first} {second}")
            wait_until_open(cluster, "s2")
        cluster.stop()
        for path in cluster.folder.glob("db/s2r*"):
            path.unlink()
        cluster.warnings.append(r"warning  shard s2 has no files .+\n")
        cluster.start_all()
        cluster.wait_for_output("all", "so s2r0 and s2r1 cannot start")
        assert cluster.shards()["s2"] == ("open", None)
        assert cluster.admin_command("lose-shard s2") == "s2 is lost\n"
        assert not list(cluster.folder.glob("db/s2r*"))


def test_console_serves_without_a_lost_shard(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start("cluster", "--role", "all", "--console", "none")
        cluster.wait_until_upgraded()
        cluster.admin_command("kill s2r0")
        assert cluster.admin_command("lose-shard s2") == "s2 is lost\n"

        cluster.start("console", "--role", "console")
        cluster.wait_for_output("console", "lb0 s1r0 it0 lead")

        cluster.admin_command("start s2r0")
        cluster.wait_for_leader("s2")
        assert cluster.admin_command("open-shard s2") == "s2 is open\n"

        url = f"http://127.0.0.1:{cluster.console_port}"
        closed = cluster.tool("ctl", "--url", url, "close-shard", "s2")
        assert closed.stdout == "s2 is closed\n", closed.stderr
