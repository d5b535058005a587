"""Mutants of Raft. Section numbers refer to the Raft thesis."""

from __future__ import annotations

from typing import Any

import msgspec

from cartnet.replication.raft import candidate, leader, quorum, raft
from cartnet.replication.raft.candidate import Candidate
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import RequestVoteReply
from cartnet.replication.raft.preference import TransferPolicy
from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.raft import Raft
from cartnet.replication.raft.reads import ConfirmedRead
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.pending import PendingReads
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M1", "a leader commits what its own disk has, before a majority's have it")
def _(replace: Replace) -> None:
    def commit(self: Any) -> None:
        self.raft.commit_through(self.progress[self.raft.name].match_index)

    replace(Leader, "_maybe_commit", commit)


@mutant("M3", "entries of earlier terms are committed by counting replicas (3.6.2)")
def _(replace: Replace) -> None:
    def commit(self: Any) -> None:
        index = self._reached_by_majority(lambda progress: progress.match_index)
        self.raft.commit_through(index)

    replace(Leader, "_maybe_commit", commit)
    # Send entries singly, or the new term's first entry would arrive with the old ones.
    replace(leader, "APPEND_ENTRIES_MAX", 1)


@mutant("M4", "an append cuts off what follows it in the log, without a conflict (3.5)")
def _(replace: Replace) -> None:
    def append(self: Any, sender: str, sent: Any) -> None:
        log = self.raft.log
        if log.term(sent.previous_index) == sent.previous_term:
            end = max(sent.previous_index, self.raft.commit_index)
            if end < log.last_index:
                self.raft.truncate_after(end)
        original(self, sender, sent)

    original = replace(Follower, "_handle_append", append)


@mutant("M6", "a leader reads its own tables, and asks nobody whether it leads (6.4)")
def _(replace: Replace) -> None:
    def read(self: Any, ticket: int) -> None:
        self.output.confirmed_reads.append(ConfirmedRead(ticket, self.commit_index))

    replace(Raft, "read", read)


@mutant("M11", "a snapshot is installed though more is committed here already")
def _(replace: Replace) -> None:
    def consider(self: Any, sender: str, sent: Any) -> None:
        self.raft.output.snapshot_parts.append((sender, sent))

    def begins(self: Any, last_index: int, last_term: int) -> bool:
        self.installing = True
        return True

    def installed(self: Any, sender: str, last_index: int, *more: Any) -> None:
        self.commit_index = min(self.commit_index, last_index - 1)
        original(self, sender, last_index, *more)

    replace(Follower, "_handle_snapshot", consider)
    replace(Raft, "begin_install", begins)
    original = replace(Raft, "finish_install", installed)


@mutant("M15", "who is preferred gets every vote, out of date or not")
def _(replace: Replace) -> None:
    def favouring(name: str) -> None:
        def consider(voter: Any, sender: str, request: Any) -> None:
            if sender == voter.voters[0]:
                request = msgspec.structs.replace(
                    request, last_index=2**62, last_term=voter.log.last_term
                )
            original(voter, sender, request)

        original = replace(raft, name, consider)

    favouring("consider_pre_vote")
    favouring("consider_vote")


@mutant("M16", "half of an even group is a majority")
def _(replace: Replace) -> None:
    for module in (quorum, leader, candidate):
        replace(module, "majority", lambda voters: (voters + 1) // 2)


@mutant("M17", "a vote is said before it is on the disk")
def _(replace: Replace) -> None:
    def send(self: Any, voter: str, message: Any) -> None:
        if isinstance(message, RequestVoteReply) and voter != self.name:
            self.send(voter, message)
        else:
            original(self, voter, message)

    original = replace(Raft, "send_when_synced", send)


@mutant("M18", "entries that conflict with the leader's are kept (3.5)")
def _(replace: Replace) -> None:
    def append(self: Any, sender: str, sent: Any) -> None:
        fresh = [e for e in sent.entries if e.index > self.raft.log.last_index]
        joins = self.raft.log.term(sent.previous_index) == sent.previous_term
        if joins and fresh and fresh != list(sent.entries):
            log, previous = self.raft.log, fresh[0].index - 1
            sent = msgspec.structs.replace(
                sent,
                previous_index=previous,
                previous_term=log.term(previous),
                entries=tuple(fresh),
            )
        original(self, sender, sent)

    original = replace(Follower, "_handle_append", append)


@mutant("M19", "a leader that hands over drops what is not committed yet")
def _(replace: Replace) -> None:
    def hand_over(self: Any, voter: str) -> None:
        self.truncate_after(self.commit_index)
        original(self, voter)

    original = replace(Raft, "transfer_leadership", hand_over)


@mutant("M20", "whoever leads never hands over to who is preferred")
def _(replace: Replace) -> None:
    replace(TransferPolicy, "target", lambda self, name, heard, progress: None)


@mutant("M21", "a replica that has stood for election once does not do so again")
def _(replace: Replace) -> None:
    def campaign(self: Any) -> None:
        if not hasattr(self.raft, "has_stood"):
            self.raft.has_stood = True
            original(self)

    original = replace(Follower, "_campaign", campaign)


@mutant("M23", "a replica with an empty file votes and counts at once")
def _(replace: Replace) -> None:
    def init(self: Any, *args: Any, **named: Any) -> None:
        original(self, *args, **named)
        self.admitted = True

    original = replace(Raft, "__init__", init)
    replace(Raft, "set_counted", lambda self, voter, *, counts: None)


@mutant("M24", "an old copy of a replica's file is taken for the newest")
def _(replace: Replace) -> None:
    replace(Bootstrap, "has_seen_newer_file", lambda self, identity: False)
    replace(Progress, "has_lost_entry", lambda self, rejected_index: False)


@mutant("M25", "a new leader reads before an entry of its own is committed (6.4)")
def _(replace: Replace) -> None:
    replace(Leader, "may_read", property(lambda self: True))


@mutant("M26", "a read does not wait until what it must see is applied (6.4)")
def _(replace: Replace) -> None:
    def confirmed(self: Any, ticket: int, read_index: int) -> None:
        original(self, ticket, 0)

    original = replace(PendingReads, "on_confirmed", confirmed)


@mutant("M56", "a candidate takes a refused vote for a granted one")
def _(replace: Replace) -> None:
    def answered(self: Any, sender: str, reply: Any) -> None:
        original(self, sender, msgspec.structs.replace(reply, granted=True))

    original = replace(Candidate, "on_vote_reply", answered)


@mutant("M80", "a leader that hands over puts another entry in place of its last")
def _(replace: Replace) -> None:
    def hand_over(self: Any, voter: str) -> None:
        if self.log.last_index > self.commit_index:
            self.truncate_after(self.log.last_index - 1)
            self.propose([raft.NO_OP])
        original(self, voter)

    original = replace(Raft, "transfer_leadership", hand_over)


@mutant("M81", "a replica takes a smaller commit index than it had")
def _(replace: Replace) -> None:
    def commit_through(self: Any, index: int) -> None:
        self.commit_index = index

    replace(Raft, "commit_through", commit_through)


@mutant("M82", "a replica votes on a new file before that is let in")
def _(replace: Replace) -> None:
    def consider(voter: Any, sender: str, request: Any) -> None:
        admitted, voter.admitted = voter.admitted, True
        original(voter, sender, request)
        voter.admitted = admitted

    original = replace(raft, "handle_vote", consider)
