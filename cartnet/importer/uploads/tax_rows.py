"""Reads the rows of a tax rate file in WooCommerce's or Avalara's layout."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from cartnet.base.arithmetic import normalise_percent
from cartnet.base.errors import ApiError
from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.column_names import normalise_title
from cartnet.importer.rows.text import (
    clean_cell,
    one_line,
    quoted,
    shorten,
)
from cartnet.shop.addresses.countries import address_form, normalise_place
from cartnet.shop.api.field_types import Label, is_valid
from cartnet.shop.settings.field_types import TaxClass
from cartnet.shop.settings.model import STANDARD_CLASS
from cartnet.shop.tax_table.calls import PostcodePattern, PostcodeRateArgs
from cartnet.shop.tax_table.lookup import ZIP_DIGITS
from cartnet.shop.tax_table.rules import TAX_TABLE_ROWS_MAX

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from cartnet.importer.rows.sheets import Row

_WOOCOMMERCE: Final = {
    "country": "countrycode country",
    "region": "statecode state",
    "postcode": "postcodezip zippostcode postcode zip zipcode",
    "city": "city",
    "percent": "rate",
    "name": "taxname",
    "priority": "priority",
    "compound": "compound",
    "shipping": "shipping",
    "class": "taxclass",
}
"""WooCommerce's columns in its own order, with the letters of their possible titles."""

_AVALARA: Final = {
    "name": "taxregionname",
    "fraction": "estimatedcombinedrate combinedrate",
}
_COLUMNS: Final = {
    title: column
    for column, titles in [*_WOOCOMMERCE.items(), *_AVALARA.items()]
    for title in titles.split()
}
_REQUIRED: Final = (
    {"country", "region", "postcode", "percent"},
    {"region", "postcode", "fraction"},
)

_NUMBER: Final = re.compile(r"([0-9]{1,3}|[0-9]{0,3}\.[0-9]{1,20})(E[-+]?0?[0-9])?")
_RANGE: Final = re.compile(r"([0-9]{1,12})\.\.\.([0-9]{1,12})")
_ZIP: Final = re.compile(r"([0-9]{3,5})([- ]?[0-9]{4})?")
_PLAUSIBLE_PERCENT_MIN: Final = Decimal("0.3")
_FLOAT_ERROR_MAX: Final = Decimal("0.000001")


class RateRow(NamedTuple):
    """A valid row. Its postcodes are in ``postcodes``, and not in ``rate``."""

    row: int
    rate: PostcodeRateArgs
    postcodes: list[str]
    priority: int


class TaxRowError(msgspec.Struct, frozen=True):
    """The reason why a row of a tax rate file cannot be used."""

    row: int
    reason: str


class _BadCell(Exception):
    """A row cannot be used, for the reason in the message."""


def column_of(title: str) -> str:
    """Return the column that a title names, or an empty string."""
    return _COLUMNS.get(re.sub(r"[\W_]", "", title.lower()), "")


def read_rates(rows: Iterable[tuple[int, Row]]) -> Iterator[RateRow | TaxRowError]:
    """Parse a sheet. It may have several rows of titles, as concatenated files do."""
    columns: list[str] = []
    for number, row in rows:
        cells = [clean_cell(cell) for cell in row]
        filled = [cell for cell in cells if cell]
        has_number = any(cell[0].isdigit() for cell in filled)
        if not has_number and (titled := _find_columns(cells)):
            columns = titled
            if any(columns.count(each) > 1 for each in set(columns) - {""}):
                yield TaxRowError(number, "Two titles mean the same. Remove one.")
        elif columns and filled:
            try:
                yield _parse_row(number, _by_column(columns, cells))
            except _BadCell as problem:
                yield TaxRowError(number, str(problem))
        elif has_number and re.fullmatch("[A-Z]{2}", filled[0]):
            yield TaxRowError(number, "Put WooCommerce's or Avalara's titles first.")


def _find_columns(cells: list[str]) -> list[str]:
    """Return the column of each cell, or nothing if this is not a row of titles."""
    width = max((at for at, cell in enumerate(cells, 1) if cell), default=0)
    columns = [column_of(cell) for cell in cells[:width]]
    # WooCommerce translates its titles, but keeps their order.
    if width == len(_WOOCOMMERCE) and all(cells[:width]) and "%" in cells[4]:
        usual = list(_WOOCOMMERCE)
        if all(found in ("", usual[at]) for at, found in enumerate(columns)):
            return usual
    return columns if any(each.issubset(columns) for each in _REQUIRED) else []


def _by_column(columns: list[str], cells: list[str]) -> dict[str, str]:
    """Return a row's cells by column. A missing cell and ``*`` count as empty."""
    found = dict.fromkeys([*_WOOCOMMERCE, *columns], "")
    found |= {c: cell for c, cell in zip(columns, cells, strict=False) if cell != "*"}
    # The last cell is usually empty. So people leave it out, and a stray separator only
    # shows by moving the digit of Shipping there.
    extra = cells[len(columns) :]
    is_shifted = any(extra) or (extra and found["class"].isdigit())
    if is_shifted or len(cells) < len(columns) - 1:
        raise _BadCell(
            f"The row must have {len(columns)} cells, not {len(cells)}."
            " Complete or remove it, and put quotes around cells that have commas."
        )
    return found if "country" in columns else found | {"country": "US"}


def _parse_row(number: int, cells: Mapping[str, str]) -> RateRow:
    written = [each.strip() for each in cells["postcode"].split(";") if each.strip()]
    country, region = _parse_area(cells["country"], cells["region"])
    postcodes = _expand(country, written or ["*"])
    if "*" in postcodes and (cells["city"] or "fraction" in cells):
        raise _BadCell("Rates are not found by city. Add the place's postcodes.")
    if "*" in postcodes and cells["region"] and not region:
        raise _BadCell(f"Addresses in {country} have no state. Add its postcodes.")
    taxes_shipping = yes_or_no(cells["shipping"] or "1")
    if taxes_shipping is None:
        raise _BadCell(f"Shipping must be 0 or 1, not {quoted(cells['shipping'])}.")
    priority = re.fullmatch(r"([0-9]{1,9})([.,]0+)?", cells["priority"] or "1")
    if priority is None:
        raise _BadCell(f"Priority must be a number, not {quoted(cells['priority'])}.")
    rate = PostcodeRateArgs(
        country,
        _parse_rate(cells.get("fraction", cells["percent"]), "fraction" in cells),
        region=region,
        tax_class=_parse_class(cells["class"]),
        taxes_shipping=taxes_shipping,
        name=_without_postcodes(cells["city"] or cells["name"], written),
    )
    return RateRow(number, rate, postcodes, int(priority[1]))


def _parse_area(country: str, region: str) -> tuple[str, str | None]:
    if not country:
        raise _BadCell("The country is missing. Enter its code, such as US.")
    if not is_valid(region, Label):
        raise _BadCell("The state is too long. Enter its code, such as OH.")
    try:
        return normalise_place(country, region, "The ")
    except ApiError as error:
        raise _BadCell(f"{error.message}.") from None


def _parse_rate(cell: str, is_fraction: bool) -> str:
    """Return a percentage. A cell with a per cent sign is never a fraction."""
    text = cell.removesuffix("%").strip().replace(",", ".").upper()
    has_sign = cell.endswith("%")
    if _NUMBER.fullmatch(text):
        exact = Decimal(text) * (100 if is_fraction and not has_sign else 1)
        percent = round(exact, 4)
        # A workbook stores a cell that shows 7.25% as 0.0725.
        if 0 < exact < _PLAUSIBLE_PERCENT_MIN and not (is_fraction or has_sign):
            raise _BadCell(
                f"The rate {cell} looks like a fraction. Write"
                f" {(exact * 100).normalize():f} as a plain number, or {cell}% as text."
            )
        if percent < 100 and abs(exact - percent) < _FLOAT_ERROR_MAX:
            return normalise_percent(str(percent))
    expected = (
        "a fraction with at most 6 decimals, such as 0.0725"
        if is_fraction
        else "a percentage with at most 4 decimals, such as 7.25"
    )
    raise _BadCell(f"The rate must be {expected}, not {quoted(cell)}.")


def _parse_class(cell: str) -> str:
    """Return a class under the name that a catalogue import gives it."""
    name = cell.lower() or STANDARD_CLASS
    if not is_valid(name, TaxClass):
        name = normalise_title(name).replace(" ", "-")
    if not is_valid(name, TaxClass):
        raise _BadCell(f"The tax class {quoted(cell)} needs a short Latin name.")
    return name


def _expand(country: str, written: list[str]) -> list[str]:
    """Return the postcodes and prefixes of a row, with its ranges expanded."""
    postcodes: list[str] = []
    for text in written:
        if (bounds := _RANGE.fullmatch(re.sub("[ -]", "", text))) is None:
            postcodes.append(_parse_postcode(country, text))
            continue
        first, last = (_parse_postcode(country, each) for each in bounds.groups())
        numbers = range(int(first), int(last) + 1)
        if not 0 < len(numbers) <= TAX_TABLE_ROWS_MAX - len(postcodes):
            raise _BadCell(
                f"The range {quoted(text)} must ascend, and have at most"
                f" {TAX_TABLE_ROWS_MAX} postcodes."
            )
        postcodes += [str(number).zfill(len(first)) for number in numbers]
    return postcodes


def _parse_postcode(country: str, text: str) -> str:
    """Return a postcode or a prefix, with the zeros that a spreadsheet has dropped."""
    code = re.sub(r"[ -]|\.0$", "", text).upper()
    example = address_form(country).postcode_example or "AB1"
    is_usable = is_valid(code, PostcodePattern)
    if not code.endswith("*") and country == "US":
        if found := _ZIP.fullmatch(text.removesuffix(".0")):
            return found[1].zfill(ZIP_DIGITS)
        is_usable = False
    elif not code.endswith("*") and example.isdigit():
        # A few countries have postcodes of several lengths.
        is_usable &= code.isdigit() and -1 <= len(code) - len(example) <= 3
        code = code.zfill(len(example))
    if not is_usable:
        raise _BadCell(
            f"{quoted(text)} is not a postcode of {country}. Separate postcodes with"
            " semicolons, end a prefix with *, and write a range as 43001...43005."
        )
    return code


def _without_postcodes(name: str, written: list[str]) -> str | None:
    """Remove a row's postcodes from its name, which the ledger keeps for ever."""
    name = shorten(name, LABEL_CHARACTERS_MAX)
    for text in written if re.search("[0-9]", name) else ():
        if found := _ZIP.fullmatch(text):
            name = re.sub(rf"(?<!\d)0*{int(found[1])}([- ]?\d{{4}})?(?!\d)", "", name)
        elif is_valid(code := re.sub("[ -]", "", text).upper(), PostcodePattern):
            name = re.sub("[ -]?".join(map(re.escape, code)), "", name, flags=re.I)
    return one_line(name.replace("()", "")).strip(" ,-") or None
