"""The admin line, used through Debian's telnet client on a terminal."""

import contextlib
import os
import pty
import select
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX

TELNET = shutil.which("telnet")

pytestmark = pytest.mark.skipif(TELNET is None, reason="needs telnet")


@contextlib.contextmanager
def telnet(port: int) -> Iterator[int]:
    """Run the client on a new terminal, and yield the terminal's descriptor."""
    terminal, device = pty.openpty()
    # Ctrl-C only reaches a program whose controlling terminal this is.
    command = ["setsid", "--ctty", str(TELNET), "127.0.0.1", str(port)]
    client = subprocess.Popen(command, stdin=device, stdout=device, stderr=device)
    try:
        yield terminal
    finally:
        client.kill()
        client.wait()
        os.close(terminal)
        os.close(device)


def expect(terminal: int, keys: bytes, text: bytes) -> None:
    """Press the keys, and wait until the terminal shows the text."""
    os.write(terminal, keys)
    shown = b""
    while text not in shown:
        assert select.select([terminal], [], [], CONDITION_SECONDS_MAX)[0], shown
        shown += os.read(terminal, 4096)


def test_interrupt_keys(tmp_path: Path) -> None:
    """Ctrl-C and Ctrl-\\ drop the typed line, and later replies are still shown."""
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 1}) as cluster:
        cluster.start_all()
        with telnet(cluster.admin_port) as terminal:
            expect(terminal, b"", b"help lists the commands\r\n> ")
            for key in (b"\x03", b"\x1c", b"\x03"):
                expect(terminal, b"kill s1r0", b"kill s1r0")
                expect(terminal, key, b"quit closes this connection\r\n> ")
                expect(terminal, b"leader s1\r", b"\ns1r0\r\n> ")
            expect(terminal, b"quit\r", b"bye")
        cluster.stop()
