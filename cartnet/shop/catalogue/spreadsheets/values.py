"""Converts a row's texts to an item's fields, and validates them."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote

from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX, PICTURE_CHARACTERS_MAX
from cartnet.shop.api.arguments import FORMS, described
from cartnet.shop.api.field_types import has_form
from cartnet.shop.catalogue.spreadsheets.money import number_of
from cartnet.shop.catalogue.spreadsheets.text import one_line, quoted, without_tags

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.shop.catalogue.spreadsheets.headers import Head
    from cartnet.shop.catalogue.spreadsheets.products import Product


_ADDRESS: Final = re.compile(r"https?://[^\s,|]+(?:,(?!\s|http)[^\s,|]+)*", re.I)
_UPLOADED: Final = re.compile(r"[0-9a-f]{32}\.[a-z]+")
_SHORTENED: Final = re.compile(r"[0-9][.,][0-9]+E\+[0-9]+", re.IGNORECASE)
"""A long item id that a spreadsheet has turned into scientific notation."""

_CONTROLS: Final = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]")

_EMPTIED: Final = frozenset(
    ("description", "category", "picture", "tax", "group", "option")
)
"""The fields that an empty cell clears, in a file that cartnet exported."""


class Wrong(ValueError):
    """A cell has an invalid value. The message explains why to the user.

    :ivar field: the item's field, as a key of
        :data:`~cartnet.shop.api.arguments.FORMS`.
    """

    def __init__(self, field: str, reason: str) -> None:
        super().__init__(reason)
        self.field = field


class Values:
    """Converts rows to item fields.

    :ivar adjustments: for each kind of automatic correction, the first row that needed
        it.
    """

    def __init__(self, head: Head) -> None:
        self._head = head
        self.changed: dict[str, int] = {}

    def of(self, product: Product) -> dict[str, Any]:
        """Return a row's item fields, except for its price and visibility.

        :raises InvalidCell: if a value is invalid.
        """
        said = product.said
        found: dict[str, Any] = {
            "item": product.id,
            "name": product.name,
            "stock": self._stock(product),
            "description": self._description(product),
            "category": self._category(said),
            "picture": self._picture(product),
            "tax": _tax(said.get("tax", "")),
            "group": product.group,
            "option": product.option,
        }
        kept = _EMPTIED.intersection(self._head.places) if self._head.is_own else ()
        values = {
            name: value
            for name, value in found.items()
            if value not in (None, "") or name == "item" or name in kept
        }
        for name, value in values.items():
            if not has_form(value, FORMS[name]):
                right = described(FORMS[name])
                raise Wrong(name, f"it must be {right}, not {quoted(value)}")
        if _SHORTENED.fullmatch(product.id):
            raise Wrong(
                "item",
                f"{quoted(product.id)} is what a spreadsheet has made of a longer"
                " number: give the column the format Text, and the number once more",
            )
        return values

    def _stock(self, product: Product) -> int | None:
        if product.stock == "":
            return None
        try:
            stock = number_of(product.stock, decimals=0).value
        except ValueError as error:
            raise Wrong("stock", str(error)) from None
        if stock != stock.to_integral_value():
            raise Wrong("stock", f"{quoted(product.stock)} is no whole number")
        if stock < 0:
            self._note("A stock below zero was taken for 0", product)
        return max(0, int(stock))

    def _description(self, product: Product) -> str:
        said = product.said
        text = said.get("description") or said.get("short", "")
        if self._head.is_own:
            return text
        if self._head.source == "WooCommerce":
            text = text.replace("\\n", "\n")
        text = without_tags(text)
        if len(text) > DESCRIPTION_CHARACTERS_MAX:
            self._note(
                f"Descriptions were cut after {DESCRIPTION_CHARACTERS_MAX} characters",
                product,
            )
            text = f"{text[: DESCRIPTION_CHARACTERS_MAX - 1].rstrip()}\u2026"
        return _CONTROLS.sub(" ", text)

    def _category(self, said: Mapping[str, str]) -> str:
        """Return the most specific category, since an item can have only one."""
        text = said.get("category", "")
        if not self._head.platform.has_category_lists:
            return text if self._head.is_own else one_line(text)
        if self._head.source == "Shopify":
            text = said.get("type") or text
        several = [one_line(each) for each in re.split(r"(?<!\\),", text)]
        text = several[-1 if self._head.source == "PrestaShop" else 0]
        text = text.replace("\\,", ",").rpartition(">")[2].strip()
        return text or one_line(said.get("tags", "").partition(",")[0])

    def _picture(self, product: Product) -> str:
        """Return the first picture, since an item can have only one."""
        text = product.said.get("own picture") or product.said.get("picture", "")
        if not text or self._head.is_own or _UPLOADED.fullmatch(text):
            return text
        found = _ADDRESS.match(text)
        address = "" if found is None else quote(found[0], safe="%/:=&?~#+!$,;'@()*[]")
        if not 0 < len(address) <= PICTURE_CHARACTERS_MAX:
            self._note(
                "Pictures were left out that have no address beginning with https://",
                product,
            )
            return ""
        if address.lower().startswith("http:"):
            self._note("Browsers do not show pictures from http:// addresses", product)
        return address

    def _note(self, change: str, product: Product) -> None:
        self.changed.setdefault(change, product.row)


def _tax(text: str) -> str:
    """Return a tax rate as a percentage. Workbooks store 19% as 0.19."""
    rate = text.replace("%", "").strip()
    if re.fullmatch(r"0\.[0-9]{1,4}", rate) and "%" not in text:
        return format((Decimal(rate) * 100).normalize(), "f")
    return rate
