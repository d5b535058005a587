"""The Jinja2 environment for the templates in ``web_console/templates``."""

from collections.abc import Mapping, MutableMapping, Sequence
from dataclasses import dataclass, field
from datetime import date
from functools import lru_cache, partial
from typing import Any, Final, NamedTuple, override

import jinja2
import msgspec
from msgspec.structs import replace

from cartnet.base import i18n
from cartnet.base.currencies import Currency
from cartnet.base.i18n import _
from cartnet.base.limits import STOCK_MAX
from cartnet.base.translations import catalogue_for
from cartnet.shop.addresses.countries import address_form, country_codes
from cartnet.shop.catalogue.view import LOW_STOCK_MAX
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.drops import available_text, iso_time
from cartnet.web.pages.menu import MenuEntry, one_row_breakpoint
from cartnet.web.pages.option_filters import Swatches
from cartnet.web.pages.placeholders import placeholder
from cartnet.web.pages.script_constants import CONSTANTS
from cartnet.web.pages.static_files import STATIC, StaticFiles
from cartnet.web.pages.unit_prices import content_text, unit_price
from cartnet.web.pages.urls import (
    all_products_url,
    contact_url,
    is_uploaded,
    item_url,
    picture_url,
)

CARDS_CACHED_MAX: Final = 1_024
"""The most rendered product cards that a web server keeps. Cards are most of the work
of rendering a list.
"""

PAGE_REGIONS_MAX: Final = 64
"""Pages include the address form of the shop's country if it has at most this many
regions. Browsers fetch a larger one at the checkout.
"""


class Link(NamedTuple):
    name: str
    url: str
    is_current: bool = False


@dataclass(frozen=True)
class Page:
    """A page that is ready to be rendered.

    :ivar values: the template's own variables.
    :ivar canonical: the path that search engines should list, or None if they should
        not list the page.
    :ivar preview: the Open Graph properties, for link previews.
    :ivar structured_data: the schema.org objects that describe the page.
    :ivar status: the HTTP status of the response.
    :ivar title_has_shop_name: whether the head need not add that name to the title.
    """

    template: str
    title: str
    values: Mapping[str, Any] = field(default_factory=dict)
    description: str | None = None
    canonical: str | None = None
    preview: Mapping[str, str] = field(default_factory=dict)
    structured_data: tuple[Mapping[str, Any], ...] = ()
    status: int = 200
    title_has_shop_name: bool = False


class _Environment(jinja2.Environment):
    """Gives templates a copy of the globals. Jinja2's ``ChainMap`` is slow to read."""

    @override
    def make_globals(self, d: MutableMapping[str, Any] | None) -> dict[str, Any]:
        return {**self.globals, **(d or {})}


class Templates:
    """The templates, each compiled at its first use.

    :param is_demo: whether the pages belong to the demo cluster.
    """

    def __init__(self, files: StaticFiles, is_demo: bool = False) -> None:
        sources = {
            path.name: path.read_text("utf-8")
            for path in files.templates.glob("*.html")
        }
        environment = _Environment(
            loader=jinja2.DictLoader(sources),
            autoescape=True,
            auto_reload=False,
            undefined=jinja2.StrictUndefined,
            trim_blocks=True,
            lstrip_blocks=True,
        )
        i18n.install_in_templates(environment)
        # Jinja2's own alias looks the function up again at every call.
        environment.globals["_"] = environment.globals["gettext"]
        environment.policies["json.dumps_kwargs"] = {"separators": (",", ":")}
        environment.globals |= {**CONSTANTS, "static": f"{STATIC}{files.version}"}
        environment.globals["is_demo"] = is_demo
        environment.globals["outside"] = files.outside
        environment.globals["theme"] = files.theme
        environment.globals["slots"] = files.theme.slots if files.theme else {}
        environment.filters |= {
            "address_form": _address_form,
            "available_text": available_text,
            "contact_url": contact_url,
            "content_text": content_text,
            "date": lambda day: i18n.format_date(date.fromisoformat(day)),
            "expected_text": _expected_text,
            "integer": i18n.format_number,
            "iso_time": iso_time,
            "item_url": item_url,
            "picture_url": picture_url,
            "placeholder": placeholder,
            "tenths": _format_tenths,
            "unit_price": unit_price,
        }
        environment.tests["uploaded"] = is_uploaded
        self._environment = environment
        self._card = lru_cache(CARDS_CACHED_MAX)(self._render_card)

    def render(
        self,
        page: Page,
        shop: Settings,
        today: str,
        menu: Sequence[MenuEntry] | None = None,
        **values: Any,
    ) -> bytes:
        """Render a page in the current language, on a date such as ``2026-12-31``.

        :param menu: the header's menu. The default is the saved links alone.
        """
        if menu is None:
            menu = [MenuEntry(link) for link in shop.menu]
        elif len(menu) < len(shop.menu):
            # Templates check `shop.menu` to decide whether there is a menu at all.
            shop = replace(shop, menu=tuple(entry.link for entry in menu))
        language = i18n.current_language()
        currency = Currency(shop.currency, shop.decimals)
        swatches = Swatches(shop)

        def shown_stock(stock: int) -> int:
            """Return ``stock``, or ``STOCK_MAX`` (untracked) if pages do not show it.

            Pages show only low stock, so most sales leave the pages unchanged.
            """
            is_shown = stock <= (LOW_STOCK_MAX if shop.public_stock else 0)
            return stock if is_shown else STOCK_MAX

        def card(item: DisplayItem, lazy: bool, level: int = 2) -> str:
            stock = shown_stock(item.group_stock or item.stock)
            day = today if item.preorder_date else ""
            shown = replace(
                item,
                stock=stock,
                group_stock=None,
                shown_on=day,
                timezone=shop.timezone if item.available_from else "",
                is_shop_closed=shop.closed,
                colours=swatches.colours_of(item),
                variant_options=None,
            )
            encoded = msgspec.json.encode(shown)
            return self._card(encoded, currency, language, lazy, level)

        template = self._environment.get_template(page.template)
        values |= {
            "card": card,
            "menu_entries": menu,
            "menu_breakpoint": one_row_breakpoint(shop, menu),
            "shown_stock": shown_stock,
            "all_products_url": all_products_url(shop),
            "money": partial(i18n.format_money, currency=currency),
            "language": language,
            "today": today,
            "is_translated": bool(catalogue_for(language).messages),
        }
        return template.render(page.values, page=page, shop=shop, **values).encode()

    def _render_card(
        self,
        item: bytes,
        currency: Currency,
        _language: str,
        lazy: bool,
        level: int = 2,
    ) -> str:
        """Render a product's card.

        :param _language: the current language, as a part of the cache's key.
        :param level: the level of the card's heading, such as 2 for ``<h2>``.
        """
        components: Any = self._environment.get_template("components.html").module
        money = partial(i18n.format_money, currency=currency)
        markup: str = components.card(
            msgspec.json.decode(item, type=DisplayItem), money, lazy, level
        )
        return markup


def _format_tenths(number: float) -> str:
    """Format a number with one decimal, even if that is a zero."""
    point: str = i18n.current_locale().number_symbols["latn"]["decimal"]
    return f"{number:.1f}".replace(".", point)


def _expected_text(day: str, today: str) -> str:
    """Say when a pre-order is expected, as ``js/shop/items/preorders.js`` does."""
    if day < today:
        text = _("Delayed, was expected on %(date)s")
    else:
        text = _("Expected to ship on %(date)s")
    return text % {"date": i18n.format_date(date.fromisoformat(day))}


def _address_form(country: str | None) -> object:
    """Return the response of ``get_address_form``, or None if pages leave it out."""
    if country is None or country not in country_codes():
        return None
    form = address_form(country)
    return msgspec.to_builtins(form) if len(form.regions) <= PAGE_REGIONS_MAX else None
