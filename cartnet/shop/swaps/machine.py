"""The swaps' part of a shard's state machine."""

from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.swaps import rules
from cartnet.shop.swaps.commands import BeginSwap, FinishSwap


def known_result(tables: Tables, command: BeginSwap, now: int) -> CommandResult | None:
    """Return a swap's result if it is known without applying the command.

    The idempotency key only records that the swap began. Its outcome is in its own row.
    """
    order = orders.by_id(tables, command.order)
    if order is None:
        return UNKNOWN
    keyed = _keyed_call(tables, now, command)
    stored = idempotency.find_outcome(tables, keyed, now)
    if stored is None or isinstance(stored, CommandRejected):
        return stored
    if stored.refusal is not None:
        return stored.refusal
    key = tables.get(IdempotencyKeyRow, (keyed.username, keyed.key))
    assert key is not None, "the outcome has just been found"
    row = tables.get(OrderSwapRow, (order.log_index, key.log_index))
    assert row is not None, "swaps are never deleted"
    return rules.outcome_of(tables, row)


def _keyed_call(tables: Tables, now: int, command: BeginSwap) -> idempotency.KeyedCall:
    owner = idempotency.staff_key_owner(tables, now, command, command.by)
    keyed = idempotency.keyed_call(owner, command)
    assert keyed is not None, "the handler requires a key"
    return keyed


def _begin_once(
    tables: Tables, index: int, now: int, command: BeginSwap
) -> CommandResult:
    """Begin a swap, unless its idempotency key has a stored outcome."""
    if (known := known_result(tables, command, now)) is not None:
        return known
    order = orders.by_id(tables, command.order)
    assert order is not None, "an unknown order has a known result"
    keyed = _keyed_call(tables, now, command)
    result = rules.begin(tables, index, order, command)
    rejection = result if isinstance(result, CommandRejected) else None
    # The outcome `unavailable` is not final, so the client may retry with the same key.
    if rejection is None or rejection.code != "unavailable":
        idempotency.store_outcome(tables, index, now, keyed, rejection)
    return result


def _finish(
    tables: Tables, index: int, now: int, command: FinishSwap
) -> CommandResult | None:
    """Apply the inventory's decision to a swap, if the swap is still pending."""
    order = orders.by_id(tables, command.order)
    if order is None:
        return None
    row = tables.get(OrderSwapRow, (order.log_index, command.swap))
    if row is None:
        return None
    if row.state == "pending":
        row = rules.finish(tables, index, now, row, command.decision)
    return rules.outcome_of(tables, row)


SHARD: Final = Part((OrderSwapRow,), (_begin_once, _finish))
