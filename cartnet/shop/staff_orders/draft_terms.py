"""The parts of a draft that come from the shop's present terms, and from the buyer."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import msgspec

from cartnet.base.currencies import Currency
from cartnet.base.errors import ApiError
from cartnet.shop.addresses.countries import normalise_address
from cartnet.shop.carts.texts import LineText, Texts
from cartnet.shop.catalogue.results import Item
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.pricing.results import Choice
from cartnet.shop.pricing.shipping import methods_serving
from cartnet.shop.pricing.shipping_rules import fits_classes
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.settings.model import Settings
from cartnet.shop.staff_orders.calls import DraftArgs

type Arguments = dict[str, Any]
"""The arguments of ``create_order``, or those of one of its lines."""


def repeat_text(line: ShownLine, units: int) -> Texts:
    """Return a line's text for ``units`` units, or nothing if its units differ."""
    first = line.texts[0]
    return (LineText(first.text, units),) if first.quantity == line.quantity else ()


@dataclass(frozen=True)
class Terms:
    """The shop's present terms, as they apply to one caller.

    :ivar items: The original's and the new items that are in the catalogue, by id.
    :ivar may_charge: Whether the caller may set prices and record payments.
    """

    items: Mapping[str, Item]
    settings: Settings
    currency: Currency
    may_charge: bool

    def require_items(self, ids: list[str]) -> None:
        """:raises ApiError: ``not_found`` if one of the items does not exist."""
        if unknown := [each for each in ids if each not in self.items]:
            message = f'There is no item "{unknown[0]}". Choose another.'
            raise ApiError("not_found", message, {"item": unknown[0]})

    def repeat_delivery(self, original: Order, lines: list[Arguments]) -> Arguments:
        """Return the arguments that deliver some lines to an order's buyer."""
        entry = original.staff_entry
        contact = msgspec.to_builtins(original.contact) or {}
        if original.address is not None:
            contact["address"] = None  # This is only the label of that address.
        handed_over = self.may_charge and entry is not None and entry.handed_over
        arguments = {
            "contact": {name: text for name, text in contact.items() if text},
            "address": original.address,
            "billing_address": original.billing_address,
            "vat_id": original.vat_id,
            "shipping_method": None if handed_over else self._choose_shipping(original),
            "handed_over": handed_over,
        }
        given = {name: value for name, value in arguments.items() if value}
        return {"lines": lines, **given, "copied_from": original.id}

    def _choose_shipping(self, original: Order) -> str | None:
        """Return the original's method. If that was a pickup, any pickup will do."""
        if (old := original.shipping_method) is None:
            return None
        offered = self.serving_methods(original)
        if any(each.id == old.id for each in offered):
            return old.id
        return next((each.id for each in offered if each.pickup and old.pickup), None)

    def serving_methods(self, original: Order) -> list[ShippingMethod]:
        address = original.address
        place = Choice(address.country, address.region) if address else Choice()
        return methods_serving(self.settings, place)

    def choose_delivery(self, arguments: Arguments, chosen: DraftArgs) -> None:
        """Put the address, method or handover that staff have chosen into a draft."""
        if chosen.address is not None:
            arguments["address"] = chosen.address
        if chosen.shipping_method is not None:
            arguments["shipping_method"] = chosen.shipping_method
        if chosen.handed_over:
            if not self.may_charge:
                raise ApiError(
                    "forbidden",
                    "A handover needs the right `payments`. Omit `handed_over`.",
                )
            arguments["handed_over"] = True
        elif chosen.handed_over is not None:
            arguments.pop("handed_over", None)
        if "handed_over" in arguments:
            arguments.pop("shipping_method", None)

    def set_shipping_price(self, arguments: Arguments, price: int) -> None:
        """Fix the cost of shipping, unless the new order has no such cost."""
        items = [self.items[line["item"]] for line in arguments["lines"]]
        # A draft that has no lines yet will probably get goods.
        is_needed = not items or any(item.requires_shipping for item in items)
        is_charged = price or self.settings.shipping_methods or self.settings.shipping
        if is_needed and is_charged and "handed_over" not in arguments:
            arguments["shipping_price"] = price

    def drop_unfit_method(self, arguments: Arguments) -> None:
        """Leave the method to the shop if it does not accept the items' classes.

        A method whose price staff set is exempt from those rules, so it stays.
        """
        if "shipping_price" in arguments:
            return
        lines = [(self.items[ln["item"]], ln["quantity"]) for ln in arguments["lines"]]
        method = self._method_of(arguments)
        if method is not None and not fits_classes(method, lines):
            del arguments["shipping_method"]

    def keep_address_on_invoice(self, arguments: Arguments) -> None:
        """Bill a complete address that gets no parcel, unless another is billed."""
        method, address = self._method_of(arguments), arguments.get("address")
        if address and ("handed_over" in arguments or (method and method.pickup)):
            with suppress(ApiError):  # An incomplete address serves only for the tax.
                arguments.setdefault("billing_address", normalise_address(address))

    def _method_of(self, arguments: Arguments) -> ShippingMethod | None:
        chosen = arguments.get("shipping_method")
        return next((m for m in self.settings.shipping_methods if m.id == chosen), None)
