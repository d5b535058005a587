"""Every text that a shopper sees or hears is marked for translation.

The shop speaks a pseudo-language: English with a soft hyphen before each word.
Playwright ignores soft hyphens, so the English scenes work unchanged. The language
poses as Greek, so that dates and countries have no Latin letters. Any other Latin word
must be the shop's own data.

The scenes are slow to play, so the same test checks their accessibility.
"""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from babel.messages.catalog import Catalog
from babel.messages.pofile import write_po
from playwright.sync_api import Browser, Page

from cartnet.base.resources import resource
from cartnet.tools.translations import source_messages
from tests.browser import scenes, shops
from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    Theme,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.keyboard import keyboard_problems
from tests.browser.scenes import MAIN, STATES
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

MARK = "\N{SOFT HYPHEN}"
WORD = "[A-Za-z]{2,}"

LAYOUTS: tuple[tuple[Theme, int], ...] = (("light", 320), ("dark", 1280))

RECORD_TEXTS = """
const untranslatable = "script, kbd, .mono, #address-region-list *";
const attributes = ["aria-label", "alt", "title", "placeholder"];
new MutationObserver(() => {
  const texts = [...document.querySelectorAll(`:not(${untranslatable})`)]
    .flatMap((element) => [
      ...[...element.childNodes].filter((n) => n instanceof Text).map((n) => n.data),
      ...attributes.map((name) => element.getAttribute(name) ?? ""),
    ]);
  const seen = JSON.parse(sessionStorage.texts ?? "[]");
  sessionStorage.texts = JSON.stringify([...new Set([...seen, ...texts])]);
}).observe(document, {
  subtree: true, childList: true, characterData: true, attributeFilter: attributes,
});
"""
"""A script that records every text of a tab, including those that show only briefly."""

OWN_DATA = (
    scenes.CATALOGUE,
    scenes.SIZES,
    scenes.SOCKS,
    scenes.DESCRIPTION,
    scenes.ROBIN,
    scenes.TRANSFER,
    shops.BERLIN,
    [shops.GERMANY[name] for name in ("name", "address", "tax_number")],
    [shops.BANK_ACCOUNT, shops.OPENING_HOURS, "2 to 3 working days"],
    ["Parcel", "Express", "Our store", "WELCOME", "INV"],
    ["Item A", "Item B", "Item C", "LAMP", "A history of light", "Online course"],
    ["Linen shirt", "SHIRT", "Wool socks", "SOCKS", "Socks", "Size", "Colour"],
    ["cartnet", "Lamps & Co", "robin", "operator", "nothing like this", "UTC"],
)


def phrases(data: object) -> list[str]:
    """Return the lines of all strings in nested data, longest first."""
    if isinstance(data, dict):
        data = list(data.values())
    if isinstance(data, list | tuple):
        return sorted(
            (p for each in data for p in phrases(each)), key=len, reverse=True
        )
    return data.replace("\n\n", "\n").splitlines() if isinstance(data, str) else []


def untranslated(page: Page) -> list[str]:
    """Return the recorded texts that have a word without a mark."""
    own = "|".join(re.escape(each) for each in phrases(OWN_DATA))
    known = re.compile(rf"{MARK}{WORD}|(?:{own})(?![A-Za-z])")
    texts: list[str] = page.evaluate("JSON.parse(sessionStorage.texts)")
    assert any(MARK in text for text in texts)
    return [text for text in texts if re.search(WORD, known.sub(" ", text))]


def mark(text: str) -> str:
    return re.sub(rf"%\(\w+\)s|({WORD})", lambda m: MARK * bool(m[1]) + m[0], text)


@pytest.fixture(scope="module")
def translations(shop_folders: ShopFolders) -> Path:
    """Provide a folder with the pseudo-language."""
    catalogue = Catalog("el", fuzzy=False)
    for message in source_messages():
        if text := message.id:
            forms = mark(text) if isinstance(text, str) else tuple(map(mark, text))
            catalogue.add(text, forms, context=message.context)
    folder = shop_folders.mktemp("translations")
    with (folder / "el.po").open("wb") as file:
        write_po(file, catalogue)
    return folder


@contextmanager
def translated_shop(folder: Path, translations: Path) -> Iterator[ShopHelper]:
    extra = f"[shop]\ntranslations = {translations}\n"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            shops.change_settings(shop, {"language": "el"})
            yield shop


@contextmanager
def checked_page(chromium: Browser, shop: ShopHelper) -> Iterator[Page]:
    """Provide a page, and fail if it has ever shown an untranslated text."""
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("status of [45]|WebSocket connection to")
        page = browsers.page()
        page.add_init_script(RECORD_TEXTS)
        yield page
        found = untranslated(page)
        assert not found, "\n".join(found)


@pytest.fixture(scope="module")
def own_shop(translations: Path) -> Iterator[ShopHelper]:
    with translated_shop(translations / "cluster", translations) as shop:
        scenes.add_sample_items(shop)
        yield shop


def test_every_marked_text_is_extracted() -> None:
    """Babel can mistake a regular expression for a division, and skip what follows."""
    call = re.compile(r'\b(?:n?gettext\(|pgettext\(\s*"[^"]*",)\s*"([^"\\]*)"')
    marked = {
        text
        for path in resource("web_console").rglob("*.js")
        if path.name != "i18n.js"  # It has examples in a comment.
        for text in call.findall(path.read_text(encoding="utf-8"))
    }
    extracted = {
        each.id[0] if each.pluralizable else each.id for each in source_messages()
    }
    assert marked
    assert marked - extracted == set()


@pytest.mark.parametrize("name", [*MAIN, *STATES])
def test_scene_is_translated_and_accessible(
    chromium: Browser, own_shop: ShopHelper, name: str
) -> None:
    """Each scene also fits the screen, has no axe violations and works by keyboard.

    To save time, axe and the keyboard check run in both layouts only for the main
    views, and in one layout for each of the others.
    """
    with checked_page(chromium, own_shop) as page:
        (MAIN | STATES)[name](page, own_shop)

        for n, (theme, width) in enumerate(LAYOUTS):
            page.set_viewport_size({"width": width, "height": 800})
            page.emulate_media(color_scheme=theme)
            expect_to_fit(page)
            if name in MAIN or list(STATES).index(name) % len(LAYOUTS) == n:
                assert violations(page) == [], (name, theme, width)
                assert keyboard_problems(page) == [], (name, width)


def test_purchase(chromium: Browser, translations: Path, tmp_path: Path) -> None:
    """A checkout with the server's errors, then the invoice and a credit note."""
    with (
        translated_shop(tmp_path / "cluster", translations) as shop,
        checked_page(chromium, shop) as page,
    ):
        shops.set_up(shop, shops.GERMANY)
        shops.open_guest_checkout(page, {"LAMP": 1})
        shops.fill_address(page, {**shops.BERLIN, "postcode": "1"})
        shops.apply_code(page, "0")
        page.get_by_text("We do not know this code").first.wait_for()
        shops.apply_code(page, "WELCOME")
        page.get_by_role("button", name="Remove code").wait_for()
        page.locator("#confirm").click()
        page.get_by_text("Enter your postcode").wait_for()
        shops.fill_address(page, {"postcode": shops.BERLIN["postcode"]})
        page.locator("#confirm").click()

        order = shops.shown_order(page, shop)
        paid = {"order": order["id"], "amount": order["total"], "reference": "1"}
        shop.operator.call("confirm_payment", paid)
        shop.operator.call("refund_order", {"order": order["id"], "amount": 100})
        page.reload()
        for document in ("Invoice", "Credit note"):
            page.get_by_role("link", name=document).click()
            page.locator(".invoice").wait_for()
            page.get_by_role("link", name="Back to the order").click()
