"""Compares a shard with a simple model under random command sequences."""

from dataclasses import dataclass, field

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    rule,
    run_state_machine_as_test,
)
from msgspec.structs import replace
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import KEY_SECONDS_MAX, SESSION_SECONDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts.commands import OpenSession
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, RemoveFromCart, SetQuantity
from cartnet.shop.carts.machine import UNKNOWN_ITEM, CartCommand
from cartnet.shop.carts.results import Cart, CartFrozen, CartLine
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AlreadyFinished,
    BeginCheckout,
    Decision,
    FinishCheckout,
    OutOfStock,
    PriceChanged,
    RequestedLine,
    Shortage,
)
from cartnet.shop.checkout.machine import EMPTY_CART
from cartnet.shop.checkout.rejections import (
    already_finished,
    cart_changed,
    out_of_stock,
    price_changed,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.machines.idempotency import CONFLICT
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.orders.views import for_download
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests import examples
from tests.shop.log_fixture import shard

USERS = st.sampled_from(("ada", "bob"))
ITEMS = st.sampled_from(("A", "B", "C"))
KEYS = st.sampled_from((None, "k1", "k2", "k3"))
QUANTITIES = st.integers(1, 3)
KINDS = st.sampled_from(("t", "t", "s", "p", "l"))
TOTALS = st.sampled_from((None, 100))
SEEN = st.sampled_from((None, None, 0, 0, 1))
"""The number of versions by which the customer's cart is outdated; None sends no
version.
"""


@dataclass
class UserModel:
    """The model of one user's cart, orders, idempotency keys and sessions."""

    name: str
    lines: dict[str, int] = field(default_factory=dict)
    version: int = 0
    pending: int | None = None
    orders: dict[int, Order] = field(default_factory=dict)
    totals: dict[int, int | None] = field(default_factory=dict)
    keys: dict[str, tuple[int, object, CommandRejected | int | None]] = field(
        default_factory=dict
    )
    session: str = ""
    session_ends: dict[str, int] = field(default_factory=dict)

    def cart(self) -> Cart:
        lines = tuple(CartLine(*line) for line in self.lines.items())
        return Cart(self.version, lines, order_id(self.pending))

    def begun(self, index: int) -> CheckoutBegun:
        order = self.orders[index]
        lines = tuple(RequestedLine(line.item, line.quantity) for line in order.lines)
        return CheckoutBegun(order.id, index, lines, self.totals[index])


def order_id(index: int | None) -> str | None:
    return None if index is None else f"feed-{index}"


def key_arguments(command: CartCommand) -> object:
    """Return the call name and arguments that are stored with a command's key."""
    match command:
        case AddToCart():
            return "add", command.item, command.quantity
        case SetQuantity():
            return "set", command.item, command.quantity
        case RemoveFromCart():
            return "remove", command.item
        case BeginCheckout():
            return "checkout", command.expected_total


class ShardModel(RuleBasedStateMachine):
    """Applies random commands of two users, and compares them with a model."""

    def __init__(self) -> None:
        super().__init__()
        self.group = shard()
        self.users = {name: UserModel(name) for name in ("ada", "bob")}
        self.begun: list[tuple[str, CheckoutBegun]] = []
        self.sent: list[tuple[str, CartCommand]] = []
        for username in self.users:
            self.group.log_in(username)
            self._log_in(username)

    def _log_in(self, username: str) -> None:
        session = f"{username}-{self.group.index}"
        self.group.do(OpenSession(username, f"hash-of-{username}", session))
        user = self.users[username]
        user.session = session
        user.session_ends[session] = self.group.time + SESSION_SECONDS_MAX

    @rule(username=USERS)
    def log_in(self, username: str) -> None:
        self._log_in(username)

    @rule(seconds=st.sampled_from((1, KEY_SECONDS_MAX // 2, SESSION_SECONDS_MAX // 4)))
    def wait(self, seconds: int) -> None:
        self.group.time += seconds

    @rule(
        username=USERS, key=KEYS, item=ITEMS, quantity=QUANTITIES, unknown=st.booleans()
    )
    def add(
        self, username: str, key: str | None, item: str, quantity: int, unknown: bool
    ) -> None:
        session = self.users[username].session
        unknown = unknown and item == "C"
        self._do(username, AddToCart(session, key, item, quantity, unknown))

    @rule(username=USERS, key=KEYS, item=ITEMS, quantity=st.integers(0, 3))
    def set_quantity(
        self, username: str, key: str | None, item: str, quantity: int
    ) -> None:
        session = self.users[username].session
        self._do(username, SetQuantity(session, key, item, quantity))

    @rule(username=USERS, key=KEYS, item=ITEMS)
    def remove(self, username: str, key: str | None, item: str) -> None:
        session = self.users[username].session
        self._do(username, RemoveFromCart(session, key, item))

    @rule(username=USERS, key=KEYS, expected_total=TOTALS, older=SEEN)
    def begin(
        self,
        username: str,
        key: str | None,
        expected_total: int | None,
        older: int | None = None,
    ) -> None:
        user = self.users[username]
        seen = None if older is None else max(0, user.version - older)
        begin = BeginCheckout(user.session, key, expected_total, seen)
        result = self._do(username, begin)
        if isinstance(result, CheckoutBegun):
            self.begun.append((username, result))

    @rule(choice=st.integers(0, 1000), kind=KINDS)
    def finish(self, choice: int, kind: str) -> None:
        """Finish a random order, which may be finished already."""
        if self.begun:
            self._finish(*self.begun[-1 - choice % len(self.begun)], kind)

    @rule(username=USERS, key=KEYS, kind=KINDS)
    def check_out(self, username: str, key: str | None, kind: str) -> None:
        """Begin and finish a checkout, then retry it as if the response was lost."""
        self.add(username, None, "A", 1, unknown=False)
        self.begin(username, key, None)
        if self.begun:
            self._finish(*self.begun[-1], kind)
        self.begin(username, key, None)

    def _finish(self, username: str, begun: CheckoutBegun, kind: str) -> None:
        lines = tuple(
            AllocatedLine(line.item, f"Item {line.item}", line.quantity, 7)
            for line in begun.lines
        )
        total = sum(line.quantity * line.price for line in lines)
        decision: Decision
        match kind:
            case "t":
                decision = Allocated(lines, total, self.group.time)
            case "s":
                decision = OutOfStock((Shortage(lines[0].item, 2, 1),))
            case "p":
                decision = PriceChanged(total, lines)
            case _:
                decision = AlreadyFinished()
        expected = self._expect_finish(self.users[username], begun.index, decision)

        result = self.group.do(FinishCheckout(begun.order, decision))

        assert result == expected

    @rule(
        choice=st.integers(0, 3),
        seconds=st.sampled_from((0, 0, 0, KEY_SECONDS_MAX - 1, KEY_SECONDS_MAX)),
    )
    def repeat(self, choice: int, seconds: int) -> None:
        """Retry a recent command as if its response was lost."""
        if not self.sent:
            return
        self.group.time += seconds
        username, command = self.sent[-1 - choice % len(self.sent)]
        result = self._do(username, command)
        if isinstance(result, CheckoutBegun):
            self.begun.append((username, result))

    def _do(self, username: str, command: CartCommand) -> CommandResult:
        self.sent.append((username, command))
        expected = self._expect(self.users[username], command)
        result = self.group.do(command)
        assert result == expected, (result, expected)
        return result

    def _expect(self, user: UserModel, command: CartCommand) -> CommandResult:
        now, index = self.group.time, self.group.index + 1
        if now >= user.session_ends[command.session]:
            return UNAUTHENTICATED
        key = command.key
        if key in user.keys and now - user.keys[key][0] < KEY_SECONDS_MAX:
            _, used_for, outcome = user.keys[key]
            if used_for != key_arguments(command):
                return CONFLICT
            if isinstance(outcome, CommandRejected):
                return outcome
            if outcome is None:
                return user.cart()
            if user.orders[outcome].status == "pending":
                return user.begun(outcome)
            return user.orders[outcome]
        result = self._expect_new(user, index, command)
        if key is not None and not isinstance(result, CartFrozen):
            new_outcome: CommandRejected | int | None = None
            if isinstance(result, CommandRejected):
                new_outcome = result
            elif isinstance(result, CheckoutBegun):
                new_outcome = index
            user.keys[key] = (now, key_arguments(command), new_outcome)
        return result

    def _expect_new(
        self, user: UserModel, index: int, command: CartCommand
    ) -> CommandResult:
        unknown = getattr(command, "unknown_item", False)
        if unknown and command.quantity:
            return UNKNOWN_ITEM
        if user.pending is not None:
            return CartFrozen(f"feed-{user.pending}")
        before = dict(user.lines)
        match command:
            case AddToCart():
                quantity = user.lines.get(command.item, 0) + command.quantity
                user.lines[command.item] = quantity
            case SetQuantity() if command.quantity:
                user.lines[command.item] = command.quantity
            case SetQuantity() | RemoveFromCart():
                user.lines.pop(command.item, None)
            case BeginCheckout():
                if command.cart_version not in (None, user.version):
                    return cart_changed(user.cart())
                if not user.lines:
                    return EMPTY_CART
                lines = tuple(
                    ShownLine(item, None, quantity, None)
                    for item, quantity in user.lines.items()
                )
                seen = command.cart_version
                order = Order(f"feed-{index}", "pending", lines, None, None, seen)
                user.orders[index] = replace(
                    order, user=user.name, delivery="open", changes=()
                )
                user.totals[index] = command.expected_total
                user.pending = index
                return user.begun(index)
        user.version += user.lines != before
        return user.cart()

    def _expect_finish(
        self, user: UserModel, index: int, decision: Decision
    ) -> CommandResult:
        if index not in user.orders:
            return NoResult()
        if user.orders[index].status == "placed":
            return user.orders[index]
        user.pending = None
        if isinstance(decision, Allocated):
            lines = tuple(
                ShownLine(line.item, line.name, line.quantity, line.price)
                for line in decision.lines
            )
            user.orders[index] = replace(
                user.orders[index],
                status="placed",
                lines=lines,
                total=decision.total,
                placed_at=decision.taken_at,
            )
            user.lines.clear()
            user.version += 1
            return user.orders[index]
        del user.orders[index]
        match decision:
            case OutOfStock():
                refusal = out_of_stock(decision)
            case PriceChanged():
                refusal = price_changed(decision)
            case AlreadyFinished():
                refusal = already_finished()
        for key, (time, used_for, outcome) in user.keys.items():
            if outcome == index:
                user.keys[key] = (time, used_for, refusal)
        return refusal

    @invariant()
    def reads_are_the_models(self) -> None:
        pending = []
        for username, user in self.users.items():
            cart = self.group.read(lambda c, u=username: carts.read(c, u))
            assert cart == user.cart()
            page = self.group.read(
                lambda c, u=username: orders.list_page(c, u, 1000, None)
            )
            newest_first = sorted(user.orders.items(), reverse=True)
            assert list(page.orders) == [for_download(o) for _, o in newest_first]
            if user.pending is not None:
                pending.append(user.begun(user.pending))
        pending.sort(key=lambda begun: begun.index)
        assert self.group.read(orders.pending) == tuple(pending)
        finished = self.group.read(orders.finished_index)
        assert all(begun.index > finished for begun in pending)

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


class ShardModelTests(SynchronousTestCase):
    def test_shard_matches_the_model(self) -> None:
        """Results match the model, and a replay gives equal tables (S4, S6)."""
        run_state_machine_as_test(
            ShardModel,
            settings=examples(60, stateful_step_count=40),
        )
