"""The form that builds tagged links."""

from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Locator, expect

from cartnet.shop.visits.sources import Source, source_of
from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click, expect_error, field, fill


@pytest.fixture
def form(browsers: Browsers, shop: ShopHelper) -> Locator:
    page = open_page(browsers, shop, "settings?show=statistics", width=390)
    click(page, "Make a link …")
    return dialog(page, "Make a link")


def test_shop_reads_the_copied_link(form: Locator) -> None:
    form.page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    fill(form, {"Source": "Newsletter", "Campaign (optional)": "Tee & Grüße #2"})
    field(form, "Kind (optional)").select_option(label="Email")
    click(form, "Copy link")
    expect(form.get_by_role("status")).to_have_text("Link copied.")
    link = urlsplit(form.page.evaluate("navigator.clipboard.readText()"))
    assert source_of("", link.query) == Source("newsletter", "email", "tee & grüße #2")
    assert violations(form.page) == []


def test_link_replaces_only_old_tags(form: Locator) -> None:
    pasted = "shop.example/mugs?sort=price&utm_campaign=old#reviews"
    fill(form, {"Page of your shop": pasted, "Source": "flyer"})
    expect(field(form, "Your link")).to_have_value(
        "https://shop.example/mugs?sort=price&utm_source=flyer#reviews"
    )
    expect(form.get_by_role("status")).to_contain_text("Check that shop.example is")


def test_loopback_address_needs_no_check(form: Locator) -> None:
    fill(form, {"Page of your shop": "http://localhost:8080/", "Source": "flyer"})
    expect(field(form, "Your link")).to_have_value(
        "http://localhost:8080/?utm_source=flyer"
    )
    expect(form.get_by_role("status", include_hidden=True)).to_be_empty()


@pytest.mark.parametrize(
    ("label", "text", "error"),
    [
        ("Source", "@mugs", "Leave out the @"),
        ("Page of your shop", "my blue mug", "not a web address"),
        ("Page of your shop", "/#/checkout", "Choose a public page"),
    ],
)
def test_useless_link_is_refused(
    form: Locator, label: str, text: str, error: str
) -> None:
    fill(form, {"Source": "flyer", label: text})
    click(form, "Copy link")
    expect_error(field(form, label), error)
    expect(field(form, "Your link")).to_have_value("")
