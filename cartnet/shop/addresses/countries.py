"""Validates and formats postal addresses, using the data of google-i18n-address.

The data changes between versions of the library, so no state machine may use it.
"""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import i18naddress
from msgspec.structs import asdict

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.addresses.model import AddressForm, Countries, Place, PostalAddress

if TYPE_CHECKING:
    from cartnet.shop.addresses.calls import AddressArgs

_FIELDS_BY_PLACEHOLDER: Final = {
    "N": ("name",),
    "O": ("company",),
    "A": ("line1", "line2"),
    "C": ("city",),
    "S": ("region",),
    "Z": ("postcode",),
}
"""The address fields behind each placeholder of the library's layouts."""

_PLACEHOLDER: Final = re.compile(r"%([A-Z])")


class _Country(NamedTuple):
    """The library's data for one country.

    :ivar layout: The lines of an address, with placeholders.
    :ivar region_codes: The code of each region, by its case-folded code or name.
    :ivar postcode_prefixes: For the regions that have one, the pattern of the start of
        their postcodes.
    """

    name: str
    form: AddressForm
    layout: tuple[str, ...]
    postcode: re.Pattern[str] | None
    region_codes: dict[str, str]
    postcode_prefixes: dict[str, str]


@cache
def country_codes() -> frozenset[str]:
    """Return the codes of all countries."""
    files = Path(i18naddress.VALIDATION_DATA_DIR).glob("??.json")
    return frozenset({file.stem.upper() for file in files} - {"ZZ"})


@cache
def list_countries() -> Countries:
    """Return all countries with the names that postal services use."""
    codes = sorted(country_codes())
    return Countries(tuple([Place(code, _load(code).name) for code in codes]))


def address_form(country: str) -> AddressForm:
    """Return the fields of an address in a country.

    :raises ApiError: ``not_found`` if there is no such country.
    """
    if country.upper() not in country_codes():
        raise ApiError("not_found", "There is no such country.")
    return _load(country.upper()).form


def normalise_place(
    country: str, region: str | None, prefix: str = "address."
) -> tuple[str, str | None]:
    """Return the codes of a country and region, such as ``US`` and ``NY``.

    The region is None if it is blank, or if the country's addresses have none.

    :param prefix: The path of the two fields, for errors.
    :raises ApiError: ``bad_request`` with the detail ``field``.
    """
    found = _find(country, f"{prefix}country")
    form, region = found.form, (region or "").strip()
    if not region or not any("region" in row for row in form.rows):
        return form.country, None
    if not form.regions:
        return form.country, region
    code = found.region_codes.get(region.casefold())
    if code is None:
        raise _field_error(
            f"{prefix}region",
            "invalid",
            f"must be a {form.region_kind} of {form.country}, such as"
            f" {form.regions[0].code}, not {quote_value(region)}",
        )
    return form.country, code


def normalise_address(given: AddressArgs) -> PostalAddress:
    """Check that an address is complete, and return it in its standard form.

    :raises ApiError: ``bad_request`` with the detail ``field``.
    """
    country, region = normalise_place(given.country, given.region)
    fields: dict[str, Any] = {
        name: (text or "").strip() or None for name, text in asdict(given).items()
    }
    fields |= {"country": country, "region": region}
    found = _load(country)
    for name in found.form.required:
        if fields[name] is None:
            raise _field_error(
                f"address.{name}",
                "missing",
                f"is missing: addresses in {country} need it",
            )
    if fields["postcode"] is not None:
        fields["postcode"] = postcode = " ".join(fields["postcode"].upper().split())
        if found.postcode is not None and not found.postcode.fullmatch(postcode):
            raise _field_error(
                "address.postcode",
                "invalid",
                f"must be a postcode of {country}, such as"
                f" {found.form.postcode_example}, not {quote_value(postcode)}",
            )
        # The region decides the tax, so a wrong one must not go unnoticed.
        if not re.match(found.postcode_prefixes.get(region or "", ""), postcode):
            problem = f"{quote_value(postcode)} is not in the region {region}"
            raise _field_error("address.postcode", "wrong_region", problem)
    return PostalAddress(**fields)


def format_address(address: PostalAddress) -> str:
    """Format an address for a parcel, without the recipient's name."""
    country = _load(address.country)

    def fill(placeholder: re.Match[str]) -> str:
        names = _FIELDS_BY_PLACEHOLDER.get(placeholder[1], ())
        values = [getattr(address, name) for name in names if name != "name"]
        return "\n".join(filter(None, values))

    lines = [
        _PLACEHOLDER.sub(fill, line).strip(" ,-")
        for line in country.layout
        # Leave out a line whose fields are all empty, even if it has fixed text.
        if "%" not in line or any(map(fill, _PLACEHOLDER.finditer(line)))
    ]
    return "\n".join([*lines, country.name])


def _find(country: str, field: str) -> _Country:
    if country.upper() not in country_codes():
        problem = f"must be a country code, such as DE, not {quote_value(country)}"
        raise _field_error(field, "invalid", problem)
    return _load(country.upper())


@cache
def _load(code: str) -> _Country:
    rules = i18naddress.get_validation_rules({"country_code": code})
    data = i18naddress.load_validation_data(code)[code]
    layout = tuple(rules.address_latin_format.split("%n"))
    rows = [row for line in layout for row in _form_rows(line)]
    required = [
        _FIELDS_BY_PLACEHOLDER[placeholder][0]
        for placeholder, name in i18naddress.FIELD_MAPPING.items()
        if name in rules.required_fields | {"name"}
        and placeholder in _FIELDS_BY_PLACEHOLDER
    ]
    keys = data["sub_keys"].split("~") if "sub_keys" in data else []
    names = data.get("sub_lnames") or data.get("sub_names") or "~".join(keys)
    regions = [
        Place(key, name or key)
        for key, name in zip(keys, names.split("~"), strict=False)
    ]
    form = AddressForm(
        code,
        tuple(rows),
        tuple([name for row in rows for name in row if name in required]),
        tuple(regions),
        rules.country_area_type,
        rules.postal_code_type,
        next(iter(rules.postal_code_examples), None),
    )
    region_codes = {
        text.casefold(): key
        for key, name in rules.country_area_choices
        for text in (name, key)
    }
    postcode = re.compile(data["zip"], re.ASCII) if "zip" in data else None
    prefixes = dict(zip(keys, data.get("sub_zips", "").split("~"), strict=False))
    return _Country(rules.country_name, form, layout, postcode, region_codes, prefixes)


def _form_rows(line: str) -> list[tuple[str, ...]]:
    """Return the form's rows for one line of a layout. Street lines get their own."""
    placeholders = _PLACEHOLDER.findall(line)
    street = [(name,) for name in _FIELDS_BY_PLACEHOLDER["A"] if "A" in placeholders]
    others = tuple(
        name
        for placeholder in placeholders
        if placeholder != "A"
        for name in _FIELDS_BY_PLACEHOLDER.get(placeholder, ())
    )
    return [*street, others] if others else [*street]


def _field_error(field: str, reason: str, problem: str) -> ApiError:
    details = {"field": field, "reason": reason}
    return ApiError("bad_request", f"{field} {problem}", details)
