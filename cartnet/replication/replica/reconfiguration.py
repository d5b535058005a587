"""Membership changes, which the leader makes one entry at a time.

See the Raft dissertation, ch. 4.

Adding a replica takes three log entries: one makes it a learner, one registers its
database file with the group (an "admission"), and one promotes it to a voter. An
operator requests the first entry, and the current leader appends the others
automatically. Removing a replica takes one entry. A member that has lost its database
also takes one entry, which registers its new database file.
"""

from collections import deque
from collections.abc import Callable, Collection, Iterable

from twisted.internet.defer import Deferred, succeed
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.limits import HELLO_MEMBERS_MAX
from cartnet.replication.cluster.address import normalise_address, split
from cartnet.replication.cluster.membership_view import MembershipReport
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import Admission, ClusterConfiguration
from cartnet.replication.raft.quorum import majority
from cartnet.replication.raft.raft import NO_OP
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver


class Reconfiguration:
    """Handles membership requests, and registers and promotes caught-up replicas."""

    def __init__(
        self,
        config: ReplicaConfig,
        driver: Driver,
        bootstrap: Bootstrap,
        address_of: Callable[[str], str],
        not_leader_error: Callable[[], ApiError],
        logger: Logger,
    ) -> None:
        self._config = config
        self._driver = driver
        self._raft = driver.raft
        self._bootstrap = bootstrap
        self._address_of = address_of
        self._not_leader_error = not_leader_error
        self._logger = logger
        self._published_index = 0
        self._recent_commits: deque[int] = deque(maxlen=config.ticks.heartbeat)
        # The log index that a learner must acknowledge, by (term, file id).
        self._required_acks: dict[tuple[int, str], int] = {}

    # --- requests -------------------------------------------------------------------

    @property
    def epoch(self) -> int:
        """The epoch of the group's last restore or recovery, or 0."""
        return self._bootstrap.epoch

    def members(self) -> MembershipReport:
        """Return the members according to this replica's applied log.

        :raises ApiError: ``unavailable`` until this replica's database is registered
            with the group, because its list of members may be out of date.
        """
        if not self._raft.admitted:
            raise ApiError(
                "unavailable",
                f"{self._raft.name} cannot list the members yet, because its "
                "database is not registered with the group",
            )
        membership = self._raft.applied_configuration
        return MembershipReport(
            members=self._with_addresses(membership.members),
            learners=membership.learners,
            places=membership.places,
            index=membership.index,
            epoch=self._bootstrap.epoch,
        )

    def add(self, name: str, address: str) -> Deferred[MembershipReport]:
        """Add a learner, and fire once the change is applied. Idempotent.

        :raises ApiError: the change was rejected and had no effect.
        """
        try:
            socket = normalise_address(*split(address))
        except ValueError as error:
            raise ApiError("bad_request", str(error)) from None
        membership = self._require_changeable()
        members = self._with_addresses(membership.members)
        if members.get(name) == address:
            return succeed(self.members())
        if membership.places >= HELLO_MEMBERS_MAX:
            raise ApiError(
                "conflict",
                f"the group has used all its {HELLO_MEMBERS_MAX} replica names",
            )
        if name != (next_name := self._config.group.name_at(membership.places)):
            raise ApiError(
                "conflict", f"the next replica must be named {next_name}, not {name}"
            )
        for other, other_address in members.items():
            if other_address and normalise_address(*split(other_address)) == socket:
                raise ApiError(
                    "conflict", f"{address} is already the address of {other}"
                )
        known = self._address_of(name)
        if name in self._config.group.names and known != address:
            raise ApiError(
                "conflict",
                f"{name} has a different address, {known}, in the "
                f"configuration of {self._raft.name}",
            )
        members[name] = address
        return self._change(
            members, (*membership.learners, name), membership.places + 1
        )

    def remove(self, name: str) -> Deferred[MembershipReport]:
        """Remove a member, and fire once the change is applied. Idempotent.

        :raises ApiError: the change was rejected and had no effect.
        """
        membership = self._require_changeable()
        if self._config.was_removed(name, membership):
            return succeed(self.members())
        if name not in membership.members:
            group = self._config.group.name
            raise ApiError("not_found", f"{name} is not a member of group {group}")
        remaining = [voter for voter in membership.voters if voter != name]
        if not remaining:
            raise ApiError(
                "conflict", f"cannot remove {name}: it is the last voter of its group"
            )
        unavailable = [voter for voter in remaining if not self._is_available(voter)]
        if len(remaining) - len(unavailable) < majority(len(remaining)):
            raise ApiError(
                "conflict",
                f"removing {name} would leave the group without a working "
                "majority: first bring back or remove "
                f"{' and '.join(unavailable)}",
            )
        members = self._with_addresses(_without(name, membership.members))
        return self._change(
            members, _without(name, membership.learners), membership.places
        )

    def _require_changeable(self) -> ClusterConfiguration:
        """Return the committed configuration, or raise if it cannot change now."""
        self._driver.check_undisputed()
        if not self._raft.is_leader:
            raise self._not_leader_error()
        if not self._raft.may_change:
            raise ApiError(
                "unavailable",
                "an election or another membership change is in progress; try "
                "again shortly",
            )
        return self._raft.configurations.latest

    def _with_addresses(self, names: Iterable[str]) -> dict[str, str]:
        return {name: self._address_of(name) for name in names}

    def _change(
        self, members: dict[str, str], learners: tuple[str, ...], places: int
    ) -> Deferred[MembershipReport]:
        for name, address in members.items():
            if not address:
                raise ApiError(
                    "conflict",
                    f"{name} is a member, but has no address in the "
                    f"configuration of {self._raft.name}: add the address "
                    f"there again, or remove {name} first",
                )
        membership = ClusterConfiguration(
            members, learners, places, self._raft.log.last_index + 1
        )
        return self._driver.propose_membership(membership).addCallback(
            lambda _: self.members()
        )

    # --- automatic steps ------------------------------------------------------------

    def publish(self) -> None:
        """Log a newly applied configuration, and update the process's view of it."""
        membership, view = self._raft.applied_configuration, self._config.membership
        if membership.index == self._published_index or not self._raft.admitted:
            return
        self._published_index = membership.index
        self._logger.info(
            "the voters are {voters}; learners: {learners}",
            voters=", ".join(membership.voters),
            learners=", ".join(membership.learners) or "none",
        )
        if view is not None:
            view.update(self._config.group.name, self.members())

    def tick(self) -> None:
        """On the leader, register or promote any member that has caught up."""
        raft = self._raft
        membership = raft.configurations.latest
        if not membership.learners:
            self._required_acks.clear()
        if not (raft.uncounted or membership.learners) or not raft.may_change:
            self._recent_commits.clear()
            return
        self._recent_commits.append(raft.commit_index)
        for name in _without(raft.name, membership.members):
            if not (raft.may_change and self._has_caught_up(name)):
                continue
            if (file_id := self._bootstrap.unadmitted_file(name)) is not None:
                self._admit(name, file_id)
            elif name in membership.learners and self._has_durable_admission(name):
                self._promote(name, membership)

    def _is_responsive(self, name: str) -> bool:
        role = self._raft.role
        assert isinstance(role, Leader)
        return name in self._raft.connected and role.is_active(name)

    def _is_available(self, name: str) -> bool:
        raft = self._raft
        return name == raft.name or (
            self._is_responsive(name) and name not in raft.uncounted
        )

    def _has_caught_up(self, name: str) -> bool:
        """Return whether a member's log reaches the commit index of a heartbeat ago.

        Requiring the newest entry would be too strict: under load, a member that is not
        needed for commits may always be slightly behind.
        """
        return (
            self._is_responsive(name)
            and self._raft.match_index(name) >= self._recent_commits[0]
        )

    def _admit(self, name: str, file_id: str) -> None:
        self._logger.info(
            "{name} has caught up: registering its new database file with the group",
            name=name,
        )
        self._driver.with_raft(
            lambda raft: raft.propose_change(Admission(name, file_id))
        )

    def _has_durable_admission(self, name: str) -> bool:
        """Return whether a learner has durably committed its own registration entry.

        If the learner were promoted before that, then after a power cut it would not
        know that it may vote, and its vote may be needed to elect a leader. If the
        registration is not durable yet, propose a no-op entry, because storing that
        entry also stores the commit index.
        """
        raft = self._raft
        if name in raft.uncounted:
            return False
        key = raft.term, self._bootstrap.founders[name]
        if key not in self._required_acks:
            self._required_acks[key] = raft.log.last_index + 1
            self._driver.with_raft(lambda raft: raft.propose([NO_OP]))
        return raft.match_index(name) >= self._required_acks[key]

    def _promote(self, name: str, membership: ClusterConfiguration) -> None:
        promoted = ClusterConfiguration(
            self._with_addresses(membership.members),
            _without(name, membership.learners),
            membership.places,
            self._raft.log.last_index + 1,
        )
        self._driver.with_raft(lambda raft: raft.propose_change(promoted))


def _without(name: str, names: Collection[str]) -> tuple[str, ...]:
    return tuple(each for each in names if each != name)
