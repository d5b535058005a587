"""Tests of address validation and layout, for every country in the library."""

from __future__ import annotations

import pytest
from i18naddress import load_validation_data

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
        ({**NEW_YORK, "region": "CA"}, "postcode", "wrong_region"),
        ({**NEW_YORK, "region": None}, "region", "missing"),
        ({**NEW_YORK, "region": "Bavaria"}, "region", "invalid"),
    ],
)
def test_error_names_the_field(fields, field, reason):
    with pytest.raises(ApiError) as raised:
        normalise(fields)

    assert raised.value.details == {"field": f"address.{field}", "reason": reason}


def test_every_country_accepts_its_own_form_and_prints_all_of_it():
    places = countries.list_countries().countries
    assert len(places) > 240
    for place in places:
        form = countries.address_form(place.code)
        region = form.regions[-1] if form.regions else None
        local = load_validation_data(place.code).get(
            f"{place.code}/{region and region.code}", {}
        )
        example = local.get("zipex", "").partition(",")[0].partition(":")[0]
        if "zip" in local and not example:
            continue  # The data has no postcode of that region to try.
        samples = {
            "postcode": example or form.postcode_example or "1234",
            "region": region.code if region else "Province",
        }
        fields = {
            name: samples.get(name, f"<{name}>") for row in form.rows for name in row
        }

        address = normalise({**fields, "country": place.code})

        assert {"name", "line1"} <= set(form.required) <= set(fields), place
        text = countries.format_address(address)
        assert all(fields[name] in text for name in fields.keys() - {"name"}), place
        assert place.name, place
