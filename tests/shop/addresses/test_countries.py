"""Tests of address validation and layout, for every country in the library."""

import re
from itertools import chain

import pytest
from i18naddress import get_validation_rules, load_validation_data
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.shop.addresses import countries
from cartnet.shop.addresses.calls import AddressArgs

BERLIN = {
    "country": "de",
    "name": "Ada",
    "line1": "Weg 1",
    "city": "Berlin",
    "postcode": "10115",
}
NEW_YORK = {
    **BERLIN,
    "country": "US",
    "city": "Albany",
    "postcode": "12207",
    "region": "NY",
}
MADRID = {**BERLIN, "country": "ES", "city": "Town", "postcode": "28001", "region": "M"}
TOKYO = {**BERLIN, "country": "JP", "postcode": "154-0023", "region": "東京都"}
KOWLOON = {**BERLIN, "country": "HK", "city": "Mong Kok", "region": "Kowloon"}


def normalise(fields):
    return countries.normalise_address(AddressArgs(**fields))


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        (BERLIN, "Weg 1\n10115 Berlin\nGERMANY"),
        ({**BERLIN, "region": "Berlin", "line2": " "}, "Weg 1\n10115 Berlin\nGERMANY"),
        (
            {**NEW_YORK, "region": "new york", "company": "%N & Co", "line2": "Apt 2"},
            "%N & Co\nWeg 1\nApt 2\nAlbany, NY 12207\nUNITED STATES",
        ),
        (
            {**BERLIN, "country": "GB", "city": "London", "postcode": " sw1a  1aa"},
            "Weg 1\nLondon\nSW1A 1AA\nUNITED KINGDOM",
        ),
        (MADRID, "Weg 1\n28001 Town Madrid\nSPAIN"),
        ({**MADRID, "city": "MADRID"}, "Weg 1\n28001 MADRID\nSPAIN"),
        ({**TOKYO, "city": "Tokyo"}, "Weg 1, Tokyo\n154-0023\nJAPAN"),
        ({**MADRID, "line1": "Sol 1, 2º"}, "Sol 1, 2º\n28001 Town Madrid\nSPAIN"),
        (
            {**MADRID, "country": "IT", "postcode": "00144", "region": "Roma"},
            "Weg 1\n00144 Town RM\nITALY",
        ),
        (TOKYO, "Weg 1, Tokyo\n154-0023\nJAPAN"),
        ({**TOKYO, "line1": "若林1-2"}, "若林1-2, 東京都\n154-0023\nJAPAN"),
        (KOWLOON, "Weg 1\nMong Kok\nKowloon\nHONG KONG"),
        ({**BERLIN, "country": "TR", "city": "Bolu"}, "Weg 1\n10115 Bolu\nTURKEY"),
    ],
)
def test_address_is_laid_out_for_its_country(fields, text):
    assert countries.format_address(normalise(fields)) == text


@pytest.mark.parametrize(
    ("fields", "field", "reason"),
    [
        ({**BERLIN, "country": "XX"}, "country", "invalid"),
        ({**BERLIN, "country": "ZZ"}, "country", "invalid"),
        ({**BERLIN, "name": " "}, "name", "missing"),
        ({**BERLIN, "postcode": ""}, "postcode", "missing"),
        ({**BERLIN, "postcode": "101155"}, "postcode", "invalid"),
        ({**BERLIN, "country": "LU", "postcode": "CH-1234"}, "postcode", "invalid"),
        ({**BERLIN, "country": "LU", "postcode": "L-"}, "postcode", "invalid"),
        ({**NEW_YORK, "region": "CA"}, "postcode", "wrong_region"),
        ({**NEW_YORK, "region": "TX", "postcode": "73961"}, "postcode", "wrong_region"),
        ({**NEW_YORK, "postcode": "73960"}, "postcode", "wrong_region"),
        ({**NEW_YORK, "region": None}, "region", "missing"),
        ({**NEW_YORK, "region": "Bavaria"}, "region", "invalid"),
    ],
)
def test_error_names_the_field(fields, field, reason):
    with pytest.raises(ApiError) as raised:
        normalise(fields)

    assert raised.value.details == {"field": f"address.{field}", "reason": reason}


@pytest.mark.parametrize(
    "postcode", ["1234", "L-1234", "l-1234", "L 1234", "L1234", "L - 1234"]
)
def test_postcode_is_stored_without_its_printed_prefix(postcode):
    address = normalise({**BERLIN, "country": "LU", "postcode": postcode})

    assert address.postcode == "1234"
    assert countries.format_address(address) == "Weg 1\nL-1234 Berlin\nLUXEMBOURG"


@pytest.mark.parametrize(
    ("state", "code"), [("TX", "73960"), ("TN", "42223-1000"), ("KY", "42223")]
)
def test_zip_code_may_cross_a_border(state, code):
    assert normalise({**NEW_YORK, "region": state, "postcode": code}).region == state


def sample_postcode(form, region_data):
    """Return a postcode of a region, if need be by varying the country's example."""
    if "zipex" in region_data:
        return re.split("[,:]", region_data["zipex"])[0]
    # Turn a pattern such as "A?[34]4|A?5" into a text that matches it: "A34".
    first = re.sub(r"\[(.).*?\]", r"\1", region_data.get("zip", "").partition("|")[0])
    start = re.sub(r"\W", "", first.replace(r"\d", "0"))
    return start + (form.postcode_example or "1234")[len(start) :]


def sample_addresses():
    """Yield each country's form, filled in once for each of its regions."""
    for place in countries.list_countries().countries:
        form = countries.address_form(place.code)
        data = load_validation_data(place.code)
        for region in [each.code for each in form.regions] or ["Province"]:
            local = data.get(f"{place.code}/{region}", {})
            samples = {"region": region, "postcode": sample_postcode(form, local)}
            names = [name for row in form.rows for name in row]
            fields = {name: samples.get(name, f"<{name}>") for name in names}
            yield form, {**fields, "country": place.code}


def test_every_country_accepts_its_own_form_and_prints_all_of_it():
    seen = set()
    for form, fields in sample_addresses():
        text = countries.format_address(normalise(fields))

        seen.add(form.country)
        assert {"name", "line1"} <= set(form.required) <= set(fields), form.country
        verbatim = fields.keys() - {"name", "region", "country"}
        assert all(fields[name] in text for name in verbatim), text
    assert len(seen) > 240


def test_every_printed_region_and_postcode_is_accepted():
    """Whoever copies an address from a label gets the same address."""
    for _, fields in sample_addresses():
        address = normalise(fields)
        text = countries.format_address(address)
        copied = dict(fields)
        if address.postcode:
            # Take the postcode together with the capital letters in front of it.
            pattern = rf"(\b[A-Z]+[- ]?)?{re.escape(address.postcode)}"
            without_region = countries.format_address(replace(address, region=None))
            copied["postcode"] = re.search(pattern, without_region)[0]
        if address.region:
            marked = countries.format_address(replace(address, region="<region>"))
            before, after = marked.split("<region>")
            copied["region"] = text.removeprefix(before).removesuffix(after)
            assert not re.search("[^\0-\u1eff\u2010-\u2019]", text), (
                "not in Latin script"
            )

        assert normalise(copied) == address, text


def test_every_name_of_a_region_gives_a_code_that_the_form_offers():
    """Another code would not match the region's tax rate."""
    for country in countries.country_codes():
        form = countries.address_form(country)
        regions = form.regions
        if not regions or "region" not in chain(*form.rows):
            continue
        for region in regions:
            assert countries.normalise_place(country, region.name)[1] == region.code
        codes = {region.code for region in regions}
        rules = get_validation_rules({"country_code": country})
        for name in chain.from_iterable(rules.country_area_choices):
            assert countries.normalise_place(country, name)[1] in codes, name
