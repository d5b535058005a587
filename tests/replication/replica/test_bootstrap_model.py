"""A randomised model: a group bootstraps once, despite lost files and delays."""

from dataclasses import dataclass, field
from random import Random
from typing import Final

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import Incarnation
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.rpc.handshake import Identity
from tests import cases

pytestmark = pytest.mark.standard

SCENARIO_COUNT: Final = cases(3_000)
STEPS: Final = 80
ROUNDS: Final = 12
"""The number of fault-free handshake rounds after which a group must have formed."""


@dataclass(eq=False)
class Disk:
    """The part of a database file that bootstrap uses."""

    file: str
    starts: int = 0
    founders: dict[str, str] = field(default_factory=dict)


class Process:
    """One incarnation of a replica."""

    def __init__(self, name: str, members: tuple[str, ...], disk: Disk) -> None:
        disk.starts += 1
        self.name = name
        self.disk = disk
        self.incarnation = Incarnation(
            disk.file, disk.starts, f"{disk.file}.{disk.starts}"
        )
        self.bootstrap = Bootstrap(name, members, self.incarnation, disk.founders, {})
        self.writing: dict[str, str] | None = None

    def identity(self) -> Identity:
        return Identity(
            "demo",
            self.name,
            "peer",
            incarnation=self.incarnation.incarnation,
            file=self.incarnation.file,
            starts=self.incarnation.starts,
            founders=self.bootstrap.announced_founders,
            met=self.bootstrap.seen_files,
        )

    def on_handshake(self, identity: Identity, *, is_outbound: bool) -> None:
        self.bootstrap.record_handshake(identity, is_outbound=is_outbound)
        self.writing = self.bootstrap.decide_founders() or self.writing

    def write(self) -> None:
        """Complete the pending write of the founders, if any."""
        if self.writing is not None:
            self.disk.founders = self.writing
            self.bootstrap.mark_persisted(self.writing)
            self.writing = None


class ModelHandshake:
    """A handshake that advances one line at a time, with arbitrary delays."""

    def __init__(self, dialer: Process, listener: Process) -> None:
        self.dialer = dialer
        self.listener = listener
        self._dialer_identity = dialer.identity()
        self._answer: Identity | None = None
        self._lines = 0

    @property
    def receiver(self) -> Process:
        """The process that receives the next line."""
        return self.dialer if self._lines % 2 else self.listener

    def advance(self) -> bool:
        """Deliver the next line, and return whether more will follow."""
        self._lines += 1
        if self._lines == 1:
            self._answer = self.listener.identity()
        elif self._lines == 3:
            self.listener.on_handshake(self._dialer_identity, is_outbound=False)
        elif self._lines == 4:
            assert self._answer is not None
            self.dialer.on_handshake(self._answer, is_outbound=True)
        return self._lines < 4


class Scenario:
    """A random history of a new group, with lost files and restarted processes."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._members = tuple("abcde"[: random.choice((2, 3, 3, 3, 4, 5))])
        self._ends = random.choice((0.02, 0.05, 0.1))
        self._writes = random.choice((0.02, 0.1, 0.2))
        self._files = 0
        self._disks = {name: self._new_disk(name) for name in self._members}
        self._running = {name: self._started(name) for name in self._members}
        self._calls: dict[tuple[str, str], ModelHandshake] = {}
        # A dialer's last line may arrive long after that dialer has ended.
        self._orphans: list[ModelHandshake] = []

    def _new_disk(self, name: str) -> Disk:
        self._files += 1
        return Disk(f"{name}{self._files}")

    def _started(self, name: str) -> Process:
        return Process(name, self._members, self._disks[name])

    def step(self) -> None:
        roll = self._random.random()
        if roll < self._ends:
            lose = self._random.random() < 0.5
            self._end(self._random.choice(self._members), lose=lose)
        elif roll < self._ends + self._writes:
            self._running[self._random.choice(self._members)].write()
        elif roll < 0.4 and self._orphans:
            self._advance_orphan()
        else:
            dialer, listener = self._random.sample(self._members, 2)
            self._advance_handshake(dialer, listener)

    def _advance_handshake(self, dialer: str, listener: str) -> None:
        """Start a handshake between two members, or advance the one in progress."""
        call = self._calls.get((dialer, listener))
        if call is None:
            call = ModelHandshake(self._running[dialer], self._running[listener])
            self._calls[dialer, listener] = call
        if not call.advance():
            del self._calls[dialer, listener]

    def _advance_orphan(self) -> None:
        call = self._orphans.pop(self._random.randrange(len(self._orphans)))
        receiver = call.receiver
        if self._running[receiver.name] is receiver:
            call.advance()

    def _end(self, name: str, *, lose: bool) -> None:
        """Restart a process. The lines that it has sent may or may not still arrive."""
        for (dialer, listener), call in list(self._calls.items()):
            is_delivered = call.receiver.name != name and self._random.random() < 0.5
            if dialer == name or (listener == name and not is_delivered):
                del self._calls[dialer, listener]
            if dialer == name and is_delivered:
                self._orphans.append(call)
        if lose:
            self._disks[name] = self._new_disk(name)
        self._running[name] = self._started(name)

    def founder_sets(self) -> list[dict[str, str]]:
        """Return the distinct sets of founders that are on the members' disks."""
        found: list[dict[str, str]] = []
        for disk in self._disks.values():
            if disk.founders and disk.founders not in found:
                found.append(disk.founders)
        return found

    def run_without_faults(self) -> None:
        """Run fault-free handshakes between all members for ``ROUNDS`` rounds."""
        self._calls.clear()
        self._orphans.clear()
        for _ in range(ROUNDS):
            for dialer in self._members:
                for listener in self._members:
                    if dialer != listener:
                        call = ModelHandshake(
                            self._running[dialer], self._running[listener]
                        )
                        while call.advance():
                            pass
            for process in self._running.values():
                process.write()

    def unfounded(self) -> list[str]:
        return [name for name, disk in self._disks.items() if not disk.founders]


class BootstrapModelTests(SynchronousTestCase):
    def test_group_bootstraps_exactly_once(self) -> None:
        """No two disks ever have different founders, and without faults all agree."""
        for seed in range(SCENARIO_COUNT):
            scenario = Scenario(Random(seed))
            for step in range(STEPS):
                scenario.step()
                found = scenario.founder_sets()
                self.assertLessEqual(
                    len(found), 1, f"seed {seed}, step {step}: {found}"
                )
            scenario.run_without_faults()
            self.assertEqual(len(scenario.founder_sets()), 1, f"seed {seed}")
            self.assertEqual(scenario.unfounded(), [], f"seed {seed}")
