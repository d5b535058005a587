"""The kinds of hold. ``docs/developer/extending.md`` has the recipe for a new one."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple, get_args

from cartnet.base import versions
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import exchanges
from cartnet.shop.orders.holds import flags, refunded
from cartnet.shop.orders.results import HoldLevel, Order, ShippingHold
from cartnet.shop.orders.tables import IS_TEST_PAYMENT, PREORDER_HOLDER, OrderRow, Scope
from cartnet.shop.refunds.disputes import DISPUTED_ORDERS

_LEVELS: Final = get_args(HoldLevel)


class Circumstances(NamedTuple):
    """The facts about an order's holds that its own rows do not show.

    :ivar withdrawals: The result of :func:`flags.find_withdrawals`.
    :ivar is_under_review: Whether the open review of a restore covers the order.
    :ivar partners: The orders that are to be shipped with it.
    :ivar disputed_originals: The disputed orders that it is an exchange for.
    """

    has_exchange_problem: bool = False
    withdrawals: Sequence[tuple[str, str]] = ()
    is_under_review: bool = False
    partners: Sequence[OrderRow] = ()
    disputed_originals: Sequence[OrderRow] = ()


class Kind(NamedTuple):
    """One reason not to ship. Its rule and its SQL must select the same orders.

    A kind without SQL is either a warning, or has a list and a status of its own.

    :ivar refuses_from: The format version from which a shard refuses to ship for this
        reason or, for a warning, lists it. Below that version, the state machine never
        runs the rule, because replicas on an older release would not run it either.
    :ivar applies: The rule, for an order that is neither shipped nor cancelled.
    :ivar describe: Lists the holds, if they have more fields than a kind and a level.
    :ivar query: An SQL query for the log indexes of the orders under **On hold**. It
        must not read every order, and may include shipped and cancelled ones.
    :ivar find: Returns those log indexes itself, where SQL alone cannot decide.
    :ivar condition: An SQL condition for orders that are ``on-hold`` for apps, but that
        stay under **To pack**.
    """

    name: str
    level: HoldLevel
    refuses_from: int
    applies: Callable[[Order, Circumstances], object]
    describe: Callable[[Order, Circumstances], Iterable[ShippingHold]] | None = None
    query: str | None = None
    find: Callable[[Tables, Scope], list[int]] | None = None
    condition: str | None = None


def _list_holders(order: Order, _: Circumstances) -> Iterator[ShippingHold]:
    for name in order.held_by:
        if not name.startswith(PREORDER_HOLDER):
            yield ShippingHold("holder", "blocked", by=name)


def _list_preorders(order: Order, _: Circumstances) -> Iterator[ShippingHold]:
    for name in order.held_by:
        if name.startswith(PREORDER_HOLDER):
            yield ShippingHold(
                "preorder", "blocked", name.removeprefix(PREORDER_HOLDER)
            )


def _list_withdrawals(_: Order, known: Circumstances) -> Iterator[ShippingHold]:
    for order_id, withdrawal in known.withdrawals:
        level: HoldLevel = "manual" if withdrawal == "manual" else "warning"
        is_verified = withdrawal != "unverified"
        yield ShippingHold("withdrawal", level, order=order_id, verified=is_verified)


def _warn_of(kind: str, others: Iterable[OrderRow]) -> Iterator[ShippingHold]:
    for other in others:
        yield ShippingHold(kind, "warning", order=other.order_id, number=other.number)


KINDS: Final = (
    Kind(
        "pending", "blocked", versions.FIRST, lambda order, _: order.stage == "pending"
    ),
    Kind("unpaid", "blocked", versions.FIRST, lambda order, _: order.stage == "unpaid"),
    Kind(
        "cancelled",
        "blocked",
        versions.FIRST,
        lambda order, _: order.stage == "cancelled",
    ),
    Kind(
        "holder",
        "blocked",
        old_rules.APP_HOLDS.since,
        lambda order, _: order.held_by,
        _list_holders,
        query="SELECT log_index FROM orders WHERE held_by IS NOT NULL",
    ),
    # A pre-ordered item is stored as a holder, so the query above selects it too.
    Kind(
        "preorder",
        "blocked",
        old_rules.APP_HOLDS.since,
        lambda order, _: order.held_by,
        _list_preorders,
    ),
    Kind(
        "refunding",
        "blocked",
        old_rules.SHIPPING_HOLDS.since,
        lambda order, _: order.refunding,
        query="SELECT log_index FROM payments WHERE is_refunding = 1",
    ),
    Kind(
        "returned",
        "manual",
        versions.FIRST,
        lambda order, _: order.is_returned,
    ),
    Kind(
        "disputed",
        "manual",
        versions.FIRST,
        lambda order, _: (
            order.disputes and any(d.status != "won" for d in order.disputes)
        ),
        query=DISPUTED_ORDERS,
    ),
    Kind(
        "test_payment",
        "manual",
        versions.FIRST,
        lambda order, _: order.payment is not None and order.payment.test,
        # These orders stay under "To pack", so that an owner can try packing.
        condition="EXISTS (SELECT 1 FROM payments AS p"  # noqa: S608 (made of constants)
        f" WHERE p.log_index = orders.log_index AND ({IS_TEST_PAYMENT}))",
    ),
    Kind(
        "refunded",
        "manual",
        versions.FIRST,  # Two of its three cases refuse only from later versions.
        lambda order, _: refunded.is_refunded(order),
        find=refunded.find_refunded,
    ),
    Kind(
        "exchange",
        "manual",
        old_rules.OPEN_EXCHANGES.since,
        lambda _, known: known.has_exchange_problem,
        find=exchanges.find_held,
    ),
    Kind(
        "withdrawal",
        "manual",
        old_rules.HOLD_LISTS.since,
        lambda _, known: known.withdrawals,
        _list_withdrawals,
        find=lambda tables, _: flags.find_withdrawn(tables),
    ),
    Kind(
        "restored",
        "warning",
        old_rules.HOLD_LISTS.since,
        lambda _, known: known.is_under_review,
    ),
    Kind(
        "original_disputed",
        "warning",
        old_rules.ORDER_CHANGES.since,
        lambda _, known: known.disputed_originals,
        lambda _, known: _warn_of("original_disputed", known.disputed_originals),
    ),
    Kind(
        "ships_with",
        "warning",
        old_rules.ORDER_CHANGES.since,
        lambda _, known: known.partners,
        lambda _, known: _warn_of("ships_with", known.partners),
    ),
)
"""All kinds, in the order in which ``ship_order`` reports them."""

_CANCELLED: Final = (ShippingHold("cancelled", "blocked"),)


def list_enforced_kinds(version: int) -> list[Kind]:
    """Return the kinds that a shard at a format version enforces and shows."""
    return [kind for kind in KINDS if kind.refuses_from <= version]


def find_holds(
    order: Order, known: Circumstances, kinds: Iterable[Kind]
) -> tuple[ShippingHold, ...]:
    """Return an order's holds of some kinds, the most severe first."""
    if order.stage == "shipped":
        return ()
    if order.stage == "cancelled":
        return _CANCELLED
    if not (applying := [each for each in kinds if each.applies(order, known)]):
        return ()
    holds: list[ShippingHold] = []
    for kind in applying:
        if kind.describe is None:
            holds.append(ShippingHold(kind.name, kind.level))
        else:
            holds += kind.describe(order, known)
    return tuple(sorted(holds, key=lambda hold: _LEVELS.index(hold.level)))


def holds_of(
    order: Order, kinds: Iterable[Kind] | None = None
) -> tuple[ShippingHold, ...]:
    """Return the holds of an order that a shard has sent.

    A command's result lacks the list. The holds are then derived from the other
    fields, which show no withdrawal and no restore.
    """
    if order.shipping_holds is not None:
        return order.shipping_holds
    known = Circumstances(order.exchange_problem is not None)
    return find_holds(order, known, KINDS if kinds is None else kinds)


def is_blocked(order: Order) -> bool:
    """Return whether an order that a shard has sent has a hold that stops staff."""
    blocking = (kind for kind in KINDS if kind.level == "blocked")
    return any(hold.level == "blocked" for hold in holds_of(order, blocking))
