"""Temporary folders do not outlive the command that made them."""

import signal
import subprocess
import sys

import pytest

from cartnet.tools.backup.workspace import workspace

COMMAND = """
import pathlib, select, signal, sys
from cartnet.tools.backup.workspace import workspace
signal.signal(signal.SIGHUP, signal.SIG_DFL)
with workspace("restoring-", pathlib.Path(sys.argv[1])) as folder:
    (folder / "shop.backup").write_text("customers")
    print("ready", flush=True)
    # Python handles a signal that arrives just before a blocking call only after it.
    while not select.select([sys.stdin], [], [], 0.1)[0]:
        pass
"""


@pytest.fixture
def command(tmp_path):
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([sys.executable, "-c", COMMAND, tmp_path], **pipes) as child:
        assert child.stdout.readline() == b"ready\n"
        yield child


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_stop_signal_deletes_the_folder(tmp_path, command, number):
    command.send_signal(number)

    assert command.wait() != 0
    assert not list(tmp_path.iterdir())


def test_next_command_deletes_only_a_dead_commands_folder(tmp_path, command):
    (tmp_path / "restoring-notes").mkdir()
    (tmp_path / "restoring-notes/mine").touch()
    with workspace("other-", tmp_path):
        assert list(tmp_path.glob("*/shop.backup"))
    command.kill()
    command.wait()

    with workspace("other-", tmp_path):
        assert [path.name for path in tmp_path.glob("*/*")] == ["mine"]
