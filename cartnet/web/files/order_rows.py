"""Orders as rows of a CSV file that people open in a spreadsheet by a double-click.

Excel, LibreOffice and Numbers know UTF-8 by its byte order mark, and take each cell for
whatever it looks like. So what people have typed is kept from looking like a formula, a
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

from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.machines.results import Contact
from cartnet.shop.pricing.currencies import Currency, written

if TYPE_CHECKING:
    from collections.abc import Iterable
    from zoneinfo import ZoneInfo

    from cartnet.shop.machines.results import Order, ShownLine

BYTE_ORDER_MARK: Final = "\ufeff"
COLUMNS: Final = (
    *("Number", "Date", "Time", "Status", "Delivery", "Username", "Name", "E-mail"),
    *("Address", "Phone", "Note", "Items", "Shipping", "Tax", "Total", "Tracking"),
    *("Paid", "Reference", "Refund", "Turnover", "Currency"),
)

_SIGNS: Final = frozenset("=+-@\t\r\n\uff1d\uff0b\uff0d\uff20")
"""What a formula may begin with; a Japanese Excel takes the wide ones, too."""

_NUMBER: Final = re.compile(r"(?=.*\d)[\d\s.,:/()'%eE+-]+", re.DOTALL)
"""What may be read as a number or a date: 0791234567 would lose its zero."""


@dataclass(frozen=True)
class Form:
    """How the reader's spreadsheet wants its files.

    :ivar separator: between cells: a comma, a semicolon or a tab.
    :ivar decimal: a point or a comma.
    :ivar timezone: in which an order has its day.
    :ivar decimals: of the amounts of an order that does not state its own.
    :ivar currency: of such an order, or None.
    """

    separator: str
    decimal: str
    timezone: ZoneInfo
    decimals: int = 2
    currency: str | None = None

    def rows(self, orders: Iterable[Order], *, headed: bool = False) -> bytes:
        """Return a row for each order, under the names of the columns if ``headed``."""
        text = io.StringIO()
        writer = csv.writer(text, delimiter=self.separator, lineterminator="\r\n")
        if headed:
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
            return written(amount, currency.decimals, self.decimal)

        return (
            "" if order.number is None else str(order.number),
            f"{placed:%Y-%m-%d}",
            f"{placed:%H:%M}",
            order.status,
            order.delivery or "open",
            "" if is_guest(order.user or "") else kept_text(order.user),
            kept_text(contact.name),
            kept_text(contact.email),
            kept_text(contact.address),
            kept_text(contact.phone),
            kept_text(contact.note),
            kept_text("; ".join(_counted(line) for line in order.lines)),
            money(order.shipping),
            money(order.tax),
            money(order.total),
            kept_text(order.tracking),
            money(paid.amount if paid else None),
            kept_text(paid.reference if paid else None),
            (paid.refund if paid else None) or "",
            money(0 if void else order.total),
            currency.code or "",
        )


def _counted(line: ShownLine) -> str:
    return f"{line.quantity} \u00d7 {line.name} ({line.item})"


def kept_text(typed: str | None) -> str:
    """Return what somebody has typed so that a spreadsheet takes it for text.

    An apostrophe in front does that everywhere, and leaves it readable.
    """
    text = (typed or "").replace("\r\n", "\n")
    visible = (
        each
        for each in text
        if not each.isspace() and unicodedata.category(each) != "Cf"
    )
    begins = {text[:1], next(visible, "")}
    if begins & _SIGNS or _NUMBER.fullmatch(text):
        return f"'{text}"
    return text
