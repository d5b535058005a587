"""A shard with a coordinator on each replica, and an inventory with faults."""

from collections.abc import Mapping
from dataclasses import dataclass
from random import Random
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import CreateAccount, OpenSession
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.carts.results import Cart
from cartnet.shop.catalogue import rules as inventory
from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    AllocateStock,
    BeginCheckout,
    Restock,
)
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.checkout.saga import SagaOutcome
from cartnet.shop.orders import rules as orders
from tests.shop.memory import MemoryGroup, quiet

REQUEST_TIMEOUT = 3.0
INITIAL_STOCK = 100
TERMS = Terms()


@dataclass
class PendingCall:
    """A call that is in flight to the inventory."""

    call: str
    args: Mapping[str, Any]
    answer: Deferred[msgspec.Raw]

    @property
    def takes(self) -> list[Any]:
        """The arguments of each allocation in the call."""
        return list(self.args.get("takes", [self.args]))


class SlowInventory:
    """A fake inventory client that can delay, lose or duplicate calls.

    :ivar holds: While true, calls are queued until the test delivers or loses them.
    :ivar down: While true, calls fail as if the inventory had no leader.
    :ivar garbled: While true, responses cannot be decoded.
    :ivar undecided: The log indexes of the orders for which every call fails.
    """

    def __init__(self, memory: MemoryGroup) -> None:
        self.memory = memory
        self.holds = False
        self.down = False
        self.garbled = False
        self.undecided: set[int] = set()
        self.in_flight: list[PendingCall] = []
        self.taken_count = 0

    def call(
        self,
        call: str,
        args: Mapping[str, Any],
        *,
        resend: bool,
        deadline: float | None = None,
    ) -> Deferred[msgspec.Raw]:
        if self.down:
            return fail(ApiError("unavailable", "the inventory has no leader"))
        pending = PendingCall(call, args, Deferred())
        if any(take.get("index") in self.undecided for take in pending.takes):
            return fail(ApiError("conflict", "another order had the same number"))
        if self.holds:
            self.in_flight.append(pending)
            late = ApiError("timeout", "no answer in time")
            clock = cast(Any, self.memory.clock)
            return with_timeout(clock, REQUEST_TIMEOUT, pending.answer, lambda: late)
        return succeed(self.do(pending))

    def do(self, pending: PendingCall) -> msgspec.Raw:
        """Apply a call at the inventory's leader, and return the response."""
        leader = self.memory.leader
        assert leader is not None
        log = self.memory.members[leader]
        if pending.call == "find_item":
            return msgspec.Raw(b'{"item":null}')
        answers: list[CommandResult] = []
        if pending.call == "take_back":
            back = msgspec.convert(pending.args, Restock)
            log.propose(back).addCallback(answers.append)
            return msgspec.Raw(msgspec.json.encode(answers[0]))
        takes = [
            msgspec.convert({"expected_total": None, **args}, AllocateStock)
            for args in pending.takes
        ]
        self.taken_count += len(takes)
        command = takes[0] if pending.call == "take" else AllocateBatch(tuple(takes))
        log.propose(command).addCallback(answers.append)
        if self.garbled:
            return msgspec.Raw(b'{"type":"given"}')
        return msgspec.Raw(msgspec.json.encode(answers[0]))

    @property
    def orders_in_flight(self) -> int:
        return sum(len(pending.takes) for pending in self.in_flight)

    def deliver(self) -> None:
        """Apply the oldest call, and deliver its response."""
        pending = self.in_flight.pop(0)
        result = self.do(pending)
        if not pending.answer.called:
            pending.answer.callback(result)

    def lose(self) -> None:
        """Drop the oldest call without applying it. Its sender gets a timeout."""
        pending = self.in_flight.pop(0)
        if not pending.answer.called:
            pending.answer.errback(ApiError("timeout", "lost"))

    def lose_answer(self) -> None:
        """Apply the oldest call, and drop its response."""
        pending = self.in_flight.pop(0)
        self.do(pending)
        if not pending.answer.called:
            pending.answer.errback(ApiError("timeout", "lost"))

    def double(self) -> None:
        """Apply the oldest call, and leave it queued so that it arrives again."""
        self.do(self.in_flight[0])


class _Calls:
    """Passes a replica's leadership callbacks to its coordinator."""

    def __init__(self, coordinator: Coordinator) -> None:
        self.on_elected = coordinator.on_elected
        self.on_step_down = coordinator.on_step_down

    def on_applied(self, index: int) -> None:
        pass


class World:
    """One shard and one inventory, with helpers to fill carts and inspect orders."""

    def __init__(self, terms: Terms = TERMS) -> None:
        self.clock = Clock()
        self.shard = MemoryGroup("s1", "shard", self.clock)
        self.stock = MemoryGroup("it", "inventory", self.clock, size=1)
        self.inventory = SlowInventory(self.stock)
        self.broken: list[Failure] = []
        self.coordinators = {
            name: Coordinator(
                log,
                self.inventory,
                cast(Any, self.clock),
                Random(1),
                REQUEST_TIMEOUT,
                quiet(),
                self.broken.append,
                terms,
            )
            for name, log in self.shard.members.items()
        }
        for name, coordinator in self.coordinators.items():
            calls = cast("RequestHandler", _Calls(coordinator))
            self.shard.members[name].calls.append(calls)
        self.stock.elect("it0")
        self.change_stock(InitGroup(group_id="inventory"))
        self.shard.elect("s1r0")
        self.do(InitGroup(group_id="shard"))

    @property
    def leader(self) -> Coordinator:
        assert self.shard.leader is not None
        return self.coordinators[self.shard.leader]

    def do(self, command: Any) -> CommandResult:
        """Apply a command on the shard at once."""
        assert self.shard.leader is not None
        answers: list[CommandResult] = []
        log = self.shard.members[self.shard.leader]
        log.propose(command).addCallback(answers.append)
        return answers[0]

    def change_stock(self, command: Any) -> None:
        self.stock.members["it0"].propose(command)

    def set_stock(self, item: str, stock: int) -> None:
        self.change_stock(SetStock(item=item, stock=stock))

    def register(self, user: str) -> None:
        """Create an account, and open a session whose id is the username."""
        self.do(CreateAccount(username=user, password_hash="hash", key=None))
        self.do(OpenSession(username=user, password_hash="hash", session=user))

    def fill(self, user: str, **quantities: int) -> None:
        """Add the given quantities of items to the user's cart."""
        for item, quantity in quantities.items():
            self.do(AddToCart(session=user, key=None, item=item, quantity=quantity))

    def begin(
        self, user: str, key: str | None = None, expected_total: int | None = None
    ) -> CommandResult:
        """Begin the user's checkout."""
        return self.do(
            BeginCheckout(session=user, key=key, expected_total=expected_total)
        )

    def run_saga(self, begun: CheckoutBegun | RestockBegun) -> Deferred[SagaOutcome]:
        """Start a saga on the leader, and end the reactor's turn."""
        outcome = self.leader.run_saga(begun)
        self.clock.advance(0)
        return outcome

    # --- Inspecting the state --------------------------------------------------------

    def cart(self, user: str) -> Cart:
        return self.shard.query(lambda cursor: carts.read(cursor, user))

    def quantities(self, user: str) -> dict[str, int]:
        return {line.item: line.quantity for line in self.cart(user).items}

    def stock_of(self, item: str) -> int:
        found = self.stock.query(lambda cursor: inventory.find(cursor, item))
        return 0 if found is None else found.stock

    def pending(self) -> tuple[str, ...]:
        return tuple(begun.order for begun in self.shard.query(orders.pending))

    def placed(self) -> dict[str, dict[str, int]]:
        """Return the placed orders of all users, and their lines."""

        def query(tables: Tables) -> dict[str, dict[str, int]]:
            tables.cursor.execute("SELECT username FROM accounts ORDER BY username")
            users = [row[0] for row in tables.cursor.fetchall()]
            found = [
                order
                for user in users
                if accounts.find(tables, user)
                for order in orders.list_page(tables, user, 1000, None).orders
                if order.status == "placed"
            ]
            return {
                order.id: {line.item: line.quantity for line in order.lines}
                for order in found
            }

        return self.shard.query(query)

    def taken(self) -> dict[str, dict[str, int]]:
        """Return the orders that have an allocation, and their lines."""

        def query(tables: Tables) -> dict[str, dict[str, int]]:
            tables.cursor.execute(
                "SELECT group_id, order_index, item, quantity FROM taking_lines"
                " ORDER BY group_id, order_index, position"
            )
            found: dict[str, dict[str, int]] = {}
            for group, index, item, quantity in tables.cursor.fetchall():
                found.setdefault(f"{group}-{index}", {})[item] = quantity
            return found

        return self.stock.query(query)
