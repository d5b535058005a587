"""The ``[shop]`` section: the shop's identity, terms of sale and rate limits.

For the manual:

``url``, ``translations``, ``idle_minutes`` and the two rate limits are always read from
the file, and ``start_closed`` is read when the shop is created. **The other keys apply
only until the shop's settings are first saved** on the operator's page or through the
API. That save copies the file's values into the database, and so into backups. From
then on, cartnet ignores the file's values, and warns you if they differ from the saved
ones.

If the hosts' ``[shop]`` sections differ before the first save, each host applies its
own values, and the log and the operator's page warn you. Make the files equal and
restart, or save the settings. If you save through the API, give every setting that
differs: an omitted one is copied from the file of the host that receives the call.
"""

import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Annotated, Final

from cartnet.base import timezones
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.currencies import DECIMALS_MAX, decimals_before_v7, iso_decimals
from cartnet.base.limits import INTEGER_MAX, QUANTITY_MAX, SESSION_SECONDS_MAX
from cartnet.config.sections import Section, is_url
from cartnet.config.settings import (
    FLAG,
    INLINE,
    PATH,
    TEXT,
    URL,
    Setting,
    format_lines,
    format_words,
    integer,
    parse_fields,
)

PAYMENT_MINUTES_DEFAULT: Final = 30
"""The default time allowed for paying an order."""

PAYMENT_MINUTES_MAX: Final = 366 * 24 * 60
"""The longest configurable time for paying an order."""

TAX_MAX: Final = 99
"""The highest tax rate that can be configured, in per cent, ignoring decimals."""

CALLS_PER_MINUTE_MAX: Final = 6_000
"""The highest rate limit that can be configured for a client address or an account."""

ALL_CALLS: Final = "all"
PerMinute = tuple[tuple[str, int], ...]
"""Pairs of a call name (or :data:`ALL_CALLS`) and its limit per minute."""

_RATE: Final = re.compile(r"([0-9]{1,2})(?:[.,]([0-9]{1,2}))?")


def parse_tax_rate(text: str) -> int:
    """Convert a percentage such as ``8.1`` to hundredths of a per cent."""
    rate = _RATE.fullmatch(text)
    assert rate is not None, "the caller validates the rate"
    return 100 * int(rate[1]) + int((rate[2] or "").ljust(2, "0"))


def format_tax_rate(tax: int) -> str:
    """Format a tax rate as a percentage with two decimals."""
    return f"{tax // 100}.{tax % 100:02}"


def _tax(section: Section, key: str) -> int | None:
    if section.optional_text(key) is None:
        return None
    expected = f"expected a percentage from 0 to {TAX_MAX}"
    return parse_tax_rate(section.matching(key, _RATE.pattern, expected))


def _payment_seconds(section: Section, _key: str) -> int:
    """Combine the keys ``payment`` and ``payment_minutes``."""
    minutes = PAYMENT_MINUTES_DEFAULT
    if section.has("payment_minutes"):
        minutes = section.integer("payment_minutes", 1, PAYMENT_MINUTES_MAX)
    if not section.has("payment"):
        return 0
    mode = section.choice("payment", ("none", "outside"))
    return 60 * minutes if mode == "outside" else 0


def _currency(section: Section, key: str) -> str:
    return section.matching(key, "[A-Z]{3}", "expected a currency code such as CHF")


def _timezone(section: Section, key: str) -> str:
    name = section.text(key)
    standard = timezones.standard_name(name)
    if not timezones.is_installed(standard):
        section.reject(key, "expected a time zone such as Europe/Zurich")
    # Only warn, so that an existing file with such a name stays valid.
    if standard != name:
        section.warn(
            key,
            f"browsers do not know this time zone, so the shop uses {standard}. Name"
            " the shop's own time zone, such as Europe/Zurich",
        )
    return standard


def _checkout_fields(section: Section, key: str) -> tuple[str, ...]:
    names = section.words(key)
    if not set(names) <= set(CONTACT_FIELDS):
        section.reject(key, f"expected some of {' '.join(CONTACT_FIELDS)}")
    return names


def _pages(section: Section, key: str) -> tuple[tuple[str, str], ...]:
    """Parse one name and URL per line."""
    pages = []
    for line in section.lines(key).splitlines():
        name, _, url = line.rpartition(" ")
        if not name or not is_url(url):
            section.reject(
                key, "expected lines such as: Imprint https://shop.example/imprint"
            )
        pages.append((name.strip(), url))
    return tuple(pages)


def _rate_limits(section: Section, key: str) -> PerMinute:
    rates: dict[str, int] = {}
    for word in section.lines(key).replace(",", " ").split():
        rate = re.fullmatch(r"([a-z_]+)=([1-9][0-9]{0,8})", word)
        if rate is None or rate[1] in rates or int(rate[2]) > CALLS_PER_MINUTE_MAX:
            section.reject(
                key,
                "expected limits in calls per minute, from 1 to "
                f"{CALLS_PER_MINUTE_MAX}, such as all=600 checkout=10",
            )
        rates[rate[1]] = int(rate[2])
    return tuple(rates.items())


def format_rate_limits(rates: PerMinute) -> str | None:
    """Format rate limits in the syntax of the configuration file."""
    return " ".join(f"{call}={limit}" for call, limit in rates) or None


_TAX: Final = Setting(_tax, lambda tax: None if tax is None else format_tax_rate(tax))
_PAYMENT: Final = Setting(
    _payment_seconds,
    lambda seconds: "outside" if seconds // 60 else "none",
    key="payment",
    print_before="unpaid_pieces",
)
_PAYMENT_MINUTES: Final = Setting(
    _payment_seconds,
    lambda seconds: str(seconds // 60) if seconds // 60 else None,
    key="payment_minutes",
    print_before="unpaid_pieces",
)
_ADDRESS: Final = Setting(lambda section, key: section.lines(key) or None, format_lines)
_PAGES: Final = Setting(
    _pages, lambda pages: format_lines("\n".join(map(" ".join, pages)))
)
_RATE_LIMITS: Final = Setting(_rate_limits, format_rate_limits)


@dataclass(frozen=True)
class Terms:
    """The payment, shipping and tax terms that apply to each order.

    :ivar payment_seconds: how long stock is held for an unpaid order; 0 if the shop
        does not track payment.
    :ivar shipping: the shipping fee, in the currency's smallest unit.
    :ivar shipping_free_from: the subtotal from which shipping is free, in the
        currency's smallest unit.
    :ivar tax: the tax rate in hundredths of a per cent of net prices, or None.

    For the manual:

    :key payment: With ``outside``, a new order is unpaid until its payment is recorded.
        With ``none``, the shop does not track payments.
    :key payment_minutes: The minutes for which an unpaid order keeps its stock, if
        ``payment`` is ``outside``. The default is 30.
    :key tax: The tax rate as a percentage of net prices, with at most two decimals.
    """

    payment_seconds: Annotated[int, _PAYMENT, _PAYMENT_MINUTES] = 0
    shipping: Annotated[int | None, integer(0, INTEGER_MAX)] = None
    shipping_free_from: Annotated[int | None, integer(0, INTEGER_MAX)] = None
    tax: Annotated[int | None, _TAX] = None


@dataclass(frozen=True)
class ShopConfig:
    """The ``[shop]`` section.

    ``decimals`` is None if it depends on the release that created the shop
    (:mod:`cartnet.shop.settings.shop_currency`).

    :ivar name: the shop's name.
    :ivar timezone: the shop's time zone, such as ``Europe/Zurich``.
    :ivar url: the shop's public address, such as ``https://shop.example``, for links in
        emails, for search engines and for Stripe. Without it, Stripe is given the web
        server's local address.
    :ivar currency: the ISO 4217 code of all prices, such as ``CHF``. A change that
        would move the decimal point of your prices is refused. cartnet then saves the
        settings with the earlier currency, and says so.
    :ivar decimals: the number of decimals in amounts. If ``currency`` is set, a new
        shop's default is that currency's usual number.
    :ivar address: the seller's postal address, which may span lines.
    :ivar pages: the legal pages, each on a line with its name and URL, such as
        ``Terms https://shop.example/terms``.
    :ivar accept: the name of the page that a customer must accept at checkout.
    :ivar guests: whether customers may buy without an account.
    :ivar ask: the contact fields that the checkout form requests, such as
        ``name email address``.
    :ivar unpaid_pieces: the most units of an item that one customer's unpaid orders can
        hold. By default there is no limit.
    :ivar payment_url: the payment page, to which the order's id is appended. It needs
        ``payment = outside``.
    :ivar payment_text: payment instructions for customers, such as bank details. It
        needs ``payment = outside``.
    :ivar start_closed: whether a new shop starts closed and without the demo products.
        It then opens only with a payment method, or with the explicit choice of none.
        This has no effect on a shop that already has data. ``cartnet init`` sets it.
    :ivar idle_minutes: the minutes without a request after which a session ends. This
        idle timeout does not apply to guests and API tokens.
    :ivar address_limit: the rate limits for each client address, in calls per minute,
        such as ``all=3000 checkout=60``. Loopback is exempt.
    :ivar account_limit: the rate limits for each account, in calls per minute, such as
        ``all=600 checkout=10``. ``operator`` and API tokens are exempt.
    :ivar translations: the folder of the shop's own translations (``.po`` files).
    """

    name: Annotated[str, TEXT] = "cartnet"
    url: Annotated[str | None, URL] = None
    currency: Annotated[str | None, Setting(_currency)] = None
    decimals: Annotated[int | None, integer(0, DECIMALS_MAX)] = 2
    timezone: Annotated[str, Setting(_timezone)] = "UTC"
    address: Annotated[str | None, _ADDRESS] = None
    pages: Annotated[tuple[tuple[str, str], ...], _PAGES] = ()
    accept: Annotated[str | None, TEXT] = None
    guests: Annotated[bool, FLAG] = True
    ask: Annotated[tuple[str, ...], Setting(_checkout_fields, format_words)] = ()
    unpaid_pieces: Annotated[int | None, integer(1, QUANTITY_MAX)] = None
    payment_url: Annotated[str | None, URL] = None
    payment_text: Annotated[str | None, TEXT] = None
    terms: Annotated[Terms, INLINE] = Terms()
    start_closed: Annotated[bool, FLAG] = False
    idle_minutes: Annotated[int | None, integer(1, SESSION_SECONDS_MAX // 60)] = None
    address_limit: Annotated[PerMinute, _RATE_LIMITS] = ()
    account_limit: Annotated[PerMinute, _RATE_LIMITS] = ()
    translations: Annotated[Path | None, PATH] = None


def parse_shop(section: Section) -> ShopConfig:
    """Parse the ``[shop]`` section, and check the settings that depend on others.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    shop = ShopConfig(**parse_fields(ShopConfig, section))
    if shop.accept is not None and shop.accept not in dict(shop.pages):
        section.reject(
            "accept", "expected the name of one of the shop's configured pages"
        )
    _warn_about_payment(section, shop)
    if section.has("decimals"):
        return shop
    decimals = iso_decimals(shop.currency)
    is_unambiguous = decimals == decimals_before_v7(shop.currency)
    return replace(shop, decimals=decimals if is_unambiguous else None)


def _warn_about_payment(section: Section, shop: ShopConfig) -> None:
    """Warn about settings that would keep customers from paying."""
    ways = [key for key in ("payment_text", "payment_url") if section.has(key)]
    if ways and not shop.terms.payment_seconds:
        section.warn(
            ways[0],
            "customers never see this setting, because payment = outside is not set",
        )
    elif ways == ["payment_text"] and not section.has("payment_minutes"):
        section.warn(
            "payment_text",
            f"unpaid orders are cancelled after {PAYMENT_MINUTES_DEFAULT} minutes;"
            " for bank transfers set payment_minutes = 20160 (two weeks)",
        )
