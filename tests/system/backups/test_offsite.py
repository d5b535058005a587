"""Off-site backups of real servers, in MinIO and in a folder."""

import math
import os
import re
import signal
import sqlite3
import time
from contextlib import closing, suppress
from datetime import UTC, datetime

import pytest

from cartnet.base import versions
from cartnet.ops.backups.offsite.listing import format_time
from tests.released import LATEST, source
from tests.shop.pictures.photos import small
from tests.system.backups.offsite_shop import (
    ONE_SERVER,
    OPERATOR,
    PASSWORD,
    buy,
    count_saved_orders,
    folder_settings,
    is_uploader,
    lag,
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
from tests.system.minio import BUCKET, ENCRYPTION_KEY, needs_minio, running_minio
from tests.system.picture_client import download, request, upload


@pytest.fixture
def minio(tmp_path):
    with running_minio(tmp_path / "minio") as server:
        yield server


@needs_minio
def test_a_lost_server_comes_back_from_the_bucket(tmp_path, minio):
    extra = OPERATOR + minio.settings(seconds=1)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.environment["AWS_ENDPOINT_URL"] = "http://127.0.0.1:9"  # It is ignored.
        old.start_all()
        with operator(old) as staff, RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            wait_until_uploaded(old)
            # The session is only in the base, and all the rest only in rounds.
            picture = upload(old, staff.session, small(1))
            staff.call("change_item", {"item": "A", "picture": picture})
            orders = {buy(ada) for _ in range(3)}
            wait_until_uploaded(old)
        (child,) = uploaders(old)
        verified = old.tool("backup", "--verify", BUCKET)
        old.kill("all")
        eventually(lambda: not is_uploader(child), "the uploader ends with its parent")
    assert "can be restored: 1 user, 3 items, 3 orders, 1 uploaded" in verified.stdout

    with temporary_cluster(
        tmp_path / "new", ONE_SERVER, console=True, extra=extra
    ) as new:
        restore(new, BUCKET)
        assert orders_of(new, "ada") == orders
        wait_until_uploaded(new)
        assert download(new, picture) == small(1)
        assert sorted(each.name for each in (new.folder / "db").glob("cartnet-*")) == []

        again = new.tool("restore", "--data", "third", BUCKET)
        listed = new.tool("backup", "--list").stdout.splitlines()
        verified = new.tool("backup", "--verify", BUCKET)
        new.stop()
    assert len(listed) == 2
    assert verified.stdout.startswith(listed[1].split()[0]), verified
    assert f"{listed[1].split()[0]} has no later write" in again.stdout


@needs_minio
def test_a_frozen_bucket_delays_no_order_and_loses_none(tmp_path, minio):
    extra = f"{OPERATOR}[timing]\nlog_kept = 20\n{minio.settings(seconds=1)}"
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            wait_until_uploaded(old)
            with minio.frozen():
                orders = set()
                while lag(old) < 5:
                    orders.add(buy(ada) if len(orders) < 50 else min(orders))
            wait_until_uploaded(old)
        # The replicas have kept their logs, so the chain goes on.
        assert len(old.tool("backup", "--list", BUCKET).stdout.splitlines()) == 1
        old.kill("all")

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        restore(new, BUCKET)
        assert orders_of(new, "ada") == orders


@needs_minio
@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"bucket": "s3://absent"}, "NoSuchBucket for s3://absent. Correct the name"),
        ({"access_key": "other"}, "Check [backup] access_key and secret_key."),
        ({"secret_key": "another secret"}, "Check [backup] access_key and secret_key."),
        ({"endpoint": "http://127.0.0.1:9"}, "Connection refused. Check [backup] endp"),
        ({"secret_key": None}, "or the variable CARTNET_BACKUP_SECRET_KEY."),
        ({}, "s3://backups/my/shop has no complete backup."),
    ],
)
def test_a_wrong_setting_is_named(tmp_path, minio, changes, message):
    extra = minio.settings(**changes)
    with temporary_cluster(tmp_path / "shop", ONE_SERVER, extra=extra) as cluster:
        done = cluster.tool("restore", changes.get("bucket", BUCKET))

    assert (done.returncode, len(done.stderr.splitlines())) == (1, 1)
    assert message in done.stderr


def test_a_server_without_the_encryption_key_does_not_start(tmp_path):
    extra = f"[backup]\nbucket = file://{tmp_path}\n"
    with temporary_cluster(tmp_path / "shop", ONE_SERVER, extra=extra) as cluster:
        assert "needs [backup] encryption_key" in cluster.failed_start()


def test_restore_to_the_moment_before_a_bad_import(tmp_path):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with operator(old) as staff, RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            order, price = buy(ada), staff.item("A")["price"]
            wait_until_uploaded(old)
            second = math.ceil(time.time())  # The times of rounds are rounded up.
            eventually(lambda: time.time() > second, "the next second")
            before = datetime.fromtimestamp(second, UTC).isoformat()
            (old.folder / "cheap.csv").write_text("sku,price\nA,0.01\nB,0.01\nC,0.01\n")
            imported = old.tool("import-catalog", "cheap.csv")
            assert staff.item("A")["price"] == 1, imported.stderr
            dropped = [buy(ada)]
            old.stop()
            old.start_all()  # The next order is in a later chain.
            dropped.append(buy(ada))
        wait_until_uploaded(old)  # The uploader may still be starting.
        old.stop()

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        report = restore(new, address, "--until", before)
        assert "The shop is as it was at " in report
        assert [each for each in (order, *dropped) if f"({each})" in report] == dropped
        assert "future" not in report
        assert orders_of(new, "ada") == {order}
        with operator(new) as staff:
            assert staff.item("A")["price"] == price != 1
        late = new.tool("restore", "--data=x", "--until=2100-01-01T00:00Z", address)
        assert "Warning: --until is in the future" in late.stdout, late.stderr


def test_a_restore_names_the_gap_after_a_restart(tmp_path):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            first = buy(ada)
            wait_until_uploaded(old)
            old.stop()
            # Without its folder, the next full backup cannot precede the next order.
            (tmp_path / "bucket").rename(tmp_path / "away")
            (tmp_path / "bucket").touch()
            old.start_all()
            in_gap = buy(ada)
            second = math.ceil(time.time()) + 1
            eventually(lambda: time.time() > second, "a later second")
            (tmp_path / "bucket").unlink()
            (tmp_path / "away").rename(tmp_path / "bucket")
        wait_until_uploaded(old)
        old.stop()
    until = format_time(second)

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        earlier, later = new.tool("backup", "--list", address).stdout.splitlines()
        end, reachable = earlier.split()[3].rstrip(","), later.split()[1]
        done = new.tool("restore", "--data=x", f"--until={until}", address)
        assert done.returncode == 0, done.stderr
        assert f"({in_gap})" in done.stdout
        assert "no later write" not in done.stdout
        assert f"has a gap from {end} to {reachable}" in done.stdout
        assert f"--until {reachable}" in done.stdout

        report = restore(new, address, "--until", reachable)
        assert "has a gap" not in report
        assert orders_of(new, "ada") == {first, in_gap}


def test_a_restore_names_the_gap_between_two_uploads(tmp_path):
    address, extra = folder_settings(tmp_path)
    extra = re.sub(r"seconds = \d+", "seconds = 3600", extra)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            wait_for_chains(old)
            in_gap = buy(ada)
        second = math.ceil(time.time()) + 1
        eventually(lambda: time.time() > second + 1, "a later second")
        old.stop()  # This uploads the order.

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        assert len(new.tool("backup", "--list", address).stdout.splitlines()) == 1
        until = f"--until={format_time(second)}"
        report = new.tool("restore", "--data=x", until, address).stdout
        assert "no later write" not in report
        (reachable,) = re.findall(r"has a gap .* --until (\S+) instead", report)

        restore(new, address, "--until", reachable)
        assert orders_of(new, "ada") == {in_gap}


def test_the_backup_follows_failovers_and_outlives_its_uploader(tmp_path):
    address, extra = folder_settings(tmp_path)
    groups = {"lb": 1, "s1": 3, "it": 3}
    with temporary_cluster(tmp_path / "old", groups, console=True, extra=extra) as old:
        old.operator_password = lambda: PASSWORD
        old.start_each()
        old.start("console", "--role", "console", "--admin", "none")
        old.wait_until_leads("it0")
        with old.crowd(2) as crowd:
            wait_until_uploaded(old)
            for name in old.leader("s1"), "it0":
                old.kill(name)
                crowd.wait_for_progress()
                wait_until_uploaded(old)
            os.kill(*uploaders(old, old.leader("it")), signal.SIGKILL)
            crowd.wait_for_progress()
        wait_until_uploaded(old)
        assert "the uploader has failed: it was killed by signal 9" in old.logs()

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        restore(new, address)
        for shopper in crowd.shoppers:
            assert orders_of(new, shopper.customer.user) == shopper.orders.keys()


def test_damage_in_the_bucket_is_named_and_nothing_is_restored(tmp_path):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with operator(old) as staff, RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            picture = upload(old, staff.session, small(1))
            staff.call("change_item", {"item": "A", "picture": picture})
            first = buy(ada)
            wait_until_uploaded(old)
            (chain,) = tmp_path.glob("bucket/*/0*")
            earlier = set(chain.glob("0*"))
            for _ in range(2):
                buy(ada)
                wait_until_uploaded(old)
        old.stop()
    gap = min(set(chain.glob("0*")) - earlier)

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:

        def refusal():
            done = new.tool("restore", address)
            assert (done.returncode, list(new.folder.glob("db/*"))) == (1, [])
            return done.stderr

        new.configure(extra=extra.replace(ENCRYPTION_KEY, "00" * 32))
        assert "was encrypted with another key" in refusal()
        new.configure(extra=extra)
        (chain / "base" / "00000001").rename(tmp_path / "part")
        assert "/base/00000001 is missing" in refusal()
        (tmp_path / "part").rename(chain / "base" / "00000001")
        gap.write_bytes(gap.read_bytes()[:-1])
        assert f"/{gap.name} is damaged" in refusal()
        gap.unlink()
        advice = re.search(rf"/{gap.name} is missing.* (--until \S+)$", refusal())
        (stored,) = tmp_path.glob("bucket/pictures/*")
        stored.unlink()

        report = restore(new, address, *advice[1].split())
        assert "The bucket lacks an intact copy of 1 picture" in report
        assert "The later orders cannot be listed. The object" in report
        assert orders_of(new, "ada") == {first}


def test_a_restore_warns_of_a_shard_that_did_not_answer(tmp_path):
    address, extra = folder_settings(tmp_path)
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
    with temporary_cluster(tmp_path / "old", groups, console=True, extra=extra) as old:
        old.start_each()
        old.start("console", "--role", "console", "--admin", "none")
        wait_until_uploaded(old)
        old.kill("s2r0")
        with operator(old) as staff:
            staff.call("change_item", {"item": "A", "price": 77})
        eventually(lambda: lag(old) > 8, "the lag shows it", pause=0.2)
        assert "off-site backup: s2 cannot be read" in old.logs()

    with temporary_cluster(tmp_path / "new", groups, extra=extra) as new:
        report = restore(new, address)
        (last,) = re.findall(r"Warning: Shard s2 did not answer after (\S+),", report)
        report = new.tool("restore", "--data=x", f"--until={last}", address).stdout
        assert "drops no orders" not in report
        assert f"The orders of shard s2 after {last} cannot be listed" in report
        with operator(new) as staff:
            assert staff.item("A")["price"] == 77


def test_orders_are_saved_while_a_shard_is_down_after_an_election(tmp_path):
    address, extra = folder_settings(tmp_path)
    groups = {"lb": 1, "s1": 1, "s2": 1, "it": 3}
    with temporary_cluster(tmp_path / "old", groups, console=True, extra=extra) as old:
        old.start_each()
        old.start("console", "--role", "console", "--admin", "none")
        old.wait_until_leads("it0")
        wait_until_uploaded(old)
        old.kill("s2r0")
        old.kill("it0")
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            orders = {buy(ada) for _ in range(5)}

        eventually(lambda: count_saved_orders(tmp_path) == 5, "an upload", pause=1)

    with temporary_cluster(tmp_path / "new", groups, extra=extra) as new:
        assert "Warning: Shard s2 did not answer after" in restore(new, address)
        assert orders_of(new, "ada") == orders


def test_a_chain_continues_through_an_upgrade(tmp_path):
    """The base has a shard in an older format, and a round upgrades it."""
    address, extra = folder_settings(tmp_path)
    groups = {"lb": 1, "s1": 3, "it": 1}
    with temporary_cluster(tmp_path / "old", groups, console=True, extra=extra) as old:
        text = (old.folder / "cartnet.ini").read_text()
        (old.folder / "old.ini").write_text(text.partition("[backup]")[0])
        old.environment = {"PYTHONPATH": str(source(LATEST))}
        old.start("s1r2", "--config", "old.ini", "--replica", "s1r2", "--admin", "none")
        old.environment = {}
        others = (f"--replica={name}" for name in ("lb0", "s1r0", "s1r1", "it0"))
        old.start("others", *others, "--admin", "none")
        old.start("console", "--role", "console", "--admin", "none")
        old.wait_until_leads("s1r0")
        wait_until_uploaded(old)
        with RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            orders = {buy(ada)}
            wait_until_uploaded(old)
            chains = [*tmp_path.glob("bucket/*/*/base/contents")]
            # If the older replica led first, it has upgraded to its own version.
            upgraded = f"the group is now at format version {versions.NEWEST}"
            shard_log = old.folder / "logs" / "s1r0.log"
            assert upgraded not in shard_log.read_text()

            old.stop("s1r2")
            old.start_replica("s1r2")
            eventually(lambda: upgraded in shard_log.read_text(), "the upgrade")
            orders.add(buy(ada))
        wait_until_uploaded(old)
    assert chains == [*tmp_path.glob("bucket/*/*/base/contents")]

    with temporary_cluster(tmp_path / "new", groups, extra=extra) as new:
        restore(new, address)
        assert orders_of(new, "ada") == orders


def test_a_changed_key_is_reported_and_overwrites_nothing(tmp_path):
    _, extra = folder_settings(tmp_path)
    with temporary_cluster(
        tmp_path / "old", ONE_SERVER, console=True, extra=extra
    ) as old:
        old.start_all()
        with operator(old) as staff:
            upload(old, staff.session, small(1))
        old.stop()
        old.start_all()
        wait_until_uploaded(old)
        old.stop()
        files = (path for path in tmp_path.glob("bucket/**/*") if path.is_file())
        before = {path: path.read_bytes() for path in files}
        assert "another key" not in old.logs()

        ini = old.folder / "cartnet.ini"
        ini.write_text(ini.read_text().replace(ENCRYPTION_KEY, "00" * 32))
        old.start_all()
        eventually(lambda: "encrypted with another key" in old.logs(), "a warning")

    assert before == {path: path.read_bytes() for path in before}
    assert len(list(tmp_path.glob("bucket/pictures/*"))) == 2


def test_a_leader_without_the_bucket_is_a_problem(tmp_path):
    _, extra = folder_settings(tmp_path)
    groups = {"lb": 1, "s1": 1, "it": 3}
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, extra=extra
    ) as shop:
        text = (shop.folder / "cartnet.ini").read_text()
        (shop.folder / "old.ini").write_text(re.sub("(?m)^bucket = .*", "", text))
        shop.start("it0", "--config", "old.ini", "--replica", "it0", "--admin", "none")
        others = (f"--replica={name}" for name in ("lb0", "s1r0", "it1", "it2"))
        shop.start("others", *others, "--admin", "none")
        shop.start("console", "--role", "console", "--admin", "none")
        shop.wait_until_leads("it0")

        def has_problem():
            with suppress(ConnectionError):
                return b'cartnet_problem{kind="offsite"' in request(shop, "/metrics")[1]

        eventually(lambda: has_problem() and lag(shop) == math.inf, "the problem")
        assert shop.leader("it") == "it0"


def test_an_upload_stays_due_across_a_restart(tmp_path):
    _, extra = folder_settings(tmp_path)
    (tmp_path / "bucket").rmdir()
    with temporary_cluster(tmp_path / "shop", ONE_SERVER, extra=extra) as shop:

        def due_at():
            address = f"file:{shop.folder}/db/it0.db?mode=ro"
            with closing(sqlite3.connect(address, uri=True)) as database:
                query = "SELECT max(json_extract(state, '$.upload')) FROM alarms"
                return database.execute(query).fetchone()[0]

        shop.start_all()
        eventually(lambda: "There is no folder" in shop.logs(), "a failed upload")
        eventually(due_at, "the stored time")
        first, failures = due_at(), shop.logs().count("There is no folder")
        shop.kill("all")
        shop.start_all()
        eventually(lambda: shop.logs().count("There is no folder") > failures, "more")
        assert due_at() == first

        (tmp_path / "bucket").mkdir()
        eventually(lambda: due_at() is None, "an upload")
