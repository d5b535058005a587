"""Divides the stored net amount of each tax rate among a document's lines.

The e-invoice standard EN 16931 needs line amounts without tax, but a document's lines
include tax. Calculating the tax again from net lines would often change the total by a
cent. The stored net amount and tax of each rate are therefore kept, and the net amount
is shared out among the lines with that rate.
"""

from collections.abc import Sequence
from operator import add, sub
from typing import NamedTuple

from msgspec.structs import replace

from cartnet.base.arithmetic import spread, tax_included_in
from cartnet.base.i18n import _
from cartnet.shop.documents.pdf.content import adjustment_label
from cartnet.shop.documents.results import Document, DocumentLine, RateTotal


class Charge(NamedTuple):
    """An amount without tax that belongs to no line. A deduction is negative."""

    reason: str
    rate: str | None
    amount: int


class NetAmounts(NamedTuple):
    """The amounts of an invoice or credit note, without tax.

    The lines and charges at each tax rate add up to that rate's ``net`` in ``taxes``.

    :ivar lines: The document's lines, whose ``total`` and ``discount`` exclude tax.
        Lines that are not products have an empty ``item``.
    :ivar taxes: The totals of every rate that is used, even if they are zero.
    """

    lines: list[DocumentLine]
    charges: list[Charge]
    taxes: list[RateTotal]


def net_amounts(document: Document) -> NetAmounts:
    result = NetAmounts([], [], list(_rate_totals(document).values()))
    for _gross, part in gross_and_net_parts(document):
        # An e-invoice needs at least one line, but a credit note may refund no product.
        # Its other parts therefore become lines too, unless they are negative.
        if part.item or (document.kind == "credit_note" and part.total >= 0):
            result.lines.append(part)
        else:
            result.charges.append(Charge(part.name, part.tax_rate, part.total))
    return result


def _rate_totals(document: Document) -> dict[str | None, RateTotal]:
    totals = {each.rate: each for each in document.taxes}
    for line in document.lines:
        totals.setdefault(line.tax_rate, RateTotal(line.tax_rate, 0, 0))
    return totals


def gross_and_net_parts(document: Document) -> list[tuple[DocumentLine, DocumentLine]]:
    """Return each part of a document's total, with tax and without.

    The lines come first. Shipping, return fees and adjustments have an empty ``item``.
    """
    totals = _rate_totals(document)
    # At each tax rate, the amount that the lines do not account for is shipping, a
    # return fee or an adjustment.
    rests = {rate: each.net + each.tax for rate, each in totals.items()}
    for line in document.lines:
        rests[line.tax_rate] -= line.total
    gross = [each.net + each.tax for each in totals.values()]
    fees = _fee_shares(document.fee, gross, list(rests.values()))
    for rate, fee in zip(totals, fees, strict=True):
        rests[rate] += fee
    shares = spread(document.shipping, [max(rest, 0) for rest in rests.values()])
    others = [
        DocumentLine("", name, 1, amount, amount, tax_rate=rate)
        for (rate, rest), share, fee in zip(rests.items(), shares, fees, strict=True)
        for name, amount in (
            (_("Shipping"), share),
            (_("Return fee"), -fee),
            (adjustment_label(rest - share), rest - share),
        )
        if amount
    ]
    parts = [*document.lines, *others]
    has_net_prices = document.kind == "invoice" and not document.prices_include_tax
    convert = _from_net_prices if has_net_prices else _from_gross_amounts
    for rate, total in totals.items():
        places = [at for at, part in enumerate(parts) if part.tax_rate == rate]
        converted = convert([parts[at] for at in places], total)
        for at, part in zip(places, converted, strict=True):
            parts[at] = part
    return list(zip([*document.lines, *others], parts, strict=True))


def _fee_shares(fee: int, gross: Sequence[int], rests: Sequence[int]) -> list[int]:
    """Split a return fee among tax rates, about in proportion to their gross amounts.

    :param rests: Each rate's gross amount less its lines. The fee covers negative ones
        first, so that rounding leaves no cent that would look like an adjustment.
    """
    gaps = [max(-rest, 0) for rest in rests]
    if fee <= sum(gaps):
        return spread(fee, gaps)
    weights = [
        max(each, 0) for each in map(sub, spread(fee, gross), gaps, strict=False)
    ]
    return list(map(add, gaps, spread(fee - sum(gaps), weights), strict=False))


def _from_net_prices(
    parts: Sequence[DocumentLine], total: RateTotal
) -> list[DocumentLine]:
    """Return the lines at their net prices. The rest of the net total is shipping."""
    products = [
        replace(part, total=part.price * part.quantity - part.discount)
        for part in parts
        if part.item
    ]
    rest = total.net - sum(part.total for part in products)
    return [*products, *[replace(part, total=rest) for part in parts if not part.item]]


def _from_gross_amounts(
    parts: Sequence[DocumentLine], total: RateTotal
) -> list[DocumentLine]:
    """Spread the net amount in proportion to the gross amounts."""

    def without_tax(gross: int) -> int:
        return gross - tax_included_in(gross, total.rate or "0")

    deductions = [without_tax(max(-part.total, 0)) for part in parts]
    shares = spread(total.net + sum(deductions), [max(part.total, 0) for part in parts])
    return [
        replace(part, total=share - deduction, discount=without_tax(part.discount))
        for part, share, deduction in zip(parts, shares, deductions, strict=True)
    ]
