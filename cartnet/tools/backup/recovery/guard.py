"""Keeps ``cartnet recover`` from overruling a majority that is still running."""

import importlib
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from functools import partial
from typing import Any, Final

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress
from cartnet.ops.replica_files import connect_read_only
from cartnet.replication.client.discovery import Discovery
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.survey import NoAnswer, survey
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView
from cartnet.replication.cluster.topology import describe_group
from cartnet.replication.raft.quorum import majority
from cartnet.replication.replica.status import Status
from cartnet.replication.storage import owner
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.recovery import latest_configuration
from cartnet.server import command_reactor
from cartnet.server.clients import group_clients
from cartnet.shop.api.calls import STATUS
from cartnet.shop.api.sender import send

type Replies = Mapping[str, Status | NoAnswer]

RECOVER_SURVEY_SECONDS_MAX: Final = 60
"""The time for which ``cartnet recover`` asks voters that could be a majority."""


def require_lost_majority(
    configuration: Configuration, group: str, progress: Progress, force: bool
) -> list[str]:
    """Ask the group's members whether they are running, and return a line on each.

    :param force: ask only once, and accept any answers.
    :raises ToolError: if the group has a leader, or a majority may be running.
    """
    membership = MembershipView(configuration.topology)
    seconds = 0 if force else RECOVER_SURVEY_SECONDS_MAX

    async def ask(reactor: Any) -> Replies:
        environment = command_reactor.client_environment(
            configuration, reactor, membership
        )
        clients = group_clients(
            configuration, environment, "recover", membership=membership
        )
        _read_members(configuration, group, membership)
        try:
            return await ask_members(environment, membership, clients[group], seconds)
        finally:
            clients.stop()

    progress(f"asking the members of {describe_group(group)}, for up to {seconds} s")
    replies = command_reactor.run_reactor(ask)
    progress("")
    lines = [
        f"{name} at {membership.address_of(name)} {_describe(reply)}."
        for name, reply in replies.items()
    ]
    voters = _voters(membership, group)
    if not force and (reason := find_objection(group, voters, replies)):
        raise ToolError("\n".join([*lines, reason]))
    if warning := find_warning(voters, replies):
        lines.append(warning)
    return lines


def _read_members(
    configuration: Configuration, group: str, membership: MembershipView
) -> None:
    """Learn the members from the surviving files, which may be newer than the ini."""
    dbapi = importlib.import_module(choose_library()[0])
    for name in configuration.topology.group(group).names:
        # A missing or damaged file is reported later, when the files are inspected.
        with (
            suppress(Exception),
            closing(connect_read_only(dbapi, configuration.data / f"{name}.db")) as db,
        ):
            found = latest_configuration(db.cursor())
            epoch = owner.epoch(owner.read(db.cursor()))
            report = MembershipReport(
                dict(found.members), found.learners, found.places, found.index, epoch
            )
            if found.voters:  # A new file lists none.
                membership.update(group, report)


async def ask_members(
    environment: Environment,
    membership: MembershipView,
    client: GroupClient,
    seconds: float,
) -> Replies:
    """Ask until it is certain whether a majority is running, or the time is up."""
    group, clock = client.group.name, environment.clock
    discovery = Discovery(membership, {group: client}, clock)

    def addresses() -> list[tuple[str, str]]:
        members = membership.combined.group(group).members
        return [(each.name, each.address) for each in members]

    async def ask(name: str) -> Status:
        status = await send(partial(client.call_member, name), STATUS.bind(None))
        await discovery.query_all()  # The replica may know of other voters.
        return status

    def is_settled(replies: Replies) -> bool:
        voters = _voters(membership, group)
        found = [replies.get(name, NoAnswer.UNREACHABLE) for name in voters]
        running = sum(isinstance(each, Status) and _may_vote(each) for each in found)
        possible = sum(_may_vote(e) or e is NoAnswer.UNREACHABLE for e in found)
        is_certain = not running < majority(len(voters)) <= possible
        return is_certain or _find_leader(replies) is not None

    return await survey(environment.network, clock, addresses, ask, seconds, is_settled)


def find_objection(group: str, voters: Sequence[str], replies: Replies) -> str | None:
    """Return why the replies forbid a recovery, or None if they allow one."""
    name = describe_group(group, "group ")
    if leader := _find_leader(replies):
        return (
            f"{name} needs no recovery, because it has a leader "
            f"({leader}): replace lost members with cartnet ctl add-replica "
            "and remove-replica"
        )
    running = [each for each in voters if _may_vote(replies.get(each, NoAnswer.ABSENT))]
    if len(running) >= majority(len(voters)):
        return (
            f"a majority of {name} may still be running ({', '.join(running)}), and "
            "a recovery would discard the writes that it has accepted. Wait for it, "
            "or stop it and collect its files. To recover anyway, from files that no "
            "process has open, use --force"
        )
    return None


def find_warning(voters: Sequence[str], replies: Replies) -> str | None:
    """Return a warning if a majority is running, or could be beyond a partition."""
    if leader := _find_leader(replies):
        return (
            f"Warning: the group is working, and {leader} leads it. A recovery "
            "discards all its writes that the recovered file lacks."
        )
    silent = [each for each in voters if replies.get(each) is NoAnswer.UNREACHABLE]
    running = sum(_may_vote(replies.get(each, NoAnswer.ABSENT)) for each in voters)
    if not silent or running + len(silent) < majority(len(voters)):
        return None
    return (
        f"Warning: this host may only be cut off from {', '.join(silent)}. If a "
        "majority is still running, a recovery discards the writes that it has "
        "accepted. Make sure that the silent hosts are switched off."
    )


def _voters(membership: MembershipView, group: str) -> Sequence[str]:
    """Return the voters, or the configured replicas if no voter's address is known."""
    known = membership.topology.group(group).voters
    return known or membership.configured.group(group).names


def _may_vote(reply: Status | NoAnswer) -> bool:
    if isinstance(reply, NoAnswer):
        return reply in (NoAnswer.SLOW, NoAnswer.REJECTING)
    # A replica that has lost its file is a learner.
    return reply.role != "learner" and reply.stopped is None


def _find_leader(replies: Replies) -> str | None:
    for name, reply in replies.items():
        if isinstance(reply, Status) and reply.role == "leader" and not reply.stopped:
            return name
    return None


def _describe(reply: Status | NoAnswer) -> str:
    if isinstance(reply, NoAnswer):
        return reply.value
    if reply.stopped is not None:
        return "answers that the group has stopped"
    role = reply.role if reply.state == "alive" else reply.state
    return f"answers: {role}, term {reply.term}, commit index {reply.commit}"
