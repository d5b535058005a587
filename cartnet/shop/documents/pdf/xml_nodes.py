"""Builds the elements of a Cross Industry Invoice for texts, dates and parties."""

import re
from typing import Final
from xml.etree.ElementTree import Element

from cartnet.shop.addresses.countries import country_codes
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.documents.results import Issuer

_RESERVED_CODES: Final = {"AC": "SH", "TA": "SH", "XK": "1A"}
"""The standard's codes for the places that have addresses, but no ISO 3166 code."""

_NOT_XML: Final = re.compile("[\x00-\x08\x0b-\x1f\ud800-\udfff\ufffe\uffff]")
_POSTCODE_AND_CITY: Final = re.compile(r"(?:[A-Z]{1,2}-)?([0-9]{4,5}) +(\D.*)")


def xml_text(text: str) -> str:
    """Remove the characters that XML cannot hold."""
    return _NOT_XML.sub("", text)


def compact_vat_id(text: str | None) -> str | None:
    """Return a VAT ID without spaces, if it starts with a country's code (BR-CO-09)."""
    compact = re.sub(r"[\s.-]", "", text or "").upper()
    prefixes = country_codes() - _RESERVED_CODES.keys() | {"EL", "XI"}
    return compact if compact[:2] in prefixes else None


def node(name: str, *parts: Element | str | None, **attributes: str) -> Element | None:
    """Create an element from its text or children, or return None if it has neither."""
    element = Element(name if ":" in name else f"ram:{name}", attributes)
    for part in parts:
        if isinstance(part, str):
            element.text = xml_text(part).strip()
        elif part is not None:
            element.append(part)
    return element if element.text or len(element) else None


def date_node(name: str, day: str | None, namespace: str = "udt") -> Element | None:
    digits = day and day.replace("-", "")
    return node(name, node(f"{namespace}:DateTimeString", digits, format="102"))


def _registration(scheme: str, number: str | None) -> Element | None:
    return node("SpecifiedTaxRegistration", node("ID", number, schemeID=scheme))


def _address(
    lines: list[str],
    postcode: str | None,
    city: str | None,
    country: str,
    region: str | None = None,
) -> Element | None:
    return node(
        "PostalTradeAddress",
        node("PostcodeCode", postcode),
        node("LineOne", *lines[:1]),
        node("LineTwo", *lines[1:2]),
        node("LineThree", ", ".join(lines[2:])),
        node("CityName", city),
        node("CountryID", _RESERVED_CODES.get(country, country)),
        node("CountrySubDivisionName", region),
    )


def _seller_address(seller: Issuer) -> Element | None:
    """Build the seller's address from its fields, or else split its text by a pattern.

    Changing the pattern would change the XML of documents that customers already hold.
    """
    assert seller.country is not None, "the document is complete"
    if seller.street is not None:
        return _address([seller.street], seller.postcode, seller.city, seller.country)
    lines = [line.strip() for line in (seller.address or "").split("\n")]
    lines = [line for line in lines if line and line != seller.name]
    postcode = city = None
    for at in reversed(range(1, len(lines))):
        if town := _POSTCODE_AND_CITY.fullmatch(lines[at]):
            lines, (postcode, city) = lines[:at], town.groups()
            break
    return _address(lines, postcode, city, seller.country)


def seller_node(seller: Issuer) -> Element | None:
    vat_id = compact_vat_id(seller.vat_id)
    tax_number = None if seller.tax_number == seller.vat_id else seller.tax_number
    return node(
        "SellerTradeParty",
        node("ID", None if vat_id else seller.tax_number),  # BR-CO-26
        node("Name", seller.name),
        _seller_address(seller),
        _registration("FC", tax_number if vat_id else seller.tax_number),
        _registration("VA", vat_id),
    )


def party_node(
    name: str, at: PostalAddress, vat_id: str | None = None
) -> Element | None:
    lines = [line for line in (at.line1, at.line2) if line]
    return node(
        name,
        node("Name", at.company or at.name),
        _address(lines, at.postcode, at.city, at.country, at.region),
        _registration("VA", compact_vat_id(vat_id)),
    )


def country_node(name: str, country: str) -> Element | None:
    """Describe a party of which only the country is known."""
    return node(name, _address([], None, None, country))
