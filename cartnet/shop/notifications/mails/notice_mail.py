"""The owner's mails about access, payment details, payments, prices and restores."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple
from urllib.parse import urlsplit

import msgspec

from cartnet.base.currencies import Currency, iso_decimals
from cartnet.base.i18n import format_money
from cartnet.config.shop import ShopConfig
from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    Letterhead,
    MailMessage,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import format_time, shop_link
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.payment_details import MAIL_TEXT_SUFFIX

_Details = Mapping[str, str]

_IF_UNEXPECTED: Final = (
    "If you did not expect this, somebody may have stolen a login. Act at once: the"
    ' owner\'s guide lists the steps under "If a login is stolen".'
)

_CHANGES: Final = {
    "changed": "The operator's password was changed.",
    "reset": "The operator's password was reset with a command on the server.",
    "enabled": "A second factor was set up for the operator.",
    "removed": "The operator's second factor was removed.",
    "required": "Staff now need a second factor.",
    "optional": "Staff no longer need a second factor.",
}

_LOGIN_CHANGES: Final = {
    "password_changed": "The password of {} was changed.",
    "password_reset": "The password of {} was changed with a reset link.",
    "email_changed": "The email address of {} was changed.",
    "email_removed": "The email address of {} was removed.",
    "factor_enabled": "A second factor was set up for {}.",
    "factor_disabled": "The second factor of {} was turned off.",
    "factor_removed": "The second factor of {} was removed with a command on the"
    " server.",
}

_LABELS: Final = {
    "iban": "IBAN",
    "payment_url": "Payment page",
    # The method may be one of the owner's own, so its labels name no bank.
    "bank_transfer_name": "Name of the transfer at checkout",
    "bank_transfer_instructions": "Instructions for the transfer",
}

_UNMATCHED_REASONS: Final = {
    "wrong_amount": "The order has a different total.",
    "already_paid": "The order was already paid.",
    "unknown_order": "The shop has no such order.",
}


def _quote(text: str) -> str:
    """Quote text that a thief may have written. It gets no link or line of its own."""
    line = " / ".join(filter(None, map(str.strip, text.splitlines())))
    return f'"{isolate_bidi(break_links(line))}"' if line else "nothing"


def _changes_only_mail_texts(details: _Details) -> bool:
    names = [key for key in details if key.startswith("old ")]
    return bool(names) and all(name.endswith(MAIL_TEXT_SUFFIX) for name in names)


def _describe_details(shop: SettingsCache, details: _Details) -> Iterator[str]:
    changed = "how customers pay"
    if _changes_only_mail_texts(details):
        changed = "the text of customers' emails, which could say where to pay"
    yield f"{_quote(details['by'])} changed {changed}."
    for name in [key.removeprefix("old ") for key in details if key.startswith("old ")]:
        label = _LABELS.get(name) or name.replace("_", " ").capitalize()
        old, new = details[f"old {name}"], details[f"new {name}"]
        if name == "payment_methods":
            old, new = (
                ids.replace("bank_transfer", "transfer").replace("_", " ")
                for ids in (old, new)
            )
        yield f"{label}\nBefore: {_quote(old)}\nNow: {_quote(new)}"


def _describe_rights(shop: SettingsCache, details: _Details) -> Iterator[str]:
    name = _quote(details["name"])
    old, new = (details.get(key, "").replace(" ", ", ") for key in ("old", "new"))
    # The operator's page has another name for this permission.
    old, new = (each.replace("catalogue", "products") for each in (old, new))
    if "old" not in details:
        yield f"{name} was added, with these permissions: {new or 'none'}."
    elif "new" not in details:
        yield f"{name} was removed."
    else:
        yield f"The permissions of {name} were changed.\nBefore: {old}\nNow: {new}"


def _describe_change(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield _CHANGES.get(details["change"], details["change"])


def _describe_login(shop: SettingsCache, details: _Details) -> Iterator[str]:
    sentence = _LOGIN_CHANGES.get(details["change"], "The login of {} was changed.")
    yield sentence.format(_quote(details["name"]))


def _describe_webhook(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield (
        f"{_quote(details['by'])} set the address of webhook #{details['id']}, which"
        " receives orders and their customers' details."
    )


def _describe_payment(shop: SettingsCache, details: _Details) -> Iterator[str]:
    currency = Currency(shop.current.currency, shop.current.decimals)
    if (code := details["currency"]) and code != currency.code:
        currency = Currency(code, iso_decimals(code))
    number = details.get("number")
    order = f"order {number}" if number else f"the order {_quote(details['order'])}"
    yield (
        f"{format_money(int(details['amount']), currency)} arrived for {order},"
        f" with the reference {_quote(details['reference'])}."
        f" {_UNMATCHED_REASONS.get(details['reason'], '')}"
    )


def _describe_restore(shop: SettingsCache, details: _Details) -> Iterator[str]:
    cause = "The shop went back to an earlier state, so its"
    if details.get("cause") == "database":
        cause = (
            "The shop's database was interrupted: by a crash, a failover, a restore or"
            " a long stop. A crash or a stop normally loses nothing, but the shop"
            " cannot tell which it was, so its"
        )
    yield (
        f"{cause} latest orders, payments, shipments, cancellations and refunds may be"
        " missing. Refunds that it shows as due may have been sent. Orders that it"
        " shows as unpaid may have been paid."
        " They do not expire until you finish the review, or until"
        f" {format_time(shop, int(details['ends_at']))}."
    )


def _describe_skipped_numbers(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield (
        "The shop has started again after an interruption that began at about"
        f" {format_time(shop, int(details['last_run']))}. It cannot tell a power cut"
        " or a crash from an old copy of the server that was put back. So that no"
        f" number is used twice, order numbers continue at {details['next_order']}, and"
        " the next invoice begins a new series."
    )
    if ends_at := details.get("ends_at"):
        yield (
            "Older unpaid orders may have been paid meanwhile. They do not expire until"
            " you finish the review, or until"
            f" {format_time(shop, int(ends_at))}."
        )


def _describe_sale_price(shop: SettingsCache, details: _Details) -> Iterator[str]:
    currency = Currency(shop.current.currency, shop.current.decimals)
    yield (
        f"The sale {_quote(details['sale'])} has ended, but an edit or import gave the"
        f" item {_quote(details['item'])} its sale price as the regular price. Before,"
        f" it cost {format_money(int(details['price']), currency)}."
    )


def _describe_ignored_price(shop: SettingsCache, details: _Details) -> Iterator[str]:
    currency = Currency(shop.current.currency, shop.current.decimals)
    yield (
        f"The sale {_quote(details['sale'])} has ended, but a connected program wrote"
        f" its price to the item {_quote(details['item'])}. The shop ignored that"
        f" price, and kept the regular one of"
        f" {format_money(int(details['price']), currency)}."
    )


def _describe_held_mail(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield (
        f"An email about the order {details['order']} was not sent, because many unpaid"
        " orders came from one network address. Further emails may be suppressed too."
    )


def _describe_wrong_codes(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield (
        f"Somebody entered the right password of {_quote(details['name'])}, but then"
        " several wrong codes for the second factor."
    )


def _describe_expiry(shop: SettingsCache, details: _Details) -> Iterator[str]:
    yield (
        f"The API token {_quote(details['name'])} expires on"
        f" {format_time(shop, int(details['ends_at']))}. The program that uses it will"
        " then lose access to the shop."
    )


class _Kind(NamedTuple):
    """The texts for one kind of notice. ``describe`` yields a notice's paragraphs."""

    title: str
    describe: Callable[[SettingsCache, _Details], Iterator[str]] | None
    advice: str = _IF_UNEXPECTED
    page: str = "/operator"


_KINDS: Final = {
    "payment_details": _Kind("The payment details have changed", _describe_details),
    "staff": _Kind("The staff list has changed", _describe_rights),
    "token": _Kind("The API tokens or apps have changed", _describe_rights),
    "token_expiry": _Kind(
        "An API token expires soon",
        _describe_expiry,
        "Under Settings, API tokens, create a new token with the same permissions."
        " Enter it in the program, and then revoke the old one. If the program receives"
        " webhooks, have it register them again. You get no further reminder.",
        "/operator#/programs",
    ),
    "webhook": _Kind("Orders are sent to a new address", _describe_webhook),
    "password": _Kind("The operator's password has changed", _describe_change),
    "totp": _Kind("The second factor for logins has changed", _describe_change),
    "staff_login": _Kind(
        "A staff member's login has changed",
        _describe_login,
        "Ask your colleague whether they know of this. If they do not, somebody may"
        " have stolen their login. Remove them under Settings, Staff at once, and"
        ' follow the steps in the owner\'s guide under "If a login is stolen".',
    ),
    "wrong_codes": _Kind(
        "A password may have been stolen",
        _describe_wrong_codes,
        "Unless the account's user mistyped the codes, they should change their"
        " password at once. A recovery code lets them log in without waiting.",
    ),
    "mail_held_back": _Kind(
        "Emails to customers were suppressed",
        _describe_held_mail,
        "If the orders are real, send the emails from each order's page, and have"
        " [console] proxies and [mail] unpaid_per_client checked in cartnet.ini."
        " Otherwise discard them. While any are listed, you are not told again.",
        "/operator#/orders",
    ),
    "unmatched_payment": _Kind(
        "A payment matches no order",
        _describe_payment,
        "Check whether the customer has received goods for this money, and whether it"
        " has been refunded.",
        "/operator#/orders",
    ),
    "sale_price_stored": _Kind(
        "Products may still have their sale prices",
        _describe_sale_price,
        "If you did not intend this, a connected program may have written back the"
        " prices that it read during the sale. Check all products of the sale: this"
        " mail names only the first, and is sent at most once an hour.",
    ),
    "sale_price_ignored": _Kind(
        "A program tried to keep the prices of a sale",
        _describe_ignored_price,
        "The shop ignores such prices for only a day after a sale. Make sure that the"
        " program stops sending them. To keep a price, enter it in the product's form."
        " This mail names only the first product, and is sent at most once an hour.",
    ),
    "numbers_skipped": _Kind(
        "Order and invoice numbers have changed after an interruption",
        _describe_skipped_numbers,
        "Tell your accountant about the new series. If the shop was simply off, nothing"
        " is lost. If it took orders after that time, they are missing: ask whoever"
        " runs the server to restore the latest backup.",
        "/operator#/restore-review",
    ),
    "restore_review": _Kind(
        "Recent changes may be missing: please review the orders",
        _describe_restore,
        "Compare the orders in the review with your account statement and your"
        " parcels. The review also lists who has access, in case a removal was undone."
        " Customers who unsubscribed recently may count as consenting again.",
        "/operator#/restore-review",
    ),
}


def notice_mail(
    shop: SettingsCache, to: str, notices: Sequence[OwnerNoticeRow], *, is_brief: bool
) -> MailMessage:
    """Return one mail about notices of the same kind.

    :param is_brief: Whether to leave out everything but the notices' times.
    """
    name = notices[0].kind
    kind = _KINDS.get(name, _Kind(name, None))  # A newer release may have queued it.
    if name == "payment_details" and not is_brief:
        details = [msgspec.json.decode(each.details) for each in notices]
        if all(map(_changes_only_mail_texts, details)):
            kind = kind._replace(title="The text of customers' emails has changed")
    blocks: list[Block] = []
    for notice in notices:
        first = f"{kind.title}. The details could not be mailed."
        others: list[str] = []
        if kind.describe is not None and not is_brief:
            first, *others = kind.describe(shop, msgspec.json.decode(notice.details))
        blocks += [f"{format_time(shop, notice.at)}:\n{first}", *others]
    blocks += [kind.advice, *shop_link(shop, "Open the operator's page", kind.page)]
    # The name becomes the sender and starts the subject, so staff must not choose it.
    sender = shop.from_file.name
    if sender == ShopConfig().name:
        sender = urlsplit(shop.config.url or "").hostname or sender
    return MailMessage(to, kind.title, blocks, notices[-1].at, Letterhead(sender))
