"""Chooses a buyer's name, phone number and addresses from her orders.

An order's billing name and address take precedence over those of its recipient.
"""

from typing import Final

import msgspec

from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.orders.contacts import StoredContact
from cartnet.shop.orders.search.criteria import OrderPosition

OTHER_ADDRESSES_MAX: Final = 5
"""The most addresses that are listed for a buyer besides her own."""


class BuyerDetails(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A customer's details.

    :ivar address_label: The address as text. Some orders have it only in this form.
    :ivar other_addresses: The customer's earlier addresses and those of their gifts,
        latest first. They are listed only if the search's ``text`` is the whole email
        address.
    """

    name: str | None
    phone: str | None = None
    address: PostalAddress | None = None
    address_label: str | None = None
    vat_id: str | None = None
    other_addresses: tuple[PostalAddress, ...] = ()


class Source(msgspec.Struct, frozen=True):
    """The details on one order.

    :ivar trust: 2 if it is paid or shipped, 0 if it is cancelled, and otherwise 1.
        Anybody can order under another's email address, but is unlikely to pay.
    """

    trust: int
    position: OrderPosition
    details: BuyerDetails


def of_contact(contact: StoredContact) -> BuyerDetails:
    """Return an order's billing details, or else its recipient's."""
    billing, recipient = contact.billing_address, contact.postal_address
    return BuyerDetails(
        name=billing.name if billing else contact.name,
        phone=contact.phone,
        address=billing or recipient,
        address_label=contact.billing_label or contact.address,
        vat_id=contact.vat_id,
        other_addresses=(recipient,) if billing and recipient else (),
    )


def combine(sources: list[Source]) -> BuyerDetails:
    """Return the latest value of each detail, among the most trusted orders."""
    combined = BuyerDetails(name=None)
    for source in most_trusted(sources):
        combined = fill(combined, source.details)
    return combined


def most_trusted(sources: list[Source]) -> list[Source]:
    """Return the most trusted sources that add any detail, latest first.

    If none has a name, as after a sale at a stall, an unpaid order supplies only that.
    """
    trust = max((each.trust for each in sources), default=0)
    kept: list[Source] = []
    known = BuyerDetails(name=None)
    latest = sorted(sources, key=lambda each: each.position, reverse=True)
    for source in latest:
        if source.trust == trust:
            earlier, known = known, fill(known, source.details)
            if known != earlier or not kept:
                kept.append(source)
    named = next((each for each in latest if each.trust and each.details.name), None)
    if named is not None and not known.name:
        name_only = BuyerDetails(name=named.details.name)
        kept.append(Source(named.trust, named.position, name_only))
    return kept


def fill(newer: BuyerDetails, older: BuyerDetails) -> BuyerDetails:
    """Fill in the details that are empty. A VAT ID stays with its address."""
    addressed = newer if newer.address_label else older
    addresses = [*newer.other_addresses, older.address, *older.other_addresses]
    others = [a for a in dict.fromkeys(addresses) if a and a != addressed.address]
    return BuyerDetails(
        name=newer.name or older.name,
        phone=newer.phone or older.phone,
        address=addressed.address,
        address_label=addressed.address_label,
        vat_id=newer.vat_id or addressed.vat_id,
        other_addresses=tuple(others[:OTHER_ADDRESSES_MAX]),
    )
