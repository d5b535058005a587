"""Converts a row's texts to an item's fields, and validates them."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote

from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX, PICTURE_CHARACTERS_MAX
from cartnet.shop.api.arguments import FIELD_TYPES, describe_type
from cartnet.shop.api.field_types import Weight, is_valid
from cartnet.shop.catalogue.spreadsheets.money import parse_number
from cartnet.shop.catalogue.spreadsheets.text import one_line, quoted, strip_html
from cartnet.shop.catalogue.spreadsheets.visibility import yes_or_no

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.shop.catalogue.spreadsheets.headers import Header
    from cartnet.shop.catalogue.spreadsheets.products import ProductRow


_URL: Final = re.compile(r"https?://[^\s,|]+(?:,(?!\s|http)[^\s,|]+)*", re.I)
_UPLOADED: Final = re.compile(r"[0-9a-f]{32}\.[a-z]+")
_DECIMAL: Final = re.compile(r"[0-9]{1,9}\.[0-9]+")
_SCIENTIFIC: Final = re.compile(r"[0-9][.,][0-9]+E\+[0-9]+", re.IGNORECASE)
"""A long item id that a spreadsheet has turned into scientific notation."""

_CONTROLS: Final = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f]")

_CLEARABLE_FIELDS: Final = frozenset(
    ("description", "category", "picture", "tax", "group", "option", "tax_class")
)
"""The fields that an empty cell clears, in a file that cartnet exported."""


class InvalidCell(ValueError):
    """A cell has an invalid value. The message explains why to the user.

    :ivar field: the item's field, as a key of
        :data:`~cartnet.shop.api.arguments.FIELD_TYPES`.
    """

    def __init__(self, field: str, reason: str) -> None:
        super().__init__(reason)
        self.field = field


class FieldParser:
    """Converts rows to item fields.

    :ivar adjustments: for each kind of automatic correction, the first row that needed
        it.
    """

    def __init__(self, header: Header) -> None:
        self._header = header
        self.adjustments: dict[str, int] = {}

    def parse(self, product: ProductRow) -> dict[str, Any]:
        """Return a row's item fields, except for its price and visibility.

        :raises InvalidCell: if a value is invalid.
        """
        texts = product.texts
        fields: dict[str, Any] = {
            "item": product.id,
            "name": product.name,
            "stock": self._stock(product),
            "description": self._description(product),
            "category": self._category(texts),
            "picture": self._picture(product),
            "tax": _tax(texts.get("tax", "")),
            "group": product.group,
            "option": product.option,
            "tax_class": texts.get("tax_class", "").strip().lower(),
            **self._shipping_fields(product),
        }
        clearable = (
            _CLEARABLE_FIELDS.intersection(self._header.positions)
            if self._header.is_own_export
            else ()
        )
        values = {
            name: value
            for name, value in fields.items()
            if value not in (None, "") or name == "item" or name in clearable
        }
        for name, value in values.items():
            if not is_valid(value, FIELD_TYPES[name]):
                expected = describe_type(FIELD_TYPES[name])
                raise InvalidCell(name, f"it must be {expected}, not {quoted(value)}")
        if _SCIENTIFIC.fullmatch(product.id):
            raise InvalidCell(
                "item",
                f"{quoted(product.id)} is a long number that a spreadsheet has "
                "shortened: format the column as Text, and enter the number "
                "again",
            )
        return values

    def _stock(self, product: ProductRow) -> int | None:
        if product.stock == "":
            return None
        try:
            stock = parse_number(product.stock, decimals=0).value
        except ValueError as error:
            raise InvalidCell("stock", str(error)) from None
        if stock != stock.to_integral_value():
            raise InvalidCell("stock", f"{quoted(product.stock)} is not a whole number")
        if stock < 0:
            self._note_adjustment("Negative stock was imported as 0", product)
        return max(0, int(stock))

    def _shipping_fields(self, product: ProductRow) -> dict[str, Any]:
        """Return a row's weight and whether it is shipped.

        Another platform's export is not rejected because of these optional columns.
        """
        fields: dict[str, Any] = {}
        for name, parse in (
            ("weight_grams", self._weight),
            ("requires_shipping", _requires_shipping),
        ):
            try:
                fields[name] = parse(product)
            except ValueError as error:
                if self._header.source in (None, "cartnet"):
                    raise InvalidCell(name, str(error)) from None
                title = self._header.titles[name]
                self._note_adjustment(
                    f"Invalid cells in {title} were left out", product
                )
        return fields

    def _weight(self, product: ProductRow) -> int | None:
        """Return the weight in grams. An empty cell in cartnet's export clears it."""
        text = product.texts.get("weight_grams", "").strip()
        if not text:
            clears = self._header.is_own_export and "weight_grams" in product.texts
            return 0 if clears else None
        if self._header.source == "Shopify" and _DECIMAL.fullmatch(text):
            grams = Decimal(text).to_integral_value()  # It was converted from ounces.
        else:
            grams = parse_number(text, decimals=0).value
        if grams != grams.to_integral_value() or not is_valid(int(grams), Weight):
            raise ValueError(f"it must be {describe_type(Weight)}, not {quoted(text)}")
        return int(grams)

    def _description(self, product: ProductRow) -> str:
        texts = product.texts
        text = texts.get("description") or texts.get("short", "")
        if self._header.is_own_export:
            return text
        if self._header.source == "WooCommerce":
            text = text.replace("\\n", "\n")
        text = strip_html(text)
        if len(text) > DESCRIPTION_CHARACTERS_MAX:
            self._note_adjustment(
                f"Descriptions were shortened to {DESCRIPTION_CHARACTERS_MAX} "
                "characters",
                product,
            )
            text = f"{text[: DESCRIPTION_CHARACTERS_MAX - 1].rstrip()}\u2026"
        return _CONTROLS.sub(" ", text)

    def _category(self, texts: Mapping[str, str]) -> str:
        """Return the most specific category, since an item can have only one."""
        text = texts.get("category", "")
        if not self._header.platform.has_category_lists:
            return text if self._header.is_own_export else one_line(text)
        if self._header.source == "Shopify":
            text = texts.get("type") or text
        categories = [one_line(each) for each in re.split(r"(?<!\\),", text)]
        text = categories[-1 if self._header.source == "PrestaShop" else 0]
        text = text.replace("\\,", ",").rpartition(">")[2].strip()
        return text or one_line(texts.get("tags", "").partition(",")[0])

    def _picture(self, product: ProductRow) -> str:
        """Return the first picture, since an item can have only one."""
        text = product.texts.get("own picture") or product.texts.get("picture", "")
        if not text or self._header.is_own_export or _UPLOADED.fullmatch(text):
            return text
        match = _URL.match(text)
        url = "" if match is None else quote(match[0], safe="%/:=&?~#+!$,;'@()*[]")
        if not 0 < len(url) <= PICTURE_CHARACTERS_MAX:
            self._note_adjustment(
                "Pictures without a valid https:// address were left out",
                product,
            )
            return ""
        if url.lower().startswith("http:"):
            self._note_adjustment(
                "Browsers do not show pictures from http:// addresses", product
            )
        return url

    def _note_adjustment(self, adjustment: str, product: ProductRow) -> None:
        self.adjustments.setdefault(adjustment, product.row)


def _requires_shipping(product: ProductRow) -> bool | None:
    text = product.texts.get("requires_shipping")
    answer = yes_or_no(product, "requires_shipping")
    if text and answer is None:
        raise ValueError(f"expected yes or no, not {quoted(text)}")
    return answer


def _tax(text: str) -> str:
    """Return a tax rate as a percentage. Workbooks store 19% as 0.19."""
    rate = text.replace("%", "").strip()
    if re.fullmatch(r"0\.[0-9]{1,4}", rate) and "%" not in text:
        return format((Decimal(rate) * 100).normalize(), "f")
    return rate
