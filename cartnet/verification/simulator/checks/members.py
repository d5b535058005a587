"""Checks each replica's voters against the configurations in its log (R9)."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

from cartnet.replication.raft.messages import Roster, group_command

if TYPE_CHECKING:
    from cartnet.replication.raft.raft import Raft
    from cartnet.verification.simulator.checks.truth import Truth
    from cartnet.verification.workload.findings import Tally


def voters_of(roster: Roster) -> set[str]:
    return roster.members.keys() - roster.learners


class Members:
    """Checks the cluster configurations in one group's logs."""

    def __init__(self, truth: Truth, tally: Tally) -> None:
        self._truth = truth
        self._tally = tally
        names = truth.group.names
        self._first = Roster(dict.fromkeys(names, ""), (), len(names), 0)
        # Every configuration ever seen in a log, by index and term.
        self._logged: dict[tuple[int, int], Roster] = {}

    def look(self, name: str, raft: Raft, settled: int) -> Roster:
        """Check the entries after ``checked_index``; return the latest configuration.

        :raises GuaranteeViolation: the log contains an illegal configuration change.
        """
        first = max(settled + 1, raft.log.cached_from)
        for entry in raft.log.slice(first, raft.log.last_index, sys.maxsize) or ():
            roster, key = group_command(bytes(entry.command)), (entry.index, entry.term)
            if isinstance(roster, Roster) and key not in self._logged:
                self._check_new(name, raft, roster, entry.term)
                self._logged[key] = roster
        return self._last(raft, raft.log.last_index)

    def check_voters(self, name: str, raft: Raft, roster: Roster) -> None:
        """Check that a replica's voters are those of the latest configuration in its
        log.
        """
        # Until it receives a configuration, a new file uses all members ever admitted.
        if roster.index or raft.leads:
            self._tally.require(
                "R9 the voters are those of the last roster in the log",
                set(raft.voters) == voters_of(roster),
                name,
                " goes by ",
                raft.voters,
                ", not by ",
                roster,
            )

    def _last(self, raft: Raft, through: int) -> Roster:
        for index, term in sorted(self._logged, reverse=True):
            found = raft.log.term(index)
            if index < raft.log.base_index:
                found = self._truth.committed[index][0]
            if index <= through and found == term:
                return self._logged[index, term]
        return self._first

    def _check_new(self, name: str, raft: Raft, roster: Roster, term: int) -> None:
        before = self._last(raft, roster.index - 1)
        told = name, " has ", roster, " behind ", before
        self._tally.reached["a roster was appended"] += 1
        self._tally.require(
            "R9 rosters differ by one voter at most",
            len(voters_of(before) ^ voters_of(roster)) <= 1,
            *told,
        )
        given = map(self._truth.group.name_at, range(before.places, roster.places))
        self._tally.require(
            "R9 no name is given twice",
            roster.places >= before.places
            and roster.members.keys() - before.members.keys() == set(given),
            *told,
        )
        if raft.leads and raft.term == term:
            self._tally.require(
                "R9 a roster follows a committed one, and a commit of its term",
                before.index <= raft.commit_index
                and raft.log.term(raft.commit_index) == term,
                *told,
            )
