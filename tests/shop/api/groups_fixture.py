"""The handlers of a shard and an inventory, on in-memory groups without sockets."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import LogEvent, Logger, formatEvent

from cartnet.base.errors import Refused
from cartnet.base.timeouts import within
from cartnet.config import shop as topology
from cartnet.replication.rpc.requests import decode_request, encode_request
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.api.inventory_handlers import InventoryCalls
from cartnet.shop.api.shard_handlers import ShardCalls
from tests.shop.memory import FastHasher, MemoryGroup, counting_bytes, memory_seams

if TYPE_CHECKING:
    from twisted.python.failure import Failure

    from cartnet.replication.replica.interfaces import Calls

REQUEST_TIMEOUT = 3.0


@dataclass(frozen=True)
class From:
    """A fake connection. It is ``trusted`` if it has proved the cluster secret."""

    trusted: bool
    address: str = "127.0.0.1"


REPLICA = From(trusted=True)
STRANGER = From(trusted=False)


class FirstPasswords:
    """A fake of the file in which a replica keeps the generated operator password.

    :ivar write_error: The error that writing the file raises, if any.
    """

    def __init__(self, told: list[str]) -> None:
        self.refused: OSError | None = None
        self._told = told
        self._proposed: str | None = None

    def proposed(self) -> str | None:
        return self._proposed

    def propose(self, password: str) -> None:
        if self.refused is not None:
            raise self.refused
        self._proposed = password

    def keep(self) -> None:
        assert self._proposed is not None
        self._told.append(self._proposed)
        self._proposed = None

    def drop(self) -> None:
        self._proposed = None


class Shop:
    """A shard and an inventory with three replicas each."""

    def __init__(
        self,
        operator_password: str | None = "operator's own",
        in_thread: Callable[..., Deferred[Any]] | None = None,
        terms: topology.Shop | None = None,
    ) -> None:
        self._terms = terms or topology.Shop()
        self.clock = Clock()
        self.shard = MemoryGroup("s1", "shard", self.clock)
        self.inventory = MemoryGroup("it", "inventory", self.clock)
        self.hasher = FastHasher()
        self.operator_passwords: list[str] = []
        self.broken: list[Failure] = []
        self._events: list[LogEvent] = []
        self._log = Logger(observer=cast("Any", self._events.append))
        self.inventory_down = False
        self.takes_lost = False
        self.inventory_calls: list[str] = []
        self.calls: dict[str, Calls] = {}
        self._ids = itertools.count()
        self._operator_password = operator_password
        self._seams = memory_seams(self.clock, counting_bytes())
        if in_thread is not None:
            self._seams = replace(self._seams, in_thread=in_thread)
        self._passwords = Passwords(
            self.hasher, self._seams.in_thread, self._seams.token_bytes
        )
        self.first_passwords = {
            name: FirstPasswords(self.operator_passwords)
            for name in self.inventory.members
        }
        for name in (*self.shard.members, *self.inventory.members):
            self._begin(name)

    def _begin(self, name: str) -> None:
        """Create the handlers of one replica."""
        calls: Calls
        if name in self.shard.members:
            log = self.shard.members[name]
            calls = ShardCalls(
                log,
                self._seams,
                self,
                self._passwords,
                REQUEST_TIMEOUT,
                self._log,
                self.broken.append,
                self._terms,
            )
        else:
            log = self.inventory.members[name]
            calls = InventoryCalls(
                log,
                self._seams,
                self._passwords,
                REQUEST_TIMEOUT,
                self._log,
                self.broken.append,
                operator_password=self._operator_password,
                first_password=self.first_passwords[name],
            )
        self.calls[name] = calls
        log.calls[:] = [calls]

    def logged(self) -> list[str]:
        """Return the lines that the replicas have logged."""
        return [formatEvent(event) for event in self._events]

    def restart(self, name: str) -> None:
        """Replace a replica's handlers, which loses their in-memory state."""
        self.calls[name].stop()
        self._begin(name)

    def open(self) -> Shop:
        """Elect the first replica of each group as its leader."""
        self.inventory.elect("it0")
        self.shard.elect("s1r0")
        return self

    def send(
        self,
        replica: str,
        call: str,
        args: Mapping[str, Any] | None = None,
        *,
        caller: From = REPLICA,
        **fields: Any,
    ) -> Deferred[Any]:
        """Encode a request and send it to a replica. Fire with the response as plain
        JSON.
        """
        plain = dict(args or {})
        line = encode_request(next(self._ids), call, plain, **fields)
        answer = self.calls[replica].call(decode_request(line), caller)
        return answer.addCallback(_plain)

    def call(self, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
        asked = Deferred.fromCoroutine(self._call(*args, **options))
        late = Refused("timeout", "no answer in time")
        clock = cast(Any, self.clock)
        return within(clock, REQUEST_TIMEOUT, asked, lambda: late)

    async def _call(
        self,
        call: str,
        args: Mapping[str, Any],
        *,
        resend: bool,
        deadline: float | None = None,
    ) -> msgspec.Raw:
        """Call the inventory's leader, as the real group client would."""
        self.inventory_calls.append(call)
        leader = self.inventory.leader
        if self.inventory_down or leader is None:
            raise Refused("unavailable", "the inventory has no leader")
        if call == "take" and self.takes_lost:
            return await Deferred()
        answer = await self.send(leader, call, args)
        return msgspec.Raw(msgspec.json.encode(answer))

    def stop(self) -> None:
        for calls in self.calls.values():
            calls.stop()


def _plain(answer: object) -> Any:
    if isinstance(answer, msgspec.Struct | dict):
        return msgspec.json.decode(msgspec.json.encode(answer))
    return answer
