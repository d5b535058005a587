"""Computes an order's lines after a swap. Their amounts add up to what they did before.

New units inherit the old units' price, discount, tax rate and tax class. Nothing is
priced again.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import repeat

import msgspec

from cartnet.base.arithmetic import divide
from cartnet.base.limits import CART_LINES_MAX, QUANTITY_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.texts import (
    TOO_MUCH_TEXT,
    LineText,
    TextLimits,
    Texts,
    are_listed,
    can_carry_over,
    count_units,
    decode_texts,
    encode_texts,
    exceeds_limit,
)
from cartnet.shop.orders.tables import OrderLineRow, OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown, encode_breakdown
from cartnet.shop.pricing.results import Charge
from cartnet.shop.swaps import rejections
from cartnet.shop.swaps.commands import RequestedSwap, SwappedItem


@dataclass(frozen=True)
class _Line:
    """A line of an order, together with its entries in the order's breakdown."""

    position: int
    item: str
    name: str | None
    quantity: int
    price: int
    preorder_date: str | None
    texts: Texts
    choice_label: str | None
    charge: Charge
    tax_class: str | None

    @property
    def terms(self) -> tuple[int, str | None, str | None]:
        """The values that two lines must share to be merged."""
        return self.price, self.charge.rate, self.tax_class

    def to_row(self) -> OrderLineRow:
        return OrderLineRow(
            self.position,
            self.item,
            self.quantity,
            self.name,
            self.price,
            self.preorder_date,
            encode_texts(self.texts, self.quantity),
            self.choice_label,
        )


def swap_lines(
    order: OrderRow,
    swaps: Sequence[RequestedSwap],
    texts: Sequence[str | None],
    new_items: Iterable[SwappedItem],
    old_texts: Sequence[str | None] = (),
) -> OrderRow | CommandRejected:
    """Return a placed order with new lines and a new breakdown, or a rejection.

    :param texts: See ``BeginSwap.texts``.
    :param old_texts: See ``BeginSwap.old_texts``.
    """
    lines = _read_lines(order)
    ordered = set(lines)
    described = {each.item: each for each in new_items}
    old_texts = old_texts or [None] * len(swaps)
    for swap, new, old in zip(swaps, texts, old_texts, strict=True):
        if swap.item not in ordered:
            return rejections.not_ordered(swap.item)
        given = None if new is None else decode_texts(new)
        leaving = None if old is None else decode_texts(old)
        if rejection := _move(lines, swap, given, leaving, described[swap.to]):
            return rejection
    swapped = _with_lines(order, sorted(lines.values(), key=lambda ln: ln.position))
    return _check_limits(swapped.lines) or swapped


def _move(
    lines: dict[str, _Line],
    swap: RequestedSwap,
    given: Texts | None,
    leaving: Texts | None,
    to: SwappedItem,
) -> CommandRejected | None:
    """Move one swap's units to the line of their new item.

    :param given: The texts that staff have entered for the new units, if any.
    :param leaving: The texts of the units that leave, if staff have named them.
    """
    old = lines.get(swap.item)
    if old is None or old.quantity < swap.quantity:
        return rejections.conflict("too_many_units", item=swap.item)
    if leaving and _without(leaving, old.texts):
        return rejections.conflict("texts_unclear", item=swap.item)
    if swap.quantity == old.quantity:
        moved = lines.pop(swap.item)
    else:
        position = max([line.position for line in lines.values()]) + 1
        moved, rest = _split(old, swap.quantity, given or (), leaving, position)
        if count_units(rest.texts) > rest.quantity:
            return rejections.conflict("texts_unclear", item=swap.item)
        lines[swap.item] = rest
    if given is None:
        limits = TextLimits(to.text_max_length, required=False, choices=to.choices)
        fits = can_carry_over(moved.texts, limits, is_choice=bool(moved.choice_label))
        given = moved.texts if fits else ()
    new = replace(
        moved,
        item=to.item,
        name=to.name,
        preorder_date=to.preorder_date,
        texts=given,
        choice_label=to.choice_label if are_listed(given, to.choices) else None,
    )
    if (existing := lines.get(swap.to)) is not None:
        if existing.terms != new.terms:
            return rejections.conflict("line_exists", item=swap.item, to=swap.to)
        new = _merge(existing, new)
    lines[swap.to] = new
    return None


def _split(
    line: _Line, units: int, given: Texts, leaving: Texts | None, position: int
) -> tuple[_Line, _Line]:
    """Split a line into a new one with ``units`` units, and the rest.

    :param given: The texts that staff have entered for those units. If the line has
        several texts, these tell which of them leave it.
    :param leaving: The texts that those units have now. They decide before ``given``.
    """
    part_charge, rest_charge = _split_charge(line, units)
    has_one_text = line.texts and line.texts[0].quantity == line.quantity
    if leaving is None:
        moved: Texts = (LineText(line.texts[0].text, units),) if has_one_text else ()
        kept = _without(line.texts, moved or given)
    else:
        moved, kept = leaving, _without(line.texts, leaving)
    return (
        replace(
            line, position=position, quantity=units, charge=part_charge, texts=moved
        ),
        replace(line, quantity=line.quantity - units, charge=rest_charge, texts=kept),
    )


def _split_charge(line: _Line, units: int) -> tuple[Charge, Charge]:
    """Return the charges for ``units`` units of a line, and for the rest."""
    whole = line.charge
    # Sharing out the amount itself could leave it a cent off the price less the
    # discount. So share out the discount, and any tax that was added to the price.
    added_tax = whole.amount - (line.price * line.quantity - whole.discount)
    discount = divide(whole.discount * units, line.quantity)
    amount = line.price * units - discount + divide(added_tax * units, line.quantity)
    part = Charge(amount, whole.rate, discount)
    rest = Charge(whole.amount - amount, whole.rate, whole.discount - discount)
    return part, rest


def _without(texts: Texts, removed: Texts) -> Texts:
    units = Counter({each.text: each.quantity for each in texts})
    for each in removed:
        units[each.text] -= each.quantity
    return tuple([LineText(text, count) for text, count in units.items() if count > 0])


def _merge(line: _Line, added: _Line) -> _Line:
    own, other = line.charge, added.charge
    # A label says that all of a line's texts were chosen from a list.
    is_typed = any(each.texts and not each.choice_label for each in (line, added))
    return replace(
        line,
        quantity=line.quantity + added.quantity,
        preorder_date=added.preorder_date or line.preorder_date,
        texts=line.texts + added.texts,
        choice_label=None if is_typed else added.choice_label or line.choice_label,
        charge=Charge(
            own.amount + other.amount, own.rate, own.discount + other.discount
        ),
    )


def _check_limits(lines: Sequence[OrderLineRow]) -> CommandRejected | None:
    if len(lines) > CART_LINES_MAX:
        return rejections.TOO_MANY_LINES
    if any(line.quantity > QUANTITY_MAX for line in lines):
        return rejections.LINE_TOO_LARGE
    return TOO_MUCH_TEXT if exceeds_limit([line.texts for line in lines]) else None


def _read_lines(order: OrderRow) -> dict[str, _Line]:
    """Return an order's lines by item."""
    breakdown = decode_breakdown(order.breakdown)
    plain = [Charge((row.price or 0) * row.quantity) for row in order.lines]
    charges = breakdown.lines if breakdown else plain
    classes = breakdown.tax_classes if breakdown else ()
    return {
        row.item: _Line(
            row.position,
            row.item,
            row.name,
            row.quantity,
            row.price or 0,
            row.preorder_date,
            decode_texts(row.texts),
            row.choice_label,
            charge,
            tax_class,
        )
        for row, charge, tax_class in zip(
            order.lines, charges, classes or repeat(None), strict=False
        )
    }


def _with_lines(order: OrderRow, lines: Sequence[_Line]) -> OrderRow:
    """Replace an order's lines, and their entries in its breakdown if it has one."""
    breakdown = decode_breakdown(order.breakdown)
    if breakdown is not None:
        classes = [line.tax_class for line in lines] if breakdown.tax_classes else []
        breakdown = msgspec.structs.replace(
            breakdown,
            lines=tuple([line.charge for line in lines]),
            tax_classes=tuple(classes),
        )
    rows = tuple([line.to_row() for line in lines])
    return msgspec.structs.replace(
        order, lines=rows, breakdown=encode_breakdown(breakdown)
    )
