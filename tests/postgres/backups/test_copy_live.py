"""A real cluster is copied into a database and back, and customers lose nothing."""

from pathlib import Path

from tests.postgres.copied_orders import events
from tests.postgres.copied_shop import without_advice
from tests.released.files import PORTS, unpack
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually

GROUPS = {"lb": 1, "s1": 3, "s2": 1, "it": 1}


def copy(cluster: ProcessCluster, *options: str) -> str:
    done = cluster.tool("copy", *options)
    assert not done.returncode, done.stderr
    assert not done.stderr
    return done.stdout


def check(cluster: ProcessCluster, *options: str) -> str:
    checked = cluster.tool("check", *options)
    assert checked.stdout.endswith("\nclean\n"), checked.stdout
    return checked.stdout


def test_carts_sessions_and_keys_survive_both_copies(
    tmp_path: Path, engine: str
) -> None:
    with temporary_cluster(tmp_path / "cluster", GROUPS) as cluster:
        path = cluster.folder / "cartnet.ini"
        replicas = path.read_text()
        cluster.start_all()
        with (
            cluster.crowd(4) as crowd,
            crowd.customer("dora") as dora,
            crowd.operator() as operator,
        ):
            dora.sign_up()
            dora.call("add_to_cart", {"item": "A", "quantity": 2})
            order = dora.call("checkout", key="once")
            crowd.wait_for_progress()
            feed = eventually(lambda: events(operator), "the feed has begun")
            cluster.stop()
            assert "5 users, 4 items, " in copy(cluster, "--to", engine)
            path.write_text(replicas.replace("name =", f"engine = {engine}\nname =", 1))
            cluster.start("all")
            crowd.wait_for_progress()
            assert dora.call("checkout", key="once") == order
            dora.log_in()
            # Rehearse the way back while customers are still shopping.
            replica_config = cluster.folder / "replicas.ini"
            replica_config.write_text(replicas)
            out = ("--from", engine, "--data", "rehearsal")
            assert "is still running" in copy(
                cluster, "--config", str(replica_config), *out
            )
            check(cluster, "--config", str(replica_config), "--data", "rehearsal")
            crowd.wait_for_progress()
            feed += events(operator, feed[-1][0])
            cluster.stop()
            path.write_text(replicas)
            for file in cluster.folder.glob("db/*.db*"):
                file.unlink()
            assert "5 users, 4 items, " in copy(cluster, "--from", engine)
            cluster.start_all()
            crowd.wait_for_progress()
            assert dora.call("checkout", key="once") == order
            assert dora.orders() == [order]
            crowd.verify()
            placed = operator.call("find_orders", {"limit": 1_000})["orders"]
            eventually(
                lambda: len(events(operator)) >= len(placed), "the feed has all orders"
            )
            feed += events(operator, feed[-1][0])
            assert feed == events(operator)
            assert sorted(each for _, each in feed) == sorted(o["id"] for o in placed)
        cluster.stop()
        check(cluster)


def test_files_of_the_first_release_are_copied(tmp_path: Path, engine: str) -> None:
    """The first release's files can be copied as they are, with pending checkouts."""
    with temporary_cluster(tmp_path / "cluster", ports=PORTS) as cluster:
        unpack(cluster.folder)
        assert "16 orders placed and 3 pending" in check(cluster)

        copied = copy(cluster, "--to", engine).partition(": ")[2]
        summary, warning = copied.splitlines()
        assert summary == "11 users, 40 items, 18 orders"
        assert warning.startswith("Warning: never start the source again")
        back = copy(cluster, "--from", engine, "--data", "back")
        assert without_advice(back).endswith(f"{summary}\n")

        assert "18 orders placed and 0 pending" in check(cluster, "--data", "back")


def test_running_shop_is_copied_consistently(tmp_path: Path, engine: str) -> None:
    with temporary_cluster(tmp_path / "cluster", GROUPS) as cluster:
        cluster.start_all()
        with cluster.crowd(4) as crowd:
            crowd.wait_for_progress()
            assert "is still running" in copy(cluster, "--to", engine)
            crowd.wait_for_progress()
            crowd.verify()
        assert "is still running" not in copy(
            cluster, "--from", engine, "--data", "back"
        )
        check(cluster, "--data", "back")
