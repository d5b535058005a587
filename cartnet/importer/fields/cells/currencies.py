"""Recognises the currency that a column title or a price cell names."""

import re
import unicodedata
from typing import Final

CODES: Final = frozenset(
    """
    AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BHD BIF BMD BND BOB BRL BSD
    BTN BWP BYN BZD CAD CDF CHF CLP CNY COP CRC CUP CVE CZK DJF DKK DOP DZD EGP ERN ETB
    EUR FJD FKP GBP GEL GHS GIP GMD GNF GTQ GYD HKD HNL HRK HTG HUF IDR ILS INR IQD IRR
    ISK JMD JOD JPY KES KGS KHR KMF KPW KRW KWD KYD KZT LAK LBP LKR LRD LSL LYD MAD MDL
    MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MYR MZN NAD NGN NIO NOK NPR NZD OMR PAB PEN
    PGK PHP PKR PLN PYG QAR RON RSD RUB RWF SAR SBD SCR SDG SEK SGD SHP SLE SOS SRD SSP
    STN SVC SYP SZL THB TJS TMT TND TOP TRY TTD TWD TZS UAH UGX USD UYU UZS VES VND VUV
    WST XAF XCD XCG XOF XPF YER ZAR ZMW ZWG
    """.split()
)
"""The ISO 4217 codes of national currencies."""

_ALSO_WORDS: Final = frozenset("ALL BOB CUP GEL MAD MOP PEN RUB TOP TRY".split())
"""Codes that are also ordinary words, as in "Price (per cup)".

They count only when written in capitals within otherwise mixed-case text.
"""

_SYMBOLS: Final = {
    "€": "EUR",
    "EURO": "EUR",
    "£": "GBP EGP FKP GIP LBP SDG SHP SSP SYP",
    "¥": "JPY CNY",
    "₹": "INR",
    "₽": "RUB",
    "₴": "UAH",
    "ГРН": "UAH",
    "РУБ": "RUB BYN",
    "₩": "KRW KPW",
    "₺": "TRY",
    "ZŁ": "PLN",
    "KČ": "CZK",
    "FCFA": "XAF XOF",
    "CFA": "XAF XOF",
    "$": "USD ARS AUD BBD BMD BND BRL BSD BZD CAD CLP COP CUP CVE DOP FJD GYD HKD JMD"
    " KYD LRD MOP MXN NAD NIO NZD PAB SBD SGD SRD TOP TTD TWD UYU WST XCD",
}
"""Symbols and names, each with the currencies that it can stand for."""

_TOKEN: Final = re.compile(r"[^\W\d_]+|\S")


def currency_in(text: str) -> str | None:
    """Return the currency code in a text, or else its currency symbol."""
    tokens: list[str] = _TOKEN.findall(unicodedata.normalize("NFKC", text))
    has_lower_case = text != text.upper()
    for token in tokens:
        code = token.upper()
        stands_out = token == code and has_lower_case
        if code in CODES and (code not in _ALSO_WORDS or stands_out):
            return code
    return next((each for each in map(str.upper, tokens) if each in _SYMBOLS), None)


def can_mean(label: str | None, currency: str | None) -> bool:
    """Return whether a result of :func:`currency_in` can stand for an ISO code."""
    return label is not None and currency in _SYMBOLS.get(label, label).split()
