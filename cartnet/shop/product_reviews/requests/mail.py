"""The mail that asks a customer to review what she has bought."""

from collections.abc import Iterator, Sequence

from cartnet.base.contact import Contact
from cartnet.base.i18n import _, use_language
from cartnet.shop.notifications.mails.mail_layout import (
    Block,
    MailMessage,
    QuietLink,
    isolate_bidi,
)
from cartnet.shop.notifications.mails.mail_parts import (
    customer_letterhead,
    greeting,
    shop_link,
)
from cartnet.shop.orders.results import Order
from cartnet.shop.settings.cache import SettingsCache


def request_mail(
    shop: SettingsCache,
    order: Order,
    products: Sequence[str],
    at: int,
    *,
    can_reply: bool,
    unsubscribe_token: str | None = None,
) -> MailMessage:
    """Return the request for an order that has consent. It asks for any opinion.

    :param products: The names of the products that the order can review.
    :param can_reply: Whether a reply reaches the shop. If not, the customer is told to
        object through the shop's contact details.
    :param unsubscribe_token: The token for the link that unsubscribes. Without it, the
        mail has no such link.
    """
    contact = order.contact or Contact()
    assert contact.email is not None, "consent is stored only with an email address"
    page = f"/#/orders/{order.id}?key={order.access_key}&show=reviews"
    unsubscribe_url = None
    if unsubscribe_token is not None and shop.config.url is not None:
        path = f"/unsubscribe?token={unsubscribe_token}"
        unsubscribe_url = shop.config.url.rstrip("/") + path
    with use_language(shop.current.language):
        title = _("How was your order %(number)s?") % {"number": order.number}
        blocks: list[Block] = [
            _(
                "Would you like to review what you bought? Whether you are happy with "
                "it or not, your opinion helps other customers."
            ),
            isolate_bidi("\n".join(products)),
            *shop_link(shop, _("Write a review"), page),
            _(
                "You are getting this email because you agreed to hear from us when "
                "you ordered. We will not ask about this order again."
            ),
        ]
        if unsubscribe_url is None:
            blocks.append(_how_to_object(shop, can_reply=can_reply))
        else:
            blocks += _how_to_unsubscribe(unsubscribe_url, can_reply=can_reply)
    # The contact of a gift names its recipient, and the billing address its buyer.
    hello = greeting(shop, (order.billing_address or contact).name)
    form = f"/withdraw#order={order.id}&key={order.access_key}"
    letterhead = customer_letterhead(shop, withdrawal_form=form)
    return MailMessage(
        contact.email,
        title,
        blocks,
        at,
        letterhead,
        greeting=hello,
        unsubscribe_url=unsubscribe_url,
    )


def _how_to_unsubscribe(url: str, *, can_reply: bool) -> Iterator[Block]:
    yield _(
        "If you do not want any more emails like this, you can unsubscribe at any "
        "time, free of charge."
    )
    yield QuietLink(_("Unsubscribe"), url)
    if can_reply:
        yield _("You can also reply to this email and tell us.")


def _how_to_object(shop: SettingsCache, *, can_reply: bool) -> str:
    if can_reply:
        return _(
            "If you do not want any more emails like this, reply to this email and "
            "tell us. You can do so at any time, free of charge."
        )
    advice = _(
        "If you do not want any more emails like this, you can tell us at any time, "
        "free of charge:"
    )
    return f"{advice}\n{isolate_bidi(shop.current.footer_contact or '')}"
