"""Fake replicas, processes and ports for testing supervisors."""

from collections.abc import Callable
from typing import Any

import msgspec
from twisted.internet.defer import Deferred, succeed
from twisted.internet.error import ConnectionRefusedError as NothingListensError
from twisted.internet.interfaces import IStreamClientEndpoint, IStreamServerEndpoint
from twisted.internet.task import Clock
from twisted.internet.testing import StringTransport
from twisted.logger import Logger
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.config.placement import ProcessPlan
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.status import Lag, Status
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.in_process import InProcessSupervisor
from cartnet.supervisor.membership_admin import MembershipAdmin
from cartnet.supervisor.shard_admin import ShardAdmin


def topology() -> Topology:
    """Return a topology of two balancers, a shard of three and an inventory of one."""

    def addresses(first: int, count: int) -> tuple[str, ...]:
        return tuple(f"127.0.0.1:{first + at}" for at in range(count))

    return Topology(
        "demo",
        (
            group_of_addresses("lb", "balancer", addresses(8005, 2)),
            group_of_addresses("s1", "shard", addresses(5005, 3)),
            group_of_addresses("it", "inventory", addresses(7105, 1)),
        ),
    )


class FakeReplica:
    """A fake replica that records its lifecycle in the world's list of events."""

    def __init__(self, world: World, name: str) -> None:
        self.world = world
        self.name = name
        self.failed: Deferred[Any] = Deferred()
        self.restart_at_once = self.restart_later = False
        self.waits: str | None = None
        self.ended: Deferred[None] | None = None
        self.gate = FaultGate(name, world.clock, Logger())

    def _record(self, event: str) -> None:
        self.world.events.append(f"{self.name} {event}")

    def claim(self) -> None:
        self._record("claimed")
        if self.name in self.world.held:
            raise RuntimeError(f"the file of {self.name} is in use")

    def start(self) -> Deferred[None]:
        self._record("started")
        return self.world.starting.get(self.name, succeed(None))

    def list_refused_clients(self) -> tuple[()]:
        return ()

    def transfer(self, target: str) -> None:
        if self.name not in self.world.leaders:
            raise ApiError("not_leader", f"{self.name} does not lead")
        self._record(f"hands over to {target}")
        if target not in self.world.stubborn:
            self.world.leaders[target] = self.world.leaders.pop(self.name) + 1

    def crash(self) -> Deferred[None]:
        self._record("crashed")
        return self.world.ended(self.name)

    def drain(self) -> Deferred[None]:
        return self.world.draining.get(self.name) or succeed(None)

    def stop(self, *, hand_over: bool = True) -> Deferred[None]:
        self._record("stopped" if hand_over else "stopped with its group")
        return self.world.ended(self.name)

    def status(self) -> Status:
        group = self.world.topology.group_of(self.name)
        leads = self.name in self.world.leaders
        others = [name for name in group.names if name != self.name and leads]
        address = group.member(self.name).address
        if self.waits is not None:
            return Status(self.name, address, group.name, "dead", waits=self.waits)
        return Status(
            self.name,
            address,
            group.name,
            self.gate.state,
            role="leader" if leads else "follower",
            term=self.world.leaders.get(self.name, 3),
            commit=120,
            applied=118,
            first=1,
            last=121,
            digest="5e" * 32,
            digest_index=64,
            leader=group.names[0],
            peers=tuple(Lag(name, 119, 2) for name in others),
            uptime_seconds=90.4,
            writes=12,
            write_p50_ms=2.25 if leads else None,
            write_p99_ms=8.0 if leads else None,
            database_bytes=40960,
            connections=7,
            queue_depth=0,
            version=versions.NEWEST,
            speaks=versions.NEWEST,
        )


class World:
    """The state that a test's fake replicas share.

    :ivar held: replicas whose claim fails.
    :ivar leaders: the term of each replica that claims to lead.
    :ivar starting: Deferreds that the test fires to finish a replica's start.
    :ivar ending: Deferreds that the test fires to finish a replica's stop or crash.
    :ivar stubborn: replicas that ignore a leadership transfer.
    :ivar unmakeable: replicas whose construction fails.
    :ivar draining: Deferreds that the test fires to finish a replica's requests.
    """

    def __init__(self) -> None:
        self.clock = Clock()
        self.stubborn: set[str] = set()
        self.topology = topology()
        self.events: list[str] = []
        self.held: set[str] = set()
        self.unmakeable: set[str] = set()
        self.ending: dict[str, Deferred[None]] = {}
        self.starting: dict[str, Deferred[None]] = {}
        self.draining: dict[str, Deferred[None]] = {}
        self.leaders = {"lb0": 3, "s1r0": 3, "it0": 3}
        self.replicas: dict[str, FakeReplica] = {}

    def make(self, name: str) -> FakeReplica:
        if name in self.unmakeable:
            raise RuntimeError(f"{name} has no log")
        replica = self.replicas[name] = FakeReplica(self, name)
        return replica

    def read_log(self, name: str, lines: int) -> Deferred[list[str]]:
        return succeed([f"{name} says {line}" for line in range(10)][-lines:])

    def ended(self, name: str) -> Deferred[None]:
        return self.ending.get(name, succeed(None))


class Process:
    """A fake process with a real supervisor. ``emptied`` records ``on_empty`` calls."""

    def __init__(
        self, world: World, clock: Clock, *names: str, chaos: bool = True
    ) -> None:
        self.emptied: list[str | None] = []
        self.hangs = False
        self.supervisor = InProcessSupervisor(
            clock,
            world.topology,
            names,
            world.make,
            world.read_log,
            Logger(),
            self._emptied,
            chaos=chaos,
        )

    def _emptied(self, why: str | None) -> None:
        self.emptied.append(why)

    async def start(self) -> None:
        self.supervisor.claim()
        await self.supervisor.start_claimed()


class Ports:
    """A fake network and group client that routes calls to the fake processes."""

    def __init__(self, *processes: Process) -> None:
        self.processes = processes
        self.commands: list[tuple[str, str]] = []
        self.stock = {"A": 96, "B": 100}
        self.refusal: Exception | None = None
        self.password: str | None = "new password"
        self.conservation = {"conserved": True, "items": 3, "revision": 7}
        self.stopped = 0

    def listens(self, name: str) -> Process | None:
        for process in self.processes:
            if name in process.supervisor.names:
                status = process.supervisor.status(name)
                assert status is not None
                listens = status.state != "dead" or status.waits is not None
                return process if listens else None
        return None

    async def call_member(
        self, name: str, call: str, args: dict[str, Any], /, *, timeout: float
    ) -> msgspec.Raw:
        assert call == "supervise"
        process = self.listens(name)
        if process is None:
            raise ApiError("unavailable", f"{name} cannot be reached")
        if process.hangs:
            await Deferred()
        self.commands.append((name, args["command"]))
        rest = {key: args[key] for key in args.keys() & {"target", "lines"}}
        response = await process.supervisor.call(
            args["command"], args["replica"], via=name, **rest
        )
        return msgspec.Raw(msgspec.json.encode(response))

    async def call(
        self, call: str, args: dict[str, Any], /, *, resend: bool
    ) -> msgspec.Raw:
        if self.refusal is not None:
            raise self.refusal
        match call:
            case "get_inventory":
                assert resend
            case "conservation":
                assert resend
                return msgspec.Raw(msgspec.json.encode(self.conservation))
            case "set_stock":
                assert not resend
                self.stock[args["item"]] = args["stock"]
            case "reset_inventory":
                assert not resend
                self.stock = {"A": 100, "B": 100, "C": 100}
            case "reset_operator_password":
                return msgspec.Raw(msgspec.json.encode({"password": self.password}))
        items = [{"id": i, "name": i, "price": 1, "stock": s} for i, s in self.items()]
        if call == "get_item":
            found = [each for each in items if each["id"] == args["item"]]
            if not found:
                raise ApiError("not_found", "There is no such item.")
            return msgspec.Raw(msgspec.json.encode(found[0]))
        value = {"revision": 1, "items": items}
        return msgspec.Raw(msgspec.json.encode(value))

    def stop(self) -> None:
        self.stopped += 1

    def items(self) -> list[tuple[str, int]]:
        return sorted(self.stock.items())

    # --- The Network interface -------------------------------------------------------

    def client(self, address: str) -> IStreamClientEndpoint:
        return FakeEndpoint(self, address)

    def server(self, address: str) -> IStreamServerEndpoint:
        raise NotImplementedError(address)


@implementer(IStreamClientEndpoint)
class FakeEndpoint:
    """A client endpoint that connects only if a fake replica is listening."""

    def __init__(self, ports: Ports, address: str) -> None:
        self._ports = ports
        self._address = address

    def connect(self, protocolFactory: Any) -> Deferred[Any]:  # noqa: N803 (Twisted's)
        for process in self._ports.processes:
            for name in process.supervisor.names:
                member = topology().member(name)
                if member.address == self._address and self._ports.listens(name):
                    protocol = protocolFactory.buildProtocol(None)
                    protocol.makeConnection(StringTransport())
                    return succeed(protocol)
        refused: Deferred[Any] = Deferred()
        refused.errback(Failure(NothingListensError()))
        return refused


class FakeUpgrade:
    """A fake ``UpgradeAdmin`` that finishes whenever it is asked to."""

    is_unfinished = False

    async def fetch_is_unfinished(self) -> bool:
        return self.is_unfinished

    async def finish(self) -> None:
        self.is_unfinished = False


def cluster_of(
    clock: Clock,
    process: Process,
    ports: Ports,
    run: Callable[[str], str] | None = None,
    *,
    chaos: bool = True,
) -> Cluster:
    """Return the Cluster as seen from ``process``."""
    membership, groups = (
        MembershipView(topology()),
        dict.fromkeys(("lb", "s1", "it"), ports),
    )
    plan = ProcessPlan(Configuration(topology()), ())
    return Cluster(
        clock,
        ports,
        membership,
        MembershipAdmin(plan, membership, groups),
        ShardAdmin(plan, membership, groups, None, clock, ports),
        FakeUpgrade(),
        process.supervisor,
        groups,
        run or (lambda name: f"twistd cartnet --replica {name}"),
        chaos=chaos,
    )
