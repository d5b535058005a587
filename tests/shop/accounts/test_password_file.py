"""Tests for the file that holds the operator's generated password."""

import stat
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.accounts.password_file import PasswordFile


class PasswordFileTests(SynchronousTestCase):
    """The replicas in these tests share one directory."""

    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.published = self.folder / "operator-password"

    def file(self, replica: str = "it0") -> PasswordFile:
        """Return a new instance, as a replica has after a restart."""
        return PasswordFile(self.published, replica)

    def test_pending_password_can_be_published_after_a_restart(self) -> None:
        self.assertIsNone(self.file().read_pending())
        self.file().write_pending("first")
        self.assertEqual(self.file().read_pending(), "first")
        self.assertFalse(self.published.exists())

        self.file().publish()

        self.assertEqual(self.published.read_text(), "first\n")
        self.assertEqual(stat.S_IMODE(self.published.stat().st_mode), 0o600)
        self.assertIsNone(self.file().read_pending())
        self.file().publish()
        self.assertEqual([*self.folder.iterdir()], [self.published])

    def test_pending_password_can_be_discarded(self) -> None:
        """Discarding is idempotent, and leaves other replicas' passwords alone."""
        self.file("it0").write_pending("first")
        self.file("it1").write_pending("second")
        self.file("it1").discard()
        self.file("it1").discard()

        self.assertIsNone(self.file("it1").read_pending())
        self.assertEqual(self.file("it0").read_pending(), "first")

    def test_partly_written_password_is_ignored(self) -> None:
        self.file().write_pending("first")
        (pending,) = self.folder.iterdir()
        pending.write_bytes(b"fir")

        self.assertIsNone(self.file().read_pending())
