"""The mark beside a database."""

from __future__ import annotations

from pathlib import Path

import pytest

from cartnet.storage import marks


def test_kept(tmp_path: Path) -> None:
    database = tmp_path / "s1r0.db"
    assert marks.read(database) is None
    marks.write(database, 7)
    assert marks.read(database) == 7


def test_a_damaged_one_marks(tmp_path: Path) -> None:
    (tmp_path / "s1r0.joined").write_bytes(b"\xff")
    assert marks.read(tmp_path / "s1r0.db") == 0


def test_refused(tmp_path: Path) -> None:
    with pytest.raises(marks.NotMarked):
        marks.write(tmp_path / "missing" / "s1r0.db", 0)
