"""Tests for the file that holds the operator's generated password."""

from __future__ import annotations

import stat
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.accounts.password_file import PasswordFile


class PasswordFileTests(SynchronousTestCase):
    """The replicas in these tests share one directory."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.told = self.folder / "operator-password"

    def file(self, replica: str = "it0") -> PasswordFile:
        """Return a new instance, as a replica has after a restart."""
        return PasswordFile(self.told, replica)

    def test_kept(self) -> None:
        self.assertIsNone(self.file().proposed())
        self.file().propose("first")
        self.assertEqual(self.file().proposed(), "first")
        self.assertFalse(self.told.exists())

        self.file().keep()

        self.assertEqual(self.told.read_text(), "first\n")
        self.assertEqual(stat.S_IMODE(self.told.stat().st_mode), 0o600)
        self.assertIsNone(self.file().proposed())
        self.file().keep()
        self.assertEqual([*self.folder.iterdir()], [self.told])

    def test_dropped(self) -> None:
        """Discarding is idempotent, and leaves other replicas' passwords alone."""
        self.file("it0").propose("first")
        self.file("it1").propose("second")
        self.file("it1").drop()
        self.file("it1").drop()

        self.assertIsNone(self.file("it1").proposed())
        self.assertEqual(self.file("it0").proposed(), "first")

    def test_cut_off(self) -> None:
        self.file().propose("first")
        (mine,) = self.folder.iterdir()
        mine.write_bytes(b"fir")

        self.assertIsNone(self.file().proposed())
