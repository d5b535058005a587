"""The ``[shop]`` section: the shop's identity, terms of sale and rate limits."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final
from zoneinfo import ZoneInfo

from cartnet.base.currencies import decimals_before_v7, iso_decimals
from cartnet.base.limits import INTEGER_MAX, QUANTITY_MAX, SESSION_SECONDS_MAX
from cartnet.config.sections import is_url

if TYPE_CHECKING:
    from cartnet.config.sections import Section

PAYMENT_MINUTES_DEFAULT: Final = 30
"""The default time allowed for paying an order."""

PAYMENT_MINUTES_MAX: Final = 366 * 24 * 60
"""The longest configurable time for paying an order."""

TAX_MAX: Final = 99
"""The largest whole part of a tax rate, in per cent."""

CALLS_PER_MINUTE_MAX: Final = 6_000
"""The highest rate limit that can be configured for a client address or an account."""


CHECKOUT_FIELDS: Final = ("name", "email", "address", "phone", "note")
"""The customer details that ``ask`` can request at checkout."""

ALL_CALLS: Final = "all"
PerMinute = tuple[tuple[str, int], ...]
"""Pairs of a call name (or :data:`ALL_CALLS`) and its limit per minute."""

_RATE: Final = re.compile(r"([0-9]{1,2})(?:[.,]([0-9]{1,2}))?")


@dataclass(frozen=True)
class Terms:
    """The payment, shipping and tax terms that apply to each order.

    :ivar payment_seconds: how long stock is held for an unpaid order; 0 if the shop
        does not track payment.
    :ivar shipping: the shipping fee, or None if it is not configured.
    :ivar shipping_free_from: the subtotal from which shipping is free, or None.
    :ivar tax: the tax rate in hundredths of a per cent of net prices, or None.
    """

    payment_seconds: int = 0
    shipping: int | None = None
    shipping_free_from: int | None = None
    tax: int | None = None

    @property
    def is_customised(self) -> bool:
        """Whether any term differs from its default."""
        return self != Terms()


@dataclass(frozen=True)
class ShopConfig:
    """The ``[shop]`` section.

    :ivar currency: the ISO 4217 code of all prices, or None.
    :ivar decimals: the number of decimals in amounts; None if that depends on the
        release that created the shop (:mod:`cartnet.shop.pricing.shop_currency`).
    :ivar address: the seller's postal address, which may span lines.
    :ivar guests: whether customers may buy without an account.
    :ivar pages: the name and URL of each legal page, such as the terms of sale.
    :ivar accept: the name of the page that a customer must accept at checkout.
    :ivar url: the shop's public URL, for links in mails.
    :ivar payment_url: the payment page. The order's id is appended to it.
    :ivar payment_text: payment instructions for customers, such as bank details.
    :ivar ask: the :data:`CHECKOUT_FIELDS` that the checkout form requests.
    :ivar unpaid_pieces: the most units of an item held for one customer's unpaid
        orders, or None for no limit.
    :ivar idle_minutes: the idle timeout of sessions, or None.
    :ivar address_limit: the rate limits per client address.
    :ivar account_limit: the rate limits per account.
    """

    name: str = "cartnet"
    url: str | None = None
    timezone: str = "UTC"
    payment_url: str | None = None
    payment_text: str | None = None
    ask: tuple[str, ...] = ()
    terms: Terms = Terms()
    currency: str | None = None
    decimals: int | None = 2
    address: str | None = None
    guests: bool = True
    pages: tuple[tuple[str, str], ...] = ()
    accept: str | None = None
    unpaid_pieces: int | None = None
    idle_minutes: int | None = None
    address_limit: PerMinute = ()
    account_limit: PerMinute = ()

    @property
    def required_fields(self) -> tuple[str, ...]:
        """The fields that a checkout must supply. A note is always optional."""
        return tuple(name for name in self.ask if name != "note")


def parse_shop(section: Section) -> ShopConfig:
    """Parse the ``[shop]`` section.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    outside = section.choice("payment", "none", ("none", "outside")) == "outside"
    minutes = section.integer(
        "payment_minutes", PAYMENT_MINUTES_DEFAULT, 1, PAYMENT_MINUTES_MAX
    )
    ask = tuple(section.text("ask", "-").replace(",", " ").split())
    if ask == ("-",):
        ask = ()
    for each in ask:
        if each not in CHECKOUT_FIELDS:
            section.reject("ask", f"expected some of {' '.join(CHECKOUT_FIELDS)}")
    timezone = section.text("timezone", ShopConfig.timezone)
    try:
        ZoneInfo(timezone)
    except (KeyError, ValueError, OSError):
        section.reject("timezone", "expected a time zone such as Europe/Zurich")
    currency = section.text("currency", "-") if section.has("currency") else None
    if currency is not None and not re.fullmatch("[A-Z]{3}", currency):
        section.reject("currency", "expected the code of a currency, such as CHF")
    pages = _pages(section)
    accept = section.text("accept", "-") if section.has("accept") else None
    if accept is not None and accept not in dict(pages):
        section.reject("accept", "expected the name of one of the pages")
    _check_payment(section, outside=outside)
    return ShopConfig(
        section.text("name", ShopConfig.name),
        section.url("url"),
        timezone,
        section.url("payment_url"),
        section.text("payment_text", "-") if section.has("payment_text") else None,
        ask,
        Terms(
            60 * minutes if outside else 0,
            section.optional_integer("shipping", 0, INTEGER_MAX),
            section.optional_integer("shipping_free_from", 0, INTEGER_MAX),
            _tax(section),
        ),
        currency,
        _decimals(section, currency),
        section.lines("address") or None,
        section.flag("guests", default=True),
        pages,
        accept,
        section.optional_integer("unpaid_pieces", 1, QUANTITY_MAX),
        section.optional_integer("idle_minutes", 1, SESSION_SECONDS_MAX // 60),
        _per_minute(section, "address_limit"),
        _per_minute(section, "account_limit"),
    )


def _decimals(section: Section, currency: str | None) -> int | None:
    usual = iso_decimals(currency)
    if section.has("decimals") or usual == decimals_before_v7(currency):
        return section.integer("decimals", usual, 0, 4)
    return None


def _check_payment(section: Section, *, outside: bool) -> None:
    """Warn about settings that would keep customers from paying."""
    ways = [key for key in ("payment_text", "payment_url") if section.has(key)]
    if ways and not outside:
        section.warn(
            ways[0], "customers never see it, because payment = outside is not set"
        )
    elif ways == ["payment_text"] and not section.has("payment_minutes"):
        section.warn(
            "payment_text",
            f"unpaid orders are cancelled after {PAYMENT_MINUTES_DEFAULT} minutes;"
            " for bank transfers set payment_minutes = 20160 (two weeks)",
        )


def _per_minute(section: Section, key: str) -> PerMinute:
    rates: dict[str, int] = {}
    for word in section.lines(key).replace(",", " ").split():
        rate = re.fullmatch(r"([a-z_]+)=([1-9][0-9]{0,8})", word)
        if rate is None or rate[1] in rates or int(rate[2]) > CALLS_PER_MINUTE_MAX:
            section.reject(
                key,
                f"expected calls a minute, from 1 to {CALLS_PER_MINUTE_MAX}, such as"
                " all=600 checkout=10",
            )
        rates[rate[1]] = int(rate[2])
    return tuple(rates.items())


def format_rate_limits(rates: PerMinute) -> str | None:
    """Format rate limits in the syntax of the configuration file."""
    return " ".join(f"{call}={most}" for call, most in rates) or None


def _pages(section: Section) -> tuple[tuple[str, str], ...]:
    """Parse ``pages``: one name and URL per line."""
    pages = []
    for line in section.lines("pages").splitlines():
        name, _, url = line.rpartition(" ")
        if not name or not is_url(url):
            section.reject(
                "pages", "expected lines such as: Imprint https://shop.example/imprint"
            )
        pages.append((name.strip(), url))
    return tuple(pages)


def _tax(section: Section) -> int | None:
    text = section.text("tax", "-")
    if text == "-":
        return None
    if not _RATE.fullmatch(text):
        section.reject("tax", f"expected per cent, a number from 0 to {TAX_MAX}")
    return parse_tax_rate(text)


def parse_tax_rate(text: str) -> int:
    """Convert a percentage such as ``8.1`` to hundredths of a per cent."""
    rate = _RATE.fullmatch(text)
    assert rate is not None, "its form has been checked"
    return 100 * int(rate[1]) + int((rate[2] or "").ljust(2, "0"))


def format_tax_rate(tax: int) -> str:
    """Format a tax rate as a percentage with two decimals."""
    return f"{tax // 100}.{tax % 100:02}"
