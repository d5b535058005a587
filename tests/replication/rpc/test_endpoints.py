"""Opening ports from endpoint strings, on the real reactor."""

import socket
from pathlib import Path
from typing import Any

from twisted.internet import reactor
from twisted.internet.protocol import ServerFactory
from twisted.trial.unittest import TestCase

from cartnet.base.limits import BACKLOG_CONNECTIONS_MAX
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.storage.owner import StartError

TCP = "tcp:0:interface=127.0.0.1"
SSL = "ssl:0:interface=127.0.0.1"


class ListenTests(TestCase):
    """Valid endpoints are opened, and the others get a helpful error."""

    def error_for(self, text: str) -> str:
        with self.assertRaises(StartError) as raised:
            listen(reactor, text, ServerFactory(), "console")
        line = str(raised.exception)
        self.assertTrue(line.startswith(f"cannot open the console port {text}: "))
        self.assertIn("set --console to", line)
        return line

    async def test_port(self) -> None:
        """The port accepts connections as soon as ``listen`` returns."""
        port = listen(reactor, TCP, ServerFactory(), "admin")
        self.addCleanup(port.stopListening)

        where: Any = port.getHost()
        with socket.create_connection((where.host, where.port)):
            pass

    def test_backlog(self) -> None:
        """A port queues thousands of connections, unless its endpoint sets a number."""
        for text, backlog in (
            (TCP, BACKLOG_CONNECTIONS_MAX),
            (f"{TCP}:backlog=7", 7),
            ("tcp:0:127.0.0.1:8", 8),
        ):
            port: Any = listen(reactor, text, ServerFactory(), "console")
            self.addCleanup(port.stopListening)
            self.assertEqual(port.backlog, backlog)

    def test_taken(self) -> None:
        """The error for a port in use says so."""
        with socket.create_server(("127.0.0.1", 0)) as held:
            line = self.error_for(f"tcp:{held.getsockname()[1]}:interface=127.0.0.1")

        self.assertIn("in use; stop the process that uses it", line)

    def test_wrong_options(self) -> None:
        """The error for an invalid option includes a valid example."""
        for text, words in (
            (f"{TCP}:foo=bar", "unexpected keyword argument 'foo'"),
            (f"{TCP}:backlog=x", "invalid literal for int() with base 10: 'x'"),
            ("nonsense:80", "Unknown endpoint type: 'nonsense'"),
            ("unix:s:mode=rwx", "invalid literal for int() with base 8: 'rwx'"),
        ):
            line = self.error_for(text)
            self.assertIn(words, line)
            self.assertIn("expected a Twisted endpoint, such as tcp:", line)

    def test_no_key(self) -> None:
        """The error for a missing or invalid key includes a valid example."""
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        letter = folder / "letter.pem"
        letter.write_text("a letter to my aunt, not a key\n")
        absent = folder / "absent.pem"
        for text, words in (
            (f"{SSL}:privateKey={absent}:certKey={absent}", f"{absent}: No such file"),
            (f"{SSL}:privateKey={folder}", f"{folder}: Is a directory"),
            (f"{SSL}:privateKey={letter}:certKey={letter}", "Error: "),
            (SSL, "server.pem: No such file"),
        ):
            line = self.error_for(text)
            self.assertIn(words, line)
            self.assertIn("expected readable PEM files with a key", line)
