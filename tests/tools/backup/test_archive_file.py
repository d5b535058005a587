"""A backup's file appears only when complete, and a killed command leaves none."""

import errno
import os
import signal
import subprocess
import sys
import zipfile

import pytest

from cartnet.tools.backup.archive_file import create_archive

KILLED = """
import os, pathlib, sys
from cartnet.tools.backup.archive_file import create_archive
if sys.argv[2] == "False":
    vars(os).pop("O_TMPFILE", None)
with create_archive(pathlib.Path(sys.argv[1])) as archive:
    archive.writestr("1.json", os.urandom(100_000))
    os.kill(os.getpid(), 9)
"""


@pytest.fixture(params=[True, False], ids=["unnamed file", "workspace"])
def is_unnamed(request, monkeypatch):
    if not request.param:
        monkeypatch.delattr(os, "O_TMPFILE", raising=False)
    return hasattr(os, "O_TMPFILE")


@pytest.mark.full
def test_killed_backup_leaves_nothing(tmp_path, is_unnamed):
    command = [sys.executable, "-c", KILLED, tmp_path / "a.backup", str(is_unnamed)]
    assert subprocess.run(command, check=False).returncode == -signal.SIGKILL
    assert len(os.listdir(tmp_path)) == (0 if is_unnamed else 1)

    with create_archive(tmp_path / "b.backup"):
        pass

    assert os.listdir(tmp_path) == ["b.backup"]


def test_complete_backup_is_private(tmp_path, is_unnamed):
    path = tmp_path / "a.backup"
    (tmp_path / ".a.backup.part").write_text("left by 0.8.0")

    with create_archive(path) as archive:
        archive.writestr("1.json", "[]")
        assert not path.exists()

    with zipfile.ZipFile(path) as archive:
        assert archive.read("1.json") == b"[]"
    assert (os.listdir(tmp_path), path.stat().st_mode & 0o777) == ([path.name], 0o600)


def test_failed_backup_leaves_nothing(tmp_path, is_unnamed):
    with pytest.raises(KeyboardInterrupt), create_archive(tmp_path / "a.backup"):
        raise KeyboardInterrupt

    assert os.listdir(tmp_path) == []


def test_backup_is_kept_where_links_are_refused(tmp_path, monkeypatch):
    def refuse(*arguments, **options):
        raise OSError(errno.EPERM, "Operation not permitted")

    monkeypatch.setattr(os, "link", refuse)
    path = tmp_path / "a.backup"

    with create_archive(path) as archive:
        archive.writestr("1.json", "[]")

    with zipfile.ZipFile(path) as archive:
        assert archive.read("1.json") == b"[]"
    assert (os.listdir(tmp_path), path.stat().st_mode & 0o777) == ([path.name], 0o600)
