"""Row locks for commands, always taken in the same order to prevent deadlocks.

Each command declares its locks; see :mod:`cartnet.shop.machines.locks`. Accounts and
API tokens are locked first, then items, sorted by id. The counters come last: a shard's
event numbers, the catalogue's revision (:mod:`cartnet.postgres.objects`) and the last
feed offset (:mod:`cartnet.postgres.command_runner`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, assert_never

from msgspec.structs import replace

from cartnet.replication.objects.commands import InitGroup, RecordClockSkew
from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.accounts.tables import SessionRow
from cartnet.shop.carts.tables import CartLineRow, CartRow
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.shard import CartCommand, OrderCommand
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.commands import ExpireOrder
from cartnet.shop.orders.rules import parse_log_index
from cartnet.shop.orders.tables import (
    HoldRow,
    OrderEventRow,
    OrderLineRow,
    OrderRow,
    PaymentRow,
)
from cartnet.shop.pricing.tables import CurrencyRow

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.base.environment import Cursor
    from cartnet.postgres.objects import TransactionObjects
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.registry import (
        DirectoryCommand,
        InventoryCommand,
        ShardCommand,
    )

    AnyCommand = DirectoryCommand | ShardCommand | InventoryCommand

_BY_SESSION = "username = (SELECT username FROM sessions WHERE session = ?)"
_SESSION_COLUMNS = """
SELECT s.username, s.opened_index, s.ends_at, s.latest,
  (SELECT COALESCE(MAX(number), 0) FROM remembered_keys k
    WHERE k.username = s.username),
  (SELECT number FROM remembered_keys k WHERE k.username = s.username AND k.key = ?)
"""
_SELECT_SESSION = f"{_SESSION_COLUMNS} FROM sessions s WHERE s.session = ?"
_SELECT_SESSION_AND_CART = f"""
{_SESSION_COLUMNS}, c.version, c.pending, l.item, l.added_index, l.quantity
FROM sessions s LEFT JOIN carts c ON c.username = s.username
  LEFT JOIN cart_lines l ON l.username = s.username
WHERE s.session = ? ORDER BY l.added_index
"""
_BY_ORDER = "username = (SELECT username FROM orders WHERE log_index = ?)"


def lock(tables: Tables, command: AnyCommand) -> None:
    """Lock the rows that a command declares, so that conflicting commands wait."""
    if isinstance(command, InitGroup | RecordClockSkew):
        return  # The command runner locks the group's row before it reads it.
    assert command.locks is not None, (
        "a command that declares no locks can only run as part of another command"
    )
    for rows in command.locks:
        _lock_rows(tables, rows, command)


def _lock_rows(tables: Tables, rows: Lock, command: Any) -> None:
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
            index = parse_log_index(command.order)
            _lock_account(cursor, _BY_ORDER, index)
            # Lock the order too, because its account may have been deleted.
            cursor.execute(
                "SELECT log_index FROM orders WHERE log_index = ? FOR UPDATE", (index,)
            )
        case Lock.SETTINGS:
            cursor.execute("SELECT id FROM settings FOR UPDATE")
        case Lock.DISCOUNT:
            cursor.execute(
                "SELECT code FROM discounts WHERE code = ? FOR UPDATE", (command.code,)
            )
        case Lock.UNMATCHED_PAYMENT:
            cursor.execute(
                "SELECT status FROM unmatched_payments"
                " WHERE order_id = ? AND reference = ? FOR UPDATE",
                (command.order, command.reference),
            )
        case Lock.ITEM:
            lock_items(tables, [command.item])
        case Lock.ALL_ITEMS:
            _lock_and_cache_items(tables, "TRUE", [])
        case Lock.SUBSCRIBER:
            cursor.execute(
                "SELECT name FROM receivers WHERE name = ? FOR UPDATE", (command.name,)
            )
        case Lock.ALL_SUBSCRIBERS:
            cursor.execute("SELECT name FROM receivers ORDER BY name FOR UPDATE")
        case Lock.CURRENCY:
            cursor.execute("SELECT id FROM recorded_currency FOR UPDATE")
        case _:
            assert_never(rows)


def lock_items(tables: Tables, items: Iterable[str]) -> None:
    """Lock the items that are about to be sold or changed, and cache their rows."""
    ids = sorted(items)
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


def prefetch(tables: TransactionObjects, command: AnyCommand) -> None:
    """Read the rows that a command needs in one round trip. Call this after locking."""
    if not isinstance(command, OrderCommand | ExpireOrder | BeginCheckout):
        _prefetch_rows(tables, command)
        return
    # An order without a currency of its own is shown in the recorded one.
    currency = tables.cursor.queue(LAYOUTS[CurrencyRow].find, (1,))
    _prefetch_rows(tables, command)
    tables.cache_absent(CurrencyRow, 1)
    for row in currency():
        tables.cache(CurrencyRow(*row))


def _prefetch_rows(tables: TransactionObjects, command: AnyCommand) -> None:
    if isinstance(command, OrderCommand | ExpireOrder):
        _prefetch_order(tables, command.order)
    if not isinstance(command, KeyedCommand) or command.session is None:
        return
    needs_cart = isinstance(command, CartCommand)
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


def _prefetch_order(tables: TransactionObjects, order: str) -> None:
    index = parse_log_index(order)
    if index is None:
        return
    layout, queue = LAYOUTS[OrderRow], tables.cursor.queue
    kinds: tuple[Any, ...] = (OrderRow, HoldRow, PaymentRow)
    pending_rows = [queue(LAYOUTS[kind].find, (index,)) for kind in kinds]
    lines = queue(layout.find_lines, (index,))
    events = queue(
        f"SELECT * FROM order_events WHERE {order_events.BY_ORDER}", (index,)
    )
    for kind, rows in zip(kinds, pending_rows, strict=True):
        tables.cache_absent(kind, index)
        for row in rows():
            found = kind(*row)
            if kind is OrderRow:
                found = replace(
                    found, lines=tuple([OrderLineRow(*ln) for ln in lines()])
                )
            tables.cache(found)
    order_events.cache(tables, index, [OrderEventRow(*row) for row in events()])


def _lock_account(cursor: Cursor, condition: str, value: str | int | None) -> None:
    cursor.execute(
        f"SELECT username FROM accounts WHERE {condition} FOR UPDATE", (value,)
    )
