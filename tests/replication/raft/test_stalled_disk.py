"""Tests of a leader whose disk has stalled (L3)."""

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import (
    AppendEntriesReply,
    HeartbeatReply,
    TimeoutNow,
)
from tests.replication.raft.replicas import TICKS, leader, settle


class StalledDiskTests(SynchronousTestCase):
    """The leader a, whose followers b and c acknowledge everything."""

    def setUp(self) -> None:
        self.replica = leader("b", "c")
        self.raft = self.replica.raft
        settle(self.replica)
        self.acknowledge()
        settle(self.replica)
        self.transferees: list[str] = []

    def acknowledge(self) -> None:
        for voter in "bc":
            last_index = self.raft.log.last_index
            self.raft.step(voter, AppendEntriesReply(2, match_index=last_index))
            self.raft.step(voter, HeartbeatReply(2, round=0))

    def pass_time(self, ticks: int) -> None:
        for _ in range(ticks):
            self.raft.tick()
            for voter, message in self.replica.take_messages():
                if isinstance(message, TimeoutNow):
                    self.transferees.append(voter)
            self.acknowledge()

    def test_stalled_leader_transfers_its_leadership(self) -> None:
        self.raft.propose([msgspec.Raw(b'"x"')])
        self.replica.take_messages()
        self.replica.begin_write()

        self.pass_time(TICKS.disk_stall - 1)
        self.assertEqual(self.transferees, [])
        self.pass_time(3)

        self.assertEqual(self.transferees, ["b"])

    def test_leader_with_a_busy_but_working_disk_stays(self) -> None:
        for _ in range(TICKS.disk_stall):
            self.raft.propose([msgspec.Raw(b'"x"')])
            settle(self.replica)
            self.pass_time(2)

        self.assertEqual(self.transferees, [])
