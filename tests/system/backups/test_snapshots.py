"""A copy of the data folder that is put back never makes a shop use a number twice."""

import json
import re
import shlex
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from itertools import chain
from random import Random
from threading import Event

import pytest

from cartnet.server.marker_files import REFUSAL as REFUSAL_FILE
from cartnet.server.marker_files import RUNNING
from tests.system.backups.offsite_shop import (
    ONE_SERVER,
    folder_settings,
    wait_until_uploaded,
)
from tests.system.bookkeeping import bookkeeper, run_tool
from tests.system.clusters import BOOKS_WARNINGS, temporary_cluster
from tests.system.conditions import eventually
from tests.system.owner import listed, owner, start, wait_seconds

__all__ = ["owner"]

THREE_REPLICAS = {"lb": 3, "s1": 3, "it": 3}
REFUSAL = "The shop's data is older than its off-site backup"
LAYOUTS = pytest.mark.parametrize(
    "groups", [ONE_SERVER, THREE_REPLICAS], ids=["one server", "three replicas"]
)


@pytest.fixture
def shop(tmp_path):
    """Return a function that configures a cluster with a bucket."""

    @contextmanager
    def configure(groups=ONE_SERVER, extra=""):
        extra = folder_settings(tmp_path)[1] + extra
        folder = tmp_path / "shop"
        with temporary_cluster(folder, groups, console=True, extra=extra) as cluster:
            cluster.warnings += [*BOOKS_WARNINGS, r"warning  The last .+\n"]
            yield cluster

    return configure


@contextmanager
def unreachable_bucket(cluster):
    bucket = cluster.folder.with_name("bucket")
    away = bucket.rename(bucket.with_name("away"))
    yield
    away.rename(bucket)


@contextmanager
def selling(cluster):
    """Keep selling in a thread."""
    is_over = Event()

    def sell():
        with bookkeeper(cluster) as staff:
            while not is_over.is_set():
                staff.pay(staff.buy())

    with ThreadPoolExecutor() as pool:
        sales = pool.submit(sell)
        try:
            yield
        finally:
            is_over.set()
        sales.result()


def sell(cluster, count):
    """Return the id, number and invoice number of some new orders."""
    with bookkeeper(cluster) as staff:
        orders = [staff.pay(staff.buy()) for _ in range(count)]
        return [
            (each["id"], each["number"], staff.documents(each["id"])[0]["number"])
            for each in orders
        ]


def take_snapshot(cluster):
    """Copy the data folder at one instant, while the shop sells."""
    with selling(cluster):
        sell(cluster, 1)
        for process in cluster.processes.values():
            process.send_signal(signal.SIGSTOP)
        shutil.copytree(cluster.folder / "db", cluster.folder / "snapshot")
        for process in cluster.processes.values():
            process.send_signal(signal.SIGCONT)


def lose_sales(cluster, count=3, replicas=""):
    """Sell after a snapshot, put it back, and return the sales that are lost.

    :param replicas: the prefix of the files to put back.
    """
    with bookkeeper(cluster) as staff:
        staff.open_shop()
    wait_until_uploaded(cluster)
    take_snapshot(cluster)
    lost = sell(cluster, count)
    wait_until_uploaded(cluster)
    cluster.kill(*(name for name in cluster.processes if name.startswith(replicas)))
    data, snapshot = cluster.folder / "db", cluster.folder / "snapshot"
    for file in data.glob(f"{replicas}*.db*"):
        file.unlink()
    for file in snapshot.glob(f"{replicas}*.db*"):
        shutil.copy(file, data)
    return lost


def commands(message):
    """Return the arguments of the commands that a message names."""
    found = re.findall(r"`[^`]+/cartnet (restore .+?)`", message)
    return [shlex.split(each) for each in found]


def stored_orders(cluster, sales):
    with bookkeeper(cluster) as staff:
        found = {each["id"] for each in staff.staff("find_orders", limit=100)["orders"]}
    return [sale for sale in sales if sale[0] in found]


def assert_nothing_is_reused(cluster, lost):
    new = sell(cluster, 5)
    assert not {*chain(*lost)} & {*chain(*new)}
    wait_until_uploaded(cluster)
    assert not listed(cluster)


def replicas_on(cluster, number):
    return [name for name in cluster.addresses if name.endswith(str(number))]


def start_host(cluster, number, *options):
    replicas = [f"--replica={name}" for name in replicas_on(cluster, number)]
    cluster.start(f"host{number}", *replicas, *options, "--admin", "none")
    if "web" not in cluster.processes:
        cluster.start("web", "--role", "console", "--admin", "none")


def start_hosts_from(cluster, source):
    """Give each of three hosts a folder with only its own files, and start it."""
    for number in range(3):
        data = cluster.folder / f"data{number}"
        shutil.rmtree(data, ignore_errors=True)
        data.mkdir()
        for name in replicas_on(cluster, number):
            for file in (cluster.folder / source).glob(f"{name}.db*"):
                shutil.copy(file, data)
        start_host(cluster, number, "--data", data.name)


@LAYOUTS
def test_restoring_from_the_bucket_brings_the_lost_orders_back(shop, groups):
    with shop(groups) as cluster:
        cluster.start_all()
        lost = lose_sales(cluster)
        message = cluster.failed_start()
        assert message.startswith(REFUSAL)
        assert cluster.failed_start() == message

        run_tool(cluster, *commands(message)[0])
        cluster.start_all()

        assert stored_orders(cluster, lost) == lost
        assert_nothing_is_reused(cluster, lost)
        cluster.stop()


@LAYOUTS
def test_keeping_the_snapshot_reuses_no_id_or_number(shop, groups):
    with shop(groups) as cluster:
        cluster.start_all()
        lost = lose_sales(cluster)

        report = run_tool(cluster, *commands(cluster.failed_start())[1])
        cluster.start_all()

        assert all(f"order {number} ({id_})" in report for id_, number, _ in lost)
        assert stored_orders(cluster, lost) == []
        assert_nothing_is_reused(cluster, lost)
        cluster.stop()
        run_tool(cluster, "check")
        run_tool(cluster, "check", "--data", "db/replaced-1")


def test_printed_command_uses_the_shops_audit_log_from_any_folder(shop, tmp_path):
    with shop() as cluster:
        cluster.start_all()
        lose_sales(cluster)
        command = cluster.failed_start().split("`")[1]

        subprocess.run(["sh", "-c", command], cwd=tmp_path, check=True)

        assert '"restore"' in (cluster.folder / "logs" / "audit.log").read_text()


def test_keeping_the_snapshot_skips_a_number_that_staff_raised_since(shop):
    with shop() as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
            cluster.stop()
            shutil.copytree(cluster.folder / "db", cluster.folder / "snapshot")
            cluster.start_all()
            staff.staff("set_next_order_number", number=5_000_000)
        wait_until_uploaded(cluster)
        cluster.stop()

        run_tool(cluster, "restore", "--replace", "--drop-changes", "snapshot")
        cluster.start_all()

        assert sell(cluster, 1)[0][1] > 5_000_000
        cluster.stop()


def put_back_again(cluster):
    cluster.stop()
    shutil.rmtree(cluster.folder / "db")
    shutil.copytree(cluster.folder / "snapshot", cluster.folder / "db")


def test_snapshot_from_before_a_restore_gets_the_later_orders_back(shop):
    with shop() as cluster:
        cluster.start_all()
        lost = lose_sales(cluster)
        run_tool(cluster, *commands(cluster.failed_start())[0])
        cluster.start_all()
        lost += sell(cluster, 2)
        wait_until_uploaded(cluster)
        put_back_again(cluster)

        run_tool(cluster, *commands(cluster.failed_start())[0])
        cluster.start_all()

        assert stored_orders(cluster, lost) == lost
        cluster.stop()


def test_keeping_a_snapshot_from_before_a_restore_lists_the_later_orders(shop):
    with shop() as cluster:
        cluster.start_all()
        lose_sales(cluster)
        run_tool(cluster, *commands(cluster.failed_start())[1])
        cluster.start_all()
        later = sell(cluster, 2)
        wait_until_uploaded(cluster)
        put_back_again(cluster)

        report = run_tool(cluster, *commands(cluster.failed_start())[1])

        assert all(f"order {number} ({id_})" in report for id_, number, _ in later)


def test_clone_that_has_outsold_the_shop_does_not_close_it(shop):
    with shop() as cluster:
        data, real = cluster.folder / "db", cluster.folder / "real"
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        take_snapshot(cluster)
        sales = sell(cluster, 3)
        wait_until_uploaded(cluster)
        cluster.stop()
        data.rename(real)
        (cluster.folder / "snapshot").rename(data)
        with unreachable_bucket(cluster):
            cluster.start_all()
            sell(cluster, 20)
        wait_until_uploaded(cluster)
        cluster.stop()
        shutil.rmtree(data)
        real.rename(data)

        cluster.start_all()

        assert stored_orders(cluster, sales) == sales
        eventually(lambda: ("backup_ahead", "") in listed(cluster), "the problem", 0.2)


def test_refusal_stands_until_a_restore_while_the_bucket_is_silent(shop):
    with shop() as cluster:
        cluster.start_all()
        lost = lose_sales(cluster)
        message = cluster.failed_start()

        with unreachable_bucket(cluster):
            assert cluster.failed_start() == message
            assert f"refused to open. {REFUSAL}" in cluster.tool("doctor").stdout
            run_tool(cluster, *commands(message)[1])
            assert "refused to open" not in cluster.tool("doctor").stdout
            cluster.start_all()

        assert not {*chain(*lost)} & {*chain(*sell(cluster, 5))}
        assert not (cluster.folder / "db" / REFUSAL_FILE).exists()


def test_bucket_without_the_later_writes_clears_a_refusal(shop):
    with shop() as cluster:
        cluster.start_all()
        lose_sales(cluster)
        cluster.failed_start()
        for folder in cluster.folder.with_name("bucket").iterdir():
            shutil.rmtree(folder)

        cluster.start_all()

        assert not (cluster.folder / "db" / REFUSAL_FILE).exists()


def test_snapshot_with_the_orders_of_an_older_chain_is_refused(shop):
    with shop() as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        sell(cluster, 1)
        cluster.stop()
        shutil.copytree(cluster.folder / "db", cluster.folder / "snapshot")
        cluster.start_all()
        sell(cluster, 3)
        wait_until_uploaded(cluster)
        put_back_again(cluster)

        assert cluster.failed_start().startswith(REFUSAL)

        assert json.loads((cluster.folder / "db" / REFUSAL_FILE).read_text())[
            "compared"
        ]


def run_beside_a_clone(cluster, act, act_in_clone=lambda staff: None):
    """Clone a running shop, act in it, kill it, and let the clone sell more.

    The two share their ports, so they take turns. Each has a bucket of its own, and the
    clone's chain is then added to the shop's.

    :param act: called with a bookkeeper and an order from before the clone.
    :param act_in_clone: called with a bookkeeper of the clone.
    """
    data, real, clone = (cluster.folder / name for name in ("db", "real", "clone"))
    bucket = cluster.folder.with_name("bucket")
    cluster.start_all()
    with bookkeeper(cluster) as staff:
        staff.open_shop()
        order = staff.buy()
        wait_until_uploaded(cluster)
        cluster.processes["all"].send_signal(signal.SIGSTOP)
        shutil.copytree(data, clone)
        shutil.copytree(bucket, cluster.folder / "clones-bucket")
        cluster.processes["all"].send_signal(signal.SIGCONT)
        result = act(staff, order)
    wait_until_uploaded(cluster)
    cluster.kill("all")
    data.rename(real)
    clone.rename(data)
    shops_bucket = bucket.rename(cluster.folder / "shops-bucket")
    (cluster.folder / "clones-bucket").rename(bucket)
    cluster.start_all()
    with bookkeeper(cluster) as staff:
        act_in_clone(staff)
    sell(cluster, 3)
    wait_until_uploaded(cluster)
    cluster.stop()
    shutil.copytree(shops_bucket, bucket, dirs_exist_ok=True)
    shutil.rmtree(data)
    real.rename(data)
    return result


@pytest.mark.parametrize("pays", [False, True], ids=["order", "payment"])
def test_shop_with_a_sale_that_its_clone_lacks_opens(shop, pays):
    with shop() as cluster:
        order = run_beside_a_clone(
            cluster, lambda staff, old: staff.pay(old) if pays else staff.buy()
        )

        cluster.start_all()

        with bookkeeper(cluster) as staff:
            found = staff.staff("get_order", order=order["id"])
        assert (found["number"], found["status"]) == (order["number"], order["status"])
        eventually(lambda: ("backup_ahead", "") in listed(cluster), "the problem", 0.2)
        assert "A second server has run a copy of this shop" in cluster.logs()
        assert "snapshot" not in (cluster.folder / "logs" / "cartnet.log").read_text()
        assert not (cluster.folder / "db" / REFUSAL_FILE).exists()


def test_restore_carries_nothing_over_from_a_second_server(shop):
    with shop() as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.staff("create_token", name="erp", rights=["orders"])
        cluster.stop()
        run_beside_a_clone(
            cluster,
            lambda staff, _: staff.buy(),
            lambda staff: staff.staff("remove_token", name="erp"),
        )
        cluster.start_all()
        eventually(lambda: ("backup_ahead", "") in listed(cluster), "the problem", 0.2)
        cluster.stop()

        report = run_tool(cluster, "restore", "--drop-changes", "--replace", "db")

        assert "revoked token" not in report
        assert "is a second server's backup" in report


def test_three_hosts_with_a_sale_that_their_clone_lacks_open_at_a_restart(shop):
    with shop(THREE_REPLICAS) as cluster:
        cluster.warnings.append(r"warning  The shop's data is older .+\n")
        order = run_beside_a_clone(cluster, lambda staff, _: staff.buy())
        start_hosts_from(cluster, "db")
        for number in range(3):
            cluster.wait_for_output(f"host{number}", "restart cartnet on all hosts")
        cluster.kill(*cluster.processes)

        for number in range(3):
            start_host(cluster, number, "--data", f"data{number}")

        assert stored_orders(cluster, [(order["id"],)])


def test_writes_other_than_sales_do_not_make_a_second_server(shop):
    with shop() as cluster:
        run_beside_a_clone(cluster, lambda staff, _: staff.staff("create_guest"))

        assert cluster.failed_start().startswith(REFUSAL)


def let_two_hours_pass(cluster):
    marker = cluster.folder / "db" / RUNNING
    marker.write_text(str(int(marker.read_text()) - 7200))


@LAYOUTS
def test_old_snapshot_repeats_no_number_while_the_bucket_is_silent(shop, groups, owner):
    with shop(groups, owner.ini) as cluster:
        cluster.warnings.append(r"warning  The shop was off for over an hour .+\n")
        cluster.start_all()
        lost = lose_sales(cluster)
        let_two_hours_pass(cluster)

        with unreachable_bucket(cluster):
            cluster.start_all()
            new = sell(cluster, 5)

        assert min(sale[1] for sale in new) > max(sale[1] for sale in lost)
        assert not {sale[2] for sale in new} & {sale[2] for sale in lost}
        eventually(
            lambda: any("numbers continue at" in m.body() for m in owner.smtp.received),
            "the owner's mail",
        )
        cluster.kill("all")
        run_tool(cluster, "check")


@LAYOUTS
def test_order_that_fell_due_during_an_interruption_waits_for_the_review(shop, groups):
    with shop(groups) as cluster:
        cluster.warnings.append(r"warning  The shop was off for over an hour .+\n")
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
            staff.change_settings(
                payment_methods=[], payment="outside", payment_minutes=1
            )
            eventually(lambda: staff.buy()["pay_by"] < time.time() + 61, "the setting")
            order = staff.buy()
        cluster.kill("all")
        let_two_hours_pass(cluster)
        time.sleep(max(0, order["pay_by"] + 1 - time.time()))

        with unreachable_bucket(cluster), ExitStack() as stack:
            cluster.start_all()
            staff = stack.enter_context(bookkeeper(cluster))

            def status():
                return staff.staff("get_order", order=order["id"])["status"]

            def listed_orders():
                unpaid = staff.staff("get_restore_review")["review"]["unpaid"]
                return [each["id"] for each in unpaid["orders"]]

            eventually(lambda: order["id"] in listed_orders(), "the review")
            assert status() == "unpaid"
            assert staff.buy()["number"] < 2_000
            warning = "numbers_warning", ""
            eventually(lambda: warning in listed(cluster), "the warning", 0.2)

            def finish():  # A shard's own report can begin the review again.
                staff.staff("finish_restore_review")
                return status() == "cancelled"

            eventually(finish, "the expiry")
            cluster.kill("all")


def test_long_power_cut_changes_nothing_if_the_bucket_answers(shop):
    with shop() as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        sell(cluster, 1)
        wait_until_uploaded(cluster)
        cluster.kill("all")
        let_two_hours_pass(cluster)

        cluster.start_all()

        assert sell(cluster, 1)[0][1:] == (2, "INV-2")
        cluster.stop()
        assert not (cluster.folder / "db" / RUNNING).exists()


def test_backup_continues_after_a_recovery(shop):
    with shop(THREE_REPLICAS) as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        cluster.stop()
        for file in cluster.folder.glob("db/*[12].db*"):
            file.unlink()
        for group in THREE_REPLICAS:
            run_tool(cluster, "recover", "--yes", group)

        start_host(cluster, 0)

        sell(cluster, 1)
        wait_until_uploaded(cluster)
        assert ("offsite", "") not in listed(cluster)


def test_one_host_of_three_is_never_replaced(shop):
    with shop(THREE_REPLICAS) as cluster:
        cluster.start_all()
        wait_until_uploaded(cluster)
        cluster.stop()
        for file in cluster.folder.glob("db/*[12].db*"):
            file.unlink()

        done = cluster.tool(
            "restore", "--replace", f"file://{cluster.folder.parent}/bucket"
        )

        assert done.returncode == 1
        assert "works only for a shop on one server" in done.stderr


def test_supervisor_of_child_processes_refuses_a_snapshot(shop):
    with shop() as cluster:
        cluster.start_all()
        lose_sales(cluster)

        assert cluster.failed_start("--processes").startswith(REFUSAL)


def test_running_shop_is_never_replaced(shop):
    with shop() as cluster:
        cluster.start_all()

        done = cluster.tool("restore", "--replace", "db")

        assert done.returncode == 1
        assert "Stop cartnet, and run this command again." in done.stderr
        cluster.stop()


def test_failed_replacement_changes_nothing(shop):
    with shop() as cluster:
        cluster.start_all()
        cluster.stop()
        before = {path: path.stat().st_ino for path in cluster.folder.glob("db/*")}

        assert cluster.tool("restore", "--replace", "cartnet.ini").returncode == 1

        assert before == {
            path: path.stat().st_ino for path in cluster.folder.glob("db/*")
        }


def put_back_on_three_hosts(cluster):
    """Return the lost sales, once each host has refused its snapshot."""
    cluster.warnings.append(r"warning  The shop's data is older .+\n")
    cluster.start_all()
    lost = lose_sales(cluster)
    start_hosts_from(cluster, "db")
    for number in range(3):
        cluster.wait_for_output(f"host{number}", REFUSAL)
    return lost


def test_three_hosts_with_snapshots_elect_nobody(shop):
    with shop(THREE_REPLICAS) as cluster:
        put_back_on_three_hosts(cluster)

        assert (cluster.leader("it"), cluster.leader("s1")) == (None, None)
        eventually(lambda: ("backup_ahead", "") in listed(cluster), "the problem", 0.2)


def test_three_hosts_get_the_lost_orders_back(shop):
    with shop(THREE_REPLICAS) as cluster:
        lost = put_back_on_three_hosts(cluster)
        cluster.kill(*cluster.processes)

        run_tool(cluster, *commands(cluster.out("host0"))[0])
        start_hosts_from(cluster, "NEW")

        assert stored_orders(cluster, lost) == lost
        assert_nothing_is_reused(cluster, lost)


def test_three_hosts_keep_their_snapshots(shop):
    with shop(THREE_REPLICAS) as cluster:
        lost = put_back_on_three_hosts(cluster)
        cluster.kill(*cluster.processes)
        for data in cluster.folder.glob("data?"):
            shutil.copytree(data, cluster.folder / "OLD", dirs_exist_ok=True)

        run_tool(cluster, *commands(cluster.out("host0"))[1])
        start_hosts_from(cluster, "NEW")

        assert stored_orders(cluster, lost) == []
        assert_nothing_is_reused(cluster, lost)


def test_lagging_host_and_one_other_keep_selling(shop):
    with shop(THREE_REPLICAS) as cluster:
        for number in range(3):
            start_host(cluster, number)
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        cluster.wait_until_caught_up("it")
        cluster.kill("host2")
        sales = sell(cluster, 3)
        wait_until_uploaded(cluster)
        cluster.kill("host0", "host1")

        start_host(cluster, 2)
        start_host(cluster, 0)

        assert stored_orders(cluster, sales) == sales
        wait_until_uploaded(cluster)
        assert {kind for kind, _ in listed(cluster)} == {"replica"}
        assert "older than" not in cluster.logs()


@LAYOUTS
def test_bucket_that_answers_late_raises_a_problem(shop, groups, owner):
    with shop(groups, owner.ini) as cluster:
        cluster.start_all()
        lost = lose_sales(cluster, 1)
        with unreachable_bucket(cluster):
            cluster.start_all()
            sell(cluster, 30)  # This passes the bucket's indexes.
            cluster.kill("all")

        start(cluster)
        mail = owner.expect_start(
            "the off-site backup has orders that the shop lacks", "stop cartnet now"
        )
        assert ("backup_ahead", "") in listed(cluster)
        cluster.stop()

        cluster.start_all()  # The problem outlasts a restart, and closes nothing.
        wait_until_uploaded(cluster)
        assert ("backup_ahead", "") in listed(cluster)
        cluster.stop()

        report = run_tool(cluster, *commands(mail.body())[0], "--drop-changes")
        assert "This restore drops 30 orders" in report
        cluster.start_all()
        assert stored_orders(cluster, lost) == lost
        assert_nothing_is_reused(cluster, lost)
        cluster.stop()


def test_shard_that_is_put_back_alone_raises_a_problem(shop):
    with shop() as cluster:
        cluster.start(
            "rest", *("--role", "balancer", "--role", "inventory", "--role", "console")
        )
        cluster.start_replica("s1r0")
        lose_sales(cluster, replicas="s1")

        cluster.start_replica("s1r0")

        eventually(lambda: ("backup_ahead", "") in listed(cluster), "the problem", 0.2)


def test_recovery_and_rehearsal_are_no_snapshots(shop):
    with shop(THREE_REPLICAS) as cluster:
        cluster.start_all()
        lose_sales(cluster)
        run_tool(cluster, "restore", "--rehearsal", "--data", "drill", "db")
        cluster.warnings.append(r"warning  This shop is a rehearsal.+\n")
        cluster.start_all("--rehearsal", "--data", "drill")
        cluster.kill("all")

        for group in THREE_REPLICAS:
            run_tool(cluster, "recover", "--yes", group)
        cluster.start_all()

        wait_until_uploaded(cluster)
        assert ("backup_ahead", "") not in listed(cluster)


@pytest.mark.parametrize("seed", range(2))
@LAYOUTS
def test_kills_give_no_false_alarm(shop, groups, seed):
    """A quarter of a hundred kills, while the shop sells, uploads and starts."""
    random = Random(seed)
    with shop(groups) as cluster:
        cluster.start_all()
        with bookkeeper(cluster) as staff:
            staff.open_shop()
        with selling(cluster):
            for kill in range(25):
                if kill % 4 == 0:
                    # On a busy machine, most kills would come before any upload.
                    wait_until_uploaded(cluster)
                wait_seconds(cluster, random.uniform(0, 4))
                cluster.kill("all")
                cluster.start_all()
        wait_until_uploaded(cluster)

        assert not listed(cluster)
        assert not list(cluster.folder.with_name("bucket").glob("*/lost"))
        assert (
            len(list(cluster.folder.with_name("bucket").glob("*/*/base/contents"))) > 5
        )
