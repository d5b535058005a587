"""``cartnet ctl`` against a real admin port."""

import shutil
import socket
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import override

from twisted.internet import reactor
from twisted.internet.address import IPv4Address
from twisted.internet.posixbase import PosixReactorBase
from twisted.internet.task import Clock, deferLater
from twisted.internet.threads import deferToThread
from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase, TestCase

from cartnet.config.configuration import Configuration
from cartnet.ops import ctl
from cartnet.ops.admin.protocol import AdminFactory
from cartnet.ops.errors import ToolError
from tests.supervisor.replicas import Ports, Process, World, cluster_of


class CtlTests(TestCase):
    """Running one command and reporting whether it succeeded."""

    timeout = 20
    password: str | None = None

    @override
    def setUp(self) -> None:
        world, clock = World(), Clock()
        process = Process(world, clock, *world.topology.names)
        process.supervisor.claim()
        cluster = cluster_of(clock, process, Ports(process))
        self.exit_count = 0
        self.factory = AdminFactory(
            reactor, cluster, self.password, self.on_exit, Logger()
        )
        port = reactor.listenTCP(0, self.factory, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        self.addCleanup(self.wait_until_disconnected)
        where = port.getHost()
        assert isinstance(where, IPv4Address)
        self.configuration = Configuration(
            world.topology,
            admin_listen=f"tcp:{where.port}:interface=127.0.0.1",
            admin_password=self.password,
        )

    def on_exit(self) -> None:
        self.exit_count += 1

    async def wait_until_disconnected(self) -> None:
        """Wait until the server has noticed that all clients have disconnected."""
        while self.factory.connections_count:
            await deferLater(reactor, 0.01)

    async def ctl(self, *words: str) -> tuple[str, bool]:
        found: tuple[str, bool] = await deferToThread(
            ctl.run, self.configuration, words, None
        )
        return found

    async def test_success(self) -> None:
        """The reply is returned without the greeting and the prompt."""
        self.assertEqual(await self.ctl("leader", "s1"), ("s1r0\n", True))
        self.assertEqual(
            await self.ctl("json", "leader", "s1"), ('{"ok":"s1r0"}\n', True)
        )

    async def test_error(self) -> None:
        """An error reply counts as a failure, both as text and as JSON."""
        self.assertEqual(
            await self.ctl("start", "s1r0"), ("error: s1r0 is already running\n", False)
        )
        reply, succeeded = await self.ctl("json", "nonsense")
        self.assertIn("bad_request", reply)
        self.assertFalse(succeeded)

    def test_invalid_endpoint(self) -> None:
        """An invalid ``--admin`` endpoint gives a one-line error."""
        for endpoint in ("127.0.0.1:8023", "tcp:127.0.0.1:8023", "nonsense", "none"):
            with self.assertRaisesRegex(ToolError, f"--admin {endpoint}: .*expected"):
                ctl.run(self.configuration, ["list"], endpoint)

    async def test_exit(self) -> None:
        """``exit`` and ``quit`` succeed even though the connection closes."""
        self.assertEqual(await self.ctl("exit"), ("stopping\n", True))
        self.assertEqual(await self.ctl("quit"), ("bye\n", True))
        self.assertEqual(self.exit_count, 1)

    async def test_unix_socket(self) -> None:
        """``ctl`` also connects to a UNIX socket."""
        # Use a short path, because a socket's path is limited to 107 bytes.
        folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, folder)
        path = folder / "s"
        assert isinstance(reactor, PosixReactorBase)
        port = reactor.listenUNIX(str(path), self.factory)
        self.addCleanup(port.stopListening)
        self.configuration = replace(
            self.configuration, admin_listen=f"unix:{path}:mode=600"
        )

        self.assertEqual(await self.ctl("leader", "it"), ("it0\n", True))


class PasswordTests(CtlTests):
    """The same tests with an admin password in the configuration."""

    password = "correct horse"

    async def test_wrong_password(self) -> None:
        """A wrong password gives an error, and the command is not sent."""
        self.configuration = replace(self.configuration, admin_password="wrong")

        self.assertEqual(await self.ctl("exit"), ("error: wrong password\n", False))
        self.assertEqual(self.exit_count, 0)


class ConnectionErrorTests(SynchronousTestCase):
    """Errors that occur before a connection is made."""

    def error_message(self, listen: str | None, *words: str) -> str:
        configuration = Configuration(World().topology, admin_listen=listen)
        with self.assertRaises(ToolError) as raised:
            ctl.run(configuration, words or ("list",), None)
        return str(raised.exception)

    def test_nothing_answers(self) -> None:
        """The error names the endpoint and suggests that the cluster is not running."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]

        message = self.error_message(f"tcp:{port}:interface=127.0.0.1")

        self.assertIn("Connection refused; is the cluster running?", message)
        self.assertIn(f"tcp:{port}", message)

    def test_no_admin_port(self) -> None:
        """A missing or unsupported admin endpoint gives a clear error."""
        self.assertIn("has no admin port", self.error_message(None))
        self.assertIn("tcp: and unix:", self.error_message("tls:x:port=1"))
        self.assertIn("Connect", self.error_message("tcp:1:interface=127.0.0.1"))

    def test_bad_command(self) -> None:
        """A command that contains a newline is not sent."""
        self.assertIn("one line", self.error_message("tcp:1", "list\nkill s1r0"))
