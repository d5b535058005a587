"""The commands that begin an order for staff, and their rule in a shard."""

from typing import Annotated, ClassVar, Final, override

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.currencies import Currency
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import Since
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.checkout.commands import BeginCheckout, RequestedLine
from cartnet.shop.checkout.machine import stored_result
from cartnet.shop.machines import idempotency, old_rules
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import check_not_replaced, successors_of, with_copies
from cartnet.shop.orders.fulfilment import PENDING
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.orders.steps.planner import check_settled
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.orders.unit_counts import count_if_exchanged
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.pricing.results import ReturnedUnits, StaffDiscount
from cartnet.shop.refunds import moves
from cartnet.shop.sessions.users import AccountIdentity
from cartnet.shop.staff_orders import additions, adoption, follow_ups


class BeginStaffOrder(
    BeginCheckout, frozen=True, kw_only=True, tag="begin_staff_order"
):
    """Create a pending order for the guest ``username``, who owns the idempotency key.

    :ivar arguments: A hash of the call's arguments. Only this is stored with the key.
    :ivar texts: The lines' personal texts as JSON, by item.
    :ivar user: The account that is to own the order once it is placed.
    """

    call = "create_order"
    # If two commands insert the same key, one retries and finds it.
    locks: ClassVar[tuple[Lock, ...]] = (Lock.FUTURE_OWNER,)

    username: str
    lines: tuple[RequestedLine, ...]
    entry: StaffEntry
    arguments: str
    texts: Annotated[dict[str, str | None], Since(versions.V11)] = msgspec.field(
        default_factory=dict
    )
    user: Annotated[str | None, Since(versions.V15)] = None

    @override
    def key_arguments(self) -> list[str]:
        return [self.arguments]


class BeginFollowUp(BeginStaffOrder, frozen=True, kw_only=True, tag="begin_follow_up"):
    """Begin a successor or an exchange, if the state of its original allows that."""

    locks = (Lock.FOLLOW_UPS, Lock.ORDER)

    @property
    def order(self) -> str | None:
        """The id of the original, which is the order to lock."""
        return self.entry.copied_from


class BeginAddition(BeginStaffOrder, frozen=True, kw_only=True, tag="begin_addition"):
    """Begin an order that is to be shipped with its original, if that is unshipped."""

    locks = (Lock.ORDER,)

    @property
    def order(self) -> str | None:
        """The id of the original, which is the order to lock."""
        return self.entry.copied_from


def _begin(
    tables: Tables,
    index: int,
    now: int,
    command: BeginStaffOrder | BeginFollowUp | BeginAddition,
) -> CommandResult:
    keyed = idempotency.keyed_call(command.username, command)
    assert keyed is not None, "the handler requires a key"
    # Read the guest's keys only once. On PostgreSQL, a second read could find the key
    # of a concurrent request, which would then be overwritten as if it had expired.
    idempotency.read_ahead(tables, command.username)
    if (stored := stored_result(tables, keyed, now)) is not None:
        return stored
    if (group_id := group.group_id(tables)) is None:
        return group.NOT_BOOTSTRAPPED
    if command.user is not None:
        if (account := accounts.find(tables, command.user)) is None:
            return accounts.UNKNOWN_ACCOUNT
        owner = AccountIdentity(account.username, account.created_at)
        command = replace(command, entry=replace(command.entry, account=owner))
    original = _find_original(tables, command.entry)
    links = adoption.NO_LINKS
    if original is not None and command.entry.replaces:
        if isinstance(found := adoption.find_links(tables, original), CommandRejected):
            return found
        links = found
    if rejection := _check_original(tables, original, command):
        if rejection.code != "unavailable":
            idempotency.store_outcome(tables, index, now, keyed, rejection)
        return rejection
    if original is not None:
        command = _with_sold_share(tables, original, command)
        _update_original(tables, index, original, command.entry)
        command = _with_restock(original, _with_code_of(original, command))
        if command.entry.replaces:
            command = replace(command, source=original.source)
    command = _with_percentage(tables, command)
    lines = [
        CartLineRow(ln.item, at, ln.quantity, command.texts.get(ln.item))
        for at, ln in enumerate(command.lines)
    ]
    cart = CartRow(command.username, lines=tuple(lines))
    order = orders.begin(tables, index, group_id, cart, command, command.entry)
    if original is not None:
        copy = _as_copy(tables, order, original, command)
        tables.put(adoption.link(tables, copy, links, command.entry.by))
    idempotency.store_outcome(tables, index, now, keyed, index)
    return orders.to_checkout_begun(order)


def _as_copy(
    tables: Tables, order: OrderRow, original: OrderRow, command: BeginStaffOrder
) -> OrderRow:
    is_follow_up = isinstance(command, BeginFollowUp)
    is_linked = is_follow_up or command.entry.ships_with
    return replace(
        order,
        copied_from=original.log_index,
        is_follow_up=int(is_follow_up),
        is_trial=int(is_linked and _is_test_order(tables, original)),
    )


def can_begin(tables: Tables, now: int, command: BeginStaffOrder) -> bool:
    """Return whether a command has a new key, and its original allows the order."""
    keyed = idempotency.keyed_call(command.username, command)
    assert keyed is not None, "the handler requires a key"
    if idempotency.find_outcome(tables, keyed, now) is not None:
        return False
    original = _find_original(tables, command.entry)
    return _check_original(tables, original, command) is None


def _find_original(tables: Tables, entry: StaffEntry) -> OrderRow | None:
    if entry.copied_from and old_rules.LISTED_COPIES.is_available(
        group.version(tables)
    ):
        return orders.by_id(tables, entry.copied_from)
    return None


def _is_test_order(tables: Tables, order: OrderRow) -> bool:
    if not order.is_trial:
        return False
    payment = tables.get(PaymentRow, order.log_index)
    return payment is None or not payment.livemode


def _check_original(
    tables: Tables, original: OrderRow | None, command: BeginStaffOrder
) -> CommandRejected | None:
    """Return the reason why the original's state forbids the new order, if it does."""
    if not isinstance(command, BeginFollowUp | BeginAddition):
        return None
    if original is None:
        return follow_ups.NO_ORIGINAL
    if rejection := check_settled(tables, original):
        return rejection
    if isinstance(command, BeginFollowUp):
        return _check_follow_up(tables, original, command)
    return PENDING if original.placed_at is None else additions.check(tables, original)


def _check_follow_up(
    tables: Tables, original: OrderRow, command: BeginFollowUp
) -> CommandRejected | None:
    order, entry = with_copies(tables, original), command.entry
    if not entry.replaces:
        if counts := count_if_exchanged(tables, original):
            order = replace(order, unit_counts=counts.to_response())
        return follow_ups.check_exchange(order, entry.returned)
    assert command.decimals is not None, "the handler sets the currency"
    currency = Currency(command.currency, command.decimals)
    if rejection := follow_ups.check_replacement(order, currency):
        return rejection
    if rejection := check_not_replaced(successors_of(tables, original)):
        return rejection
    if (payment := tables.get(PaymentRow, original.log_index)) is None:
        return None
    if moves.recipient_of(tables, payment) is not None:
        return moves.ALREADY_MOVED  # That successor was cancelled ahead of the move.
    if entry.paid_by is None or command.expected_total != payment.amount:
        return follow_ups.PAYMENT_DIFFERS
    return None


def _update_original(
    tables: Tables, index: int, original: OrderRow, entry: StaffEntry
) -> None:
    """Promise the original's payment to a successor, or list an addition in it."""
    if entry.replaces and (payment := tables.get(PaymentRow, original.log_index)):
        tables.put(replace(payment, moves_to=index))
    if entry.ships_with:
        additions.link(tables, original, index)


def _with_code_of(original: OrderRow, command: BeginStaffOrder) -> BeginStaffOrder:
    """Make a successor record its original's discount code, unless it applies one."""
    if not command.entry.replaces:
        return command
    breakdown, choice = decode_breakdown(original.breakdown), command.choice
    if breakdown is None or choice is None or choice.discount_code is not None:
        return command
    choice = replace(
        choice,
        discount_code=breakdown.discount_code,
        staff_discount=choice.staff_discount or StaffDiscount(),
    )
    return replace(command, choice=choice)


def _with_percentage(tables: Tables, command: BeginStaffOrder) -> BeginStaffOrder:
    """Record in the entry any percentage that staff take off all lines."""
    discount = command.choice.staff_discount if command.choice else None
    is_recorded = old_rules.RECORDED_PERCENTAGES.is_available(group.version(tables))
    if discount is None or not is_recorded:
        return command
    entry = replace(command.entry, discount_percent=discount.percent)
    return replace(command, entry=entry)


def _with_sold_share(
    tables: Tables, original: OrderRow, command: BeginStaffOrder
) -> BeginStaffOrder:
    """Record in an exchange which returned units count as sold, rather than owed."""
    entry = command.entry
    if entry.returned and (counts := count_if_exchanged(tables, original)):
        entry = replace(entry, returned_sold=counts.sold_share(entry.returned))
    return replace(command, entry=entry)


def _with_restock(original: OrderRow, command: BeginStaffOrder) -> BeginStaffOrder:
    """Make an exchange's allocation restock the returned units, if staff want that."""
    if not (units := command.entry.restocked_units):
        return command
    assert command.choice is not None, "the handler sets the choice"
    lines = tuple([(line.item, line.quantity) for line in units])
    restock = ReturnedUnits(original.log_index, lines)
    return replace(command, choice=replace(command.choice, restock=restock))


SHARD: Final = Part(rules=(_begin,))
