"""Checks each replica's voters against the configurations in its log (invariant R9).

For the manual:

:invariant R9: A committed entry is synced to a majority of the group's registered
    database files; a lost or replaced file does not count. The log's last membership
    configuration determines the majorities for commits and elections. Successive
    configurations differ by at most one voter, and never reuse a replica's name. A
    leader appends a configuration only after the previous one and an entry of its own
    term are committed.
"""

import sys

from cartnet.replication.raft.messages import ClusterConfiguration, decode_group_command
from cartnet.replication.raft.raft import Raft
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.findings import Tally


def voters_of(configuration: ClusterConfiguration) -> set[str]:
    return configuration.members.keys() - configuration.learners


class MembershipChecker:
    """Checks the cluster configurations in one group's logs."""

    def __init__(self, committed_log: CommittedLog, tally: Tally) -> None:
        self._committed_log = committed_log
        self._tally = tally
        names = committed_log.group.names
        self._first = ClusterConfiguration(dict.fromkeys(names, ""), (), len(names), 0)
        # Every configuration ever seen in a log, by index and term.
        self._logged: dict[tuple[int, int], ClusterConfiguration] = {}

    def check_log(
        self, name: str, raft: Raft, checked_index: int
    ) -> ClusterConfiguration:
        """Check the entries after ``checked_index``; return the latest configuration.

        :raises GuaranteeViolation: the log contains an illegal configuration change.
        """
        first = max(checked_index + 1, raft.log.cached_from)
        for entry in raft.log.slice(first, raft.log.last_index, sys.maxsize) or ():
            configuration, key = (
                decode_group_command(bytes(entry.command)),
                (entry.index, entry.term),
            )
            if (
                isinstance(configuration, ClusterConfiguration)
                and key not in self._logged
            ):
                self._check_new(name, raft, configuration, entry.term)
                self._logged[key] = configuration
        return self._last(raft, raft.log.last_index)

    def check_voters(
        self, name: str, raft: Raft, configuration: ClusterConfiguration
    ) -> None:
        """Check that a replica's voters are those of the latest configuration in its
        log.
        """
        # A replica with a new database file has no configuration at first. Until it
        # receives one, it treats every member ever admitted as a voter.
        if configuration.index or raft.is_leader:
            self._tally.require(
                "R9 the voters are those of the latest configuration in the log",
                set(raft.voters) == voters_of(configuration),
                name,
                " uses the voters ",
                raft.voters,
                ", not those of ",
                configuration,
            )

    def _last(self, raft: Raft, through: int) -> ClusterConfiguration:
        for index, term in sorted(self._logged, reverse=True):
            found = raft.log.term(index)
            if index < raft.log.base_index:
                found = self._committed_log.committed[index][0]
            if index <= through and found == term:
                return self._logged[index, term]
        return self._first

    def _check_new(
        self, name: str, raft: Raft, configuration: ClusterConfiguration, term: int
    ) -> None:
        before = self._last(raft, configuration.index - 1)
        details = name, " has ", configuration, " after ", before
        self._tally.reached["a configuration change was appended"] += 1
        self._tally.require(
            "R9 consecutive configurations differ by at most one voter",
            len(voters_of(before) ^ voters_of(configuration)) <= 1,
            *details,
        )
        new_names = map(
            self._committed_log.group.name_at,
            range(before.places, configuration.places),
        )
        self._tally.require(
            "R9 no replica name is reused",
            configuration.places >= before.places
            and configuration.members.keys() - before.members.keys() == set(new_names),
            *details,
        )
        if raft.is_leader and raft.term == term:
            self._tally.require(
                "R9 a configuration change waits for the previous one and for "
                "a commit in its term",
                before.index <= raft.commit_index
                and raft.log.term(raft.commit_index) == term,
                *details,
            )
