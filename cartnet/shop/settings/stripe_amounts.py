"""Converts amounts between the shop's minor units and Stripe's.

The figures are those of https://docs.stripe.com/currencies.
"""

from typing import Final

from cartnet.base.currencies import Currency

_API_DECIMALS: Final = {
    **dict.fromkeys(("BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA"), 0),
    **dict.fromkeys(("PYG", "RWF", "VND", "VUV", "XAF", "XOF", "XPF"), 0),
    **dict.fromkeys(("BHD", "JOD", "KWD", "OMR", "TND"), 3),
}
"""The currencies whose amounts do not have two decimals in Stripe's API."""

_MINIMUM_HUNDREDTHS: Final = {
    **dict.fromkeys(("AUD", "BRL", "CAD", "CHF", "EUR", "INR", "NZD", "SGD"), 50),
    **dict.fromkeys(("AED", "MYR", "PLN", "RON"), 200),
    **dict.fromkeys(("NOK", "SEK"), 300),
    **dict.fromkeys(("MXN", "THB"), 1000),
    **dict.fromkeys(("JPY", "KRW"), 5000),
    "CZK": 1500,
    "DKK": 250,
    "GBP": 30,
    "HKD": 400,
    "HUF": 17500,
    "USD": 50,
}


def is_supported(currency: Currency) -> bool:
    """Return whether Stripe can charge every amount in a currency without rounding.

    Stripe never charges a third decimal, or a fraction of an Icelandic krona. Ugandan
    shillings are not supported: Stripe documents them both with and without decimals,
    and a wrong guess would charge a hundred times too much. Only Stripe knows whether
    an account may use a currency.
    """
    if currency.code in (None, "UGX"):
        return False
    if currency.code == "ISK":
        return currency.decimals == 0
    return currency.decimals <= min(2, _api_decimals(currency))


def minimum(currency: Currency) -> int | None:
    """Return Stripe's smallest charge in the shop's minor units, if it is known."""
    hundredths = _MINIMUM_HUNDREDTHS.get(currency.code or "")
    return None if hundredths is None else -_shift(-hundredths, currency.decimals - 2)


def to_stripe(amount: int, currency: Currency) -> int:
    """Convert an amount of a supported currency to Stripe's minor units."""
    return _shift(amount, _api_decimals(currency) - currency.decimals)


def from_stripe(amount: int, currency: Currency) -> int:
    """Convert one of Stripe's amounts to the shop's minor units, rounding down."""
    return _shift(amount, currency.decimals - _api_decimals(currency))


def _api_decimals(currency: Currency) -> int:
    return _API_DECIMALS.get(currency.code or "", 2)


def _shift(amount: int, places: int) -> int:
    """Multiply by ten to the power of ``places``, rounding down."""
    factor: int = 10 ** abs(places)
    return amount * factor if places >= 0 else amount // factor
