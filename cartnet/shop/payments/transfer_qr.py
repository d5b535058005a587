"""The QR code from which banking apps fill in a transfer in euros (EPC069-12, 3.1)."""

from decimal import Decimal
from functools import lru_cache
from typing import Final

import segno

from cartnet.base.i18n import pgettext, use_language
from cartnet.shop.addresses.model import EU_COUNTRIES
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.state import is_owed_on_invoice
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.seller_fields import is_in_bank_details

_EEA_COUNTRIES: Final = (*EU_COUNTRIES, "IS", "LI", "NO")
"""An account in any other country needs a BIC, which the settings do not have."""

_PAYLOAD_BYTES: Final = 331
_REFERENCE_CHARACTERS: Final = 140
_CENT: Final = Decimal("0.01")
_LARGEST_AMOUNT: Final = Decimal("999999999.99")


def transfer_reference(settings: Settings, order: Order) -> str:
    """Return the payment reference, as the order's page and its invoice give it."""
    with use_language(settings.language):
        reference = pgettext("payment reference", "order %(number)s")
    return reference % {"number": order.number or order.id}


def transfer_code(settings: Settings, order: Order) -> segno.QRCode | None:
    """Return the code for an order that awaits a transfer in euros, if it has one."""
    method = order.payment_method
    is_owed = order.stage == "unpaid" or is_owed_on_invoice(order)
    if not is_owed or method is None or method.id != "bank_transfer":
        return None
    if order.currency != "EUR" or order.decimals is None:
        return None
    euros = Decimal(order.total or 0).scaleb(-order.decimals)
    reference = transfer_reference(settings, order)
    payload = _payload(settings, method.instructions or "", euros, reference)
    return _encode(payload) if payload else None


def _payload(
    settings: Settings, details: str, euros: Decimal, reference: str
) -> bytes | None:
    """Return a code's content, or None if anything would have to be cut or rounded.

    :param details: The bank details that the customer sees beside the code. They date
        from her order, so there is no code unless they name today's account.
    """
    iban, holder = settings.iban, settings.account_holder
    if not (iban and holder and iban.startswith(_EEA_COUNTRIES)):
        return None
    if not is_in_bank_details(iban, details) or holder not in details:
        return None
    if not _CENT <= euros <= _LARGEST_AMOUNT or euros % _CENT:
        return None
    header = ["BCD", "002", "1", "SCT"]  # Version 2 needs no BIC, and 1 means UTF-8.
    # The empty fields are the BIC, the purpose code and the structured reference.
    fields = [*header, "", holder, iban, f"EUR{euros:.2f}", "", "", reference]
    # A line break of any kind inside a field would shift the fields after it.
    payload = "\n".join(" ".join(field.split()) for field in fields).encode()
    fits = len(payload) <= _PAYLOAD_BYTES and len(reference) <= _REFERENCE_CHARACTERS
    return payload if fits else None


@lru_cache(32)
def _encode(payload: bytes) -> segno.QRCode:
    """Encode a payload with error correction level M, the only one that is allowed."""
    return segno.make_qr(payload, error="M", boost_error=False, mode="byte")
