"""The handlers of a shard and an inventory, on in-memory groups without sockets."""

import itertools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import LogEvent, Logger, formatEvent
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.config import shop as topology
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.replication.rpc.requests import decode_request, encode_request
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.shop.assembly.inventory_handlers import InventoryHandlers
from cartnet.shop.assembly.shard_handlers import ShardHandlers
from cartnet.shop.search.sqlite_index import SqliteIndex
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.memory import FastHasher, MemoryGroup, counting_bytes, memory_seams
from tests.shop.search.memory_disk import INDEX_PATH, MemoryDisk

REQUEST_TIMEOUT = 3.0


@dataclass(frozen=True)
class FakeConnection:
    """A fake connection. It is ``trusted`` if it has proved the cluster secret."""

    trusted: bool
    address: str = "127.0.0.1"


REPLICA = FakeConnection(trusted=True)
STRANGER = FakeConnection(trusted=False)


class FakePasswordFile:
    """A fake of the file in which a replica keeps the generated operator password.

    :ivar write_error: The error that writing the file raises, if any.
    """

    def __init__(self, published: list[str]) -> None:
        self.write_error: OSError | None = None
        self._published = published
        self._proposed: str | None = None

    def read_pending(self) -> str | None:
        return self._proposed

    def write_pending(self, password: str) -> None:
        if self.write_error is not None:
            raise self.write_error
        self._proposed = password

    def publish(self) -> None:
        assert self._proposed is not None
        self._published.append(self._proposed)
        self._proposed = None

    def discard(self) -> None:
        self._proposed = None


class ShopFixture:
    """A shard and an inventory with three replicas each."""

    def __init__(
        self,
        operator_password: str | None = "operator's own",
        in_thread: Callable[..., Deferred[Any]] | None = None,
        terms: topology.ShopConfig | None = None,
    ) -> None:
        self._terms = terms or topology.ShopConfig()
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
        self.calls: dict[str, RequestHandler] = {}
        self._shard_settings: dict[str, SettingsCache] = {}
        self._ids = itertools.count()
        self._operator_password = operator_password
        self._environment = memory_seams(self.clock, counting_bytes())
        if in_thread is not None:
            self._environment = replace(self._environment, in_thread=in_thread)
        self._passwords = Passwords(
            self.hasher, self._environment.in_thread, self._environment.token_bytes
        )
        self.first_passwords = {
            name: FakePasswordFile(self.operator_passwords)
            for name in self.inventory.members
        }
        for name in (*self.shard.members, *self.inventory.members):
            self._start_handlers(name)

    def tell_shard(self, settings: object) -> None:
        """Give the shard some saved settings, which it does not watch here."""
        for cache in self._shard_settings.values():
            cache.advance(msgspec.Raw(msgspec.json.encode(settings)))

    def _start_handlers(self, name: str) -> None:
        """Create the handlers of one replica."""
        calls: RequestHandler
        if name in self.shard.members:
            log = self.shard.members[name]
            self._shard_settings[name] = SettingsCache(self._terms)
            calls = ShardHandlers(
                log,
                self._environment,
                self,
                self._passwords,
                REQUEST_TIMEOUT,
                self._log,
                self.broken.append,
                self._shard_settings[name],
            )
        else:
            log = self.inventory.members[name]
            calls = InventoryHandlers(
                log,
                self._environment,
                self._passwords,
                REQUEST_TIMEOUT,
                self._log,
                self.broken.append,
                operator_password=self._operator_password,
                first_password=self.first_passwords[name],
                search_index=SqliteIndex(MemoryDisk(), INDEX_PATH),
            )
        self.calls[name] = calls
        log.calls[:] = [calls]

    def logged(self) -> list[str]:
        """Return the lines that the replicas have logged."""
        return [formatEvent(event) for event in self._events]

    def restart(self, name: str) -> None:
        """Replace a replica's handlers, which loses their in-memory state."""
        self.calls[name].stop()
        self._start_handlers(name)

    def open(self) -> ShopFixture:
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
        caller: FakeConnection = REPLICA,
        **fields: Any,
    ) -> Deferred[Any]:
        """Send a request to a replica, and fire with the response as plain JSON."""
        plain = dict(args or {})
        line = encode_request(next(self._ids), call, plain, **fields)
        result = self.calls[replica].call(decode_request(line, CALL_TABLE), caller)
        if call == "checkout":
            self.clock.advance(0)  # Its allocation is sent when the turn ends.
        return result.addCallback(_plain)

    def call(self, *args: Any, **options: Any) -> Deferred[msgspec.Raw]:
        pending = Deferred.fromCoroutine(self._call(*args, **options))
        late = ApiError("timeout", "no answer in time")
        clock = cast(Any, self.clock)
        return with_timeout(clock, REQUEST_TIMEOUT, pending, lambda: late)

    async def _call(
        self,
        call: str,
        args: Mapping[str, Any],
        *,
        resend: bool,
        stale: bool = False,
        deadline: float | None = None,
    ) -> msgspec.Raw:
        """Call the inventory's leader, as the real group client would."""
        self.inventory_calls.append(call)
        leader = self.inventory.leader
        if self.inventory_down or leader is None:
            raise ApiError("unavailable", "the inventory has no leader")
        if call == "take" and self.takes_lost:
            return await Deferred()
        result = await self.send(leader, call, args)
        return msgspec.Raw(msgspec.json.encode(result))

    def stop(self) -> None:
        for calls in self.calls.values():
            calls.stop()


def _plain(result: object) -> Any:
    if isinstance(result, msgspec.Struct | dict):
        return msgspec.json.decode(msgspec.json.encode(result))
    return result
