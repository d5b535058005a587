"""Shops that stop, move and return, and the record that their bucket keeps of it."""

import os
import re
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count

import pytest

from tests.system.backups.offsite_shop import (
    ONE_SERVER,
    OPERATOR,
    buy,
    folder_settings,
    operator,
    orders_of,
    restore,
    uploaders,
    wait_for_chains,
    wait_until_uploaded,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.garage import needs_garage, running_garage
from tests.system.line_clients import ErrorResponse, LineClient, NoResponse
from tests.system.minio import BUCKET, needs_minio, running_minio
from tests.system.picture_client import request
from tests.system.storm.cpu_meter import time_limit

NOT_UPLOADED = "The last changes could not be uploaded"
MISSED = "The last stop did not finish its upload"
SELDOM = "seconds = 300\n"
SLOW_BUCKET = """
import os, sys, time
if "--upload" in sys.orig_argv:
    replace = os.replace
    os.replace = lambda *paths: (time.sleep(3), replace(*paths))
"""


def shop(folder, extra, groups=ONE_SERVER):
    return temporary_cluster(folder, groups, console=True, extra=extra)


def wait_for_warning(cluster, text):
    eventually(lambda: text in cluster.logs(), text, pause=0.2)
    metric = b'cartnet_problem{kind="offsite_warning"'
    eventually(lambda: metric in request(cluster, "/metrics")[1], "the problem")


def doctor(cluster):
    return " ".join(cluster.tool("doctor").stdout.split())


@needs_garage
def test_a_shop_moves_and_its_old_server_returns(tmp_path):
    with (
        running_garage(tmp_path / "garage") as settings,
        shop(tmp_path / "old", OPERATOR + settings + SELDOM) as old,
        shop(tmp_path / "new", OPERATOR + settings + SELDOM) as new,
    ):
        old.start_all()
        wait_for_chains(old)
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            orders = {buy(ada) for _ in range(5)}
        old.stop()
        assert NOT_UPLOADED not in old.out("all")

        restore(new, BUCKET)
        assert orders_of(new, "ada") == orders
        with RetryingClient("ada", new.balancers) as ada:
            ada.log_in()
            buy(ada)
        wait_for_chains(new)
        new.stop()
        assert "Another copy" not in new.logs()
        latest = new.tool("restore", "--data", "third", BUCKET).stdout
        assert "6 orders" in latest
        assert "newer copy" not in latest
        successor, first = re.findall(rf"{BUCKET}/((\w+)_\w+)/", latest)[0]
        origin = f"restored from {first} at 2"
        outdated = new.tool("restore", "--data", "first", f"{BUCKET}/{first}").stdout
        assert f"Warning: {BUCKET}/{successor} is a newer copy" in outdated
        assert origin in outdated

        new.start_all()
        old.start_all()
        for each in old, new:
            wait_for_warning(each, "Another copy of this shop uploaded")
        assert "5 orders" in old.tool("backup", "--verify", BUCKET).stdout
        assert "6 orders" in new.tool("backup", "--verify", BUCKET).stdout
        refused = new.tool("restore", "--data", "fourth", BUCKET).stderr

    assert "several shops" in refused
    assert re.findall(rf"(\d) orders, .*{origin}", refused) == ["6"]
    assert sorted(re.findall(r"(\d) orders, last write at 2", refused)) == ["5", "6"]


@pytest.mark.parametrize("options", [(), ("--processes",)], ids=["one", "several"])
def test_a_signal_to_the_process_group_loses_no_acknowledged_write(tmp_path, options):
    address, extra = folder_settings(tmp_path)
    extra, prices = extra.replace("seconds = 1\n", SELDOM), []
    with ThreadPoolExecutor() as pool, shop(tmp_path / "old", extra) as old:
        server = old.start("all", *options, wrapper=["setsid"])
        wait_for_chains(old)

        def raise_price():
            with (
                operator(old) as staff,
                LineClient(old.addresses["lb0"]) as line,
                suppress(ErrorResponse, NoResponse),
            ):
                for price in count(1):
                    change = {"item": "A", "price": price}
                    line.call("change_item", change, session=staff.session)
                    prices.append(price)

        writer = pool.submit(raise_price)
        eventually(lambda: len(prices) > 3 or writer.done(), "some writes")
        os.killpg(server.pid, signal.SIGTERM)
        old.wait_for_exit()
        writer.result()
        assert NOT_UPLOADED not in old.logs()

    with shop(tmp_path / "new", extra) as new:
        restore(new, address)
        with operator(new) as staff:
            assert staff.item("A")["price"] == prices[-1]


@pytest.mark.parametrize("hosts", ["210", "012"], ids=["leader last", "leader first"])
def test_three_hosts_stop_in_turn(tmp_path, hosts):
    address, extra = folder_settings(tmp_path)
    extra = extra.replace("seconds = 1\n", SELDOM)
    with shop(tmp_path / "old", extra, {"lb": 3, "s1": 3, "it": 3}) as old:
        for host in "012":
            replicas = (f"--replica={group}{host}" for group in ("lb", "s1r", "it"))
            old.start(host, *replicas, "--admin", "none")
        old.wait_until_leads("it0")
        wait_for_chains(old)
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            for host in hosts[:2]:
                buy(ada)
                old.stop(host)
                assert NOT_UPLOADED not in old.out(host)
                if host == "0":
                    # On a busy machine, the next leader's uploader takes longer to
                    # start than a stopping process waits.
                    wait_for_chains(old, 2)
        old.warnings.append(f"warning  {NOT_UPLOADED}.*\n")
        old.stop(hosts[2])

        # A minority cannot know what was written.
        assert NOT_UPLOADED in old.out(hosts[2])
        assert "2 orders" in old.tool("backup", "--verify", address).stdout


@needs_minio
def test_a_stop_says_that_the_bucket_does_not_answer(tmp_path):
    with (
        running_minio(tmp_path / "minio") as minio,
        shop(tmp_path / "old", OPERATOR + minio.settings()) as old,
    ):
        old.start_all()
        wait_for_chains(old)
        with minio.frozen(), operator(old) as staff:
            staff.call("change_item", {"item": "A", "price": 7})
            old.warnings.append(f"warning  {NOT_UPLOADED}.*\n")
            with time_limit(10, tmp_path):
                old.terminate()
                old.wait_for_output("all", NOT_UPLOADED)
            old.wait_for_exit()
        assert MISSED in doctor(old)

        old.warnings.append(f"warning  {MISSED}.*\n")
        old.start_all()
        assert MISSED in old.out("all")
        eventually(lambda: MISSED not in doctor(old), "a later upload")


def test_a_stop_waits_for_a_slow_upload(tmp_path):
    address, extra = folder_settings(tmp_path)
    with shop(tmp_path / "old", extra) as old:
        # Each object takes 3 s, and the base, a round and the contents need several.
        (tmp_path / "sitecustomize.py").write_text(SLOW_BUCKET)
        old.environment["PYTHONPATH"] = str(tmp_path)
        old.start_all()
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            buy(ada)
        eventually(lambda: any(tmp_path.glob("bucket/*/origin")), "the first object")
        old.stop()

        assert NOT_UPLOADED not in old.out("all")
        assert "1 order" in old.tool("backup", "--verify", address).stdout


def test_a_vanished_round_and_a_vanished_data_folder_are_noticed(tmp_path):
    address, extra = folder_settings(tmp_path)
    with shop(tmp_path / "shop", extra) as cluster:
        cluster.start_all()
        wait_for_chains(cluster)
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
            buy(ada)
        wait_until_uploaded(cluster)
        (uploader,) = uploaders(cluster)
        for chains, pattern in (2, "0*"), (3, "base/contents"):
            os.kill(uploader, signal.SIGSTOP)  # Otherwise it might be first to notice.
            try:
                (last := max(tmp_path.glob(f"bucket/*/0*/{pattern}"))).unlink()
                missing = f"/{last.name} is missing"
                assert missing in doctor(cluster)
                assert missing in cluster.tool("backup", "--verify", address).stderr
            finally:
                os.kill(uploader, signal.SIGCONT)
            wait_for_chains(cluster, chains)
        cluster.stop()
        assert "1 order" in cluster.tool("backup", "--verify", address).stdout

        shutil.rmtree(cluster.folder / "db")
        cluster.start_all()
        wait_for_warning(cluster, "This shop started empty")
