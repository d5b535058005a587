"""Row locks for commands, always taken in the same order to prevent deadlocks.

The account row is locked first. It protects all of that user's data, including orders;
an API token's row does the same for its client. Items are locked next, sorted by id.
The counters come last: a shard's event numbers, the catalogue's revision
(:mod:`cartnet.postgres.objects`) and the last feed offset
(:mod:`cartnet.postgres.command_runner`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, assert_never

from msgspec.structs import replace

from cartnet.replication.objects.layout import LAYOUTS
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import (
    AddToCart,
    AllowReset,
    AssignShard,
    BeginCheckout,
    CancelOrder,
    ChangeAccount,
    CloseSession,
    ConfirmPayment,
    ConfirmRefund,
    CreateAccount,
    DeleteAccount,
    EndSessions,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    Found,
    KeepSession,
    KeyedCommand,
    MarkOrder,
    MergeCart,
    NoteAhead,
    OpenGuest,
    OpenSession,
    RecordCurrency,
    RemoveFromCart,
    RevokeResets,
    SetPassword,
    SetQuantity,
)
from cartnet.shop.machines.inventory_commands import (
    ChangeItem,
    ChangeStock,
    CreateToken,
    ForgetMail,
    ImportItems,
    KeepReceivers,
    NoteMail,
    NoteReceiver,
    PlaceEvents,
    PutItem,
    PutStaff,
    RemoveItem,
    RemoveToken,
    ResetInventory,
    RetryMail,
    SetOperatorPassword,
    SetStock,
    StageItems,
    Take,
    TakeBack,
)
from cartnet.shop.machines.shard import OrderCommand, UserCommand
from cartnet.shop.machines.state import (
    Cart,
    CartLine,
    Hold,
    Item,
    Order,
    OrderEvent,
    OrderLine,
    Payment,
    RecordedCurrency,
    Session,
)
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.rules import index_in

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.base.environment import Cursor
    from cartnet.postgres.objects import Objects
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import DirectoryCommand, ShardCommand
    from cartnet.shop.machines.inventory_commands import InventoryCommand

    AnyCommand = DirectoryCommand | ShardCommand | InventoryCommand

_OF_SESSION = "username = (SELECT username FROM sessions WHERE session = ?)"
_USER = """
SELECT s.username, s.opened_index, s.ends_at, s.latest,
  (SELECT COALESCE(MAX(number), 0) FROM remembered_keys k
    WHERE k.username = s.username),
  (SELECT number FROM remembered_keys k WHERE k.username = s.username AND k.key = ?)
"""
_OPERATOR = f"{_USER} FROM sessions s WHERE s.session = ?"
_SHOPPER = f"""
{_USER}, c.version, c.pending, l.item, l.added_index, l.quantity
FROM sessions s LEFT JOIN carts c ON c.username = s.username
  LEFT JOIN cart_lines l ON l.username = s.username
WHERE s.session = ? ORDER BY l.added_index
"""
_OF_ORDER = "username = (SELECT username FROM orders WHERE log_index = ?)"


def lock(tables: Tables, command: AnyCommand) -> None:
    """Lock the rows that a command may change, so that conflicting commands wait."""
    cursor = tables.cursor
    match command:
        case (
            AddToCart()
            | SetQuantity()
            | RemoveFromCart()
            | MergeCart()
            | BeginCheckout()
            | KeepSession()
            | CloseSession()
        ):
            _lock_account(cursor, _OF_SESSION, command.session)
        case CreateAccount():
            _lock_account(cursor, "username = ?", command.username)
            if command.guest_session is not None:
                _lock_account(cursor, _OF_SESSION, command.guest_session)
        case (
            OpenSession()
            | OpenGuest()
            | SetPassword()
            | AllowReset()
            | RevokeResets()
            | ChangeAccount()
            | EndSessions()
            | DeleteAccount()
        ):
            _lock_account(cursor, "username = ?", command.username)
        case (
            MarkOrder()
            | CancelOrder()
            | ConfirmPayment()
            | ConfirmRefund()
            | ExpireOrder()
        ):
            # No row protects the idempotency keys of staff. If two commands with the
            # same key race, one fails on the unique index.
            index = index_in(command.order)
            _lock_account(cursor, _OF_ORDER, index)
            # Lock the order too, because its account may have been deleted.
            cursor.execute(
                "SELECT log_index FROM orders WHERE log_index = ? FOR UPDATE", (index,)
            )
        case PutItem() | ChangeItem() | RemoveItem() | ChangeStock():
            _lock_staff(cursor, command.session)
            lock_items(tables, [command.item])
        case StageItems():
            pass  # Each part is a single row, which no other command writes.
        case ResetInventory() | ImportItems():
            _lock_staff(cursor, command.session)
            _lock_and_know(tables, "TRUE", [])
        case SetStock():
            lock_items(tables, [command.item])
        case SetOperatorPassword() | CreateToken() | RemoveToken() | PutStaff():
            _lock_account(cursor, "username = ?", OPERATOR)
        case NoteReceiver() | NoteMail() | ForgetMail():
            cursor.execute(
                "SELECT name FROM receivers WHERE name = ? FOR UPDATE", (command.name,)
            )
        case KeepReceivers() | RetryMail():
            cursor.execute("SELECT name FROM receivers ORDER BY name FOR UPDATE")
        case RecordCurrency():
            cursor.execute("SELECT id FROM recorded_currency FOR UPDATE")
        case Found() | NoteAhead():
            pass  # The command runner locks the group's row before it reads it.
        case FinishCheckout() | FinishReturn() | Take() | TakeBack() | PlaceEvents():
            raise AssertionError("these are part of a shard's other commands")
        case AssignShard():
            # If two commands insert the same row, one fails, retries and finds it.
            pass
        case _:
            assert_never(command)


def lock_items(tables: Tables, items: Iterable[str]) -> None:
    """Lock the items that are about to be sold or changed, and cache their rows."""
    wanted = sorted(items)
    marks = ", ".join("?" * len(wanted))
    for item in wanted:
        tables.know_none(Item, item)
    _lock_and_know(tables, f"item IN ({marks})", wanted)


def _lock_and_know(tables: Tables, condition: str, items: list[str]) -> None:
    cursor = tables.cursor
    cursor.execute(
        f"SELECT * FROM items WHERE {condition} ORDER BY item FOR UPDATE", items
    )
    for row in cursor.fetchall():
        tables.know(Item(*row))


def know(tables: Objects, command: AnyCommand) -> None:
    """Read the rows that a command needs in one round trip. Call this after locking."""
    if not isinstance(command, OrderCommand | ExpireOrder | BeginCheckout):
        _know_objects(tables, command)
        return
    # An order without a currency of its own is shown in the recorded one.
    currency = tables.cursor.ask(LAYOUTS[RecordedCurrency].find, (1,))
    _know_objects(tables, command)
    tables.know_none(RecordedCurrency, 1)
    for row in currency():
        tables.know(RecordedCurrency(*row))


def _know_objects(tables: Objects, command: AnyCommand) -> None:
    if isinstance(command, OrderCommand | ExpireOrder):
        _know_order(tables, command.order)
    if not isinstance(command, KeyedCommand) or command.session is None:
        return
    shops = isinstance(command, UserCommand)
    tables.cursor.execute(
        _SHOPPER if shops else _OPERATOR, (command.key, command.session)
    )
    rows = tables.cursor.fetchall()
    if not rows:
        tables.know_none(Session, command.session)
        return
    username, opened_index, ends_at, latest, last, number = rows[0][:6]
    tables.know(Session(command.session, username, opened_index, ends_at, latest))
    idempotency.know(tables, username, command.key, last, number)
    if not shops:
        return
    version, pending = rows[0][6:8]
    if version is None:
        tables.know_none(Cart, username)
    else:
        lines = [CartLine(*row[8:]) for row in rows if row[8] is not None]
        tables.know(Cart(username, version, pending, tuple(lines)))


def _know_order(tables: Objects, order: str) -> None:
    index = index_in(order)
    if index is None:
        return
    layout, ask = LAYOUTS[Order], tables.cursor.ask
    kinds: tuple[Any, ...] = (Order, Hold, Payment)
    asked = [ask(LAYOUTS[kind].find, (index,)) for kind in kinds]
    lines = ask(layout.find_lines, (index,))
    events = ask(f"SELECT * FROM order_events WHERE {order_events.OF_ORDER}", (index,))
    for kind, rows in zip(kinds, asked, strict=True):
        tables.know_none(kind, index)
        for row in rows():
            found = kind(*row)
            if kind is Order:
                found = replace(found, lines=tuple([OrderLine(*ln) for ln in lines()]))
            tables.know(found)
    order_events.know(tables, index, [OrderEvent(*row) for row in events()])


def _lock_account(cursor: Cursor, condition: str, value: str | int | None) -> None:
    cursor.execute(
        f"SELECT username FROM accounts WHERE {condition} FOR UPDATE", (value,)
    )


def _lock_staff(cursor: Cursor, session: str | None) -> None:
    """Lock the operator's account or the API token that ``session`` identifies."""
    _lock_account(cursor, _OF_SESSION, session)
    cursor.execute("SELECT name FROM tokens WHERE session = ? FOR UPDATE", (session,))
