"""Finds changes to the settings that tell customers where to send their money."""

from typing import Final

import msgspec

from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.sample import SAMPLE_PAYMENT_METHODS

MAIL_TEXT_SUFFIX: Final = "_email_text"
"""Ends the name of each of the ``mail_texts``, which could name a bank account."""


class DetailChange(msgspec.Struct, frozen=True):
    """The old and the new value of a payment detail. An unset value is empty."""

    name: str
    old: str
    new: str


def compare(before: Settings, after: Settings) -> tuple[DetailChange, ...]:
    old, new = _details(before), _details(after)
    pairs = (DetailChange(n, old.get(n) or "", new.get(n) or "") for n in old | new)
    return tuple(each for each in pairs if each.old != each.new)


def adds_only_sample(before: Settings, changed: tuple[DetailChange, ...]) -> bool:
    """Return whether a first save only adds the sample's payment on delivery.

    That method names no account, so the owner needs no warning of it.
    """
    sample = Settings(payment_methods=SAMPLE_PAYMENT_METHODS)
    return not before.version and changed == compare(Settings(), sample)


def _details(settings: Settings) -> dict[str, str | None]:
    details = {
        "iban": settings.iban,
        "account_holder": settings.account_holder,
        "invoice_note": settings.invoice_note,  # It often names the bank account.
        "payment": settings.payment,
        "payment_url": settings.payment_url,
        "payment_text": settings.payment_text,
        "payment_methods": ", ".join(sorted(m.id for m in settings.payment_methods)),
    }
    for method in settings.payment_methods:
        details[f"{method.id}_name"] = method.name
        details[f"{method.id}_instructions"] = method.instructions
    for kind, text in msgspec.structs.asdict(settings.mail_texts).items():
        details[kind + MAIL_TEXT_SUFFIX] = text
    return details
