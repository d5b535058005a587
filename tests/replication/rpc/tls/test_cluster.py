"""TLS between replicas: certificates identify them, and traffic is encrypted."""

import socket
from pathlib import Path
from typing import Any, override

from OpenSSL import SSL
from twisted.internet import reactor
from twisted.internet.defer import Deferred
from twisted.internet.endpoints import connectProtocol
from twisted.internet.protocol import Factory, Protocol
from twisted.internet.testing import StringTransport
from twisted.internet.threads import deferToThread
from twisted.protocols.tls import TLSMemoryBIOFactory

from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, Member, Topology
from cartnet.replication.rpc.endpoints import listen
from cartnet.replication.rpc.tls.cluster import SecureNetwork
from cartnet.server.system_environment import SocketNetwork, system_environment
from cartnet.tools import certificates
from tests.replication.rpc.tls.replica_port import ReplicaPortCase


def version_of(port: int, newest: int) -> str:
    """Connect with TLS versions up to ``newest``, and return the negotiated one."""
    context = SSL.Context(SSL.TLS_CLIENT_METHOD)
    context.set_max_proto_version(newest)
    context.set_cipher_list(b"DEFAULT:@SECLEVEL=0")  # Allow old TLS versions.
    with socket.create_connection(("127.0.0.1", port)) as plain:
        connection = SSL.Connection(context, plain)
        connection.set_connect_state()
        connection.do_handshake()
        return connection.get_protocol_version_name()


class TlsTests(ReplicaPortCase):
    """With the certificates of ``cartnet certs``."""

    @override
    def setUp(self) -> None:
        super().setUp()
        certificates.create_missing(self.folder, "demo", ["s1r0", "s1r1"], 1)

    def test_renewed_file_by_file(self) -> None:
        """The old files stay in use until the renewed ones are complete."""
        own = self.credentials("s1r0", "required")
        paths = [self.folder / each for each in ("s1r0.pem", "s1r0-key.pem")]
        for path in paths:
            path.unlink()
        old = own._own["certificate"]
        own.client_options("s1r1")
        certificates.create_missing(self.folder, "demo", ["s1r0", "s1r1"], 90)
        certificate = paths[0].read_bytes()
        paths[0].write_bytes(certificate[:200])
        own.server_options()
        self.assertEqual(own._own["certificate"], old)

        paths[0].write_bytes(certificate)
        own.server_options()
        self.assertNotEqual(own._own["certificate"], old)

    def test_context_is_shared_until_renewal(self) -> None:
        own = self.credentials("s1r0", "required")
        first, second = (
            own.server_options().serverConnectionForTLS(None) for _ in "12"
        )
        for name in ("s1r0.pem", "s1r0-key.pem"):
            (self.folder / name).unlink()
        certificates.create_missing(self.folder, "demo", ["s1r0"], 90)
        renewed = own.server_options().serverConnectionForTLS(None)

        self.assertIs(first.get_context(), second.get_context())
        self.assertNotEqual(
            first.get_certificate(as_cryptography=True),
            renewed.get_certificate(as_cryptography=True),
        )

    async def test_traffic_is_encrypted(self) -> None:
        """The relay sees no plain text of the handshake."""
        await self.open("required")
        connection = await self.dial(self.credentials("s1r1", "required"))

        self.assertEqual(connection.peer.replica, "s1r0")
        self.assertGreater(len(b"".join(self.seen)), 1_000)
        self.assertNotIn(b"hello", b"".join(self.seen))
        self.assertNotIn(b"s1r1", b"".join(self.seen))

    async def test_closed_while_much_is_unsent(self) -> None:
        """The dialer notices a close even while its writes are paused."""
        lost: Deferred[None] = Deferred()

        class Leaving(Protocol):
            @override
            def dataReceived(self, data: bytes) -> None:
                self.transport.write(b"bye")
                self.transport.loseConnection()

        class Sending(Protocol):
            @override
            def dataReceived(self, data: bytes) -> None:
                self.transport.registerProducer(StringTransport(), True)
                self.transport.write(bytes(100_000))

            @override
            def connectionLost(self, reason: Any = None) -> None:
                lost.callback(None)

        own = self.credentials("s1r0", "required")
        leaving = TLSMemoryBIOFactory(
            own.server_options(), False, Factory.forProtocol(Leaving)
        )
        address = f"127.0.0.1:{await self.listen(leaving)}"
        membership = MembershipView(
            Topology("demo", (Group("s1", "shard", (Member("s1r0", address),)),))
        )
        network = SecureNetwork(SocketNetwork(reactor), own, membership, reactor)
        sending = await connectProtocol(network.client(address), Sending())
        sending.transport.write(b"hello")

        self.assertIsNone(await lost.addTimeout(15, system_environment(reactor).clock))

    async def test_calls_in_another_name(self) -> None:
        """A client that names a replica needs its certificate. A tool may use any."""
        await self.open("required")
        await self.dial(self.credentials("s1r1", "required"))
        await self.dial_again(replica="admin", purpose="client")

        reason = await self.failure_of(self.dial_again(replica="lb0", purpose="client"))
        self.assertIn("the peer's certificate is for s1r1", reason)

    async def test_old_versions(self) -> None:
        """Replicas and consoles reject TLS versions before 1.2."""
        await self.open("required")
        files = f"{self.folder}/s1r0-key.pem:certKey={self.folder}/s1r0.pem"
        text = f"ssl:0:interface=127.0.0.1:privateKey={files}"
        console = listen(reactor, text, Factory.forProtocol(Protocol), "console")
        self.addCleanup(console.stopListening)
        ports = [int(self.address.rpartition(":")[2]), console.getHost().port]
        for port in ports:
            taken = await deferToThread(version_of, port, SSL.TLS1_2_VERSION)
            self.assertEqual(taken, "TLSv1.2")
            for old in (SSL.TLS1_VERSION, SSL.TLS1_1_VERSION):
                with self.assertRaisesRegex(SSL.Error, "protocol version"):
                    await deferToThread(version_of, port, old)
        self.flushWarnings()  # Twisted warns about the way it loads the console's key.

    async def test_world_readable_key(self) -> None:
        """A key that other users can read is rejected."""
        key = self.folder / "s1r0-key.pem"
        key.chmod(0o644)
        with self.assertRaisesRegex(
            ValueError, f"other users can read {key}: run chmod 600"
        ):
            self.credentials("s1r0", "required")

        key.chmod(0o600)
        self.credentials("s1r0", "required")

    async def test_another_name(self) -> None:
        """A peer with the secret but another replica's certificate is rejected."""
        await self.open("required")
        certificates.create_missing(self.folder, "demo", ["s1r2"], 1)
        reason = await self.failure_of(self.dial(self.credentials("s1r2", "required")))
        self.assertIn("the peer's certificate is for s1r2", reason)

    async def test_another_authority(self) -> None:
        """A certificate from an unknown authority is rejected."""
        await self.open("required")
        own = Path(self.mktemp())
        certificates.create_missing(own, "demo", ["s1r1"], 1)
        await self.failure_of(self.dial(self.credentials("s1r1", "required", own)))

        self.assertNotIn(b"hello", b"".join(self.seen))

    async def test_expired(self) -> None:
        """An expired certificate is rejected."""
        await self.open("required")
        certificates.create_missing(self.folder, "demo", ["old"], -1 / 48)
        for end in (".pem", "-key.pem"):
            (self.folder / f"old{end}").replace(self.folder / f"s1r1{end}")
        reason = await self.failure_of(self.dial(self.credentials("s1r1", "required")))
        self.assertRegex(reason, "TLS: .*certificate expired")

    async def test_renewed(self) -> None:
        """Renewed files are used from the next connection on."""
        await self.open("required")
        credentials = self.credentials("s1r1", "required")
        for end in (".pem", "-key.pem"):
            (self.folder / f"s1r1{end}").unlink()
        certificates.create_missing(self.folder, "demo", ["s1r1"], 1)
        before = credentials._own["certificate"].serial_number
        await self.dial(credentials)

        self.assertNotEqual(credentials._own["certificate"].serial_number, before)

    async def test_offered(self) -> None:
        """In mode ``offered``, a process interoperates with one that has no TLS."""
        await self.open(None)
        await self.failure_of(self.dial(self.credentials("s1r1", "offered")))
        first = await self.dial_again()
        await self.open("offered")
        second = await self.dial(None)

        self.assertEqual((first.peer.replica, second.peer.replica), ("s1r0",) * 2)
