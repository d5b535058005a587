"""Injects faults into one replica at a time, using admin commands, and undoes them."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Any, Final, Literal, Protocol

import msgspec
from twisted.internet.task import deferLater

from cartnet.base.environment import Environment
from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.config.configuration import Configuration
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Group
from cartnet.verification.live.observations import InjectedFault, Observations
from cartnet.verification.offline.files import CannotCheck

MEMBERS_MIN: Final = 3
"""The smallest group to inject faults into. Smaller ones need every replica to work."""

CALM_SECONDS: Final = (1.0, 3.0)
FAULT_SECONDS: Final = (0.5, 4.0)

UNDO_SECONDS_MAX: Final = 30.0
UNDO_PAUSE_SECONDS: Final = 0.5
RESPONSE_SECONDS_MAX: Final = 1.0
POLL_SECONDS: Final = 0.1


class SupervisorClient(Protocol):
    """A client that can call the process of any replica in a group."""

    async def call_member(
        self, name: str, call: str, args: dict[str, Any], /, *, timeout: float
    ) -> msgspec.Raw: ...


@dataclass(frozen=True)
class FaultKind:
    """A kind of fault, given as the admin commands that start and end it."""

    begin: str
    end: str | None


KINDS: Final = (
    FaultKind("kill", "start"),
    FaultKind("pause", "resume"),
    FaultKind("isolate", "heal"),
    FaultKind("transfer", None),
)
RESTART: Final = FaultKind("restart", None)
"""The fault used instead of a kill when a replica is alone in its process. Once killed,
such a replica could not be started again by an admin command.
"""


type UndoResult = Literal["done", "needless", "failed"]
"""The result of undoing a fault. ``needless`` means that the fault was not active."""


class Chaos:
    """Injects random faults into a running cluster until it is stopped."""

    def __init__(
        self,
        configuration: Configuration,
        environment: Environment,
        random: Random,
        clients: Mapping[str, SupervisorClient],
        leader: Callable[[str], str | None],
        observations: Observations,
    ) -> None:
        """:param clients: for each group, a client that may send admin commands.
        :param leader: returns the last known leader of a group.
        :raises CannotCheck: the configuration does not allow faults.
        """
        if not configuration.chaos or configuration.admin_listen is None:
            raise CannotCheck(
                "--chaos pauses, isolates and kills replicas. To allow that, set "
                f"[admin] chaos = yes and [admin] listen in {configuration.source}"
            )
        self._configuration = configuration
        self._environment = environment
        self._random = random
        self._clients = clients
        self._leader = leader
        self._observations = observations
        self._stopping = False
        self._deck: list[FaultKind] = []
        self._groups = [
            group
            for group in configuration.topology.groups
            if len(group.members) >= MEMBERS_MIN
        ]
        if not self._groups:
            raise CannotCheck(
                f"--chaos needs a group of {MEMBERS_MIN} or more replicas"
            )

    async def check_admin_line(self) -> None:
        """Check that the cluster's admin port is reachable and accepts fault commands.

        :raises CannotCheck: the port is unreachable, or fault injection is disabled.
        """
        try:
            await self._command("heal")
        except (ToolError, ApiError) as error:
            if isinstance(error, ApiError) and error.code == "forbidden":
                raise CannotCheck(
                    "--chaos: the running cluster was started with faults switched off."
                    " To switch them on, put chaos = yes into [admin] in its"
                    " configuration file, and restart the cluster"
                ) from None
            raise CannotCheck(f"--chaos: {error}") from None

    def stop(self) -> None:
        """Undo the current fault and inject no more."""
        self._stopping = True

    async def run(self) -> None:
        """Inject faults until :meth:`stop` is called and the last fault is undone."""
        while not self._stopping:
            await self._pause(self._random.uniform(*CALM_SECONDS))
            if not self._stopping:
                await self._inject_random_fault()

    async def _inject_random_fault(self) -> None:
        group = self._random.choice(self._groups)
        leader = self._leader(group.name)
        victim = self._random.choice(group.names)
        if leader is not None and self._random.random() < 0.5:
            victim = leader
        if not self._deck:
            self._deck = self._random.sample(KINDS, len(KINDS))
        kind = self._deck.pop()
        if kind.begin == "kill" and not await self._shares_process(victim):
            kind = RESTART
        if kind.begin == "transfer":
            victim = self._random.choice([n for n in group.names if n != leader])
        await self._inject(kind, group, victim)

    async def _inject(self, kind: FaultKind, group: Group, victim: str) -> None:
        words = [kind.begin, victim]
        if kind.begin == "transfer":
            words.insert(1, group.name)
        now = self._environment.clock.seconds()
        fault = InjectedFault(kind.begin, victim, now, now)
        try:
            await self._command(*words)
        except ApiError as refused:
            if refused.code not in OUTCOME_UNKNOWN:
                return  # The replica is already the leader, or is not running.
            is_certain = False
        except ToolError:
            is_certain = False  # The command may or may not have been executed.
        else:
            is_certain = True
            self._record(fault)
        try:
            if kind.end is not None:
                await self._pause(self._random.uniform(*FAULT_SECONDS))
        finally:
            if kind.end is not None:
                undo_result = await self._undo(kind.end, victim)
                if undo_result == "failed":
                    self._observations.leftovers.append(
                        f"could not {kind.end} {victim} after the injected "
                        f"fault; do it yourself: cartnet ctl {kind.end} "
                        f"{victim}"
                    )
                if undo_result == "done" and not is_certain:
                    self._record(fault)
            fault.until = self._environment.clock.seconds()

    def _record(self, fault: InjectedFault) -> None:
        """Record a fault that is known to have happened."""
        self._observations.faults.append(fault)
        self._observations.findings.faults[fault.kind] += 1

    async def _undo(self, command: str, victim: str) -> UndoResult:
        """Retry the command that ends a fault until it succeeds or time runs out."""
        clock = self._environment.clock
        end = clock.seconds() + UNDO_SECONDS_MAX
        while clock.seconds() < end:
            try:
                await self._command(command, victim)
            except ApiError as refused:
                if refused.code == "conflict":
                    return "needless"  # The fault never started, or has already ended.
            except ToolError:
                pass
            else:
                return "done"
            await deferLater(clock, UNDO_PAUSE_SECONDS)
        return "failed"

    async def _shares_process(self, name: str) -> bool:
        """Return whether a replica shares its process with other replicas."""
        args = {"command": "status", "replica": name}
        topology = self._configuration.topology
        for other in topology.names:
            client = self._clients[topology.group_of(other).name]
            if other != name:
                with suppress(ApiError):
                    await client.call_member(
                        other, "supervise", args, timeout=RESPONSE_SECONDS_MAX
                    )
                    return True
        return False

    async def _pause(self, seconds: float) -> None:
        clock = self._environment.clock
        end = clock.seconds() + seconds
        while not self._stopping and clock.seconds() < end:
            await deferLater(clock, POLL_SECONDS)

    async def _command(self, *words: str) -> None:
        """Run one admin command.

        :raises ApiError: the cluster rejected the command.
        :raises ToolError: there was no response.
        """
        run: Callable[..., Any] = ctl.run
        reply, done = await self._environment.in_thread(
            run, self._configuration, ["json", *words], None
        )
        if not done:
            raise _parse_error(reply)


def _parse_error(reply: str) -> Exception:
    try:
        error: Any = msgspec.json.decode(reply)["error"]
        return ApiError(error["code"], error["message"])
    except msgspec.MsgspecError, KeyError, TypeError:
        return ToolError(reply.strip())
