"""After an upgrade on one server, the earlier release gets its shop back."""

import os
import re
import shlex
import signal
import sqlite3
import subprocess
import sys
import sysconfig
from contextlib import closing
from pathlib import Path

import pytest

from cartnet import __version__
from cartnet.base.versions import NEWEST
from cartnet.ops.backups.upgrade_copy import COPY_NAME, SKIP_NAME
from tests.released import LATEST, clock, extract, files, source
from tests.released.stored.record import CONTACT, install
from tests.released.stored.shop import ADDED_SHARD_PORT, shop_in
from tests.system.clusters import BOOKS_WARNINGS, free_ports, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.faults.disks import mount_namespace_command

ONE_REPLICA_EACH = {"lb": 1, "s1": 1, "it": 1}
ADVICE = re.compile(r"(?m)^upgrade  to go back, .* run: (.+)$")

KILLED_AT = """
import os, runpy, signal, sys
_, event, ending, _, *sys.argv = sys.argv
def hook(name, arguments):
    if name == event and any(str(each).endswith(ending) for each in arguments):
        os.kill(os.getpid(), signal.SIGKILL)
sys.addaudithook(hook)
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper that kills a Python script at an audit event on a path with some ending."""


def use(cluster, release=None):
    """Install a release, or else today's code, for all later commands."""
    cluster.environment = {"PYTHONPATH": str(source(release))} if release else {}


def go_back(cluster, *arguments):
    """Run the command that was announced, from another folder."""
    cluster.warnings += BOOKS_WARNINGS
    (command,) = set(ADVICE.findall(cluster.logs()))
    return subprocess.run(
        [*shlex.split(command), *arguments],
        cwd=cluster.folder.parent,
        env={**os.environ, **cluster.environment},
        capture_output=True,
        text=True,
        timeout=CONDITION_SECONDS_MAX,
        check=False,
    )


def start_release(cluster):
    """Start the latest release on the files that a stopped or killed shop has left."""
    use(cluster, LATEST)
    # The release would log a stale PID file as a critical error.
    (cluster.folder / "twistd.pid").unlink(missing_ok=True)
    cluster.start_all()


def copies(cluster):
    return sorted(path.name for path in cluster.folder.glob("db/before-*"))


def buy(cluster):
    """Place an order as a new guest, and return its id."""
    with RetryingClient("", cluster.balancers) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        return guest.call("checkout", {"contact": CONTACT})["id"]


def assert_goes_back_to(cluster, orders, *options):
    """Go back to the latest release, which must then have exactly these orders."""
    use(cluster, LATEST)
    done = go_back(cluster, *options)
    assert done.returncode == 0, done
    start_release(cluster)
    with cluster.operator() as operator:
        found = operator.call("find_orders")["orders"]
    assert {order["id"] for order in found} == set(orders)


@pytest.fixture
def cluster(tmp_path):
    """An empty shop, in a folder whose name a shell would misread."""
    with temporary_cluster(tmp_path / "Ann's $shop", ONE_REPLICA_EACH) as cluster:
        use(cluster, LATEST)
        yield cluster


@pytest.fixture
def orders(cluster):
    """The orders that the latest release acknowledged just before it was killed."""
    cluster.start_all()
    orders = [buy(cluster) for _ in range(3)]
    cluster.kill("all")
    use(cluster)
    return orders


def test_stored_shop(tmp_path):
    """The release gives its recorded responses again, and reuses no order number.

    The shop has pictures, tokens, a replaced member, a recovered group, and a shard
    that is not in the configuration.
    """
    extract(f"shop-{LATEST}", tmp_path / "stored")
    with shop_in(tmp_path / "shop", LATEST) as shop:
        cluster, record = shop.cluster, install(shop, tmp_path / "stored" / "replicas")
        shop.start()
        cluster.wait_until_upgraded()
        record.verify(shop)
        shop.migrate_orders()
        record.call(shop, "operator", "set_next_order_number", number=5_000_000)
        lost = record.call(shop, "guest", "checkout", **record.terms)
        cluster.stop()
        assert cluster.logs().count("upgrade: to go back") == 1
        for folder in cluster.folder.glob("db/*pictures"):
            folder.rename(tmp_path / folder.name)

        # The stored map has other addresses, so the restore asks for this section.
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write(f"[shard:s3]\nreplicas = 127.0.0.1:{ADDED_SHARD_PORT}\n")
        shop.use_release()
        shop.set_clock(shop.now() + 60)
        script = Path(sysconfig.get_path("scripts"), "cartnet")
        dated = [sys.executable, clock.__file__, shop.now(), sys.executable, script]
        wrapper = tmp_path / "dated-cartnet"
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, dated))} "$@"\n')
        wrapper.chmod(0o700)
        done = go_back(cluster, wrapper.name, "--drop-changes")
        assert done.returncode == 0, done
        shop.start()

        assert cluster.out("all").rpartition("\ncartnet ")[2].startswith(LATEST)
        record.log_in(shop)
        restored = record.call(shop, "provider", "find_orders")["orders"]
        assert {*record.orders.values()} <= {order["id"] for order in restored}
        assert lost["id"] not in {order["id"] for order in restored}
        for name in record.pictures:
            assert shop.http(f"/pictures/{name}").startswith(b"GIF")
        record.call(shop, "ann", "add_to_cart", item="tea", quantity=1)
        new = record.call(shop, "ann", "checkout", **record.terms)
        assert new["number"] > lost["number"]
        cluster.stop()
        assert shop.tool("check").endswith("clean\n")


def test_killed_at_each_step(cluster, orders):
    """Starts die during the copy, before its rename, and after it."""
    for event, ending in (("open", ".part/it0.db"), ("os.rename", ".part")):
        wrapper = [sys.executable, "-c", KILLED_AT, event, ending]
        process = cluster.start("all", wrapper=wrapper)
        assert process.wait(CONDITION_SECONDS_MAX) == -signal.SIGKILL
        assert copies(cluster) == [f"{COPY_NAME}.part"]
    cluster.start("all")
    eventually(
        (cluster.folder / "db" / COPY_NAME).exists, "the copy exists", pause=0.02
    )
    cluster.kill("all")
    for _ in range(2):
        cluster.start_all()
        cluster.wait_until_upgraded()
        buy(cluster)
        cluster.stop()

    assert copies(cluster) == [COPY_NAME]
    assert_goes_back_to(cluster, orders, "--drop-changes")


@pytest.mark.parametrize("options", [(), ("--processes",)], ids=["one", "processes"])
def test_added_shard(cluster, options):
    """The orders are on a shard that only the shard map names."""
    cluster.start_all()
    cluster.admin_command(f"add-shard s2 127.0.0.1:{free_ports(1)[0]}")
    eventually(lambda: "s2  open" in cluster.admin_command("shards"), "s2 is open")
    cluster.admin_command("close-shard s1")
    orders = [buy(cluster) for _ in range(3)]
    cluster.stop()
    use(cluster)
    cluster.start_all(*options)
    buy(cluster)
    cluster.stop()

    assert cluster.logs().count("upgrade: to go back") == 1
    assert_goes_back_to(cluster, orders, "--drop-changes")


def test_processes_that_start_together(cluster, orders):
    cluster.start_each()
    cluster.wait_until_upgraded()
    cluster.stop()

    assert copies(cluster) == [COPY_NAME]
    assert len(ADVICE.findall(cluster.logs())) == 1
    assert_goes_back_to(cluster, orders)


def test_one_replica_at_a_time(cluster):
    """The first new process copies the files of replicas that are still running."""
    cluster.start_each()
    orders = [buy(cluster)]
    use(cluster)
    for name in cluster.addresses:
        cluster.stop(name)
        cluster.start_replica(name)
        cluster.wait_until_upgraded(name)
        buy(cluster)
    cluster.stop()

    assert copies(cluster) == [COPY_NAME]
    assert_goes_back_to(cluster, orders, "--drop-changes")


@pytest.mark.parametrize("is_killed", [False, True])
def test_new_order_is_dropped_only_on_request(cluster, orders, tmp_path, is_killed):
    cluster.start_all()
    cluster.wait_until_upgraded()
    lost = buy(cluster)
    cluster.kill("all") if is_killed else cluster.stop()
    use(cluster, LATEST)
    older, link = tmp_path / "older", tmp_path / "link"
    older.mkdir()
    (older / "bin").symlink_to(sysconfig.get_path("scripts"))
    link.symlink_to(older)
    before = sorted(cluster.folder.glob("db/*.db"))

    refused = go_back(cluster, link / "bin" / "cartnet")

    assert refused.returncode == 1
    assert refused.stdout.endswith(f"Keep this list:\n  order 4 ({lost}): placed\n")
    assert "repeat the command with --drop-changes" in refused.stderr
    assert f"ln -sfn '{Path(sys.prefix).resolve()}' '{link}'" in refused.stderr
    assert sorted(cluster.folder.glob("db/*.db")) == before
    assert_goes_back_to(cluster, orders, "--drop-changes")


def test_script_changes_nothing_unless_it_succeeds(cluster, orders, tmp_path):
    cluster.start_all()
    cluster.wait_until_upgraded()
    assert f"is still cartnet {__version__}. Install" in go_back(cluster).stderr
    use(cluster, LATEST)
    assert go_back(cluster).stderr == "cartnet is still running. Stop it first.\n"
    cluster.stop()
    before = sorted(cluster.folder.glob("db/*"))
    wrapper = tmp_path / "failing-cartnet"
    script = shlex.quote(f"{sysconfig.get_path('scripts')}/cartnet")
    wrapper.write_text(
        f'#!/bin/sh\n[ "$1" != restore ] || exit 3\nexec {script} "$@"\n'
    )
    wrapper.chmod(0o700)

    assert go_back(cluster, wrapper).returncode == 3

    assert sorted(cluster.folder.glob("db/*")) == before
    assert_goes_back_to(cluster, orders)


@pytest.mark.parametrize("has_orders", [False, True])
def test_raised_order_number_is_not_reused(cluster, has_orders):
    cluster.start_all()
    orders = [buy(cluster)] if has_orders else []
    cluster.stop()
    use(cluster)
    cluster.start_all()
    cluster.wait_until_upgraded()
    with cluster.operator() as operator:
        operator.call("set_next_order_number", {"number": 50_000})
    buy(cluster)
    cluster.kill("all")
    use(cluster, LATEST)

    done = go_back(cluster, "--drop-changes")

    assert (done.returncode, done.stderr) == (0, "")
    assert "reset-operator-password" not in done.stdout
    assert "put that file" not in done.stdout
    assert "rehearsal" not in done.stdout
    assert "the backup" not in done.stdout
    assert "since the upgrade, revoke them again" in done.stdout
    start_release(cluster)
    new = buy(cluster)
    with cluster.operator() as operator:
        numbers = {o["id"]: o["number"] for o in operator.call("find_orders")["orders"]}
    assert numbers.keys() == {*orders, new}
    assert numbers[new] > 50_000


def test_warning_if_the_order_number_cannot_be_read(cluster, orders):
    cluster.start_all()
    cluster.stop()
    (cluster.folder / "db" / "it0.db").write_bytes(b"damaged" * 1000)
    use(cluster, LATEST)

    done = go_back(cluster)

    assert done.returncode == 0
    assert "new orders may get the numbers of" in done.stderr


def test_release_refuses_newer_data(cluster, orders):
    """It decides by the format version, however the releases' names compare as text."""
    cluster.start_all()
    cluster.wait_until_upgraded()
    cluster.stop()
    assert cluster.tool("backup", "--data", "db", "new.backup").returncode == 0
    use(cluster, LATEST)

    restore = cluster.tool("restore", "--data", "elsewhere", "new.backup")

    assert f"was made by cartnet {__version__}: restore it with" in restore.stderr
    assert f"has format {NEWEST}, but this release ({LATEST})" in cluster.failed_start()


def test_second_upgrade(cluster, orders):
    """After going back, the next upgrade keeps another copy beside the first."""
    cluster.start_all()
    cluster.stop()
    assert_goes_back_to(cluster, orders)
    cluster.stop()
    use(cluster)
    cluster.start_all()

    assert copies(cluster) == [COPY_NAME, f"{COPY_NAME}-2"]


@pytest.mark.parametrize("is_full", [False, True], ids=["nearly", "completely"])
def test_full_disk(cluster, orders, is_full):
    """The start is refused, and either release can then run on the files."""
    unshare = mount_namespace_command()
    assert unshare is not None, "this test needs a mount namespace"
    fill = "cat /dev/zero >db/ballast 2>&-" if is_full else "true"
    script = (
        "cp -a db outside && mount -t tmpfs -o size=16m none db && cp -a outside/. db"
        f' && {{ {fill}; "$@"; status=$?; rm -rf outside db/ballast; cp -a db outside;'
        " exit $status; }"
    )
    process = cluster.start("full", wrapper=[*unshare, "sh", "-c", script, "sh"])
    assert process.wait(CONDITION_SECONDS_MAX) == 1
    del cluster.processes["full"]
    errors = cluster.folder / "full.err"
    assert re.fullmatch(
        r"cartnet: .*(MB more free space|free some space).*\n", errors.read_text()
    )
    errors.write_text("")
    (cluster.folder / "db").rename(cluster.folder / "unused")
    (cluster.folder / "outside").rename(cluster.folder / "db")
    assert copies(cluster) == []

    start_release(cluster)
    cluster.stop()
    use(cluster)
    (cluster.folder / "db" / SKIP_NAME).touch()
    cluster.start_all()
    cluster.wait_until_upgraded()

    assert copies(cluster) == [SKIP_NAME]
    with cluster.operator() as operator:
        assert len(operator.call("find_orders")["orders"]) == len(orders)


def test_release_without_restore(tmp_path):
    """Release 0.1.0 must start on the copy itself, so the copy must be unchanged."""
    with (
        files.reserved_ports(),
        temporary_cluster(tmp_path / "shop", ports=files.PORTS) as cluster,
    ):
        recording = files.unpack(cluster.folder)
        files.start(cluster, recording.stopped_at)
        cluster.wait_until_upgraded()
        cluster.stop()

    (options,) = re.findall(r"0\.1\.0, and start it with (.+)", cluster.out("all"))
    option, copy = shlex.split(options)
    assert option == "--data"
    files.unpack(tmp_path / "released")
    for name in cluster.addresses:
        released = dump(tmp_path / "released" / "db" / f"{name}.db")
        assert dump(cluster.folder / copy / f"{name}.db") == released


def dump(path):
    with closing(sqlite3.connect(path)) as file:
        return list(file.iterdump())
