"""Exports the catalogue as a CSV file that can be imported again without loss."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.base.currencies import format_amount
from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.importer.fields.columns.column_names import (
    DIGEST_TITLE,
    EXPORTED_FIELDS,
)
from cartnet.importer.products.edits import make_digest
from cartnet.importer.products.options import format_options
from cartnet.importer.products.prices.sale_dates import format_sale
from cartnet.importer.rows.text import escape_cell
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems

_BYTE_ORDER_MARK: Final = "\ufeff"
"""Spreadsheet programs need a byte order mark to recognise UTF-8."""

_LARGE_WIDTH_MIN: Final = EXPORTED_FIELDS.index("extra_categories")
_WITH_EXTRA_CATEGORIES: Final = EXPORTED_FIELDS.index("preorder_date")
_WITH_SELLING_FIELDS: Final = EXPORTED_FIELDS.index("shipping_class")
_WITH_SHIPPING_FIELDS: Final = EXPORTED_FIELDS.index("filter_values")
_WITH_SEARCH_FIELDS: Final = EXPORTED_FIELDS.index("scheduled_sale")
_WITH_SALES: Final = EXPORTED_FIELDS.index("available_from")
_WITH_OPENINGS: Final = len(EXPORTED_FIELDS)

_WIDTHS: Final = (
    EXPORTED_FIELDS.index("tax_class"),
    EXPORTED_FIELDS.index("title"),
    _LARGE_WIDTH_MIN,
    _WITH_EXTRA_CATEGORIES,
    _WITH_SELLING_FIELDS,
    _WITH_SHIPPING_FIELDS,
    _WITH_SEARCH_FIELDS,
    _WITH_SALES,
    _WITH_OPENINGS,
)
"""The numbers of columns that an export can have."""


class CsvExport:
    """Formats the pages of the catalogue as the consecutive parts of a CSV file.

    Every part but the last ends inside a quoted cell. A file that was cut off after any
    part is therefore invalid, and cannot be imported in place of the whole catalogue.

    For a small catalogue, the columns of a newer format version are left out unless
    some item uses one of them. Pages are held back until it is known which columns are
    needed. A large catalogue leaves out only unused columns of version 9 and later.

    :param for_editing: whether to add a column of digests, by which an import finds
        the edited cells.
    :param shop_id: the id by which the digests name this shop.
    :param timezone: the shop's time zone, in which ``available_from`` is written.
    """

    def __init__(
        self,
        decimals: int,
        separator: str = ",",
        decimal: str = ".",
        *,
        for_editing: bool = False,
        shop_id: str | None = None,
        timezone: str = "UTC",
    ) -> None:
        self._zone = ZoneInfo(timezone)
        self._shop_id = shop_id
        self._for_editing = for_editing
        self._decimals = decimals
        self._separator = separator
        self._decimal = decimal
        self._held: list[DescribedItem] = []
        self._needed = self._columns = 0

    def format(self, page: DescribedItems) -> bytes:
        """Return the next part of the file, which may be empty."""
        items, self._held = [*self._held, *page.items], []
        text = ""
        if not self._columns:
            announced = _announced_width(page, len(items))
            self._needed = max(self._needed, self._width_for(page.items), announced)
            if self._needed < _LARGE_WIDTH_MIN and page.next is not None:
                self._held = items
                return b""
            self._columns = self._needed
            text = _BYTE_ORDER_MARK + self._open_row(None)
        text += "".join(f'"\r\n{self._open_row(item)}' for item in items)
        return (f'{text}"\r\n' if page.next is None else text).encode()

    def _width_for(self, items: Sequence[DescribedItem]) -> int:
        """Return the fewest columns in ``_WIDTHS`` that hold all the items' data."""
        blank = self._cells(DescribedItem("", "", 0, 0))
        rows = [self._cells(item) for item in items]
        return next(
            width
            for width in _WIDTHS
            if all(row[width:] == blank[width:] for row in rows)
        )

    def _open_row(self, item: DescribedItem | None) -> str:
        """Return an item's row, or the header, without its closing quotation mark."""
        cells = self._cells(item) if item else EXPORTED_FIELDS
        # Quoting every cell preserves leading spaces.
        escaped = [cell.replace('"', '""') for cell in cells[: self._columns]]
        if self._for_editing:
            escaped.append(make_digest(item, self._shop_id) if item else DIGEST_TITLE)
        return '"' + f'"{self._separator}"'.join(escaped)

    def _cells(self, item: DescribedItem) -> tuple[str, ...]:
        """Return an item's cells in the order of ``EXPORTED_FIELDS``."""
        sale = item.scheduled_sale
        return (
            _text(item.id),
            _text(item.name),
            self._amount(item.price),
            str(item.stock) if item.track_stock else "",
            _text(item.description),
            _text(item.category),
            _text(item.picture),
            _flag(item.hidden),
            _text(item.tax),
            _text(item.group),
            _text(item.option),
            _text(item.tax_class),
            str(item.weight_grams or ""),
            _flag(item.requires_shipping),
            self._amount(item.compare_at_price) if item.compare_at_price else "",
            _flag(item.track_stock),
            _text(format_options(item.options or {})),
            _text(" ".join((item.pictures or ())[1:])),
            _text(item.title),
            _text(item.brand),
            _text(item.gtin),
            _text(item.net_content),
            _text(item.handle),
            _text(item.description_markdown),
            _text("\n".join(item.extra_categories or ())),
            _text(item.preorder_date),
            _format_text_field(item.text_field) if item.text_field else "",
            str(item.variant_position or ""),
            _text(item.shipping_class),
            str(item.lead_days or ""),
            _text("\n".join(item.filter_values or ())),
            _text(item.seo_title),
            _text(item.seo_description),
            format_sale(sale, self._decimals, self._decimal) if sale else "",
            self._time(item.available_from) if item.available_from else "",
        )

    def _time(self, seconds: int) -> str:
        """Format a time with its offset, since an hour occurs twice in autumn."""
        time = datetime.fromtimestamp(seconds, self._zone)
        return time.isoformat(" ", "seconds" if time.second else "minutes")

    def _amount(self, amount: int) -> str:
        return format_amount(amount, self._decimals, self._decimal)


def _format_text_field(field: TextField) -> str:
    limits = {"max_length": str(field.max_length), "required": _flag(field.required)}
    choices = {"choices": "; ".join(field.choices)} if field.choices else {}
    return format_options({"label": field.label, **choices, **limits})


def _text(text: str | None) -> str:
    return escape_cell(text) if text else ""


def _flag(value: bool) -> str:
    return "yes" if value else "no"


def _announced_width(page: DescribedItems, item_count: int) -> int:
    """Return the number of columns that the items on later pages may need."""
    if page.has_waiting_items:
        return _WITH_OPENINGS
    if page.has_scheduled_sales:
        return _WITH_SALES
    if page.has_search_fields:
        return _WITH_SEARCH_FIELDS
    if page.has_shipping_fields:
        return _WITH_SHIPPING_FIELDS
    if page.has_selling_fields:
        return _WITH_SELLING_FIELDS
    if page.has_extra_categories:
        return _WITH_EXTRA_CATEGORIES
    return _LARGE_WIDTH_MIN if item_count > SMALL_CATALOGUE_ITEMS_MAX else 0
