"""Turns the arguments of a checkout or a correction into an order's stored contact.

The leader does this before it proposes the command. A state machine must not, because
address formats and Unicode data differ between releases, so replicas could diverge.
"""

from typing import Any, Final, Protocol

from msgspec.structs import asdict, replace

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.shop.addresses.calls import AddressArgs
from cartnet.shop.addresses.countries import (
    country_codes,
    format_address,
    normalise_address,
)
from cartnet.shop.checkout.calls import ContactArgs
from cartnet.shop.orders.calls import CorrectOrderArgs
from cartnet.shop.orders.contacts import StoredContact

_OTHER_VAT_PREFIXES: Final = ("EL", "XI")
"""The VAT IDs of Greece and Northern Ireland start with these, not with ISO codes."""


class ContactArguments(Protocol):
    """The arguments that ``checkout`` and ``correct_order`` share."""

    @property
    def contact(self) -> ContactArgs | None: ...
    @property
    def address(self) -> AddressArgs | None: ...
    @property
    def billing_address(self) -> AddressArgs | None: ...
    @property
    def vat_id(self) -> str | None: ...


def merge(stored: StoredContact, args: ContactArguments) -> StoredContact:
    """Return a contact in which the given values replace the stored ones.

    :raises ApiError: ``bad_request`` with the detail ``field``.
    """
    given = {} if args.contact is None else asdict(args.contact)
    new: dict[str, Any] = {name: text for name, text in given.items() if text}
    if args.address is not None:
        address = normalise_address(args.address)
        label = format_address(address)
        new |= {"postal_address": address, "name": address.name, "address": label}
    if args.billing_address is not None:
        address = normalise_address(args.billing_address, "billing_address.")
        new |= {"billing_address": address, "billing_label": format_address(address)}
    if args.vat_id is not None:
        new["vat_id"] = _normalise_vat_id(args.vat_id)
    return replace(stored, **new)


def correct(stored: StoredContact, args: CorrectOrderArgs) -> StoredContact:
    """Return an order's contact with a correction applied.

    The contact's name and its postal address are kept consistent with each other.
    Marketing consent was given for one email address, so it ends if that changes.

    :raises ApiError: ``bad_request`` with the detail ``field``.
    """
    # The source has a column of its own.
    removed = replace(stored, **{key: None for key in args.remove if key != "source"})
    if removed.billing_address is None:
        removed = replace(removed, billing_label=None)
    corrected = merge(removed, args)
    if corrected.email != stored.email:
        corrected = replace(corrected, marketing_consent=None)
    if args.address is not None or stored.postal_address is None:
        return corrected
    if corrected.address != stored.address:
        raise ApiError(
            "bad_request",
            "contact.address cannot be changed, because this order's address has"
            " separate fields. Send address instead.",
            {"field": "contact.address"},
        )
    assert corrected.name is not None, "an address has a name, which cannot be removed"
    address = replace(stored.postal_address, name=corrected.name)
    return replace(corrected, postal_address=address)


def _normalise_vat_id(given: str) -> str | None:
    """Return a VAT ID in capitals and without spaces, or None if it is blank."""
    vat_id = given.replace(" ", "").upper()
    if not vat_id:
        return None
    prefix = vat_id[:2]
    is_known = prefix in country_codes() or prefix in _OTHER_VAT_PREFIXES
    if not is_known or not any(map(str.isdigit, vat_id)):
        raise ApiError(
            "bad_request",
            "vat_id must be a country's code and a number, such as DE123456789, not"
            f" {quote_value(given)}",
            {"field": "vat_id", "reason": "invalid"},
        )
    return vat_id
