"""Turns a checkout's address and contact fields into the order's recipient."""

from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.base.errors import ApiError
from cartnet.shop.checkout.calls import CheckoutArgs
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders import contact_arguments, contacts


def with_recipient(command: BeginCheckout, args: CheckoutArgs) -> BeginCheckout:
    """Return a command with the recipient."""
    recipient = contact_arguments.merge(contacts.NO_CONTACT, args)
    if (args.marketing_consent or "").strip() and args.has_email:
        # The wording is not compared with the setting, because a retry must send the
        # same arguments even if the setting has been edited since.
        recipient = replace(recipient, marketing_consent=args.marketing_consent)
    if args.contact is None and recipient == contacts.NO_CONTACT:
        return command
    return replace(
        command,
        contact=contacts.encode(recipient),
        found_by=contacts.search_text(recipient),
    )


def check_required_fields(
    command: BeginCheckout, required: tuple[str, ...]
) -> ApiError | None:
    """Return an error if a checkout lacks a contact field that the shop requires."""
    if not required:
        return None
    contact = contacts.decode(command.contact) or Contact()
    for name in required:
        if getattr(contact, name) is None:
            return ApiError(
                "bad_request", f"contact.{name} is missing: this shop requires it"
            )
    return None
