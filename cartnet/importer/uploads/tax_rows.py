"""Reads the rows of a tax rate file from WooCommerce, Avalara or Magento.

For the manual:

The file can be a CSV file or a workbook, from WooCommerce, Avalara or Magento. A file
with all ten of WooCommerce's columns, in the order below, may have any titles.
Avalara's files look like this::

    State,ZipCode,TaxRegionName,EstimatedCombinedRate
    NY,12207,ALBANY COUNTY,0.080000

:column Country code: A code such as ``US``. Avalara's files need none, because they are
    for the US. Other rows without a country are left out.
:column State code: The state's name, or its code in WooCommerce or ISO 3166-2.
:column Postcode / ZIP: A list of postcodes, ranges and prefixes, such as
    ``14201;14206...14216;1422*``. A first part such as ``V6B`` or ``BT1`` is a prefix
    too. An empty cell covers the whole state or country. A British district counts as
    up to 210 rates towards the table's limit. Lost leading zeros are restored, and
    ZIP+4 codes are shortened to five digits.
:column City: The place's name. Addresses are not matched by city, so the row also needs
    postcodes.
:column Rate %: The state and local rates combined, such as ``8.75``. A rate below 0.3
    needs a ``%`` sign or format, because it could be mistaken for a fraction.
:column Tax name: The place's name, unless ``City`` names a single city.
:column Priority, Compound: cartnet never adds rates up. It therefore refuses
    overlapping rows of one class with different priorities, and Magento's US rows that
    are too low to include the state's tax.
:column Shipping: **A 0 leaves shipping untaxed**, whatever your settings say. Otherwise
    **Tax on shipping** decides.
:column Tax class: The class of the products that the rate is for. WooCommerce's
    ``reduced-rate`` also covers the class ``reduced``, unless your settings have a rate
    for ``reduced-rate``.
:column EstimatedCombinedRate: Avalara's rate, as a fraction: 0.08 is 8%.
:column Zip/Post is Range, Range From, Range To: Magento's range of postcodes.

Duplicate rows must agree. If several rows match an address, cartnet prefers the exact
postcode, then the longest prefix, and then the whole state or country.

In a workbook, a merged cell applies to all its rows. A row with an error such as
``#N/A`` is refused, unless the error is in its name, or in a city beside a postcode.
The rates of all visible sheets apply, even in hidden or struck-out rows, and the
preview warns of those.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from decimal import Decimal
from itertools import chain, pairwise
from typing import Final, NamedTuple

import msgspec

from cartnet.base.arithmetic import normalise_percent
from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.importer.fields.cells.currencies import currency_in
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.products.values.taxes import to_class_name
from cartnet.importer.rows.shown_cells import ShownRow, explain_error, with_unit
from cartnet.importer.rows.text import (
    clean_cell,
    one_line,
    quoted,
    shorten,
)
from cartnet.importer.uploads.tax_places import (
    ZIP,
    BadCell,
    parse_area,
    parse_postcodes,
)
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.settings.entries import OTHER_COUNTRIES, STANDARD_CLASS
from cartnet.shop.tax_table.calls import PostcodePattern, PostcodeRateArgs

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
_MAGENTO: Final = {"is_range": "zippostisrange", "from": "rangefrom", "to": "rangeto"}
_COLUMNS: Final = {
    title: column
    for column, titles in [*_WOOCOMMERCE.items(), *_AVALARA.items(), *_MAGENTO.items()]
    for title in titles.split()
}
_MAIN: Final = {*_COLUMNS.values()} - {"name", "priority", "compound", "shipping"}
"""The columns that make a row a rate of its own, even if it shares merged cells."""

_REQUIRED: Final = (
    {"country": "Country", "region": "State", "postcode": "ZIP", "percent": "Rate %"},
    {"region": "State", "postcode": "ZipCode", "fraction": "EstimatedCombinedRate"},
)

_NUMBER: Final = re.compile(r"([0-9]{1,3}|[0-9]{0,3}\.[0-9]{1,20})(E[-+]?0?[0-9])?")
_USUAL_END: Final = re.compile(r"(?![\d.,% ]+\n).*\n\d+\n[01]?\n[01]?(\n|\Z)")
"""Matches the cells Tax name, Priority, Compound and Shipping, one on each line."""
_PLAUSIBLE_PERCENT_MIN: Final = Decimal("0.3")
_FLOAT_ERROR_MAX: Final = Decimal("0.000001")


class RateRow(NamedTuple):
    """A valid row. Its postcodes are in ``postcodes``, and not in ``rate``.

    :ivar has_empty_shipping: Whether the file has the column Shipping, and this row
        has nothing there.
    """

    row: int
    rate: PostcodeRateArgs
    postcodes: list[str]
    priority: int
    is_magento: bool
    has_empty_shipping: bool


class TaxRowError(msgspec.Struct, frozen=True):
    """The reason why a row of a tax rate file cannot be used."""

    row: int
    reason: str


def column_of(title: str) -> str:
    """Return the column that a title names, or an empty string."""
    return _COLUMNS.get(re.sub(r"[\W_]", "", title.lower()), "")


def read_rates(
    rows: Iterable[ShownRow], headings: list[str]
) -> Iterator[RateRow | TaxRowError]:
    """Parse a sheet. It may have several rows of titles, as concatenated files do.

    :param headings: gets the text of each row above the first titles.
    """
    columns: list[str] = []
    bad_titles: TaxRowError | None = None
    cleaned = ((row, list(map(clean_cell, row.cells))) for row in rows if any(row.own))
    end = ShownRow(0, [], []), list[str]()
    for (row, cells), (_, below) in pairwise(chain(cleaned, [end])):
        number = row.number
        filled = [cell for cell in cells if cell]
        has_number = any(cell[0].isdigit() for cell in filled)
        if not has_number and (titled := _find_columns(cells, below)):
            columns = titled
            if any(columns.count(each) > 1 for each in set(columns) - {""}):
                yield TaxRowError(number, "Two titles mean the same. Remove one.")
            continue
        if filled and not columns:
            headings.append(", ".join(filled))
        if filled and columns:
            if row.is_continuation(at for at, c in enumerate(columns) if c in _MAIN):
                continue
            for at, column in enumerate(columns[: len(cells)]):
                if column in ("percent", "fraction"):
                    cells[at] = clean_cell(with_unit(row.cells[at], currency_in))
            try:
                yield _parse_row(number, _by_column(columns, cells))
            except BadCell as problem:
                yield TaxRowError(number, str(problem))
        elif has_number and re.fullmatch("[A-Z]{2}", filled[0]):
            yield bad_titles or TaxRowError(
                number, "Put WooCommerce's or Avalara's titles first."
            )
        elif not has_number and len(filled) > 1:
            found = set(map(column_of, filled))
            needed = _REQUIRED["fraction" in found]
            missing = ", ".join(needed[each] for each in needed if each not in found)
            bad_titles = TaxRowError(
                number,
                f"These titles are missing: {missing}. Rename or add the columns, or"
                " enter the rates of whole states and countries in the settings.",
            )


def _find_columns(cells: list[str], below: list[str]) -> list[str]:
    """Return the column of each cell, or nothing if this is not a row of titles."""
    width = max((at for at, cell in enumerate(cells, 1) if cell), default=0)
    columns = [column_of(cell) for cell in cells[:width]]
    is_complete = any(each.keys() <= set(columns) for each in _REQUIRED)
    # WooCommerce reads its columns by their order, whatever their titles are.
    # Without the usual % sign, the row below must confirm that order.
    is_by_order = not is_complete and _USUAL_END.match("\n".join(below[5:]))
    is_full = width == len(_WOOCOMMERCE) and all(cells[:width])
    if is_full and (is_by_order or "%" in cells[4]):
        usual = list(_WOOCOMMERCE)
        if all(found in ("", usual[at]) for at, found in enumerate(columns)):
            return usual
    return columns if is_complete else []


def _by_column(columns: list[str], cells: list[str]) -> dict[str, str]:
    """Return a row's cells by column. A missing cell and ``*`` count as empty."""
    found = dict.fromkeys([*_WOOCOMMERCE, *columns], "")
    if "shipping" not in columns:
        found["shipping"] = "1"
    found |= {c: cell for c, cell in zip(columns, cells, strict=False) if cell != "*"}
    # The last cell is usually empty. So people leave it out, and a stray separator only
    # shows by moving the digit of Shipping there.
    extra = cells[len(columns) :]
    is_shifted = any(extra) or (extra and found["class"].isdigit())
    if is_shifted or len(cells) < len(columns) - 1:
        raise BadCell(
            f"The row must have {len(columns)} cells, not {len(cells)}."
            " Complete or remove it, and put quotes around cells that have commas."
        )
    # Beside a postcode, the city is only a name.
    has_postcode = any(map(str.isalnum, found["postcode"]))
    for column in ("name", "city") if has_postcode else ("name",):
        if explain_error([found[column]]):
            found[column] = ""
    if error := explain_error(found[c] for c in found if c not in ("", "compound")):
        raise BadCell(error)
    return found if "country" in columns else found | {"country": "US"}


def _parse_row(number: int, cells: Mapping[str, str]) -> RateRow:
    written = [each.strip() for each in cells["postcode"].split(";") if each.strip()]
    if yes_or_no(cells.get("is_range") or "0"):
        written = [f"{cells.get('from', '')}...{cells.get('to', '')}"]
    country, region = OTHER_COUNTRIES, None
    if written or cells["country"] or cells["region"] or cells["city"]:
        country, region = parse_area(cells["country"], cells["region"])
    if not written or any(each.strip(" -") == "*" for each in written):
        if cells["city"] or "fraction" in cells:
            raise BadCell("Rates are not found by city. Add the place's postcodes.")
        if cells["region"] and not region:
            raise BadCell(f"Addresses in {country} have no state. Add its postcodes.")
    taxes_shipping = yes_or_no(cells["shipping"] or "1")
    if taxes_shipping is None:
        raise BadCell(f"Shipping must be 0 or 1, not {quoted(cells['shipping'])}.")
    priority = re.fullmatch(r"([0-9]{1,9})([.,]0+)?", cells["priority"] or "1")
    if priority is None:
        raise BadCell(f"Priority must be a number, not {quoted(cells['priority'])}.")
    # WooCommerce allows a list of cities, which is not the name of one place.
    cities = [each for each in cells["city"].split(";") if each.strip()]
    rate = PostcodeRateArgs(
        country,
        _parse_rate(cells.get("fraction", cells["percent"]), "fraction" in cells),
        region=region,
        tax_class=_parse_class(cells["class"]),
        taxes_shipping=taxes_shipping,
        name=_without_postcodes(
            cities[0] if len(cities) == 1 else cells["name"], written
        ),
    )
    # This comes last, so that no bad row costs the time to expand its ranges.
    postcodes = parse_postcodes(country, written) if written else ["*"]
    flags = "is_range" in cells, not cells["shipping"]
    return RateRow(number, rate, postcodes, int(priority[1]), *flags)


def _parse_rate(cell: str, is_fraction: bool) -> str:
    """Return a percentage. A cell with a per cent sign is never a fraction."""
    text = cell.removesuffix("%").strip().replace(",", ".").upper()
    has_sign = cell.endswith("%")
    if _NUMBER.fullmatch(text):
        exact = Decimal(text) * (100 if is_fraction and not has_sign else 1)
        percent = round(exact, 4)
        # A cell that showed 7.25% is 0.0725 once it has lost its format.
        if 0 < exact < _PLAUSIBLE_PERCENT_MIN and not (is_fraction or has_sign):
            raise BadCell(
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
    raise BadCell(f"The rate must be {expected}, not {quoted(cell)}.")


def _parse_class(cell: str) -> str:
    if not (name := to_class_name(cell.lower() or STANDARD_CLASS)):
        raise BadCell(f"The tax class {quoted(cell)} needs a short Latin name.")
    return name


def _without_postcodes(name: str, written: list[str]) -> str | None:
    """Remove a row's postcodes from its name, which the ledger keeps for ever."""
    name = shorten(name, LABEL_CHARACTERS_MAX)
    for text in written if re.search("[0-9]", name) else ():
        if found := ZIP.fullmatch(text):
            name = re.sub(rf"(?<!\d)0*{int(found[1])}([- ]?\d{{4}})?(?!\d)", "", name)
        elif is_valid(code := re.sub("[ -]", "", text).upper(), PostcodePattern):
            name = re.sub("[ -]?".join(map(re.escape, code)), "", name, flags=re.I)
    return one_line(name.replace("()", "")).strip(" ,-") or None
