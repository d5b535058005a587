"""A roastery offers grinds, from the product form to the packing slip."""
# ruff: noqa: F811

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    expect_to_fit,
    violations,
)
from tests.browser.german_shop import browsers, card, confirm  # noqa: F401
from tests.browser.operator_page import dialog, open_page, save_item, stored
from tests.browser.order_pages import click_action, fetch_order, open_order
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    fill_address,
    run_own_shop,
    shown_order,
)

GRINDS = ["Whole", "Filter", "<b>Fine"]
GRIND = {"label": "Grind", "required": True, "choices": GRINDS}
MANY = [f"Level {n}" for n in range(7)]


@pytest.fixture(scope="module")
def shop(shop_folders):
    with run_own_shop(shop_folders, "choices") as shop:
        yield shop


def click(parent, name):
    parent.get_by_role("button", name=name).last.click()


def set_field(shop, item, **field):
    shop.operator.call("change_item", {"item": item, "text_field": GRIND | field})


def add_bags(shop, name, **fields):
    for size, field in fields.items():
        details = {"group": name, "options": {"Size": size}, "text_field": field}
        shop.put_item(f"{name}-{size}", name, **details)


def expect_texts(page, container, texts):
    expect(page.locator(f"{container} .personal-text bdi")).to_have_text(texts)


def test_form_sets_and_removes_the_list(browsers, shop):
    form = open_page(browsers, shop, f"items/{shop.put_item('DECAF', 'Decaf')}")
    form.get_by_label("Label of the field").fill("Grind")
    choices = form.get_by_label("Choices")
    choices.fill("Whole; Filter")
    expect(form.get_by_label("Maximum length")).to_be_hidden()
    click(form, "Save")
    expect(form.get_by_text("without a semicolon")).to_be_visible()
    choices.fill(" Whole\n\nFilter\nWhole\n")
    check_accessibility(form)
    save_item(form)
    field = stored(shop, "DECAF")["text_field"]
    assert (field["choices"], field["required"]) == (["Whole", "Filter"], True)

    choices.fill("")
    save_item(form)

    assert "choices" not in stored(shop, "DECAF")["text_field"]


def test_choice_from_card_to_slip(browsers, shop):
    shop.put_item("KENYA", "Kenya", text_field=GRIND)
    page = browsers.page(width=320)
    page.goto("/")
    page.get_by_role("link", name="Choose: Kenya").click()
    click(page, "Add to cart")
    expect(page.locator("#item-text-error")).to_have_text("Choose one from the list.")
    for count, grind in enumerate(GRINDS[1:], 1):
        page.get_by_role("radio", name=grind).check()
        click(page, "Add to cart")
        expect_texts(page, "#cart", GRINDS[1 : count + 1])
    assert violations(page) == []

    set_field(shop, "KENYA", choices=["Whole", "<b>Fine"])
    page.goto("/#/cart")
    expect(page.get_by_text("This choice is no longer available.")).to_be_visible()
    expect(page.locator("#to-checkout")).to_be_disabled()
    click(page, "Edit: Filter")
    page.get_by_role("dialog").get_by_role("radio", name="Whole").check()
    click(page, "Save")
    page.locator("#to-checkout:not([aria-disabled])").click()
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    click(page, "Place order for")
    expect_texts(page, ".receipt", ["Whole", "<b>Fine"])
    expect(page.locator(".receipt .line-texts .label")).to_have_text("Grind")
    expect_to_fit(page)

    order = shown_order(page, shop)
    set_field(shop, "KENYA", label="Renamed", choices=["Whole", "Moka"])
    console = open_order(browsers, shop, order)
    expect(console.locator(".text-label, .slip-label")).to_have_text(["Grind"] * 2)
    click(console, "Change choice")
    modal = dialog(console, "Change the choice")
    expect(modal.get_by_label("Renamed").last).to_have_value("<b>Fine")
    modal.get_by_label("Renamed").first.select_option("Moka")
    confirm(modal, "Save")
    texts = fetch_order(shop, order)["lines"][0]["texts"]
    assert [each["text"] for each in texts] == ["Moka", "<b>Fine"]
    expect(card(console, "History")).to_contain_text("Choice changed")


def test_control_follows_the_variant_and_the_owner(browsers, shop):
    longer = GRIND | {"choices": [*MANY, "Whole"]}
    add_bags(shop, "Peru", S=GRIND, M=longer, L={"label": "Grind"})
    page = browsers.page()
    page.goto("/items/Peru-S?choose")
    page.get_by_role("radio", name="Whole").check()

    page.get_by_role("link", name="M", exact=True).click()
    expect(page.get_by_role("combobox", name="Grind")).to_have_value("Whole")
    page.get_by_role("link", name="L", exact=True).click()
    expect(page.get_by_role("textbox", name="Grind")).to_have_value("")

    set_field(shop, "Peru-L", choices=MANY)
    page.get_by_role("combobox", name="Grind").select_option(MANY[1])
    set_field(shop, "Peru-L", choices=MANY[:2], required=False)
    expect(page.get_by_role("radio", name=MANY[1])).to_be_checked()
    page.get_by_role("radio", name="No choice").check()
    click(page, "Add to cart")
    expect(page.locator("#cart .personal-text")).to_have_text("No choice")


def test_swap_carries_only_a_listed_choice(browsers, shop):
    other = GRIND | {"choices": ["Filter"]}
    add_bags(shop, "Java", S=GRIND, M=GRIND, L=other, XL={"label": "Name"})
    texts = [{"text": "Whole", "quantity": 1}]
    lines = [{"item": "Java-S", "quantity": 1, "texts": texts}]
    order = {"lines": lines, "address": BERLIN, "payment_method": "bank_transfer"}
    page = open_order(browsers, shop, shop.operator.call("create_order", order))
    click(page, "Edit order")
    click(page, re.compile("^Swap an item"))
    modal = dialog(page, "Swap items")

    for size, label in ("XL", "Name"), ("L", "Grind"):
        modal.get_by_role("radio", name=f"Java ({size})").check()
        expect(modal.get_by_label(label, exact=True)).to_have_value("")
        expect(modal).to_contain_text("A choice is dropped")
    modal.get_by_role("radio", name="Java (M)").check()
    confirm(modal, "Swap")

    expect(page.locator(".slip")).to_contain_text(re.compile("Grind.*Whole.*Java-M"))


def test_swap_asks_which_units_leave(browsers, shop):
    add_bags(shop, "Cuba", S=GRIND, M=GRIND)
    whole, filtered = [{"text": text, "quantity": 1} for text in GRINDS[:2]]
    texts = [whole, filtered | {"quantity": 2}]
    lines = [{"item": "Cuba-S", "quantity": 3, "texts": texts}]
    draft = {"lines": lines, "address": BERLIN, "payment_method": "bank_transfer"}
    order = shop.operator.call("create_order", draft)
    page = open_order(browsers, shop, order)
    click(page, "Edit order")
    click(page, re.compile("^Swap an item"))
    modal = dialog(page, "Swap items")
    modal.get_by_role("radio", name="Cuba (M)").check()

    for field in modal.get_by_label("Units to swap").all():
        field.fill("0")
    click(modal, "Swap")
    expect(modal).to_contain_text("Enter 1 or more in one of these fields.")
    modal.get_by_label(re.compile("Units to swap.*Filter")).fill("1")
    expect(modal.get_by_label("Grind")).to_have_value("Filter")
    modal.get_by_label("Grind").select_option("Whole")
    confirm(modal, "Swap")

    swapped = fetch_order(shop, order)["lines"]
    assert [line["texts"] for line in swapped] == [[whole, filtered], [whole]]


def test_exchange_asks_for_a_choice(browsers, shop):
    shop.put_item("SUMATRA", "Sumatra", text_field=GRIND)
    texts = [{"text": "<b>Fine", "quantity": 1}]
    lines = [{"item": "SUMATRA", "quantity": 1, "texts": texts}]
    draft = {"lines": lines, "address": BERLIN, "payment_method": "bank_transfer"}
    order = shop.operator.call("create_order", draft)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("ship_order", {"order": order["id"]})
    page = open_order(browsers, shop, order)
    click_action(page, "Exchange")
    modal = dialog(page, "Exchange items")
    card(modal, "The customer returns").get_by_label("Sumatra").fill("1")
    modal.get_by_role("combobox").click()
    page.keyboard.type("SUMATRA\n")
    expect(modal.get_by_label("Grind")).to_have_value("")

    click(modal, "Continue")
    expect(modal).to_contain_text("Make a choice for each")
    click(modal, "Use the returned choice")
    expect(modal.get_by_label("Grind")).to_have_value("<b>Fine")
    modal.get_by_label("Grind").select_option("Whole")
    modal.get_by_label("Units", exact=True).fill("2")
    click(modal, "Continue")
    expect(modal.get_by_role("alert")).to_have_text("Correct the marked fields.")
    modal.get_by_label("Units", exact=True).fill("1")
    confirm(modal, "Continue")
    confirm(dialog(page, "even exchange"), "Create free order")

    expect(card(page, "1 item")).to_contain_text(re.compile("Grind.*Whole"))


def test_exchange_copies_only_the_choices_that_come_back(browsers, shop):
    ordered = {
        "Togo": [("Whole", 2)],
        "Laos": [("Filter", 2)],
        "Bali": [("Whole", 1), ("Filter", 2)],
        "Fiji": [("Filter", 1)],  # The other two bags have no choice.
    }
    for item in (*ordered, "Guam"):
        shop.put_item(item, item, stock=20, text_field=GRIND | {"required": False})
    lines = [
        {
            "item": item,
            "quantity": 3,
            "texts": [{"text": text, "quantity": units} for text, units in texts],
        }
        for item, texts in ordered.items()
    ]
    lines[0]["quantity"] = lines[1]["quantity"] = 2
    draft = {"lines": lines, "address": BERLIN, "payment_method": "bank_transfer"}
    order = shop.operator.call("create_order", draft)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("ship_order", {"order": order["id"]})
    page = open_order(browsers, shop, order)

    def copy(item, quantity, **returned):
        """Return the rows that the button leaves under a new product."""
        click_action(page, "Exchange")
        modal = dialog(page, "Exchange items")
        for name, units in returned.items():
            card(modal, "The customer returns").get_by_label(name).fill(str(units))
        modal.get_by_role("combobox").fill(item)
        page.get_by_role("option", name=item).click()
        card(modal, "The customer gets").get_by_label(item).fill(str(quantity))
        click(modal, "Use the returned choice")
        grinds = [each.input_value() for each in modal.get_by_label("Grind").all()]
        counts = modal.get_by_label("Units", exact=True).all()
        rows = [(g, n.input_value()) for g, n in zip(grinds, counts, strict=True) if g]
        assert modal.get_by_text("Choose one here.").is_visible() == (not rows)
        click(modal, "Cancel")
        expect(modal).to_be_hidden()
        return rows

    assert copy("Laos", 1, Togo=1, Laos=1) == [("Filter", "1")]
    assert copy("Guam", 4, Togo=1) == [("Whole", "4")]
    assert copy("Guam", 2, Togo=1, Laos=1) == [("Whole", "1"), ("Filter", "1")]
    assert copy("Guam", 4, Togo=1, Bali=3) == [("Whole", "2"), ("Filter", "2")]
    assert copy("Guam", 3, Fiji=3) == [("Filter", "1")]
    assert copy("Guam", 1, Togo=1, Laos=1) == []
    assert copy("Bali", 1, Bali=1) == copy("Fiji", 1, Fiji=1) == []


def test_a_single_choice_covers_the_quantity_until_units_are_typed(browsers, shop):
    item = shop.put_item("SANTOS", "Santos", stock=20, text_field=GRIND)
    page = open_page(browsers, shop, "new-order", width=390)
    page.get_by_role("combobox", name="Add a product").fill(item)
    page.get_by_role("option", name="Santos").click()
    quantity, units = (page.get_by_label(n, exact=True) for n in ("Quantity", "Units"))

    quantity.fill("6")
    page.get_by_label("Grind").select_option("Whole")
    expect(units).to_have_value("6")
    click(page, "Increase quantity")
    expect(units).to_have_value("7")

    units.fill("2")
    quantity.fill("5")
    page.get_by_label("Grind").select_option("Filter")
    expect(units).to_have_value("2")


def create_order(shop, item, **line):
    lines = [{"item": item, "quantity": 1, **line}]
    draft = {"lines": lines, "address": BERLIN, "payment_method": "bank_transfer"}
    return shop.operator.call("create_order", draft)


def test_new_order_omits_a_required_choice_only_on_purpose(browsers, shop):
    shop.put_item("HUILA", "Huila", stock=20, text_field=GRIND)
    page = open_page(browsers, shop, "new-order")
    page.get_by_role("combobox", name="Add a product").fill("HUILA")
    page.get_by_role("option", name="Huila").click()
    page.get_by_label("Quantity", exact=True).fill("2")
    page.get_by_label("Handed over now").check()
    grind, omit = page.get_by_label("Grind"), page.get_by_label("Continue without")

    click(page, "Create order ·")
    expect(grind).to_have_accessible_description(re.compile("Make a choice for each"))
    expect(grind).to_be_focused()
    check_accessibility(page)
    grind.select_option("Whole")
    expect(omit).to_be_hidden()

    page.get_by_label("Units", exact=True).fill("1")
    click(page, "Create order ·")
    expect(omit).to_be_focused()
    omit.check()
    click(page, "Create order ·")

    page.get_by_role("link", name=re.compile(r"^Order \d")).click()
    expect(card(page, "2 items")).to_contain_text("1 \xd7 No choice")


def test_swap_omits_a_required_text_only_on_purpose(browsers, shop):
    name = {"label": "Name"}
    add_bags(shop, "Tin", S=name, M=name | {"required": True})
    page = open_order(browsers, shop, create_order(shop, "Tin-S"))
    expect(page.get_by_role("button", name="Correct text")).to_be_visible()
    click(page, "Edit order")
    click(page, re.compile("^Swap an item"))
    modal = dialog(page, "Swap items")
    modal.get_by_role("radio", name="Tin (M)").check()

    click(modal, "Swap")
    expect(modal).to_contain_text("Enter a text for each unit")
    modal.get_by_label("Continue without a text").check()
    confirm(modal, "Swap")

    expect(card(page, "1 item")).to_contain_text("Personal text missing")
    click(page, "Correct text")
    modal = dialog(page, "Correct the text")
    modal.get_by_label("Name").fill("Zoe")
    confirm(modal, "Save")
    expect(card(page, "1 item")).to_contain_text("Zoe")
    expect(card(page, "1 item")).not_to_contain_text("missing")


@pytest.mark.parametrize("is_required", [True, False])
def test_an_omitted_choice_is_shown_and_can_be_added(browsers, shop, is_required):
    field = GRIND | {"required": is_required}
    item = shop.put_item(f"NARINO-{is_required}", "Narino", text_field=field)
    order = create_order(shop, item, quantity=2)
    page = open_order(browsers, shop, order)
    badge = page.get_by_text("Choice missing")

    for place in card(page, "2 items"), page.locator(".slip"):
        expect(place).to_contain_text(re.compile("Grind.*2 . No choice"))
    expect(badge).to_have_count(int(is_required))
    click(page, "Change choice")
    modal = dialog(page, "Change the choice")
    modal.get_by_label("Grind").select_option("Filter")
    confirm(modal, "Save")

    expect(badge).to_have_count(0)
    [line] = fetch_order(shop, order)["lines"]
    assert line["texts"] == [{"text": "Filter", "quantity": 2}]
