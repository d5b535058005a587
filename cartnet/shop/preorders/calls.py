"""API calls, their arguments and their responses for pre-orders."""

from typing import Final

import msgspec

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.annotations import Logged
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, ItemId, Note, OrderId, SingleLine, Stock
from cartnet.shop.catalogue.details import PreorderDate
from cartnet.shop.preorders import queries
from cartnet.shop.preorders.delays import AnnounceDelay
from cartnet.shop.preorders.queries import WaitingOrder, WaitingPart
from cartnet.shop.preorders.totals import ShardTotals, add_up


class ListPreordersArgs(Arguments, frozen=True):
    """Selects the awaited items, or one item's waiting orders.

    :ivar item: Lists the orders that wait for this item, in pages of 200.
    :ivar after: The value of ``next`` in the previous response. A page that you request
        within ten seconds of the one before may repeat that page's totals.
    """

    item: Logged[ItemId] | None = None
    after: Index = 0


class ReleasePreordersArgs(Arguments, frozen=True, omit_defaults=True):
    """The arguments of ``release_preorders``.

    :ivar on_hand: The number of unpacked units on the shelf, if too few have arrived.
        The item may then keep its date. The call sets aside the units of unpacked
        orders that do not wait for the item, and releases the oldest placed orders that
        the rest can fill.
    """

    item: Logged[ItemId]
    on_hand: Stock | None = None


class AnnouncePreorderDelayArgs(Arguments, frozen=True):
    """The arguments of ``announce_preorder_delay``.

    :ivar note: A text to add to each mail. Customers also see it in their order's
        history.
    """

    item: Logged[ItemId]
    note: Note | None = None


class AnnounceDelayArgs(Arguments, frozen=True):
    order: OrderId
    item: ItemId
    preorder_date: PreorderDate
    staff: SingleLine
    note: Note | None = None
    ships_on: PreorderDate | None = None
    agree_by: PreorderDate | None = None
    unmailed: Flag = False


class FindUninformedArgs(Arguments, frozen=True):
    item: ItemId
    preorder_date: PreorderDate
    after: Index


class PageWaitingArgs(Arguments, frozen=True):
    item: ItemId
    after: Index


class AddUpPreordersArgs(Arguments, frozen=True):
    item: ItemId | None = None
    after: ItemId | None = None


class AwaitedItem(msgspec.Struct):
    """An item that is due, or that orders wait for.

    :ivar preorder_date: Its present date; null if it has none, or has been removed.
    """

    item: str
    name: str | None
    preorder_date: str | None = None
    units: int = 0
    orders: int = 0


class Preorders(msgspec.Struct, omit_defaults=True):
    """The awaited items, those without a date first and then by date.

    :ivar unsettled: Whether the requested item is just being ordered or restocked.
    :ivar missing_shards: The shards that did not respond, whose orders are left out.
    :ivar orders: A page of the orders that wait for the requested item, oldest first.
    :ivar next: The value of ``after`` for the next page, if there is one.
    :ivar expected: The requested item's stock plus its waiting units. It is absent if
        the item has no date or no tracked stock, if it is ``unsettled``, or if a shard
        does not respond.
    :ivar expected_on_hand: The item's stock plus its unrefunded units in all orders
        that are neither cancelled, packed nor shipped, including unpaid and held ones.
        It is absent whenever ``expected`` is, and after the first page.
    :ivar lost_shards: The shards that were declared lost. Their orders are left out,
        so the expected numbers may be too low.
    :ivar truncated: Whether ``items`` leaves out some items.
    """

    items: list[AwaitedItem]
    unsettled: bool
    missing_shards: list[str]
    orders: list[WaitingOrder] | None = None
    next: int | None = None
    expected: int | None = None
    expected_on_hand: int | None = None
    lost_shards: tuple[str, ...] = ()
    truncated: bool = False


class ReleasedPreorders(msgspec.Struct, frozen=True):
    """The number of orders that were waiting for the item, and no longer are."""

    released: int


class AnnouncedDelay(msgspec.Struct, frozen=True, omit_defaults=True):
    """The numbers of waiting orders that did not know the item's date.

    :ivar announced: The orders that get a mail now.
    :ivar unreachable: The orders that get no mail, because they have no email address
        or already have 80 changes.
    :ivar postponed: The orders that get no mail yet, because their customers have not
        finished paying by card. Repeat the call once they have.
    :ivar need_consent: Those of the ``announced`` orders that staff must cancel unless
        the customer agrees to wait. They have an ``agree_by`` in ``list_preorders``.
    """

    announced: int
    unreachable: int
    postponed: int = 0
    need_consent: int = 0


LIST_PREORDERS: Final = Call(
    "list_preorders",
    ListPreordersArgs,
    "staff",
    "List the pre-ordered items that orders wait for. The response has up to 200 of"
    " them: first those without a date, then the earliest. Later ones appear as these"
    " are released. It also has up to 200 items whose date has come",
    Preorders,
    right="orders",
    http="GET /preorders",
    group="router",
    audit="staff",
    is_audited=lambda args: args.item is not None,  # Only then are customers named.
)

RELEASE_PREORDERS: Final = Call(
    "release_preorders",
    ReleasePreordersArgs,
    "staff",
    "Release the orders that wait for an item. Clear the item's `preorder_date`"
    " first, unless you give `on_hand`. A call that fails may have released some"
    " orders, and is safe to repeat",
    ReleasedPreorders,
    right="orders",
    http="POST /preorders/release",
    errors=("conflict",),
    group="router",
    audit="staff",
)

ANNOUNCE_PREORDER_DELAY: Final = Call(
    "announce_preorder_delay",
    AnnouncePreorderDelayArgs,
    "staff",
    "Announce an item's `preorder_date` to the waiting orders that do not know it yet."
    " Each gets the change `delayed`. Its customer gets a mail only if the day on which"
    " the whole order ships has changed. Items of one order"
    " that move to the same date cause one change. If the date is missing or past, the"
    " call fails with the reason `no_new_date`. A call that fails may have reached"
    " some customers, and is safe to repeat",
    AnnouncedDelay,
    right="orders",
    http="POST /preorders/announce-delay",
    errors=("conflict",),
    group="router",
    audit="staff",
)

ANNOUNCE_DELAY: Final = Call(
    "announce_delay", AnnounceDelayArgs, "replica", group="shard", command=AnnounceDelay
)

FIND_WAITING_ORDERS: Final = Call(
    "find_waiting_orders",
    ListPreordersArgs,
    "replica",
    response=WaitingPart,
    group="shard",
    query=lambda tables, args: queries.find_waiting(tables, args.item, args.after),
)

FIND_UNINFORMED_ORDERS: Final = Call(
    "find_uninformed_orders",
    FindUninformedArgs,
    "replica",
    response=WaitingPart,
    group="shard",
    query=lambda tables, args: queries.find_uninformed(
        tables, args.item, args.preorder_date, args.after
    ),
)

PAGE_WAITING_ORDERS: Final = Call(
    "page_waiting_orders",
    PageWaitingArgs,
    "replica",
    response=WaitingPart,
    group="shard",
    query=lambda tables, args: queries.find_page(tables, args.item, args.after),
)

ADD_UP_PREORDERS: Final = Call(
    "add_up_preorders",
    AddUpPreordersArgs,
    "replica",
    response=ShardTotals,
    group="shard",
    query=lambda tables, args: add_up(tables, args.item, args.after or ""),
)

CALLS: Final = (
    LIST_PREORDERS,
    RELEASE_PREORDERS,
    ANNOUNCE_PREORDER_DELAY,
    ANNOUNCE_DELAY,
    FIND_WAITING_ORDERS,
    FIND_UNINFORMED_ORDERS,
    PAGE_WAITING_ORDERS,
    ADD_UP_PREORDERS,
)
