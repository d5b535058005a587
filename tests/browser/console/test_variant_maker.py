"""The product form makes variants from option values, and has other shortcuts."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.keyboard import keyboard_problems, press, type_text
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_chip,
    add_shirts,
    open_page,
    png,
    row,
    save_item,
    stored,
)
from tests.system.conditions import eventually

COUNT_STEPS = """() => {
  window.steps = 0;
  let typedIn = null;
  const count = (event) => {
    const isTyping = event.key?.length === 1;
    if (event.key !== "Shift" && !(isTyping && typedIn === event.target)) steps += 1;
    typedIn = isTyping ? event.target : null;
  };
  for (const name of ["pointerdown", "keydown"]) addEventListener(name, count, true);
}"""
"""Counts each click, each text that is typed, and each other key, such as Enter."""


def field(page, label):
    return page.get_by_label(label, exact=True)


def click(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def rows(page):
    return page.locator(".variant-main:visible")


def variants(shop, group):
    """Return the stored variants of a product by their options, such as "M / Red"."""
    found, after = {}, {}
    while after is not None:
        listed = shop.operator.call("list_items", after)
        found |= {e["option"]: e for e in listed["items"] if e.get("group") == group}
        after = {"after": listed["next"]} if listed["next"] else None
    return found


def add_option(page, name, values):
    click(page, "Add option")
    type_text(page, name)
    page.keyboard.press("Tab")
    type_text(page, values)
    page.keyboard.press("Enter")


def test_shirt_in_fifteen_variants(browsers, shop):
    """The steps are those of the owner's guide."""

    def enter(label, text):
        field(page, label).click()
        type_text(page, text)

    page = open_page(browsers, shop, "items")
    page.evaluate(COUNT_STEPS)
    page.get_by_role("link", name="Add product").first.click()
    enter("Title", "Shirt")
    enter("Price", "25")
    for button, values in {
        "Add sizes": "XS, S, M, L, XL",
        "Add colours": "Red, Blue, Green",
    }.items():
        click(page, button)
        type_text(page, values)
        page.keyboard.press("Enter")
    expect(rows(page)).to_have_count(15)
    enter("New stock", "10")
    click(page, "Apply")
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Shirt")
    assert 10 < page.evaluate("steps") < 20

    sizes, colours = ("XS", "S", "M", "L", "XL"), ("Red", "Blue", "Green")
    assert {
        each["id"]: (each["name"], each["options"], each["price"], each["stock"])
        for each in variants(shop, "Shirt").values()
    } == {
        f"shirt-{size}-{colour}".lower(): (
            f"Shirt, {size} / {colour}",
            {"Size": size, "Colour": colour},
            2500,
            10,
        )
        for size in sizes
        for colour in colours
    }


def test_later_values_keep_the_variants(browsers, shop):
    small, medium, large = add_shirts(shop)
    shop.operator.call("change_item", {"item": large, "price": 300})
    page = open_page(browsers, shop, f"items/{small}")
    click(page, "Add option")
    type_text(page, "Colour")
    field(page, "Values of option 2").fill("Red, Blue, red,")
    click(page, "Add option")  # This click must not be lost when the rows appear.
    click(page, "Remove option 3")
    expect(rows(page)).to_have_count(6)
    click(page, "Remove S / Blue")
    click(page, "Keep it there")
    check_accessibility(page)
    assert keyboard_problems(page) == []
    save_item(page)
    before = variants(shop, "Shirt")
    assert {name: (e["id"], e["price"], e["stock"]) for name, e in before.items()} == {
        "S / Red": (small, 250, 20),
        "M / Red": (medium, 250, 20),
        "L / Red": (large, 300, 20),
        "M / Blue": ("shirt-m-blue", 250, 0),
        "L / Blue": ("shirt-l-blue", 300, 0),
    }

    click(page, "Remove M")
    expect(page.get_by_text("Saving will remove")).to_have_count(2)
    expect(page.get_by_text("and its stock of 20.")).to_have_count(1)
    add_chip(page, "Values of option 1", "M, XL")
    save_item(page)
    after = variants(shop, "Shirt")
    assert after.keys() - before.keys() == {"XL / Red", "XL / Blue"}
    assert before.items() <= after.items()

    click(page, "Remove Blue")
    click(page, "Remove option 2")
    save_item(page)
    assert {name: each["id"] for name, each in variants(shop, "Shirt").items()} == {
        "S": small,
        "M": medium,
        "L": large,
        "XL": "shirt-xl-red",
    }


def test_retyped_values_keep_their_variants(browsers, shop):
    """No size gets the SKU and stock of another, and a typing error removes nothing."""
    ids = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{ids[0]}")
    values = page.locator(".option-names")
    for size in "SML":
        click(values, f"Remove {size}")
    expect(page.get_by_text("This is the last value.")).to_be_visible()
    add_option(page, "Colour", "Rde, Blue")
    click(values, "Remove Rde")
    add_chip(page, "Values of option 2", "Red")
    add_chip(page, "Values of option 1", "S, m, L")
    click(page, "Keep it there")
    save_item(page)
    found = variants(shop, "Shirt")
    assert len(found) == 6
    assert [found[f"{size} / Red"]["id"] for size in "SmL"] == ids
    assert [shop.stock(each) for each in ids] == [20, 20, 20]


@pytest.mark.parametrize(
    ("answer", "stocks"),
    [
        ("Keep it there", [14, 0, 0, 0]),
        ("Divide it evenly", [4, 4, 3, 3]),
        ("Give each variant 14", [14] * 4),
        ("Apply", [2] * 4),
    ],
)
def test_stock_typed_before_the_options(browsers, shop, answer, stocks):
    page = open_page(browsers, shop, "add-item")
    for label, text in {"Title": "Cap", "Price": "5", "In stock": "14"}.items():
        field(page, label).fill(text)
    add_option(page, "Size", "S, M")
    add_option(page, "Colour", "Red, Blue")

    click(page, "Add product")

    question = field(page, "Earlier stock")
    expect(question.get_by_role("button", name="Keep it there")).to_be_focused()
    expect(question).to_contain_text(re.compile("stock of 14 .* all on S / Red"))
    assert variants(shop, "Cap") == {}
    if answer == "Apply":
        field(page, "New stock").fill("2")
    click(page, answer)
    expect(question).to_be_hidden()
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Cap")
    ids = ["cap-s-red", "cap-m-red", "cap-s-blue", "cap-m-blue"]
    assert [shop.stock(each) for each in ids] == stocks


def test_stock_of_a_saved_product_is_divided(browsers, shop):
    """Units that are sold before or after the answer are not counted again."""
    item = shop.put_item("HAT", "Hat", stock=20)
    page = open_page(browsers, shop, f"items/{item}")
    question = field(page, "Earlier stock")
    add_option(page, "Colour", "Red, Blue")
    expect(question).to_be_visible()
    click(page, "Remove option 1")
    expect(question).to_be_hidden()
    click(page, "Add sizes")
    type_text(page, "S, M, L")
    page.keyboard.press("Enter")
    click(page, "Save")
    expect(question).to_contain_text("Decide this before you save.")
    check_accessibility(page)

    shop.operator.call("update_inventory", {"item": item, "quantity_change": -2})
    expect(question).to_contain_text("The stock of 18")
    click(page, "Divide it evenly")
    shop.operator.call("update_inventory", {"item": item, "quantity_change": -1})
    save_item(page)

    assert [shop.stock(each) for each in (item, "hat-m", "hat-l")] == [5, 6, 6]


def test_values_that_are_refused_or_taken_back(browsers, shop):
    page = open_page(browsers, shop, "add-item")
    field(page, "Title").fill("Oil")
    field(page, "Price").fill("5")
    add_option(page, "Size", "0,75 l,<b>big</b>")
    expect(field(page, "Size of variant 1")).to_have_value("0,75 l")
    expect(field(page, "In stock of 0,75 l")).to_have_value("0")
    expect(page.get_by_role("button", name="Remove <b>big</b>")).to_have_count(2)
    add_option(page, "Year", "x" * 101)
    years = field(page, "Values of option 2")
    expect(years).to_have_accessible_description(re.compile("at most 100 characters"))
    years.fill(", ".join(map(str, range(101))))
    click(page, "Add product")
    expect(years).to_be_focused()
    expect(years).to_have_accessible_description(re.compile("at most 200 variants"))
    add_chip(page, "Values of option 2", "2025, 2026")
    expect(rows(page)).to_have_count(4)
    click(page, "Remove option 2")
    expect(rows(page)).to_have_count(2)


def test_commas_between_digits(browsers, shop):
    page = open_page(browsers, shop, "add-item")
    for text, values in {
        "38,39,40,41": ["38", "39", "40", "41"],
        "38,39": ["38", "39"],
        "38,5, 10,25": ["38,5", "10,25"],
        "1,5 kg,12,75 kg": ["1,5 kg", "12,75 kg"],
        "30x40,50x70": ["30x40", "50x70"],
    }.items():
        add_option(page, "Size", text)
        expect(page.locator(".option-names .chip")).to_have_text(values)
        click(page, "Remove option 1")


def test_values_keep_their_order(browsers, shop):
    page = open_page(browsers, shop, "add-item", width=390)
    field(page, "Title").fill("Coffee")
    field(page, "Price").fill("9")
    add_option(page, "Grind", "Fine, Espresso, Coarse")
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Coffee")
    chips = page.locator(".option-names .chip")
    expect(chips).to_have_text(["Fine", "Espresso", "Coarse"])
    assert rows(page).first.bounding_box()["height"] < 130

    add_chip(page, "Values of option 1", "Whole, Coarse, Fine, Espresso")
    save_item(page)
    found = variants(shop, "Coffee")
    ordered = sorted(found, key=lambda name: found[name]["variant_position"])
    assert ordered == ["Whole", "Coarse", "Fine", "Espresso"]


def test_bold_leaves_other_text_alone(browsers, shop):
    plain = "2*3*4 _cm_ box\n# 1\n- 5 °C\n2. `a` [b](c) &amp; \\* <a@b.de>\n===\n> 3"
    shop.put_item("BOX", "Box", description=plain)
    page = open_page(browsers, shop, "items/BOX")
    text, preview = field(page, "Description"), field(page, "Preview")
    text.evaluate("(input) => input.setSelectionRange(11, 14)")
    click(page, "Bold")
    expect(preview.locator(":not(p, br)")).to_have_text(["box"])
    expect(preview).to_have_text(plain)
    press(text, "ControlOrMeta+z")
    expect(text).to_have_value(plain)
    expect(field(page, "Format with Markdown")).not_to_be_checked()


def test_enter_in_an_option_name_saves_nothing(browsers, shop):
    page = open_page(browsers, shop, "add-item")
    field(page, "Title").fill("Scarf")
    field(page, "Price").fill("5")
    click(page, "Add option")
    type_text(page, "Size")
    values = field(page, "Values of option 1")

    page.keyboard.press("Enter")

    expect(values).to_be_focused()
    click(page, "Add product")
    expect(values).to_have_accessible_description(re.compile("Enter the values"))
    assert "Scarf" not in str(shop.operator.call("list_items"))


def test_price_and_stock_for_several_variants(browsers, shop):
    """Sales during the edit still count, and Save refuses an unapplied value."""
    ids = small, *_ = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{small}")
    field(page, "New stock").fill("30")
    field(page, "New price").fill("cheap")
    click(page, "Apply")
    expect(field(page, "New price")).to_have_attribute("aria-invalid", "true")
    expect(field(page, "In stock of S")).to_have_value("20")
    field(page, "New price").fill("4")
    press(field(page, "New price"), "Enter")
    expect(field(page, "In stock of L")).to_have_value("30")
    shop.operator.call("update_inventory", {"item": small, "quantity_change": -7})
    field(page, "Change").select_option("Size: L")
    field(page, "New price").fill("5")
    click(page, "Save")
    expect(field(page, "New price")).to_be_focused()
    expect(page.get_by_text("Click Apply, or empty this field.")).to_be_visible()
    click(page, "Apply")
    save_item(page)
    assert [(shop.price(each), shop.stock(each)) for each in ids] == [
        (400, 23),
        (400, 30),
        (500, 30),
    ]


def test_price_for_a_value_that_is_gone(browsers, shop):
    """The choice must not fall back to all variants."""
    small, _, large = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{small}")
    field(page, "Change").select_option("Size: L")
    field(page, "New price").fill("9")
    shop.operator.call("change_item", {"item": large, "options": {"Size": "XL"}})
    expect(field(page, "Price of XL")).to_be_visible()
    click(page, "Apply")
    expect(field(page, "Price of S")).to_have_value("2.50")
    expect(page.get_by_text("No variant has this value.")).to_be_visible()


def test_duplicate_during_a_sale(browsers, shop):
    details = {"brand": "Us", "description": "Linen.", "extra_categories": ["Gifts"]}
    ids = small, medium, _ = add_shirts(shop, handle="shirt", **details)
    change = {"item": medium, "price": 400, "gtin": "4006381333931", "weight_grams": 90}
    shop.operator.call("change_item", change)
    shop.operator.call("put_sale", {"sale": "copy", "percent": "50"})
    try:
        before = [stored(shop, each) for each in ids]
        page = open_page(browsers, shop, f"items/{small}")
        in_more_menu(page, "Duplicate").click()
        expect(field(page, "Title")).to_have_value("Copy of Shirt")
        field(page, "Title").fill("Blouse")
        add_chip(page, "Values of option 1", "XL")
        click(page, "Add product")
        expect(page.get_by_role("heading", level=1)).to_have_text("Blouse")
        assert [stored(shop, each) for each in ids] == before
    finally:
        shop.operator.call("remove_sale", {"sale": "copy"})
    assert variants(shop, "Blouse").keys() == {"S", "M", "L", "XL"}
    assert stored(shop, "blouse-m") == details | {
        "id": "blouse-m",
        "name": "Blouse, M",
        "price": 400,
        "stock": 0,
        "hidden": True,
        "group": "Blouse",
        "option": "M",
        "options": {"Size": "M"},
        "variant_position": 2,
        "category": "Clothes",
        "weight_grams": 90,
    }
    assert details.items() <= stored(shop, "blouse-xl").items()
    assert stored(shop, "blouse-xl")["hidden"]


def test_duplicate_without_variants(browsers, shop):
    shop.put_item("MUG", "Mug", 900, compare_at_price=1200)
    page = open_page(browsers, shop, "add-item?copy=MUG")
    field(page, "Visible").check()
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Copy of Mug")
    copy = {"id": "copy-of-mug", "name": "Copy of Mug", "stock": 0}
    assert stored(shop, "copy-of-mug") == stored(shop, "MUG") | copy


def test_categories(browsers, shop):
    shop.put_item("POT", "Pot", category="Kitchen")
    shop.put_item("MUG", "Mug", extra_categories=["Gifts"])
    page = open_page(browsers, shop, "items/MUG")
    expect(page.locator('datalist option[value="Kitchen"]')).to_be_attached()
    field(page, "Brand").fill("Us")
    save_item(page)
    assert "category" not in stored(shop, "MUG")

    add_chip(page, "Categories", "Cups, mugs >Large")
    add_chip(page, "Categories", "kitchen")
    click(page, "Make “Kitchen” the main category")
    save_item(page)
    mug = stored(shop, "MUG")
    assert mug["category"] == "Kitchen"
    assert mug["extra_categories"] == ["Gifts", "Cups, mugs > Large"]
    for number in range(7):
        add_chip(page, "Categories", f"Shelf {number}")
    field(page, "Categories").fill("One too many")
    click(page, "Save")
    expect(page.get_by_text("at most 10 categories")).to_be_visible()
    assert stored(shop, "MUG") == mug


def test_category_renamed_while_the_form_is_open(browsers, shop):
    shop.put_item("POT", "Pot", category="Kitchen")
    page = open_page(browsers, shop, "items/POT")
    expect(page.locator('datalist option[value="Kitchen"]')).to_be_attached()
    add_chip(page, "Categories", "Gifts")
    shop.put_item("POT", "Pot", category="Cooking")
    categories = "/api/v1/categories?all=true"
    eventually(lambda: "Cooking" in page.request.get(categories).text(), "it is listed")
    click(page, "Save")
    expect(page.get_by_text("“Kitchen” was renamed")).to_be_visible()
    assert stored(shop, "POT")["category"] == "Cooking"


def test_previews_name_options_once(browsers, shop):
    shop.put_item("CAP", "Cap, blue, M", options={"Size": "M", "Colour": "Blue"})
    page = open_page(browsers, shop, "items")
    row(page, "CAP").get_by_role("checkbox").check()
    in_more_menu(page, "Hide").click()
    expect(page.locator(".affected-items tbody")).to_have_text("Cap, blue, M")


def test_buttons_format_the_description(browsers, shop):
    def apply(button, words):
        start = text.input_value().index(words)
        select = "(input, range) => input.setSelectionRange(...range)"
        text.evaluate(select, [start, start + len(words)])
        click(page, button)

    plain = "Fine linen shirt\nLight\nAiry\n\nSee the guide"
    shop.put_item("TOP", "Top", description=plain)
    page = open_page(browsers, shop, "items/TOP")
    text, preview = field(page, "Description"), field(page, "Preview")
    expect(preview).to_be_hidden()
    for button, words in (("Bold", "Fine"), ("List", "ght\nAi")):
        apply(button, words)
        expect(text).not_to_have_value(plain)
        apply(button, "Fine" if button == "Bold" else "Light\n- Airy")
        expect(text).to_have_value(plain)
    apply("Link", "shirt")
    press(text, "ControlOrMeta+z")
    expect(text).to_have_value(plain)

    apply("Bold", "linen ")
    apply("List", "ght\nAi")
    expect(preview.get_by_role("listitem")).to_have_text(["Light", "Airy"])
    check_accessibility(page)
    apply("Link", "guide")
    type_text(page, "https://shop.example/care")
    expect(preview.get_by_role("link", name="guide")).to_have_attribute(
        "href", "https://shop.example/care"
    )
    expect(preview.locator("strong")).to_have_text("linen")
    save_item(page)
    assert stored(shop, "TOP")["description_markdown"] == (
        "Fine **linen** shirt\n- Light\n- Airy\n\n"
        "See the [guide](https://shop.example/care)"
    )


def test_pictures_of_each_colour(browsers, shop):
    """A new size gets those of its colour, and a new colour only its own."""
    urls = {each: f"https://cdn.example/{each}.png" for each in ("Red", "Blue")}
    for colour, url in urls.items():
        options = {"Size": "S", "Colour": colour}
        shop.put_item(colour, "Cap", group="Cap", options=options, picture=url)
    page = open_page(browsers, shop, "orders")
    page.route("https://cdn.example/*", lambda route: route.fulfill(body=png("red")))
    page.goto("/operator#items/Red")
    images = page.get_by_role("region", name="Pictures").locator("img:visible")
    expect(images).to_have_count(2)
    add_chip(page, "Values of option 1", "M")
    for colour, url in urls.items():
        thumbnail = page.locator(f'[data-variant="cap-m-{colour.lower()}"] img')
        expect(thumbnail).to_have_attribute("src", url)
    save_item(page)
    assert {name: each["picture"] for name, each in variants(shop, "Cap").items()} == {
        f"{size} / {colour}": urls[colour] for size in "SM" for colour in urls
    }

    before = variants(shop, "Cap")
    add_chip(page, "Values of option 2", "Green, Pink")
    green = "https://cdn.example/Green.png"
    field(page, "Change").select_option("Colour: Green")
    images = page.get_by_role("group", name="New pictures")
    images.get_by_text("Or use a picture URL").click()
    field(images, "Picture URL").fill(green)
    click(page, "Save")
    expect(page.get_by_text("Click Apply, or empty this field.")).to_be_visible()
    check_accessibility(page)
    click(page, "Apply")
    save_item(page)
    after = variants(shop, "Cap")
    assert before.items() <= after.items()
    assert {name: after[name].get("picture") for name in after.keys() - before} == {
        "S / Green": green,
        "M / Green": green,
        "S / Pink": None,
        "M / Pink": None,
    }


def test_pasted_photo_goes_to_the_chosen_value(browsers, shop):
    paste = """(bytes) => {
      const clipboardData = new DataTransfer();
      const parts = [new Uint8Array(bytes)];
      clipboardData.items.add(new File(parts, "a.png", { type: "image/png" }));
      const options = { clipboardData, bubbles: true };
      document.body.dispatchEvent(new ClipboardEvent("paste", options));
    }"""
    ids = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{ids[0]}")
    field(page, "Change").select_option("Size: L")
    page.evaluate(paste, list(png("red")))
    expect(field(page, "New pictures").get_by_role("listitem")).to_have_count(1)
    click(page, "Apply")
    save_item(page)
    assert ["picture" in stored(shop, each) for each in ids] == [False, False, True]


def test_two_hundred_variants(browsers, shop):
    """Neither the drawing nor the lookup of SKUs is repeated for each variant."""
    page = open_page(browsers, shop, "add-item")
    requests = []
    page.on("request", lambda request: requests.append(request.url))
    field(page, "Title").fill("Screw")
    add_option(page, "Length", ", ".join(map(str, range(20))))
    add_option(page, "Width", ", ".join("ABCDEFGHIJ"))
    expect(rows(page)).to_have_count(200)
    field(page, "New price").fill("1")
    page.evaluate("window.edits = 0; addEventListener('input', () => { edits += 1; })")
    click(page, "Apply")
    assert page.evaluate("edits") == 1
    click(page, "Add product")
    # Not `expect`, whose snapshots of so large a page keep the browser busy.
    page.wait_for_url(re.compile("#items/screw-0-a$"))
    assert sum("/lookup?" in url for url in requests) < 100
    assert [each["price"] for each in variants(shop, "Screw").values()] == [100] * 200
