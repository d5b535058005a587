"""A command stops if the folder that serves as the bucket does not respond."""

import os
from concurrent.futures import wait
from contextlib import closing
from dataclasses import replace
from threading import Barrier, Event
from types import SimpleNamespace

import pytest

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite.bucket import FolderBucket
from cartnet.ops.errors import ToolError
from cartnet.tools.backup import offsite, watched_folder
from tests.tools.backup.stopped_shop import StoppedShop

pytestmark = pytest.mark.standard


@pytest.fixture(autouse=True)
def short_limit(monkeypatch):
    monkeypatch.setattr(watched_folder, "FOLDER_SILENCE_SECONDS_MAX", 0.5)


@pytest.fixture
def shop(tmp_path, monkeypatch):
    """A shop whose bucket hangs. It gives up in the end, so that no test can hang."""
    ended = Event()

    def hang(_):
        ended.wait(3)
        pytest.fail("The command is still waiting for the folder.")

    with closing(StoppedShop(tmp_path / "shop")) as shop:
        shop.file = shop.back_up("shop.backup")
        bucket = Offsite(f"file://{tmp_path}/share", encryption_key=bytes(32))
        shop.configuration = replace(shop.configuration, offsite=bucket)
        monkeypatch.setattr(FolderBucket, "_using_folder", hang)
        yield shop
        ended.set()


def test_a_files_restore_stops_and_names_the_way_out(shop):
    with pytest.raises(ToolError, match=r"not responded.+remove \[backup\] bucket"):
        shop.replace(shop.file)

    assert not (shop.data / "replaced-1").exists()
    shop.configuration = replace(shop.configuration, offsite=None)
    assert "restored" in shop.replace(shop.file)


def test_the_buckets_own_restore_and_listing_stop_too(shop, tmp_path):
    address = shop.configuration.offsite.bucket
    with pytest.raises(ToolError, match="not responded"):
        shop.restore(address, tmp_path / "restored")
    with pytest.raises(ToolError, match="not responded"):
        offsite.list_chains(shop.configuration, address)


def test_a_slow_listing_may_take_longer_than_the_limit(tmp_path, monkeypatch):
    """Each entry advances a fake clock, which the watcher reads before the next one."""
    now, waits, entry_read = 0.0, 0, Barrier(2, timeout=30)

    def scan_slowly(path):
        nonlocal now
        for entry in scan(path):
            now += 0.2
            entry_read.wait()
            yield entry

    def wait_for_one_entry(futures, _timeout):
        nonlocal waits
        waits += 1
        if waits > 10:
            return wait(futures)
        entry_read.wait()
        return SimpleNamespace(done=set())

    FolderBucket(tmp_path).put("a/0", b"")
    for number in range(1, 10):
        (tmp_path / "a" / str(number)).touch()
    scan = os.scandir
    with monkeypatch.context() as patch:
        patch.setattr(os, "scandir", scan_slowly)
        patch.setattr(watched_folder, "time", SimpleNamespace(monotonic=lambda: now))
        patch.setattr(watched_folder, "wait", wait_for_one_entry)
        assert len(watched_folder.WatchedFolder(tmp_path).objects("a")) == 10
