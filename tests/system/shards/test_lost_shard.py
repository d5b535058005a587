"""A lost shard returns after one of its usernames was registered again."""

from pathlib import Path

from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient


def test_open_shard_lists_the_names_taken_meanwhile(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        cluster.admin_command("close-shard s1")
        for name in ("ada", "bob"):
            with RetryingClient(name, cluster.balancers) as customer:
                customer.sign_up()
        assert cluster.admin_command("open-shard s1") == "s1 is open\n"
        cluster.admin_command("kill s2r0")
        assert cluster.admin_command("lose-shard s2") == "s2 is lost\n"
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
        cluster.admin_command("start s2r0")
        cluster.wait_for_leader("s2")

        reply = cluster.admin_command("open-shard s2")

        state, heading, *names = reply.splitlines()
        assert (state, names) == ("s2 is open", ["ada"])
        assert "registered again" in heading
        assert cluster.shards() == {"s1": ("open", 1), "s2": ("open", 1)}
        url = f"http://127.0.0.1:{cluster.console_port}"
        assert cluster.tool("ctl", "--url", url, "open-shard", "s2").stdout == reply
