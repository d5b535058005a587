"""The shop's settings. Amounts are in minor units, and rates are percentages.

A setting is declared once, as a field of :class:`Settings` with a plain type, a default
and annotations::

    motto: Annotated[str | None, Accepts(Text), Public(), Since(VERSION)] = None

- ``Accepts`` gives the values that ``change_settings`` takes. With
  ``Accepts(Logged[SingleLine])``, the audit log may show the value.
- ``Public`` adds the setting to ``get_shop``.
- ``Since`` gives the format version that added the setting. Every setting that release
  0.6.0 lacks must have it. Older processes ignore the setting, so its default must
  describe what they do; see :mod:`cartnet.shop.settings.upgrade`.

Explain the setting with an ``:ivar`` in the class's docstring. That text appears in the
manual and in the OpenAPI document.
"""

from dataclasses import dataclass
from typing import Annotated, Any, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.currencies import iso_decimals
from cartnet.config.shop import PAYMENT_MINUTES_DEFAULT, ShopConfig, format_tax_rate
from cartnet.replication.objects.layout import Since
from cartnet.shop.addresses.calls import AddressText, Country
from cartnet.shop.api.annotations import Logged
from cartnet.shop.api.field_types import (
    Category,
    Flag,
    Note,
    Quantity,
    SingleLine,
    Stock,
    Total,
)
from cartnet.shop.pictures.calls import PictureName
from cartnet.shop.settings.entries import (
    MailTexts,
    Manufacturer,
    MenuLink,
    OptionAlias,
    PaymentMethod,
    ShippingMethod,
    ShopPage,
    Swatch,
    TaxRate,
)
from cartnet.shop.settings.entry_args import (
    Aliases,
    MailTextsArgs,
    Manufacturers,
    Menu,
    Pages,
    PaymentMethods,
    ShippingMethods,
    SocialLinks,
    Swatches,
    TaxRates,
)
from cartnet.shop.settings.field_types import (
    AccountHolder,
    CheckoutFields,
    Colour,
    CurrencyCode,
    Decimals,
    FilterNames,
    InvoiceAt,
    InvoiceYears,
    LanguageTag,
    Notice,
    NoticeDays,
    PaymentMinutes,
    PaymentMode,
    PictureShape,
    Rate,
    ReviewRequestDays,
    Statistics,
    StripeMethods,
    TaxClass,
    Text,
    TimeZone,
    Typeface,
    Url,
    VatId,
)

TAX_LIKE_GOODS: Final = "goods"
NO_TAX: Final = "none"


@dataclass(frozen=True)
class Accepts:
    """Marks a setting with the type of the values that ``change_settings`` accepts.

    Saved settings are decoded by their plain types, so a stricter limit never makes
    them unreadable.
    """

    field_type: Any


@dataclass(frozen=True)
class Public:
    """Marks a setting that ``get_shop`` returns unchanged, to any caller."""


class Seller(msgspec.Struct, frozen=True, omit_defaults=True):
    """The shop's details on an invoice."""

    name: str
    address: str | None = None
    tax_number: str | None = None


class Settings(msgspec.Struct, frozen=True):
    """The shop's settings.

    :ivar version: The number of times that the settings have been saved. While it is 0,
        they come from the configuration file. Send it as ``expected_version`` when you
        change them.
    :ivar name: The shop's name on its pages, emails and invoices.
    :ivar address: The seller's postal address as invoices print it. It may span lines.
    :ivar tax_number: The seller's tax number, for invoices. A VAT ID goes in
        ``vat_id``.
    :ivar country: The shop's country. Together with ``region``, it decides the tax on
        pickups. If it is null, the country and region of the first tax rate are used.
    :ivar region: The shop's state or province, such as ``NY``. It needs ``country``.
    :ivar timezone: The IANA time zone of the dates in emails, spreadsheets and revenue
        figures.
    :ivar currency: The currency of all prices. Changing it converts no amounts: CHF
        12.50 becomes EUR 12.50. Each order keeps the currency that it was placed with.
    :ivar decimals: The currency's number of decimal places. If you change ``currency``
        without it, or send null, it becomes the number that ISO 4217 gives. It cannot
        change while the shop has prices of its own: in products other than the demo's
        and the samples, in discount codes, or in shipping and payment settings that the
        same change does not replace.
    :ivar pages: The footer's links to the imprint, the terms and similar pages.
    :ivar accept: The name of the entry in ``pages`` that customers must accept with
        each order, such as ``Terms``.
    :ivar guests: Whether customers may buy without an account.
    :ivar ask: The ``contact`` details that customers must give: any of ``name``,
        ``email``, ``address`` and ``phone``. Add ``note`` to offer an optional note. If
        the shop has shipping methods, the chosen method decides whether an address is
        needed.
    :ivar unpaid_pieces: The most units of an item that one customer may have in unpaid
        orders. An order with payment on delivery counts until it is paid or shipped.
        Without a limit, one unpaid order can reserve all the stock.
    :ivar low_stock: The overview lists the items that have this much stock or less.
    :ivar prices_include_tax: If false, tax is added to the prices and to shipping at
        the checkout.
    :ivar tax: The tax rate of all orders, while ``tax_rates`` is empty. An item can
        have a ``tax`` of its own.
    :ivar tax_rates: The tax rates by country, region and tax class. Each place that is
        listed needs a rate for the class ``standard``.
    :ivar shipping_tax: How ``tax_rates`` apply to shipping: ``goods`` splits the
        shipping cost proportionally among the shipped items' rates, ``none`` leaves it
        untaxed, and the name of a tax class applies that class's rate.
    :ivar shipping: The shipping cost of all orders, while ``shipping_methods`` is
        empty.
    :ivar shipping_free_from: The value of the items at which shipping becomes free,
        while ``shipping_methods`` is empty.
    :ivar shipping_methods: The ways of delivery and pickup from which customers choose.
    :ivar payment: With ``none``, orders are placed at once. With ``outside``, they stay
        unpaid until staff or a provider confirm the payment. This applies only while
        ``payment_methods`` is empty.
    :ivar payment_minutes: The time to pay through Stripe or an outside provider.
    :ivar payment_url: The outside provider's payment page. The order's id is appended,
        so end the URL with ``=`` or ``/``.
    :ivar payment_text: The instructions that customers see if they pay through an
        outside provider.
    :ivar payment_methods: The ways to pay from which customers choose. Anyone can read
        their instructions.
    :ivar language: The language of the storefront, emails and invoices. The tag's first
        part chooses the texts, and the whole tag the formats of numbers and dates.
        ``list_languages`` returns the tags that have translations. Any other tag that
        the library Babel knows gets English texts.
    :ivar logo: The name of the uploaded picture that is the shop's logo.
    :ivar accent: The colour of buttons and links, as ``#rrggbb``.
    :ivar headline: The heading of the home page.
    :ivar home_picture: The name of the uploaded picture that the home page shows.
    :ivar footer: Plain text at the bottom of every page, which may span lines.
    :ivar vat_id: The seller's VAT ID, for invoices.
    :ivar invoice_at: ``payment`` or ``shipment``: the step that writes an invoice.
        A shipment or a refund always writes the invoice if there is none yet.
    :ivar invoice_note: Text on every invoice and credit note.
    :ivar untaxed_note: The reason that invoices give if the shop charges no tax in the
        place of the sale, as for an export.
    :ivar invoice_years: How many years invoices and credit notes keep a deleted
        customer's name, counted from the end of the year of issue.
    :ivar mail_invoices: Whether customers get each invoice and credit note by email. It
        needs a ``[mail]`` section in cartnet.ini.
    :ivar withdrawal: Whether the shop has a form for withdrawing from a contract. It
        needs a ``[mail]`` section in cartnet.ini.
    :ivar withdrawal_holds: Whether a verified withdrawal puts an unshipped order on
        hold for programs, until staff resolve it. Anyone who knows an order's number
        and email address can cause that. It is on until you turn it off, also after
        a change to null.
    :ivar withdrawal_notice: The text about the right of withdrawal that is included in
        every order confirmation.
    :ivar stripe_methods: With ``cards``, Stripe's payment page offers only cards. With
        ``dashboard``, it offers every method that is turned on in Stripe's dashboard.
    :ivar public_stock: Whether the shop's pages show how many units are left. API
        responses have the stock either way.
    :ivar home_category: The category that the home page shows. While it is null or has
        no products, the home page shows all products.
    :ivar exempt_note: The reason that invoices give for an untaxed part of a sale, in a
        place where the shop does charge tax.
    :ivar street: The seller's street, for e-invoices. ``address`` must contain it, so
        change both together.
    :ivar postcode: The seller's postcode, for e-invoices. ``address`` must contain it.
        With a tax table, it also decides the tax on pickups.
    :ivar city: The seller's city, for e-invoices. ``address`` must contain it.
    :ivar iban: The account for bank transfers, for e-invoices and QR codes. The
        ``instructions`` of the method ``bank_transfer`` must contain it, so change both
        together.
    :ivar prior_prices: Whether a reduced item shows its lowest price in the 30 days
        before the reduction.
    :ivar menu: The links in the header.
    :ivar home_categories: Whether the home page shows the top categories with pictures.
    :ivar home_offers: Whether the home page shows some reduced products.
    :ivar sale_notice_days: How many days ahead the product feed announces a sale. Null
        means 0, so a sale's prices stay secret until it starts.
    :ivar picture_shape: The shape of the frames around products' pictures: ``square``,
        ``portrait`` (3:4) or ``landscape`` (4:3). Null leaves it to the theme.
    :ivar home_text: A few sentences about the shop for the home page, in Markdown.
    :ivar footer_contact: Plain text in the footer that says how to reach the shop.
    :ivar social_links: The footer's links to the shop's pages on social networks.
    :ivar account_holder: The payee in a transfer's QR code: the name that the bank has
        for ``iban``. The ``instructions`` of the method ``bank_transfer`` must contain
        it.
    :ivar filter_options: The names of the options, such as ``Size``, by which shoppers
        can filter lists of products. The filters appear in this order.
    :ivar swatches: The colours that filters and products' pages show beside the values
        of options.
    :ivar mail_texts: Plain text to add to customers' emails about their orders. It
        follows cartnet's own sentences, and has no placeholders. A change replaces all
        the texts, and is reported to the owner, as a text could name a bank account.
    :ivar closed: Whether the shop refuses customers' checkouts. They can still browse,
        keep their carts, and see or pay their orders, and staff can enter orders. A
        shop that began with ``[shop] start_closed`` first opens only with a way to pay,
        or if the same change sets ``payment`` to ``none``. Any shop needs that
        choice to lose its last way to pay while it is open, or to reopen after losing
        it.
    :ivar awaits_opening: Whether the shop has not been open since it started closed.
        It is false during a holiday. ``change_settings`` accepts it without changing
        it, so that you can save the settings that you have read.
    :ivar announcement: One line of plain text at the top of every storefront page.
    :ivar option_aliases: The names or values of options that count as one in filters
        and swatches, and in ``options`` and ``option_values`` of ``find_items``. Items,
        orders and exports keep their spelling.
    :ivar typeface: The storefront's typeface: ``sans``, ``serif`` or ``rounded``. Each
        uses fonts that the customer's device already has. Null looks like ``sans``. A
        theme's own fonts take precedence.
    :ivar product_reviews: Whether buyers can review products, and pages show the
        published reviews.
    :ivar marketing_consent_text: The wording of a box at the checkout, with which a
        customer agrees to marketing emails. Null shows no box.
    :ivar review_request_days: The days after an order's first shipment at which a
        customer who has agreed to marketing emails is asked for a review. It needs
        ``product_reviews``. Null sends no requests. A request is lost if a server
        crashes just before sending it, and only restoring a backup can repeat it. It is
        also sent after a partial refund or a withdrawal, so that not only happy
        customers are asked.
    :ivar manufacturers: The manufacturers' details by brand. An item's page shows the
        entry for its brand.
    :ivar statistics: ``visits`` counts visits by the site that they come from, without
        storing anything in the browser. ``all`` also counts them by campaign, and
        records each order's source, which the browser remembers for 30 days. In the EU,
        ``all`` normally needs the visitor's consent, which cartnet does not collect.
    :ivar always_light: Whether the storefront and its emails stay light on a device
        that prefers dark colours. The footer then has no switch for the theme.
    :ivar hide_sold_out: Whether the storefront's lists and search leave out products
        that are sold out. Their pages, the sitemap, the product feed and ``find_items``
        still have them, and the menu keeps their categories.
    :ivar low_stock_mail: Whether the owner gets an email when an order or a swap takes
        a tracked item from above ``low_stock`` to that number or less, or to 0. She
        gets at most one in 24 hours, with those of the items that are still low.
        Imports, staff's edits and pre-orders cause none. It goes to ``[mail] owner``,
        or else to ``[alerts] mail``.
    """

    version: int = 0
    name: Annotated[str, Accepts(Logged[SingleLine]), Public()] = "cartnet"
    address: Annotated[str | None, Accepts(Text), Public()] = None
    tax_number: Annotated[str | None, Accepts(AddressText), Public()] = None
    country: Annotated[str | None, Accepts(Country)] = None
    region: Annotated[str | None, Accepts(AddressText)] = None
    timezone: Annotated[str, Accepts(TimeZone), Public()] = "UTC"
    currency: Annotated[str | None, Accepts(CurrencyCode), Public()] = None
    decimals: Annotated[int, Accepts(Decimals), Public()] = 2
    pages: Annotated[tuple[ShopPage, ...], Accepts(Pages), Public()] = ()
    accept: Annotated[str | None, Accepts(SingleLine), Public()] = None
    guests: Annotated[bool, Accepts(Flag), Public()] = True
    ask: Annotated[tuple[str, ...], Accepts(CheckoutFields), Public()] = ()
    unpaid_pieces: Annotated[int | None, Accepts(Quantity)] = None
    low_stock: Annotated[int, Accepts(Stock), Public()] = 5
    prices_include_tax: Annotated[bool, Accepts(Flag), Public()] = True
    tax: Annotated[str | None, Accepts(Logged[Rate])] = None
    tax_rates: Annotated[tuple[TaxRate, ...], Accepts(TaxRates), Public()] = ()
    shipping_tax: Annotated[str, Accepts(TaxClass)] = TAX_LIKE_GOODS
    shipping: Annotated[int | None, Accepts(Total)] = None
    shipping_free_from: Annotated[int | None, Accepts(Total)] = None
    shipping_methods: Annotated[
        tuple[ShippingMethod, ...], Accepts(ShippingMethods), Public()
    ] = ()
    payment: Annotated[Literal["none", "outside"], Accepts(PaymentMode)] = "none"
    payment_minutes: Annotated[int, Accepts(PaymentMinutes)] = PAYMENT_MINUTES_DEFAULT
    payment_url: Annotated[str | None, Accepts(Url)] = None
    payment_text: Annotated[str | None, Accepts(Text)] = None
    payment_methods: Annotated[
        tuple[PaymentMethod, ...], Accepts(PaymentMethods), Public()
    ] = ()
    language: Annotated[str, Accepts(LanguageTag), Public()] = "en"
    logo: Annotated[str | None, Accepts(PictureName), Public()] = None
    accent: Annotated[str | None, Accepts(Colour), Public()] = None
    headline: Annotated[str | None, Accepts(SingleLine), Public()] = None
    home_picture: Annotated[str | None, Accepts(PictureName), Public()] = None
    footer: Annotated[str | None, Accepts(Text), Public()] = None
    vat_id: Annotated[str | None, Accepts(VatId), Since(versions.V8)] = None
    invoice_at: Annotated[str, Accepts(InvoiceAt), Since(versions.V8)] = "payment"
    invoice_note: Annotated[str | None, Accepts(Text), Since(versions.V8)] = None
    untaxed_note: Annotated[str | None, Accepts(Text), Since(versions.V8)] = None
    invoice_years: Annotated[int, Accepts(InvoiceYears), Since(versions.V8)] = 10
    mail_invoices: Annotated[bool, Accepts(Flag), Since(versions.V8)] = False
    withdrawal: Annotated[bool, Accepts(Flag), Public(), Since(versions.V8)] = False
    withdrawal_notice: Annotated[str | None, Accepts(Notice), Since(versions.V8)] = None
    stripe_methods: Annotated[
        str, Accepts(StripeMethods), Public(), Since(versions.V8)
    ] = "cards"
    public_stock: Annotated[bool, Accepts(Flag), Public(), Since(versions.V8)] = True
    home_category: Annotated[str | None, Accepts(Category), Since(versions.V8)] = None
    exempt_note: Annotated[str | None, Accepts(Text), Since(versions.V9)] = None
    street: Annotated[str | None, Accepts(AddressText), Since(versions.V9)] = None
    postcode: Annotated[str | None, Accepts(AddressText), Since(versions.V9)] = None
    city: Annotated[str | None, Accepts(AddressText), Since(versions.V9)] = None
    iban: Annotated[str | None, Accepts(AddressText), Since(versions.V9)] = None
    prior_prices: Annotated[bool, Accepts(Flag), Public(), Since(versions.V9)] = False
    menu: Annotated[tuple[MenuLink, ...], Accepts(Menu), Since(versions.V10)] = ()
    home_categories: Annotated[bool, Accepts(Flag), Since(versions.V10)] = False
    home_offers: Annotated[bool, Accepts(Flag), Since(versions.V10)] = False
    sale_notice_days: Annotated[
        int | None, Accepts(NoticeDays), Since(versions.V11)
    ] = None
    picture_shape: Annotated[str | None, Accepts(PictureShape), Since(versions.V11)] = (
        None
    )
    home_text: Annotated[str | None, Accepts(Text), Since(versions.V11)] = None
    footer_contact: Annotated[str | None, Accepts(Text), Since(versions.V11)] = None
    social_links: Annotated[
        tuple[ShopPage, ...], Accepts(SocialLinks), Since(versions.V11)
    ] = ()
    account_holder: Annotated[
        str | None, Accepts(AccountHolder), Since(versions.V11)
    ] = None
    filter_options: Annotated[
        tuple[str, ...], Accepts(FilterNames), Since(versions.V12)
    ] = ()
    swatches: Annotated[tuple[Swatch, ...], Accepts(Swatches), Since(versions.V12)] = ()
    mail_texts: Annotated[MailTexts, Accepts(MailTextsArgs), Since(versions.V12)] = (
        MailTexts()
    )
    withdrawal_holds: Annotated[bool, Accepts(Flag), Since(versions.V13)] = False
    closed: Annotated[bool, Accepts(Flag), Public(), Since(versions.V13)] = False
    announcement: Annotated[
        str | None, Accepts(SingleLine), Public(), Since(versions.V13)
    ] = None
    option_aliases: Annotated[
        tuple[OptionAlias, ...], Accepts(Aliases), Since(versions.V13)
    ] = ()
    typeface: Annotated[
        str | None, Accepts(Typeface), Public(), Since(versions.V13)
    ] = None
    product_reviews: Annotated[bool, Accepts(Flag), Public(), Since(versions.V13)] = (
        False
    )
    marketing_consent_text: Annotated[
        str | None, Accepts(Note), Public(), Since(versions.V13)
    ] = None
    review_request_days: Annotated[
        int | None, Accepts(ReviewRequestDays), Since(versions.V13)
    ] = None
    manufacturers: Annotated[
        tuple[Manufacturer, ...], Accepts(Manufacturers), Since(versions.V14)
    ] = ()
    statistics: Annotated[
        Literal["off", "visits", "all"],
        Accepts(Statistics),
        Public(),
        Since(versions.V14),
    ] = "off"
    low_stock_mail: Annotated[bool, Accepts(Flag), Since(versions.V14)] = False
    always_light: Annotated[bool, Accepts(Flag), Public(), Since(versions.V14)] = False
    hide_sold_out: Annotated[bool, Accepts(Flag), Since(versions.V14)] = False
    awaits_opening: Annotated[bool, Accepts(Flag), Since(versions.V15)] = False

    @property
    def seller(self) -> Seller:
        return Seller(self.name, self.address, self.tax_number)

    @property
    def required_fields(self) -> tuple[str, ...]:
        """The ``contact`` fields that every checkout must have.

        If the shop has shipping methods, the chosen method decides whether an address
        is needed.
        """
        required = {
            name
            for name, annotation in CONTACT_FIELDS.items()
            if not annotation.optional
        }
        if self.shipping_methods:
            required.remove("address")
        return tuple(name for name in self.ask if name in required)

    @property
    def has_unpaid_orders(self) -> bool:
        """Whether unpaid orders can hold stock, including orders paid on delivery."""
        return bool(self.payment_methods) or self.payment == "outside"

    @property
    def takes_cards(self) -> bool:
        """Whether card payments through Stripe are turned on."""
        return any(method.id == "stripe" for method in self.payment_methods)

    def manufacturer_text(self, brand: str | None) -> str | None:
        """Return the manufacturer's details for an item's brand, if there are any."""
        return next((m.text for m in self.manufacturers if m.covers(brand)), None)

    def payment_instructions(self, method: PaymentMethod | None) -> str | None:
        """Return the text that tells a customer how to pay, if there is any."""
        if method is None:
            return self.payment_text
        fallback = self.payment_text if method.id == "outside" else None
        return method.instructions or fallback


def settings_from_file(shop: ShopConfig) -> Settings:
    """Return the settings that apply until they are first saved."""
    terms = shop.terms
    return Settings(
        name=shop.name,
        address=shop.address,
        timezone=shop.timezone,
        currency=shop.currency,
        decimals=iso_decimals(shop.currency)
        if shop.decimals is None
        else shop.decimals,
        pages=tuple([ShopPage(*page) for page in shop.pages]),
        accept=shop.accept,
        guests=shop.guests,
        ask=shop.ask,
        unpaid_pieces=shop.unpaid_pieces,
        tax=None if terms.tax is None else format_tax_rate(terms.tax),
        shipping=terms.shipping,
        shipping_free_from=terms.shipping_free_from,
        payment="outside" if terms.payment_seconds else "none",
        payment_minutes=terms.payment_seconds // 60 or PAYMENT_MINUTES_DEFAULT,
        payment_url=shop.payment_url,
        payment_text=shop.payment_text,
    )


def depends_on_region(settings: Settings, country: str) -> bool:
    """Return whether any of a country's regions has tax rates of its own."""
    return any(each.country == country and each.region for each in settings.tax_rates)
