"""Stock allocation: one log entry allocates all of an order or none (guarantee S8).

Each decision is stored under the order's shard and log index, so repeated, late or
concurrent requests change nothing. Allocations are kept permanently. Rejections are
kept until the shard reports the order as finished.
"""

from collections.abc import Sequence
from typing import Final, assert_never

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import low_stock, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout import closing, text_checks
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    Allocated,
    AllocatedLine,
    AllocateStock,
    AlreadyFinished,
    Decision,
    OutOfStock,
    PriceChanged,
    Refusal,
    Shortage,
)
from cartnet.shop.checkout.exchange_restocks import record_exchange
from cartnet.shop.checkout.results import BatchDecided
from cartnet.shop.checkout.tables import (
    AllocationLineRow,
    AllocationRow,
    RejectedAllocationRow,
    ShardProgressRow,
)
from cartnet.shop.discounts import once
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.tables import CodeUseRow
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.tables import InventoryCountersRow
from cartnet.shop.pricing import order_prices
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.delivery_digest import matches_digest
from cartnet.shop.pricing.quote import NO_CHOICE
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings import rules as settings
from cartnet.shop.tax_table import lookup as tax_table

OTHER_ORDER: Final = CommandRejected(
    "conflict",
    "Another order of this shard had the same id: the files of the shard or "
    "of the inventory are an outdated copy.",
)
TAX_TABLE_CHANGED: Final = CommandRejected(
    "unavailable", "The tax table has just changed. Try again."
)
CODE_CHANGED: Final = CommandRejected(
    "unavailable", "The discount code has just changed. Try again."
)

_ENCODER = msgspec.json.Encoder()
_REJECTION: msgspec.json.Decoder[Refusal] = msgspec.json.Decoder(Refusal)


def with_lookups(
    tables: Tables,
    command: AllocateStock,
    postcode: str | None,
    email: str | None,
    text_hashes: Sequence[str] | None = None,
) -> AllocateStock:
    """Add the lookups for a postcode, an email address and some texts to a command.

    No state machine may call this, because Unicode differs between Python versions.
    """
    if text_hashes and (
        checks := text_checks.look_up(tables, command.lines, text_hashes)
    ):
        command = replace(command, choice_checks=checks)
    choice = command.choice or NO_CHOICE
    if (salt := once.salt_of(tables, choice.discount_code)) is not None:
        use = once.describe_use(salt, email and fold_email(email))
        command = replace(command, code_use=use)
    if choice.country is None:
        return command
    place = tax_table.look_up(tables, choice.country, choice.region, postcode or "")
    vat_place = order_prices.locate_for_vat(
        tables, choice.country, postcode, choice.region
    )
    return replace(command, place=place, vat_place=vat_place)


def _has_outdated_place(tables: Tables, command: AllocateStock) -> bool:
    if command.choice is None or command.choice.country is None:
        return False
    table, place = tax_table.current(tables), command.place
    return (table and table.batch) != (place and place.batch)


def _has_outdated_salt(tables: Tables, command: AllocateStock) -> bool:
    salt = once.salt_of(tables, (command.choice or NO_CHOICE).discount_code)
    return salt != (command.code_use and command.code_use.salt)


def decide(
    tables: Tables, index: int, now: int, command: AllocateStock
) -> Decision | CommandRejected:
    """Allocate stock for an order or reject it, or return the stored decision.

    Stock is checked before prices, and an unknown item has no stock. If the stored
    decision is for different lines, or a result of :func:`with_lookups` is outdated,
    the command is rejected and the order stays pending.
    """
    assert command.lines, "an order has lines"
    assert all(line.quantity > 0 for line in command.lines), "quantities are positive"
    assert len({line.item for line in command.lines}) == len(command.lines)
    finished = _record_finished(tables, command.group_id, command.finished)
    decided = _stored_decision(tables, command.group_id, command.index)
    if decided is not None:
        return decided if _matches(decided, command) else OTHER_ORDER
    if command.index <= finished:
        return AlreadyFinished()
    if _has_outdated_place(tables, command):
        return TAX_TABLE_CHANGED
    if _has_outdated_salt(tables, command):
        return CODE_CHANGED
    decision = _evaluate(tables, now, command)
    if isinstance(decision, Allocated):
        choice = command.choice or NO_CHOICE
        returning = None
        if choice.restock is not None:
            returning = record_exchange(
                tables, command.group_id, command.index, choice.restock
            )
        if command.numbered:
            decision = replace(decision, number=_next_order_number(tables))
        _store_allocation(tables, command, decision)
        closing.use_link(tables, choice)
        sold = [(line.item, line.quantity) for line in command.lines]
        catalogue.sell(tables, index, sold)
        if returning:
            catalogue.restock(tables, index, returning.items())
        low_stock.queue_notices(tables, index, sold, returning)
    elif not isinstance(decision, CommandRejected):
        encoded = _ENCODER.encode(decision).decode()
        rejected = RejectedAllocationRow(command.group_id, command.index, encoded)
        tables.note(command.index, rejected, _rejections(tables, command.group_id))
        tables.add(rejected)
    return decision


def decide_batch(
    tables: Tables, index: int, now: int, command: AllocateBatch
) -> BatchDecided:
    """Allocate stock for each order of a batch in turn, or reject that order."""
    results = [decide(tables, index, now, take) for take in command.takes]
    return BatchDecided(
        tuple([None if isinstance(each, CommandRejected) else each for each in results])
    )


def _record_finished(tables: Tables, group_id: str, reported: int) -> int:
    """Record the log index up to which a shard's checkouts are all finished.

    The stored rejections of those checkouts are deleted.
    """
    known = tables.get(ShardProgressRow, group_id)
    if known is not None and reported <= known.finished_index:
        return known.finished_index
    if known is None and reported <= 0:
        return 0
    tables.put(replace(known or ShardProgressRow(group_id, 0), finished_index=reported))
    rejected = _rejections(tables, group_id)
    finished_indexes = [index for index in rejected if index <= reported]
    for index in finished_indexes:
        tables.remove(rejected[index])
    if finished_indexes:
        remaining = {index: rejected[index] for index in rejected if index > reported}
        tables.note((RejectedAllocationRow, group_id), remaining)
    return reported


def cache_no_decisions(tables: Tables, group_id: str) -> None:
    """Cache the fact that a shard has no allocations or rejections, to save a query."""
    tables.cache(ShardProgressRow(group_id, 0))
    tables.note((RejectedAllocationRow, group_id), {})
    tables.note((AllocationRow, group_id), 0)


def _rejections(tables: Tables, group_id: str) -> dict[int, RejectedAllocationRow]:
    """Return a shard's stored rejections by log index. There are only a few."""
    rejected: dict[int, RejectedAllocationRow] | None = tables.notes.get(
        (RejectedAllocationRow, group_id)
    )
    if rejected is None:
        known = tables.select(
            RejectedAllocationRow, "group_id = ? ORDER BY order_index", group_id
        )
        rejected = {each.order_index: each for each in known}
        tables.note((RejectedAllocationRow, group_id), rejected)
    return rejected


def _last_allocated_index(tables: Tables, group_id: str) -> int:
    """Return the highest log index among a shard's allocated orders."""
    last: int | None = tables.notes.get((AllocationRow, group_id))
    if last is None:
        # This query needs no flush. Recording an allocation fills this cache first, so
        # a shard that is not cached has no unflushed allocations.
        tables.cursor.execute(
            "SELECT COALESCE(MAX(order_index), 0) FROM takings WHERE group_id = ?",
            (group_id,),
        )
        last = int(tables.cursor.fetchone()[0])
        tables.note((AllocationRow, group_id), last)
    return last


def _matches(decision: Allocated | Refusal, command: AllocateStock) -> bool:
    """Return whether a stored decision matches the lines of the request."""
    requested = [(line.item, line.quantity) for line in command.lines]
    match decision:
        case Allocated() | PriceChanged():
            return [(line.item, line.quantity) for line in decision.lines] == requested
        case OutOfStock():
            short = decision.shortages
            return all((each.item, each.wanted) in requested for each in short)
        case Declined():
            return True  # The decision does not name any lines.
        case _:
            assert_never(decision)


def _stored_decision(
    tables: Tables, group_id: str, order_index: int
) -> Allocated | Refusal | None:
    allocation = None
    if order_index <= _last_allocated_index(tables, group_id):
        allocation = tables.get(AllocationRow, (group_id, order_index))
    if allocation is not None:
        lines = tuple(
            [
                AllocatedLine(
                    ln.item,
                    ln.name,
                    ln.quantity,
                    ln.price,
                    ln.preorder_date,
                    ln.choice_label,
                )
                for ln in allocation.lines
            ]
        )
        return Allocated(
            lines,
            allocation.total,
            allocation.taken_at,
            allocation.number,
            allocation.shipping,
            allocation.tax,
            order_prices.decode_breakdown(allocation.breakdown),
        )
    rejected = _rejections(tables, group_id).get(order_index)
    return None if rejected is None else _REJECTION.decode(rejected.decision)


def _evaluate(
    tables: Tables, now: int, command: AllocateStock
) -> Allocated | Refusal | CommandRejected:
    """Work out a new order's allocation or refusal, without changing anything.

    A closed shop refuses first, then an item that is not available yet, and then stock
    is checked.
    """
    choice, saved = command.choice or NO_CHOICE, settings.saved(tables)
    is_closed = saved.closed if saved else settings.awaits_opening(tables)
    if is_closed and not closing.may_pass(tables, now, choice):
        return Declined("shop_closed")
    found: list[tuple[ItemRow, int]] = []
    shortages: list[Shortage] = []
    present = view.get_many(tables, [line.item for line in command.lines])
    items = {item.item: item for item in present}
    is_staff = choice.staff is not None
    is_handed_over = is_staff and choice.is_handed_over
    for line in command.lines:
        item = items.get(line.item)
        if item and item.available_from and not is_staff and _waits(tables, now, item):
            return Declined(
                "not_yet_available", item=item.item, available_from=item.available_from
            )
        stock = 0 if item is None or (item.hidden and not is_staff) else item.stock
        if item is None or stock < line.quantity:
            shortages.append(Shortage(line.item, line.quantity, stock))
        else:
            found.append((item, line.quantity))
    if shortages:
        return OutOfStock(tuple(shortages))
    labels = text_checks.check(command, items, is_staff=is_staff)
    if not isinstance(labels, dict):
        return labels
    found = order_prices.at_order_prices(tables, now, found, choice)
    lines = tuple(
        [
            AllocatedLine(
                item.item,
                line_name(item.name, item.option, item.options),
                quantity,
                item.price,
                None if is_handed_over else item.preorder_date,
                labels.get(item.item),
            )
            for item, quantity in found
        ]
    )
    terms = saved or order_prices.flat_settings(
        command.shipping, command.shipping_free_from, command.tax
    )
    for_books = keeps_books(tables)
    priced = order_prices.price_order(
        tables,
        now,
        found,
        terms,
        choice,
        command.place,
        vat_place=command.vat_place,
        for_books=for_books,
    )
    if isinstance(priced, Declined):
        return priced
    total, shipping, tax, breakdown = priced
    if command.expected_total is not None and command.expected_total != total:
        return PriceChanged(total, lines)
    expected = command.expected_delivery
    if expected and not matches_digest(expected, breakdown, found):
        return Declined("delivery_changed")
    # This comes last, so that nobody can test an address without placing an order.
    use = command.code_use if breakdown.discount_code and choice.applied_code else None
    if use is not None and (reason := once.check(tables, use)):
        return Declined(reason)
    allocated = Allocated(
        lines, total, group.to_wall_time(tables, now), None, shipping, tax
    )
    if _is_trial(tables, now, choice):
        return replace(allocated, breakdown=replace(breakdown, trial=True))
    # Old logs have commands of shards that could not decode a breakdown. They lack
    # `itemised`, and precede any saved settings, discount codes and staff's orders.
    is_needed = for_books or breakdown.taxes
    if saved or is_staff or breakdown.discount_code or (command.itemised and is_needed):
        return replace(allocated, breakdown=breakdown)
    return allocated


def _waits(tables: Tables, now: int, item: ItemRow) -> bool:
    """Return whether an item's ``available_from`` is still to come.

    A hidden item counts as out of stock instead, which keeps its time secret.
    """
    opens_at = item.available_from or 0
    return not item.hidden and group.to_wall_time(tables, now) < opens_at


def _is_trial(tables: Tables, now: int, choice: Choice) -> bool:
    """Return whether an order is to be a test order."""
    if not closing.has_valid_link(tables, now, choice):
        return False
    return old_rules.TRIAL_ORDERS.is_available(group.writers_version(tables))


def _next_order_number(tables: Tables) -> int:
    """Assign the next order number."""
    counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    tables.put(replace(counts, numbers=counts.numbers + 1))
    return counts.numbers + 1


def _store_allocation(
    tables: Tables, command: AllocateStock, allocated: Allocated
) -> None:
    lines = tuple(
        [
            AllocationLineRow(
                at,
                ln.item,
                ln.name,
                ln.quantity,
                ln.price,
                ln.preorder_date,
                ln.choice_label,
            )
            for at, ln in enumerate(allocated.lines)
        ]
    )
    code = None if allocated.breakdown is None else allocated.breakdown.discount_code
    if code is not None:
        discounts.count_use(tables, code, 1)
        digest = command.code_use and command.code_use.digest
        # A successor's code is not checked, so its buyer may already have used it.
        if digest and tables.get(CodeUseRow, digest) is None:
            tables.add(CodeUseRow(digest, code, command.group_id, command.index))
    tables.add(
        AllocationRow(
            command.group_id,
            command.index,
            allocated.total,
            allocated.taken_at,
            allocated.number,
            allocated.shipping,
            allocated.tax,
            order_prices.encode_breakdown(allocated.breakdown),
            code,
            lines=lines,
        )
    )
    last = max(command.index, _last_allocated_index(tables, command.group_id))
    tables.note((AllocationRow, command.group_id), last)
