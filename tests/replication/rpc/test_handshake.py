from itertools import pairwise
from typing import Any

import msgspec
from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.replication.raft.messages import Incarnation
from cartnet.replication.rpc.handshake import (
    HELLO_STRING_CHARACTERS_MAX,
    Handshake,
    HandshakeError,
    Identity,
    Side,
    is_hello,
    is_supervisor_hello,
    peer_mismatch,
)
from tests.replication.rpc.garbage import lines_like

SECRETS = (b"a long random string",)


def identity(replica: str = "s1r0", **fields: Any) -> Identity:
    merged = {
        "cluster": "demo",
        "group": "s1",
        "purpose": "peer",
        "members": "abc",
        "incarnation": "1",
        "file": f"file of {replica}",
        **fields,
    }
    return Identity(replica=replica, **merged)


def side(
    which: Side,
    local: Identity,
    *,
    secrets: tuple[bytes, ...] = SECRETS,
    challenge: str | None = None,
    dialled: str | None = None,
) -> Handshake:
    return Handshake(
        which,
        lambda: local,
        challenge or f"challenge of {local.replica}",
        secrets,
        lambda remote: peer_mismatch(local, remote, dialled),
    )


def run_handshake(dialer: Handshake, listener: Handshake) -> list[bytes]:
    """Run both sides to completion, and return all lines that were sent."""
    sent = [dialer.start()]
    turns = [listener, dialer]
    while not (dialer.done and listener.done):
        answer = turns[0].receive(sent[-1])
        turns.reverse()
        if answer is not None:
            sent.append(answer)
    return sent


class HandshakeTests(SynchronousTestCase):
    """Both sides prove that they know the secret."""

    def test_successful_handshake(self) -> None:
        """Each side learns the other's identity, in four lines."""
        dialer, listener = (
            side("dialer", identity()),
            side("listener", identity("s1r1")),
        )

        sent = run_handshake(dialer, listener)

        self.assertEqual(len(sent), 4)
        self.assertTrue(all(b"\n" not in line for line in sent))
        self.assertTrue(is_hello(sent[0]))
        newest = versions.NEWEST
        self.assertEqual(dialer.peer, identity("s1r1", speaks=newest))
        self.assertEqual(listener.peer, identity(speaks=newest))

    def test_brief_hello_before_proof(self) -> None:
        """The listener sends a brief hello first, and its full one after the proof."""
        local = identity(
            "s1r1",
            starts=3,
            lives={"s1r0": Incarnation("f0", 1, "i")},
            founders={"s1r0": "f0", "s1r1": "f1"},
            met={"s1r0": "f0"},
            group_id="g",
            leads=True,
        )
        for purpose in ("peer", "client", "supervisor"):
            dialer = side("dialer", identity(purpose=purpose))
            listener = side("listener", local)

            sent = run_handshake(dialer, listener)

            brief = {"cluster": "demo", "replica": "s1r1", "purpose": "peer"}
            self.assertEqual(
                msgspec.json.decode(sent[1])["hello"],
                {**brief, "group": "s1", "leads": True},
            )
            self.assertEqual(dialer.peer, replace(local, speaks=versions.NEWEST))

    def test_proof_covers_the_late_hello(self) -> None:
        """Changing or removing the full hello invalidates the proof."""
        sent: dict[str, bytes] = {}
        for change in ("nothing", "file", "all"):
            dialer, listener = (
                side("dialer", identity()),
                side("listener", identity("s1r1")),
            )
            hello = listener.receive(dialer.start())
            assert hello is not None
            proof = dialer.receive(hello)
            assert proof is not None
            answer = listener.receive(proof)
            assert answer is not None
            sent = {
                "nothing": answer,
                "file": answer.replace(b"file of s1r1", b"file of s1r2"),
                "all": answer.partition(b',"hello"')[0] + b"}",
            }
            if change == "nothing":
                dialer.receive(sent[change])
            else:
                self.assertRaises(HandshakeError, dialer.receive, sent[change])
            self.assertEqual(dialer.done, change == "nothing")

    def test_other_members(self) -> None:
        """The dialer detects a different member list from the full hello."""
        local = identity()
        dialer = side("dialer", local)
        listener = Handshake(
            "listener",
            lambda: identity("s1r1", members="def"),
            "b",
            SECRETS,
            lambda _: None,
        )

        with self.assertRaises(HandshakeError) as raised:
            run_handshake(dialer, listener)

        self.assertIn(
            "s1r1 is configured with different members", str(raised.exception)
        )

    def test_hello_without_a_version(self) -> None:
        """It implies the first version, so that the refusal can say what to do."""
        hello = (
            b'{"hello":{"cluster":"demo","replica":"s1r1","purpose":"peer","group":"s1",'
            b'"members":"abc","incarnation":"1","file":null,"starts":0,"lives":{},'
            b'"founders":{},"met":{},"group_id":null,"leads":false},'
            b'"challenge":"8f1c","version":1}'
        )
        listener = side("listener", identity())

        listener.receive(hello)

        assert listener.peer is not None
        self.assertEqual(listener.peer.speaks, versions.FIRST)

    def test_without_a_secret(self) -> None:
        """The handshake works with the empty secret that a loopback cluster may use."""
        run_handshake(
            side("dialer", identity(), secrets=(b"",)),
            side("listener", identity("s1r1"), secrets=(b"",)),
        )

    def test_identity_is_current(self) -> None:
        """The identity is read when it is sent, not when the handshake is created."""
        leads = [False]
        listener = Handshake(
            "listener",
            lambda: identity("s1r1", leads=leads[0]),
            "b",
            SECRETS,
            lambda remote: None,
        )
        leads[0] = True
        dialer = side("dialer", identity())

        run_handshake(dialer, listener)

        assert dialer.peer is not None
        self.assertTrue(dialer.peer.leads)

    def test_secret_rotation(self) -> None:
        """Hosts at adjacent steps of a secret rotation accept each other."""
        steps = [(b"old",), (b"old", b"new"), (b"new", b"old"), (b"new",)]
        for before, after in pairwise(steps):
            for local, remote in ((before, after), (after, before)):
                run_handshake(
                    side("dialer", identity(), secrets=local),
                    side("listener", identity("s1r1"), secrets=remote),
                )
        with self.assertRaises(HandshakeError):
            run_handshake(
                side("dialer", identity(), secrets=steps[0]),
                side("listener", identity("s1r1"), secrets=steps[-1]),
            )

    def test_other_secret(self) -> None:
        """Each side rejects a peer that does not know the secret."""
        dialer = side("dialer", identity(), secrets=(b"other",))
        listener = side("listener", identity("s1r1"))
        with self.assertRaises(HandshakeError) as raised:
            run_handshake(dialer, listener)
        self.assertEqual(
            str(raised.exception), "the two sides have different cluster secrets"
        )
        self.assertFalse(listener.done)

        # A listener that skips the check is still rejected by the dialer.
        dialer = side("dialer", identity())
        liar = side("listener", identity("s1r1"), secrets=(b"other",))
        hello = liar.receive(dialer.start())
        assert hello is not None
        proof = dialer.receive(hello)
        assert proof is not None
        self.assertRaises(HandshakeError, dialer.receive, proof)
        self.assertFalse(dialer.done)

    def test_replay_is_rejected(self) -> None:
        """Lines that are replayed from an earlier connection are rejected."""
        sent = run_handshake(
            side("dialer", identity(), challenge="1"),
            side("listener", identity("s1r1"), challenge="2"),
        )

        listener = side("listener", identity("s1r1"), challenge="3")
        listener.receive(sent[0])
        self.assertRaises(HandshakeError, listener.receive, sent[2])

        dialer = side("dialer", identity(), challenge="4")
        dialer.start()
        dialer.receive(sent[1])
        self.assertRaises(HandshakeError, dialer.receive, sent[3])

    def test_proofs_cannot_be_reflected(self) -> None:
        """A dialer's own proof, sent back to it, proves nothing."""
        dialer = side("dialer", identity())
        mirror = side("listener", identity("s1r1"), secrets=(b"unknown",))
        hello = mirror.receive(dialer.start())
        assert hello is not None
        proof = dialer.receive(hello)
        assert proof is not None

        self.assertRaises(HandshakeError, dialer.receive, proof)

    def test_changed_hello_breaks_the_proof(self) -> None:
        """A hello that is modified in transit invalidates the proof."""
        dialer, listener = (
            side("dialer", identity()),
            side("listener", identity("s1r1")),
        )
        hello = listener.receive(dialer.start().replace(b"s1r0", b"s1r2"))
        assert hello is not None
        proof = dialer.receive(hello)
        assert proof is not None

        self.assertRaises(HandshakeError, listener.receive, proof)

    def test_garbage(self) -> None:
        """Garbage never completes a handshake, and errors are short and printable."""
        sent = run_handshake(
            side("dialer", identity()), side("listener", identity("s1r1"))
        )
        for line in lines_like([sent[0], sent[2]], count=10_000):
            listener = side("listener", identity("s1r1"))
            try:
                listener.receive(line)
                listener.receive(line)
            except HandshakeError as error:
                self.assertTrue(str(error).isprintable(), line)
                self.assertLess(len(str(error)), 400)
            self.assertFalse(listener.done)


class MismatchTests(SynchronousTestCase):
    """Mismatched identities, and the messages that describe them."""

    def refusal(self, remote: Identity, *, dialled: str | None = None) -> str:
        listener = side("listener", identity("s1r1"), dialled=dialled)
        with self.assertRaises(HandshakeError) as raised:
            run_handshake(side("dialer", remote), listener)
        self.assertIsNone(listener.peer)
        return str(raised.exception)

    def test_each_difference_is_reported(self) -> None:
        """The message names the field that differs, and both values."""
        for fields, expected in [
            (
                {"cluster": "shop"},
                'the other side is in cluster "shop", but this process is in "demo"',
            ),
            (
                {"group": "s2"},
                'the other side is in group "s2", but this replica is in "s1"',
            ),
            (
                {"members": "def"},
                "s1r0 is configured with different members of group s1:"
                ' the hash of its member list is "def", but the local one is "abc"',
            ),
            ({"replica": "s1r1"}, "another replica named s1r1 is already running"),
        ]:
            self.assertEqual(
                self.refusal(identity(**{"replica": "s1r0", **fields})), expected
            )
        self.assertEqual(
            self.refusal(identity(), dialled="s1r2"),
            "expected replica s1r2 at this address, but found s1r0",
        )

    def test_different_group_ids(self) -> None:
        """Group ids are compared only if both sides have one."""
        local = identity("s1r1", group_id="g1", founders={"s1r1": "f1"})
        self.assertIsNone(peer_mismatch(local, identity(), None))
        self.assertEqual(
            peer_mismatch(local, identity(group_id="g2"), None),
            'the other side has the group id "g2", but this replica has "g1"',
        )
        # The founders may differ, because they change whenever a file is replaced.
        other = identity(founders={"s1r1": "f2"})
        self.assertIsNone(peer_mismatch(local, other, None))

    def test_another_version(self) -> None:
        """An unknown handshake version is reported, whatever the hello contains."""
        listener = side("listener", identity("s1r1"))
        hello = b'{"hello":{"new":1},"version":2,"more":[]}'
        with self.assertRaises(HandshakeError) as raised:
            listener.receive(hello)
        self.assertEqual(
            str(raised.exception),
            "the other side uses handshake version 2, but this process uses 1",
        )

    def test_long_hello(self) -> None:
        """A hello with an overlong string is rejected."""
        long = identity("x" * (HELLO_STRING_CHARACTERS_MAX + 1))
        self.assertIn("expected a hello, but received", self.refusal(long))

    def test_supervisors_hello(self) -> None:
        """A supervisor's hello is recognised, and garbage never raises."""
        peers = side("dialer", identity()).start()
        line = side("dialer", identity(purpose="supervisor")).start()
        self.assertTrue(is_supervisor_hello(line))
        self.assertFalse(is_supervisor_hello(peers))
        self.assertFalse(is_supervisor_hello(line.replace(b"s1r0", b"s1\xff")))
        for other in lines_like([line, peers], count=10_000):
            is_supervisor_hello(other)

    def test_first_lines(self) -> None:
        """A hello is distinguished from a client's request."""
        hello = side("dialer", identity()).start()
        spaced = msgspec.json.format(hello, indent=1).replace(b"\n", b" ")
        self.assertTrue(is_hello(hello))
        self.assertTrue(is_hello(spaced))
        for line in [b'{"id":1,"call":"hello"}', b"hello", b"", b'["hello"]']:
            self.assertFalse(is_hello(line))
