"""BigCommerce's rules, which change the price or the visibility of some variants."""

import re
from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.options import Option

RULES_MAX: Final = 1_000
"""The most rules for the variants of one product."""

_AMOUNT: Final = re.compile(r"\[(FIXED|ADD|REMOVE)\](.*)", re.IGNORECASE)


class Rule(msgspec.Struct):
    """A rule's row, which selects variants by their SKU or by their options.

    :ivar options: the option values that the rule applies to. For each option name
        here, a variant must have one of the listed values.
    """

    row: ProductRow
    options: frozenset[Option]

    def selects(self, variant: ProductRow, options: Sequence[Option]) -> bool:
        if sku := self.row.text("sku"):
            return sku == variant.text("sku")
        matched = {name for name, _ in self.options.intersection(options)}
        return bool(matched) and matched == {name for name, _ in self.options}

    def change_price(self, variant: ProductRow) -> None:
        """Replace a variant's price, or add to its surcharges."""
        text = self.row.text("price")
        match = _AMOUNT.fullmatch(text)
        action, amount = (match[1].upper(), match[2]) if match else ("FIXED", text)
        if action != "FIXED":
            sign = "-" if action == "REMOVE" else ""
            variant.lists.setdefault("surcharges", []).append(sign + amount)
        elif amount:
            variant.texts |= {"price": amount, "sale_price": ""}
            variant.lists.pop("surcharges", None)
