"""Tests of the join marker."""

from __future__ import annotations

from pathlib import Path

import pytest

from cartnet.replication.storage import join_marker


def test_kept(tmp_path: Path) -> None:
    database = tmp_path / "s1r0.db"
    assert join_marker.read(database) is None
    join_marker.write(database, 7)
    assert join_marker.read(database) == 7


def test_a_damaged_one_marks(tmp_path: Path) -> None:
    (tmp_path / "s1r0.joined").write_bytes(b"\xff")
    assert join_marker.read(tmp_path / "s1r0.db") == 0


def test_refused(tmp_path: Path) -> None:
    with pytest.raises(join_marker.NotMarked):
        join_marker.write(tmp_path / "missing" / "s1r0.db", 0)
