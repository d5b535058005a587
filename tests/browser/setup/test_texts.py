"""Texts on the owner's pages are true, whole, and free of the API's names."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import PASSWORD, expect_to_fit, log_in
from tests.browser.keyboard import press
from tests.browser.operator_page import dialog, open_page, page_module
from tests.browser.settings_page import click
from tests.browser.shops import change_settings

pytestmark = pytest.mark.full


def test_a_search_without_orders_says_that_it_knows_only_usernames(shop, browsers):
    browsers.allow_error("40[04].*account")
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["customers"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#people")

    page.get_by_label("Search").fill("erna@example.org")
    press(page.get_by_label("Search"), "Enter")

    expect(page.locator("#view")).to_contain_text("No account has this username.")
    expect(page.locator("#view")).to_contain_text("the permission Orders")


def test_refusals_name_no_arguments(shop, browsers):
    browsers.allow_error("400")
    page = open_page(browsers, shop, "account")
    click(page, "Change password …")
    modal = dialog(page, "Change password")
    modal.get_by_label("Current password").fill(shop.cluster.operator_password())
    new = modal.get_by_label("New password", exact=True)
    new.fill("short")
    modal.get_by_label("Confirm new password").fill("short")
    click(modal, "Change password")
    expect(modal).to_contain_text("This must have 8 to 128 characters.")
    expect(new).to_be_focused()

    notices = page_module(page, "operator/widgets/error_notice.js")
    for field, message, shown in [
        (
            "items.0.weight_grams",
            'items.0.weight_grams must be an integer from 0 to 9, not "my_sku"',
            'Weight grams must be a whole number from 0 to 9, not "my_sku"',
        ),
        (
            "scheduled_sale",
            "scheduled_sale is invalid: ends_at must be later than starts_at",
            "Scheduled sale is invalid: the end must be later than the start",
        ),
        (None, "filter_values must be at most 9", "Filter values must be at most 9"),
        (None, "The item my_sku is hidden.", "The item my_sku is hidden."),
    ]:
        error = {"message": message, "details": {"field": field}}
        assert notices.evaluate("(m, error) => m.errorMessage(error)", error) == shown


def test_opening_without_payment_is_refused_in_plain_words(shop, browsers):
    """A colleague removes the last payment method while the dialog is open."""
    browsers.allow_error("400")
    change_settings(shop, {"closed": True, "payment_methods": [{"id": "on_delivery"}]})
    page = open_page(browsers, shop, "settings?show=opening")
    click(page, "Open the shop")
    modal = dialog(page, "Open the shop?")
    expect(modal).to_be_visible()
    change_settings(shop, {"payment_methods": [], "payment": "none"})

    click(modal, "Open the shop")

    expect(modal).to_contain_text("Turn one on before you open the shop.")
    expect(modal).not_to_contain_text('"payment"')


def test_a_password_keeps_the_spaces_around_it(shop, browsers):
    user, new = shop.create_account(), " plums in a blue bowl "
    shop.operator.call("put_staff", {"user": user, "rights": ["customers"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#account")
    click(page, "Change password …")
    modal = dialog(page, "Change password")
    modal.get_by_label("Current password").fill(PASSWORD)
    modal.get_by_label("New password", exact=True).fill(new)
    modal.get_by_label("Confirm new password").fill(new)
    click(modal, "Change password")
    expect(modal).to_have_count(0)

    log_in(page, user, new)


def test_an_app_keeps_its_name_in_any_script(shop, browsers):
    page = open_page(browsers, shop, "apps")
    click(page, "Connect an app …")
    page.get_by_label("App name").fill("Бухгалтерия")
    click(page, "Create key")
    click(dialog(page, "New key: Бухгалтерия"), "Done")

    expect(page.get_by_role("rowheader")).to_contain_text("Бухгалтерия")
    click(page, "Disconnect Бухгалтерия")
    click(dialog(page, "Disconnect Бухгалтерия?"), "Disconnect")
    expect(page.get_by_role("rowheader")).to_have_count(0)


def test_the_menu_proposes_labels_in_the_shops_language(shop, browsers):
    change_settings(shop, {"language": "de"})
    page = open_page(browsers, shop, "settings?show=menu")
    click(page, "Add link")
    for name, label in ("Offers", "Angebote"), ("All products", "Alle Produkte"):
        page.get_by_label("Links to").select_option(label=name)
        expect(page.get_by_label("Label", exact=True)).to_have_value(label)


@pytest.mark.parametrize("name", ["Gretas Keramikatelier", "Kaffeeröstereibetrieb"])
def test_a_phones_header_shows_the_whole_name(shop, browsers, name):
    menu = [{"label": "Offers", "path": "/offers"}]
    change_settings(shop, {"name": name, "menu": menu, "closed": True})
    page = open_page(browsers, shop, "sales")
    is_whole = "e => e.scrollWidth <= e.clientWidth && e.scrollHeight <= e.clientHeight"
    for path in "/operator", "/":
        page.goto(path)
        shown = page.locator(".brand span")
        expect(shown).to_have_text(name)
        expect(page.locator("#closed:visible, #folded-menu")).to_have_count(1)
        for width in 390, 360, 320:
            page.set_viewport_size({"width": width, "height": 700})
            expect_to_fit(page)
            assert shown.evaluate(is_whole), (path, width)
