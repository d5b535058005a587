"""Row locks for commands, always taken in the same order to prevent deadlocks.

Each command declares its locks; see :mod:`cartnet.shop.machines.locks`. The invoice
counters are locked first, then accounts and API tokens, the terms of sale, the
catalogue, the trial link, a discount code, and items sorted by id. The other counters
come last: the catalogue's revision and the last feed offset. Order changes avoid these
two counters (:mod:`cartnet.postgres.backlog`).
"""

from collections.abc import Callable, Iterable
from typing import Any, Final, assert_never

import msgspec

from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.postgres import backlog
from cartnet.postgres.objects import TransactionObjects
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command, InitGroup, RecordClockSkew
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import CreateGuest
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.books.commands import FinishDocuments
from cartnet.shop.carts.machine import CartCommand
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.catalogue import import_jobs, view
from cartnet.shop.catalogue.commands import ChangeItems, ContinueImport
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    ImportedItemRow,
    ItemRow,
    SalesRow,
)
from cartnet.shop.checkout.closing import TrialLinkRow
from cartnet.shop.checkout.commands import BeginCheckout, Restock
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.checkout.tables import (
    AllocationRow,
    PartialRestockRow,
    RestockRow,
    StockSwapRow,
)
from cartnet.shop.checkout.units import units_of
from cartnet.shop.discounts.tables import DiscountRow
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.tables import BooksRow, DocumentRow
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.holds.flags import OrderFlagsRow
from cartnet.shop.orders.rules import parse_log_index
from cartnet.shop.orders.tables import (
    HoldRow,
    InventoryCountersRow,
    OrderEventRow,
    OrderRow,
    PaymentRow,
    PaymentSessionRow,
)
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.pricing.tables import CurrencyRow
from cartnet.shop.refunds import disputes, history
from cartnet.shop.refunds.tables import DisputeRow, RefundRow
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.settings.tables import SettingsRow
from cartnet.shop.swaps.commands import SwapStock
from cartnet.shop.tax_table.tables import TaxTableRow

_ON_CART: Final = CartCommand | BeginCheckout

_TERMS: Final = int.from_bytes(b"cartnetT")
"""The id of the advisory lock on the terms of sale: the settings, discount codes, sales
and tax table.

Checkouts take the lock in shared mode, and a change to the terms takes it exclusively.
So a checkout never commits with terms that have already been replaced. A row lock would
not do: the settings have no row until they are first saved, and a steady stream of
checkouts could starve a change.

Restocks and swaps also take it in shared mode. Commands that may change any item, such
as the steps of an import job, take it exclusively instead of locking the items.
"""

_LOCK_TERMS: Final = f"SELECT pg_advisory_xact_lock({_TERMS})"
_SHARE_TERMS: Final = f"SELECT pg_advisory_xact_lock_shared({_TERMS})"
_LOCK_CATALOGUE: Final = f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetC')})"

LOCK_BOOKS: Final = f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetB')})"
"""The SQL that locks the counters for invoice and credit note numbers.

A PostgreSQL sequence is not used, because every rollback would leave a gap.
"""

_LOCK_WITHDRAWALS: Final = (
    f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetW')})"
)
_LOCK_REDIRECTS: Final = f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetA')})"
_LOCK_PRODUCT_REVIEWS: Final = (
    f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetY')})"
)
_LOCK_VISITS: Final = f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetH')})"
LOCK_FOLLOW_UPS: Final = f"SELECT pg_advisory_xact_lock({int.from_bytes(b'cartnetF')})"

_BY_SESSION = "username = (SELECT username FROM sessions WHERE session = ?)"
_SESSION_COLUMNS = """
SELECT s.username, s.opened_index, s.ends_at, s.latest,
  (SELECT COALESCE(MAX(number), 0) FROM remembered_keys k
    WHERE k.username = s.username),
  (SELECT number FROM remembered_keys k WHERE k.username = s.username AND k.key = ?)
"""
_SELECT_SESSION = f"{_SESSION_COLUMNS} FROM sessions s WHERE s.session = ?"
_SELECT_SESSION_AND_CART = f"""
{_SESSION_COLUMNS}, c.version, c.pending, l.item, l.added_index, l.quantity, l.texts
FROM sessions s LEFT JOIN carts c ON c.username = s.username
  LEFT JOIN cart_lines l ON l.username = s.username
WHERE s.session = ? ORDER BY l.added_index
"""
_BY_ORDER = "username = (SELECT username FROM orders WHERE log_index = ?)"
_LOCK_SESSION_ORDERS = """
SELECT FROM orders WHERE username = (SELECT username FROM sessions WHERE session = ?)
ORDER BY log_index FOR UPDATE
"""
_LOCK_WITH_COPIES = """
SELECT log_index, additions FROM orders
WHERE log_index = ANY(?::bigint[]) OR copied_from = ANY(?::bigint[])
ORDER BY log_index FOR UPDATE
"""


def lock(tables: TransactionObjects, command: Command) -> None:
    """Lock the rows that a command declares, so that conflicting commands wait."""
    if isinstance(command, InitGroup | RecordClockSkew):
        return  # The command runner locks the group's row before it reads it.
    locks: tuple[Lock, ...] | None = getattr(command, "locks", None)
    assert locks is not None, (
        "a command that declares no locks can only run as part of another command"
    )
    for rows in locks:
        _lock_rows(tables, rows, command)


def _lock_rows(tables: TransactionObjects, rows: Lock, command: Any) -> None:
    cursor = tables.cursor
    match rows:
        case Lock.NAMED_ACCOUNT:
            _lock_account(cursor, "username = ?", command.username)
        case Lock.GUEST_ACCOUNT:
            if command.guest_session is not None:
                _lock_account(cursor, _BY_SESSION, command.guest_session)
        case Lock.SESSION_ACCOUNT:
            _lock_account(cursor, _BY_SESSION, command.session)
        case Lock.OPERATOR_ACCOUNT:
            _lock_account(cursor, "username = ?", OPERATOR)
        case Lock.API_TOKEN:
            cursor.execute(
                "SELECT name FROM tokens WHERE session = ? FOR UPDATE",
                (command.session,),
            )
        case Lock.ORDER:
            # No row protects the idempotency keys of staff. If two commands with the
            # same key race, one fails on the unique index.
            _lock_order(cursor, command.order)
        case Lock.FUTURE_OWNER:
            if command.user is not None:
                _lock_account(cursor, "username = ?", command.user)
            elif command.entry.copied_from is not None:
                _lock_order(cursor, command.entry.copied_from)
        case Lock.NAMED_ORDERS:
            cursor.execute(
                "SELECT FROM orders WHERE username = ? ORDER BY log_index FOR UPDATE",
                (command.username,),
            )
        case Lock.GUEST_ORDERS:
            if command.guest_session is not None:
                cursor.execute(_LOCK_SESSION_ORDERS, (command.guest_session,))
        case Lock.LINKED_ORDERS:
            _lock_linked_orders(cursor, command.order)
        case Lock.UNPAID_ORDERS:
            cursor.execute(
                "SELECT FROM orders WHERE log_index IN (SELECT log_index FROM holds)"
                " ORDER BY log_index FOR UPDATE"
            )
        case Lock.LISTED_ORDERS:
            cursor.execute(
                "SELECT FROM orders WHERE log_index = ANY(?::bigint[])"
                " ORDER BY log_index FOR UPDATE",
                (command.order_indexes,),
            )
        case Lock.SETTINGS:
            cursor.execute(_LOCK_TERMS)
        case Lock.CATALOGUE:
            cursor.execute(_LOCK_CATALOGUE)
        case Lock.DISCOUNT:
            cursor.execute(_LOCK_TERMS)
            # Drain the backlog first, because it may hold uncounted uses of the code.
            backlog.queue_drain(cursor.transaction)
            tables.queue_get(DiscountRow, command.code, lock=True)()
        case Lock.ALL_DISCOUNTS:
            # With checkouts held up, only a drain can change a code. This excludes it.
            # Responses to orders wait for a drain, so skip it if no code can change.
            if _may_rewrite_codes(tables, command):
                backlog.queue_drain(cursor.transaction)
        case Lock.UNMATCHED_PAYMENT:
            key = command.order, command.reference
            tables.queue_get(UnmatchedPaymentRow, key, lock=True)()
        case Lock.ITEM:
            _lock_items(tables, [command.item])
        case Lock.SUBSCRIBER:
            cursor.execute(
                "SELECT name FROM receivers WHERE name = ? FOR UPDATE", (command.name,)
            )
        case Lock.ALL_SUBSCRIBERS:
            cursor.execute("SELECT name FROM receivers ORDER BY name FOR UPDATE")
        case Lock.CURRENCY:
            cursor.execute("SELECT id FROM recorded_currency FOR UPDATE")
        case Lock.BOOKS:
            cursor.execute(LOCK_BOOKS)
        case Lock.FOLLOW_UPS:
            cursor.execute(LOCK_FOLLOW_UPS)
        case Lock.FOLLOW_UPS_IF_LINKED:
            cursor.execute(
                f"{LOCK_FOLLOW_UPS} FROM orders WHERE log_index = ?"
                " AND (copied_from IS NOT NULL OR additions IS NOT NULL)",
                (parse_log_index(command.order),),
            )
        case Lock.WITHDRAWALS:
            cursor.execute(_LOCK_WITHDRAWALS)
        case Lock.REDIRECTS:
            cursor.execute(_LOCK_REDIRECTS)
        case Lock.PRODUCT_REVIEWS:
            cursor.execute(_LOCK_PRODUCT_REVIEWS)
        case Lock.VISITS:
            cursor.execute(_LOCK_VISITS)
        case _:
            assert_never(rows)


def _may_rewrite_codes(tables: Tables, command: Command) -> bool:
    if isinstance(command, ContinueImport):
        return import_jobs.next_work(tables, now=0) == "scan"
    if isinstance(command, ChangeItems):
        return any(change.group is not None for change in command.items)
    return True


def lock_for_checkout(inventory: TransactionObjects, begun: CheckoutBegun) -> None:
    """Lock and cache the terms of sale and the items, and draw an order number.

    It takes one round trip.
    """
    inventory.cursor.execute(_SHARE_TERMS)
    # Draw after the lock, which staff hold while they set the next number.
    fetch_number = inventory.cursor.queue_nextval("order_number")
    kinds: list[type[Any]] = [SettingsRow, SalesRow, TaxTableRow]
    if group.first_version(inventory) < versions.V8:
        kinds.append(BooksRow)
    fetches = [inventory.queue_get(kind, 1) for kind in kinds]
    if begun.choice is not None and begun.choice.trial is not None:
        fetches.append(inventory.queue_get(TrialLinkRow, 1, lock=True))
    code = None if begun.choice is None else begun.choice.discount_code
    items = {line.item for line in begun.lines}
    if begun.choice is not None and begun.choice.restock is not None:
        # The caller's lock on the exchange's original protects that order's allocation.
        items.update([item for item, _ in begun.choice.restock.lines])
    _lock_code_and_items(inventory, code, items)
    for fetch in fetches:
        fetch()
    inventory.cache(InventoryCountersRow(numbers=fetch_number() - 1))


def lock_for_restock(inventory: TransactionObjects, command: Restock) -> None:
    """Lock and cache the restocked items, and the order's discount code.

    The code is locked because the restock may undo the order's use of it.

    The caller's lock on the order protects the order's allocation.
    """
    inventory.cursor.execute(_SHARE_TERMS)
    order = command.group_id, command.index
    fetch_allocation = inventory.queue_get(AllocationRow, order)
    fetch_restock = inventory.queue_get(RestockRow, order)
    if command.refund is not None:
        inventory.queue_get(PartialRestockRow, (*order, command.refund))()
    fetch_restock()
    if (allocation := fetch_allocation()) is not None:
        items = [line.item for line in command.lines or ()] or units_of(allocation)
        _lock_code_and_items(inventory, allocation.discount_code, items)


def lock_for_swap(inventory: TransactionObjects, command: SwapStock) -> None:
    """Lock and cache the terms of sale, and the old and new items of a swap.

    The caller's lock on the order protects the order's allocation.
    """
    inventory.cursor.execute(_SHARE_TERMS)
    order = command.group_id, command.index
    fetches = [
        inventory.queue_get(SettingsRow, 1),
        inventory.queue_get(SalesRow, 1),
        inventory.queue_get(AllocationRow, order),
        inventory.queue_get(RestockRow, order),
        inventory.queue_get(StockSwapRow, (*order, command.swap)),
    ]
    items = {item for swap in command.swaps for item in (swap.item, swap.to)}
    _lock_items(inventory, items)
    for fetch in fetches:
        fetch()


def _lock_code_and_items(
    inventory: TransactionObjects, code: str | None, items: Iterable[str]
) -> None:
    if code is None:
        _lock_items(inventory, items)
        return
    # The backlog counts the uses of an unlimited code, so such a code needs no lock.
    inventory.cursor.execute(
        "SELECT FROM discounts WHERE code = ? AND uses IS NOT NULL FOR UPDATE", (code,)
    )
    fetch_code = inventory.queue_get(DiscountRow, code, lock=inventory.entry is None)
    _lock_items(inventory, items)
    fetch_code()


def _lock_items(tables: TransactionObjects, items: Iterable[str]) -> None:
    """Lock the items that are about to be sold or changed, and cache their rows.

    Pass all of a transaction's items in one call, so that they are locked in order.
    """
    ids = sorted(items)
    fetch_catalogue = tables.queue_get(CatalogueRow, 1)
    _lock_by_id(tables, ids)
    fetch_catalogue()
    # An imported item may have no row to lock yet. If another transaction has just
    # created the row, the item's import row shows that, and the new row is locked here.
    # If another transaction creates it later, this transaction's insert fails.
    for item in ids:
        catalogue = view.merge_pending(tables, item)
        if catalogue is not None and tables.get(ItemRow, item) is None:
            imported = tables.get(ImportedItemRow, (catalogue.number, item))
            if imported is not None and imported.change is None:
                _lock_by_id(tables, [item])


def _lock_by_id(tables: Tables, ids: list[str]) -> None:
    placeholders = ", ".join("?" * len(ids))
    for item in ids:
        tables.cache_absent(ItemRow, item)
    _lock_and_cache_items(tables, f"item IN ({placeholders})", ids)


def _lock_and_cache_items(tables: Tables, condition: str, items: list[str]) -> None:
    cursor = tables.cursor
    cursor.execute(
        f"SELECT * FROM items WHERE {condition} ORDER BY item FOR UPDATE", items
    )
    for row in cursor.fetchall():
        tables.cache(ItemRow(*row))


def changes_order(command: Command) -> bool:
    """Return whether a command can create an order event, or move an order's stock."""
    locks = getattr(command, "locks", None) or ()
    return Lock.ORDER in locks or isinstance(command, BeginCheckout)


def prefetch(tables: TransactionObjects, command: Command) -> None:
    """Read the rows that a command needs in one round trip. Call this after locking."""
    fetches: list[Callable[[], object]] = []
    if changes_order(command):
        # An order without a currency of its own is shown in the group's currency.
        fetches.append(tables.queue_get(CurrencyRow, 1))
        if order := getattr(command, "order", None):
            fetches += _queue_order(tables, order)
    elif isinstance(command, FinishDocuments):
        fetches += _queue_documents(tables, command)
    elif isinstance(command, CreateGuest):
        tables.expect((SessionRow, command.session), (AccountRow, command.username))
    _prefetch_session(tables, command)
    for fetch in fetches:
        fetch()


def _queue_documents(
    tables: TransactionObjects, command: FinishDocuments
) -> list[Callable[[], object]]:
    """Read invoices and credit notes, and queue the locking reads of their orders.

    When a document gets its number, it records the point in the order's history from
    which that number is shown. The order must therefore not change meanwhile.
    """
    keys = [documents.parse_id(each.id) for each in command.numbers]
    rows = [fetch() for fetch in [tables.queue_get(DocumentRow, key) for key in keys]]
    indexes = sorted({row.order_index for row in rows if row is not None})
    return [tables.queue_get(OrderRow, index, lock=True) for index in indexes]


def _prefetch_session(tables: TransactionObjects, command: Command) -> None:
    if not isinstance(command, KeyedCommand) or command.session is None:
        return
    needs_cart = isinstance(command, _ON_CART)
    tables.cursor.execute(
        _SELECT_SESSION_AND_CART if needs_cart else _SELECT_SESSION,
        (command.key, command.session),
    )
    rows = tables.cursor.fetchall()
    if not rows:
        tables.cache_absent(SessionRow, command.session)
        return
    username, opened_index, ends_at, latest, last, number = rows[0][:6]
    tables.cache(SessionRow(command.session, username, opened_index, ends_at, latest))
    idempotency.cache_key_numbers(tables, username, command.key, last, number)
    if not needs_cart:
        return
    version, pending = rows[0][6:8]
    if version is None:
        tables.cache_absent(CartRow, username)
    else:
        lines = [CartLineRow(*row[8:]) for row in rows if row[8] is not None]
        tables.cache(CartRow(username, version, pending, tuple(lines)))


def _queue_order(tables: TransactionObjects, order: str) -> list[Callable[[], object]]:
    """Queue the reads of an order's rows, and return the functions that cache them.

    Otherwise the state machine would search for events, refunds and documents. A search
    first flushes the pending writes, which would lock the event counter before the
    items.
    """
    index = parse_log_index(order)
    if index is None:
        return []
    kinds = (OrderRow, HoldRow, PaymentRow, PaymentSessionRow, OrderFlagsRow)
    queue = tables.cursor.queue
    events = queue(f"SELECT * FROM order_events WHERE {order_events.BY_ORDER}", [index])
    refunds = queue(f"SELECT * FROM refunds WHERE {history.BY_ORDER}", [index])
    claims = queue(f"SELECT * FROM disputes WHERE {disputes.BY_ORDER}", [index])
    stored = queue(f"SELECT * FROM documents WHERE {documents.BY_ORDER}", [index])
    return [
        *[tables.queue_get(kind, index) for kind in kinds],
        lambda: order_events.cache(
            tables, index, [OrderEventRow(*r) for r in events()]
        ),
        lambda: history.cache(tables, index, [RefundRow(*row) for row in refunds()]),
        lambda: disputes.cache(tables, index, [DisputeRow(*row) for row in claims()]),
        lambda: documents.cache(tables, index, [DocumentRow(*row) for row in stored()]),
    ]


def _lock_order(cursor: Cursor, order: str) -> None:
    index = parse_log_index(order)
    _lock_account(cursor, _BY_ORDER, index)
    # Lock the order too, because its account may have been deleted.
    cursor.execute(
        "SELECT log_index FROM orders WHERE log_index = ? FOR UPDATE", (index,)
    )


def _lock_linked_orders(cursor: Cursor, order: str) -> None:
    """Lock one generation at a time, since only a locked order gets no new copies."""
    locked: set[int] = set()
    new = {parse_log_index(order) or 0}
    while new:
        locked |= new
        cursor.execute(_LOCK_WITH_COPIES, (list(new), list(new)))
        for index, additions in cursor.fetchall():
            new.update([index, *msgspec.json.decode(additions or "[]")])
        new -= locked


def _lock_account(cursor: Cursor, condition: str, value: str | int | None) -> None:
    cursor.execute(
        f"SELECT username FROM accounts WHERE {condition} FOR UPDATE", (value,)
    )
