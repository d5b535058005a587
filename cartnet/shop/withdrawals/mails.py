"""The mails that are sent when a customer withdraws from a purchase."""

from collections.abc import Iterator

from cartnet.base.i18n import _, use_language
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    break_links,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    customer_letterhead,
    format_time,
    owner_letterhead,
    shop_link,
)
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.withdrawals.results import Withdrawal


def acknowledgement(shop: SettingsCache, withdrawal: Withdrawal) -> MailMessage:
    """Return the mail that confirms a withdrawal's content, date and time.

    The mail goes to the customer. It must reveal nothing about the order, because
    anyone can submit a withdrawal with any e-mail address.
    """
    with use_language(shop.current.language):
        receipt = _("We received the following statement on %(date)s.")
        blocks: list[Block] = [
            receipt % {"date": format_time(shop, withdrawal.received_at)},
            *_statement(withdrawal),
            _(
                "This message confirms only that we have received your statement. We "
                "will check it, and contact you about the next steps."
            ),
            _("If you did not send this statement, please let us know."),
        ]
        return MailMessage(
            withdrawal.email,
            _("We have received your withdrawal"),
            blocks,
            withdrawal.received_at,
            customer_letterhead(shop),
        )


def owner_mail(shop: SettingsCache, owner: str, withdrawal: Withdrawal) -> MailMessage:
    """Return the mail that reports a withdrawal to the shop's owner."""
    with use_language("en"):
        date = format_time(shop, withdrawal.received_at)
        blocks: list[Block] = [
            f"This statement was received on {date}. Nothing has been cancelled or "
            "refunded.",
            # The mail does not wait until the statement is compared with its order.
            "Anyone can send the form. Before you refund, check under Withdrawals that "
            "it comes from the order's customer.",
            *_statement(withdrawal),
            *shop_link(shop, "Open the withdrawals", "/operator#/withdrawals"),
        ]
    letterhead = owner_letterhead(shop)
    return MailMessage(
        owner, "New withdrawal", blocks, withdrawal.received_at, letterhead
    )


def _statement(withdrawal: Withdrawal) -> Iterator[str]:
    yield _("I hereby withdraw from the following contract.")
    for label, value in (
        (_("Order number or contract"), _as_text(withdrawal.contract)),
        (_("Items or message"), _as_text(withdrawal.text or "")),
        (_("Name"), _as_text(withdrawal.name)),
        (_("Email address"), isolate_bidi(withdrawal.email)),
    ):
        if value:
            yield f"{label}:\n{value}"
    yield _("Reference %(reference)s") % {"reference": withdrawal.id}


def _as_text(typed: str) -> str:
    """Format user input so that a mail client shows it as plain text.

    It then forms no link, and right-to-left text cannot reorder the rest of the mail.
    """
    return isolate_bidi(break_links(typed))
