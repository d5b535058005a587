"""The stored entries of the settings, such as tax rates and shipping methods.

:mod:`cartnet.shop.settings.entry_args` has the forms in which callers send them.
"""

from typing import Annotated, Final, Literal, get_args

import msgspec
from msgspec import Meta

from cartnet.base import versions
from cartnet.replication.objects.layout import Since

STANDARD_CLASS: Final = "standard"
"""The tax class of an item that has none, or whose class has no rate."""

OTHER_COUNTRIES: Final = "*"
"""Stands for every country that no shipping method names."""

PaymentMethodId = Literal["stripe", "bank_transfer", "on_delivery", "outside"]
PAYMENT_METHOD_IDS: Final = get_args(PaymentMethodId)

MailKind = Literal["unpaid", "confirmed", "shipped", "ready", "cancelled", "refunded"]
"""The name of a field of :class:`MailTexts`."""
MailTextKey = Annotated[
    MailKind, Meta(description=f"one of {', '.join(get_args(MailKind))}")
]


class ShopPage(msgspec.Struct, frozen=True):
    """A link to one of the shop's information pages, such as its terms or imprint."""

    name: str
    url: str


class MenuLink(msgspec.Struct, frozen=True):
    """A link in the header, to a path of this shop."""

    label: str
    path: str


class Swatch(msgspec.Struct, frozen=True):
    """A coloured dot that the storefront draws beside a value of an option.

    :ivar value: The option's value, such as ``Navy``. Case and accents are ignored.
    :ivar colour: The dot's colour, as ``#rrggbb``.
    """

    value: str
    colour: str


class OptionAlias(msgspec.Struct, frozen=True, omit_defaults=True):
    """A merge of two options' names, or of two values of one option. Case and accents
    are ignored.

    :ivar spelling: The name or value that filters no longer show, such as ``Color``.
    :ivar shown_as: The one that they show instead, such as ``Colour``. If that is
        merged into a third, they show the third.
    :ivar option: The name of the option whose values are merged. Without it, two names
        are merged.
    """

    spelling: str
    shown_as: str
    option: str | None = None


class MailTexts(msgspec.Struct, frozen=True, omit_defaults=True):
    """The owner's plain text for each kind of email about an order.

    :ivar unpaid: For a request to pay, and an extended deadline, unless the customer
        pays through Stripe.
    :ivar confirmed: For the confirmation of an order or a pre-order.
    :ivar shipped: For the email about each parcel.
    :ivar ready: For an order that is ready to collect.
    :ivar cancelled: For an order that was cancelled or not paid in time, but not for a
        return.
    :ivar refunded: For a full or partial refund.
    """

    unpaid: str | None = None
    confirmed: str | None = None
    shipped: str | None = None
    ready: str | None = None
    cancelled: str | None = None
    refunded: str | None = None


class TaxRate(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The tax rate of one class of goods in a country, or in one of its regions.

    :ivar tax_class: The ``tax_class`` of the items that have this rate.
    :ivar rate: A percentage with up to four decimals, such as ``8.875``.
    """

    country: str
    region: str | None = None
    tax_class: str = msgspec.field(name="class")
    rate: str


class Manufacturer(msgspec.Struct, frozen=True, omit_defaults=True):
    """The manufacturer's details that the pages of one brand's items show.

    :ivar text: Plain text with the manufacturer's name, postal address and email
        address or website. It may span lines.
    :ivar brand: The items' ``brand``. Case is ignored. The entry without a brand covers
        the items that have none.
    """

    text: str
    brand: str | None = None

    def covers(self, brand: str | None) -> bool:
        return (self.brand or "").casefold() == (brand or "").strip().casefold()


class Surcharge(msgspec.Struct, frozen=True, omit_defaults=True):
    """An extra shipping cost for goods of one class.

    :ivar shipping_class: The ``shipping_class`` of the items that cost extra.
    :ivar per_unit: Whether ``amount`` is charged for each unit. Of the other
        surcharges, an order pays only the highest, and only once.
    """

    shipping_class: str = msgspec.field(name="class")
    amount: int
    per_unit: bool = False


class ShippingMethod(msgspec.Struct, frozen=True, omit_defaults=True):
    """A way to get an order to the customer.

    :ivar countries: The countries that it serves. ``*`` stands for every country that
        no other method names.
    :ivar free_from: Shipping is free if the items cost at least this much after a
        discount.
    :ivar max_weight_grams: The method is not offered for a heavier order.
    :ivar pickup: Whether the customer collects the order, and so needs no address.
    :ivar instructions: Text for the customer, such as where to collect the order.
    :ivar regions: The only regions that it serves, such as ``US-HI``. Like
        ``excluded_regions``, this restricts only the countries that it names.
    :ivar excluded_regions: The regions that it does not serve.
    :ivar tracking_url: The carrier's page for a parcel, with ``{tracking}`` in place of
        the tracking number.
    :ivar only_classes: If there are any, every shipped item must have one of these
        shipping classes. A pickup has no rules about classes, and no surcharges.
    :ivar required_classes: If there are any, some shipped item must have one of them.
    :ivar excluded_classes: No shipped item may have one of these classes.
    :ivar surcharges: Extra costs by class. ``free_from`` and discount codes waive
        ``price``, but never a surcharge.
    :ivar min_days: The fewest working days from the order until the goods arrive, or
        are ready to collect. It needs ``max_days``.
    :ivar max_days: The most working days. It needs ``min_days``.
    """

    id: str
    name: str
    price: int
    countries: tuple[str, ...] = ()
    free_from: int | None = None
    max_weight_grams: int | None = None
    pickup: bool = False
    instructions: str | None = None
    regions: Annotated[tuple[str, ...], Since(versions.V9)] = ()
    excluded_regions: Annotated[tuple[str, ...], Since(versions.V9)] = ()
    tracking_url: Annotated[str | None, Since(versions.V9)] = None
    only_classes: Annotated[tuple[str, ...], Since(versions.V14)] = ()
    required_classes: Annotated[tuple[str, ...], Since(versions.V14)] = ()
    excluded_classes: Annotated[tuple[str, ...], Since(versions.V14)] = ()
    surcharges: Annotated[tuple[Surcharge, ...], Since(versions.V14)] = ()
    min_days: Annotated[int | None, Since(versions.V14)] = None
    max_days: Annotated[int | None, Since(versions.V14)] = None

    @property
    def named_classes(self) -> set[str]:
        """The shipping classes that its rules and surcharges mention."""
        return {
            *self.only_classes,
            *self.required_classes,
            *self.excluded_classes,
            *[each.shipping_class for each in self.surcharges],
        }


class PaymentMethod(msgspec.Struct, frozen=True, omit_defaults=True):
    """A way to pay for an order.

    :ivar name: The label that customers see; null for the method's default label.
    :ivar instructions: Text for the customer, such as the shop's bank account. A
        ``bank_transfer`` with a ``name``, and without an IBAN in this text, can be any
        method that staff mark as paid, such as Venmo. Pages and mails then do not speak
        of a bank, and link the ``https`` addresses in this text.
    :ivar days: For ``bank_transfer``, the time that the customer has to pay, by default
        14 days.
    :ivar minimum: The smallest total that can be paid this way. For ``stripe``, it
        defaults to Stripe's own minimum charge, and cannot be lower.
    :ivar dashboard: Whether Stripe's payment page offers all the methods that are
        turned on in the owner's Stripe dashboard, and not only cards. It is set only
        for ``stripe``, in quotes and orders.
    :ivar shipping_methods: The ids of the only shipping methods that it can be used
        with; empty if any order can be paid this way. Quotes and orders leave it out.
    """

    id: PaymentMethodId
    name: str | None = None
    instructions: str | None = None
    days: int | None = None
    minimum: int | None = None
    dashboard: bool = False
    shipping_methods: Annotated[tuple[str, ...], Since(versions.V10)] = ()
