"""Tests that a live check writes its output files atomically."""

import os
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.live.output import prepare_output
from cartnet.verification.offline.files import CannotCheck


class OutputTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()
        self.path = self.folder / "report.html"

    def files(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.folder.iterdir()}

    def write_half(self, text: str) -> None:
        with prepare_output(self.path) as output:
            assert output is not None
            with output.open() as file:
                file.write(text)
                raise KeyError

    def test_existing_file_is_replaced(self) -> None:
        """The new file keeps the old one's mode, and no temporary file is left."""
        self.path.write_text("older")
        self.path.chmod(0o640)
        with prepare_output(self.path) as output:
            assert output is not None
            self.assertEqual(self.path.read_text(), "older")
            with output.open() as file:
                file.write("newer")
        self.assertEqual(self.files(), {"report.html": "newer"})
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o640)

    def test_failed_write_changes_nothing(self) -> None:
        for before in ({}, {"report.html": "older"}):
            for name, text in before.items():
                (self.folder / name).write_text(text)
            for half in ("", "half"):
                self.assertRaises(KeyError, self.write_half, half)
                self.assertEqual(self.files(), before)
            with prepare_output(self.path):
                pass
            self.assertEqual(self.files(), before)

    def test_symlink_target_is_written(self) -> None:
        link = self.folder / "link"
        link.symlink_to("report.html")
        with prepare_output(link) as output:
            assert output is not None
            with output.open() as file:
                file.write("newer")
        self.assertTrue(link.is_symlink())
        self.assertEqual(self.path.read_text(), "newer")

    def test_device_is_not_replaced(self) -> None:
        with prepare_output(Path(os.devnull)) as output:
            assert output is not None
            with output.open() as file:
                file.write("newer")
        self.assertTrue(Path(os.devnull).is_char_device())

    def test_pipe_is_written_directly(self) -> None:
        reading, writing = os.pipe()
        self.addCleanup(os.close, reading)
        self.addCleanup(os.close, writing)
        with prepare_output(Path(f"/dev/fd/{writing}")) as output:
            assert output is not None
            with output.open() as file:
                file.write("newer")
        self.assertEqual(os.read(reading, 100), b"newer")

    def test_unwritable_path_is_rejected_up_front(self) -> None:
        for path in (self.folder, self.folder / "no" / "such"):
            with self.assertRaises(CannotCheck) as raised, prepare_output(path):
                pass
            self.assertIn(f"cannot write {path}: ", str(raised.exception))
        self.assertEqual(self.files(), {})
