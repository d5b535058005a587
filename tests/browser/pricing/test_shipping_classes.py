"""Setting up shipping classes, delivery times and manufacturers as the shop's owner."""

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import expect_to_fit
from tests.browser.console.selections import confirm
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_shirts,
    choose_files,
    dialog,
    open_page,
    save_item,
    stored,
)
from tests.browser.settings_page import (
    add_method,
    change,
    click,
    expect_error,
    field,
    fill,
    save,
    saved,
    section,
)
from tests.browser.shops import BROOKLYN, EMAIL, change_settings

PHONE = 390
GROUND = {"id": "ground", "name": "Ground", "countries": ["US"], "price": 700}
WORLD = {"id": "world", "name": "International", "countries": ["*"], "price": 2500}
STORE = {"id": "store", "name": "Store", "price": 0, "pickup": True}


@pytest.fixture
def open_shipping(browsers, shop):
    """Return a function that saves some methods, and opens their page on a phone."""
    for name in "Letter", "Bulky":
        shop.put_item(name.upper(), f"{name} goods", shipping_class=name)

    def open_shipping(*methods):
        change(shop, shipping_methods=list(methods))
        page = open_page(browsers, shop, "settings?show=shipping", PHONE)
        expect(group(page, "Letter")).to_be_visible()
        return page

    return open_shipping


def group(page, name):
    return page.get_by_role("group", name=name, exact=True)


def add_rule(method, kind, name, amount=None):
    click(method, "Add class rule")
    field(method, "This method").last.select_option(label=kind)
    field(method, "Shipping class").last.select_option(name)
    if amount:
        field(method, "Extra charge").last.fill(amount)


def saved_methods(shop):
    return {method["id"]: method for method in saved(shop)["shipping_methods"]}


# --- Rules -------------------------------------------------------------------------


def test_shop_without_classes_sees_no_rules_and_sends_no_new_fields(browsers, shop):
    page = open_page(browsers, shop, "settings?show=shipping")
    expect(page.get_by_text("first give those products a shipping")).to_be_visible()
    expect(page.get_by_role("button", name="Add class rule")).to_have_count(0)
    expect(section(page, "Example cart")).to_be_hidden()
    fill(group(page, "Ground"), {"Price": "8"})
    with page.expect_request(lambda request: request.method == "PATCH") as sent:
        save(page)
    ground, _ = sent.value.post_data_json["shipping_methods"]
    assert ground == {**GROUND, "price": 800, "pickup": False}


def test_letter_takes_one_rule(open_shipping, shop):
    page = open_shipping(GROUND)
    add_rule(
        add_method(page, "Mail", "1.50", "United States"), "Carries only", "Letter"
    )
    expect(group(page, "Letter")).to_contain_text("Ships by Ground and Mail.")
    expect(group(page, "Without a class")).to_contain_text("Ships by Ground.")
    save(page)
    assert saved_methods(shop)["mail"]["only_classes"] == ["Letter"]


def test_freight_takes_its_class_from_the_other_methods(open_shipping, shop):
    page = open_shipping(GROUND, STORE)
    freight = add_method(page, "Freight", "49", "United States")
    add_rule(freight, "Only for carts with", "Bulky")
    click(page, "Ship only by Freight")
    expect(group(page, "Bulky")).to_contain_text("Ships by Freight.")
    save(page)
    methods = saved_methods(shop)
    assert methods["freight"]["required_classes"] == ["Bulky"]
    assert methods["ground"]["excluded_classes"] == ["Bulky"]


def test_pickup_only_holds_for_a_later_method(open_shipping, shop):
    page = open_shipping(GROUND, WORLD, STORE)
    click(group(page, "Bulky"), "Make pickup only")
    expect(group(page, "Bulky")).to_contain_text("Pickup only.")
    add_method(page, "Express", "15", "United States")
    save(page)
    excluded = [each.get("excluded_classes") for each in saved_methods(shop).values()]
    assert excluded == [["Bulky"], ["Bulky"], None, ["Bulky"]]


def test_method_after_a_letter_starts_without_rules(open_shipping, shop):
    page = open_shipping({**GROUND, "only_classes": ["Letter"]})
    add_method(page, "Parcel", "7", "United States")
    save(page)
    assert "excluded_classes" not in saved_methods(shop)["parcel"]


def test_pickup_only_holds_for_a_method_after_a_letter(open_shipping, shop):
    letter = {**GROUND, "id": "post", "name": "Post", "only_classes": ["Letter"]}
    page = open_shipping(letter, {**GROUND, "excluded_classes": ["Bulky"]})
    add_method(page, "Express", "17", "United States")
    save(page)
    assert saved_methods(shop)["express"]["excluded_classes"] == ["Bulky"]


def test_class_that_could_go_along_with_freight_is_not_pickup_only(open_shipping):
    freight = {**GROUND, "id": "freight", "name": "Freight"}
    page = open_shipping(
        {**GROUND, "excluded_classes": ["Letter"]},
        {**freight, "required_classes": ["Bulky"]},
        STORE,
    )
    expect(group(page, "Letter")).to_contain_text("Ships only together with")
    click(group(page, "Letter"), "Make pickup only")
    expect(group(page, "Letter")).to_contain_text("Pickup only.")


def test_letter_that_hides_the_rest_of_the_world_is_pointed_out(open_shipping):
    mail = {"id": "mail", "name": "Mail", "countries": ["US", "AT"], "price": 150}
    page = open_shipping(GROUND, WORLD, {**mail, "only_classes": ["Letter"]})
    expect(group(page, "Without a class")).to_contain_text("Cannot reach Austria.")
    expect(group(page, "Letter")).not_to_contain_text("Cannot reach")


def test_example_follows_the_unsaved_form(open_shipping):
    mail = {"id": "mail", "name": "Mail", "countries": ["US"], "price": 150}
    ground = {**GROUND, "free_from": 5000}
    page = open_shipping(ground, {**mail, "only_classes": ["Letter"]})
    add_rule(group(page, "Ground"), "Costs extra per unit", "Bulky", "20")
    example = section(page, "Example cart")
    fill(example, {"Bulky": "2"})
    expect(example).to_contain_text(
        "$47.00 ($7.00 + $40.00 extra), or $40.00 for orders from $50.00"
    )
    expect(example).to_contain_text("Not offered: it carries only Letter.")
    expect_to_fit(page)
    check_accessibility(page)


def test_rules_and_times_are_kept_and_can_be_cleared(open_shipping, shop):
    surcharges = [
        {"class": "Bulky", "amount": 900},
        {"class": "Bulky", "amount": 100, "per_unit": True},
    ]
    ruled = {**GROUND, "excluded_classes": ["Gone"], "surcharges": surcharges}
    page = open_shipping(ruled)
    expect(group(page, "Gone")).to_contain_text("No product has this class.")
    fill(page, {"Shortest time": "2", "Longest time": "4"})
    save(page)
    assert saved_methods(shop)["ground"] == {**ruled, "min_days": 2, "max_days": 4}

    fill(page, {"Shortest time": "", "Longest time": ""})
    for _ in range(3):
        page.get_by_role("button", name="Remove class rule").first.click()
    save(page)
    assert saved_methods(shop)["ground"] == GROUND


def test_contradicting_rule_is_refused_at_its_field(open_shipping):
    page = open_shipping({**GROUND, "excluded_classes": ["Bulky"]})
    add_rule(page, "Carries only", "Bulky")
    click(page, "Save")
    expect_error(field(page, "Shipping class").last, "contradicts")


@pytest.mark.parametrize(
    ("longest", "error"), [("", "Enter both times"), ("2", "at least the shortest")]
)
def test_wrong_longest_time_is_refused_at_its_field(open_shipping, longest, error):
    page = open_shipping(GROUND)
    fill(page, {"Shortest time": "3", "Longest time": longest})
    click(page, "Save")
    expect_error(field(page, "Longest time"), error)


def test_finished_import_names_the_classes_without_rules(browsers, shop):
    page = open_page(browsers, shop, "import")
    content = b"id,name,price,stock,shipping_class\nSOFA,Sofa,5.00,1,Bulky\n"
    choose_files(page, {"sofas.csv": content})
    click(page, "Import 1 item")
    expect(page.get_by_text("1 item imported.").first).to_be_visible()
    expect(page.get_by_text("No shipping method has a rule")).to_contain_text("Bulky")


# --- Products ----------------------------------------------------------------------


def test_product_form_sets_and_clears_class_and_days(browsers, shop):
    def values():
        items = [stored(shop, item) for item in ids]
        return {(each.get("shipping_class"), each.get("lead_days")) for each in items}

    ids = add_shirts(shop)
    shop.put_item("SOFA", "Sofa", shipping_class="Bulky")
    page = open_page(browsers, shop, "items/SHIRT-M", PHONE)
    fill(page, {"Shipping class": "bulky"})
    expect(page.get_by_text("Other products have “Bulky”.")).to_be_visible()
    fill(page, {"Shipping class": "Bulky", "Extra working days": "10"})
    save_item(page)
    assert values() == {("Bulky", 10)}

    page.reload()
    expect(field(page, "Extra working days")).to_have_value("10")
    fill(page, {"Shipping class": "", "Extra working days": ""})
    save_item(page)
    assert values() == {(None, None)}


@pytest.mark.parametrize(
    ("action", "label", "name", "value"),
    [
        ("Set shipping class …", "Shipping class", "shipping_class", "Letter"),
        ("Set extra days …", "Extra working days", "lead_days", 5),
    ],
)
def test_selection_changes_only_its_items(browsers, shop, action, label, name, value):
    ids = add_shirts(shop, shipping_class="Bulky", lead_days=9)
    old = stored(shop, ids[0])[name]
    page = open_page(browsers, shop, "items")
    field(page, "Select SHIRT-S").check()
    in_more_menu(page, action).click()
    modal = dialog(page, "Change 1 item")
    expect(modal.get_by_role("cell")).to_have_text(str(old))
    fill(modal, {label: str(value)})
    confirm(modal, "Change")
    assert [stored(shop, item)[name] for item in ids] == [value, old, old]


# --- Manufacturers -----------------------------------------------------------------


def test_each_brand_has_one_manufacturer(browsers, shop):
    text = "Acme Ltd\n1 Main Street, Cork\nsafety@acme.example"
    page = open_page(browsers, shop, "settings?show=manufacturers", PHONE)
    for brand in "Acme", "ACME":
        click(page, "Add manufacturer")
        field(page, "Brand").last.fill(brand)
        field(page, "Manufacturer's details").last.fill(text)
    click(page, "Save")
    expect_error(field(page, "Brand").last, "listed already")
    field(page, "Brand").last.fill("")
    check_accessibility(page)
    save(page)
    assert saved(shop)["manufacturers"] == [
        {"brand": "Acme", "text": text},
        {"text": text},
    ]


def test_too_much_text_is_explained(browsers, shop):
    entries = [{"brand": f"Brand {n}", "text": "-"} for n in range(50)]
    change(shop, manufacturers=entries)
    browsers.allow_error("413")
    page = open_page(browsers, shop, "settings?show=manufacturers")
    field(page, "Manufacturer's details").evaluate_all(
        "areas => areas.forEach((area) => { area.value = '製'.repeat(500); })"
    )
    field(page, "Brand").first.fill("Acme")
    click(page, "Save")
    expect(page.get_by_text("Not saved: this is too much text")).to_be_visible()


# --- Swaps -------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("details", "warning"),
    [
        ({"shipping_class": "Bulky"}, "It does not carry the class"),
        ({"weight_grams": 1500}, "over its weight limit"),
        ({"shipping_class": "Glass"}, "usually costs $3.00 more"),
        ({"lead_days": 10}, "will take 10 working days longer"),
    ],
    ids=["class", "weight", "surcharge", "days"],
)
def test_swap_warns_about_shipping(browsers, shop, details, warning):
    rules = {
        "excluded_classes": ["Bulky"],
        "surcharges": [{"class": "Glass", "amount": 300}],
        "max_weight_grams": 2000,
    }
    method = {**GROUND, **rules, "min_days": 2, "max_days": 4}
    change_settings(shop, {"shipping_methods": [method]})
    add_shirts(shop)
    shop.put_item("SHIRT-XL", "Shirt, XL", group="Shirt", option="XL", **details)
    shop.put_item("BOOK", "Book", weight_grams=1000)
    order = shop.operator.call(
        "create_order",
        {
            "lines": [{"item": item, "quantity": 1} for item in ("SHIRT-M", "BOOK")],
            "contact": {"email": EMAIL, "phone": "+1 212 555 0100"},
            "address": BROOKLYN,
            "payment_method": "on_delivery",
        },
    )
    page = open_page(browsers, shop, f"orders/{order['id']}", PHONE)
    page.get_by_role("button", name="Edit order").click()
    page.get_by_role("button", name="Swap an item").first.click()
    modal = dialog(page, "Swap items")
    modal.locator("summary", has_text="Shirt").click()
    modal.get_by_role("radio", name="Shirt, XL").check()
    expect(modal.get_by_text(warning)).to_be_in_viewport()
    modal.get_by_role("radio", name="Shirt, L").check()
    expect(modal.locator(".notice.warn")).to_have_count(0)
    modal.get_by_role("radio", name="Shirt, XL").check()
    if "lead_days" not in details:
        browsers.allow_error("409")
        click(modal, "Swap")
        expect(modal.get_by_text("To swap them, tick")).to_be_visible()
        modal.get_by_label("Swap anyway, and keep").check()
    click(modal, "Swap")
    expect(modal).to_have_count(0)
