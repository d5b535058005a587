"""Formats orders as CSV rows that open correctly in a spreadsheet program.

Excel, LibreOffice and Numbers detect UTF-8 by its byte order mark and guess the type of
each cell. Text that users entered is therefore escaped if it looks like a formula, a
number or a date.
"""

from __future__ import annotations

import csv
import io
import re
import unicodedata
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Final

from cartnet.base.currencies import Currency, format_amount
from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.orders.results import Contact

if TYPE_CHECKING:
    from collections.abc import Iterable
    from zoneinfo import ZoneInfo

    from cartnet.shop.orders.results import Order, ShownLine

BYTE_ORDER_MARK: Final = "\ufeff"
COLUMNS: Final = (
    *("Number", "Date", "Time", "Status", "Delivery", "Username", "Name", "E-mail"),
    *("Address", "Phone", "Note", "Items", "Shipping", "Tax", "Total", "Tracking"),
    *("Paid", "Reference", "Refund", "Turnover", "Currency"),
)

_FORMULA_PREFIXES: Final = frozenset("=+-@\t\r\n\uff1d\uff0b\uff0d\uff20")
"""The characters that can start a formula. Japanese Excel also accepts the full-width
forms.
"""

_NUMBER: Final = re.compile(r"(?=.*\d)[\d\s.,:/()'%eE+-]+", re.DOTALL)
"""Matches text that may be read as a number or date: 0791234567 would lose its zero."""


@dataclass(frozen=True)
class OrderCsvFormat:
    """The CSV conventions of the user's spreadsheet program.

    :ivar separator: the cell separator: a comma, a semicolon or a tab.
    :ivar decimal: the decimal mark: a point or a comma.
    :ivar timezone: the time zone for order dates and times.
    :ivar decimals: the number of decimals for orders that did not record their own.
    :ivar currency: the currency code for orders that did not record their own.
    """

    separator: str
    decimal: str
    timezone: ZoneInfo
    decimals: int = 2
    currency: str | None = None

    def rows(self, orders: Iterable[Order], *, with_header: bool = False) -> bytes:
        """Return one row per order, after a header row if ``with_header`` is set."""
        text = io.StringIO()
        writer = csv.writer(text, delimiter=self.separator, lineterminator="\r\n")
        if with_header:
            text.write(BYTE_ORDER_MARK)
            writer.writerow(COLUMNS)
        writer.writerows(self._row(order) for order in orders)
        return text.getvalue().encode()

    def _row(self, order: Order) -> tuple[str, ...]:
        placed = datetime.fromtimestamp(order.placed_at or 0, self.timezone)
        contact = order.contact or Contact()
        void = order.status == "cancelled" or order.delivery == "returned"
        currency = order.currency_or(Currency(self.currency, self.decimals))
        paid = order.payment

        def money(amount: int | None) -> str:
            if amount is None:
                return ""
            return format_amount(amount, currency.decimals, self.decimal)

        return (
            "" if order.number is None else str(order.number),
            f"{placed:%Y-%m-%d}",
            f"{placed:%H:%M}",
            order.status,
            order.delivery or "open",
            "" if is_guest(order.user or "") else escape_cell(order.user),
            escape_cell(contact.name),
            escape_cell(contact.email),
            escape_cell(contact.address),
            escape_cell(contact.phone),
            escape_cell(contact.note),
            escape_cell("; ".join(_format_line(line) for line in order.lines)),
            money(order.shipping),
            money(order.tax),
            money(order.total),
            escape_cell(order.tracking),
            money(paid.amount if paid else None),
            escape_cell(paid.reference if paid else None),
            (paid.refund if paid else None) or "",
            money(0 if void else order.total),
            currency.code or "",
        )


def _format_line(line: ShownLine) -> str:
    return f"{line.quantity} \u00d7 {line.name} ({line.item})"


def escape_cell(value: str | None) -> str:
    """Escape user input so that a spreadsheet treats it as text.

    A leading apostrophe works in every spreadsheet program and keeps the text readable.
    """
    text = (value or "").replace("\r\n", "\n")
    visible = (
        each
        for each in text
        if not each.isspace() and unicodedata.category(each) != "Cf"
    )
    first_characters = {text[:1], next(visible, "")}
    if first_characters & _FORMULA_PREFIXES or _NUMBER.fullmatch(text):
        return f"'{text}"
    return text
