"""Loads the static pages and assets once and serves them from memory.

Asset URLs contain a hash of all assets, so browsers can cache them indefinitely and
never mix two releases. Pages refer to that hash and are revalidated on every request.
"""

import json
import re
from functools import cache
from hashlib import sha256
from html import escape
from pathlib import Path
from typing import Final

from cartnet import __version__
from cartnet.base.environment import OutsideAccess
from cartnet.base.translations import (
    catalogue_files,
    catalogue_for,
    closest_translation,
)
from cartnet.config.shop import ShopConfig
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.http.static_file import REVALIDATE, StaticFile
from cartnet.web.pages.accent_styles import accent_styles
from cartnet.web.pages.bundles import (
    OPERATOR_BUNDLE,
    OPERATOR_MAIN,
    bundles,
    operator_bundle,
    operator_styles,
)
from cartnet.web.pages.colour_fallbacks import add_colour_fallbacks
from cartnet.web.pages.script_constants import constants_module
from cartnet.web.pages.theme import Theme

STATIC: Final = "/static/"
"""The URL prefix of assets in the pages' source."""

_REHEARSAL_BANNER: Final = (
    b'<aside class="notice warn banner" id="rehearsal">This is a rehearsal, not the'
    b" real shop. It sends no emails and takes no payments.</aside>\n"
)
_TITLE: Final = re.compile(rb"<title>.*</title>")
_CATALOGUE: Final = re.compile(r"locales/([A-Za-z0-9-]{2,35})\.js")
_ACCENT: Final = re.compile(r"accents/([0-9a-f]{6})\.css")
_CACHE_FOREVER: Final = "public, max-age=31536000, immutable"


class StaticFiles:
    """The files of a folder: ``*.html`` files are pages, and the rest are assets.

    :ivar templates: the folder that holds the templates, which are never served.
    :ivar version: the hash of all assets.
    :ivar outside: says whether the pages need a rehearsal's banner.
    :ivar theme: the shop's theme, whose files are assets with a version of their own.
    """

    def __init__(
        self,
        folder: Path,
        settings: SettingsCache | None = None,
        outside: OutsideAccess | None = None,
        theme: Theme | None = None,
        *,
        is_demo: bool = False,
    ) -> None:
        """
        :param settings: supplies the shop's name and currency for the pages.
        :param is_demo: whether to tell the pages' scripts that this is the demo.
        """
        self.outside = outside or OutsideAccess()
        self.theme = theme
        self._theme_assets = {
            name: StaticFile.build(name, body, _CACHE_FOREVER)
            for name, body in (theme.files if theme else {}).items()
        }
        self.templates = folder / "templates"
        found = {
            path.relative_to(folder).as_posix(): path.read_bytes()
            for path in sorted(folder.rglob("*"))
            if path.is_file()
            and not path.name.startswith(".")
            and not path.is_relative_to(self.templates)
            and not path.is_relative_to(folder / "sample")
            and path.suffix not in (".po", ".pot")
        }
        for name, body in found.items():
            if name.endswith(".css"):
                found[name] = add_colour_fallbacks(body)
        found["generated/constants.js"] = constants_module()
        found |= bundles(found) | operator_styles(found)
        pages = [name for name in found if name.endswith(".html")]
        assets = [name for name in found if name not in pages]
        # The operator's bundle does not exist yet. Its sources and the release that
        # will join them determine it.
        digest = sha256(__version__.encode())
        for name in assets:
            digest.update(sha256(name.encode()).digest() + sha256(found[name]).digest())
        for path in catalogue_files():
            digest.update(sha256(path.name.encode() + path.read_bytes()).digest())
        self._catalogue = cache(_catalogue_module)
        self.version = digest.hexdigest()[:16]
        self._assets = {name: found[name] for name in assets}
        # Shoppers need only a few of the assets, so each is compressed on first use.
        self._build_once = cache(StaticFile.build)
        self._operator_bundle: StaticFile | None = None
        versioned_prefix = f"{STATIC}{self.version}/".encode()
        root = b"<html data-demo " if is_demo else b"<html "
        self._sources = {
            name: found[name]
            .replace(STATIC.encode(), versioned_prefix)
            .replace(b"<html ", root, 1)
            for name in pages
        }
        self._settings = settings or SettingsCache(ShopConfig())
        self._settings.listen(self._build_pages)
        self._build_pages()

    def _build_pages(self) -> None:
        self._pages = {
            name: StaticFile.build(
                name, _insert_shop_settings(source, self._settings), REVALIDATE
            )
            for name, source in self._sources.items()
        }

    def page(self, name: str) -> StaticFile | None:
        """Return a page, such as ``operator.html``."""
        page = self._pages.get(name)
        if page is None or not self.outside.is_rehearsal:
            return page
        body = page.body.replace(b"<header ", _REHEARSAL_BANNER + b"<header ", 1)
        return StaticFile.rendered(body)

    def is_slow(self, version: str, name: str) -> bool:
        """Return whether :meth:`asset` has so much to do that it needs a thread.

        The operator's scripts are joined on first use, because doing so would delay
        every start, and many processes never serve them.
        """
        is_bundle = (version, name) == (self.version, OPERATOR_BUNDLE)
        return is_bundle and self._operator_bundle is None

    def asset(self, version: str, name: str) -> StaticFile | None:
        """Return an asset such as ``css/base.css``, if ``version`` is current."""
        if self.theme and version == self.theme.version:
            return self._theme_assets.get(name)
        if version != self.version:
            return None
        if accent := _ACCENT.fullmatch(name):
            styles = add_colour_fallbacks(accent_styles(f"#{accent[1]}").encode())
            return StaticFile.build(name, styles, _CACHE_FOREVER)
        if language := _CATALOGUE.fullmatch(name):
            # A request can name any language tag. Use the closest translation, so that
            # only a few modules are ever built.
            return self._catalogue(closest_translation(language[1]))
        if name == OPERATOR_BUNDLE and OPERATOR_MAIN in self._assets:
            if self._operator_bundle is None:
                body = operator_bundle(self._assets)
                self._operator_bundle = StaticFile.build(
                    name, body, _CACHE_FOREVER, compression=6
                )
            return self._operator_bundle
        if name not in self._assets:
            return None
        return self._build_once(name, self._assets[name], _CACHE_FOREVER)


def _catalogue_module(tag: str) -> StaticFile:
    """Return a language's translations as the module that ``js/lib/i18n.js`` loads."""
    catalogue = catalogue_for(tag)
    used = [m for m in catalogue.messages.items() if m[0] not in catalogue.server_only]
    forms = [(key, translation.forms) for key, translation in used]
    messages = json.dumps(forms, ensure_ascii=False, separators=(",", ":"))
    rules = ",".join(
        f"[{json.dumps(key)},(n)=>Number({translation.plural_rule})]"
        for key, translation in used
        if len(translation.forms) > 1
    )
    source = (
        f"export const messages = new Map({messages});\n"
        f"export const pluralRules = new Map([{rules}]);\n"
    )
    return StaticFile.build("catalogue.js", source.encode(), _CACHE_FOREVER)


def _insert_shop_settings(page: bytes, settings: SettingsCache) -> bytes:
    """Insert the shop's name and currency, which scripts need at start-up."""
    shop = settings.current
    name = escape(shop.name)
    attributes = f'data-shop="{name}"'
    # If only the inventory group knows the decimals, the scripts fetch them.
    if shop.version or settings.config.decimals is not None:
        attributes += f' data-decimals="{shop.decimals}"'
    if shop.currency is not None:
        attributes += f' data-currency="{shop.currency}"'
    page = page.replace(b"<html ", f"<html {attributes} ".encode(), 1)
    return _TITLE.sub(lambda found: found[0].replace(b"cartnet", name.encode()), page)
