"""Test shops get a generous timeout and a folder in memory, unless they opt out."""

import os
from types import SimpleNamespace

import pytest

from cartnet.config.configuration import Timing, load
from tests.system.clusters import ProcessCluster
from tests.system.surroundings import (
    GENEROUS_SECONDS,
    IMPLIED_MARKERS,
    has_room,
    in_memory,
)

pytestmark = pytest.mark.standard

GIB = 1024**3


def timing(folder, extra=""):
    ProcessCluster(folder, ports=range(11_000, 11_014), extra=extra)  # It never starts.
    return load(folder / "cartnet.ini").timing


def pretend_size(monkeypatch, total=8 * GIB, free=8 * GIB, flags=0):
    disk = os.statvfs_result((1, 1, total, free, free, 9, 9, 9, flags, 255))
    monkeypatch.setattr(os, "statvfs", lambda _: disk)


@pytest.fixture
def folders(tmp_path, monkeypatch):
    """Return a folder that stands for the disk, and one that stands for memory."""
    pretend_size(monkeypatch)
    for name in "disk", "memory":
        (tmp_path / name).mkdir()
    return tmp_path / "disk", tmp_path / "memory"


def test_timeout_is_generous_unless_the_test_sets_one(tmp_path):
    assert timing(tmp_path).request_timeout == GENEROUS_SECONDS
    other = timing(tmp_path, "[timing]\nlog_kept = 20\n")
    assert (other.request_timeout, other.log_kept) == (GENEROUS_SECONDS, 20)
    assert timing(tmp_path, "[timing]\nrequest_timeout = 7\n").request_timeout == 7


@pytest.mark.real_timeout
@pytest.mark.real_disk
def test_markers_keep_the_timeout_and_the_disk(tmp_path, tmp_path_factory):
    assert timing(tmp_path) == Timing()
    assert tmp_path.parent == tmp_path_factory.getbasetemp()


def test_listed_tests_exist():
    listed = [path for paths in IMPLIED_MARKERS.values() for path in paths]
    assert [path for path in listed if not path.exists()] == []


@pytest.mark.parametrize(
    "size",
    [
        {"total": GIB // 16, "free": GIB // 16},
        {"total": 64 * GIB, "free": 4 * GIB},
        {"flags": os.ST_NOEXEC},
    ],
)
def test_unsuitable_memory_is_not_used(folders, monkeypatch, request, size):
    disk, memory = folders
    assert has_room(memory)
    assert not has_room(memory / "missing")
    pretend_size(monkeypatch, **size)
    with in_memory(disk, request.session, memory) as folder:
        assert folder == disk


@pytest.mark.parametrize(("failures", "kept"), [(0, []), (1, ["log"])])
def test_files_are_kept_only_after_a_failure(folders, failures, kept):
    disk, memory = folders
    session = SimpleNamespace(testsfailed=3)
    with in_memory(disk, session, memory) as folder:
        assert folder.is_relative_to(memory)
        (folder / "log").touch()
        session.testsfailed += failures
    assert (os.listdir(memory), os.listdir(disk)) == ([], kept)


def test_only_abandoned_folders_are_removed(folders, request):
    disk, memory = folders
    abandoned, foreign = memory / "cartnet-tests-killed", memory / "other"
    with in_memory(disk, request.session, memory) as in_use:
        for each in abandoned, foreign:
            (each / "shop").mkdir(parents=True)
        with in_memory(disk, request.session, memory):
            found = [each.exists() for each in (in_use, foreign, abandoned)]
    assert found == [True, True, False]
