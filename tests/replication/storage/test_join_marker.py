"""Tests of the join marker."""

from pathlib import Path

import pytest

from cartnet.replication.storage import join_marker


def test_epoch_is_read_back(tmp_path: Path) -> None:
    database = tmp_path / "s1r0.db"
    assert join_marker.read(database) is None
    join_marker.write(database, 7)
    assert join_marker.read(database) == 7


def test_damaged_marker_reads_as_epoch_zero(tmp_path: Path) -> None:
    (tmp_path / "s1r0.joined").write_bytes(b"\xff")
    assert join_marker.read(tmp_path / "s1r0.db") == 0


def test_failed_write_raises(tmp_path: Path) -> None:
    with pytest.raises(join_marker.MarkerWriteError):
        join_marker.write(tmp_path / "missing" / "s1r0.db", 0)
