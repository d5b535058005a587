"""Begins and finishes swaps in a shard's state machine.

Once the inventory has moved the stock, a swap must succeed. So :func:`begin` checks
everything, and the order accepts no conflicting change until :func:`finish`.
"""

from collections.abc import Sequence
from itertools import count

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import ORDER_CHANGES_MAX, ORDER_SWAPS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.texts import decode_texts
from cartnet.shop.documents.rules import invoices_in_advance
from cartnet.shop.orders import events, fulfilment, invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import FIRST_NEW_SLOT, SWAPPED, Order, Swap
from cartnet.shop.orders.swap_history.reads import (
    decode_swaps,
    done_swaps,
    slots_after,
)
from cartnet.shop.orders.swap_history.tables import IS_PENDING, OrderSwapRow
from cartnet.shop.orders.tables import (
    PREORDER_HOLDER,
    OrderLineRow,
    OrderRow,
    ShardCountersRow,
)
from cartnet.shop.pricing.order_prices import decode_breakdown, encode_breakdown
from cartnet.shop.refunds.disputes import is_disputed_after
from cartnet.shop.sessions.users import GUEST_PREFIX
from cartnet.shop.swaps import rejections
from cartnet.shop.swaps.commands import (
    BeginSwap,
    RequestedSwap,
    SwapBegun,
    SwapDecision,
    Swapped,
    SwappedItem,
)
from cartnet.shop.swaps.lines import swap_lines

_decode_texts = msgspec.json.Decoder(tuple[str | None, ...]).decode
_decode_rejection = msgspec.json.Decoder(CommandRejected).decode


# --- Reads ---------------------------------------------------------------------------


def pending(tables: Tables) -> tuple[SwapBegun, ...]:
    """Return the swaps that await the inventory group's decision, oldest first."""
    rows = tables.select(OrderSwapRow, f"{IS_PENDING} ORDER BY swap")
    return tuple([_to_begun(_order_of(tables, row), row) for row in rows])


def outcome_of(
    tables: Tables, row: OrderSwapRow
) -> SwapBegun | Order | CommandRejected:
    """Return a swap's saga while it is pending, and then its order or its rejection."""
    if row.refusal is not None:
        return _decode_rejection(row.refusal)
    order = _order_of(tables, row)
    if row.state == "pending":
        return _to_begun(order, row)
    return orders.to_response(tables, order)


def _order_of(tables: Tables, row: OrderSwapRow) -> OrderRow:
    order = tables.get(OrderRow, row.order_index)
    assert order is not None, "placed orders are never deleted"
    return order


def _to_begun(order: OrderRow, row: OrderSwapRow) -> SwapBegun:
    return SwapBegun(
        order.order_id, order.log_index, row.swap, _requested(row), bool(row.any_price)
    )


def _requested(row: OrderSwapRow) -> tuple[RequestedSwap, ...]:
    swaps = decode_swaps(row.swaps)
    return tuple([RequestedSwap(each.item, each.quantity, each.to) for each in swaps])


# --- Beginning a swap ----------------------------------------------------------------


def begin(
    tables: Tables, index: int, order: OrderRow, command: BeginSwap
) -> SwapBegun | CommandRejected:
    """Check a swap, and store it as pending. Only the inventory can still refuse it."""
    if rejection := _check(tables, order, command):
        return rejection
    names = {line.item: line.name or line.item for line in order.lines}
    swaps = [
        Swap(each.item, names[each.item], each.quantity, each.to, to_name="")
        for each in command.swaps
    ]
    row = OrderSwapRow(
        order.log_index,
        index,
        "pending",
        command.by,
        _encode(swaps),
        int(command.any_price),
        command.note,
        _encode(command.texts),
        old_texts=_encode(command.old_texts) if command.old_texts else None,
    )
    tables.add(row)
    tables.put(replace(order, pending_swap=index))
    # The coordinator searches for pending sagas only after these counters have changed.
    counters = tables.get(ShardCountersRow, 1)
    assert counters is not None, "the row is created with its table"
    tables.put(replace(counters, log_index=index))
    return _to_begun(order, row)


def _check(
    tables: Tables, order: OrderRow, command: BeginSwap
) -> CommandRejected | None:
    if order.placed_at is None:
        return fulfilment.PENDING
    if rejection := fulfilment.check_not_busy(tables, order):
        return rejection
    if reason := _find_obstacle(tables, order, command):
        return rejections.conflict(reason)
    if order.swaps >= ORDER_SWAPS_MAX:
        return rejections.SWAPPED_TOO_OFTEN
    if order.counted_changes >= ORDER_CHANGES_MAX:
        return fulfilment.CHANGED_TOO_OFTEN
    if invoicing.has_most_invoices(tables, order):
        return invoicing.REPLACED_TOO_OFTEN
    # Try the swap now, because it must not fail later. Only the inventory knows the new
    # items, so assume the worst case for the limit on texts: that they accept them all.
    texts = tuple([each.text for ln in order.lines for each in decode_texts(ln.texts)])
    items = [SwappedItem(swap.to, "", choices=texts) for swap in command.swaps]
    trial = swap_lines(order, command.swaps, command.texts, items, command.old_texts)
    return trial if isinstance(trial, CommandRejected) else None


def _find_obstacle(tables: Tables, order: OrderRow, command: BeginSwap) -> str | None:
    """Return the first reason for which an order's state forbids a swap, if any."""
    view = orders.to_response(tables, order)
    others = order.without_holders([command.caller]).holders
    obstacles = {
        "cancelled": order.stage == "cancelled",
        "shipped": view.first_shipped_at() is not None or order.is_returned,
        "refunding": view.refunding,
        "disputed": is_disputed_after(view.changes or ()),
        "held": any(not each.name.startswith(PREORDER_HOLDER) for each in others),
        "has_refunds": bool(view.refunds),
        "erased": order.username == GUEST_PREFIX,
    }
    return next((reason for reason, applies in obstacles.items() if applies), None)


# --- Finishing a swap ----------------------------------------------------------------


def finish(
    tables: Tables, index: int, now: int, row: OrderSwapRow, decision: SwapDecision
) -> OrderSwapRow:
    """Apply the inventory's decision to a pending swap, and return its new row."""
    # The order may have been paid meanwhile, so it is read again.
    order = replace(_order_of(tables, row), pending_swap=None)
    if isinstance(decision, Swapped):
        return _replace_items(tables, index, now, order, row, decision)
    refusal = _encode(rejections.from_decision(decision))
    refused = replace(
        row, state="refused", note=None, texts=None, old_texts=None, refusal=refusal
    )
    tables.put(order)
    tables.put(refused)
    return refused


def _replace_items(
    tables: Tables,
    index: int,
    now: int,
    before: OrderRow,
    row: OrderSwapRow,
    decision: Swapped,
) -> OrderSwapRow:
    """Rewrite an order's lines, record the event, and replace any invoice."""
    assert row.texts is not None, "the swap is pending"
    texts = _decode_texts(row.texts)
    old_texts = _decode_texts(row.old_texts or "[]")
    order = swap_lines(before, _requested(row), texts, decision.items, old_texts)
    assert isinstance(order, OrderRow), "the lines have not changed since the check"
    order = _with_preorders(tables, order, before, decision.items)
    order = _with_delivery_time(order, decision)
    names = {line.item: line.name for line in order.lines}
    swaps = [replace(each, to_name=names[each.to]) for each in decode_swaps(row.swaps)]
    done = replace(
        row,
        state="done",
        swaps=_encode(swaps),
        note=None,
        texts=None,
        old_texts=None,
        change=order.changes + 1,
        earlier_lines=_encode([_without_texts(line) for line in before.lines]),
        earlier_breakdown=before.breakdown,
        slots=_encode(_assign_slots(tables, order, before)),
    )
    tables.put(done)
    order = replace(order, swaps=order.swaps + 1, delivery=None)
    events.record(tables, now, order, SWAPPED, row.by, row.note)
    invoicing.write_after_swap(tables, index, now, before)
    return done


def _with_preorders(
    tables: Tables, order: OrderRow, before: OrderRow, items: Sequence[SwappedItem]
) -> OrderRow:
    """Hold an order for its new pre-ordered items, and release it from removed ones."""
    gone = {line.item for line in before.lines} - {line.item for line in order.lines}
    ended = {PREORDER_HOLDER + item for item in gone}
    kept = [str(each) for each in order.holders if str(each) not in ended]
    new = [PREORDER_HOLDER + each.item for each in items if each.preorder_date]
    if new and order.invoice_at == "shipment" and invoices_in_advance(tables):
        order = replace(order, invoice_at="payment")  # A checkout does the same.
    return replace(order, held_by="\n".join(dict.fromkeys(new + kept)) or None)


def _with_delivery_time(order: OrderRow, decision: Swapped) -> OrderRow:
    """Fit an order's delivery time to the items that it now has."""
    breakdown = decode_breakdown(order.breakdown)
    if breakdown is None or breakdown.shipping_method is None:
        return order
    method = breakdown.shipping_method
    # Units that stay never take longer than promised, even if their item now does.
    kept_days = min(decision.kept_lead_days, method.lead_days)
    method = method.with_lead_days(max(kept_days, decision.new_lead_days))
    breakdown = replace(breakdown, shipping_method=method)
    return replace(order, breakdown=encode_breakdown(breakdown))


def _assign_slots(tables: Tables, order: OrderRow, before: OrderRow) -> dict[str, int]:
    """Return each item's ``ShownLine.slot``. A new line gets an unused one."""
    earlier = [slots_after(swap) for swap in done_swaps(tables, before)]
    positions = {line.item: position for position, line in enumerate(before.lines)}
    known = earlier[-1] if earlier else positions
    used = [slot for slots in earlier for slot in slots.values()]
    unused = count(max([FIRST_NEW_SLOT - 1, *used]) + 1)
    return {
        line.item: known[line.item] if line.item in known else next(unused)
        for line in order.lines
    }


def _without_texts(line: OrderLineRow) -> dict[str, object]:
    """Return the fields of a line for the swap's history."""
    fields = msgspec.structs.asdict(replace(line, texts=None))
    if line.choice_label is None:
        del fields["choice_label"]  # Earlier releases stored no such key.
    return fields


def _encode(value: object) -> str:
    return msgspec.json.encode(value).decode()
