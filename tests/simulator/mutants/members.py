"""Mutants of membership changes. Section numbers refer to the Raft thesis."""

from typing import Any

from cartnet.replication.raft.candidate import _Campaign
from cartnet.replication.raft.configurations import ConfigurationHistory
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.quorum import reached_by_majority
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.reconfiguration import Reconfiguration
from cartnet.replication.storage import opening
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M120", "a leader changes the members before its first commit")
def _(replace: Replace) -> None:
    def may_change(self: Any) -> bool:
        is_new = self.is_leader and self.log.last_index == self.role.first_index
        return bool(is_new or original.fget(self))

    original = replace(Raft, "may_change", property(may_change))


@mutant("M121", "a membership change does not wait for the previous one (4.1)")
def _(replace: Replace) -> None:
    def change(self: Any, command: Any) -> None:
        original(self, command)
        self.role.changed_index = 0

    original = replace(Raft, "propose_change", change)


@mutant("M122", "a configuration takes effect only once it is applied (4.1)")
def _(replace: Replace) -> None:
    def switch(self: Any) -> None:
        original(self)
        self.voters = self.applied_configuration.voters

    original = replace(Raft, "switch_configuration", switch)


@mutant("M123", "a configuration stays in effect after it is truncated (4.1)")
def _(replace: Replace) -> None:
    replace(ConfigurationHistory, "truncate_after", lambda self, index: None)


@mutant("M124", "a restart forgets the configurations that are not applied")
def _(replace: Replace) -> None:
    original: Any = replace(
        opening, "read_configurations", lambda cursor: original(cursor)[:1]
    )


@mutant("M125", "a snapshot's cluster configuration is ignored")
def _(replace: Replace) -> None:
    def finish_install(
        self: Any, leader: str, index: int, term: int, configuration: Any
    ) -> None:
        original(self, leader, index, term, None)

    original = replace(Raft, "finish_install", finish_install)


@mutant("M126", "a learner counts towards a commit (4.2.1)")
def _(replace: Replace) -> None:
    def reached(self: Any, value: Any) -> int:
        best = sorted(map(value, self.progress.values()), reverse=True)
        return reached_by_majority(best[: len(self.raft.voters)])

    replace(Leader, "_reached_by_majority", reached)


@mutant("M127", "a removed leader counts itself towards a commit (4.2.2)")
def _(replace: Replace) -> None:
    def reached(self: Any, value: Any) -> int:
        names = {self.raft.name, *self.raft.voters}
        return reached_by_majority(value(self.progress[name]) for name in names)

    replace(Leader, "_reached_by_majority", reached)


@mutant("M128", "a learner never becomes a voter")
def _(replace: Replace) -> None:
    replace(Reconfiguration, "_promote", lambda self, name, configuration: None)


@mutant("M129", "a non-voter's vote counts")
def _(replace: Replace) -> None:
    def is_quorum(self: Any, names: set[str]) -> bool:
        return 2 * len(names) > len(self.raft.voters)

    replace(_Campaign, "_is_quorum", is_quorum)
