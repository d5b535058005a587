"""Merges changes into the settings, and validates the result as a whole.

Validation depends on the host's time zones, address data and Stripe keys, so it runs on
the leader and never in a state machine.
"""

from collections.abc import Hashable, Iterable, Mapping
from itertools import product
from typing import Any, Final, NoReturn

import msgspec
from babel import Locale, UnknownLocaleError
from msgspec.structs import replace

from cartnet.base import timezones
from cartnet.base.arithmetic import normalise_percent
from cartnet.base.currencies import Currency, iso_decimals
from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.folded_text import fold_option
from cartnet.base.spellings import MERGED_SPELLINGS_MAX
from cartnet.shop.addresses.countries import (
    address_form,
    country_codes,
    normalise_place,
)
from cartnet.shop.settings import seller_fields, stripe_amounts, upgrade
from cartnet.shop.settings.entries import (
    OTHER_COUNTRIES,
    STANDARD_CLASS,
    PaymentMethod,
    ShippingMethod,
    Swatch,
    TaxRate,
)
from cartnet.shop.settings.model import (
    NO_TAX,
    TAX_LIKE_GOODS,
    Settings,
    depends_on_region,
)
from cartnet.shop.settings.option_aliases import resolve_aliases

BANK_TRANSFER_DAYS_DEFAULT: Final = 14
"""The default time allowed for paying by bank transfer."""

_DELIVERY_LISTS: Final = (
    "countries",
    "regions",
    "excluded_regions",
    "only_classes",
    "required_classes",
    "excluded_classes",
    "surcharges",
)
"""The fields of a shipping method that do not apply to a pickup."""


def apply_changes(
    current: Settings, changes: Mapping[str, Any], *, has_stripe: bool
) -> Settings:
    """Apply ``changes``, and return all settings, validated and normalised.

    :param changes: The given settings as JSON values. Each has the right type.
    :param has_stripe: Whether Stripe's keys are configured.
    :raises ApiError: ``bad_request`` if a setting is invalid. The error's detail
        ``field`` names that setting.
    """
    settings = _merge(current, changes)
    _check_timezone(settings.timezone)
    _check_language(settings.language)
    _check_pages(settings)
    _reject_duplicates("ask.{}", settings.ask, "is listed twice")
    names = map(fold_option, settings.filter_options)
    _reject_duplicates("filter_options.{}", names, "is listed twice")
    _check_aliases(settings)
    brands = [(each.brand or "").casefold() for each in settings.manufacturers]
    _reject_duplicates("manufacturers.{}.brand", brands, "already has a manufacturer")
    settings = replace(
        settings,
        swatches=_swatches(settings),
        accent=settings.accent and settings.accent.lower(),
        tax=settings.tax and _flat_rate(settings.tax),
        tax_rates=_tax_rates(settings),
        shipping_methods=_shipping_methods(settings),
        payment_methods=_payment_methods(settings, current, has_stripe),
    )
    _check_shipping_tax(settings)
    # A client that does not know these fields can still change the printed texts.
    if changes.keys() & seller_fields.ADDRESS_FIELDS:
        _check_address_fields(settings)
    if "iban" in changes:
        settings = replace(settings, iban=_iban(settings))
    if "account_holder" in changes:
        _check_account_holder(settings)
    return _with_home(settings)


def reject_mail_features(current: Settings, changes: Mapping[str, Any]) -> None:
    """Refuse to turn on a feature that sends mail, in a shop without a mail server."""
    for name, reason in (
        ("withdrawal", "Withdrawals must be acknowledged by email"),
        ("mail_invoices", "This setting sends invoices by email"),
    ):
        if changes.get(name) and not getattr(current, name):
            raise ApiError(
                "bad_request",
                f"{reason}, which needs a [mail] section in cartnet.ini. Ask whoever"
                " runs your server to add one, and to restart cartnet.",
                {"field": name},
            )


def _merge(current: Settings, changes: Mapping[str, Any]) -> Settings:
    defaults = msgspec.to_builtins(Settings())
    merged = msgspec.to_builtins(current)
    for name, value in changes.items():
        stripped = _strip(value, name)
        merged[name] = defaults[name] if stripped is None else stripped
    follows_currency = "decimals" in changes or merged["currency"] != current.currency
    if follows_currency and changes.get("decimals") is None:
        merged["decimals"] = iso_decimals(merged["currency"])
    for rate in merged["tax_rates"]:
        rate.setdefault("class", STANDARD_CLASS)
    # A client that does not know a method's newer fields must not remove them.
    for setting, fields in upgrade.NEWER_METHOD_FIELDS.items():
        old_methods = {method.id: method for method in getattr(current, setting)}
        for method, name in product(merged[setting], fields):
            if name not in method and method["id"] in old_methods:
                method[name] = getattr(old_methods[method["id"]], name)
            if method.get(name) is None:
                method.pop(name, None)
    return msgspec.convert(merged, Settings)


def _strip(value: Any, field: str) -> Any:
    """Strip the white space around all text in a value. Blank text becomes None."""
    if isinstance(value, dict):
        return {name: _strip(each, f"{field}.{name}") for name, each in value.items()}
    if isinstance(value, list | tuple):
        return [_strip(each, f"{field}.{at}") for at, each in enumerate(value)]
    if not isinstance(value, str):
        return value
    if not value.strip() and field.endswith("name"):
        _reject(field, "must not be blank")
    return value.strip() or None


def _check_timezone(name: str) -> None:
    if timezones.standard_name(name) != name or not timezones.is_installed(name):
        _reject(
            "timezone",
            f"must be a time zone, such as Europe/Berlin, not {quote_value(name)}",
        )


def _check_language(tag: str) -> None:
    try:
        Locale.parse(tag, sep="-")
    except UnknownLocaleError, ValueError:
        _reject(
            "language",
            f"must be a known language, such as de or de-CH, not {quote_value(tag)}",
        )


def _check_pages(settings: Settings) -> None:
    names = [page.name for page in settings.pages]
    _reject_duplicates("pages.{}.name", names, "is the name of another page")
    if settings.accept is not None and settings.accept not in names:
        _reject(
            "accept",
            f"must be the name of one of the pages, not {quote_value(settings.accept)}",
        )


def _swatches(settings: Settings) -> tuple[Swatch, ...]:
    swatches = settings.swatches
    values = [fold_option(each.value) for each in swatches]
    _reject_duplicates("swatches.{}.value", values, "already has a colour")
    return tuple(replace(each, colour=each.colour.lower()) for each in swatches)


def _check_aliases(settings: Settings) -> None:
    aliases = settings.option_aliases
    keys = [(fold_option(a.option or ""), fold_option(a.spelling)) for a in aliases]
    problem = "is already merged. Remove one of the two merges."
    _reject_duplicates("option_aliases.{}.spelling", keys, problem)
    # Go backwards, so that the error about too many spellings names the last merge.
    for at, alias in reversed(list(enumerate(aliases))):
        for name in ("spelling", "shown_as"):
            if alias.option is None and ":" in getattr(alias, name):
                problem = "must have no colon. To merge two values, name their option."
                _reject(f"option_aliases.{at}.{name}", problem)
        field = f"option_aliases.{at}.shown_as"
        if fold_option(alias.spelling) == fold_option(alias.shown_as):
            _reject(field, "must be another spelling. Filters ignore case and accents.")
        if len(resolve_aliases(aliases).group(alias)) > MERGED_SPELLINGS_MAX:
            _reject(
                field,
                f"would have more than {MERGED_SPELLINGS_MAX} spellings. Remove a"
                " merge, and rename that option or value in its products instead.",
            )


def _with_home(settings: Settings) -> Settings:
    """Normalise the shop's own country and region."""
    if settings.country is None:
        if settings.region is not None:
            _reject("country", "is missing: a region needs its country")
        return settings
    country, region = normalise_place(settings.country, settings.region, "")
    has_pickup = any(method.pickup for method in settings.shipping_methods)
    if region is None and has_pickup and depends_on_region(settings, country):
        _reject("region", "is missing: it decides the tax on orders that are picked up")
    return replace(settings, country=country, region=region)


def _check_address_fields(settings: Settings) -> None:
    parts = {name: getattr(settings, name) for name in seller_fields.ADDRESS_FIELDS}
    for name, part in parts.items():
        if part and not seller_fields.is_in_address(part, settings.address):
            _reject(name, "must be written exactly as in the business address")
        if not part and name != "postcode" and any(parts.values()):
            _reject(name, "is missing: an address needs a street and a city")


def _iban(settings: Settings) -> str | None:
    if settings.iban is None:
        return None
    iban = seller_fields.compact_iban(settings.iban)
    if not seller_fields.is_valid_iban(iban):
        _reject("iban", "is not a valid IBAN. Check it for a typing error")
    for method in settings.payment_methods:
        is_shown = seller_fields.is_in_bank_details(iban, method.instructions)
        if method.id == "bank_transfer" and not is_shown:
            _reject("iban", "must also be in the bank details. Correct one of the two")
    return iban


def _check_account_holder(settings: Settings) -> None:
    for method in settings.payment_methods:
        is_shown = (settings.account_holder or "") in (method.instructions or "")
        if method.id == "bank_transfer" and not is_shown:
            _reject("account_holder", "must also be in the bank details. Add it there")


# --- Tax -----------------------------------------------------------------------------


def _flat_rate(rate: str) -> str:
    """Format a tax rate with at least two decimals, as ``get_shop`` has always done."""
    whole, _, decimals = normalise_percent(rate).partition(".")
    return f"{whole}.{decimals:0<2}"


def _tax_rates(settings: Settings) -> tuple[TaxRate, ...]:
    rates = [
        _tax_rate(rate, f"tax_rates.{at}.")
        for at, rate in enumerate(settings.tax_rates)
    ]
    _reject_duplicates(
        "tax_rates.{}.class",
        [(rate.country, rate.region, rate.tax_class) for rate in rates],
        "already has a rate in this place",
    )
    places = {(r.country, r.region) for r in rates if r.tax_class == STANDARD_CLASS}
    for at, rate in enumerate(rates):
        if (rate.country, rate.region) not in places:
            _reject(
                f"tax_rates.{at}.class",
                f"needs a {STANDARD_CLASS} rate in the same place, for all other goods",
            )
    return tuple(rates)


def _tax_rate(rate: TaxRate, prefix: str) -> TaxRate:
    country, region = normalise_place(rate.country, rate.region, prefix)
    if rate.region is not None and not address_form(country).regions:
        _reject(
            f"{prefix}region",
            f"must be empty: customers in {country} do not choose a region from a list",
        )
    if rate.tax_class in (TAX_LIKE_GOODS, NO_TAX):
        _reject(
            f"{prefix}class",
            f"must not be {rate.tax_class}, which has a special meaning for the tax on"
            " shipping",
        )
    return replace(
        rate, country=country, region=region, rate=normalise_percent(rate.rate)
    )


def _check_shipping_tax(settings: Settings) -> None:
    classes = {STANDARD_CLASS, *[rate.tax_class for rate in settings.tax_rates]}
    if settings.shipping_tax not in {TAX_LIKE_GOODS, NO_TAX, *classes}:
        _reject(
            "shipping_tax",
            f"must be {TAX_LIKE_GOODS}, {NO_TAX} or a class that has a tax rate, not"
            f" {quote_value(settings.shipping_tax)}",
        )


# --- Shipping and payment ------------------------------------------------------------


def _shipping_methods(settings: Settings) -> tuple[ShippingMethod, ...]:
    methods = settings.shipping_methods
    ids = [method.id for method in methods]
    _reject_duplicates("shipping_methods.{}.id", ids, "is the id of another method")
    return tuple(
        _shipping_method(each, f"shipping_methods.{at}.")
        for at, each in enumerate(methods)
    )


def _shipping_method(method: ShippingMethod, prefix: str) -> ShippingMethod:
    _check_days(method, prefix)
    if method.pickup:
        return replace(method, **dict.fromkeys(_DELIVERY_LISTS, ()))
    _check_classes(method, prefix)
    return replace(
        method,
        only_classes=tuple(dict.fromkeys(method.only_classes)),
        required_classes=tuple(dict.fromkeys(method.required_classes)),
        excluded_classes=tuple(dict.fromkeys(method.excluded_classes)),
        countries=_destinations(method, f"{prefix}countries"),
        regions=_regions(method.regions, f"{prefix}regions"),
        excluded_regions=_regions(method.excluded_regions, f"{prefix}excluded_regions"),
    )


def _check_days(method: ShippingMethod, prefix: str) -> None:
    fewest, most = method.min_days, method.max_days
    if (fewest is None) != (most is None):
        name = "min_days" if fewest is None else "max_days"
        _reject(prefix + name, "is missing. Give both numbers of days, or neither.")
    if (fewest or 0) > (most or 0):
        _reject(f"{prefix}max_days", f"must be at least {fewest}, the shortest time")


def _check_classes(method: ShippingMethod, prefix: str) -> None:
    for name in method.excluded_classes:
        if name in method.only_classes or name in method.required_classes:
            _reject(
                f"{prefix}excluded_classes",
                f"contains {quote_value(name)}, which this method is also meant for."
                " Remove the class from one of the two lists.",
            )
    _reject_duplicates(
        prefix + "surcharges.{}.class",
        [(each.shipping_class, each.per_unit) for each in method.surcharges],
        "already has a surcharge of this kind. Remove one of the two.",
    )


def _regions(names: Iterable[str], field: str) -> tuple[str, ...]:
    """Return the codes of regions, such as ``US-HI`` for ``us-Hawaii``."""
    codes = []
    for name in names:
        try:
            country, region = normalise_place(name[:2], name[3:])
        except ApiError:
            region = None
        if region is None or not address_form(country).regions:
            _reject(
                field,
                f"contains {quote_value(name)}, which is not a region that customers"
                " can choose, such as US-HI",
            )
        codes.append(f"{country}-{region}")
    return tuple(dict.fromkeys(codes))


def _destinations(method: ShippingMethod, field: str) -> tuple[str, ...]:
    if not method.countries:
        _reject(field, "is empty: a delivery needs at least one country")
    codes = tuple(dict.fromkeys(country.upper() for country in method.countries))
    for code in codes:
        if code != OTHER_COUNTRIES and code not in country_codes():
            _reject(field, f"contains {code}, which is not a country code")
    return codes


def _payment_methods(
    settings: Settings, previous: Settings, has_stripe: bool
) -> tuple[PaymentMethod, ...]:
    methods = settings.payment_methods
    ids = [method.id for method in methods]
    _reject_duplicates("payment_methods.{}.id", ids, "is listed twice")
    checked = list(methods)
    for at, method in enumerate(methods):
        prefix = f"payment_methods.{at}."
        _check_limit(method, settings, previous, f"{prefix}shipping_methods")
        if method.id == "bank_transfer":
            checked[at] = replace(
                method, days=method.days or BANK_TRANSFER_DAYS_DEFAULT
            )
        elif method.days is not None:
            _reject(f"{prefix}days", "applies only to bank_transfer")
        elif method.id == "stripe":
            currency = Currency(settings.currency, settings.decimals)
            # If card payments were already on, do not require Stripe's keys. Otherwise,
            # removing the keys would block every other change to the settings.
            _check_stripe(currency, has_stripe or previous.takes_cards, f"{prefix}id")
            minimum = _stripe_minimum(method, currency, previous, f"{prefix}minimum")
            checked[at] = replace(method, minimum=minimum)
    return tuple(checked)


def _check_limit(
    method: PaymentMethod, settings: Settings, previous: Settings, field: str
) -> None:
    """Refuse a limit that names a missing shipping method.

    Dropping the name instead could empty the list, and so allow every shipping method.
    """
    existing = {each.id for each in settings.shipping_methods}
    names = {each.id: each.name for each in previous.shipping_methods}
    for missing in (each for each in method.shipping_methods if each not in existing):
        raise ApiError(
            "bad_request",
            "A payment method is limited to the shipping method"
            f" {quote_value(names.get(missing, missing))}, which would not"
            " exist. Change that limit, or keep the shipping method.",
            {"field": field},
        )


def _check_stripe(currency: Currency, is_allowed: bool, field: str) -> None:
    if not is_allowed:
        raise ApiError(
            "bad_request",
            "Card payments need a [stripe] section in cartnet.ini. Add one with your"
            " keys, and restart cartnet.",
            {"field": field},
        )
    if currency.code is None:
        raise ApiError(
            "bad_request",
            "Choose a currency. Card payments need one.",
            {"field": "currency"},
        )
    if not stripe_amounts.is_supported(currency):
        raise ApiError(
            "bad_request",
            f"Stripe cannot charge {currency.code} with {currency.decimals} decimals."
            " Choose another currency, or turn card payments off.",
            {"field": field},
        )


def _stripe_minimum(
    method: PaymentMethod, currency: Currency, previous: Settings, field: str
) -> int | None:
    """Return the smallest total that can be paid through Stripe.

    This is the minimum that the owner has set, or else Stripe's own minimum for the
    shop's currency.
    """
    lowest = stripe_amounts.minimum(currency)
    previous_lowest = stripe_amounts.minimum(
        Currency(previous.currency, previous.decimals)
    )
    if method.minimum is None or (
        method.minimum == previous_lowest and method in previous.payment_methods
    ):
        return lowest
    if lowest is not None and method.minimum < lowest:
        _reject(
            field, f"must be at least {currency.format(lowest)}, which Stripe requires"
        )
    return method.minimum


# --- Errors --------------------------------------------------------------------------


def _reject_duplicates(field: str, keys: Iterable[Hashable], problem: str) -> None:
    """Reject the first repeated key. Its position replaces ``{}`` in ``field``."""
    seen = set()
    for at, key in enumerate(keys):
        if key in seen:
            _reject(field.format(at), problem)
        seen.add(key)


def _reject(field: str, problem: str) -> NoReturn:
    raise ApiError("bad_request", f"{field} {problem}", {"field": field})
