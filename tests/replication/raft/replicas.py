"""Raft instances with simulated files, for the consensus tests."""

from dataclasses import dataclass, replace
from random import Random

import msgspec

from cartnet.base.limits import TICK_SECONDS
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    Entry,
    HardState,
    PeerMessage,
    RequestVoteReply,
)
from cartnet.replication.raft.raft import AddressedMessage, Raft, Ready
from cartnet.replication.raft.timing import Ticks

BLANK = HardState()
TICKS = Ticks.of(heartbeat=0.1, election_timeout=0.6, tick=TICK_SECONDS)


@dataclass(frozen=True)
class Contents:
    """The contents of a replica's file after a transaction.

    :ivar log: all entries, starting at index 1.
    """

    hard_state: HardState = BLANK
    log: tuple[Entry, ...] = ()
    commit_index: int = 0
    applied_index: int = 0

    def after(self, ready: Ready) -> Contents:
        """Return the contents after writing ``ready``."""
        log = self.log
        if ready.entries:
            first = ready.entries[0].index
            assert first <= len(log) + 1, "the log must have no gaps"
            assert first > self.applied_index, "an applied entry was replaced"
            log = log[: first - 1] + ready.entries
        commit_index = max(self.commit_index, ready.commit_index)
        assert commit_index <= len(log)
        return replace(
            self,
            hard_state=ready.hard_state or self.hard_state,
            log=log,
            commit_index=commit_index,
            applied_index=commit_index,
        )


class NoJitter(Random):
    """Adds nothing to election timeouts, so that a test does not depend on a seed."""

    def randrange(self, *_: int) -> int:
        return 0


class Replica:
    """One voter: its Raft, its file, and the Ready that is being written.

    :ivar written: the file's contents, which survive a process crash.
    :ivar synced: the contents that survive a power failure.
    :ivar tail_entries_max: the number of entries that are cached after a start.
    """

    def __init__(self, name: str, voters: tuple[str, ...], random: Random) -> None:
        self.name = name
        self.voters = voters
        self.random = random
        self.lexical = True
        self.tail_entries_max = 2**31
        self.written = self.synced = Contents()
        self.writing: Ready | None = None
        self.start()

    def start(self) -> None:
        """Start a new Raft instance from the file's contents."""
        contents = self.written
        runs: list[tuple[int, int]] = []
        for entry in contents.log:
            if not runs or entry.term > runs[-1][1]:
                runs.append((entry.index, entry.term))
        self.writing = None
        self.raft = Raft(
            self.name,
            self.voters,
            ticks=TICKS,
            random=self.random,
            log=Log(runs, len(contents.log), self._tail()),
            hard_state=contents.hard_state,
            commit_index=contents.commit_index,
            applied_index=contents.applied_index,
            lexical=self.lexical,
        )

    def _tail(self) -> tuple[Entry, ...]:
        """Return the entries that are cached after a start."""
        log = self.written.log
        return log[max(0, len(log) - self.tail_entries_max) :]

    def crash(
        self, *, power_lost: bool = False, transaction_kept: bool = False
    ) -> None:
        """Simulate a crash, which loses everything that is not written.

        :param power_lost: whether unsynced writes are lost too.
        :param transaction_kept: whether the pending write commits before the crash.
        """
        if transaction_kept and self.writing is not None:
            self._write(self.writing)
        if power_lost:
            self.written = self.synced
        self.writing = None

    def take_messages(self) -> list[AddressedMessage]:
        """Return the messages that can be sent now."""
        self.raft.flush()
        output = self.raft.output
        messages, output.messages = output.messages, []
        return messages

    def begin_write(self) -> Ready | None:
        """Begin writing the next Ready, if there is one and the disk is idle."""
        ready = self.raft.ready()
        if ready is not None:
            self.writing = ready
        return ready

    def finish_write(self) -> list[AddressedMessage]:
        """Finish the pending write, and return the messages that waited for it."""
        ready = self.writing
        assert ready is not None
        self._write(ready)
        self.writing = None
        self.raft.advance(self.written.applied_index)
        return [message for message in ready.messages if message[0] != self.name]

    def _write(self, ready: Ready) -> None:
        self.written = self.written.after(ready)
        if ready.must_sync:
            self.synced = self.written


def entries(*terms: int, first: int = 1) -> tuple[Entry, ...]:
    """Return entries with these terms, starting at index ``first``."""
    return tuple(
        Entry(index, term, msgspec.Raw(b'"x"'))
        for index, term in enumerate(terms, first)
    )


def leader(*others: str, tail_entries_max: int = 2**31) -> Replica:
    """Return the replica a as the leader of term 2, connected to ``others``.

    It has applied ten entries of term 1, and has not yet sent its no-op at index 11.
    """
    replica = Replica("a", ("a", *others), Random(1))
    replica.written = Contents(HardState(1), entries(*[1] * 10), 10, 10)
    replica.tail_entries_max = tail_entries_max
    replica.start()
    for voter in others:
        replica.raft.peer_connected(voter)
    replica.raft.become_candidate(handed_over=True)
    settle(replica)
    for voter in others:
        replica.raft.step(voter, RequestVoteReply(2, granted=True))
    return replica


def settle(replica: Replica) -> list[AddressedMessage]:
    """Finish all writes, and return the messages that were sent."""
    sent = replica.take_messages()
    while replica.begin_write() is not None:
        sent += replica.finish_write()
        sent += replica.take_messages()
    return sent


def deliver(
    replica: Replica, sender: str, message: PeerMessage
) -> list[AddressedMessage]:
    """Deliver a message from ``sender``, then :func:`settle`."""
    replica.raft.step(sender, message)
    return settle(replica)
