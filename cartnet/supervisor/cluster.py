"""Inspects and controls any replica of the cluster, whichever process runs it.

Replicas in this process are controlled directly. Replicas in other processes are
controlled with the ``supervise`` call, which any replica's port accepts on behalf of
all replicas in the same process.
"""

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, cast

import msgspec
from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater
from twisted.python.failure import Failure

from cartnet.base.environment import Network
from cartnet.base.errors import ApiError
from cartnet.base.limits import SLOW_HOST_SECONDS_MAX, SUPERVISE_REPLY_SECONDS
from cartnet.replication.client.interfaces import GroupCalls
from cartnet.replication.client.survey import (
    NoAnswer,
    has_answer_or_none_is_slow,
    none_is_slow,
    probe_port,
    survey,
)
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView
from cartnet.replication.cluster.topology import Group, Topology, describe_group
from cartnet.replication.replica.fault_gate import Fault, require_chaos
from cartnet.replication.replica.status import Status, not_alive
from cartnet.replication.rpc.arguments import CheckoutReport
from cartnet.shop.api.calls import SUPERVISE
from cartnet.shop.api.sender import send_raw
from cartnet.supervisor.checkout_reports import ReportReply
from cartnet.supervisor.interfaces import Supervisor
from cartnet.supervisor.membership_admin import MembershipAdmin, MembershipChange
from cartnet.supervisor.shard_admin import ShardAdmin
from cartnet.supervisor.upgrade_admin import UpgradeAdmin

STATUS_SECONDS_MAX: Final = 0.5
"""The timeout of the first request for the status of a replica in another process."""

_SLOW_STATUS_SECONDS_MAX: Final = 3.0

_REPORT_SECONDS_MAX: Final = 2.0

SUPERVISE_SECONDS_MAX: Final = 10.0
"""The timeout of a supervision request to another process."""

TRANSFER_SECONDS_MAX: Final = 3.0
"""A leadership transfer is reported as failed if it has not completed within this time.
"""

TRANSFER_POLL_SECONDS: Final = 0.05
"""The interval between checks of whether a leadership transfer has completed."""

_Replies = Mapping[str, Status | NoAnswer]


class _Lines(msgspec.Struct):
    lines: list[str]


class Cluster:
    """Reports the status of every replica, and runs admin actions such as ``kill``."""

    def __init__(
        self,
        clock: IReactorTime,
        network: Network,
        membership: MembershipView,
        membership_admin: MembershipAdmin,
        shards: ShardAdmin,
        upgrade: UpgradeAdmin,
        supervisor: Supervisor,
        groups: Mapping[str, GroupCalls],
        run_command: Callable[[str], str],
        supervise_clients: Mapping[str, GroupCalls] | None = None,
        *,
        chaos: bool = False,
    ) -> None:
        """Create the cluster view for the process that ``supervisor`` manages.

        :param groups: a client for each group, by group name.
        :param run_command: returns the shell command that runs a replica on its host.
        :param supervise_clients: a client for each group that is used only for
            ``supervise`` calls, which even a paused or isolated replica accepts.
            Defaults to ``groups``.
        """
        self._membership = membership
        self._membership_admin = membership_admin
        self.shards = shards
        self.upgrade = upgrade
        self._clock = clock
        self._network = network
        self._supervisor = supervisor
        self._groups = groups
        self._supervise_clients = (
            groups if supervise_clients is None else supervise_clients
        )
        self.chaos = chaos
        self._run_command = run_command

    @property
    def topology(self) -> Topology:
        """The groups and their currently known members."""
        return self._membership.topology

    @property
    def combined_topology(self) -> Topology:
        """The groups' members, plus replicas that only the configuration file lists.

        Those replicas are not members of their group, but they may be running.
        """
        return self._membership.combined

    def latest_report(self, group: str) -> MembershipReport | None:
        """Return a group's members according to its Raft log, or None if unknown."""
        return self._membership.latest_report(group)

    @property
    def local_names(self) -> Sequence[str]:
        """The names of this process's replicas."""
        return self._supervisor.names

    @property
    def inventory(self) -> GroupCalls:
        return self._groups[self.topology.inventory.name]

    def stop(self) -> None:
        """Permanently close the connections to other processes."""
        for group in self._groups.values():
            group.stop()
        if self._supervise_clients is not self._groups:
            for group in self._supervise_clients.values():
                group.stop()

    # --- Status ----------------------------------------------------------------------

    async def statuses(self, names: Iterable[str] | None = None) -> list[Status]:
        """Query the replicas ``names``, or all replicas, concurrently.

        Each query has a short timeout. If two replicas claim to lead a group, only the
        one with the higher term is reported as leader.
        """
        selected = self.combined_topology.names if names is None else names
        return await self._gather_statuses(selected, 0)

    async def wait_for_statuses(self, group: str | None = None) -> list[Status]:
        """Query a group's replicas, or all replicas, and wait for the slow ones."""
        topology = self.combined_topology
        names = topology.names if group is None else topology.group(group).names
        return await self._gather_statuses(names, SLOW_HOST_SECONDS_MAX)

    async def _gather_statuses(
        self,
        names: Iterable[str],
        seconds: float,
        is_settled: Callable[[_Replies], bool] = none_is_slow,
    ) -> list[Status]:
        # Keep the topology now, because a replica may be removed during the wait.
        topology = self.combined_topology
        replies = await self._survey(names, self._status, seconds, is_settled)
        statuses = [_as_status(topology, *each) for each in replies.items()]
        return demote_stale_leaders(
            [
                msgspec.structs.replace(status, removed=True)
                if self._membership.is_removed(status.name)
                else status
                for status in statuses
            ]
        )

    async def _survey(
        self,
        names: Iterable[str],
        ask: Callable[[str, float], Awaitable[Status]],
        seconds: float,
        is_settled: Callable[[_Replies], bool] = none_is_slow,
    ) -> _Replies:
        addresses = [(name, self._membership.address_of(name)) for name in names]
        deadline = self._clock.seconds() + seconds
        asked: set[str] = set()

        def ask_once(name: str) -> Awaitable[Status]:
            """Allow later attempts more time, since every reply may be late."""
            left = deadline - self._clock.seconds() if name in asked else 0
            asked.add(name)
            return ask(
                name, max(STATUS_SECONDS_MAX, min(left, _SLOW_STATUS_SECONDS_MAX))
            )

        return await survey(
            self._network, self._clock, lambda: addresses, ask_once, seconds, is_settled
        )

    async def group_statuses(self, group: str) -> list[Status]:
        """Return the status of each replica of a group.

        :raises ApiError: ``not_found`` if there is no such group.
        """
        return await self.statuses(
            self.combined_topology.group(self._group(group).name).names
        )

    async def leader(self, group: str) -> str | None:
        """Return the name of a group's leader, or None if it has no leader.

        :raises ApiError: ``not_found`` if there is no such group.
        """
        return _leader_of(await self._find_leader(group))

    async def _find_leader(self, group: str, *awaited: str) -> list[Status]:
        """Return a group's statuses, waiting only for a slow leader and ``awaited``."""

        def is_settled(replies: _Replies) -> bool:
            answers = [each for each in replies.values() if isinstance(each, Status)]
            waited_for = awaited if _leader_of(answers) else replies
            return none_is_slow({name: replies[name] for name in waited_for})

        names = self.combined_topology.group(self._group(group).name).names
        return await self._gather_statuses(names, SLOW_HOST_SECONDS_MAX, is_settled)

    async def _status(self, name: str, timeout: float) -> Status:
        if name in self.local_names:
            local_status = self._supervisor.status(name)
            if local_status is not None:
                return local_status
        return await self._status_of(name, name, timeout)

    async def _probe_status(self, name: str) -> Status:
        """Query a replica on its own port, or report it as dead or unreachable."""
        topology, ask = self.combined_topology, partial(self._status_of, name)
        replies = await self._survey([name], ask, 0)
        return _as_status(topology, name, replies[name])

    async def _try_status(self, name: str) -> Status | None:
        """Query a replica on its own port, and return None if it never answers."""
        ask = partial(self._status_of, name)
        reply = (await self._survey([name], ask, SLOW_HOST_SECONDS_MAX))[name]
        return reply if isinstance(reply, Status) else None

    async def _status_of(self, name: str, via: str, timeout: float) -> Status:
        """Request the status of replica ``name`` from another replica, ``via``."""
        response = await self._supervise(via, "status", name, timeout)
        try:
            return msgspec.json.decode(response, type=Status)
        except msgspec.MsgspecError:
            raise ApiError("timeout", f"{via} sent an invalid status") from None

    async def log_lines(self, name: str, lines: int) -> list[str]:
        """Read the last lines of a replica's log, through the process that runs it.

        :raises ApiError: ``not_found`` for an unknown replica, or ``unavailable`` if
            its process does not respond.
        """
        self._require_replica(name)
        if name in self.local_names:
            return await self._supervisor.log_lines(name, lines)
        is_alive = await self._try_status(name) is not None
        via = (
            name if is_alive else await self._find_sibling(name, SLOW_HOST_SECONDS_MAX)
        )
        if via is None:
            raise ApiError(
                "unavailable",
                f"cannot read the log of {name}: the process that runs this "
                "replica does not respond",
            )
        response = await self._supervise(
            via, "log", name, SUPERVISE_SECONDS_MAX, {"lines": lines}
        )
        return msgspec.json.decode(response, type=_Lines).lines

    async def report_checkouts(self, report: CheckoutReport) -> ReportReply | None:
        """Send a report to the first balancer that accepts it, or else return None."""
        for name in sorted(self.topology.balancers.names):
            with suppress(ApiError):
                reply = await self._supervise(
                    name, "report", name, _REPORT_SECONDS_MAX, {"checkouts": report}
                )
                return msgspec.json.decode(reply, type=ReportReply)
        return None

    # --- Killing, starting and membership --------------------------------------------

    async def control(self, verb: str, name: str) -> None:
        """Run one of the admin commands in ``REPLICA_CONTROLS`` on a replica.

        Raises the same errors as the method that implements the command.
        """
        methods = {"kill": self.kill, "start": self.start, "restart": self.restart}
        if verb in methods:
            await methods[verb](name)
        else:
            await self.inject(cast("Fault", verb), name)

    async def kill(self, name: str) -> None:
        """Kill a replica, as if it had crashed.

        :raises ApiError: ``not_found`` for an unknown replica, ``conflict`` if it is
            already dead, or ``unavailable`` if its process does not respond.
        """
        self._require_replica(name)
        if name in self.local_names:
            await self._supervisor.kill(name)
        elif via := await self._find_sibling(name):
            await self._supervise(via, "kill", name, SUPERVISE_SECONDS_MAX)
        else:
            await self._send_deferred_command("kill", name)
            await self._wait_for_state(name, alive=False)

    async def start(self, name: str) -> None:
        """Start a dead replica.

        :raises ApiError: ``not_found`` for an unknown replica, ``conflict`` if it is
            alive, or ``unavailable`` if it fails to start or no running process hosts
            it.
        """
        self._require_replica(name)
        if name in self.local_names and self._supervisor.status(name) is not None:
            await self._supervisor.start(name)
        elif via := await self._find_sibling(name, SLOW_HOST_SECONDS_MAX):
            await self._supervise(via, "start", name, SUPERVISE_SECONDS_MAX)
        elif (response := await self._try_status(name)) is None:
            raise self._no_host_error(name)
        elif response.waits is None:
            raise ApiError("conflict", f"{name} is already running")
        else:
            await self._send_deferred_command("start", name)
            await self._wait_for_state(name, alive=True)

    async def restart(self, name: str) -> None:
        """Kill a replica if it is alive, then start it.

        Raises the same errors as :meth:`kill` and :meth:`start`.
        """
        self._require_replica(name)
        if name in self.local_names:
            await self._supervisor.restart(name)
        elif via := await self._find_sibling(name):
            await self._supervise(via, "restart", name, SUPERVISE_SECONDS_MAX)
        elif (
            status := await self._probe_status(name)
        ).state == "dead" and status.waits is None:
            await self.start(name)  # This also waits for a slow process that hosts it.
        else:
            await self._send_deferred_command("restart", name)
            await self._wait_for_state(name, alive=True)

    async def add_replica(self, group: str, address: str) -> MembershipChange:
        """Add a replica to a group. See :meth:`MembershipAdmin.add`.

        :raises ApiError: ``not_found`` if there is no such group.
        """
        return await self._membership_admin.add(self._group(group).name, address)

    async def remove_replica(self, name: str) -> MembershipChange:
        """Remove a replica from its group. See :meth:`MembershipAdmin.remove`."""
        return await self._membership_admin.remove(name)

    # --- Before this process stops ---------------------------------------------------

    async def drain(self, name: str) -> bool:
        """Have a replica reject new clients, and return whether it has served the rest.

        :raises ApiError: if the replica does not respond.
        """
        reply = await self._supervise(name, "drain", name, STATUS_SECONDS_MAX)
        return msgspec.json.decode(reply, type=dict[str, bool])["drained"]

    async def request_upload(self, leader: str) -> float:
        """Have the inventory's leader upload the latest changes to the bucket at once.

        :return: the time of the request, by that leader's wall clock.
        :raises ApiError: if it does not respond.
        """
        reply = await self._supervise(leader, "upload", leader, STATUS_SECONDS_MAX)
        return msgspec.json.decode(reply, type=dict[str, float])["time"]

    # --- Fault injection and leadership transfer -------------------------------------

    async def inject(self, fault: Fault, name: str) -> None:
        """Pause, resume, isolate or heal a replica, wherever it runs.

        :raises ApiError: ``not_found`` for an unknown replica, ``forbidden`` if fault
            injection is disabled, ``conflict`` if the replica is dead or already in
            that state, or ``unavailable`` if its process does not respond.
        """
        self._require_replica(name)
        require_chaos(self.chaos, fault)
        if name not in self.local_names or not self._supervisor.inject(fault, name):
            await self._send_to_replica(fault, name)

    async def heal_all(self) -> list[str]:
        """Reconnect all replicas that fault injection isolated, and return their names.

        :raises ApiError: ``forbidden`` if fault injection is disabled.
        """
        require_chaos(self.chaos, "heal")
        names = self.combined_topology.names
        healed = await DeferredList(
            [Deferred.fromCoroutine(self.inject("heal", name)) for name in names],
            consumeErrors=True,
        )
        # Errors are expected from replicas that are dead, unreachable or not isolated.
        outcomes: list[tuple[bool, Any]] = list(healed)
        for _, outcome in outcomes:
            if isinstance(outcome, Failure) and not outcome.check(ApiError):
                outcome.raiseException()
        return [
            name
            for name, (succeeded, _) in zip(names, outcomes, strict=True)
            if succeeded
        ]

    async def transfer(self, group_name: str, target: str) -> None:
        """Transfer a group's leadership to ``target`` gracefully.

        :raises ApiError: ``not_found`` for an unknown name, ``bad_request`` if
            ``target`` is not a member, ``conflict`` if it already leads or is not
            alive, ``unavailable`` if the group has no leader, or ``timeout`` if it does
            not take over in time.
        """
        group = self._group(group_name)
        self._require_replica(target)
        subject = describe_group(group_name)
        if target not in group.names:
            members = ", ".join(group.names)
            raise ApiError(
                "bad_request",
                f"{target} is not a member of {subject}; its members are {members}",
            )
        statuses = {
            each.name: each for each in await self._find_leader(group_name, target)
        }
        if statuses[target].state != "alive":
            raise ApiError("conflict", f"{target} is {statuses[target].state}")
        leader = _leader_of(statuses.values())
        if leader is None:
            raise ApiError("unavailable", f"{subject} has no leader at the moment")
        if leader == target:
            raise ApiError("conflict", f"{target} leads {subject} already")
        if leader not in self.local_names or not self._supervisor.transfer(
            leader, target
        ):
            await self._send_to_replica("transfer", leader, {"target": target})
        await self._wait_for_leader(group_name, target)

    async def _wait_for_leader(self, group: str, target: str) -> None:
        deadline = self._clock.seconds() + TRANSFER_SECONDS_MAX
        while (leader := await self.leader(group)) != target:
            if self._clock.seconds() > deadline:
                now = (
                    f"{leader} leads" if leader else "there is no leader at the moment"
                )
                raise ApiError("timeout", f"{target} did not take over in time; {now}")
            await deferLater(self._clock, TRANSFER_POLL_SECONDS)

    async def _send_to_replica(
        self, command: str, name: str, extra_arguments: dict[str, Any] | None = None
    ) -> None:
        """Send a ``supervise`` command for a replica to that replica's own port."""
        if await self._try_status(name) is None:
            raise await self._no_response_error(name, "dead")
        await self._supervise(
            name, command, name, SUPERVISE_SECONDS_MAX, extra_arguments
        )

    async def _find_sibling(self, name: str, seconds: float = 0) -> str | None:
        """Find another live replica in the same process as ``name``, or return None.

        :param seconds: how long to wait for slow processes.
        """
        others = [
            other
            for other in self.combined_topology.names
            if other != name and other not in self.local_names
        ]
        # The configuration does not say which process runs which replica, so try all.
        ask = partial(self._status_of, name)
        replies = await self._survey(others, ask, seconds, has_answer_or_none_is_slow)
        return next((via for via in others if isinstance(replies[via], Status)), None)

    async def _send_deferred_command(self, command: str, name: str) -> None:
        if await self._try_status(name) is None:
            raise await self._no_response_error(name, "dead already")
        await self._supervise(name, command, name, SUPERVISE_SECONDS_MAX)
        # The replica replies before it acts, so give it time to act.
        await deferLater(self._clock, 2 * SUPERVISE_REPLY_SECONDS)

    async def _no_response_error(self, name: str, dead: str) -> ApiError:
        """Return the error for a replica that does not respond: dead or unreachable."""
        address = self._membership.address_of(name)
        if await probe_port(self._network, self._clock, address) is NoAnswer.ABSENT:
            return ApiError("conflict", f"{name} is {dead}")
        return ApiError("unavailable", f"{name} at {address} does not answer")

    async def _wait_for_state(self, name: str, *, alive: bool) -> None:
        """Wait until a replica is alive (or not alive), or raise ``timeout``."""
        deadline = self._clock.seconds() + SUPERVISE_SECONDS_MAX
        while ((await self._probe_status(name)).state == "alive") is not alive:
            if self._clock.seconds() > deadline:
                word = "did not start in time" if alive else "did not stop in time"
                raise ApiError("timeout", f"{name} {word}")
            await deferLater(self._clock, SUPERVISE_REPLY_SECONDS)

    # --- Remote calls and lookups ----------------------------------------------------

    async def _supervise(
        self,
        via: str,
        command: str,
        name: str,
        seconds: float,
        extra_arguments: dict[str, Any] | None = None,
    ) -> msgspec.Raw:
        self._require_replica(via)
        group = self._supervise_clients[self.combined_topology.group_of(via).name]
        call = SUPERVISE(command=command, replica=name, **(extra_arguments or {}))
        request = Deferred.fromCoroutine(
            send_raw(partial(group.call_member, via), call, timeout=seconds)
        )
        try:
            return await request.addTimeout(seconds, self._clock)
        except DeferredTimeoutError:
            raise ApiError("timeout", f"{via} does not answer") from None

    def _require_replica(self, name: str) -> None:
        if name not in self.combined_topology.names:
            raise ApiError("not_found", f"no replica is called {name}")

    def _group(self, name: str) -> Group:
        try:
            return self.topology.group(name)
        except KeyError:
            listed = ", ".join(group.name for group in self.topology.groups)
            raise ApiError(
                "not_found", f"no group is called {name}; there are {listed}"
            ) from None

    def _no_host_error(self, name: str) -> ApiError:
        address = self._membership.address_of(name)
        return ApiError(
            "unavailable",
            f"the process that runs {name} does not respond; to start it, run "
            f"this on the host of {address}: " + self._run_command(name),
        )


def _as_status(topology: Topology, name: str, reply: Status | NoAnswer) -> Status:
    if isinstance(reply, Status):
        return reply
    return not_alive(
        topology, name, "dead" if reply is NoAnswer.ABSENT else "unreachable"
    )


def _leader_of(statuses: Iterable[Status]) -> str | None:
    return next((each.name for each in statuses if each.role == "leader"), None)


def demote_stale_leaders(statuses: list[Status]) -> list[Status]:
    """Clear the role of each leader that a leader with a higher term has replaced."""
    terms: dict[str, int] = {}
    for status in statuses:
        if status.role == "leader":
            terms[status.group] = max(status.term, terms.get(status.group, 0))
    return [
        msgspec.structs.replace(status, role="-")
        if status.role == "leader" and status.term < terms[status.group]
        else status
        for status in statuses
    ]
