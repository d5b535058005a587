"""Validates and formats postal addresses, using the data of google-i18n-address.

The data changes between versions of the library, so no state machine may use it.
"""

import re
import unicodedata
from functools import cache
from itertools import chain
from pathlib import Path
from typing import Any, Final, NamedTuple

import i18naddress
from msgspec.structs import asdict, replace

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.addresses.border_zips import BORDER_ZIPS
from cartnet.shop.addresses.calls import AddressArgs
from cartnet.shop.addresses.model import AddressForm, Countries, Place, PostalAddress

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

_POSTCODE_PREFIX: Final = re.compile(r"(?<!%)\b([A-Z]+)[- ]?%Z")
"""Finds the letters that a layout prints before the postcode, as in ``L-%Z``."""

_TOWN_THEN_REGION: Final = re.compile(r"%C\W*%S$")
"""Matches a line of a layout that ends with the town and the region."""

_ABBREVIATES_REGIONS: Final = frozenset({"AU", "BR", "CA", "IT", "MX", "SO", "US"})
"""The countries whose postal services expect a region's code instead of its name."""


class _Country(NamedTuple):
    """The library's data for one country.

    :ivar layout: The lines of an address, with placeholders.
    :ivar printed_prefix: The letters that the layout puts before the postcode, if any.
    :ivar region_codes: The code of each region, by its case-folded code or name.
    :ivar region_postcodes: For the regions that have one, the pattern of the start of
        their postcodes.
    :ivar iso_regions: The code of each region, by its code in ISO 3166-2.
    """

    name: str
    form: AddressForm
    layout: tuple[str, ...]
    postcode: re.Pattern[str] | None
    printed_prefix: str
    region_codes: dict[str, str]
    region_postcodes: dict[str, str]
    iso_regions: dict[str, str]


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
        raise ApiError("not_found", "There is no such country. Use a code such as DE.")
    return _load(country.upper()).form


def normalise_place(
    country: str, region: str | None, prefix: str = "address."
) -> tuple[str, str | None]:
    """Return the codes of a country and region, such as ``US`` and ``NY``.

    The region is None if it is blank, or if the country's addresses have none.

    :param prefix: The text to put before the field names ``country`` and ``region`` in
        error messages.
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


def normalise_address(given: AddressArgs, prefix: str = "address.") -> PostalAddress:
    """Check that an address is complete, and return it in its standard form.

    :param prefix: The text that precedes a field's name in errors.
    :raises ApiError: ``bad_request`` with the detail ``field``.
    """
    country, region = normalise_place(given.country, given.region, prefix)
    fields: dict[str, Any] = {
        name: (text or "").strip() or None for name, text in asdict(given).items()
    }
    fields |= {"country": country, "region": region}
    found = _load(country)
    for name in found.form.required:
        if fields[name] is None:
            raise _field_error(
                f"{prefix}{name}",
                "missing",
                f"is missing: addresses in {country} need it",
            )
    if fields["postcode"] is not None:
        path = f"{prefix}postcode"
        postcode = _normalise_postcode(found, fields["postcode"], path)
        fields["postcode"] = postcode
        # The region decides the tax rate, so check that the postcode lies in it.
        if not _lies_in(found, region, postcode):
            problem = f"{quote_value(postcode)} is not in the region {region}"
            raise _field_error(path, "wrong_region", problem)
    return PostalAddress(**fields)


def valid_postcode(country: str, given: str | None) -> str | None:
    """Return a postcode in its standard form, or None if it is missing or invalid.

    A postcode that is not given is empty if the country's addresses need none.
    """
    found = _load(country)
    if given is None or not given.strip():
        return None if "postcode" in found.form.required else ""
    try:
        return _normalise_postcode(found, given, "postcode")
    except ApiError:
        return None


def is_postcode(country: str, code: str, region: str | None = None) -> bool:
    """Return whether an address can have a postcode, given without its separator."""
    found = _load(country)
    if found.postcode is None:
        return any("postcode" in row for row in found.form.rows)
    separated = (code[:at] + s + code[at:] for at in range(1, len(code)) for s in " -")
    valid = filter(found.postcode.fullmatch, chain([code], separated))
    return any(_lies_in(found, region, each) for each in valid)


def find_iso_region(country: str, iso_code: str) -> str | None:
    """Return the region that has a code in ISO 3166-2, such as ``KA`` in India."""
    return _load(country).iso_regions.get(iso_code) if iso_code else None


def format_address(address: PostalAddress) -> str:
    """Format an address for a parcel, without the recipient's name."""
    country = _load(address.country)
    region = _printed_region(address)
    repeats_town = (region or "").casefold() == (address.city or "").casefold()
    if repeats_town and any(map(_TOWN_THEN_REGION.search, country.layout)):
        region = None
    printed = replace(address, region=region)

    def fill(placeholder: re.Match[str]) -> str:
        names = _FIELDS_BY_PLACEHOLDER.get(placeholder[1], ())
        values = [getattr(printed, name) for name in names if name != "name"]
        return "\n".join(filter(None, values))

    lines = [
        _PLACEHOLDER.sub(fill, line).strip(" ,-/")
        for line in country.layout
        # Leave out a line whose fields are all empty, even if it has fixed text.
        if "%" not in line or any(map(fill, _PLACEHOLDER.finditer(line)))
    ]
    return "\n".join([*lines, country.name])


def _lies_in(country: _Country, region: str | None, postcode: str) -> bool:
    if re.match(country.region_postcodes.get(region or "", ""), postcode):
        return True
    return country.form.country == "US" and (region, postcode[:5]) in BORDER_ZIPS


def _normalise_postcode(country: _Country, given: str, path: str) -> str:
    """Return a valid postcode in capitals, without a country prefix like ``L-``."""
    postcode = " ".join(given.upper().split())
    if country.printed_prefix and postcode.startswith(country.printed_prefix):
        postcode = postcode.removeprefix(country.printed_prefix).lstrip(" -")
    if country.postcode is not None and not country.postcode.fullmatch(postcode):
        raise _field_error(
            path,
            "invalid",
            f"must be a postcode such as {country.form.postcode_example},"
            f" not {quote_value(given)}",
        )
    return postcode


def _printed_region(address: PostalAddress) -> str | None:
    """Return an address's region as it is written on a parcel.

    In countries that use a non-Latin script, a region's code and its name are the same
    word in two scripts. The one whose script matches the street line is returned.
    """
    regions = _load(address.country).form.regions
    region = next((each for each in regions if each.code == address.region), None)
    if region is None or address.country in _ABBREVIATES_REGIONS:
        return address.region
    if _is_latin(region.code) == _is_latin(address.line1) != _is_latin(region.name):
        return region.code
    return region.name


def _is_latin(text: str) -> bool:
    """Return whether all letters of a text are Latin ones."""
    letters = filter(str.isalpha, unicodedata.normalize("NFKD", text))
    return all(unicodedata.name(each, "").startswith("LATIN") for each in letters)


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
    own_codes = {
        text.casefold(): region.code
        for region in regions
        for text in (region.name, region.code)
    }
    # In a country with several languages, the library may key a translated region by
    # its name instead of its code.
    region_codes = {
        text.casefold(): own_codes.get(key.casefold(), key)
        for key, name in rules.country_area_choices
        for text in (name, key)
    }
    postcode = re.compile(data["zip"], re.ASCII) if "zip" in data else None
    prefix = _POSTCODE_PREFIX.search(rules.address_latin_format.replace("%n", "\n"))
    return _Country(
        rules.country_name,
        form,
        layout,
        postcode,
        prefix[1] if prefix else "",
        region_codes | own_codes,
        dict(zip(keys, data.get("sub_zips", "").split("~"), strict=False)),
        dict(zip(data.get("sub_isoids", "").split("~"), keys, strict=False)),
    )


def _form_rows(line: str) -> list[tuple[str, ...]]:
    """Return the address form's rows for one line of a country's layout.

    Each street field gets a row of its own.
    """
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
