"""The texts printed on an invoice or a credit note, in the current language.

Browsers print the same texts with ``web_console/js/lib/invoice.js``.
"""

from collections.abc import Iterator, Sequence
from datetime import date
from typing import NamedTuple

from cartnet.base.currencies import Currency
from cartnet.base.i18n import (
    _,
    current_locale,
    format_date,
    format_money,
    format_number,
    format_percent,
    pgettext,
)
from cartnet.shop.addresses.countries import format_address
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.days import date_at
from cartnet.shop.documents.results import LEGACY_SERIES, Buyer, Document, DocumentLine
from cartnet.shop.settings.entries import PaymentMethod


class Row(NamedTuple):
    """A row of a table.

    :ivar detail: A second, smaller line below the label.
    """

    label: str
    figures: Sequence[str]
    detail: str = ""


class Table(NamedTuple):
    """A table whose first column has labels, and whose others have figures.

    :ivar totals: Labels and amounts below the last column. The last pair is the total.
    """

    head: Row
    rows: Sequence[Row]
    totals: Sequence[tuple[str, str]] = ()


class Content(NamedTuple):
    """All that a document shows, from top to bottom.

    :ivar stamp: A prominent warning, or an empty string.
    :ivar seller: The seller's name, and its address on further lines.
    :ivar recipients: Pairs of heading and address.
    :ivar facts: Pairs of label and value, beside the addresses.
    """

    title: str
    stamp: str
    seller: str
    recipients: Sequence[tuple[str, str]]
    facts: Sequence[tuple[str, str]]
    lines: Table
    taxes: Table | None
    paragraphs: Sequence[str]

    def texts(self) -> Iterator[str]:
        return _strings_in(self)


def _strings_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, list | tuple):
        for each in value:
            yield from _strings_in(each)


def content_of(document: Document) -> Content:
    """Translate and format a numbered document."""
    assert document.seller is not None, "the document is numbered"
    is_invoice = document.kind == "invoice"
    paragraphs = [
        explanation_of(document),
        exchange_note(document),
        advance_note(document),
        document.untaxed_note,
        *payment_terms(document),
        document.note,
    ]
    return Content(
        title_of(document),
        _test_stamp(document) if document.test else "",
        _with_name(document.seller.name, document.seller.address),
        list(_recipients(document.buyer or Buyer())),
        [(label, value) for label, value in _facts(document) if value],
        _invoice_lines(document) if is_invoice else _credit_lines(document),
        _tax_table(document),
        [each for each in paragraphs if each],
    )


def _test_stamp(document: Document) -> str:
    if document.payment_method and document.payment_method.id == "stripe":
        return _("Test payment: no money was charged.")
    return _("This is a test order.")


def title_of(document: Document) -> str:
    is_invoice = document.kind == "invoice"
    title = _("Invoice %(number)s") if is_invoice else _("Credit note %(number)s")
    return title % {"number": document.number}


def explanation_of(document: Document) -> str | None:
    """Return the sentence about the invoice that a document cancels or replaces."""
    if document.replaces is not None:
        text = _("This invoice replaces invoice %(number)s of %(date)s.")
        earlier = document.replaces
    elif document.cancellation is not None and document.invoice is not None:
        text = _("This credit note cancels invoice %(number)s of %(date)s.")
        earlier = document.invoice
    else:
        return None
    return text % {"number": earlier.number, "date": _format_day(earlier.date)}


def exchange_note(document: Document) -> str | None:
    """Return the note that names the order for which an invoice is an exchange."""
    if document.exchange_for is None:
        return None
    text = _("This is an exchange for items of order %(number)s.")
    return text % {"number": document.exchange_for}


def advance_note(document: Document) -> str | None:
    """Return the note that an invoice is for goods that have yet to be supplied."""
    if document.expected_on is None:
        return None
    if document.overdue:
        return _(
            "This invoice is for an advance payment. The date of shipment or "
            "collection is not fixed yet."
        )
    text = _(
        "This invoice is for an advance payment. Expected date of shipment or "
        "collection, as last stated: %(date)s."
    )
    return text % {"date": _format_day(document.expected_on)}


def day_of(document: Document, seconds: int) -> str:
    """Return the date of a Unix time in the document's time zone."""
    return date_at(seconds, document.timezone or "UTC")


def _format_day(day: str | None) -> str | None:
    return day and format_date(date.fromisoformat(day))


def _money(document: Document, amount: int) -> str:
    return format_money(amount, Currency(document.currency, document.decimals))


# --- Parties and facts ---------------------------------------------------------------


def _recipients(buyer: Buyer) -> Iterator[tuple[str, str]]:
    address = _translate_country(buyer.address or "", buyer.postal_address)
    if customer := _with_name(buyer.name, address) or buyer.email:
        yield _("Customer"), customer
    if (delivery := buyer.delivery_address) is not None:
        address = _translate_country(format_address(delivery), delivery)
        yield _("Shipping address"), _with_name(delivery.name, address)


def _translate_country(address: str, fields: PostalAddress | None) -> str:
    """Translate an address's last line, which is stored as the English country name."""
    locale = current_locale()
    if not address or fields is None or locale.language == "en":
        return address
    *lines, country = address.split("\n")
    return "\n".join([*lines, locale.territories.get(fields.country, country)])


def _with_name(name: str | None, address: str | None) -> str:
    """Join a name and an address, unless the name is already a line of the address."""
    lines = address.split("\n") if address else []
    return "\n".join([name, *lines] if name and name not in lines else lines)


def _facts(document: Document) -> Iterator[tuple[str, str | None]]:
    seller, corrected = document.seller, document.invoice
    assert seller is not None, "the document is numbered"
    label = _("Invoice number") if corrected is None else _("Credit note number")
    yield label, document.number
    yield _("Date"), _format_day(document.date)
    if corrected is not None:
        yield _("Invoice number"), corrected.number
        yield _("Invoice date"), _format_day(corrected.date)
    # In the series `legacy`, the invoice number is the order number, so it is not
    # printed twice.
    if document.series != LEGACY_SERIES and document.order_number is not None:
        yield _("Order number"), str(document.order_number)
    if document.supplied_at is not None:
        yield _("Date of supply"), _format_day(day_of(document, document.supplied_at))
    if corrected is None:
        yield _("Shipping method"), document.shipping_method
        yield _("Payment method"), payment_method_name(document.payment_method)
    # Without a separate VAT ID, the tax number may itself be a VAT ID.
    if not seller.vat_id:
        yield _("Seller's tax number"), seller.tax_number
    elif seller.tax_number != seller.vat_id:
        yield pgettext("not a VAT ID", "Seller's tax number"), seller.tax_number
    yield _("Seller's VAT ID"), seller.vat_id
    yield _("Customer's VAT ID"), (document.buyer or Buyer()).vat_id


def payment_method_name(method: PaymentMethod | None) -> str | None:
    if method is None:
        return None
    usual_names = {
        "stripe": _("Online payment") if method.dashboard else _("Card"),
        "bank_transfer": _("Bank transfer"),
        "on_delivery": _("Payment on delivery"),
        "outside": _("Online payment"),
    }
    return method.name or usual_names[method.id]


def payment_reference(document: Document) -> str:
    number = document.order_number or document.order
    return pgettext("payment reference", "order %(number)s") % {"number": number}


def payment_terms(document: Document) -> Iterator[str]:
    """Yield the paragraphs that say when an invoice was paid, or how to pay it."""
    if document.kind != "invoice":
        return
    if document.paid_at is not None:
        day = _format_day(day_of(document, document.paid_at))
        yield _("Paid on %(date)s.") % {"date": day}
        return
    if document.pay_by is not None:
        day = _format_day(day_of(document, document.pay_by))
        yield _("Payment is due by %(date)s.") % {"date": day}
    if (method := document.payment_method) is not None:
        if method.instructions:
            yield method.instructions
        if method.id == "bank_transfer":
            request = _("Use “%(reference)s” as the payment reference.")
            yield request % {"reference": payment_reference(document)}


# --- Tables --------------------------------------------------------------------------


def _has_rates(document: Document) -> bool:
    return any(each.rate is not None for each in document.taxes)


def _rate_column(document: Document, cell: str) -> list[str]:
    """Return a row's cell for the tax rate, or none if the document has no rates."""
    return [cell] if _has_rates(document) else []


def _line_row(
    document: Document, line: DocumentLine, prices: Sequence[int], amount: int
) -> Row:
    rate = "\N{EN DASH}" if line.tax_rate is None else format_percent(line.tax_rate)
    figures = [
        format_number(line.quantity),
        *[_money(document, price) for price in prices],
        *_rate_column(document, rate),
        _money(document, amount),
    ]
    return Row(line.name, figures, line.item)


def _invoice_lines(document: Document) -> Table:
    is_net = _has_rates(document) and not document.prices_include_tax
    headings = [
        _("Quantity"),
        _("Net price") if is_net else _("Price"),
        *_rate_column(document, _("Tax rate")),
        _("Amount"),
    ]
    totals = [*_steps_to_total(document), (_("Total"), document.total)]
    return Table(
        Row(_("Product"), headings),
        [
            _line_row(document, line, [line.price], line.price * line.quantity)
            for line in document.lines
        ],
        [(label, _money(document, amount)) for label, amount in totals],
    )


def discount_label(document: Document) -> str:
    code = document.discount_code
    return _("Discount (%(code)s)") % {"code": code} if code else _("Discount")


def _steps_to_total(document: Document) -> list[tuple[str, int]]:
    """Return the labelled amounts that add up to a document's total.

    These are the subtotal, the discount, the shipping and any added tax. The list is
    empty if there is only a subtotal.
    """
    steps = []
    discount = sum(line.discount for line in document.lines)
    shipping = document.shipping_price
    if shipping == 0 and document.supplied_at == document.ordered_at:
        shipping = None  # The goods were handed over at once.
    # A code that takes nothing off the lines may still explain the free shipping.
    if discount or (document.discount_code and shipping == 0):
        steps.append((discount_label(document), -discount))
    if shipping is not None:
        steps.append((_("Shipping"), shipping))
    for each in () if document.prices_include_tax else document.taxes:
        if each.rate is not None:
            label = _("Tax %(rate)s") % {"rate": format_percent(each.rate)}
            steps.append((label, each.tax))
    subtotal = sum(line.price * line.quantity for line in document.lines)
    return [(_("Subtotal"), subtotal), *steps] if steps else []


def adjustment_label(amount: int) -> str:
    return _("Price reduction") if amount > 0 else _("Refunded earlier")


def _credit_lines(document: Document) -> Table:
    has_tax = any(each.tax for each in document.taxes)
    headings = [
        _("Quantity"),
        *_rate_column(document, _("Tax rate")),
        _("Amount with tax") if has_tax else _("Amount"),
    ]
    rows = [_line_row(document, line, [], line.total) for line in document.lines]
    for label, amount in (
        (_("Shipping"), document.shipping),
        (_("Return fee"), -document.fee),
        (adjustment_label(document.adjustment), document.adjustment),
    ):
        if amount:
            figures = ["", *_rate_column(document, ""), _money(document, amount)]
            rows.append(Row(label, figures))
    total = _("Total credited"), _money(document, document.total)
    return Table(Row(_("Product"), headings), rows, [total])


def _tax_table(document: Document) -> Table | None:
    if not any(each.rate is not None or each.tax for each in document.taxes):
        return None
    rows = []
    for each in document.taxes:
        # An order from before release 0.6.0 has the amount of its tax, but no rates.
        without_rate = _("All rates") if each.tax else _("No tax")
        label = without_rate if each.rate is None else format_percent(each.rate)
        amounts = each.net, each.tax, each.net + each.tax
        rows.append(Row(label, [_money(document, amount) for amount in amounts]))
    return Table(Row(_("Tax rate"), [_("Net"), _("Tax"), _("Gross")]), rows)
