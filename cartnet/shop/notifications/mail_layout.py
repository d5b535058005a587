"""Lays out amounts and users' text in plain-text mails."""

from __future__ import annotations

import unicodedata
from typing import TYPE_CHECKING, Final

from cartnet.base.i18n import _

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from cartnet.base.currencies import Currency
    from cartnet.shop.orders.results import Order
    from cartnet.shop.refunds.results import Refund

_ISOLATED: Final = "\u2068{}\u2069"
"""Wraps text in Unicode bidirectional isolates, so that right-to-left text cannot
reorder its surroundings.
"""

_DIRECTIONAL_CLASSES: Final = frozenset(
    {"R", "AL", "AN", "RLE", "RLO", "LRE", "LRO", "PDF", "RLI"}
)


_Row = tuple[str, int]
"""A label and an amount, which is negative for a discount."""


def order_table(order: Order, currency: Currency) -> str:
    """List the parts of an order's total."""
    rows = [
        (
            _line_label(line.quantity, line.name or line.item),
            line.quantity * (line.price or 0),
        )
        for line in order.lines
    ]
    if order.discount:
        code = isolate_bidi(order.discount_code or "")
        rows.append((_("Discount (%(code)s)") % {"code": code}, -order.discount))
    if order.shipping is not None:
        rows.append((_shipping_label(order), order.shipping))
    total, taxes = (_("Total"), order.total or 0), _tax_rows(order)
    rows += [total, *taxes] if order.prices_include_tax else [*taxes, total]
    return _table(rows, currency)


def refund_table(order: Order, refund: Refund, currency: Currency) -> str:
    """List the parts of a refund, all with tax."""
    names = {line.item: line.name for line in order.lines}
    rows = [
        (_line_label(line.quantity, names.get(line.item) or line.item), line.amount)
        for line in refund.lines
    ]
    if refund.shipping:
        rows.append((_("Shipping"), refund.shipping))
    difference = refund.amount - sum([row[1] for row in rows])
    if difference:
        label = _("Additional refund") if difference > 0 else _("Already refunded")
        rows.append((label, difference))
    return _table(rows, currency)


def _line_label(quantity: int, name: str) -> str:
    return f"{quantity} x {isolate_bidi(name)}"


def _shipping_label(order: Order) -> str:
    method = order.shipping_method
    if method is None:
        return _("Shipping")
    name = isolate_bidi(method.name)
    return name if method.pickup else _("Shipping (%(method)s)") % {"method": name}


def _tax_rows(order: Order) -> Iterator[_Row]:
    if order.prices_include_tax:
        label = _("Tax included (%(rate)s %%)")
    else:
        label = _("Tax (%(rate)s %%)")
    for each in order.taxes:
        yield label % {"rate": each.rate}, each.tax
    if order.tax is not None and not order.taxes:
        yield _("Tax included"), order.tax


def _table(rows: Sequence[_Row], currency: Currency) -> str:
    cells = [
        (f"{'-' if amount < 0 else ''}{currency.format(abs(amount))}", label)
        for label, amount in rows
    ]
    width = max(len(amount) for amount, label in cells)
    return "\n".join(f"{amount:>{width}}  {label}" for amount, label in cells)


def isolate_bidi(text: str) -> str:
    """Isolate user input, so that right-to-left text cannot reorder the mail."""
    if any(unicodedata.bidirectional(each) in _DIRECTIONAL_CLASSES for each in text):
        return "\n".join(_ISOLATED.format(line) for line in text.split("\n"))
    return text
