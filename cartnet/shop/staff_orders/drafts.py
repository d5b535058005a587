"""Drafts the arguments of ``create_order`` for a copy or an addition."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import takewhile
from typing import Final

from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.links import is_addition, is_exchange
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.own_method import is_own_method
from cartnet.shop.staff_orders import follow_ups
from cartnet.shop.staff_orders.calls import DraftArgs, DraftLineArgs
from cartnet.shop.staff_orders.draft_discounts import CarriedDiscount
from cartnet.shop.staff_orders.draft_terms import Arguments, Terms, repeat_text
from cartnet.shop.staff_orders.results import MissingItem, Obstacle, OrderDraft

_NEEDS_PAYMENTS: Final = Obstacle(
    "needs_payments",
    "The original order holds a payment, and moving it needs the Payments permission.",
)


def to_arguments(lines: Iterable[DraftLineArgs]) -> list[Arguments]:
    """Return the lines that staff have chosen, with only the prices that they typed."""
    return [
        {"item": line.item, "quantity": line.quantity}
        | ({} if line.price is None else {"price": line.price})
        for line in lines
    ]


def draft_addition(first: Order, terms: Terms, chosen: DraftArgs) -> OrderDraft:
    """Draft an order at today's prices, which shares the parcel of ``first``."""
    arguments = terms.repeat_delivery(first, to_arguments(chosen.lines or ()))
    terms.choose_delivery(arguments, chosen)
    arguments["ships_with"] = first.id
    if terms.may_charge:
        terms.set_shipping_price(arguments, 0)
        if first.invoice_days:
            arguments["invoice_days"] = first.invoice_days
    terms.drop_unfit_method(arguments)
    return OrderDraft(arguments, None, (), (), None, ships_with=first.number)


@dataclass(frozen=True)
class CopyDrafter:
    """Drafts a copy of ``original``.

    :ivar chosen: The parts of the copy that staff have chosen.
    :ivar first: If the original is a cancelled addition, the order to which its
        replacement would be one too.
    """

    original: Order
    discount: CarriedDiscount
    terms: Terms
    chosen: DraftArgs
    first: Order | None = None

    def draft(self) -> OrderDraft:
        """Repeat the original, and replace it if it is cancelled."""
        original, terms, chosen = self.original, self.terms, self.chosen
        kept = [line for line in original.lines if line.item in terms.items]
        whole = [DraftLineArgs(line.item, line.quantity) for line in kept]
        lines = self._draft_lines(whole if chosen.lines is None else chosen.lines)
        arguments = terms.repeat_delivery(original, lines)
        is_same_parcel = self._is_same_parcel(arguments, whole)
        terms.choose_delivery(arguments, chosen)
        obstacle = None
        may_replace = original.stage == "cancelled" and not chosen.is_plain
        if may_replace and not (obstacle := self._find_obstacle()):
            arguments |= self._successor_arguments()
        first = self.first if "replaces" in arguments else None
        # An addition's price was for a share of a parcel, so it suits no other order.
        # But a payment can only move to an order with the same total.
        is_own_price = not is_addition(original) or "paid" in arguments
        if self._keeps_amounts and (first or (is_same_parcel and is_own_price)):
            terms.set_shipping_price(arguments, original.shipping or 0)
        code = None if chosen.todays_prices else original.discount_code
        if code and not self._keeps_amounts:
            arguments["discount_code"] = code
        terms.drop_unfit_method(arguments)
        if original.invoice_days and terms.may_charge and "paid" not in arguments:
            arguments["invoice_days"] = original.invoice_days
        missing = [
            MissingItem(line.item, line.name)
            for line in original.lines
            if line.item not in terms.items
        ]
        refunded, unrefunded = self._leave_out_refunds(whole)
        return OrderDraft(
            arguments,
            original.total,
            tuple(missing),
            original.copies,
            obstacle,
            refunded,
            tuple(self._draft_lines(unrefunded)) if refunded else None,
            discount_from=code if any("discount" in line for line in lines) else None,
            ships_with=None if first is None else first.number,
        )

    def state_percentage(self, arguments: Arguments) -> None:
        """Replace the lines' discounts with a percentage, if all of them have it.

        The new order then records that percentage for its own copies.
        """
        lines, discount = arguments["lines"], self.discount
        is_on_all = all(line["item"] in discount.values for line in lines)
        if discount.percent and self._keeps_amounts and lines and is_on_all:
            arguments["discount_percent"] = discount.percent
            for line in lines:
                line.pop("discount", None)

    @property
    def _keeps_amounts(self) -> bool:
        original, terms = self.original, self.terms
        # The first order still holds the money for a cancelled exchange, and is marked
        # as owing a refund. A free copy would give the buyer the goods as well.
        if original.stage == "cancelled" and is_exchange(original):
            return False
        is_allowed = terms.may_charge and not self.chosen.todays_prices
        return is_allowed and follow_ups.is_in_currency(original, terms.currency)

    def _draft_lines(self, wanted: Sequence[DraftLineArgs]) -> list[Arguments]:
        """Give the original's items their texts, prices and shares of the discount."""
        ordered = {line.item: line for line in self.original.lines}
        lines = to_arguments(wanted)
        repeated = [line for line in lines if line["item"] in ordered]
        for line in repeated:
            old = ordered[line["item"]]
            if old.texts:
                line["texts"] = repeat_text(old, line["quantity"]) or old.texts
            if self._keeps_amounts:
                line.setdefault("price", old.price)
        if self._keeps_amounts:
            values = {ln["item"]: ln["price"] * ln["quantity"] for ln in repeated}
            shares = self.discount.share_out(values)
            for line in repeated:
                if share := shares.get(line["item"]):
                    line["discount"] = share
        return lines

    def _is_same_parcel(self, repeated: Arguments, whole: list[DraftLineArgs]) -> bool:
        """Return whether staff have kept the units, the method and the destination.

        :param repeated: The arguments that repeat the original's delivery.
        """
        chosen, old = self.chosen, self.original.address
        units = {line["item"]: line["quantity"] for line in repeated["lines"]}
        is_moved = False
        if chosen.address is not None and old is not None:
            place = chosen.address.country.upper(), chosen.address.region or old.region
            is_moved = place != (old.country, old.region)
        return (
            not (is_moved or "handed_over" in repeated)
            and units == {line.item: line.quantity for line in whole}
            and chosen.shipping_method in (None, repeated.get("shipping_method"))
        )

    def _leave_out_refunds(
        self, whole: list[DraftLineArgs]
    ) -> tuple[tuple[RequestedLine, ...], list[DraftLineArgs]]:
        """Return the units that were refunded before any cancellation, and the rest."""
        changes = self.original.changes or ()
        ids = {c.refund for c in takewhile(lambda c: c.what != "cancelled", changes)}
        gone: Counter[str] = Counter()
        for refund in self.original.refunds:
            if refund.id in ids:
                gone.update({line.item: line.quantity for line in refund.lines})
        units = [RequestedLine(ln.item, gone[ln.item]) for ln in whole if gone[ln.item]]
        left = [DraftLineArgs(ln.item, ln.quantity - gone[ln.item]) for ln in whole]
        return tuple(units), [line for line in left if line.quantity > 0]

    def _find_obstacle(self) -> Obstacle | None:
        if rejection := follow_ups.check_replacement(
            self.original, self.terms.currency
        ):
            return Obstacle(rejection.details["reason"], rejection.message)
        if self.original.payment is not None and not self.terms.may_charge:
            return _NEEDS_PAYMENTS
        return None

    def _successor_arguments(self) -> Arguments:
        if (payment := self.original.payment) is None:
            return {"replaces": True}
        entry, method = self.original.staff_entry, self.original.payment_method
        is_transfer = method is not None and method.id == "bank_transfer"
        by = "transfer" if is_transfer and not is_own_method(method) else "other"
        paid = {"by": (entry and entry.paid_by) or by, "reference": payment.reference}
        return {"replaces": True, "paid": paid, "expected_total": payment.amount}
