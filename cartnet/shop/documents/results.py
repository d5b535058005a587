"""Invoices and credit notes. Amounts are in minor units, and times in Unix seconds."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.model import Seller

DocumentKind = Literal["invoice", "credit_note"]

LEGACY_SERIES: Final = "legacy"
"""The number series of old invoices and credit notes, which were generated in the
browser before the shop began to store them.

Their numbers are taken from their orders, so the series has gaps.
"""

TEST_SERIES: Final = "test"
"""The number series for documents of orders that were paid in Stripe's test mode."""


class RateTotal(msgspec.Struct, frozen=True, gc=False):
    """The net amount and the tax at one rate.

    :ivar rate: A percentage, such as ``8.875``. It is null for the untaxed part, and
        for all of an order from before release 0.6.0, which recorded no rates.
    """

    rate: str | None
    net: int
    tax: int


class DocumentLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """One line of an invoice or credit note: an item, its quantity and its amounts.

    :ivar price: The catalogue price of one unit.
    :ivar total: The amount for all units, after the discount and with tax.
    :ivar discount: The line's share of the order's discount. It is 0 in credit notes.
    """

    item: str
    name: str
    quantity: int
    price: int
    total: int
    discount: int = 0
    tax_rate: str | None = None


class Issuer(Seller, frozen=True, omit_defaults=True):
    """The shop's details on a document.

    :ivar street: A part of ``address``, like ``postcode`` and ``city``.
    :ivar iban: The account in the instructions for a bank transfer, without spaces.
    """

    vat_id: str | None = None
    country: str | None = None
    street: Annotated[str | None, Since(versions.V9)] = None
    postcode: Annotated[str | None, Since(versions.V9)] = None
    city: Annotated[str | None, Since(versions.V9)] = None
    iban: Annotated[str | None, Since(versions.V9)] = None


class Buyer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The recipient of a document.

    :ivar address: The address as text, which may span lines.
    :ivar postal_address: The same address in fields, if the checkout had them.
    :ivar delivery_address: The shipping address, if it differs from ``address``.
    """

    name: str | None = None
    email: str | None = None
    address: str | None = None
    postal_address: PostalAddress | None = None
    vat_id: str | None = None
    delivery_address: PostalAddress | None = None


class DocumentSummary(msgspec.Struct, frozen=True, omit_defaults=True):
    """An entry in an order's list of documents.

    :ivar total: The amount with tax. It is positive for a credit note too.
    :ivar number: Null until the document is numbered, which takes about a second.
    :ivar date: The day of numbering in the shop's time zone, such as ``2026-12-31``.
    """

    id: str
    kind: DocumentKind
    total: int
    number: str | None = None
    date: str | None = None


class Document(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An invoice or a credit note, with all that is needed to print it. Once it has a
    ``date``, it never changes, except that ``buyer`` can be erased. The amounts of a
    credit note are positive too.

    :ivar id: Identifies the document in ``get_document`` and ``download_document``. It
        is not the printed ``number``.
    :ivar kind: Whether it bills the order, or credits all or a part of an invoice.
    :ivar order: The order's id.
    :ivar order_number: The order's number, which the customer knows.
    :ivar ordered_at: The time at which the order was placed.
    :ivar written_at: The time of the payment, shipment or refund that caused it.
    :ivar currency: The order's currency, such as ``EUR``. It is null if the shop had
        none.
    :ivar decimals: The number of decimal places in all its amounts.
    :ivar total: The amount that is billed or credited, with tax.
    :ivar taxes: The parts of ``total`` by rate, including any untaxed part.
    :ivar lines: The items that are billed or credited.
    :ivar shipping: The part of ``total`` that is shipping, with tax.
    :ivar shipping_price: An invoice's shipping cost as quoted. It excludes tax if the
        shop's prices exclude tax. It is null if the order has no shipping cost.
    :ivar prices_include_tax: Whether the lines' ``price`` and ``discount``, and
        ``shipping_price``, include tax.
    :ivar discount_code: The order's discount code.
    :ivar shipping_method: The name of the order's shipping method.
    :ivar payment_method: The way to pay that was chosen for the order.
    :ivar country: Together with ``region``, the place where the order was taxed.
    :ivar region: The state or province of that place, such as ``NY``.
    :ivar paid_at: The time of payment, if that came before the document was written.
        A credit note has it only if it makes way for a new invoice, which takes over
        the payment.
    :ivar pay_by: The deadline for payment, on the invoice of an order that was still
        unpaid.
    :ivar supplied_at: The time of shipment, if that came before the document was
        written.
    :ivar test: Whether its order was a test order, or paid in Stripe's test mode.
    :ivar invoice: The invoice that a credit note corrects.
    :ivar cancellation: The reason why a credit note cancels its invoice instead of
        recording a refund: ``replaced`` (by a new invoice) or ``unpaid`` (the order
        ended without payment).
    :ivar replaces: The cancelled invoice whose place an invoice takes.
    :ivar seller: The shop's details. Its name and address are those at the time of the
        order.
    :ivar buyer: Null if the order had no contact details, or they have been erased.
    :ivar series: The prefix of ``number``, or else ``legacy`` or ``test``.
    :ivar number: Null until the document is numbered, which takes about a second.
    :ivar date: The day of numbering in the shop's time zone, such as ``2026-12-31``.
    :ivar language: The language in which it is printed: the shop's when the invoice was
        numbered.
    :ivar timezone: The zone in which its times are printed as dates.
    :ivar note: The shop's note for all documents.
    :ivar untaxed_note: The reason why part of ``total`` is not taxed, if any is
        untaxed.
    :ivar fee: The return fee that a credit note deducts, with tax.
    :ivar tax_place: The tax table's name for that place, if the table applied, or the
        name of a territory with its own VAT rules, such as ``Canary Islands``.
    :ivar expected_on: On an invoice for an advance payment, the latest date that the
        customer was given for the goods that the order still awaits.
    :ivar overdue: Whether ``expected_on`` is before ``date``. The invoice then says
        that no date is fixed yet.
    :ivar exchange_for: On the invoice of an exchange, the number of the order whose
        items came back.
    """

    id: str
    kind: DocumentKind
    order: str
    order_number: int | None = None
    ordered_at: int
    written_at: int
    currency: str | None
    decimals: int
    total: int
    taxes: tuple[RateTotal, ...]
    lines: tuple[DocumentLine, ...]
    shipping: int = 0
    shipping_price: int | None = None
    prices_include_tax: bool = True
    discount_code: str | None = None
    shipping_method: str | None = None
    payment_method: PaymentMethod | None = None
    country: str | None = None
    region: str | None = None
    paid_at: int | None = None
    pay_by: int | None = None
    supplied_at: int | None = None
    test: bool = False
    invoice: DocumentSummary | None = None
    cancellation: Literal["replaced", "unpaid"] | None = None
    replaces: DocumentSummary | None = None
    seller: Issuer | None = None
    buyer: Buyer | None = None
    series: str | None = None
    number: str | None = None
    date: str | None = None
    language: str | None = None
    timezone: str | None = None
    note: str | None = None
    untaxed_note: str | None = None
    fee: Annotated[int, Since(versions.V9)] = 0
    tax_place: Annotated[str | None, Since(versions.V9)] = None
    expected_on: Annotated[str | None, Since(versions.V12)] = None
    overdue: Annotated[bool, Since(versions.V13)] = False
    exchange_for: Annotated[int | None, Since(versions.V13)] = None

    @property
    def adjustment(self) -> int:
        """The part of a credit note's total that is not a line, shipping or a fee.

        A positive amount is a price reduction. A negative amount deducts money that was
        refunded earlier.
        """
        lines = sum([line.total for line in self.lines])
        return self.total + self.fee - self.shipping - lines
