"""The letterheads, links and dates that all of the shop's mails share."""

from collections.abc import Iterator
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.base.i18n import _, format_datetime, use_language
from cartnet.shop.notifications.mails.mail_layout import (
    Letterhead,
    Link,
    break_links,
    isolate_bidi,
)
from cartnet.shop.settings.cache import SettingsCache

_GREETED_NAME_LENGTH: Final = 50


def owner_letterhead(shop: SettingsCache) -> Letterhead:
    """Return the letterhead of mails to the shop's owner, which are in English."""
    settings = shop.current
    return Letterhead(
        settings.name,
        logo=settings.logo,
        accent=settings.accent,
        always_light=settings.always_light,
    )


def customer_letterhead(
    shop: SettingsCache, withdrawal_form: str = "/withdraw"
) -> Letterhead:
    """Return the letterhead of customers' mails, with links to the legal pages."""
    settings = shop.current
    pages = [(page.name, page.url) for page in settings.pages]
    if settings.withdrawal:
        with use_language(settings.language):
            pages.append((_("Withdraw from contract here"), withdrawal_form))
    footer = "\n".join(filter(None, [settings.footer_contact, settings.footer]))
    return owner_letterhead(shop)._replace(
        language=settings.language,
        address=settings.address,
        footer=footer or None,
        links=[link for name, url in pages for link in shop_link(shop, name, url)],
        contact=settings.footer_contact,
    )


def greeting(shop: SettingsCache, name: str | None) -> str:
    """Greet a customer by name, unless that is long enough to be a stranger's spam."""
    name = " ".join((name or "").split())
    with use_language(shop.current.language):
        if not 0 < len(name) <= _GREETED_NAME_LENGTH:
            return _("Hello,")
        return _("Hello %(name)s,") % {"name": isolate_bidi(break_links(name))}


def shop_link(shop: SettingsCache, label: str, url: str) -> Iterator[Link]:
    """Yield a link, unless ``url`` is only a path and the shop has no public URL."""
    if not url.startswith("/"):
        yield Link(label, url)
    elif shop.config.url is not None:
        yield Link(label, shop.config.url.rstrip("/") + url)


def format_time(shop: SettingsCache, at: int) -> str:
    """Return a date and time in the shop's time zone."""
    return format_datetime(datetime.fromtimestamp(at, ZoneInfo(shop.current.timezone)))
