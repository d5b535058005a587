"""Adds and removes replicas by sending requests to their group's leader."""

from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import one_line
from cartnet.config.configuration import Configuration
from cartnet.config.placement import ProcessPlan
from cartnet.replication.client.interfaces import GroupCalls
from cartnet.replication.cluster.address import (
    is_loopback,
    normalise_address,
    split,
)
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView
from cartnet.replication.cluster.topology import Group, slot_of
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.calls import ADD_REPLICA, MEMBERS, REMOVE_REPLICA
from cartnet.shop.api.sender import send
from cartnet.shop.pictures.replicated_store import ReplicatedStore

_REPEATS_AFTER_TIMEOUT: Final = 4


class MembershipChange(msgspec.Struct, frozen=True):
    """The result of a membership change, with the new line for the configuration.

    :ivar already: whether the replica to be added was already a member.
    """

    name: str
    section: str
    replicas: str
    already: bool = False


class MembershipAdmin:
    """Checks membership changes against the configuration, then requests them.

    The group's leader does the remaining checks. Adding and removing are both safe to
    retry when their outcome is unknown.

    :param groups: a client for each group, by group name.
    :param pictures: the picture store. A replica is not removed while it has the only
        copy of a picture.
    """

    def __init__(
        self,
        plan: ProcessPlan,
        membership: MembershipView,
        groups: Mapping[str, GroupCalls],
        pictures: ReplicatedStore | None = None,
    ) -> None:
        self._pictures = pictures
        self._plan = plan
        self._membership = membership
        self._groups = groups

    async def add(self, group: str, address: str) -> MembershipChange:
        """Add the replica at ``address`` as a learner. It votes once it has caught up.

        :raises ApiError: ``bad_request`` for a malformed address, ``conflict`` if the
            address cannot be used, or the leader's error.
        """
        self._require_changeable()
        require_usable_address(self._plan.configuration, address)
        await self._call_leader(group, MEMBERS())
        name = self._name_for(group, address)
        if already := name in self._membership.topology.names:
            address = self._membership.topology.member(name).address
        await self._call_leader(group, ADD_REPLICA(name=name, address=address))
        return self._describe_change(group, name, already=already)

    async def remove(self, name: str) -> MembershipChange:
        """Permanently remove a replica from its group.

        :raises ApiError: ``not_found`` for an unknown replica, ``conflict`` if pictures
            would be lost, or the leader's error.
        """
        self._require_changeable()
        for group in self._membership.topology.groups:
            if group.is_replica_name(name):
                if group.kind == "inventory":
                    await self._require_pictures_copied(name)
                await self._call_leader(group.name, REMOVE_REPLICA(name=name))
                return self._describe_change(group.name, name)
        raise ApiError("not_found", f"no replica is called {one_line(name)}")

    async def _require_pictures_copied(self, name: str) -> None:
        if self._pictures is not None and await self._pictures.holds_last_copy(name):
            raise ApiError(
                "conflict",
                f"{name} has pictures that no other replica has copied yet: try "
                "again later",
            )

    def _require_changeable(self) -> None:
        if self._plan.configuration.engine is not None:
            raise ApiError(
                "conflict",
                "on PostgreSQL, the balancers do not form a group: edit "
                "[balancer] replicas in the configuration, then start or stop "
                "those balancers",
            )
        if self._plan.overridden_group is not None:
            raise ApiError(
                "conflict",
                "members cannot be changed with --port and --peers: start the "
                "replicas with --replica and a configuration that lists their "
                "addresses in lexical order",
            )

    def _name_for(self, group_name: str, address: str) -> str:
        """Return the name of the member at ``address``, or the next unused name."""
        membership, source = self._membership, self._plan.configuration.source
        group = membership.topology.group(group_name)
        next_name = group.name_at(group.slot_count)
        for name in membership.combined.names:
            listed_address = membership.combined.member(name).address
            is_same = normalise_address(*split(listed_address)) == normalise_address(
                *split(address)
            )
            if name == next_name and not is_same:
                raise ApiError(
                    "conflict",
                    f"the next new replica will be named {next_name}, and "
                    f"{source} listed it at {listed_address} when this process "
                    "started: add that address first, or correct the file and "
                    "restart",
                )
            if is_same and not membership.is_removed(name):
                if name not in (*group.names, next_name):
                    raise ApiError(
                        "conflict", f"{address} is already the address of {name}"
                    )
                return name
        return next_name

    async def _call_leader(self, group: str, call: BoundCall[MembershipReport]) -> None:
        report = await _call_patiently(self._groups[group], call)
        self._membership.update(group, report)

    def _describe_change(
        self, group_name: str, name: str, *, already: bool = False
    ) -> MembershipChange:
        group = self._membership.topology.group(group_name)
        return MembershipChange(name, group.section, group.replicas_setting, already)


async def _call_patiently(
    group: GroupCalls, call: BoundCall[MembershipReport]
) -> MembershipReport:
    """Make an idempotent call, and repeat it a few times if its outcome is unknown.

    A group can be slow just after a change, when it needs a host that has only now
    started. The extra wait is acceptable, because the caller is an operator and not a
    customer.
    """
    timeout: ApiError | None = None
    for _ in range(1 + _REPEATS_AFTER_TIMEOUT):
        try:
            return await send(group.call, call, resend=True)
        except ApiError as error:
            if error.code == "timeout":
                timeout = error
            elif timeout is None or error.code != "unavailable":
                raise
    assert timeout is not None
    raise timeout


def require_usable_address(configuration: Configuration, address: str) -> None:
    """Check that the configuration allows a new replica at ``address``.

    :raises ApiError: ``bad_request`` if the address is malformed, or ``conflict`` if
        the configuration does not allow it.
    """
    try:
        host, port = split(address)
    except ValueError as error:
        raise ApiError("bad_request", one_line(str(error))) from None
    if not is_loopback(host) and not configuration.secret:
        raise ApiError(
            "conflict",
            f"other machines can reach {address}: set [cluster] secret on "
            "every host first",
        )
    for section, text in (
        ("console", configuration.console_listen),
        ("admin", configuration.admin_listen),
    ):
        if text is not None and parse_endpoint(text).occupies(host, port):
            raise ApiError(
                "conflict",
                f"{address} is already used by the setting [{section}] listen",
            )


def warn_on_member_mismatch(
    membership: MembershipView, source: str, warn: Callable[[str], None]
) -> None:
    """Warn if the configuration file and the Raft log disagree on a group's members.

    ``source`` is the file's name. Each group is compared once, when its members first
    become known. A mismatch does not prevent a start, because the log may come from a
    replica that was down while the members changed.
    """
    unchecked = list(membership.configured.groups)

    def on_members_changed() -> None:
        for group in list(unchecked):
            if (members := membership.latest_report(group.name)) is not None:
                unchecked.remove(group)
                for difference in _differences(group, members):
                    warn(f"{source}: [{group.section}] replicas {difference}")

    membership.watch(on_members_changed)


def _differences(configured: Group, members: MembershipReport) -> Iterator[str]:
    for member in configured.members:
        if slot_of(member.name) >= members.places:
            yield (
                f"lists {member.name}, which is not a known member: it cannot "
                f"vote until you run cartnet ctl add-replica {configured.name} "
                f"{member.address}"
            )
        elif member.name not in members.members:
            yield f"lists {member.name}, which was removed: write - in its place"
    for name in members.members:
        if name not in configured.names:
            yield (
                f"lacks {name}, which is a member: add its address, or run"
                f" cartnet ctl remove-replica {name}"
            )
