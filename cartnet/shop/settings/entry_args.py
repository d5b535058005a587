"""The entries of the settings as ``change_settings`` accepts them, with limits."""

from typing import Annotated

import msgspec
from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import AddressText, Country
from cartnet.shop.api.field_types import (
    Flag,
    Label,
    Positive,
    Price,
    SingleLine,
    Total,
)
from cartnet.shop.settings.entries import (
    PAYMENT_METHOD_IDS,
    STANDARD_CLASS,
    MailTexts,
    Manufacturer,
    OptionAlias,
    PaymentMethod,
    PaymentMethodId,
    ShippingMethod,
    Surcharge,
    Swatch,
)
from cartnet.shop.settings.field_types import (
    MANUFACTURERS_MAX,
    MENU_LINKS_MAX,
    METHOD_CLASSES_MAX,
    OPTION_ALIASES_MAX,
    SHIPPING_METHODS_MAX,
    SHOP_PAGES_MAX,
    SOCIAL_LINKS_MAX,
    SWATCHES_MAX,
    TAX_RATES_MAX,
    Colour,
    DeliveryDays,
    Destinations,
    FilterName,
    ManufacturerText,
    PageUrl,
    PaymentDays,
    Rate,
    Regions,
    ShippingClass,
    ShippingClassNames,
    ShippingMethodId,
    ShippingMethodIds,
    ShopPath,
    Spelling,
    SwatchValue,
    TaxClass,
    Text,
    TrackingUrl,
    Url,
    at_most,
)

PaymentId = Annotated[
    PaymentMethodId, Meta(description=f"one of {', '.join(PAYMENT_METHOD_IDS)}")
]


class PageArgs(Arguments, frozen=True):
    """A link in the setting ``pages``."""

    name: SingleLine
    url: PageUrl


class SocialLinkArgs(Arguments, frozen=True):
    """A link in the setting ``social_links``."""

    name: SingleLine
    url: Url


class MenuLinkArgs(Arguments, frozen=True):
    """A link in the setting ``menu``."""

    label: SingleLine
    path: ShopPath


class SwatchArgs(Arguments, frozen=True):
    """An entry of the setting ``swatches``."""

    described_by = (Swatch,)

    value: SwatchValue
    colour: Colour


class OptionAliasArgs(Arguments, frozen=True):
    """An entry of the setting ``option_aliases``."""

    described_by = (OptionAlias,)

    spelling: Spelling
    shown_as: Spelling
    option: FilterName | None = None


class MailTextsArgs(Arguments, frozen=True):
    """The setting ``mail_texts``. A text that you omit is removed."""

    described_by = (MailTexts,)

    unpaid: Text | None = None
    confirmed: Text | None = None
    shipped: Text | None = None
    ready: Text | None = None
    cancelled: Text | None = None
    refunded: Text | None = None


class TaxRateArgs(Arguments, frozen=True):
    """An entry of the setting ``tax_rates``.

    :ivar tax_class: The ``tax_class`` of the items that have this rate.
    """

    country: Country
    rate: Rate
    region: AddressText | None = None
    tax_class: TaxClass = msgspec.field(name="class", default=STANDARD_CLASS)


class ManufacturerArgs(Arguments, frozen=True):
    """An entry of the setting ``manufacturers``."""

    described_by = (Manufacturer,)

    text: ManufacturerText
    brand: Label | None = None


class SurchargeArgs(Arguments, frozen=True):
    """An entry of a shipping method's ``surcharges``."""

    described_by = (Surcharge,)

    shipping_class: ShippingClass = msgspec.field(name="class")
    amount: Price
    per_unit: Flag = False


_Surcharges = Annotated[
    tuple[SurchargeArgs, ...], at_most(METHOD_CLASSES_MAX, "surcharges")
]


class ShippingMethodArgs(Arguments, frozen=True):
    """An entry of the setting ``shipping_methods``. It needs either ``countries`` or
    ``pickup``. If you omit a list of regions, classes or surcharges, ``tracking_url``,
    ``min_days`` or ``max_days``, the method with this ``id`` keeps its value. An empty
    list clears a list, and null clears the link or the days.
    """

    described_by = (ShippingMethod,)

    id: ShippingMethodId
    name: SingleLine
    price: Price
    countries: Destinations = ()
    free_from: Total | None = None
    max_weight_grams: Positive | None = None
    pickup: Flag = False
    instructions: Text | None = None
    regions: Regions | None = None
    excluded_regions: Regions | None = None
    tracking_url: TrackingUrl | msgspec.UnsetType | None = msgspec.UNSET
    only_classes: ShippingClassNames | msgspec.UnsetType | None = msgspec.UNSET
    required_classes: ShippingClassNames | msgspec.UnsetType | None = msgspec.UNSET
    excluded_classes: ShippingClassNames | msgspec.UnsetType | None = msgspec.UNSET
    surcharges: _Surcharges | msgspec.UnsetType | None = msgspec.UNSET
    min_days: DeliveryDays | msgspec.UnsetType | None = msgspec.UNSET
    max_days: DeliveryDays | msgspec.UnsetType | None = msgspec.UNSET


class PaymentMethodArgs(Arguments, frozen=True):
    """An entry of the setting ``payment_methods``. If you omit ``shipping_methods``,
    the method with this ``id`` keeps its list.
    """

    described_by = (PaymentMethod,)

    id: PaymentId
    name: SingleLine | None = None
    instructions: Text | None = None
    days: PaymentDays | None = None
    minimum: Total | None = None
    shipping_methods: ShippingMethodIds | msgspec.UnsetType | None = msgspec.UNSET


Pages = Annotated[tuple[PageArgs, ...], at_most(SHOP_PAGES_MAX, "pages")]
Menu = Annotated[tuple[MenuLinkArgs, ...], at_most(MENU_LINKS_MAX, "links")]
SocialLinks = Annotated[tuple[SocialLinkArgs, ...], at_most(SOCIAL_LINKS_MAX, "links")]
Swatches = Annotated[tuple[SwatchArgs, ...], at_most(SWATCHES_MAX, "swatches")]
Aliases = Annotated[tuple[OptionAliasArgs, ...], at_most(OPTION_ALIASES_MAX, "merges")]
Manufacturers = Annotated[
    tuple[ManufacturerArgs, ...], at_most(MANUFACTURERS_MAX, "manufacturers")
]
TaxRates = Annotated[tuple[TaxRateArgs, ...], at_most(TAX_RATES_MAX, "tax rates")]
ShippingMethods = Annotated[
    tuple[ShippingMethodArgs, ...], at_most(SHIPPING_METHODS_MAX, "shipping methods")
]
PaymentMethods = Annotated[
    tuple[PaymentMethodArgs, ...], at_most(len(PAYMENT_METHOD_IDS), "payment methods")
]
