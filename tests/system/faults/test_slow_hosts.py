"""Commands tell hosts that are slow from hosts that are gone."""

import json
import os
import re
import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec
import pytest

from cartnet.replication.replica.status import Status
from cartnet.supervisor.problems import find_problems
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD
from tests.system.probes import request

GROUPS = {"lb": 1, "s1": 1, "it": 3}
OTHERS = ("it1", "it2")


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    """A shop whose inventory runs in three processes of its own."""
    folder = tmp_path / "shop"
    extra = f"[operator]\npassword = {PASSWORD}\n"
    with temporary_cluster(
        folder, GROUPS, console=True, secret="s" * 32, extra=extra
    ) as cluster:
        for name in ("it0", "s1r0"):
            cluster.start_replica(name)
        for name in OTHERS:
            start_elsewhere(cluster, name)
        cluster.start("lb0", "--role", "balancer", "--role", "console")
        cluster.wait_until_serving()
        cluster.wait_until_upgraded()
        set_stock(cluster, 1)
        cluster.wait_until_caught_up("it")
        yield cluster


def start_elsewhere(cluster: ProcessCluster, name: str) -> None:
    """Start a replica with a data folder of its own, as on another host."""
    cluster.start(name, "--replica", name, "--admin", "none", "--data", name)


def set_stock(cluster: ProcessCluster, units: int) -> None:
    command, reply = f"stock A {units}", f"A  {units}\n"
    eventually(lambda: cluster.admin_command(command) == reply, command)


@contextmanager
def stuttering(cluster: ProcessCluster, *names: str) -> Iterator[None]:
    """Pause processes for 4 s in every 5.5, beginning with a pause."""
    ended = threading.Event()

    def send(number: int) -> None:
        for name in names:
            os.kill(cluster.processes[name].pid, number)

    def run() -> None:
        while not ended.wait(4):
            send(signal.SIGCONT)
            ended.wait(1.5)
            send(signal.SIGSTOP)

    send(signal.SIGSTOP)
    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
        send(signal.SIGCONT)


def lost_writes(cluster: ProcessCluster) -> list[str]:
    metrics = request(cluster, "/metrics")[1]
    return re.findall(
        r'cartnet_problem\{kind="recovery_warning",subject="(.*?)"', metrics
    )


def warnings(cluster: ProcessCluster) -> list[str]:
    statuses = json.loads(cluster.admin_command("json list"))["ok"]
    found = find_problems(msgspec.convert(statuses, list[Status]), (), time.time())
    return [each.text for each in found.problems if each.kind == "recovery_warning"]


def test_recover_does_not_overrule_a_slow_majority(cluster: ProcessCluster) -> None:
    """With ``--force`` it does, and the writes that it discards are reported."""
    cluster.kill("it0")
    for units in range(2, 27):
        set_stock(cluster, units)

    with stuttering(cluster, *OTHERS):
        refused = cluster.tool("recover", "it", "--from=it0", "--yes")

    assert refused.returncode == 1
    assert re.search(
        "of the inventory may still be running|has a leader", refused.stderr
    )
    assert f"it0 at {cluster.addresses['it0']} refuses connections" in refused.stderr
    assert re.search(r"it[12] at \S+ answers: ", refused.stderr)
    assert not [*cluster.folder.glob("db/*before-recovery*")]

    with stuttering(cluster, *OTHERS):
        forced = cluster.tool("recover", "it", "--yes", "--force")
    assert forced.returncode == 0, forced
    cluster.start_replica("it0")

    files = [f"{name}.db.set-aside-1" for name in OTHERS]
    eventually(lambda: sorted(lost_writes(cluster)) == files, "both are reported")
    cluster.kill("it1")
    start_elsewhere(cluster, "it1")
    cluster.wait_until_caught_up("it")
    for text, file in zip(warnings(cluster), files, strict=True):
        assert file in text
        # Each election adds an entry to the 25 writes.
        assert 25 <= int(re.findall(r"(\d+) committed", text)[0]) < 60

    (cluster.folder / "it1" / files[0]).rename(cluster.folder / files[0])
    eventually(lambda: lost_writes(cluster) == files[1:], "one problem has ended")


def test_recover_from_the_newest_file(cluster: ProcessCluster) -> None:
    """A slow minority is no obstacle, and an older log is set aside without alarm."""
    cluster.kill("it2")
    set_stock(cluster, 2)
    cluster.kill("it0", "it1")
    start_elsewhere(cluster, "it2")
    eventually(lambda: cluster.heartbeat("it2"), "it2 runs")

    with stuttering(cluster, "it2"):
        recovered = cluster.tool("recover", "it", "--yes")

    assert recovered.returncode == 0, recovered
    assert re.search(r"it2 at \S+ (accepts connections|answers)", recovered.stdout)
    cluster.start_replica("it0")
    eventually(
        lambda: "it2.db.set-aside-1" in cluster.admin_command("json list"), "it2"
    )
    assert not warnings(cluster)


def test_list_waits_for_slow_hosts(cluster: ProcessCluster) -> None:
    url = f"--url=http://127.0.0.1:{cluster.console_port}"
    (cluster.folder / "password").write_text(PASSWORD)
    # Logging in to the web server needs a majority of the inventory.
    for options, slow in (((), OTHERS), ((url, "--password-file=password"), ("it2",))):
        with stuttering(cluster, *slow):
            listed = cluster.tool("ctl", *options, "list")

        assert listed.stdout.count(" alive ") == len(cluster.addresses), listed


def test_backup_waits_for_slow_hosts(cluster: ProcessCluster) -> None:
    with stuttering(cluster, *cluster.addresses):
        backup = cluster.tool("backup", "shop.backup")

    assert backup.returncode == 0, backup


def test_backup_asks_about_the_secret_only_if_rejected(cluster: ProcessCluster) -> None:
    settings = (cluster.folder / "cartnet.ini").read_text()
    (cluster.folder / "other.ini").write_text(settings.replace("s" * 32, "x" * 32))

    assert "secret" in cluster.tool("backup", "--config=other.ini", "a.backup").stderr
    cluster.kill(*cluster.addresses)
    stopped = cluster.tool("backup", "a.backup").stderr
    assert "is the cluster running?" in stopped
    assert "secret" not in stopped


def test_a_slow_shard_is_not_declared_lost(tmp_path: Path) -> None:
    with temporary_cluster(
        tmp_path / "shop", {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    ) as cluster:
        for name in ("it0", "s1r0", "s2r0"):
            cluster.start_replica(name)
        cluster.start("lb0", "--role", "balancer")
        cluster.wait_until_serving()
        cluster.wait_until_upgraded()
        eventually(lambda: cluster.admin_command("shards").count(" open ") == 2, "s2")

        with stuttering(cluster, "s2r0"):
            reply = cluster.admin_command("lose-shard s2")

        assert "is responding" in reply
        assert " lost " not in cluster.admin_command("shards")
