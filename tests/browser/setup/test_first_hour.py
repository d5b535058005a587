"""An owner opens a shop from ``cartnet init``, and ships its first order.

She follows only what the pages offer. A click, a typed field, a choice from a list and
a chosen file each count as one step, from her login until the shop is open.
"""

import re
from dataclasses import dataclass

import pytest
from playwright.sync_api import expect

from tests.benchmark.layouts import initial_settings
from tests.browser.browsers import ShopHelper, expect_to_fit
from tests.browser.german_shop import confirm
from tests.browser.operator_page import dialog, log_in_operator, png
from tests.browser.order_pages import click_action
from tests.browser.settings_page import field, saved, section
from tests.browser.shops import (
    BERLIN,
    BROOKLYN,
    fill_address,
    open_guest_checkout,
    shown_order,
)


@dataclass
class Story:
    """:ivar steps_before: The steps that this shop took without the welcome step and
    the line that leads to the next step.
    """

    width: int
    timezone: str
    address: dict[str, str]
    tax_rate: str
    bank: dict[str, str]
    proposed: tuple[object, ...]
    total: int
    steps_before: int


GERMANY = Story(
    width=390,
    timezone="Europe/Berlin",
    address=BERLIN,
    tax_rate="19",
    bank={"IBAN": "DE02 1203 0000 0000 2020 51", "Account holder": "Linen & Co"},
    proposed=("DE", "EUR", "de-DE", True),
    total=5500,
    steps_before=56,
)
UNITED_STATES = Story(
    width=1280,
    timezone="America/New_York",
    address=BROOKLYN,
    tax_rate="10",
    bank={
        "Bank details or instructions": (
            "Linen & Co, routing 021000021, account 123456789"
        )
    },
    proposed=("US", "USD", "en-US", False),
    total=6050,
    steps_before=48,
)


class Owner:
    """Acts on the operator's page, and counts her steps."""

    def __init__(self, page):
        self.page = page
        self.steps = 0

    def click(self, name, role="button", parent=None):
        self.steps += 1
        (parent or self.page).get_by_role(role, name=name).first.click()

    def type(self, texts):
        for label, text in texts.items():
            self.steps += 1
            field(self.page, label).fill(text)

    def choose(self, label, choice):
        self.steps += 1
        field(self.page, label).select_option(label=choice)

    def upload(self, parent, colour):
        self.steps += 1
        file = {"name": f"{colour}.png", "mimeType": "image/png", "buffer": png(colour)}
        parent.locator("input[type=file]").set_input_files(file)

    def go_on(self, step):
        self.click(f"Next: {step}", "link")

    def save(self):
        expect_to_fit(self.page)
        self.click("Save")
        expect(self.page.get_by_text("No unsaved changes")).to_be_visible()


def add_dress(owner):
    """Fill in the product form: two colours with a photo each, in three sizes."""
    owner.type({"Title": "Dress", "Price": "50"})
    pictures = owner.page.get_by_role("region", name="Pictures")
    for count, colour in enumerate(("Red", "Blue"), 1):
        owner.upload(pictures, colour)
        expect(pictures.locator("li img")).to_have_count(count)
    owner.click("Add colours")
    owner.type({"Values of option 1": "Red, Blue"})
    owner.click("Add sizes")
    owner.type({"Values of option 2": "S, M, L", "New stock": "5"})
    owner.click("Apply")
    blue = owner.page.get_by_role("radiogroup", name="Main picture of Blue")
    owner.click("Picture 2", "radio", blue)
    owner.click("Add product")
    expect(owner.page.get_by_role("heading", level=1)).to_have_text("Dress")


def set_up_and_open(owner, story):
    owner.type({"Shop name": "Linen & Co"})
    owner.click("Save and continue")
    owner.click("Add your first product", "link")
    add_dress(owner)
    owner.go_on("Enter your shop's details")
    parts = {"Street and number": "line1", "Postcode": "postcode", "City": "city"}
    owner.type({label: story.address[name] for label, name in parts.items()})
    if "region" in story.address:
        owner.choose("State or region", "New York")
    owner.save()
    owner.go_on("Set up shipping")
    owner.click("Add shipping method")
    owner.type({"Name": "Parcel", "Price": "5"})
    owner.save()
    owner.go_on("Set up tax")
    owner.click("Add the missing rates")
    owner.type({"Standard rate": story.tax_rate})
    owner.save()
    owner.go_on("Choose how customers pay")
    owner.click("Bank transfer", "switch")
    owner.type(story.bank)
    owner.save()
    owner.click("Open the shop")
    opening = dialog(owner.page, "Open the shop?")
    missing = ["legal pages", "logo", "filters", "buyers come from", "mail server"]
    if story is GERMANY:
        missing.append("withdrawal form")
    expect(opening.get_by_role("listitem")).to_have_text([*map(re.compile, missing)])
    owner.click("Open the shop", parent=opening)
    expect(owner.page.locator("#closed")).to_be_hidden()


def ship(page):
    page.get_by_role("link", name="Shop administration").click()
    page.get_by_role("link", name="Unpaid 1").click()
    page.locator("tr[data-order]").get_by_role("link").click()
    click_action(page, "Mark as paid")
    field(page, "Reference").fill("Transfer 1")
    confirm(dialog(page, "as paid?"), "Mark as paid")
    expect(section(page, "Documents")).to_contain_text("INV-1")
    click_action(page, "Mark as shipped")
    confirm(dialog(page, "Ship order"), "Mark as shipped")


@pytest.fixture
def shop(new_cluster):
    """Start a shop as ``cartnet init --start`` does, but without systemd and Caddy."""
    new_cluster.configure(extra=initial_settings(new_cluster, start_closed=True))
    new_cluster.start_all()
    with new_cluster.operator() as operator:
        yield ShopHelper(new_cluster, operator)


@pytest.mark.parametrize("story", [GERMANY, UNITED_STATES], ids=["phone", "desktop"])
def test_from_init_to_the_first_parcel(shop, browsers, story):
    page = browsers.page(width=story.width, timezone=story.timezone)
    log_in_operator(page, shop)
    page.goto("/operator")
    owner = Owner(page)

    set_up_and_open(owner, story)

    assert owner.steps <= 0.9 * story.steps_before
    settings = saved(shop)
    names = ("country", "currency", "language", "prices_include_tax")
    assert tuple(settings[name] for name in names) == story.proposed
    assert (settings["timezone"], settings["ask"]) == (story.timezone, ["email"])
    dresses = [e for e in shop.operator.call("list_items")["items"] if "group" in e]
    assert len(dresses) == 6
    assert len({(each["id"][:-2], each["picture"]) for each in dresses}) == 2
    assert len({each["picture"] for each in dresses}) == 2

    customer = open_guest_checkout(
        browsers.page(width=story.width), {"dress-blue-m": 1}
    )
    fill_address(customer, story.address)
    customer.locator("#confirm").click()
    assert shown_order(customer, shop)["total"] == story.total
    ship(page)
    assert shown_order(customer, shop)["delivery"] == "shipped"
