"""Fake group members with scripted replies, on a simulated network."""

import json
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any, override

from twisted.internet.defer import Deferred, ensureDeferred
from twisted.internet.protocol import Factory, Protocol

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.rpc.framing import LineSplitter
from cartnet.replication.rpc.handshake import Handshake, HandshakeError, Identity
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.world import World

CLUSTER = "demo"
SECRETS = (b"a secret",)

Answer = Callable[[dict[str, Any]], dict[str, Any] | None]


def ok(**value: Any) -> dict[str, Any]:
    return {"ok": value}


def error(code: str, **details: Any) -> dict[str, Any]:
    return {"error": {"code": code, "message": f"{code}, it says", "details": details}}


def not_leader(leader: str | None = None) -> dict[str, Any]:
    return error("not_leader", leader=leader)


def _redirect(leader: str | None, request: dict[str, Any]) -> dict[str, Any]:
    return not_leader(leader)


class MemberConnection(Protocol):
    """The server side of a connection to a scripted member."""

    def __init__(self, member: ScriptedMember) -> None:
        self.member = member
        self.lines = LineSplitter(LINE_BYTES_MAX)
        self.handshake = Handshake(
            "listener",
            member.identity,
            f"challenge of {member.name}",
            member.secrets,
            lambda remote: None,
        )

    @override
    def dataReceived(self, data: bytes) -> None:
        assert self.transport is not None
        for line in self.lines.feed(data):
            if self.handshake.done:
                self.member.on_request(self, json.loads(line))
            else:
                self.handle_handshake(line)

    def handle_handshake(self, line: bytes) -> None:
        assert self.transport is not None
        try:
            answer = self.handshake.receive(line)
        except HandshakeError:
            self.transport.loseConnection()
            return
        if answer is not None:
            self.transport.write(answer + b"\n")

    def reply(self, request_id: Any, body: dict[str, Any]) -> None:
        assert self.transport is not None
        self.transport.write(json.dumps({"id": request_id, **body}).encode() + b"\n")


class ScriptedMember:
    """A fake member whose replies the test controls.

    :ivar leads: whether it claims to lead in its hello and its heartbeats.
    :ivar term: the term that it reports.
    :ivar answer: returns the reply to a request, or None for no reply.
    :ivar hangs: if true, it records requests but never replies.
    :ivar requests: the requests that it received, other than heartbeats.
    """

    def __init__(self, world: World, group: Group, name: str) -> None:
        self.world = world
        self.group = group
        self.name = name
        self.secrets = SECRETS
        self.leads = self.hangs = False
        self.term = 1
        self.answer: Answer = lambda request: not_leader()
        self.requests: list[dict[str, Any]] = []
        self.connections: list[MemberConnection] = []
        self.host = world.host(name, self.address)
        self.start()

    @property
    def address(self) -> str:
        return self.group.member(self.name).address

    @property
    def calls(self) -> list[str]:
        return [request["call"] for request in self.requests]

    def identity(self) -> Identity:
        return Identity(
            cluster=CLUSTER,
            group=self.group.name,
            replica=self.name,
            purpose="client",
            members=self.group.members_hash,
            incarnation="1",
            file=None,
            founders={},
            group_id=None,
            leads=self.leads,
        )

    def start(self) -> None:
        endpoint = self.host.environment.network.server(self.address)
        endpoint.listen(Factory.forProtocol(self.accept))

    def accept(self) -> MemberConnection:
        connection = MemberConnection(self)
        self.connections.append(connection)
        return connection

    def crash(self) -> None:
        self.host.crash()
        self.connections.clear()

    def on_request(self, connection: MemberConnection, request: dict[str, Any]) -> None:
        if request["call"] != "heartbeat":
            self.requests.append(request)
        if self.hangs:
            return
        if request["call"] == "heartbeat":
            role = "leader" if self.leads else "follower"
            heartbeat = ok(replica=self.name, term=self.term, role=role, leader=None)
            connection.reply(request["id"], heartbeat)
            return
        body = self.answer(request)
        if body is not None:
            connection.reply(request["id"], body)

    def push(self, **event: Any) -> None:
        """Send an event on the last watch of the last connection."""
        watches = [each for each in self.requests if each["call"].startswith("watch")]
        self.connections[-1].reply(watches[-1]["id"], {"event": event})


class ScriptedGroup:
    """A group of scripted members, in a new simulated world unless one is given."""

    def __init__(
        self,
        name: str = "s1",
        kind: Any = "shard",
        size: int = 3,
        world: World | None = None,
        port: int = 5005,
    ) -> None:
        self.world = world or World(1, lambda: NetworkLink(split=0.2))
        stem = f"{name}r" if kind == "shard" else name
        self.group = Group(
            name,
            kind,
            tuple(
                Member(f"{stem}{index}", f"127.0.0.1:{port + index}")
                for index in range(size)
            ),
        )
        self.members = [
            ScriptedMember(self.world, self.group, each) for each in self.group.names
        ]

    def client(self, request_timeout: float = 3.0) -> GroupClient:
        environment = self.world.host("client").environment
        return GroupClient(
            self.group,
            CALL_TABLE,
            environment,
            CLUSTER,
            SECRETS,
            "client",
            request_timeout,
        )

    def lead(self, leader: int | None) -> None:
        """Make one member lead in a new term, and the others redirect to it."""
        term = max(member.term for member in self.members) + 1
        for index, member in enumerate(self.members):
            member.leads = index == leader
            member.term = term
            if index != leader:
                address = None if leader is None else self.members[leader].address
                member.answer = partial(_redirect, address)

    def run[T](
        self, work: Coroutine[Any, Any, T] | Deferred[T], seconds_max: float = 10.0
    ) -> T:
        """Advance time until ``work`` finishes, then return or raise its result."""
        done = ensureDeferred(work)
        results: list[Any] = []
        done.addBoth(results.append)
        self.world.clock.run_while(lambda: not results, seconds_max=seconds_max)
        assert results, f"nothing came of it in {seconds_max} s"
        if hasattr(results[0], "raiseException"):
            results[0].raiseException()
        return results[0]  # type: ignore[no-any-return]
