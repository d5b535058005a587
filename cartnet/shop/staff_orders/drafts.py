"""Drafts the arguments of ``create_order`` for a copy or an exchange."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import takewhile
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.base.arithmetic import divide
from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.shop.carts.texts import (
    LineText,
    TextLimits,
    Texts,
    can_carry_over,
    count_units,
)
from cartnet.shop.catalogue.results import Item
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.pricing.results import Choice
from cartnet.shop.pricing.shipping import methods_serving
from cartnet.shop.pricing.shipping_rules import fits_classes
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.own_method import is_own_method
from cartnet.shop.staff_orders import follow_ups
from cartnet.shop.staff_orders.calls import ExchangeLineArgs
from cartnet.shop.staff_orders.results import (
    ExchangeQuote,
    MissingItem,
    Obstacle,
    OrderCopy,
)

_NEEDS_PAYMENTS: Final = Obstacle(
    "needs_payments",
    "The original order holds a payment, and moving it needs the Payments permission.",
)


def _discount_on(line: ShownLine, units: int) -> int:
    """Return the share of a line's discount that belongs to some of its units."""
    return divide(line.discount * units, line.quantity)


def _repeat_text(line: ShownLine, units: int) -> Texts:
    """Return a line's text for ``units`` units, or nothing if its units differ."""
    first = line.texts[0]
    return (LineText(first.text, units),) if first.quantity == line.quantity else ()


@dataclass(frozen=True)
class Drafter:
    """Derives new orders from ``original``, under the shop's present terms.

    :ivar items: The original's and the new items that are in the catalogue, by id.
    :ivar may_charge: Whether the caller may set prices and record payments.
    """

    original: Order
    items: Mapping[str, Item]
    settings: Settings
    currency: Currency
    may_charge: bool

    def draft_copy(self) -> OrderCopy:
        """Repeat the original, and replace it if it is cancelled."""
        original = self.original
        kept = [line for line in original.lines if line.item in self.items]
        arguments = self._plain_arguments([self._copy_line(line) for line in kept])
        if self._keeps_amounts:
            self._set_shipping_price(arguments, original.shipping or 0)
        elif original.discount_code is not None:
            arguments["discount_code"] = original.discount_code
        self._drop_unfit_method(arguments)
        obstacle = None
        if original.stage == "cancelled" and not (obstacle := self._find_obstacle()):
            arguments |= self._successor_arguments()
        if original.invoice_days and self.may_charge and "paid" not in arguments:
            arguments["invoice_days"] = original.invoice_days
        missing = [
            MissingItem(line.item, line.name)
            for line in original.lines
            if line.item not in self.items
        ]
        copy = OrderCopy(
            arguments, original.total, tuple(missing), original.copies, obstacle
        )
        return self._with_refunds(copy, kept)

    @property
    def _keeps_amounts(self) -> bool:
        original = self.original
        # The first order still holds the money for a cancelled exchange, and is marked
        # as owing a refund. A free copy would give the buyer the goods as well.
        if original.stage == "cancelled" and is_exchange(original):
            return False
        return self.may_charge and follow_ups.is_in_currency(original, self.currency)

    def _copy_line(self, old: ShownLine, refunded: int = 0) -> dict[str, Any]:
        """Repeat a line of the original, less some of its units."""
        quantity = old.quantity - refunded
        line: dict[str, Any] = {"item": old.item, "quantity": quantity}
        if old.texts:
            line["texts"] = _repeat_text(old, quantity) or old.texts
        if self._keeps_amounts:
            line["price"] = old.price
            if discount := _discount_on(old, quantity):
                line["discount"] = discount
        return line

    def _with_refunds(self, copy: OrderCopy, kept: Sequence[ShownLine]) -> OrderCopy:
        """Note in a draft which units were refunded before any cancellation."""
        changes = self.original.changes or ()
        ids = {c.refund for c in takewhile(lambda c: c.what != "cancelled", changes)}
        gone: Counter[str] = Counter()
        for refund in self.original.refunds:
            if refund.id in ids:
                gone.update({line.item: line.quantity for line in refund.lines})
        units = [RequestedLine(ln.item, gone[ln.item]) for ln in kept if gone[ln.item]]
        if not units:
            return copy
        left = [line for line in kept if line.quantity > gone[line.item]]
        lines = [self._copy_line(line, gone[line.item]) for line in left]
        return replace(copy, refunded=tuple(units), unrefunded_lines=tuple(lines))

    def draft_exchange(
        self, returned: Sequence[RequestedLine], wanted: Sequence[ExchangeLineArgs]
    ) -> ExchangeQuote:
        """Compare the units at today's prices, and draft the order for the new ones."""
        if rejection := follow_ups.check_exchange(self.original, returned):
            rejection.raise_()
        if unknown := [line.item for line in wanted if line.item not in self.items]:
            message = f'There is no item "{unknown[0]}". Choose another.'
            raise ApiError("not_found", message, {"item": unknown[0]})
        old, new = self._values_by_tax(returned), self._values_by_tax(wanted)
        lines: list[dict[str, Any]] = []
        for each in wanted:
            lines.append({"item": each.item, "quantity": each.quantity})
            texts = each.texts
            if texts is None and len(returned) == len(wanted) == 1:
                texts = self._carry_texts(returned[0], each)
            if texts:
                lines[-1]["texts"] = texts
        arguments = self._plain_arguments(lines)
        if is_even := old == new:
            for line in lines:
                line["price"] = 0
            self._set_shipping_price(arguments, 0)
            arguments |= {"returned": returned, "expected_total": 0}
        elif is_exchange(self.original):
            raise ApiError(
                "conflict",
                "This needs a refund, but this order is an exchange, and holds no"
                " money. Refund the first order instead, and enter a new one.",
                {"reason": "is_exchange"},
            )
        self._drop_unfit_method(arguments)
        sold = self._sold_value(returned)
        return ExchangeQuote(
            is_even,
            old.total(),
            new.total(),
            arguments,
            None if sold == old.total() else sold,
            tuple([line["item"] for line in lines if self._lacks_text(line)]),
            tuple([method.id for method in self._serving_methods()]),
        )

    def _sold_value(self, units: Sequence[RequestedLine]) -> int:
        ordered = {line.item: line for line in self.original.lines}
        value = 0
        for each in units:
            line = ordered[each.item]
            value += (line.price or 0) * each.quantity
            value -= _discount_on(line, each.quantity)
        return value

    def _lacks_text(self, line: dict[str, Any]) -> bool:
        field = self.items[line["item"]].text_field
        is_covered = count_units(line.get("texts", ())) == line["quantity"]
        return field is not None and field.required and not is_covered

    def _carry_texts(self, returned: RequestedLine, wanted: ExchangeLineArgs) -> Texts:
        """Return the texts for an exchange's new units, if there is no doubt."""
        old = next(line for line in self.original.lines if line.item == returned.item)
        field = self.items[wanted.item].text_field
        if field is None or not old.texts:
            return ()
        limits = TextLimits(field.max_length, field.required, field.choices or ())
        if not can_carry_over(old.texts, limits, is_choice=bool(old.choice_label)):
            return ()
        if repeated := _repeat_text(old, wanted.quantity):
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
            if (item := self.items.get(each.item)) is not None:
                values[item.tax or item.tax_class] += item.price * each.quantity
            else:  # It has left the catalogue.
                line = ordered[each.item]
                values[line.tax_class] += (line.price or 0) * each.quantity
        return values

    def _plain_arguments(self, lines: list[dict[str, Any]]) -> dict[str, Any]:
        """Return the arguments that deliver some lines to the original's buyer."""
        original, entry = self.original, self.original.staff_entry
        contact = msgspec.to_builtins(original.contact) or {}
        if original.address is not None:
            contact["address"] = None  # This is only the label of that address.
        handed_over = self.may_charge and entry is not None and entry.handed_over
        arguments = {
            "contact": {name: text for name, text in contact.items() if text},
            "address": original.address,
            "billing_address": original.billing_address,
            "vat_id": original.vat_id,
            "shipping_method": None if handed_over else self._choose_shipping(),
            "handed_over": handed_over,
        }
        given = {name: value for name, value in arguments.items() if value}
        return {"lines": lines, **given, "copied_from": original.id}

    def _choose_shipping(self) -> str | None:
        """Return the original's method. If that was a pickup, any pickup will do."""
        if (old := self.original.shipping_method) is None:
            return None
        offered = self._serving_methods()
        if any(each.id == old.id for each in offered):
            return old.id
        return next((each.id for each in offered if each.pickup and old.pickup), None)

    def _serving_methods(self) -> list[ShippingMethod]:
        address = self.original.address
        place = Choice(address.country, address.region) if address else Choice()
        return methods_serving(self.settings, place)

    def _set_shipping_price(self, arguments: dict[str, Any], price: int) -> None:
        """Fix the cost of shipping, unless the new order has no such cost."""
        items = [self.items[line["item"]] for line in arguments["lines"]]
        is_needed = any(item.requires_shipping for item in items)
        is_charged = price or self.settings.shipping_methods or self.settings.shipping
        if is_needed and is_charged and "handed_over" not in arguments:
            arguments["shipping_price"] = price

    def _drop_unfit_method(self, arguments: dict[str, Any]) -> None:
        """Leave the method to the shop if it does not accept the items' classes.

        A method whose price staff set is exempt from those rules, so it stays.
        """
        if "shipping_price" in arguments:
            return
        lines = [(self.items[ln["item"]], ln["quantity"]) for ln in arguments["lines"]]
        for method in self.settings.shipping_methods:
            is_chosen = method.id == arguments.get("shipping_method")
            if is_chosen and not fits_classes(method, lines):
                del arguments["shipping_method"]

    def _find_obstacle(self) -> Obstacle | None:
        if rejection := follow_ups.check_replacement(self.original, self.currency):
            return Obstacle(rejection.details["reason"], rejection.message)
        if self.original.payment is not None and not self.may_charge:
            return _NEEDS_PAYMENTS
        return None

    def _successor_arguments(self) -> dict[str, Any]:
        if (payment := self.original.payment) is None:
            return {"replaces": True}
        entry, method = self.original.staff_entry, self.original.payment_method
        is_transfer = method is not None and method.id == "bank_transfer"
        by = "transfer" if is_transfer and not is_own_method(method) else "other"
        paid = {"by": (entry and entry.paid_by) or by, "reference": payment.reference}
        return {"replaces": True, "paid": paid, "expected_total": payment.amount}
