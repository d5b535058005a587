"""Translates texts, and formats money, numbers and dates, in the current language.

Babel's extractor finds a message only where it is a string literal passed directly to
``_``, ``ngettext`` or ``pgettext``. Put values in afterwards, by name::

    with use_language(settings.language):
        _("Order %(number)s") % {"number": number}
"""

import html
import re
import unicodedata
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from datetime import date, datetime
from decimal import Decimal
from functools import lru_cache
from typing import Any, Final

from babel import Locale, UnknownLocaleError, dates, numbers

from cartnet.base.currencies import Currency
from cartnet.base.translations import CONTEXT_SEPARATOR, catalogue_for

_language: Final = ContextVar("language", default="en")


@contextmanager
def use_language(tag: str) -> Iterator[None]:
    """Use a language such as ``de-CH`` within a ``with`` block.

    The block may contain ``await``.
    """
    token = _language.set(tag)
    try:
        yield
    finally:
        _language.reset(token)


def current_language() -> str:
    return _language.get()


def current_locale() -> Locale:
    return _locale(_language.get())


@lru_cache(32)
def _locale(tag: str) -> Locale:
    try:
        return Locale.parse(tag, sep="-", resolve_likely_subtags=True)
    except ValueError, UnknownLocaleError:
        # The tag may have been saved under a Babel version that knows other tags.
        return Locale("en")


def _(message: str) -> str:
    """Return the translation of a message."""
    return _translate(message, message)


def pgettext(context: str, message: str) -> str:
    """Return the translation of a message that has several meanings."""
    return _translate(context + CONTEXT_SEPARATOR + message, message)


def ngettext(singular: str, plural: str, count: int) -> str:
    """Return the translated singular or plural form that fits ``count``."""
    return _translate(singular, singular if count == 1 else plural, count)


def _translate(key: str, english: str, count: int = 1) -> str:
    try:
        return catalogue_for(_language.get()).messages[key].form_for(count)
    except LookupError, ZeroDivisionError:
        return english


def install_in_templates(environment: Any) -> None:
    """Give an autoescaping Jinja2 environment ``_``, ``ngettext`` and ``pgettext``.

    Jinja2 does not escape translations, so they are escaped here. To include markup,
    pass it as the value of a placeholder.
    """

    def escaped(translate: Callable[..., str]) -> Callable[..., str]:
        def call(*arguments: object) -> str:
            text = html.escape(translate(*arguments))
            # Jinja2 applies the % operator even to a text without placeholders.
            return text if "%" in str(arguments) else text.replace("%", "%%")

        return call

    environment.add_extension("jinja2.ext.i18n")
    environment.install_gettext_callables(
        gettext=escaped(_),
        ngettext=escaped(ngettext),
        pgettext=escaped(pgettext),
        newstyle=True,
    )


def format_money(amount: int, currency: Currency) -> str:
    """Format an amount in minor units as browsers do: ``€1,234.50``, ``1.234,50 €``."""
    number = Decimal(f"{abs(amount)}e-{currency.decimals}")
    pattern = _money_pattern(_language.get(), currency)
    text = _apply(pattern, number, is_money=currency.code is not None)
    if currency.code is not None:
        symbol = numbers.get_currency_symbol(currency.code, current_locale())
        text = text.replace("¤", symbol)
    return f"\N{MINUS SIGN}{text}" if amount < 0 else text


@lru_cache(32)
def _money_pattern(tag: str, currency: Currency) -> numbers.NumberPattern:
    locale = _locale(tag)
    if currency.code is None:
        text = locale.decimal_formats[None].pattern
    else:
        text = locale.currency_formats["standard"].pattern
        # Babel omits CLDR's space between a digit and a symbol such as "CHF".
        symbol = numbers.get_currency_symbol(currency.code, locale)
        if not unicodedata.category(symbol[-1]).startswith("S"):
            text = re.sub("¤(?=[#0])", "¤\u00a0", text)
        if not unicodedata.category(symbol[0]).startswith("S"):
            text = text.replace("0¤", "0\u00a0¤")
    pattern = numbers.parse_pattern(text)
    pattern.frac_prec = (currency.decimals, currency.decimals)
    return pattern


def format_number(number: int | str) -> str:
    """Format an integer, or a decimal number such as ``"8.875"``."""
    return _apply(current_locale().decimal_formats[None], Decimal(number))


def _apply(
    pattern: numbers.NumberPattern, number: Decimal, *, is_money: bool = False
) -> str:
    """Format a number without rounding it, and put in the locale's separators.

    The separators are inserted here because Babel gets two cases wrong. It drops pairs
    of Swiss apostrophes, and it ignores a locale's special separators for money.
    """
    symbols = current_locale().number_symbols["latn"]
    group, point = symbols["group"], symbols["decimal"]
    if is_money:
        group = symbols.get("currencyGroup", group)
        point = symbols.get("currencyDecimal", point)
    text: str = pattern.apply(
        number, _locale("en"), decimal_quantization=False, group_separator=True
    )
    return text.translate({ord(","): group, ord("."): point})


def format_percent(rate: str) -> str:
    """Format a percentage such as ``"8.1"``."""
    return _("%(rate)s\u00a0%%") % {"rate": format_number(rate)}


def format_date(day: date) -> str:
    """Format a date, as in ``26. Dezember 2026``."""
    return dates.format_date(day, "long", current_locale())


def format_datetime(moment: datetime) -> str:
    """Format a date and a time of day, with the name of the moment's time zone."""
    return _with_time(format_date(moment), moment)


def format_weekday_and_time(moment: datetime) -> str:
    """Format a moment without its year, as in ``Freitag, 5. März, 18:00 MEZ``."""
    skeletons = current_locale().datetime_skeletons
    short = (skeletons.get("MMMMEd") or skeletons["MMMEd"]).pattern
    # Babel does not widen the names of the weekday and the month, as browsers do.
    pattern = re.sub(r"\bMMM\b", "MMMM", re.sub("E+", "EEEE", short))
    return _with_time(dates.format_date(moment, pattern, current_locale()), moment)


def _with_time(day: str, moment: datetime) -> str:
    time = dates.format_time(moment, "short", locale=current_locale())
    return f"{day}, {time} {_zone_abbreviation(moment)}".rstrip()


def _zone_abbreviation(moment: datetime) -> str:
    """Abbreviate a time zone in the current language (``MEZ``), or else in English."""
    english, locale = moment.tzname() or "", current_locale()
    # Babel can confuse Ireland's summer and winter time, which are IST and GMT.
    if locale.language == "en" or english in ("", "UTC", "GMT", "IST"):
        return english
    name = dates.get_timezone_name(moment, "short", locale=locale)
    return name if name.isalpha() and name.isupper() else english
