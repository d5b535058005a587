"""Copies the shop's current settings into an invoice when it is numbered."""

import re
from typing import Final

from msgspec.structs import asdict, replace

from cartnet.base.arithmetic import parse_percent
from cartnet.base.i18n import _, use_language
from cartnet.shop.books.results import Letterhead
from cartnet.shop.documents.results import LEGACY_SERIES, Document, Issuer
from cartnet.shop.machines import old_rules
from cartnet.shop.pricing import vat_area
from cartnet.shop.pricing.tax import find_fallback, home_of
from cartnet.shop.settings.entries import OTHER_COUNTRIES
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.seller_fields import (
    ADDRESS_FIELDS,
    is_in_address,
    is_in_bank_details,
)
from cartnet.shop.tax_table.tables import TaxTableRow

_DUTCH_TOWN: Final = re.compile(r"(?:NL-)?([0-9]{4} ?[A-Z]{2}),? +(.+)")


def letterhead_of(settings: Settings, table: TaxTableRow | None) -> Letterhead:
    """Select the settings that invoices need."""
    seller = Issuer(
        **asdict(settings.seller),
        vat_id=settings.vat_id,
        country=home_of(settings)[0],
        street=settings.street,
        postcode=settings.postcode,
        city=settings.city,
        iban=settings.iban,
    )
    return Letterhead(
        seller,
        settings.language,
        settings.timezone,
        settings.invoice_note,
        settings.untaxed_note,
        settings.exempt_note,
        _taxed_countries(settings, table),
        _default_exempt_note(settings),
    )


def _default_exempt_note(settings: Settings) -> str | None:
    """Return a neutral reason, so that ``untaxed_note`` alone is enough for the XML."""
    if not settings.untaxed_note:
        return None
    with use_language(settings.language):
        return _("No tax is charged on amounts without a tax rate.")


def _taxed_countries(settings: Settings, table: TaxTableRow | None) -> tuple[str, ...]:
    rates = [(each.country, each.rate) for each in settings.tax_rates]
    rates = rates or [(OTHER_COUNTRIES, settings.tax or "0")]
    in_table = table.taxed_countries.split() if table else []
    taxed = {c for c, r in rates if parse_percent(r) or c in in_table}
    unlisted = {*vat_area.VAT_COUNTRIES, *vat_area.TERRITORIES} - {c for c, _ in rates}
    fallbacks = {each: find_fallback(settings, each, None) for each in unlisted}
    taxed |= {c for c, found in fallbacks.items() if found and found.country in taxed}
    return tuple(sorted(taxed))


def with_letterhead(
    invoice: Document, letterhead: Letterhead, version: int
) -> Document:
    """Add the shop's current details, such as its VAT ID and language, to an invoice.

    The seller's name and address stay as they were when the order was placed.

    :param version: The shard's format version.
    """
    seller = _seller(invoice, letterhead.seller)
    if seller.street is None and old_rules.DUTCH_POSTCODES.is_available(version):
        seller = _split_dutch_address(seller)
    invoice = replace(
        invoice,
        seller=seller,
        language=letterhead.language,
        timezone=letterhead.timezone,
    )
    if invoice.series == LEGACY_SERIES:
        # A legacy invoice gets no notes, because browsers printed it without them.
        return invoice
    reason = letterhead.untaxed_note
    if not has_untaxed_part(invoice):
        reason = None
    elif old_rules.EXEMPT_NOTES.is_available(version) and _is_taxed(
        invoice, letterhead
    ):
        reason = letterhead.exempt_note
        if not reason and any(each.rate is None for each in invoice.taxes):
            reason = letterhead.default_exempt_note
    return replace(invoice, note=letterhead.note, untaxed_note=reason)


def _seller(invoice: Document, today: Issuer) -> Issuer:
    """Return an invoice's seller, with today's fields that agree with its text."""
    named, method = invoice.seller or today, invoice.payment_method
    seller = Issuer(
        named.name, named.address, named.tax_number, today.vat_id, today.country
    )
    parts = {name: getattr(today, name) for name in ADDRESS_FIELDS}
    if all(is_in_address(part, seller.address) for part in parts.values() if part):
        seller = replace(seller, **parts)
    details = method.instructions if method and method.id == "bank_transfer" else None
    if today.iban and is_in_bank_details(today.iban, details):
        seller = replace(seller, iban=today.iban)
    return seller


def _split_dutch_address(seller: Issuer) -> Issuer:
    """Fill in a Dutch seller's address fields from its text, if that is possible.

    The XML's own pattern would count the postcode's letters as part of the city.
    """
    lines = [line.strip() for line in (seller.address or "").split("\n")]
    lines = [line for line in lines if line and line != seller.name]
    for at, line in enumerate(lines[1:], 1):
        if seller.country == "NL" and (town := _DUTCH_TOWN.fullmatch(line)):
            street = ", ".join(lines[:at])
            return replace(seller, street=street, postcode=town[1], city=town[2])
    return seller


def _is_taxed(invoice: Document, letterhead: Letterhead) -> bool:
    """Return whether the shop charges tax in the place of a sale."""
    rates = {each.rate for each in invoice.taxes} - {None}
    if rates != {"0"}:
        return bool(rates)
    return not {invoice.country, OTHER_COUNTRIES}.isdisjoint(letterhead.taxed_countries)


def has_untaxed_part(document: Document) -> bool:
    return any(t.rate in (None, "0") and t.net and not t.tax for t in document.taxes)
