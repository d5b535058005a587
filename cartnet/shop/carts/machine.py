"""The carts' part of a shard's state machine.

A command is checked first for a valid session, then for a known idempotency key, and
only then against the cart. A retry therefore gets its stored outcome even if the cart
has changed since.
"""

from typing import Final, assert_never

from msgspec.structs import replace

from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts import rules
from cartnet.shop.carts.commands import (
    AddToCart,
    MergeCart,
    RemoveFromCart,
    SetCartTexts,
    SetQuantity,
)
from cartnet.shop.carts.results import CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.carts.texts import LineText, reject_text
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user

CartCommand = AddToCart | SetQuantity | RemoveFromCart | MergeCart | SetCartTexts
"""The commands that change the cart of a logged-in customer."""

UNKNOWN_ITEM: Final = stored_rejection(
    "not_found", "There is no such item in the catalogue."
)


def known_result(
    tables: Tables, command: CartCommand, now: int
) -> CommandResult | None:
    """Return the result of a command if it is known without applying the command.

    Such a result is the error ``unauthenticated`` for an invalid session, or the
    outcome stored for the command's idempotency key. Return None if the command has no
    key or a new one. Nothing is written. ``now`` is in Unix seconds.
    """
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    return None if keyed is None else _stored_result(tables, keyed, now)


def _stored_result(
    tables: Tables, keyed: idempotency.KeyedCall, now: int
) -> CommandResult | None:
    """Return the stored result for an idempotency key, or None if the key is new."""
    stored = idempotency.find_outcome(tables, keyed, now)
    if stored is None or isinstance(stored, CommandRejected):
        return stored
    return stored.refusal or rules.find(tables, keyed.username)


def _apply_once(
    tables: Tables, index: int, now: int, command: CartCommand
) -> CommandResult:
    """Change a cart, unless the command's idempotency key has a stored outcome."""
    username = session_user(tables, command.session, now)
    if username is None:
        return UNAUTHENTICATED
    keyed = idempotency.keyed_call(username, command)
    if keyed is None:
        return _apply(tables, index, username, command)
    stored = _stored_result(tables, keyed, now)
    if stored is not None:
        return stored
    result = _apply(tables, index, username, command)
    # Do not store the result if the cart is frozen. That state is temporary, so the
    # client may retry with the same key.
    if not isinstance(result, CartFrozen):
        rejection = result if isinstance(result, CommandRejected) else None
        idempotency.store_outcome(tables, index, now, keyed, rejection)
    return result


def _apply(
    tables: Tables, index: int, username: str, command: CartCommand
) -> CartRow | CartFrozen | CommandRejected:
    cart = rules.find(tables, username)
    match command:
        case AddToCart():
            if command.unknown_item:
                return UNKNOWN_ITEM
            if command.text_error:
                return reject_text(command.text_error, command.item)
            assert command.quantity > 0, "the leader validates quantities"
            quantity = rules.quantity_of(cart, command.item) + command.quantity
            added = (LineText(command.text, command.quantity),) if command.text else ()
            return rules.set_quantity(
                tables, index, cart, command.item, quantity, added
            )
        case SetQuantity():
            # An item that has left the catalogue can still be removed from a cart.
            if command.unknown_item and command.quantity > 0:
                return UNKNOWN_ITEM
            return rules.set_quantity(
                tables, index, cart, command.item, command.quantity
            )
        case RemoveFromCart():
            return rules.set_quantity(tables, index, cart, command.item, 0)
        case MergeCart():
            if command.unknown_items:
                return replace(
                    UNKNOWN_ITEM, details={"items": list(command.unknown_items)}
                )
            return rules.merge(tables, index, cart, command.items)
        case SetCartTexts():
            return rules.set_texts(tables, cart, command)
        case _:
            assert_never(command)


SHARD: Final = Part((CartRow,), (_apply_once,))
