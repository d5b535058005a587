"""Replicas with certificates that the ``openssl`` command has made."""

import socket
import ssl
from typing import override

import pytest
from twisted.internet.threads import deferToThread
from twisted.logger import formatEvent

from cartnet.replication.cluster.address import split
from cartnet.tools.line_client import start_tls
from tests.replication.rpc.tls.authorities import Issued, root, trust
from tests.replication.rpc.tls.replica_port import ReplicaPortCase
from tests.system.conditions import eventually

pytestmark = pytest.mark.full


class ChainTests(ReplicaPortCase):
    """s1r1 dials s1r0. Both have certificates from an intermediate authority."""

    @override
    def setUp(self) -> None:
        super().setUp()
        self.root = root(self.folder / "ca")
        self.intermediate = self.root.intermediate("intermediate")
        for name in ("s1r0", "s1r1"):
            self.intermediate.issue(name).install(self.folder, name)
        self.trust(self.root)

    def trust(self, *authorities: Issued) -> None:
        trust(self.folder / "authority.pem", *authorities)

    async def connects(self) -> None:
        """Check that a replica and a command-line tool both reach s1r0 by TLS."""
        connection = await self.dial(self.credentials("s1r1", "required"))
        self.assertEqual(connection.peer.replica, "s1r0")

        def as_tool() -> None:
            with socket.create_connection(split(self.address)) as plain:
                start_tls(
                    plain, self.address, self.tls("required"), self.topology
                ).close()

        await deferToThread(as_tool)

    async def failure(self, mode: str = "required") -> str:
        """Return the reason that the dialling side is given."""
        await self.open(mode)
        return await self.failure_of(self.dial(self.credentials("s1r1", mode)))

    async def logged(self, text: str) -> None:
        """Wait until the listening side has logged ``text``."""

        def found() -> bool:
            return any(text in formatEvent(event) for event in self.lines)

        await deferToThread(eventually, found, text)

    async def test_intermediate(self) -> None:
        """The intermediates in a certificate file are sent, in both directions."""
        await self.open("required")
        await self.connects()

    async def test_two_intermediates_and_rsa(self) -> None:
        """A chain may be longer, and keys need not be of one type."""
        lower = self.intermediate.intermediate("lower")
        lower.issue("s1r0", key_type="rsa").install(self.folder, "s1r0")
        await self.open("required")
        await self.connects()

    async def test_intermediate_as_authority(self) -> None:
        """Trusting an intermediate does not require, or imply, trusting its root."""
        self.trust(self.intermediate)
        await self.open("required")
        await self.connects()

        sibling = self.root.intermediate("sibling")
        sibling.issue("s1r0").install(self.folder, "s1r0")
        self.assertIn("is not from an authority", await self.failure())

    async def test_several_authorities(self) -> None:
        """Each authority in the file counts, even if two have the same name."""
        other = root(self.folder / "other")
        other.issue("s1r1").install(self.folder, "s1r1")
        await self.open("required")
        for order in ((self.root, other), (other, self.root)):
            self.trust(*order)
            await self.connects()

        self.trust(self.root)
        reason = await self.failure_of(self.dial(self.credentials("s1r1", "required")))
        self.assertRegex(reason, "TLS: .*alert")
        await self.logged("CN=s1r1 is not from an authority in tls_authority")

    async def test_missing_intermediate(self) -> None:
        """Both sides say why they cannot connect."""
        alone = self.intermediate.issue("s1r0")
        alone.install(self.folder, "s1r0")
        (self.folder / "s1r0.pem").write_bytes(alone.certificate.read_bytes())

        self.assertRegex(await self.failure(), "CN=s1r0 .* lacks an intermediate")
        await self.logged("does not trust the issuer of our certificate")

    async def test_reason_while_offered(self) -> None:
        """A bad certificate is reported before the fallback to plain TCP."""
        root(self.folder / "other").issue("s1r0").install(self.folder, "s1r0")

        self.assertIn("is not from an authority", await self.failure("offered"))
        self.assertEqual((await self.dial_again()).peer.replica, "s1r0")

    async def test_expired_authority(self) -> None:
        """The reason names the certificate that has expired."""
        expired = self.root.intermediate("old", days=-1)
        expired.issue("s1r0").install(self.folder, "s1r0")
        for trusted in (self.root, expired):
            self.trust(trusted)
            self.assertIn("CN=old has expired", await self.failure())

    async def test_server_certificate(self) -> None:
        """A replica also dials, so a certificate for servers alone is not enough."""
        extensions = ["subjectAltName=DNS:s1r1", "extendedKeyUsage=serverAuth"]
        issued = self.intermediate.issue("s1r1", extensions=extensions)
        issued.install(self.folder, "s1r1")

        self.assertIn("rejects our certificate", await self.failure())
        await self.logged("CN=s1r1 must allow both serverAuth and clientAuth")

    async def test_no_alternative_name(self) -> None:
        """A certificate without a subjectAltName does not pass for any replica."""
        self.root.issue("printer", extensions=[]).install(self.folder, "s1r0")

        self.assertIn("s1r0 is not in its subjectAltName", await self.failure())

    async def test_client_with_alpn(self) -> None:
        """A shopper's TLS library may offer protocols that the port does not know."""
        await self.open("required")
        context = ssl.create_default_context(cafile=self.root.certificate)
        context.set_alpn_protocols(["h2", "http/1.1"])

        def negotiate() -> str | None:
            with (
                socket.create_connection(split(self.address)) as plain,
                context.wrap_socket(plain, server_hostname="s1r0") as secured,
            ):
                return secured.selected_alpn_protocol()

        self.assertIsNone(await deferToThread(negotiate))
