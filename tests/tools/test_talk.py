"""Tests for ``cartnet talk``."""

import socket
import subprocess
import sys
import threading

import pytest
from twisted.trial.unittest import SynchronousTestCase

pytestmark = pytest.mark.standard

LINES = b'{"id":1,"call":"ping"}\n{"id":2,"call":"ping"}\n'


class TalkTests(SynchronousTestCase):
    def talk(self, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        code = "import sys; from cartnet.tools.main import main; sys.exit(main())"
        tool = [sys.executable, "-c", code, "talk", *arguments]
        return subprocess.run(tool, input=LINES, capture_output=True, check=False)

    def test_until_all_is_answered(self) -> None:
        """Input is sent and replies are printed, even after the input has ended."""
        received = b""

        def serve() -> None:
            nonlocal received
            connection, _ = server.accept()
            with connection:
                while chunk := connection.recv(1024):
                    received += chunk
                connection.sendall(b'{"id":2,"ok":{}}\n{"id":1,"ok":{}}\n')

        with socket.create_server(("127.0.0.1", 0)) as server:
            thread = threading.Thread(target=serve)
            thread.start()
            result = self.talk(f"127.0.0.1:{server.getsockname()[1]}")
            thread.join()

        self.assertEqual(received, LINES)
        self.assertEqual(result.stdout, b'{"id":2,"ok":{}}\n{"id":1,"ok":{}}\n')
        self.assertEqual((result.returncode, result.stderr), (0, b""))

    def test_server_closes(self) -> None:
        """If the server closes the connection first, the command says so."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            address = f"127.0.0.1:{server.getsockname()[1]}"
            with subprocess.Popen(
                [sys.executable, "-m", "cartnet", "talk", address],
                stdin=subprocess.PIPE,
                stderr=subprocess.PIPE,
            ) as tool:
                server.accept()[0].close()
                assert tool.stderr is not None
                message = tool.stderr.read()

        self.assertEqual((tool.returncode, message), (0, b"connection closed\n"))

    def test_connection_refused(self) -> None:
        """If nothing is listening, the command fails with a one-line error."""
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{closed.getsockname()[1]}"
            result = self.talk(address)

        self.assertEqual(result.returncode, 1)
        self.assertIn(f"nothing answers at {address}: ".encode(), result.stderr)
        self.assertEqual(result.stderr.count(b"\n"), 1)
