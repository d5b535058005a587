"""The inputs and results of the price calculation. Amounts are in minor units."""

from typing import Annotated

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.machines import old_rules
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.model import Seller


class StaffChoice(msgspec.Struct, frozen=True, array_like=True):
    """The terms of an order that staff enter, as far as they affect its price.

    :ivar prices: The changed unit price or null for each line; empty if none changed.
    :ivar shipping_price: Replaces the shipping method's price.
    :ivar handed_over: If the buyer has the goods, the words for that in the shop's
        language.
    :ivar is_mailed: Whether the buyer gets a mail, from which she can pay.
    """

    prices: tuple[int | None, ...]
    shipping_price: int | None
    is_paid: bool
    handed_over: str | None
    is_mailed: bool


class StaffDiscount(msgspec.Struct, frozen=True, omit_defaults=True):
    """A discount that staff give: an amount off each line, a percentage, or nothing."""

    amounts: tuple[int, ...] = ()
    percent: str | None = None


class ReturnedUnits(msgspec.Struct, frozen=True, array_like=True):
    """The units of an exchange's original that are to go back into stock.

    :ivar order_index: The log index of the original, which is on the exchange's shard.
    :ivar lines: Each returned item with its quantity.
    """

    order_index: int
    lines: tuple[tuple[str, int], ...]


class Choice(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """The customer's choices that affect an order's price.

    They include the country and region, but not the rest of the address. That is
    because the inventory group stores these choices, and does not erase them when the
    customer's account is deleted.

    :ivar staff_discount: Takes the place of the code's terms. The order still records
        ``discount_code``, and counts as a use of it, unless it has been removed.
    :ivar trial: The SHA-256 of a trial link's secret.
    :ivar restock: For an exchange, the returned units. They are restocked in the log
        entry that allocates the exchange's own stock.
    :ivar on_invoice: Whether staff let the buyer pay by bank transfer after shipping.
    """

    country: str | None = None
    region: str | None = None
    shipping_method: str | None = None
    discount_code: str | None = None
    payment_method: str | None = None
    staff: Annotated[StaffChoice | None, Since(versions.V10)] = None
    staff_discount: Annotated[StaffDiscount | None, Since(versions.V11)] = None
    trial: Annotated[str | None, Since(versions.V13)] = None
    restock: Annotated[ReturnedUnits | None, Since(versions.V14)] = None
    on_invoice: Annotated[bool, Since(versions.V15)] = False

    @property
    def is_handed_over(self) -> bool:
        return self.staff is not None and self.staff.handed_over is not None

    @property
    def applied_code(self) -> str | None:
        """The discount code whose terms are to be checked and applied."""
        return self.discount_code if self.staff_discount is None else None

    def without_trial(self) -> Choice | None:
        """Return these choices without the trial link, or None if there are no others.

        A retry of a checkout may omit the link, because the first attempt used it up.
        """
        if self.trial is None:
            return self
        rest = msgspec.structs.replace(self, trial=None)
        return None if rest == Choice() else rest


class Tax(msgspec.Struct, frozen=True, gc=False):
    """The tax at one rate, and the net amount on which it is due.

    :ivar rate: A percentage, such as ``8.875``.
    """

    rate: str
    net: int
    tax: int


class Charge(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A part of an order's total: a line, or the shipping at one tax rate.

    :ivar amount: The amount to pay, after the discount and with tax.
    :ivar rate: The tax rate, or null if the part is not taxed.
    :ivar discount: The part's share of the order's discount.
    """

    amount: int
    rate: str | None = None
    discount: int = 0


class ShippingOption(msgspec.Struct, frozen=True, omit_defaults=True):
    """A shipping method, with its price for one cart or order.

    :ivar price: The cost of shipping, including surcharges.
    :ivar min_days: The fewest working days until the goods arrive, or are ready to
        collect. It includes ``lead_days``, and is absent if the method has no times.
    :ivar max_days: The most working days.
    :ivar lead_days: The part of both times that it takes to make the goods.
    """

    id: str
    name: str
    price: int
    pickup: bool = False
    instructions: str | None = None
    min_days: Annotated[int | None, Since(versions.V14)] = None
    max_days: Annotated[int | None, Since(versions.V14)] = None
    lead_days: Annotated[int, Since(versions.V14)] = 0

    def with_lead_days(self, days: int) -> ShippingOption:
        """Replace the lead time that the delivery time includes, if there is one."""
        extra = days - self.lead_days
        if extra == 0 or self.min_days is None or self.max_days is None:
            return self
        return replace(
            self,
            min_days=self.min_days + extra,
            max_days=self.max_days + extra,
            lead_days=days,
        )


class Breakdown(msgspec.Struct, frozen=True, omit_defaults=True):
    """The parts of an order's total, and the terms under which it was sold.

    The amounts in ``lines`` and ``shipping`` add up to the total.

    :ivar lines: One charge for each of the order's lines, in the same sequence.
    :ivar seller: The seller's details; null until the shop's settings are first saved.
        While it is null, the shard takes the seller, currency and payment period from
        its configuration file.
    :ivar payment_seconds: The time for which stock is held for the unpaid order; 0 if
        the order is placed without waiting for a payment.
    :ivar invoice_at: The step at which the invoice is written: ``payment`` or
        ``shipment``. Null if the shop keeps no books (invoices and credit notes) yet.
    :ivar country: Together with ``region``, the place where the order is taxed. The
        region is null unless the country has regional rates. Both are null if the shop
        keeps no books yet.
    :ivar tax_place: The name of the place whose rates the tax table supplied, if any,
        or of a territory with its own VAT rules, such as ``Canary Islands``.
    :ivar tax_classes: The tax class of each line, with null for ``standard``. It is
        empty if all lines have that class, and before format version 10.
    :ivar trial: Whether the order was placed through a valid trial link.
    """

    lines: tuple[Charge, ...]
    shipping: tuple[Charge, ...] = ()
    taxes: tuple[Tax, ...] = ()
    prices_include_tax: bool = True
    discount_code: str | None = None
    shipping_method: ShippingOption | None = None
    payment_method: PaymentMethod | None = None
    seller: Seller | None = None
    currency: str | None = None
    decimals: int | None = None
    payment_seconds: int = 0
    invoice_at: str | None = None
    country: str | None = None
    region: str | None = None
    tax_place: Annotated[str | None, Since(versions.V9)] = None
    tax_classes: Annotated[tuple[str | None, ...], Since(versions.V10)] = ()
    trial: Annotated[bool, Since(versions.V15)] = False

    @property
    def discount(self) -> int:
        return sum([line.discount for line in self.lines])

    def in_format(self, version: int) -> Breakdown:
        """Drop the fields that a shard of an earlier format version does not store."""
        known, method = self, self.shipping_method
        if (
            method
            and method.max_days
            and not old_rules.DELIVERY_TIMES.is_available(version)
        ):
            method = replace(method, min_days=None, max_days=None, lead_days=0)
            known = replace(known, shipping_method=method)
        if self.tax_classes and not old_rules.LINE_TAX_CLASSES.is_available(version):
            known = replace(known, tax_classes=())
        if self.trial and not old_rules.TRIAL_ORDERS.is_available(version):
            known = replace(known, trial=False)
        if not old_rules.BOOKS.is_available(version):
            known = replace(known, invoice_at=None, country=None, region=None)
        return known


class QuotedLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """A line of a quote.

    :ivar price: The catalogue price of one unit.
    :ivar discount: The line's share of the discount.
    :ivar total: The amount to pay for the line, after the discount and with tax.
    """

    item: str
    name: str
    quantity: int
    price: int
    discount: int
    tax_rate: str | None
    total: int
    preorder_date: str | None = None
    text_field: TextField | None = None


class Quote(msgspec.Struct, frozen=True, omit_defaults=True):
    """The price of the caller's cart. Items that are not for sale are left out.

    :ivar version: The version of the cart. Send it to ``checkout`` to make sure that
        the cart has not changed since.
    :ivar lines: The cart's items with their prices.
    :ivar subtotal: The sum of the lines' prices, before the discount.
    :ivar discount: The amount that the discount takes off the items. Free shipping
        lowers ``shipping`` instead.
    :ivar discount_code: The code that was sent, in the capitals in which the shop
        stores it.
    :ivar has_discount_codes: Whether the shop has any discount codes. If not, a page
        need not ask for one.
    :ivar requires_shipping: Whether any line has to be shipped or collected.
    :ivar shipping_options: The methods that can deliver this cart to the address, and
        the methods by which the customer collects it.
    :ivar shipping_method: The id of the shipping option that ``total`` includes. By
        default it is the cheapest delivery.
    :ivar shipping: The cost of shipping; null if there is none, or it is not known yet.
    :ivar prices_include_tax: Whether ``subtotal``, ``discount`` and ``shipping``
        include tax.
    :ivar taxes: The tax on the items and on shipping, for each rate.
    :ivar total: ``subtotal - discount + shipping``, plus the taxes if prices do not
        include them. Send it to ``checkout`` as ``expected_total``.
    :ivar payment_methods: The ways to pay this total.
    :ivar needs: The argument that is still missing: ``address``, ``address.region``,
        ``address.postcode`` or null. Until it is given, the total is only an estimate.
    :ivar tax_place: The name of the place whose rates the tax table supplied, if any,
        or of a territory with its own VAT rules, such as ``Canary Islands``.
    :ivar reduced_items: The items that the discount code leaves out only because they
        are already reduced.
    :ivar total_without_code: The total without the discount code, if the code takes the
        cart below the minimum for free shipping. It may be less than ``total``.
    :ivar delivery_digest: Stands for the lines' pre-order dates, the chosen shipping
        option's name, instructions and delivery time, and each payment method's name,
        days to pay and instructions for paying on delivery. Send it to ``checkout`` as
        ``expected_delivery``. Quotes for staff have none.
    """

    version: int
    lines: tuple[QuotedLine, ...]
    subtotal: int
    discount: int
    discount_code: str | None
    has_discount_codes: bool
    requires_shipping: bool
    shipping_options: tuple[ShippingOption, ...]
    shipping_method: str | None
    shipping: int | None
    prices_include_tax: bool
    taxes: tuple[Tax, ...]
    total: int
    payment_methods: tuple[PaymentMethod, ...]
    needs: str | None
    tax_place: str | None = None
    reduced_items: tuple[str, ...] = ()
    total_without_code: int | None = None
    delivery_digest: str | None = None
