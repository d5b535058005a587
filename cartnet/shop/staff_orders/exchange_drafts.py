"""Drafts the arguments of ``create_order`` for an exchange."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from cartnet.base.arithmetic import divide
from cartnet.base.errors import ApiError
from cartnet.shop.carts.texts import TextLimits, Texts, can_carry_over, count_units
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.results import Order
from cartnet.shop.staff_orders import follow_ups
from cartnet.shop.staff_orders.calls import ExchangeLineArgs
from cartnet.shop.staff_orders.draft_terms import Arguments, Terms, repeat_text
from cartnet.shop.staff_orders.results import ExchangeQuote


@dataclass(frozen=True)
class ExchangeDrafter:
    """Compares the returned units of ``original`` with new ones."""

    original: Order
    terms: Terms

    def quote(
        self, returned: Sequence[RequestedLine], wanted: Sequence[ExchangeLineArgs]
    ) -> ExchangeQuote:
        """Compare the units at today's prices, and draft the order for the new ones."""
        if rejection := follow_ups.check_exchange(self.original, returned):
            rejection.raise_()
        self.terms.require_items([line.item for line in wanted])
        old, new = self._values_by_tax(returned), self._values_by_tax(wanted)
        lines: list[Arguments] = []
        for each in wanted:
            lines.append({"item": each.item, "quantity": each.quantity})
            texts = each.texts
            if texts is None and len(returned) == len(wanted) == 1:
                texts = self._carry_texts(returned[0], each)
            if texts:
                lines[-1]["texts"] = texts
        arguments = self.terms.repeat_delivery(self.original, lines)
        if is_even := old == new:
            for line in lines:
                line["price"] = 0
            self.terms.set_shipping_price(arguments, 0)
            arguments |= {"returned": returned, "expected_total": 0}
        elif is_exchange(self.original):
            raise ApiError(
                "conflict",
                "This needs a refund, but this order is an exchange, and holds no"
                " money. Refund the first order instead, and enter a new one.",
                {"reason": "is_exchange"},
            )
        self.terms.drop_unfit_method(arguments)
        sold = self._sold_value(returned)
        return ExchangeQuote(
            is_even,
            old.total(),
            new.total(),
            arguments,
            None if sold == old.total() else sold,
            tuple([line["item"] for line in lines if self._lacks_text(line)]),
            tuple([method.id for method in self.terms.serving_methods(self.original)]),
        )

    def _sold_value(self, units: Sequence[RequestedLine]) -> int:
        ordered = {line.item: line for line in self.original.lines}
        value = 0
        for each in units:
            line = ordered[each.item]
            value += (line.price or 0) * each.quantity
            value -= divide(line.discount * each.quantity, line.quantity)
        return value

    def _lacks_text(self, line: Arguments) -> bool:
        field = self.terms.items[line["item"]].text_field
        is_covered = count_units(line.get("texts", ())) == line["quantity"]
        return field is not None and field.required and not is_covered

    def _carry_texts(self, returned: RequestedLine, wanted: ExchangeLineArgs) -> Texts:
        """Return the texts for an exchange's new units, if there is no doubt."""
        old = next(line for line in self.original.lines if line.item == returned.item)
        field = self.terms.items[wanted.item].text_field
        if field is None or not old.texts:
            return ()
        limits = TextLimits(field.max_length, field.required, field.choices or ())
        if not can_carry_over(old.texts, limits, is_choice=bool(old.choice_label)):
            return ()
        if repeated := repeat_text(old, wanted.quantity):
            return repeated
        return old.texts if old.quantity == returned.quantity == wanted.quantity else ()

    def _values_by_tax(
        self, units: Sequence[RequestedLine | ExchangeLineArgs]
    ) -> Counter[object]:
        """Add up some units at today's prices, separately for each kind of tax.

        The original's invoice stays right only if an exchange keeps each of these sums.
        """
        ordered = {line.item: line for line in self.original.lines}
        values: Counter[object] = Counter()
        for each in units:
            if (item := self.terms.items.get(each.item)) is not None:
                values[item.tax or item.tax_class] += item.price * each.quantity
            else:  # It has left the catalogue.
                line = ordered[each.item]
                values[line.tax_class] += (line.price or 0) * each.quantity
        return values
