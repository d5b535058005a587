"""The overview's card of visits and sources."""

import re
from datetime import date, timedelta

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import SMALL_TARGETS
from tests.browser.browsers import Browsers, ShopHelper, expect_to_fit, violations
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page, wait_until_loaded
from tests.browser.settings_page import open_settings, save, saved
from tests.browser.shops import change_settings
from tests.browser.sources.figures import MONTH, card, cells, figures, open_overview


def test_campaigns_add_up_to_their_source(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, MONTH)
    expect(cells(page, "newsletter")).to_have_text(["516", "25", "€1,588.30"])
    expect(card(page).get_by_role("rowheader").first).to_have_text("google")
    expect(cells(page, "advent · Email")).to_have_count(0)
    card(page).get_by_role("button", name="newsletter").click()
    expect(cells(page, "advent · Email")).to_have_text(["312", "14", "€987.20"])


def test_unpaid_search_stands_apart(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, MONTH)
    card(page).get_by_role("button", name="google").click()
    expect(cells(page, "Unpaid or not tagged").first).to_have_text("1,480")


def test_chart_names_its_first_day(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, MONTH, 375)
    labels = card(page).locator(".visits-chart span")
    expect(labels).to_have_text(["Jun 1", "Peak: 96 visits", "Today"])


def test_small_sources_share_a_row(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, MONTH)
    expect(cells(page, "3 more sources")).to_have_text(["137", "1", "€24.90"])
    expect(cells(page, "Total")).to_have_text(["4,600", "96", "€5,800.00"])
    card(page).get_by_role("button", name="3 more sources").click()
    expect(cells(page, "bing").first).to_have_text("45")


def test_currencies_stay_apart(browsers: Browsers, shop: ShopHelper) -> None:
    yen = {
        **figures(0, 1),
        "revenue": [{"amount": 9, "currency": "JPY", "decimals": 0}],
    }
    page = open_overview(browsers, shop, {**MONTH, "staff": yen})
    expect(cells(page, "Total").locator("div")).to_have_text(["€5,586.30", "¥9"])


def test_rate_leaves_out_staff_orders(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, MONTH)
    expect(card(page)).to_contain_text("2 orders per 100 visits in 30 days")
    expect(card(page)).to_contain_text("Only paid orders count. The rate leaves out")


def test_rate_leaves_out_orders_from_before_the_counting(
    browsers: Browsers, shop: ShopHelper
) -> None:
    dates = [str(date(2040, 5, 2) + timedelta(day)) for day in range(60)]
    sold = {"since": 0, "until": 1, "orders": 1, "amount": 100, "refunded": 0}
    sales = [{"days": [{"date": day, **sold} for day in dates]}]
    days = [{"date": day, "visits": 4600 * (day == dates[-1])} for day in dates[30:]]
    page = open_overview(browsers, shop, {**MONTH, "days": days}, sales=sales)
    expect(card(page)).to_contain_text("1.8 orders per 100 visits since June 30, 2040")


def test_refresh_keeps_the_open_row_and_its_focus(
    browsers: Browsers, shop: ShopHelper
) -> None:
    sources = dict(MONTH)
    page = open_overview(browsers, shop, sources)
    page.clock.install()
    page.reload()
    button = card(page).get_by_role("button", name="newsletter")
    press(button, "Enter")
    sources["other"] = figures(13)
    page.clock.fast_forward(30_000)
    expect(cells(page, "Other").first).to_have_text("13")
    expect(button).to_have_attribute("aria-expanded", "true")
    expect(button).to_be_focused()


@pytest.mark.parametrize("width", [320, 1280])
def test_strangers_names_stay_text_and_fit(
    browsers: Browsers, shop: ShopHelper, width: int
) -> None:
    markup = "<img src=x onerror=alert(1)>"
    names = [markup, "__proto__", "https://spam.example", "w" * 64]
    sources = [
        figures(123456, 1234, 12345678, name=name, medium="constructor", campaign=name)
        for name in names
    ]
    page = open_overview(browsers, shop, {**MONTH, "sources": sources}, width)
    table = card(page).get_by_role("table")
    for name in names:
        table.get_by_role("button", name=name).click()
        expect(cells(page, f"{name} · constructor")).to_have_count(3)
    expect(table.locator("img, a")).to_have_count(0)
    expect_to_fit(page)
    assert card(page).evaluate("card => card.scrollWidth <= card.clientWidth")
    assert page.evaluate(SMALL_TARGETS) == []
    assert violations(page) == []


def test_counting_alone_shows_only_visits(browsers: Browsers, shop: ShopHelper) -> None:
    change_settings(shop, {"statistics": "visits"})
    page = open_overview(
        browsers, shop, {**MONTH, "sources": [figures(5, name="bing")]}
    )
    table = card(page).get_by_role("table")
    expect(table.get_by_role("columnheader")).to_have_text(["Source", "Visits"])
    expect(table.get_by_role("rowheader")).to_have_text(["bing", "Other", "Total"])
    expect(page.get_by_role("button", name="Make a link")).to_be_hidden()


def test_unreadable_visits_are_not_zero(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_overview(browsers, shop, None)
    expect(card(page)).to_contain_text("The visits cannot be loaded now.")


def test_card_waits_for_the_setting(browsers: Browsers, shop: ShopHelper) -> None:
    change_settings(shop, {"statistics": "off"})
    page = open_page(browsers, shop, "items")
    with page.expect_request(re.compile(r"/overview\?days=60$")):
        page.get_by_role("link", name="Overview").click()
    wait_until_loaded(page)
    expect(card(page)).to_be_hidden()

    open_settings(page, "statistics")
    page.get_by_label("remember where orders come from").check()
    expect(page.get_by_text("does not ask visitors for consent")).to_be_visible()
    save(page)
    assert saved(shop)["statistics"] == "all"
    with page.expect_request(re.compile(r"/overview\?days=60&source_days=30$")):
        page.get_by_role("link", name="Overview").click()
    expect(card(page)).to_be_visible()
