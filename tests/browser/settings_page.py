"""Finds, fills and saves the fields of the Settings page."""

from typing import Any

from playwright.sync_api import Locator, Page, expect

from tests.browser.browsers import ShopHelper

GROUPS = {"lb": 1, "s1": 1, "it": 1}


def saved(shop: ShopHelper) -> dict[str, Any]:
    return dict(shop.operator.call("get_settings"))


def change(shop: ShopHelper, **settings: object) -> None:
    version = saved(shop)["version"]
    shop.operator.call("change_settings", {**settings, "expected_version": version})


def open_settings(page: Page, name: str) -> None:
    """Open a page of the Settings tab by its name in the URL, and wait for its form."""
    link = page.locator(f'.settings-links a[href="#settings?show={name}"]')
    if link.count() == 0:
        page.get_by_role("link", name="Settings", exact=True).click()
        link.wait_for(state="attached")
    if not link.is_visible():
        click(page, "All settings")
    title = link.inner_text()
    link.click()
    expect(section(page, title)).to_be_visible()


def section(page: Page, title: str) -> Locator:
    return page.get_by_role("region", name=title, exact=True)


def field(parent: Page | Locator, label: str) -> Locator:
    return parent.get_by_label(label, exact=True)


def click(parent: Page | Locator, name: str) -> None:
    parent.get_by_role("button", name=name, exact=True).click()


def fill(parent: Page | Locator, texts: dict[str, str]) -> None:
    for label, text in texts.items():
        field(parent, label).fill(text)


def save(page: Page) -> None:
    click(page, "Save")
    expect(page.get_by_text("No unsaved changes")).to_be_visible()


def add_method(page: Page, name: str, price: str, *countries: str) -> Locator:
    click(page, "Add shipping method")
    fill(page.get_by_role("group", name="New method"), {"Price": price, "Name": name})
    method = page.get_by_role("group", name=name)
    for country in countries:
        field(method, "Ships to").fill(country)
        page.keyboard.press("Enter")
    return method


def expect_error(control: Locator, text: str) -> None:
    expect(control).to_have_attribute("aria-invalid", "true")
    error = control.page.locator(f"#{control.get_attribute('id')}-error")
    expect(error).to_contain_text(text)
