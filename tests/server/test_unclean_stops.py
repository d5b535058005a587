"""A single server skips numbers only after a long interruption without a clean stop."""

import os
import sqlite3
from contextlib import closing
from dataclasses import replace

import pytest
from msgspec.structs import astuple
from twisted.internet.task import Clock

from cartnet.base import versions
from cartnet.config.configuration import load
from cartnet.config.placement import ProcessPlan
from cartnet.replication.objects.group import GroupRow
from cartnet.server.marker_files import (
    NUMBERS_TO_SKIP,
    RUNNING,
    read_time,
    shard_marker,
)
from cartnet.server.unclean_stops import RunRecorder, SkippingStore
from cartnet.shop.books.skipped_numbers import SkipNumbers
from cartnet.shop.machines import owner_notices
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from cartnet.shop.restores.commands import FinishRestoreReview
from tests.shop.books.bookshop import Bookshop
from tests.shop.memory import counting_bytes, memory_seams, quiet

HOUR = 3600


class Server:
    def __init__(self, data):
        self.data, self.clock = data, Clock()
        self.clock.advance(1_800_000_000)
        self.environment = memory_seams(self.clock, counting_bytes())
        self.configuration = replace(load(), data=data)
        self.put_files()

    def put_files(self, version=versions.NEWEST, **fields):
        row = astuple(GroupRow(group_id="a", version=version, **fields))
        with closing(sqlite3.connect(self.data / "it0.db")) as file, file:
            file.execute("DROP TABLE IF EXISTS machine")
            values = ", ".join("?" * len(row))
            file.execute(
                f"CREATE TABLE machine AS SELECT * FROM (VALUES ({values}))", row
            )

    def start(self, replicas=None, *, is_compared=False):
        """Start, and return whether the numbers will be skipped."""
        names = replicas or self.configuration.topology.names
        plan = ProcessPlan(self.configuration, names)
        self.recorder = RunRecorder(plan, self.environment, quiet())
        self.recorder.check(is_compared=is_compared)
        self.recorder.begin()
        self.recorder.start()
        return (self.data / NUMBERS_TO_SKIP).exists()

    def crash(self, seconds):
        self.recorder.stop()
        self.clock.advance(seconds)


@pytest.fixture
def server(tmp_path):
    server = Server(tmp_path)
    assert not server.start()
    server.clock.pump([60] * 120)
    return server


@pytest.mark.parametrize(("seconds", "skips"), [(HOUR, False), (HOUR + 1, True)])
def test_only_a_long_interruption_skips_numbers(server, seconds, skips):
    server.crash(seconds)

    assert server.start() == skips


def test_clean_stop_keeps_the_numbers(server):
    server.recorder.end()
    server.clock.advance(100 * HOUR)

    assert not server.start()


def test_answer_of_the_bucket_keeps_the_numbers(server):
    server.crash(100 * HOUR)

    assert not server.start(is_compared=True)


def test_restore_since_the_crash_has_skipped_the_numbers_already(server):
    server.crash(2 * HOUR)
    server.put_files(restored_at=int(server.environment.wall()))

    assert not server.start()


def test_older_data_counts_as_cleanly_stopped(server):
    server.crash(2 * HOUR)
    server.put_files(versions.V14)

    assert not server.start()


def test_host_of_a_cluster_keeps_no_record(server):
    server.crash(2 * HOUR)

    assert not server.start(("it0",))
    assert not (server.data / RUNNING).exists()


def test_decision_outlasts_a_start_that_never_served(server):
    server.crash(2 * HOUR)
    server.start()
    server.recorder.end()

    assert server.start()


def test_file_that_a_power_cut_has_emptied_counts_from_its_date(server):
    (server.data / RUNNING).write_bytes(b"")
    os.utime(server.data / RUNNING, (0, server.environment.wall()))
    server.crash(2 * HOUR)

    assert server.start()


def test_unwritable_record_stops_no_start_and_is_written_later(server):
    server.recorder.end()
    (obstacle := server.data / f"{RUNNING}.part").mkdir()
    assert not server.start()

    obstacle.rmdir()
    server.clock.advance(1)
    server.crash(2 * HOUR)

    assert server.start()


def test_unreadable_files_do_not_erase_the_record(server):
    server.crash(2 * HOUR)
    (server.data / "it0.db").write_bytes(b"as unreadable as on a full disk")

    assert server.start()


def test_crash_just_after_a_laptop_wakes_keeps_the_numbers(tmp_path):
    server, slept = Server(tmp_path), 0
    wall = server.environment.wall
    server.environment = replace(server.environment, wall=lambda: wall() + slept)
    server.start()

    slept = 10 * HOUR
    server.clock.advance(1)
    server.crash(5)

    assert not server.start()


def test_every_shard_learns_of_the_interruption(server):
    last_run = server.environment.wall()
    server.crash(2 * HOUR)

    server.start()

    shards = server.configuration.topology.shards
    assert {read_time(shard_marker(server.data, s.name)) for s in shards} == {last_run}


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def wrap(shop, data):
    store, marker = shop.job_context().store, data / NUMBERS_TO_SKIP
    marker.write_text(str(store.now() - 24 * HOUR))
    return SkippingStore(store, marker, shop.environment, quiet())


def test_idle_shop_gets_new_numbers_and_a_notice(shop, tmp_path):
    before = shop.pay(shop.buy())
    (old,) = shop.documents(before)
    store = wrap(shop, tmp_path)

    store.on_elected()
    shop.run(3)

    after = shop.pay(shop.buy())
    assert after["number"] == before["number"] + 1_011
    assert old["number"] == "INV-1"
    assert shop.documents(after)[0]["number"].count("-") == 3
    notices = shop.groups["it"].query(lambda tables: owner_notices.oldest(tables, 9))
    (notice,) = (each for each in notices if each.kind == "numbers_skipped")
    mail = notice_mail(shop.settings, "ann@shop.test", [notice], is_brief=False)
    assert f"continue at {after['number']}," in repr(mail)
    assert "do not expire until" in repr(mail)
    assert "restore_review" not in {each.kind for each in notices}
    assert not (tmp_path / NUMBERS_TO_SKIP).exists()


@pytest.mark.parametrize(
    ("hours", "gap"), [(-5, 1_000), (2, 1_030), (62, 1_090), (87_600, 100_000)]
)
def test_gap_follows_the_busiest_day(shop, hours, gap):
    for orders in (1, 3, 2):
        for _ in range(orders):
            last = shop.pay(shop.buy())
        shop.skip(24 * HOUR)
    store = shop.job_context().store

    shop.wait(store.propose(SkipNumbers(store.now() - hours * HOUR)))

    assert shop.buy()["number"] == last["number"] + gap + 1


def test_no_command_overtakes_the_skip(shop, tmp_path, monkeypatch):
    store, memory, proposed = wrap(shop, tmp_path), shop.groups["it"], []
    propose = memory.propose

    def record(member, command):
        proposed.append(type(command))
        return propose(member, command)

    monkeypatch.setattr(memory, "propose", record)

    store.propose(FinishRestoreReview())
    store.propose(FinishRestoreReview())

    assert proposed == [SkipNumbers, FinishRestoreReview, FinishRestoreReview]
