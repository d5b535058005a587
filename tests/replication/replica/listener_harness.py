"""A listener with a fake responder, and in-memory connections to it."""

from collections.abc import Callable
from dataclasses import replace
from itertools import count
from random import Random
from typing import Any, cast, override

import msgspec
from twisted.internet.address import IPv4Address
from twisted.internet.defer import Deferred, succeed
from twisted.internet.error import ConnectionDone
from twisted.internet.task import Clock
from twisted.internet.testing import StringTransport
from twisted.logger import LogEvent, Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.replica.interfaces import Caller, Sink
from cartnet.replication.replica.listener import Listener
from cartnet.replication.rpc.handshake import (
    Handshake,
    Identity,
    PeerNotReady,
    peer_mismatch,
)
from cartnet.replication.rpc.requests import Request, encode_request
from cartnet.shop.assembly.definitions import CALL_TABLE

REQUEST_TIMEOUT = 3.0
SECRETS = (b"a long random string",)


class _Subscription:
    def __init__(self, source: FakeFeed, sink: Sink) -> None:
        self.source, self.sink = source, sink

    def wake(self) -> None:
        self.source.woken += 1

    def cancel(self) -> None:
        self.source.subscriptions.remove(self)


class FakeFeed:
    """A fake feed that records its subscriptions and sends each one event at once."""

    def __init__(self) -> None:
        self.subscriptions: list[_Subscription] = []
        self.woken = 0

    def subscribe(self, sink: Sink) -> _Subscription:
        subscription = _Subscription(self, sink)
        self.subscriptions.append(subscription)
        sink.send(b'{"revision":1}')
        return subscription


def identity(replica: str = "s1r1", **fields: Any) -> Identity:
    merged = {"cluster": "demo", "group": "s1", "purpose": "peer", **fields}
    return Identity(replica=replica, **merged)


def logger(events: list[LogEvent]) -> Logger:
    return Logger(namespace="test", observer=cast("Any", events.append))


def fake_environment(clock: Clock) -> Environment:
    """Return a minimal environment, with only what connections need."""
    numbers = count(1)

    def token_bytes(size: int) -> bytes:
        return next(numbers).to_bytes(size, "big")

    nothing = cast("Any", None)
    return Environment(
        clock=cast("Any", clock),
        real_clock=cast("Any", clock),
        uptime=clock,
        wall=lambda: 0.0,
        is_low_on_descriptors=lambda: False,
        random=Random(1),
        token_bytes=token_bytes,
        network=nothing,
        disk=nothing,
        in_thread=nothing,
    )


class FakeResponder:
    """A fake replica. Calls that are not in ``answers`` are left pending.

    :ivar requests: each request received, with whether its caller was trusted.
    :ivar waiting: the Deferreds of the pending calls.
    """

    secrets = SECRETS

    def __init__(self) -> None:
        self.answers: dict[str, Callable[[Request], Any]] = {}
        self.requests: list[tuple[Request, bool]] = []
        self.waiting: list[Deferred[Any]] = []
        self.connected_peers: list[str] = []
        self.messages: list[tuple[str, PeerMessage]] = []
        self.rejection: str | None = None
        self.is_ready = True

    def identity(self) -> Identity:
        return identity("s1r0")

    def rejection_reason(self, remote: Identity) -> str | None:
        if remote.purpose == "client":
            return None
        if not self.is_ready:
            raise PeerNotReady("s1r0 is still reading its database file")
        return self.rejection or peer_mismatch(self.identity(), remote, None)

    def on_inbound_peer(self, remote: Identity) -> None:
        self.connected_peers.append(remote.replica)

    def on_peer_message(self, sender: str, message: PeerMessage) -> None:
        self.messages.append((sender, message))

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        self.requests.append((request, caller.trusted))
        answer = self.answers.get(request.call)
        if answer is not None:
            return succeed(answer(request))
        waiting: Deferred[Any] = Deferred()
        self.waiting.append(waiting)
        return waiting


def refuse(code: Any) -> Callable[[Request], Any]:
    def answer(request: Request) -> Any:
        raise ApiError(code, "no")

    return answer


class Transport(StringTransport):
    """A transport that records whether it was aborted."""

    aborted = False

    @override
    def abortConnection(self) -> None:
        self.aborted = True
        super().abortConnection()


class FakeConnection:
    """One in-memory connection to the listener."""

    def __init__(self, harness: ListenerHarness, host: str) -> None:
        self.transport = Transport()
        self._harness = harness
        address = IPv4Address("TCP", host, 40_000)
        self.protocol = harness.listener.factory.buildProtocol(address)
        self.is_lost = False
        if self.protocol is not None:
            self.protocol.makeConnection(self.transport)

    @property
    def is_ending(self) -> bool:
        return bool(self.transport.disconnecting or self.transport.aborted)

    def send_lines(self, *lines: bytes) -> None:
        self.send_bytes(b"".join(line + b"\n" for line in lines))

    def send_bytes(self, data: bytes) -> None:
        assert self.protocol is not None
        self.protocol.dataReceived(data)

    def send_request(
        self, request_id: int | str, call: str, args: Any = None, **more: Any
    ) -> None:
        self.send_lines(encode_request(request_id, call, args, **more))

    def read_lines(self) -> list[bytes]:
        """Return and clear the lines that the listener has sent."""
        lines = self.transport.value().split(b"\n")
        self.transport.clear()
        assert lines.pop() == b"", "each line has its end"
        return lines

    def read_replies(self) -> list[dict[str, Any]]:
        return [msgspec.json.decode(line) for line in self.read_lines()]

    def codes(self) -> list[tuple[Any, str]]:
        """Return and clear the replies as (id, error code or ``ok``) pairs."""
        return [
            (r["id"], r.get("error", {}).get("code", "ok")) for r in self.read_replies()
        ]

    def send_hello(self, local: Identity) -> Handshake:
        """Send the dialer's hello, without going on with the handshake."""
        handshake = Handshake(
            "dialer", lambda: local, "c", SECRETS, lambda remote: None
        )
        self.send_lines(handshake.start())
        return handshake

    def send_proof(
        self, local: Identity, secrets: tuple[bytes, ...] = SECRETS
    ) -> Handshake:
        """Run the dialer's side of the handshake, up to sending its proof."""
        handshake = Handshake(
            "dialer", lambda: local, "c", secrets, lambda remote: None
        )
        self.send_lines(handshake.start())
        proof = handshake.receive(self.read_lines()[0])
        assert proof is not None
        self.send_lines(proof)
        return handshake

    def authenticate(self, local: Identity) -> FakeConnection:
        """Complete a handshake, which must succeed."""
        handshake = self.send_proof(local)
        handshake.receive(self.read_lines()[0])
        assert handshake.done
        return self

    def lose(self) -> None:
        """Simulate the loss of the connection."""
        assert self.protocol is not None
        self.is_lost = True
        self.protocol.connectionLost(Failure(ConnectionDone()))


class ListenerHarness:
    """A listener under test, with its clock, responder and log.

    :ivar crowded: whether its process is short of file descriptors.
    """

    def __init__(self) -> None:
        self.clock = Clock()
        self.crowded = False
        self.responder = FakeResponder()
        self.events: list[LogEvent] = []
        environment = replace(
            fake_environment(self.clock), is_low_on_descriptors=lambda: self.crowded
        )
        self.listener = Listener(
            self.responder,
            CALL_TABLE,
            environment,
            logger(self.events),
            REQUEST_TIMEOUT,
        )

    def connect(self, host: str = "192.0.2.1") -> FakeConnection:
        return FakeConnection(self, host)

    def pass_time(self, seconds: float) -> None:
        """Advance the clock in steps that are small enough for every timer."""
        for _ in range(round(seconds * 8)):
            self.clock.advance(0.125)

    def warnings(self) -> list[str]:
        return [str(e["log_format"]).format(**e) for e in self.events]
