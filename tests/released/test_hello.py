"""Handshakes between release 0.1.0 and today's code."""

from __future__ import annotations

from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.replication.rpc import handshake
from cartnet.verification.simulator.release import load
from tests.released import source

SECRET = b"a long random string"


def released() -> Any:
    """Return the handshake module of release 0.1.0."""
    return load(source()).module("wire.hello")


class ReleasedHelloTests(SynchronousTestCase):
    """Today's handshake is compatible with that of release 0.1.0."""

    def setUp(self) -> None:
        self.old = released()

    def shake(self, dialer: Any, listener: Any, purpose: str) -> tuple[Any, Any, bytes]:
        """Run a handshake. Return each side's view of its peer, and the first reply."""

        def side(release: Any, which: str, **fields: Any) -> Any:
            identity = release.Identity(cluster="demo", **fields)
            known = (SECRET,) if release is handshake else SECRET
            return release.Handshake(
                which, lambda: identity, "c", known, lambda _: None
            )

        one = side(dialer, "dialer", replica="s1r0", purpose=purpose, members="m")
        other = side(
            listener,
            "listener",
            replica="s1r1",
            purpose="peer",
            group="s1",
            members="m",
            file="f",
            founders={"s1r1": "f"},
            leads=True,
        )
        first = other.receive(one.start())
        one.receive(other.receive(one.receive(first)))
        self.assertTrue(one.done and other.done)
        return one.peer, other.peer, first

    def test_members(self) -> None:
        """Members exchange their full identity, whichever release dials."""
        for dialer, listener in ((self.old, handshake), (handshake, self.old)):
            listener_seen, dialer_seen, _ = self.shake(dialer, listener, "peer")

            self.assertEqual(
                (listener_seen.file, listener_seen.founders), ("f", {"s1r1": "f"})
            )
            self.assertEqual(dialer_seen.members, "m")

    def test_clients(self) -> None:
        """An old client learns which replica it has reached, and whether that leads."""
        for purpose in ("client", "supervisor"):
            listener_seen, _, first = self.shake(self.old, handshake, purpose)

            self.assertEqual(
                (listener_seen.replica, listener_seen.group, listener_seen.leads),
                ("s1r1", "s1", True),
            )
            self.assertNotIn("founders", msgspec.json.decode(first)["hello"])

    def test_versions(self) -> None:
        """Each side learns the other's format version."""
        listener_seen, _, _ = self.shake(handshake, self.old, "client")
        _, dialer_seen, _ = self.shake(self.old, handshake, "client")

        self.assertEqual(
            (listener_seen.speaks, dialer_seen.speaks), (versions.FIRST,) * 2
        )
