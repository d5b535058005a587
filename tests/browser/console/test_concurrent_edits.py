"""Dialogs for orders, products and reviews, with two people or a failed request."""

from collections.abc import Callable, Mapping
from typing import Any

import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.german_shop import (
    ADDRESS,
    browsers,
    confirm,
    open_refund_dialog,
    place_order,
    shop,
)
from tests.browser.operator_page import dialog, open_page, save_item, stored
from tests.browser.order_pages import click_action, fetch_order, open_order
from tests.browser.settings_page import click, field
from tests.browser.shops import change_settings
from tests.system.conditions import eventually

__all__ = ["browsers", "shop"]

pytestmark = pytest.mark.full


def lose_request(route: Route) -> None:
    route.abort()


def lose_response(route: Route) -> None:
    route.fetch()
    route.abort()


def start(page: Page, button: str, texts: Mapping[str, str]) -> Locator:
    """Open a dialog, and fill in some of its fields."""
    click(page, button)
    modal = page.get_by_role("dialog")
    for label, text in texts.items():
        modal.get_by_role("textbox", name=label).first.fill(text)
    return modal


def submit_in_vain(modal: Locator, button: str, error: str) -> None:
    click(modal, button)
    expect(modal).to_contain_text(error)


def ship(shop: ShopHelper, order: Mapping[str, Any], **more: str) -> None:
    mark = {"order": order["id"], "delivery": "shipped", **more}
    shop.operator.call("mark_order", mark)


def refunds(shop: ShopHelper, order: Mapping[str, Any]) -> list[int]:
    return [each["amount"] for each in fetch_order(shop, order)["refunds"]]


@pytest.mark.parametrize("failing", ["", "/refunds"], ids=["read", "write"])
def test_a_retry_does_not_repeat_a_colleagues_refund(
    browsers: Browsers, shop: ShopHelper, failing: str
) -> None:
    """The two share a login, so only the server can tell their refunds apart."""
    browsers.allow_error("ERR_FAILED")
    browsers.allow_error("409")
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    modal = open_refund_dialog(page, order)
    field(modal, "Extra amount").fill("2")
    page.route(f"**/orders/{order['id']}{failing}", lose_request)
    submit_in_vain(modal, "Refund", "did not respond")
    page.unroute_all()
    assert ("may have been saved" in modal.inner_text()) == bool(failing)

    theirs = open_refund_dialog(open_order(browsers, shop, order), order)
    field(theirs, "Extra amount").fill("2")
    confirm(theirs, "Refund")

    submit_in_vain(modal, "Refund", "has a new refund")
    assert refunds(shop, order) == [200]


def test_a_lost_response_is_not_blamed_on_a_colleague(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("ERR_FAILED")
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    modal = open_refund_dialog(page, order)
    page.route("**/refunds", lose_response, times=1)
    for amount, error in (("2", "did not respond"), ("3", "your earlier attempt")):
        field(modal, "Extra amount").fill(amount)
        submit_in_vain(modal, "Refund", error)
    assert refunds(shop, order) == [200]


def test_a_corrected_address_is_neither_undone_nor_missed(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    order = place_order(shop)
    street, city, phone, shipping = (
        start(open_order(browsers, shop, order), button, texts)
        for button, texts in (
            ("Correct details …", {"Street address": "Am Wall 2"}),
            ("Correct details …", {"City": "Kiel"}),
            ("Correct details …", {"Phone": "0421 55 66 77"}),
            ("Mark as shipped …", {"Tracking number": "1"}),
        )
    )

    confirm(dialog(street.page, "Correct order"), "Save")

    submit_in_vain(city, "Save", "Am Wall 2")
    expect(field(city, "Street address").first).to_have_value("Am Wall 2")
    confirm(dialog(city.page, "Correct order"), "Save")
    submit_in_vain(shipping, "Mark as shipped", "has another address now")
    confirm(dialog(phone.page, "Correct order"), "Save")
    corrected = {**ADDRESS, "line1": "Am Wall 2", "city": "Kiel"}
    assert fetch_order(shop, order)["address"] == corrected


def test_a_note_is_added_although_the_order_was_shipped(
    browsers: Browsers, shop: ShopHelper
) -> None:
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    modal = start(page, "Add note …", {"Note": "She rang."})
    ship(shop, order)
    confirm(modal, "Add note")
    expect(page.get_by_text("She rang.").first).to_be_visible()


def test_a_colleagues_tracking_number_is_kept(
    browsers: Browsers, shop: ShopHelper
) -> None:
    order = place_order(shop)
    ship(shop, order)
    page = open_order(browsers, shop, order)
    click_action(page, "Edit tracking …")
    modal = page.get_by_role("dialog")
    field(modal, "Internal note").fill("Left at noon")
    ship(shop, order, tracking="123")
    submit_in_vain(modal, "Save", "has another tracking number now")
    assert fetch_order(shop, order)["tracking"] == "123"


def test_a_retry_does_not_ship_to_an_outdated_address(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("ERR_FAILED")
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    modal = start(page, "Mark as shipped …", {})
    page.route("**/mark", lose_request, times=1)
    submit_in_vain(modal, "Mark as shipped", "did not respond")
    moved = {"order": order["id"], "address": {**ADDRESS, "city": "Kiel"}}
    shop.operator.call("correct_order", moved)

    submit_in_vain(modal, "Mark as shipped", "changed elsewhere and has another addr")
    assert fetch_order(shop, order).get("delivery") != "shipped"


@pytest.mark.parametrize("tracking", ["", "123"])
def test_a_retry_does_not_mistake_its_own_shipment_for_a_change(
    browsers: Browsers, shop: ShopHelper, tracking: str
) -> None:
    browsers.allow_error("ERR_FAILED")
    page = open_order(browsers, shop, place_order(shop))
    modal = start(page, "Mark as shipped …", {"Tracking number": tracking})
    page.route("**/mark", lose_response, times=1)
    submit_in_vain(modal, "Mark as shipped", "did not respond")
    confirm(modal, "Mark as shipped")


def test_one_transfer_is_not_listed_twice_unnoticed(
    browsers: Browsers, shop: ShopHelper
) -> None:
    call = shop.operator.call

    def listed() -> list[str]:
        return [
            each["reference"] for each in call("list_unmatched_payments")["payments"]
        ]

    browsers.allow_error("ERR_FAILED")
    browsers.allow_error("409")
    order = place_order(shop, paid=False)
    own, total = {"order": order["id"]}, order["total"]
    call("cancel_order", own)
    paid = {"paid": {"by": "transfer"}, "expected_total": total}
    copy = call("create_order", call("get_order_copy", own)["arguments"] | paid)
    payment = {**own, "amount": total, "reference": "T1", "another_payment": True}
    call("confirm_payment", payment)
    call("move_payment", {**own, "to": copy["number"]})
    page = open_order(browsers, shop, order)
    modal = page.get_by_role("dialog")
    click_action(page, "Record another payment")
    field(modal, "Reference").fill("T2")
    page.route("**/payment", lose_response, times=1)
    submit_in_vain(modal, "Record payment", "did not respond")
    confirm(modal, "Record payment")

    click_action(page, "Record another payment")
    field(modal, "Reference").fill("Transfer 2")
    submit_in_vain(modal, "Record payment", "T2")
    assert listed() == ["T2"]
    field(modal, "Reference").fill("T2")
    submit_in_vain(modal, "Record payment", "Enter another reference")
    field(modal, "Reference").fill("T3")
    confirm(modal, "Record payment")
    assert listed() == ["T2", "T3"]


def test_a_recount_does_not_undo_a_sale_unnoticed(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    item = shop.put_item(shop.unique_name("SOAP"), "Soap", stock=2)
    page = open_page(browsers, shop, "new-order", 360)
    page.get_by_label("Add a product").first.fill(item)
    page.keyboard.press("Enter")
    field(page, "Quantity").fill("3")
    modal = start(page, "Recount", {})
    field(modal, "Units in stock").fill("5")
    sale = {"handed_over": True, "paid": {"by": "cash"}, "expected_total": 250}
    shop.operator.call(
        "create_order", {"lines": [{"item": item, "quantity": 1}], **sale}
    )

    submit_in_vain(modal, "Save stock", "from 2 to 1")
    assert shop.stock(item) == 1
    field(modal, "Units in stock").fill("4")
    confirm(modal, "Save stock")
    assert shop.stock(item) == 4


def test_the_product_form_shows_the_values_that_it_would_replace(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    item = shop.put_item(shop.unique_name("CUP"), "Cup", description="Blue.")
    first, second = (open_page(browsers, shop, f"items/{item}", 360) for _ in range(2))
    theirs = f"Tall. https://example.com/{'a' * 60}"
    for page, text, price in ((first, theirs, "3"), (second, "Light.", "4")):
        field(page, "Description").fill(f"Blue. {text}")
        field(page, "Price").fill(price)
        field(page, "Brand").fill("Ours")
    save_item(first)

    form = second.get_by_role("form", name="Product")
    submit_in_vain(form, "Save", "Blue. Tall.")
    expect(form).to_contain_text("€3.00")
    expect(form.locator("[aria-invalid]")).to_have_count(2)
    assert stored(shop, item)["description"] == f"Blue. {theirs}"
    assert second.evaluate("document.documentElement.scrollWidth") <= 360

    field(second, "Description").fill("Blue. Tall. Light.")
    save_item(second)
    assert stored(shop, item)["description"] == "Blue. Tall. Light."
    assert shop.price(item) == 400


def test_a_colleagues_title_is_kept_although_it_is_only_a_name(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    item = shop.put_item(shop.unique_name("POT"), "Pot")
    page = open_page(browsers, shop, f"items/{item}")
    field(page, "Title").fill("Our pot")
    shop.operator.call("change_item", {"item": item, "name": "Their pot"})

    submit_in_vain(page.get_by_role("form", name="Product"), "Save", "Their pot")
    assert stored(shop, item)["name"] == "Their pot"

    save_item(page)
    assert stored(shop, item)["name"] == "Our pot"


def just_before_saving(page: Page, change: Callable[[], object]) -> None:
    """Let a colleague's change arrive between the page's last read and its write."""

    def overtake(route: Route) -> None:
        if route.request.method == "PATCH":
            change()
        route.continue_()

    page.route("**/api/v1/inventory", overtake, times=1)


def test_the_product_form_misses_no_change_of_the_same_moment(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    item = shop.put_item(shop.unique_name("JUG"), "Jug")
    page = open_page(browsers, shop, f"items/{item}")
    field(page, "Brand").fill("Ours")
    theirs = {"item": item, "brand": "Theirs", "weight_grams": 300}
    just_before_saving(page, lambda: shop.operator.call("change_item", theirs))

    submit_in_vain(page.get_by_role("form", name="Product"), "Save", "Theirs")
    assert stored(shop, item)["brand"] == "Theirs"

    save_item(page)
    assert stored(shop, item).items() >= {"brand": "Ours", "weight_grams": 300}.items()


def test_a_move_misses_no_change_of_the_same_moment(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    name = shop.unique_name("Kettle")
    item = shop.put_item(name, name, category="Kitchen")
    search = {"text": name}
    eventually(lambda: shop.operator.call("find_items", search)["items"], "it is found")
    page = open_page(browsers, shop, "items")
    page.get_by_role("checkbox", name=name).check()
    click(page, "More for the selected items")
    modal = start(page, "Move …", {})
    field(modal, "New category").fill("Garden")
    theirs = {"item": item, "category": "Sale"}
    just_before_saving(page, lambda: shop.operator.call("change_item", theirs))

    submit_in_vain(modal, "Move", f"The categories of {name} have changed")
    assert stored(shop, item)["category"] == "Sale"


def test_a_colleagues_arrangement_is_kept(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("409")

    def listed() -> list[str]:
        items = shop.operator.call("find_items", {"sort": "featured"})["items"]
        return [each["id"] for each in items if each.get("position")]

    for name in ("Apple", "Apricot"):
        shop.put_item(name, name)
    first, second = (open_page(browsers, shop, "arrange") for _ in range(2))
    click(first, "Move to the top: Apricot")
    eventually(lambda: listed() == ["Apricot"], "the first move is saved")

    click(second, "Move to the top: Apple")
    expect(second.locator("#view [role=alert]")).to_contain_text("changed meanwhile")
    expect(second.locator(".arrange bdi").first).to_have_text("Apricot")
    click(second, "Move to the top: Apple")
    eventually(lambda: listed() == ["Apple", "Apricot"], "both moves are saved")


def test_a_colleagues_reply_and_decision_on_a_review_are_kept(
    browsers: Browsers, shop: ShopHelper
) -> None:
    def review() -> Any:
        return shop.operator.call("find_product_reviews")["reviews"][0]

    browsers.allow_error("ERR_FAILED")
    change_settings(shop, {"product_reviews": True})
    order = place_order(shop)
    ship(shop, order)
    with shop.customer(order["user"]) as customer:
        rating = {"order": order["id"], "item": order["lines"][0]["item"], "rating": 1}
        customer.call("submit_product_review", rating)
    first, second = (open_page(browsers, shop, "product-reviews") for _ in range(2))
    modal = start(second, "Reply …", {"Your reply": "Sorry."})
    confirm(start(first, "Reply …", {"Your reply": "Call us."}), "Save reply")

    submit_in_vain(modal, "Save reply", "Call us.")
    assert review()["reply"] == "Call us."
    second.route(f"**/product-reviews/{review()['id']}", lose_response)
    submit_in_vain(modal, "Save reply", "did not respond")
    second.unroute_all()
    confirm(modal, "Save reply")
    assert review()["reply"] == "Sorry."

    hiding = {"review": review()["id"], "status": "hidden", "reason": "abusive"}
    shop.operator.call("change_product_review", hiding)
    submit_in_vain(first.locator("#view"), "Publish", "hidden this review meanwhile")
    assert review()["status"] == "hidden"
