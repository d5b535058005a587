"""Tests that the timing of flushes does not affect a state machine's results."""

from random import Random
from typing import Any

import msgspec
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects import tables
from cartnet.replication.objects.commands import Command, InitGroup, TimestampedCommand
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import (
    CloseSession,
    CreateAccount,
    OpenSession,
    SetOperatorPassword,
)
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, RemoveFromCart, SetQuantity
from cartnet.shop.catalogue.commands import ChangeStock, PutItem, RemoveItem
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    Allocated,
    AllocatedLine,
    AllocateStock,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    RequestedLine,
    Shortage,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.machines import idempotency
from tests import cases
from tests.shop.log_fixture import START, MachineFixture

pytestmark = pytest.mark.standard

SMALL = {
    (idempotency, "KEYS_PER_USER_MAX"): 8,
    (idempotency, "KEYS_EXPIRED_AT_ONCE_MAX"): 2,
    (idempotency, "KEY_SECONDS_MAX"): 12,
    (accounts, "SESSION_SECONDS_MAX"): 60,
    (accounts, "SESSIONS_PER_USER_MAX"): 3,
    (accounts, "SESSIONS_ENDED_AT_ONCE_MAX"): 2,
    (carts, "CART_LINES_MAX"): 4,
    (tables, "OBJECTS_CACHED_MAX"): 30,
}


class LazyReplica(MachineFixture):
    """A replica that flushes and restarts at random moments.

    It applies entries from the cache when it can, even while detached changes wait to
    be written.

    :ivar cache_hits: the number of entries that were applied from the cache alone.
    """

    def __init__(self, kind: Any, random: Random) -> None:
        super().__init__(kind)
        self._random = random
        self._detached: list[Any] = []
        self.cache_hits = 0

    def apply(self, index: int, payload: bytes) -> Any:
        def act(tables: Tables) -> Any:
            return self.machine.apply(tables, index, payload)

        try:
            answer = self._tables.run_in_memory(act)
            self.cache_hits += 1
        except NotInMemory:
            self.write()
            answer = act(self._tables)
        if self._random.random() < 0.1:
            self._detached.append(self._tables.take_changes())
        if self._random.random() < 0.01:
            self.write()
            self._tables = Tables(self.cursor)
        return answer

    def write(self) -> None:
        for changes in self._detached:
            self._tables.write(self.cursor, changes)
        self._detached.clear()
        self._tables.cursor = self.cursor
        self._tables.flush()


class DeferredWriteTests(SynchronousTestCase):
    def setUp(self) -> None:
        for (module, name), limit in SMALL.items():
            self.patch(module, name, limit)

    def feed(self, kind: Any, seed: int) -> None:
        """Apply one log to an eager and a lazy replica, and compare the results."""
        random = Random(seed)
        eager, lazy = MachineFixture(kind), LazyReplica(kind, Random(seed + 1))
        generator = (
            ShardCommands(random) if kind == "shard" else InventoryCommands(random)
        )
        now = START
        for index in range(1, 500):
            now += random.choice((*[0] * 30, 1, 1, 1, 5, 13))
            command = InitGroup("feed") if index == 1 else generator.command(index)
            payload = msgspec.json.encode(TimestampedCommand(now, command))
            answer = eager.apply(index, payload)
            self.assertEqual(answer, lazy.apply(index, payload), (seed, index))
            generator.on_result(answer)
        lazy.write()
        self.assertEqual(eager.tables(), lazy.tables(), seed)
        self.assertGreater(lazy.cache_hits, 100)

    def test_shard(self) -> None:
        """Keys, sessions, carts and orders match, even with a tiny cache."""
        for seed in range(cases(20)):
            self.feed("shard", seed)

    def test_equal_fingerprints(self) -> None:
        """Idempotency keys with colliding checksums are told apart by the tables."""
        self.patch(idempotency, "crc32", lambda key: key[-1] % 8)
        for seed in range(cases(5)):
            self.feed("shard", seed)

    def test_inventory(self) -> None:
        """Items and allocations match, even with a tiny cache."""
        for seed in range(cases(10)):
            self.feed("inventory", seed)


class ShardCommands:
    """Generates random commands for a shard."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._sessions = ["none"]
        self._pending: list[CheckoutBegun] = []

    def on_result(self, answer: Any) -> None:
        if isinstance(answer, CheckoutBegun):
            self._pending.append(answer)

    def command(self, index: int) -> Command:
        random = self._random
        user = random.choice("abc")
        session = random.choice(self._sessions[-8:])
        key = random.choice((None, f"k{index % 9}", f"k{index % 9}", f"n{index}"))
        item = random.choice("ABCDEF")
        match random.choices(range(8), (1, 2, 1, 9, 4, 4, 4, 4))[0]:
            case 0:
                return CreateAccount(user, "hash", None)
            case 1:
                self._sessions.append(f"s{index}")
                return OpenSession(user, "hash", f"s{index}")
            case 2 if random.random() < 0.2:
                return CloseSession(session)
            case 4:
                return SetQuantity(session, key, item, random.randint(0, 3))
            case 5:
                return RemoveFromCart(session, key, item)
            case 6:
                return BeginCheckout(session, key, random.choice((None, 5)))
            case 7 if self._pending:
                return self._finish(random.choice(self._pending))
            case _:
                return AddToCart(session, key, item, random.randint(1, 3))

    def _finish(self, begun: CheckoutBegun) -> Command:
        lines = tuple(
            AllocatedLine(each.item, "N", each.quantity, 5) for each in begun.lines
        )
        if self._random.random() < 0.7:
            return FinishCheckout(begun.order, Allocated(lines, 9, START))
        short = Shortage(begun.lines[0].item, 1, 0)
        return FinishCheckout(begun.order, OutOfStock((short,)))


class InventoryCommands:
    """Generates random commands for the inventory."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._sessions: list[str | None] = [None]

    def on_result(self, answer: Any) -> None:
        pass

    def command(self, index: int) -> Command:
        random = self._random
        session = random.choice(self._sessions[-3:])
        key = random.choice((None, f"k{index % 9}", f"n{index}")) if session else None
        item = random.choice("ABCDEF")
        match random.choices(range(6), (1, 1, 6, 2, 4, 9))[0]:
            case 0:
                return SetOperatorPassword("hash", replace=random.random() < 0.2)
            case 1:
                self._sessions.append(f"s{index}")
                return OpenSession("operator", "hash", f"s{index}")
            case 2:
                stock = random.randint(0, 9)
                return PutItem(session, key, item, "N", random.randint(1, 3), stock)
            case 3:
                return RemoveItem(session, key, item)
            case 4:
                return ChangeStock(session, key, item, random.randint(-5, 9))
        takes = tuple(self._take(index) for _ in range(random.randint(1, 4)))
        return takes[0] if len(takes) == 1 else AllocateBatch(takes)

    def _take(self, index: int) -> AllocateStock:
        random = self._random
        lines = tuple(
            RequestedLine(each, random.randint(1, 3))
            for each in random.sample("ABCDEF", random.randint(1, 3))
        )
        order = random.randint(max(1, index - 20), index)
        return AllocateStock(
            random.choice("xy"), order, lines, None, max(0, index - 30)
        )
