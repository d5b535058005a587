"""Bootstrap, and the detection of lost or outdated files."""

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import Incarnation
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.rpc.handshake import Identity

MEMBERS = ("a", "b", "c")


def identity(name: str, file: str, **founders: str) -> Identity:
    return Identity("demo", name, "peer", file=file, founders=founders)


def having_seen(name: str, file: str, **met: str) -> Identity:
    """Return a peer that is still bootstrapping and has seen these file ids."""
    return Identity("demo", name, "peer", file=file, met=met)


def started(name: str, starts: int, incarnation: str, file: str = "") -> Identity:
    """Return an incarnation of a peer, by default on its admitted file."""
    return msgspec.structs.replace(
        identity(name, file or f"{name}1"), starts=starts, incarnation=incarnation
    )


class BootstrapTests(SynchronousTestCase):
    """A group of three, from the viewpoint of member b."""

    def make_bootstrap(self, **founders: str) -> Bootstrap:
        return Bootstrap("b", MEMBERS, Incarnation("b1", 3, "now"), founders, {})

    def test_forms_once_all_agree(self) -> None:
        """The group forms once all members have seen the same files, and not before."""
        bootstrap = self.make_bootstrap()
        bootstrap.record_handshake(
            having_seen("a", "a1", b="b1", c="c1"), is_outbound=True
        )
        self.assertFalse(bootstrap.has_all_replies)
        self.assertIsNone(bootstrap.decide_founders())
        bootstrap.record_handshake(having_seen("c", "c1", a="a1"), is_outbound=True)
        self.assertTrue(bootstrap.has_all_replies)
        self.assertIsNone(bootstrap.decide_founders(), "c has not met b")

        bootstrap.record_handshake(
            having_seen("c", "c1", a="a1", b="b1"), is_outbound=False
        )

        founders = {"a": "a1", "b": "b1", "c": "c1"}
        self.assertEqual(bootstrap.decide_founders(), founders)
        self.assertIsNone(bootstrap.decide_founders(), "once is enough")

    def test_founders_are_announced_once_persisted(self) -> None:
        """Founders are announced once on disk. Until then the seen files are frozen."""
        bootstrap = self.make_bootstrap()
        bootstrap.record_handshake(
            having_seen("a", "a1", b="b1", c="c1"), is_outbound=True
        )
        bootstrap.record_handshake(
            having_seen("c", "c1", b="b1", a="a1"), is_outbound=True
        )
        founders = bootstrap.decide_founders()
        assert founders is not None
        bootstrap.record_handshake(having_seen("c", "c2"), is_outbound=True)
        self.assertEqual(bootstrap.announced_founders, {})
        self.assertEqual(bootstrap.seen_files, {"a": "a1", "c": "c1"})

        bootstrap.mark_persisted(founders)

        self.assertEqual(bootstrap.announced_founders, founders)
        self.assertEqual(bootstrap.seen_files, {})

    def test_late_inbound_handshake(self) -> None:
        """An inbound handshake from another incarnation is ignored."""
        bootstrap = self.make_bootstrap()
        bootstrap.record_handshake(
            having_seen("a", "a1", b="b1", c="c1"), is_outbound=True
        )
        bootstrap.record_handshake(
            having_seen("c", "c2", a="a1", b="b1"), is_outbound=True
        )

        bootstrap.record_handshake(
            having_seen("c", "c1", a="a1", b="b1"), is_outbound=False
        )
        self.assertIsNone(bootstrap.decide_founders())
        bootstrap.record_handshake(
            identity("c", "c1", a="a1", b="b1", c="c1"), is_outbound=False
        )
        self.assertIsNone(bootstrap.decide_founders())

        self.assertEqual(bootstrap.seen_files, {"a": "a1", "c": "c2"})

    def test_late_outbound_handshake(self) -> None:
        """An older handshake that completes last does not overwrite a newer one."""
        bootstrap = self.make_bootstrap()
        bootstrap.record_handshake(
            having_seen("a", "a1", b="b1", c="c1"), is_outbound=True
        )
        bootstrap.record_handshake(having_seen("c", "c1"), is_outbound=True)
        bootstrap.record_handshake(
            having_seen("c", "c1", a="a1", b="b1"), is_outbound=False
        )

        bootstrap.record_handshake(having_seen("c", "c1", a="a1"), is_outbound=True)

        self.assertIsNotNone(bootstrap.decide_founders())

    def test_founders_are_adopted_from_a_peer(self) -> None:
        """Founders that a peer announces are adopted, whatever the others report."""
        bootstrap = self.make_bootstrap()
        bootstrap.record_handshake(
            having_seen("c", "c2", a="a1", b="b1"), is_outbound=True
        )
        founders = {"a": "a1", "b": "b1", "c": "c1"}
        bootstrap.record_handshake(identity("a", "a1", **founders), is_outbound=True)

        self.assertEqual(bootstrap.decide_founders(), founders)

    def test_reports_what_it_waits_for(self) -> None:
        """A group that has not formed describes what it is waiting for."""
        bootstrap = self.make_bootstrap()
        self.assertEqual(bootstrap.waiting_for, "no answer from a and c")
        bootstrap.record_handshake(having_seen("a", "a1", b="b1"), is_outbound=True)
        self.assertEqual(bootstrap.waiting_for, "no answer from c")
        bootstrap.record_handshake(
            having_seen("c", "c1", a="a1", b="b1"), is_outbound=True
        )
        self.assertEqual(
            bootstrap.waiting_for,
            "waiting for a to agree with this replica on which database file"
            " each member has",
        )

    def test_new_file_is_not_admitted(self) -> None:
        """A member whose file is not among the founders is not admitted."""
        bootstrap = self.make_bootstrap(a="a1", b="b1", c="c1")
        self.assertTrue(bootstrap.admitted)

        self.assertFalse(
            bootstrap.record_handshake(identity("c", "c1"), is_outbound=True)
        )
        self.assertTrue(bootstrap.is_admitted("c"))
        self.assertTrue(
            bootstrap.record_handshake(identity("c", "c2"), is_outbound=True)
        )

        self.assertFalse(bootstrap.is_admitted("c"))
        self.assertEqual(bootstrap.unadmitted_file("c"), "c2")
        self.assertFalse(self.make_bootstrap(a="a1", b="b0", c="c1").admitted)

    def test_new_file_after_disconnect(self) -> None:
        """A new file stays unadmitted after its member disconnects."""
        bootstrap = self.make_bootstrap(a="a1", b="b1", c="c1")
        bootstrap.record_handshake(identity("c", "c2"), is_outbound=True)

        bootstrap.record_disconnect("c")

        self.assertFalse(bootstrap.is_admitted("c"))

    def test_old_copy_is_detected(self) -> None:
        """An old copy is detected by its start count, and never admitted."""
        bootstrap = self.make_bootstrap(a="a1", b="b1", c="c1")
        bootstrap.record_handshake(started("c", 4, "first"), is_outbound=True)
        self.assertTrue(bootstrap.update_incarnations())
        self.assertFalse(bootstrap.update_incarnations(), "the same incarnation again")

        for starts, incarnation in ((4, "second"), (3, "first"), (1, "third")):
            bootstrap.record_handshake(
                started("c", starts, incarnation), is_outbound=True
            )
            self.assertFalse(bootstrap.is_admitted("c"), starts)
            self.assertIsNone(bootstrap.unadmitted_file("c"))
            self.assertFalse(bootstrap.update_incarnations())

        bootstrap.record_handshake(started("c", 5, "second"), is_outbound=True)
        self.assertTrue(bootstrap.is_admitted("c"))
        self.assertTrue(bootstrap.update_incarnations())
        self.assertEqual(bootstrap.incarnations, {"c": Incarnation("c1", 5, "second")})

    def test_too_many_are_lost(self) -> None:
        """A group that has lost most of its files reports that it has stopped."""
        founders = {"a": "a1", "b": "b1", "c": "c1"}
        bootstrap = self.make_bootstrap(**founders)
        self.assertIsNone(bootstrap.stopped_reason)
        bootstrap.record_handshake(identity("c", "c2"), is_outbound=True)
        self.assertIsNone(bootstrap.stopped_reason, "the two others can admit it")

        bootstrap.record_handshake(identity("a", "a2"), is_outbound=True)
        self.assertIn(
            "files of a and c are new or outdated", bootstrap.stopped_reason or ""
        )
        bootstrap.record_handshake(identity("a", "a1"), is_outbound=True)
        self.assertIsNone(bootstrap.stopped_reason)

    def test_own_file_is_lost(self) -> None:
        """A replica counts its own unadmitted file among the lost ones."""
        bootstrap = self.make_bootstrap(a="a1", b="b0", c="c1")
        self.assertIsNone(bootstrap.stopped_reason)

        bootstrap.record_handshake(identity("c", "c2"), is_outbound=True)

        self.assertIn(
            "files of b and c are new or outdated", bootstrap.stopped_reason or ""
        )
        self.assertIsNone(self.make_bootstrap().stopped_reason, "not formed yet")

    def test_own_old_copy(self) -> None:
        """A replica learns from its peers that its own file is an old copy."""
        bootstrap = self.make_bootstrap(a="a1", b="b1", c="c1")

        for file, starts, incarnation, newer in (
            ("b1", 2, "then", False),
            ("b1", 3, "now", False),
            ("b1", 3, "then", True),
            ("b1", 4, "then", True),
            ("b0", 9, "then", False),
        ):
            lives = {"b": Incarnation(file, starts, incarnation)}
            other = msgspec.structs.replace(identity("a", "a1"), lives=lives)
            self.assertEqual(bootstrap.has_seen_newer_file(other), newer, lives)

    def test_unadmitted_incarnations_are_ignored(self) -> None:
        """The incarnations of unadmitted files are not recorded."""
        bootstrap = self.make_bootstrap(a="a1", b="b1", c="c1")
        bootstrap.record_handshake(started("c", 9, "x", file="c0"), is_outbound=True)

        self.assertFalse(bootstrap.update_incarnations())
