"""Mutants of Raft. Section numbers refer to the Raft thesis."""

from typing import Any

import msgspec

from cartnet.replication.raft import candidate, leader, quorum, raft
from cartnet.replication.raft.candidate import Candidate
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.leader_preference import TransferPolicy
from cartnet.replication.raft.messages import RequestVoteReply
from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.raft import Raft
from cartnet.replication.raft.reads import ConfirmedRead
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.pending_requests import PendingReads
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M1", "a leader commits an entry that only its own disk has")
def _(replace: Replace) -> None:
    def commit(self: Any) -> None:
        self.raft.commit_through(self.progress[self.raft.name].match_index)

    replace(Leader, "_maybe_commit", commit)


@mutant("M3", "a leader commits an earlier term's entry by counting (3.6.2)")
def _(replace: Replace) -> None:
    def commit(self: Any) -> None:
        index = self._reached_by_majority(lambda progress: progress.match_index)
        self.raft.commit_through(index)

    replace(Leader, "_maybe_commit", commit)
    # Send entries singly, or the new term's first entry would arrive with the old ones.
    replace(leader, "APPEND_ENTRIES_MAX", 1)


@mutant("M4", "an append truncates later entries without a conflict (3.5)")
def _(replace: Replace) -> None:
    def append(self: Any, sender: str, message: Any) -> None:
        log = self.raft.log
        if log.term(message.previous_index) == message.previous_term:
            end = max(message.previous_index, self.raft.commit_index)
            if end < log.last_index:
                self.raft.truncate_after(end)
        original(self, sender, message)

    original = replace(Follower, "_handle_append", append)


@mutant("M6", "a leader reads without confirming its leadership (6.4)")
def _(replace: Replace) -> None:
    def read(self: Any, ticket: int) -> None:
        self.output.confirmed_reads.append(ConfirmedRead(ticket, self.commit_index))

    replace(Raft, "read", read)


@mutant("M11", "a snapshot older than the commit index is finish_install")
def _(replace: Replace) -> None:
    def handle(self: Any, sender: str, message: Any) -> None:
        self.raft.output.snapshot_parts.append((sender, message))

    def begin_install(self: Any, last_index: int, last_term: int) -> bool:
        self.installing = True
        return True

    def finish_install(self: Any, sender: str, last_index: int, *more: Any) -> None:
        self.commit_index = min(self.commit_index, last_index - 1)
        original(self, sender, last_index, *more)

    replace(Follower, "_handle_snapshot", handle)
    replace(Raft, "begin_install", begin_install)
    original = replace(Raft, "finish_install", finish_install)


@mutant("M15", "the preferred replica gets votes even if its log is behind")
def _(replace: Replace) -> None:
    def favouring(name: str) -> None:
        def handle(voter: Any, sender: str, request: Any) -> None:
            if sender == voter.voters[0]:
                request = msgspec.structs.replace(
                    request, last_index=2**62, last_term=voter.log.last_term
                )
            original(voter, sender, request)

        original = replace(raft, name, handle)

    favouring("handle_pre_vote")
    favouring("handle_vote")


@mutant("M16", "half of an even group is a majority")
def _(replace: Replace) -> None:
    for module in (quorum, leader, candidate):
        replace(module, "majority", lambda voters: (voters + 1) // 2)


@mutant("M17", "a vote is sent before it is on disk")
def _(replace: Replace) -> None:
    def send(self: Any, voter: str, message: Any) -> None:
        if isinstance(message, RequestVoteReply) and voter != self.name:
            self.send(voter, message)
        else:
            original(self, voter, message)

    original = replace(Raft, "send_when_synced", send)


@mutant("M18", "entries that conflict with the leader's are kept (3.5)")
def _(replace: Replace) -> None:
    def append(self: Any, sender: str, message: Any) -> None:
        fresh = [e for e in message.entries if e.index > self.raft.log.last_index]
        joins = self.raft.log.term(message.previous_index) == message.previous_term
        if joins and fresh and fresh != list(message.entries):
            log, previous = self.raft.log, fresh[0].index - 1
            message = msgspec.structs.replace(
                message,
                previous_index=previous,
                previous_term=log.term(previous),
                entries=tuple(fresh),
            )
        original(self, sender, message)

    original = replace(Follower, "_handle_append", append)


@mutant("M19", "a leadership transfer drops the uncommitted entries")
def _(replace: Replace) -> None:
    def transfer(self: Any, voter: str) -> None:
        self.truncate_after(self.commit_index)
        original(self, voter)

    original = replace(Raft, "transfer_leadership", transfer)


@mutant("M20", "a leader never transfers leadership to the preferred replica")
def _(replace: Replace) -> None:
    replace(TransferPolicy, "target", lambda self, name, responsive, progress: None)


@mutant("M21", "a replica campaigns only once")
def _(replace: Replace) -> None:
    def campaign(self: Any) -> None:
        if not hasattr(self.raft, "has_campaigned"):
            self.raft.has_campaigned = True
            original(self)

    original = replace(Follower, "_campaign", campaign)


@mutant("M23", "a replica with an empty file votes and counts at once")
def _(replace: Replace) -> None:
    def init(self: Any, *args: Any, **kwargs: Any) -> None:
        original(self, *args, **kwargs)
        self.admitted = True

    original = replace(Raft, "__init__", init)
    replace(Raft, "set_counted", lambda self, voter, *, counts: None)


@mutant("M24", "an old copy of a replica's file is not detected")
def _(replace: Replace) -> None:
    replace(Bootstrap, "has_seen_newer_file", lambda self, identity: False)
    replace(Progress, "has_lost_entry", lambda self, rejected_index: False)


@mutant("M25", "a new leader reads before committing an entry of its term (6.4)")
def _(replace: Replace) -> None:
    replace(Leader, "may_read", property(lambda self: True))


@mutant("M26", "a read does not wait for its read index to be applied (6.4)")
def _(replace: Replace) -> None:
    def confirmed(self: Any, ticket: int, read_index: int) -> None:
        original(self, ticket, 0)

    original = replace(PendingReads, "on_confirmed", confirmed)


@mutant("M56", "a candidate counts rejected votes as granted")
def _(replace: Replace) -> None:
    def on_vote_reply(self: Any, sender: str, reply: Any) -> None:
        original(self, sender, msgspec.structs.replace(reply, granted=True))

    original = replace(Candidate, "on_vote_reply", on_vote_reply)


@mutant("M80", "a leadership transfer replaces the leader's last entry")
def _(replace: Replace) -> None:
    def transfer(self: Any, voter: str) -> None:
        if self.log.last_index > self.commit_index:
            self.truncate_after(self.log.last_index - 1)
            self.propose([raft.NO_OP])
        original(self, voter)

    original = replace(Raft, "transfer_leadership", transfer)


@mutant("M81", "a replica's commit index can decrease")
def _(replace: Replace) -> None:
    def commit_through(self: Any, index: int) -> None:
        self.commit_index = index

    replace(Raft, "commit_through", commit_through)


@mutant("M82", "a replica votes before its new file is admitted")
def _(replace: Replace) -> None:
    def handle(voter: Any, sender: str, request: Any) -> None:
        admitted, voter.admitted = voter.admitted, True
        original(voter, sender, request)
        voter.admitted = admitted

    original = replace(raft, "handle_vote", handle)


@mutant("M430", "every stall winds the election timer back, as in release 0.9.0")
def _(replace: Replace) -> None:
    def excuse_leader(self: Any, missed_ticks: int) -> None:
        ticks = self.raft.ticks
        grace = 2 * ticks.heartbeat + self.raft.preference.rank() * ticks.rank
        self.silence.ticks = min(self.silence.ticks, self.timeout_ticks - grace)

    replace(Follower, "on_loop_stall", excuse_leader)


@mutant("M431", "every stall excuses a leader's silent followers, as in release 0.9.0")
def _(replace: Replace) -> None:
    def excuse_followers(self: Any, missed_ticks: int) -> None:
        longest = self.raft.ticks.election - 2 * self.raft.ticks.heartbeat
        for progress in self.progress.values():
            progress.silence.ticks = min(progress.silence.ticks, longest)

    replace(Leader, "on_loop_stall", excuse_followers)
