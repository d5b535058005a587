"""Opening and closing the shop, and the warning about a shop without payment."""

import pytest
from playwright.sync_api import expect

from cartnet.shop.payments.stripe.objects import EVENTS
from tests.browser.browsers import expect_to_fit, log_in, violations
from tests.browser.german_shop import confirm
from tests.browser.operator_page import dialog, open_page, open_view
from tests.browser.settings_page import click, field, save, saved, section
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)

WARNING = "Your shop is open, but customers have no way to pay"


@pytest.fixture
def closed_start(new_cluster):
    """Start the shop closed, as ``cartnet init`` does. Request it before ``shop``."""
    with (new_cluster.folder / "cartnet.ini").open("a") as file:
        file.write("[shop]\nstart_closed = yes\n")


def open_as_staff(browsers, shop, *rights):
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": rights})
    page = browsers.page(width=320)
    log_in(page, user)
    page.goto("/operator")
    return page


def test_staff_close_for_a_holiday_and_open_again(shop, browsers):
    browsers.allow_error("409")  # The form saves again with the newer version.
    set_up(shop, GERMANY)
    page = open_as_staff(browsers, shop, "settings")
    page.goto("/operator#settings?show=opening")
    field(page, "Announcement").fill("Back in May")
    click(page, "Close the shop")
    confirm(dialog(page, "Close the shop?"), "Close the shop")
    expect(page.get_by_text("No unsaved changes")).to_be_visible()
    assert (
        saved(shop).items() >= {"closed": True, "announcement": "Back in May"}.items()
    )

    packer = open_as_staff(browsers, shop, "orders")
    expect(packer.get_by_text("Closed", exact=True)).to_be_in_viewport(ratio=1)
    expect(packer.get_by_role("link", name="Closed", exact=True)).to_have_count(0)
    expect_to_fit(packer)

    open_view(page, "Discounts")
    page.get_by_role("link", name="Closed", exact=True).click()
    click(page, "Open the shop")
    opening = dialog(page, "Open the shop?")
    expect(opening).to_contain_text("The announcement stays: “Back in May”")
    expect(opening.get_by_role("link", name="Add your logo")).to_be_visible()
    assert violations(page) == []
    confirm(opening, "Open the shop")
    expect(page.get_by_role("heading", name="Your shop is open")).to_be_visible()
    expect(page.locator("#closed")).to_be_hidden()
    assert not saved(shop)["closed"]


def test_trial_order_and_a_dismissed_guide(closed_start, shop, browsers):
    set_up(shop, GERMANY)
    page = open_page(browsers, shop, "")
    click(section(page, "Setup guide"), "Get a trial link")
    trial = dialog(page, "Place a trial order")
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    click(trial, "Copy link")
    expect(trial).to_contain_text("Copied")
    customer = browsers.page()
    customer.goto(page.evaluate("navigator.clipboard.readText()"))
    expect(customer.locator("#cartnet-announcement")).to_contain_text("one trial order")
    customer.goto("/items/LAMP")
    fill_address(open_guest_checkout(customer, {"LAMP": 1}), BERLIN)
    customer.locator("#confirm").click()
    assert shown_order(customer, shop)["status"] == "unpaid"
    expect(customer.get_by_text("This is a test order.")).to_be_visible()
    click(trial, "Close")

    click(page, "Dismiss")
    page.get_by_role("link", name="Your shop is closed").click()
    click(page, "Open the shop")
    page.get_by_role("link", name="Add your logo").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Brand")
    expect(page.get_by_role("dialog")).to_have_count(0)
    assert saved(shop)["closed"]


def test_the_guide_outlasts_a_trial_order_but_not_the_opening(
    closed_start, shop, browsers
):
    terms = {"name": "Terms", "url": "https://shop.example/terms"}
    set_up(shop, {**GERMANY, "pages": [terms]})
    customer = browsers.page()
    link = shop.operator.call("create_trial_link")
    customer.goto(link["path"])
    expect(customer.locator("#cartnet-announcement")).to_contain_text("one trial order")
    customer.goto("/items/LAMP")
    fill_address(open_guest_checkout(customer, {"LAMP": 1}), BERLIN)
    customer.locator("#confirm").click()
    shown_order(customer, shop)

    # With a mail server, only advice is left.
    page = open_page(browsers, shop, "settings?show=brand")
    expect(page.get_by_role("navigation", name="Setup")).to_contain_text("Next:")
    receivers = {"receivers": [{"name": "mail to customers"}]}
    page.route("**/receivers", lambda route: route.fulfill(json=receivers))
    page.goto("/operator")
    guide = page.locator(".setup")
    expect(guide).to_contain_text("Offer the withdrawal form")
    expect(guide).not_to_contain_text("Connect a mail server")

    change_settings(shop, {"closed": False})
    change_settings(shop, {"closed": True})
    page.reload()
    expect(page.get_by_role("link", name="Your shop is closed")).to_be_visible()
    expect(guide).to_have_count(0)


@pytest.mark.parametrize("is_saved", [True, False])
def test_a_second_device_knows_of_a_holiday(shop, browsers, is_saved):
    """This shop never started closed, and neither did any of release 0.13.0."""
    if is_saved:
        change_settings(shop, {"name": "Mugs"})
    first = open_page(browsers, shop, "settings?show=opening")
    click(first, "Close the shop")
    confirm(dialog(first, "Close the shop?"), "Close the shop")

    page = open_page(browsers, shop, "sales", width=390)

    expect(page.get_by_role("link", name="Your shop is closed")).to_be_visible()
    steps = page.locator(".setup li").count()
    expect(page.get_by_text(f"Setup guide: {steps} steps left")).to_be_visible()
    open_view(page, "Discounts")
    expect(page.get_by_role("navigation", name="Setup")).to_be_hidden()


def test_warning_needs_an_open_shop_with_products_and_no_payment(shop, browsers):
    page = open_page(browsers, shop, "")
    warning = page.get_by_role("link", name=WARNING)
    expect(section(page, "Setup guide")).to_be_visible()
    expect(warning).to_have_count(0)
    click(page, "Dismiss")
    shop.put_item("mug", "Mug")
    expect(warning).to_contain_text("anyone can order without paying")

    change_settings(shop, {"closed": True})
    page.reload()
    expect(page.get_by_role("link", name="Your shop is closed")).to_be_visible()
    expect(warning).to_have_count(0)

    change_settings(shop, {"closed": False})
    page.reload()
    warning.click()
    page.get_by_text("Lines for your operator").click()
    lines = page.locator(".server-lines pre")
    for text in ("[stripe]", f"{browsers.url}/webhooks/stripe", *EVENTS):
        expect(lines).to_contain_text(text)
    expect(page.get_by_role("button", name="Copy lines")).to_be_visible()
    page.get_by_role("switch", name="Payment on delivery").check()
    save(page)
    page.get_by_role("link", name="Shop administration").click()
    expect(page.get_by_text("Nothing else needs your attention.")).to_be_visible()
