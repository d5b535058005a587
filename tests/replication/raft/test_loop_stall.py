"""Tests of election timeouts after the event loop has stalled."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.candidate import PreCandidate
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import HardState
from cartnet.replication.raft.raft import Raft
from tests.replication.raft.replicas import TICKS

VOTERS = ("a", "b", "c")


class LoopStallTests(SynchronousTestCase):
    def test_preferred_replica_still_campaigns_first(self) -> None:
        for seed in range(200):
            random = Random(seed)
            rafts = [
                Raft(
                    voter,
                    VOTERS,
                    ticks=TICKS,
                    random=random,
                    log=Log(),
                    hard_state=HardState(),
                )
                for voter in VOTERS
            ]
            for raft in rafts:
                for _ in range(random.randrange(TICKS.heartbeat)):
                    raft.tick()
                raft.on_loop_stall(100)

            while not any(isinstance(raft.role, PreCandidate) for raft in rafts):
                for raft in reversed(rafts):
                    raft.tick()

            campaigning = [
                raft.name for raft in rafts if isinstance(raft.role, PreCandidate)
            ]
            self.assertEqual(campaigning, ["a"], f"seed {seed}")
