"""The fields of an order's contact details, such as the recipient's name.

To add a field, append it to :class:`Contact` with the newest format version, and give
it a validated type in :class:`cartnet.shop.checkout.calls.ContactArgs`. The setting
``ask``, the checkout form, the pages, the mails and the export then include it.
"""

from dataclasses import KW_ONLY, dataclass
from typing import Annotated, Final, get_type_hints

import msgspec

from cartnet.base import versions
from cartnet.base.translatable import N_


@dataclass(frozen=True)
class ContactField:
    """Declares how a field of :class:`Contact` is labelled, shown and versioned.

    :ivar label: The field's name for people, in English.
    :ivar since: The format version that added it. A shard refuses the field until the
        shard has been upgraded to that version.
    :ivar optional: Whether customers may leave it empty when the shop asks for it. The
        checkout form does not remember such a field for the next order.
    :ivar multiline: Whether its text may have several lines.
    :ivar own_layout: Whether each page, mail and export has code of its own to show the
        field. All other fields are listed under their labels.
    """

    label: str
    _: KW_ONLY
    since: int
    optional: bool = False
    multiline: bool = False
    own_layout: bool = False


class Contact(msgspec.Struct, frozen=True, omit_defaults=True):
    """The contact details of an order's recipient, as the customer entered them.

    :ivar address: The delivery address as text, which may span lines.
    :ivar note: The customer's message to the shop.
    """

    # Do not reorder the fields: idempotency keys are stored with a hash of the encoded
    # contact.
    name: Annotated[
        str | None, ContactField(N_("Name"), since=versions.V4, own_layout=True)
    ] = None
    email: Annotated[
        str | None,
        ContactField(N_("Email address"), since=versions.V4, own_layout=True),
    ] = None
    address: Annotated[
        str | None,
        ContactField(
            N_("Postal address"), since=versions.V4, multiline=True, own_layout=True
        ),
    ] = None
    phone: Annotated[
        str | None, ContactField(N_("Phone number"), since=versions.V4, own_layout=True)
    ] = None
    note: Annotated[
        str | None,
        ContactField(
            N_("Order note"),
            since=versions.V4,
            optional=True,
            multiline=True,
            own_layout=True,
        ),
    ] = None


CONTACT_FIELDS: Final[dict[str, ContactField]] = {
    name: hint.__metadata__[0]
    for name, hint in get_type_hints(Contact, include_extras=True).items()
}
"""The :class:`ContactField` annotation of each field, by the field's name."""


def labelled_values(contact: Contact | None) -> list[tuple[str, str | None]]:
    """Return the label and value of each contact field without ``own_layout``."""
    return [
        (field.label, None if contact is None else getattr(contact, name))
        for name, field in CONTACT_FIELDS.items()
        if not field.own_layout
    ]
