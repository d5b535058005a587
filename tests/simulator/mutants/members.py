"""Mutants of membership changes. Section numbers refer to the Raft thesis."""

from __future__ import annotations

from typing import Any

from cartnet.replication.raft.candidate import _Campaign
from cartnet.replication.raft.configurations import ConfigurationHistory
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.quorum import reached_by_majority
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.reconfiguration import Reconfiguration
from cartnet.replication.storage import storage
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M120", "a leader changes the members before it has committed anything")
def _(replace: Replace) -> None:
    def may_change(self: Any) -> bool:
        is_new = self.leads and self.log.last_index == self.role.first_index
        return bool(is_new or original.fget(self))

    original = replace(Raft, "may_change", property(may_change))


@mutant("M121", "a change of the members does not wait for the one before (4.1)")
def _(replace: Replace) -> None:
    def change(self: Any, command: Any) -> None:
        original(self, command)
        self.role.changed_index = 0

    original = replace(Raft, "propose_change", change)


@mutant("M122", "a roster is not in force when it is appended (4.1)")
def _(replace: Replace) -> None:
    def regroup(self: Any) -> None:
        original(self)
        self.voters = self.applied_configuration.voters

    original = replace(Raft, "switch_configuration", regroup)


@mutant("M123", "a roster stays in force though its entry is dropped (4.1)")
def _(replace: Replace) -> None:
    replace(ConfigurationHistory, "truncate_after", lambda self, index: None)


@mutant("M124", "a restart forgets the rosters that are not applied")
def _(replace: Replace) -> None:
    original: Any = replace(
        storage, "read_configurations", lambda cursor: original(cursor)[:1]
    )


@mutant("M125", "a snapshot brings no roster")
def _(replace: Replace) -> None:
    def installed(self: Any, leader: str, index: int, term: int, roster: Any) -> None:
        original(self, leader, index, term, None)

    original = replace(Raft, "finish_install", installed)


@mutant("M126", "what a replica without a vote has counts towards a commit (4.2.1)")
def _(replace: Replace) -> None:
    def reached(self: Any, value: Any) -> int:
        best = sorted(map(value, self.progress.values()), reverse=True)
        return reached_by_majority(best[: len(self.raft.voters)])

    replace(Leader, "_reached_by_majority", reached)


@mutant("M127", "a leader that is removed counts itself (4.2.2)")
def _(replace: Replace) -> None:
    def reached(self: Any, value: Any) -> int:
        names = {self.raft.name, *self.raft.voters}
        return reached_by_majority(value(self.progress[name]) for name in names)

    replace(Leader, "_reached_by_majority", reached)


@mutant("M128", "a learner never becomes a voter")
def _(replace: Replace) -> None:
    replace(Reconfiguration, "_promote", lambda self, name, roster: None)


@mutant("M129", "the vote of a replica that is no voter counts")
def _(replace: Replace) -> None:
    def are_majority(self: Any, names: set[str]) -> bool:
        return 2 * len(names) > len(self.raft.voters)

    replace(_Campaign, "_is_quorum", are_majority)
