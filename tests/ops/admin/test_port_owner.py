"""Tests for finding the cluster that is using an admin port."""

import socket
import threading

from twisted.trial.unittest import SynchronousTestCase

from cartnet.ops.admin.port_owner import find_listening_cluster


class PortOwnerTests(SynchronousTestCase):
    """Identifying the listener from its greeting."""

    def owner_for_greeting(self, greeting: bytes) -> str | None:
        with socket.create_server(("127.0.0.1", 0)) as server:

            def greet() -> None:
                connection, _ = server.accept()
                with connection:
                    connection.sendall(greeting)

            thread = threading.Thread(target=greet)
            thread.start()
            port = server.getsockname()[1]
            found = find_listening_cluster(f"tcp:{port}:interface=127.0.0.1")
            thread.join(10)
        return found

    def test_cluster(self) -> None:
        """A cartnet greeting yields the cluster's name."""
        self.assertEqual(
            self.owner_for_greeting(
                b"cartnet 0.6.0, cluster demo: 1 replica here; help lists\n> "
            ),
            "demo",
        )

    def test_other_greeting_yields_none(self) -> None:
        self.assertIsNone(self.owner_for_greeting(b"SSH-2.0-OpenSSH_9.6\r\n"))
        self.assertIsNone(self.owner_for_greeting(b""))

    def test_no_listener(self) -> None:
        """The result is None for a closed port or a UNIX socket."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]

        self.assertIsNone(find_listening_cluster(f"tcp:{port}:interface=127.0.0.1"))
        self.assertIsNone(find_listening_cluster("unix:/nonexistent"))
