"""Reads the country, the state and the postcodes in a row of a tax rate file."""

import re
from string import ascii_uppercase, digits
from typing import Final

from cartnet.base.errors import ApiError
from cartnet.importer.rows.text import quoted
from cartnet.shop.addresses.countries import (
    address_form,
    country_codes,
    find_iso_region,
    is_postcode,
    normalise_place,
)
from cartnet.shop.api.field_types import Label, is_valid
from cartnet.shop.tax_table.calls import PostcodePattern
from cartnet.shop.tax_table.lookup import ZIP_DIGITS
from cartnet.shop.tax_table.rules import TAX_TABLE_ROWS_MAX

ZIP: Final = re.compile(r"([0-9]{3,5})([- ]?[0-9]{4})?")
_RANGE: Final = re.compile(r"([0-9]{1,12})\.\.\.([0-9]{1,12})")

_BRITISH_COUNTRIES: Final = ("GB", "GG", "IM", "JE")
_BRITISH_PART: Final = re.compile(r"[A-Z]{1,2}(?:(\d[\dA-Z]?)( +\d)?)?")
_BRITISH_UNIT_LETTERS: Final = "ABDEFGHJLNOPQRSTUWXYZ"
_LETTERED_DISTRICTS: Final = ("EC1", "EC2", "EC3", "EC4", "SW1", "W1", "WC1", "WC2")
"""The London districts whose postcodes all go on with a letter, as in SW1A 1AA."""

_STATE_CODES: Final = {
    "CN": "CN1:53 CN2:11 CN3:12 CN4:13 CN5:14 CN6:15 CN7:21 CN8:22 CN9:23 CN10:31"
    " CN11:32 CN12:33 CN13:34 CN14:35 CN15:36 CN16:37 CN17:41 CN18:42 CN19:43 CN20:44"
    " CN21:45 CN22:46 CN23:50 CN24:51 CN25:52 CN26:61 CN27:62 CN28:63 CN29:64 CN30:92"
    " CN31:54 CN32:65",
    "IN": "CG:CT DD:DH DN:DH OD:OR TS:TG UK:UT",
    "MX": "AG:AGU BC:BCN BS:BCS CH:CHH CL:COL CM:CAM CO:COA CS:CHP DF:CMX DG:DUR GR:GRO"
    " GT:GUA HG:HID JA:JAL MI:MIC MO:MOR MX:MEX NA:NAY NL:NLE OA:OAX PU:PUE QR:ROO"
    " QT:QUE SI:SIN SL:SLP SO:SON TB:TAB TL:TLA TM:TAM VE:VER YU:YUC ZA:ZAC",
    "MY": "JHR:01 KDH:02 KTN:03 MLK:04 NSN:05 PHG:06 PNG:07 PRK:08 PLS:09 SGR:10 TRG:11"
    " SBH:12 SWK:13 KUL:14 LBN:15 PJY:16",
}
"""WooCommerce's own codes for states, each with the address library's ISO code."""


class BadCell(Exception):
    """A row cannot be used, for the reason in the message."""


def parse_area(country: str, region: str) -> tuple[str, str | None]:
    """Return the codes that addresses have for a country and a state."""
    if not country:
        raise BadCell("The country is missing. Enter its code, such as US.")
    if not is_valid(region, Label):
        raise BadCell("The state is too long. Enter its code, such as NY.")
    try:
        return normalise_place(country, region, "The ")
    except ApiError as error:
        country = country.upper()
        if country in country_codes() and (found := _find_state(country, region)):
            return country, found
        raise BadCell(f"{error.message}.") from None


def _find_state(country: str, text: str) -> str | None:
    """Return the state that WooCommerce means by a code such as KA, JP13 or TH-10."""
    own = dict(pair.split(":") for pair in _STATE_CODES.get(country, "").split())
    code = text.upper()
    return find_iso_region(country, own.get(code, code)) or find_iso_region(
        country, code.removeprefix(country).removeprefix("-")
    )


def parse_postcodes(country: str, written: list[str]) -> list[str]:
    """Return the postcodes and prefixes of a row, with its ranges expanded."""
    postcodes: list[str] = []
    ranges: list[tuple[range, int, str]] = []
    room = TAX_TABLE_ROWS_MAX
    for text in written:
        if (bounds := _RANGE.fullmatch(re.sub("[ -]", "", text))) is None:
            postcodes += _british_prefixes(country, text) or [_parse(country, text)]
            continue
        first, last = (_parse(country, each) for each in bounds.groups())
        start = first.removesuffix("*")
        numbers = range(int(start), int(last.removesuffix("*")) + 1)
        if not 0 < len(numbers) <= room:
            raise BadCell(
                f"The range {quoted(text)} must ascend, and have at most"
                f" {TAX_TABLE_ROWS_MAX} postcodes."
            )
        room -= len(numbers)
        ranges.append((numbers, len(start), first[len(start) :]))
    for numbers, width, star in ranges:
        postcodes += [f"{number:0{width}}{star}" for number in numbers]
    return postcodes


def _parse(country: str, text: str) -> str:
    """Return a postcode or a prefix, with the zeros that a spreadsheet has dropped."""
    code = re.sub(r"[ -]|\.0$", "", text).upper()
    example = address_form(country).postcode_example or "AB1"
    is_usable = is_valid(code, PostcodePattern)
    if not code.endswith("*") and country == "US":
        if found := ZIP.fullmatch(text.removesuffix(".0")):
            return found[1].zfill(ZIP_DIGITS)
        is_usable = False
    elif not code.endswith("*") and example.isdigit():
        # A few countries have postcodes of several lengths.
        is_usable &= code.isdigit() and -1 <= len(code) - len(example) <= 3
    if not is_usable:
        raise BadCell(
            f"{quoted(text)} is not a postcode of {country}. Separate postcodes with"
            " semicolons, end a prefix with *, and write a range as 43001...43005."
        )
    if code.endswith("*") or is_postcode(country, code):
        return code
    if _is_first_part(country, code, example):
        return f"{code}*"
    return f"0{code}" if is_postcode(country, f"0{code}") else code


def _is_first_part(country: str, code: str, example: str) -> bool:
    """Return whether a code starts a postcode, as V6B does in Canada.

    A number must end where the postcode has its separator. Any other number may be a
    whole postcode that has lost its zeros.
    """
    parts = re.split("[ -]", example)
    if code.isdigit() and len(code) != len(parts[0]):
        return False
    return is_postcode(country, code + "".join(parts)[len(code) :])


def _british_prefixes(country: str, text: str) -> list[str]:
    """Return the prefixes of an area, district or sector such as BT, BT1 or BT1 5.

    The table has no spaces, so ``BT1*`` would also cover BT10, and ``BT10*`` would
    cover BT1 0AA. Each prefix must go on until it is unambiguous.
    """
    found = _BRITISH_PART.fullmatch(text.upper())
    if country not in _BRITISH_COUNTRIES or found is None:
        return []
    code, district, sector = found[0].replace(" ", ""), found[1], found[2]
    if not is_postcode(
        country, code + ("AA" if sector else "1AA" if district else "11AA")
    ):
        return []
    if code in _LETTERED_DISTRICTS:
        return [f"{code}{letter}*" for letter in ascii_uppercase]
    starts = [code] if sector else [code + digit for digit in digits]
    if district and len(district) == 1:
        starts = [start + each for start in starts for each in _BRITISH_UNIT_LETTERS]
    return [f"{start}*" for start in starts]
