"""Runs a command on a full file system, freeing space until it succeeds.

The file system is a tmpfs in a child process's mount namespace.
"""

import os
import pickle
import shutil
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

import pytest

from cartnet.ops.errors import ToolError
from tests.system.faults.disks import mount_namespace_command

STEP_BYTES: Final = 64 * 1024
TOP: Final = Path(__file__).resolve().parents[3]


def errors_until_space(
    folder: Path, tool: Callable[[], object], step_bytes: int = STEP_BYTES
) -> list[str]:
    """Run a command with more and more free space in a folder, until it succeeds.

    Each failure must be a :class:`ToolError`, and must leave the folder unchanged.

    :param tool: the function to run. It is pickled for the child process.
    :param step_bytes: the space that is freed after each failure.
    :return: the messages of the failures.
    """
    unshare = mount_namespace_command()
    if unshare is None:
        pytest.skip("this user may not mount a tmpfs")
    done = subprocess.run(
        [*unshare, sys.executable, "-m", __name__],
        input=pickle.dumps((folder, tool, step_bytes)),
        cwd=TOP,
        capture_output=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout.decode().splitlines()


def quiet(step: str) -> None:
    """Ignore a tool's progress."""


def _contents(folder: Path) -> dict[str, bytes | None]:
    """Return a folder's contents, ignoring locks and SQLite's temporary files."""
    return {
        str(path): path.read_bytes() if path.is_file() else None
        for path in folder.rglob("*")
        if not path.name.endswith((".lock", "-shm", "-wal", "ballast"))
    }


def _main() -> None:
    folder, tool, step_bytes = pickle.load(sys.stdin.buffer)
    saved = shutil.copytree(folder, folder.with_suffix(".saved"))
    mount = ["mount", "-t", "tmpfs", "-o", "size=16m", "none", str(folder)]
    subprocess.run(mount, check=True)
    shutil.copytree(saved, folder, dirs_exist_ok=True)
    before, ballast = _contents(folder), folder / "ballast"
    with suppress(OSError), ballast.open("wb", 0) as file:
        while file.write(bytes(STEP_BYTES)):
            pass
    while True:
        try:
            tool()
        except ToolError as error:
            print(error)
        else:
            return
        after = _contents(folder)
        assert after == before, sorted(after.keys() ^ before.keys())
        os.truncate(ballast, ballast.stat().st_size - step_bytes)


if __name__ == "__main__":
    _main()
