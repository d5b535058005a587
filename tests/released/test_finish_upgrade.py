"""``finish-upgrade`` shuts out the previous release, which must then look unhealthy."""

import sys
from contextlib import closing

import pytest

from cartnet import __version__
from cartnet.postgres.older_releases import DECOY_SHARD
from tests.released import LATEST, source
from tests.released.rolling_shop import (
    ONE_REPLICA_EACH,
    OPERATOR,
    PASSWORD,
    back_up,
    get,
    replace_host,
    start,
    start_host,
    wait_for_readiness,
    wait_until_started,
)
from tests.system.clusters import BOOKS_WARNINGS, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.shoppers import ShopperGroup

UNFINISHED = "the upgrade is not finished"
FINISHED = f"the upgrade is finished: the shop refuses releases before {__version__}"
PROBLEM = 'cartnet_problem{kind="older_release",subject="127.0.0.1"} 1.0'

IMPATIENT = """
import runpy, sys
from cartnet.supervisor import upgrade_admin
upgrade_admin.UPGRADE_QUIET_SECONDS, upgrade_admin.UPGRADE_CHECK_SECONDS = 5, 0.2
_, _, *sys.argv = sys.argv
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper whose process finishes an upgrade after five seconds without older ones."""


def start_all(cluster, *options, code=None, wrapper=()):
    start(cluster, "all", *options, code=code, wrapper=wrapper)
    wait_until_started(cluster, "all")


def start_web_server(cluster, code=None):
    """Start a process that runs only a web server, and return its port.

    Today's code takes the configured port, and is ready when this returns.
    """
    name, port = ("web", *free_ports(1)) if code else ("new", cluster.console_port)
    console = f"tcp:{port}:interface=127.0.0.1"
    options = ("--role", "console", "--console", console, "--admin", "none")
    start(cluster, name, *options, code=code)
    cluster.wait_for_output(name, f":{port}/")
    if not code:
        wait_for_readiness(port, 200)
    return port


def metrics(cluster):
    return get(cluster.console_port, "/metrics")[1]


def assert_still_to_do(cluster):
    assert UNFINISHED in cluster.admin_command("status")
    eventually(lambda: "cartnet_upgrade_unfinished 1" in metrics(cluster), "the metric")
    eventually(lambda: "cartnet_problem{" not in metrics(cluster), "no problem")
    doctor = cluster.tool("doctor")
    assert "finish-upgrade" in doctor.stdout
    assert doctor.returncode == 0, doctor.stdout


def assert_nothing_to_do(cluster):
    assert "upgrade" not in cluster.admin_command("status")
    eventually(lambda: "upgrade" not in metrics(cluster), "no metric")
    assert "upgrade" not in cluster.tool("doctor").stdout


def assert_is_shut_out(cluster, port):
    """Check that an older web server is unready, and a problem until it stops."""
    wait_for_readiness(port, 503)
    eventually(lambda: PROBLEM in metrics(cluster), "the problem is listed", 0.1)
    wait_for_readiness(cluster.console_port, 200)
    cluster.stop("web")
    eventually(lambda: PROBLEM not in metrics(cluster), "the problem ends", 0.5)


def open_crowd(cluster):
    crowd = ShopperGroup(cluster.balancers, PASSWORD)
    crowd.open(2)
    return closing(crowd)


def test_one_server_finishes_by_itself(tmp_path):
    """It first waits for an older web server."""
    with temporary_cluster(
        tmp_path / "cluster", ONE_REPLICA_EACH, console=True, extra=OPERATOR
    ) as cluster:
        start_all(cluster, code=source(LATEST))
        with open_crowd(cluster) as crowd:
            crowd.wait_for_progress()
            port = start_web_server(cluster, source(LATEST))
            wait_for_readiness(port, 200)
            cluster.stop("all")
            start_all(cluster, wrapper=[sys.executable, "-c", IMPATIENT])
            crowd.wait_for_progress()
            cluster.wait_until_upgraded()
            wait_for_readiness(port, 200)  # It has connected again.
            assert "still runs on 127.0.0.1" in cluster.admin_command("finish-upgrade")
            assert_still_to_do(cluster)

            cluster.stop("web")
            finished = f"the upgrade to {__version__} is finished"
            eventually(lambda: finished in cluster.logs(), finished, 0.1)
            assert_nothing_to_do(cluster)
            crowd.wait_for_progress()
            crowd.verify()
        cluster.stop()


@pytest.mark.parametrize("options", [(), ("--processes",)])
def test_a_new_shop_has_nothing_to_finish(tmp_path, options):
    with temporary_cluster(
        tmp_path / "cluster", ONE_REPLICA_EACH, console=True
    ) as cluster:
        start_all(cluster, *options)
        cluster.wait_until_upgraded()  # A new group begins at the first format.
        assert_nothing_to_do(cluster)
        assert FINISHED in cluster.admin_command("finish-upgrade")
        cluster.stop()


def test_three_hosts_with_a_forgotten_web_server(tmp_path):
    groups = {"lb": 3, "s1": 3, "it": 3}
    with temporary_cluster(
        tmp_path / "cluster", groups, console=True, extra=OPERATOR
    ) as cluster:
        for host in range(3):
            start_host(cluster, host, source(LATEST))
        wait_until_started(cluster, *cluster.processes)
        wait_for_readiness(start_web_server(cluster, source(LATEST)), 200)
        with open_crowd(cluster) as crowd:
            replace_host(cluster, 0)
            assert "has not finished" in cluster.admin_command("finish-upgrade")
            for host in (1, 2):
                crowd.wait_for_progress()
                replace_host(cluster, host)
            cluster.wait_until_upgraded()
            refusal = cluster.admin_command("finish-upgrade")
            assert "an older release still runs on 127.0.0.1 (" in refusal
            assert "console" in refusal
            start_web_server(cluster)
            assert_still_to_do(cluster)

            cluster.stop("web")
            assert FINISHED in cluster.admin_command("finish-upgrade")
            assert_nothing_to_do(cluster)
            assert_is_shut_out(cluster, start_web_server(cluster, source(LATEST)))
            crowd.wait_for_progress()
            crowd.verify()
        cluster.stop()


def test_postgresql_goes_back_until_it_is_finished(tmp_path, server):
    engine, previous = server.database("finished"), source(LATEST)
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, console=True, extra=OPERATOR
    ) as cluster:
        for host in range(2):
            start_host(cluster, host, previous)
        wait_until_started(cluster, *cluster.processes)
        port = start_web_server(cluster, previous)
        with open_crowd(cluster) as crowd:
            for code in (None, previous, None):
                for host in range(2):
                    replace_host(cluster, host, code)
                    crowd.wait_for_progress()
            start_web_server(cluster)
            assert_still_to_do(cluster)
            wait_for_readiness(port, 200)

            reply = cluster.admin_command("finish-upgrade")
            assert FINISHED in reply
            assert "cannot check" in reply
            assert "ends the way back" in reply
            assert_nothing_to_do(cluster)
            assert_is_shut_out(cluster, port)
            assert back_up(cluster, "incomplete", previous) is not None
            crowd.wait_for_progress()
            crowd.verify()
        cluster.stop()


def test_postgresql_hosts_that_do_not_know_each_other(tmp_path, server):
    """Each host has its own balancer on loopback, as the manual's example has."""
    options = {"engine": server.database("strangers"), "extra": OPERATOR}
    with (
        temporary_cluster(tmp_path / "a", {"lb": 1}, console=True, **options) as older,
        temporary_cluster(tmp_path / "b", {"lb": 1}, console=True, **options) as newer,
    ):
        start_all(older, code=source(LATEST))
        start_all(newer)
        wait_for_readiness(older.console_port, 200)

        assert FINISHED in newer.admin_command("finish-upgrade")

        wait_for_readiness(older.console_port, 503)
        eventually(lambda: PROBLEM in metrics(newer), "the problem is listed", 0.1)
        older.stop()
        eventually(lambda: PROBLEM not in metrics(newer), "the problem ends", 0.1)
        newer.stop()


def test_a_dump_of_the_shops_schemas_gets_the_decoy_back(tmp_path, server):
    """Without it, the backups of releases before 0.10.0 would leave out data."""
    origin, target = server.database("dumped"), server.database("loaded")
    with temporary_cluster(tmp_path / "before", {"lb": 1}, engine=origin) as cluster:
        start_all(cluster)
        cluster.stop()
    dump = server.run(
        "pg_dump", *server.target, "-n", "lb|s1|it", "-e", "pg_trgm", "dumped"
    )
    assert DECOY_SHARD not in dump
    server.sql(dump, "loaded")

    with temporary_cluster(tmp_path / "after", {"lb": 1}, engine=target) as cluster:
        cluster.warnings += BOOKS_WARNINGS
        start_all(cluster)
        cluster.stop()
    tables = f"SELECT tablename FROM pg_tables WHERE schemaname = '{DECOY_SHARD}'"
    assert set(server.sql(tables, "loaded").split()) == {
        "cart_lines",
        "remembered_keys",
    }
