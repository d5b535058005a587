"""Recognising a replica whose data predates a restore or recovery."""

from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.rpc.handshake import Identity

OLD = Identity("demo", "s1r1", "peer", "s1", founders={"s1r1": "old"}, group_id="id")
RESTORED = replace(OLD, replica="s1r0", founders={"s1r0": "new"}, epoch=5)


class SupersedesTests(SynchronousTestCase):
    def test_greater_epoch(self) -> None:
        self.assertTrue(RESTORED.supersedes(OLD))
        self.assertFalse(OLD.supersedes(RESTORED))
        self.assertFalse(RESTORED.supersedes(replace(OLD, epoch=5)))

    def test_other_data_is_left_alone(self) -> None:
        """Another shop's replica, or another group's, must keep its file."""
        self.assertFalse(RESTORED.supersedes(replace(OLD, group_id="other")))
        self.assertFalse(RESTORED.supersedes(replace(OLD, group="s2")))

    def test_empty_replica(self) -> None:
        """An empty replica has no file to quarantine, so it is not superseded."""
        self.assertFalse(RESTORED.supersedes(replace(OLD, founders={})))

    def test_brief_hello(self) -> None:
        """The brief hello includes the epoch only for an outdated replica."""
        self.assertEqual(RESTORED.brief_for(OLD).epoch, 5)
        client = Identity("demo", "console", "client")
        self.assertEqual(RESTORED.brief_for(client).epoch, 0)
