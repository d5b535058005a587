"""Previews the owner's text in a mail about a made-up order."""

from base64 import b64encode
from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.base.i18n import _, use_language
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.notifications import calls
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_layout import MailMessage, content_id
from cartnet.shop.notifications.mails.mail_logo import Logo, LogoCache
from cartnet.shop.notifications.results import MailPreview
from cartnet.shop.orders.results import Change, Order, ShownLine
from cartnet.shop.pricing.results import ShippingOption
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.entries import MailKind, MailTexts, PaymentMethod
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.validation import BANK_TRANSFER_DAYS_DEFAULT

_CHANGES: Final[dict[MailKind, tuple[str, str]]] = {
    "unpaid": ("unpaid", "unpaid"),
    "confirmed": ("paid", "placed"),
    "shipped": ("shipped", "placed"),
    "ready": ("packed", "placed"),
    "cancelled": ("cancelled", "cancelled"),
    "refunded": ("refunded", "cancelled"),
}
"""A change that causes each kind of mail, and the order's status after that change."""


class MailPreviewRoutes:
    """Serves ``preview_mail``, which needs no mail server.

    :param logos: None at a balancer, which cannot read pictures.
    """

    def __init__(
        self,
        routes: Routes,
        shop: SettingsCache,
        logos: LogoCache | None,
        wall: Callable[[], float],
    ) -> None:
        self._routes, self._shop, self._logos, self._wall = routes, shop, logos, wall
        routes.add(calls.PREVIEW_MAIL, self._preview)

    async def _preview(
        self, context: RequestContext[calls.PreviewMailArgs]
    ) -> MailPreview:
        await self._routes.require_right(context)
        args, settings = context.args, await self._shop.get()
        with use_language(settings.language):
            order = _sample_order(settings, args.kind, int(self._wall()))
        texts: dict[str, str] = {args.kind: args.text.strip()}
        mail = customer_mail(self._shop, order, owner_texts=MailTexts(**texts))
        assert mail is not None
        logo = None
        if self._logos is not None and mail.shop.logo is not None:
            logo = await self._logos.get(mail.shop.logo)
        return MailPreview(mail.subject, mail.text, _standalone_html(mail, logo))


def _standalone_html(mail: MailMessage, logo: Logo | None) -> str | None:
    """Return a mail's HTML with its pictures inside, or None if the template fails."""
    try:
        html = mail.html(logo)
        html.encode()
    except Exception:  # An edited template can raise anything.
        return None
    for _name, png in mail.embedded_pictures(logo):
        url = f"data:image/png;base64,{b64encode(png).decode()}"
        html = html.replace(f"cid:{content_id(png)}", url)
    return html


def _sample_order(settings: Settings, kind: MailKind, now: int) -> Order:
    """Make up an order for a kind of mail, with the shop's own instructions."""
    change, status = _CHANGES[kind]
    price = 25 * 10**settings.decimals
    order = Order(
        "example",
        status,
        (ShownLine("example", _("Product"), 1, price),),
        total=price,
        placed_at=now,
        number=1001,
        contact=Contact(name="Alex", email="alex@example.org"),
        changes=(Change(now, "operator", change, None),),
        currency=settings.currency,
        decimals=settings.decimals,
    )
    if kind == "unpaid":
        methods = {each.id: each for each in settings.payment_methods}
        transfer = methods.get("bank_transfer", PaymentMethod("bank_transfer"))
        days = transfer.days or BANK_TRANSFER_DAYS_DEFAULT
        return replace(order, payment_method=transfer, pay_by=now + days * 24 * 3600)
    if kind == "ready":
        texts = (each.instructions for each in settings.shipping_methods if each.pickup)
        pickup = ShippingOption(
            "pickup", _("Pickup"), 0, pickup=True, instructions=next(texts, None)
        )
        return replace(order, shipping_method=pickup)
    return order
