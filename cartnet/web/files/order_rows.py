"""Formats orders as CSV rows."""

import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.base.contact import Contact, labelled_values
from cartnet.base.currencies import Currency, format_amount
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.overview.sold import is_sale
from cartnet.shop.refunds.history import MOVED
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.visits.sources import Source
from cartnet.web.files.csv_format import CsvFormat, escape_cell

type _MoneyFormat = Callable[[int | None], str]

RATES_PER_ROW: Final = 4
"""The number of tax rates that have columns of their own. The header is written before
the orders are read, so this number is fixed. If an order has more rates, their amounts
are added into the last rate's columns.
"""

_RATE_COLUMNS: Final = ("Rate", "Net", "Tax", "Refunded net", "Refunded tax")

COLUMNS: Final = (
    *("Number", "Date", "Time", "Status", "Delivery", "Username", "Name", "E-mail"),
    *("Address", "Phone", "Note", "Items", "Shipping", "Tax", "Total", "Tracking"),
    *("Paid", "Reference", "Refund", "Turnover", "Currency"),
    *("Country", "Region", "Shipping method", "Payment method", "Discount code"),
    *("Subtotal", "Discount", "Prices include tax", "Net"),
    *("Refunded", "Refunded tax", "Refunds due"),
    *(f"{title} {n + 1}" for n in range(RATES_PER_ROW) for title in _RATE_COLUMNS),
    "Test payment",
)
"""The titles of the fixed columns. Any further contact fields get columns after these.
Add new columns at the end, because other programs read the file.

For the manual:

The export has one row for each order. For a tax return, use the journal or the tax
report instead.

:column Number, Date, Time: The order's number, and when it was placed, in the shop's
    time zone.
:column Status, Delivery: The order's status, such as ``placed`` or ``cancelled``, and
    that of its delivery, such as ``open`` or ``shipped``.
:column Username, Name, E-mail, Address, Phone, Note: The customer's details and note. A
    guest has no username.
:column Items: Each line's quantity, name, SKU, and personal texts or choices.
:column Subtotal, Discount, Shipping, Prices include tax: The amounts as on the invoice.
    They add up to ``Total`` if ``Prices include tax`` is ``yes``, and otherwise to
    ``Total`` minus ``Tax``.
:column Total, Tax, Net, Currency: The order's total, the tax in it, and the total
    without tax, even for a cancelled order.
:column Tracking: The tracking numbers.
:column Paid, Reference: The recorded payment and its reference.
:column Refund: For a cancelled order, whether the refund of its whole payment is
    ``due`` or ``done``.
:column Turnover: ``Total`` less ``Refunded``. It is 0 for an order that is unpaid,
    cancelled, returned or a test. An order without a payment method counts as paid.
:column Country, Region, Shipping method, Payment method, Discount code: The customer's
    choices at checkout. If staff entered the order as paid, its payment method is
    ``cash``, ``card``, ``transfer`` or ``other``.
:column Refunded, Refunded tax: The sums of the order's refunds, whatever their status.
:column Refunds due: The part of ``Refunded`` that you still have to send.
:column Rate 1, Net 1, Tax 1, Refunded net 1, Refunded tax 1: The order's highest tax
    rate, and the amounts ordered and refunded at that rate, even if the order has no
    invoice yet. The columns repeat up to ``Rate 4``, whose amounts also include any
    further rates. The amounts are 0 for an order that was cancelled without a credit
    note, such as one that was never paid.
:column Test payment: ``yes`` for a test order, and for an order that was paid in
    Stripe's test mode.
:column Payment moved to: The number of the order that got this order's payment. No
    money went back, although ``Refund`` is ``done``. Only files with a moved payment
    have this column.
:column Source, Medium, Campaign: Where the customer came from, if that is known. Only a
    shop whose statistics record the sources of orders has these columns.
:column Due date: The day on which the payment on invoice is due, once the order has
    been shipped or invoiced. Only files of the orders that are owed on invoice, or
    overdue, have this column.
"""


def payment_moved_to(order: Order) -> str:
    """Return the number of the order that has got an order's payment, or ``""``."""
    return next((c.note or "" for c in order.changes or () if c.what == MOVED), "")


@dataclass(frozen=True)
class OrderCsvFormat(CsvFormat):
    """The format of the CSV export of orders.

    :ivar timezone: the time zone for order dates and times.
    :ivar decimals: the number of decimals for orders that did not record their own.
    :ivar currency: the currency code for orders that did not record their own.
    :ivar has_moves: whether the file has the column for moved payments.
    :ivar has_sources: whether the file has the columns for the orders' sources.
    :ivar has_due_dates: whether the file has the column for due dates.
    """

    timezone: ZoneInfo
    decimals: int = 2
    currency: str | None = None
    has_moves: bool = False
    has_sources: bool = False
    has_due_dates: bool = False

    def rows(self, orders: Iterable[Order], *, with_header: bool = False) -> bytes:
        """Return one row per order, after a header row if ``with_header`` is set."""
        header = [*COLUMNS, *(label for label, _ in labelled_values(None))]
        if self.has_moves:
            header.append("Payment moved to")
        if self.has_sources:
            header += ["Source", "Medium", "Campaign"]
        if self.has_due_dates:
            header.append("Due date")
        return self.encode(map(self._row, orders), header if with_header else None)

    def _row(self, order: Order) -> tuple[str, ...]:
        placed = datetime.fromtimestamp(order.placed_at or 0, self.timezone)
        contact = order.contact or Contact()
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
            money(_turnover(order)),
            currency.code or "",
            *_invoice_cells(order, money),
            *self._rate_cells(order, money),
            "yes" if order.counts_as_test() else "",
            *(escape_cell(value) for _, value in labelled_values(contact)),
            *([payment_moved_to(order)] if self.has_moves else []),
            *(_source_cells(order) if self.has_sources else ()),
            *([self._due_date(order)] if self.has_due_dates else []),
        )

    def _due_date(self, order: Order) -> str:
        if order.due_at is None:
            return ""
        return f"{datetime.fromtimestamp(order.due_at, self.timezone):%Y-%m-%d}"

    def _rate_cells(self, order: Order, money: _MoneyFormat) -> list[str]:
        """Return each tax rate's cells: net amount and tax, for sales and refunds."""
        credited = [each for refund in order.refunds for each in refund.taxes]
        # A cancelled order counts as a sale only if it has refunds that offset it.
        is_sold = order.stage != "cancelled" or bool(order.refunds)
        cells = []
        for position in range(RATES_PER_ROW):
            is_last = position == RATES_PER_ROW - 1
            sold = order.taxes[position : None if is_last else position + 1]
            if not sold:
                cells += [""] * len(_RATE_COLUMNS)
                continue
            rates = [each.rate for each in sold]
            cells.append(" and ".join(rates).replace(".", self.decimal))
            refunded = [each for each in credited if each.rate in rates]
            for taxes in (sold if is_sold else (), refunded):
                cells.append(money(sum([each.net for each in taxes])))
                cells.append(money(sum([each.tax for each in taxes])))
        return cells


def _turnover(order: Order) -> int:
    if order.is_returned or not is_sale(order):
        return 0
    return (order.total or 0) - sum([refund.amount for refund in order.refunds])


def _invoice_cells(order: Order, money: _MoneyFormat) -> tuple[str, ...]:
    """Return the cells from ``Country`` to ``Refunds due``."""
    place, refunds = order.address or order, order.refunds
    subtotal = sum([(line.price or 0) * line.quantity for line in order.lines])
    is_priced = order.total is not None
    refunded_tax = sum([refund.tax or 0 for refund in refunds])
    paid_by = order.staff_entry.paid_by if order.staff_entry else None
    return (
        place.country or "",
        escape_cell(place.region),
        escape_cell(order.shipping_method.name if order.shipping_method else None),
        order.payment_method.id if order.payment_method else paid_by or "",
        escape_cell(order.discount_code),
        money(subtotal if is_priced else None),
        money(order.discount),
        "yes" if order.prices_include_tax else "no",
        money(None if order.total is None else order.total - (order.tax or 0)),
        money(sum([refund.amount for refund in refunds])),
        money(None if order.tax is None else refunded_tax),
        money(sum([refund.amount for refund in refunds if refund.status == "due"])),
    )


def _source_cells(order: Order) -> tuple[str, ...]:
    source = order.source or Source("")
    return tuple(map(escape_cell, (source.name, source.medium, source.campaign)))


def _format_line(line: ShownLine) -> str:
    label = f"{line.choice_label}: " if line.choice_label else ""
    # JSON's quoting keeps a customer's text from posing as another line.
    texts = "".join(
        f" [{each.quantity} \u00d7 {label}{json.dumps(each.text, ensure_ascii=False)}]"
        for each in line.texts
    )
    return f"{line.quantity} \u00d7 {line.name} ({line.item}){texts}"
