"""The scripts' side of the shop's language: formats, changes and printed invoices."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from cartnet.base.currencies import Currency
from cartnet.base.i18n import format_money, format_percent, ngettext, use_language
from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper, open_browsers
from tests.browser.german_shop import SETTINGS, place_order
from tests.browser.operator_page import open_page
from tests.browser.order_pages import click_action, open_order
from tests.browser.orders.printed_documents import OLD_ORDER, RENDER, SHOP
from tests.browser.shops import change_settings
from tests.browser.storefront.steps import IMPORT
from tests.shop.pictures.photos import encode, noise
from tests.system.clusters import temporary_cluster
from tests.system.picture_client import upload
from tests.system.surroundings import ShopFolders

ITALIAN = 'msgid "Invoice %(number)s"\nmsgstr "Fattura <b>%(number)s"\n'
RUSSIAN = """msgctxt "page title"
msgid "Returns"
msgstr "Возврат"

msgctxt "page title"
msgid "Privacy policy"
msgstr "Конфиденциальность"
"""
# Three forms, where the built-in German has two.
GERMAN = """msgid ""
msgstr "Plural-Forms: nplurals=3; plural=(n==1 ? 0 : n==2 ? 1 : 2);\\n"

msgid "%(count)s item"
msgid_plural "%(count)s items"
msgstr[0] "eins"
msgstr[1] "zwei"
msgstr[2] "viele"
"""


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a shop whose owner has added a few translations."""
    folder = shop_folders.mktemp("languages")
    for tag, text in {"it": ITALIAN, "ru": RUSSIAN, "de": GERMAN}.items():
        (folder / f"{tag}.po").write_text(text, "utf-8")
    extra = f"[shop]\ntranslations = {folder}\n"
    with temporary_cluster(
        folder / "cluster", UNREPLICATED, console=True, extra=extra
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            operator.call("change_settings", {"expected_version": 0, **SETTINGS})
            operator.call("put_discount", {"code": "TEN", "percent": "10"})
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.mark.parametrize("tag", ["de", "de-AT", "fr", "fr-CA", "es", "es-MX", "en-IN"])
def test_server_and_scripts_agree(
    browsers: Browsers, shop: ShopHelper, tag: str
) -> None:
    """A price or a count does not change when a script draws it again."""
    prices = [(code, n) for code in ("EUR", "USD", "CHF") for n in (5, -123_450, 10**9)]
    plural = ("%(count)s day left", "%(count)s days left")
    change_settings(shop, {"language": tag})
    page = browsers.page()
    page.goto("/")

    formatted = page.evaluate_handle(IMPORT, "../lib/format.js").evaluate(
        """(module, prices) => [module.formatPercent("8.875"), ...prices.map(
          ([currency, sum]) => module.formatMoney(sum, { currency, decimals: 2 }))]""",
        prices,
    )
    forms = page.evaluate_handle(IMPORT, "../lib/i18n.js").evaluate(
        "(module, texts) => [0, 1, 2].map((n) => module.ngettext(...texts, n))", plural
    )

    with use_language(tag):
        money = [format_money(amount, Currency(code, 2)) for code, amount in prices]
        assert formatted == [format_percent("8.875"), *money]
        assert forms == [ngettext(*plural, n) for n in range(3)]


def test_dates_have_the_digits_and_calendar_of_the_mails(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"language": "fa"})
    page = browsers.page()
    page.goto("/")

    module = page.evaluate_handle(IMPORT, "../lib/format.js")

    assert "2027" in module.evaluate("module => module.formatDeadline(1_810_000_000)")
    [[invoice]] = page.evaluate(RENDER, [[OLD_ORDER], {**SHOP, "language": "fa"}])
    assert "2026" in invoice["text"]


def test_titles_without_latin_letters_are_suggested(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"language": "ru"})
    page = open_page(browsers, shop, "settings?show=legal")

    page.get_by_role("button", name="Возврат").click()

    expect(page.get_by_label("Address in the shop")).to_have_value("/pages/returns")


def test_open_page_changes_its_language_as_a_whole(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"language": "fr"})
    page = browsers.page()
    page.goto("/")
    expect(page.locator(".footer-tools button").first).to_be_visible()

    change_settings(shop, {"language": "de"})
    page.locator(".item-name").first.click()

    expect(page.locator("article .item-buy")).to_contain_text("In den Warenkorb")
    expect(page.locator("#cart-link")).to_contain_text("Warenkorb")

    change_settings(shop, {"language": "es"})
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")

    expect(page.locator("#cart-link")).to_contain_text("Carrito")


@pytest.mark.parametrize(("tag", "title"), [("de", "Rechnung "), ("it", "Fattura <b>")])
def test_staff_print_invoices_in_the_shops_language(
    browsers: Browsers, shop: ShopHelper, tag: str, title: str
) -> None:
    change_settings(shop, {"language": tag})
    order = place_order(shop)
    page = open_order(browsers, shop, order)

    page.get_by_role("button", name="Print invoice").click()

    expect(page.locator(".printout h2")).to_contain_text(f"{title}INV-")
    expect(page.locator(".printout")).to_contain_text("68,87\u00a0€")
    click_action(page, "Refund …")
    page.get_by_role("button", name="Select everything").click()
    expect(page.get_by_role("dialog").get_by_role("status")).to_contain_text("€68.87")


def test_printing_waits_for_the_logo(browsers: Browsers, shop: ShopHelper) -> None:
    """An order from before the shop was renamed gets no logo."""
    old = place_order(shop)
    logo = upload(shop.cluster, shop.operator.session, encode(noise(90, 30), "PNG"))
    change_settings(shop, {"name": "New name", "logo": logo})
    for order, widths in (old, []), (place_order(shop), [90]):
        page = open_order(browsers, shop, order)
        page.evaluate(
            """() => {
              window.setTimeout = () => {}; // A busy machine must not end the wait.
              window.printed = new Promise((resolve) => window.print = () => resolve(
                [...document.querySelectorAll(".printout img")].map(
                  (image) => image.naturalWidth)));
            }"""
        )
        page.get_by_role("button", name="Print invoice").click()
        assert page.evaluate("printed") == widths


def test_packing_slip_is_in_the_language_of_the_shop(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change_settings(shop, {"language": "de"})
    page = open_order(browsers, shop, place_order(shop, "on_delivery", paid=False))
    slip = page.locator(".slip")

    expect(slip).to_contain_text("Lieferschein")
    expect(slip).to_have_attribute("lang", "de")
    expect(slip.locator("th")).to_have_text(["Menge", "Produkt", "Art.-Nr.", "Gepackt"])
    expect(slip).to_contain_text("28195 Bremen Deutschland")
    expect(slip).to_contain_text("Bei Erhalt zu zahlen: 68,87 €")
    expect(page.get_by_role("button", name="Print packing slip")).to_be_visible()

    change_settings(shop, {"language": "fr"})
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(slip).to_contain_text("Bon de livraison")
