"""The Settings and Discounts pages, the setup guide, and a product's tax and weight."""

from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from playwright.sync_api import Browser, Route, expect

from cartnet.base.currencies import iso_decimals
from cartnet.config.notifications import CUSTOMERS, OWNER
from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press, type_text
from tests.browser.operator_page import (
    dialog,
    open_page,
    open_view,
    page_module,
    row,
    save_item,
)
from tests.browser.settings_page import (
    GROUPS,
    add_method,
    change,
    click,
    expect_error,
    field,
    fill,
    open_settings,
    save,
    saved,
    section,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

DETAILS = "Bank details or instructions"
PARCEL = {"id": "dhl", "name": "Parcel", "price": 590, "countries": ["DE"]}
FLAT_TERMS = """\
[shop]
currency = CHF
shipping = 790
tax = 8.1
payment = outside
payment_url = https://pay.example/
"""


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a cluster of its own, because saved settings would affect other tests."""
    folder = shop_folders.mktemp("settings") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.warnings.append(r"warning  the currency has changed.*\n")
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with its default settings and without discount codes."""
    # An open shop gives up its last payment method only with this explicit choice.
    change(own_shop, payment_methods=None, payment="none")
    change(
        own_shop,
        **dict.fromkeys(saved(own_shop).keys() - {"version"}),
    )
    for each in own_shop.operator.call("list_discounts")["discounts"]:
        own_shop.operator.call("remove_discount", {"code": each["code"]})
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


# --- Settings ------------------------------------------------------------------------


def test_missing_rates_replace_a_blank_row(browsers: Browsers, shop: ShopHelper):
    change(shop, shipping_methods=[PARCEL])
    page = open_page(browsers, shop, "settings?show=tax")
    tax = section(page, "Tax")
    click(tax, "Add tax rate")

    click(tax, "Add the missing rates")

    expect(tax.locator(".tax-row")).to_have_count(1)
    fill(tax.get_by_role("group", name="Germany"), {"Standard rate": "19"})
    save(page)
    assert [rate["country"] for rate in saved(shop)["tax_rates"]] == ["DE"]


@pytest.mark.parametrize(
    ("country", "rate", "region", "code"),
    [("US", "8.75", "New York", "NY"), ("CA", "13", "Ontario", "ON")],
)
def test_missing_rates_ask_for_the_state(browsers, shop, country, rate, region, code):
    change(shop, country=country, shipping_methods=[PARCEL | {"countries": [country]}])
    page = open_page(browsers, shop, "settings?show=tax")
    click(page, "Add the missing rates")
    state = field(section(page, "Tax"), "State or region")
    expect(state).to_be_visible()
    fill(page, {"Standard rate": rate})

    click(page, "Save")

    expect_error(state, "that has this rate")
    state.select_option(label=region)
    save(page)
    assert [each["region"] for each in saved(shop)["tax_rates"]] == [code]


def test_eu_countries_without_a_rate_get_the_home_rates(browsers, shop):
    parcel = PARCEL | {"countries": ["DE", "FR", "CH"]}
    rates = [{"country": "DE", "rate": "19"}]
    change(shop, country="DE", tax_rates=rates, shipping_methods=[parcel])
    page = open_page(browsers, shop, "settings?show=tax")
    tax = section(page, "Tax")
    expect(tax.get_by_text("No tax rate for Switzerland", exact=True)).to_be_visible()
    expect(tax).to_contain_text("without a rate get your own rates")

    click(tax, "Add each EU country's rates")

    expect(tax.get_by_role("group", name="France")).to_be_visible()


def test_eu_countries_are_missing_above_the_threshold(browsers, shop):
    parcel = PARCEL | {"countries": ["DE", "FR"]}
    rates = [{"country": "DE", "rate": "19"}]
    change(shop, country="DE", tax_rates=rates, shipping_methods=[parcel])
    page = open_page(browsers, shop, "settings?show=payment")
    sales = {"threshold": 1_000_000, "years": [], "exceeded": True, "missing_rates": []}
    page.route("**/distance-sales", lambda route: route.fulfill(json=sales))
    open_settings(page, "tax")
    tax = section(page, "Tax")
    expect(tax).to_contain_text("your own rates no longer suffice")

    click(tax, "Add the missing rates")

    expect(tax.get_by_role("group", name="France")).to_be_visible()


def test_an_open_shop_loses_its_last_payment_method_only_by_choice(browsers, shop):
    change(shop, payment_methods=[{"id": "on_delivery"}])
    page = open_page(browsers, shop, "settings?show=payment")
    page.get_by_role("switch", name="Payment on delivery").uncheck()

    click(page, "Save")

    unpaid = field(page, "Take orders without payment")
    expect_error(unpaid, "or tick this box")
    assert saved(shop)["payment_methods"]
    unpaid.check()
    save(page)
    assert saved(shop)["payment_methods"] == []
    expect(unpaid).to_be_hidden()


def test_german_shop(browsers: Browsers, shop: ShopHelper) -> None:
    """An owner follows the setup guide, and ships to three countries at two rates."""
    page = open_page(browsers, shop, "")
    page.get_by_role("link", name="Enter your shop's details").click()
    fill(page, {"Shop name": "Papier & Co", "Street and number": "Weg 1"})
    fill(page, {"Postcode": "10115", "City": "Berlin"})
    field(page, "Country").select_option(label="Germany")
    save(page)
    open_settings(page, "currency")
    page.get_by_role("combobox", name="Currency").select_option(label="Euro (EUR)")
    save(page)
    open_settings(page, "shipping")
    fill(add_method(page, "Päckchen", "5,90"), {"Weight limit": "31,5"})
    abroad = add_method(page, "Abroad", "12.9", "Austria", "fran")
    fill(abroad, {"Free for orders from": "1.000"})
    save(page)
    open_settings(page, "tax")
    tax = section(page, "Tax")
    expect(tax.get_by_text("No tax rate for Germany", exact=True)).to_be_visible()
    click(tax, "Add the missing rates")
    expect(tax.locator(".tax-row")).to_have_count(1)
    click(tax, "Add each EU country's rates")
    rates = {"Germany": ("19", "7"), "Austria": ("20", "10"), "France": ("20", "5,5")}
    for country, (standard, reduced) in rates.items():
        place = tax.get_by_role("group", name=country)
        fill(place, {"Standard rate": standard, "Reduced rate": reduced})
    expect(tax).not_to_contain_text("No tax rate")
    save(page)
    open_settings(page, "payment")
    page.get_by_role("switch", name="Bank transfer").check()
    fill(page, {DETAILS: "DE02 1203 0000 0000 2020 51"})

    save(page)

    settings = saved(shop)
    assert settings["shipping_methods"] == [
        {"id": "packchen", "name": "Päckchen", "price": 590, "countries": ["DE"]}
        | {"max_weight_grams": 31_500},
        {"id": "abroad", "name": "Abroad", "price": 1290, "countries": ["AT", "FR"]}
        | {"free_from": 100_000},
    ]
    assert [" ".join(each.values()) for each in settings["tax_rates"]] == [
        *("DE standard 19", "DE reduced 7", "AT standard 20", "AT reduced 10"),
        *("FR standard 20", "FR reduced 5.5"),
    ]
    assert settings["payment_methods"] == [
        {"id": "bank_transfer", "instructions": "DE02 1203 0000 0000 2020 51"}
        | {"days": 14}
    ]
    expect(page).to_have_title("Payment · Papier & Co")
    assert violations(page) == []
    open_view(page, "Products")
    expect(row(page, "B")).to_contain_text("€2.50")
    page.get_by_role("link", name="Shop administration").click()
    page.get_by_role("link", name="Add your legal pages").click()
    expect(page.get_by_role("heading", name="Legal pages")).to_be_focused()
    expect(section(page, "Legal pages")).to_be_in_viewport()
    page.go_back()
    expect(page.locator(".setup")).not_to_contain_text("Set up tax")
    click(page.locator(".setup"), "Dismiss")
    expect(page.locator(".setup")).to_have_count(0)


def test_guide_asks_to_remove_the_samples(browsers: Browsers, shop: ShopHelper) -> None:
    shop.operator.call("reset_inventory")
    shop.put_item("mug", "Mug")
    page = open_page(browsers, shop, "")
    step = page.get_by_role("link", name="Remove the demo products")
    expect(step).to_contain_text("Item A, Item B, Item C")
    step.click()
    expect(page.get_by_role("table", name="Products")).to_be_visible()
    page.go_back()
    expect(step).to_be_visible()
    for item in "ABC":
        shop.operator.call("remove_item", {"item": item})
    expect(step).to_have_count(0)
    shop.operator.call("reset_inventory")


def test_new_york_shop(browsers: Browsers, shop: ShopHelper) -> None:
    """A new tax rate starts in the shop's own state, and may have three decimals."""
    page = open_page(browsers, shop, "settings")
    field(page, "Country").select_option(label="United States")
    countries = field(page, "Country").locator("option").all_text_contents()
    assert len(set(countries)) == len(countries)
    field(page, "State or region").select_option(label="New York")
    save(page)
    open_settings(page, "shipping")
    add_method(page, "Counter", "0").get_by_label("Pickup").check()
    save(page)
    open_settings(page, "tax")
    field(page, "Prices").select_option(index=1)
    click(page, "Add tax rate")
    type_text(page, "190")
    click(page, "Save")
    expect_error(field(page, "Standard rate"), "from 0 to 99.9999")
    fill(page, {"Standard rate": "8.875"})
    click(page, "Add tax class …")
    fill(dialog(page, "Add tax class"), {"Name": "Clothing"})
    click(page, "Add class")
    fill(page, {"Clothing rate": "0"})
    field(page, "Tax on shipping").select_option(label="At the standard rate")
    check_accessibility(page)
    save(page)
    open_settings(page, "legal")
    click(page, "Link to a page")
    fill(page, {"Page name": "Terms", "Link": "https://shop.example/terms"})
    page.get_by_label("must accept").select_option("Terms")
    save(page)
    open_settings(page, "payment")
    page.get_by_role("switch", name="Outside provider").check()
    check_accessibility(page)

    save(page)

    settings, place = saved(shop), {"country": "US", "region": "NY"}
    assert settings["tax_rates"] == [
        place | {"class": "standard", "rate": "8.875"},
        place | {"class": "clothing", "rate": "0"},
    ]
    assert settings["shipping_methods"] == [
        {"id": "counter", "name": "Counter", "price": 0, "pickup": True}
    ]
    assert (settings["prices_include_tax"], settings["accept"]) == (False, "Terms")
    assert settings["shipping_tax"] == "standard"
    page.reload()
    open_settings(page, "tax")
    group = page.get_by_role("group", name="New York, United States")
    expect(field(group, "Standard rate")).to_have_value("8.875")
    expect(page.get_by_text("No unsaved changes")).to_be_visible()


def test_flat_terms_stay_until_replaced(chromium: Browser, tmp_path: Path) -> None:
    options: dict[str, Any] = {"console": True, "extra": FLAT_TERMS}
    with temporary_cluster(tmp_path / "c", GROUPS, **options) as cluster:
        cluster.warnings.append(r"warning  .*\[shop\].*\n")
        cluster.start_all()
        with cluster.operator() as operator, open_browsers(chromium, cluster) as each:
            shop = ShopHelper(cluster, operator)
            before = saved(shop)
            page = open_page(each, shop, "settings")
            fill(page, {"Shop name": "Lamps"})
            save(page)
            assert saved(shop) == before | {"name": "Lamps", "version": 1}

            open_settings(page, "tax")
            expect(field(page, "Flat rate")).to_have_value("8.1")
            open_settings(page, "shipping")
            expect(field(page, "Flat price")).to_have_value("7.90")
            add_method(page, "Post", "9", "Switzerland")
            expect(section(page, "Shipping")).to_contain_text("replace the flat price")
            save(page)
            open_settings(page, "payment")
            page.get_by_role("switch", name="Outside provider").uncheck()
            field(page, "Take orders without payment").check()
            save(page)
            after = saved(shop)
    assert (after["shipping"], after["payment"]) == (None, "none")
    assert after["tax"] == "8.10"


def test_errors_appear_at_their_field(browsers: Browsers, shop: ShopHelper) -> None:
    """The page's and the server's errors mark the field, and keep what was typed."""
    browsers.allow_error("400")
    rates = [{"country": each, "rate": "20"} for each in ("DE", "AT", "FR")]
    change(shop, tax_rates=rates)
    page = open_page(browsers, shop, "settings?show=shipping")
    method = add_method(page, "Parcel", "5.9001", "Atlantis")
    click(page, "Save")
    expect(field(method, "Price")).to_be_focused()
    expect_error(field(method, "Price"), "Enter an amount")
    expect_error(field(method, "Ships to"), "Choose a country from the list")
    assert violations(page) == []
    click(method, "Remove shipping method")

    open_settings(page, "payment")
    outside = page.get_by_role("switch", name="Outside provider")
    outside.check()
    fill(page, {"Payment page": "not a link"})
    outside.uncheck()  # An error that is out of sight must not block saving.
    page.get_by_role("switch", name="Payment on delivery").check()
    save(page)

    open_settings(page, "tax")
    fill(page.get_by_role("group", name="Germany"), {"Reduced rate": "7"})
    details = {"field": "tax_rates.2.rate"}
    error = {"code": "bad_request", "message": "tax_rates.2.rate is too high"}
    page.route(
        "**/api/v1/settings",
        lambda route: route.fulfill(
            status=400, json={"error": error | {"details": details}}
        ),
    )
    click(page, "Save")
    austria = field(page.get_by_role("group", name="Austria"), "Standard rate")
    expect_error(austria, "This is too high.")
    expect(austria).to_be_focused()
    expect(field(page, "Reduced rate").first).to_have_value("7")


def test_stripe_switch_says_what_is_missing_and_blocks_nothing(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_page(browsers, shop, "settings?show=payment")
    stripe = page.get_by_role("switch", name="Stripe")

    stripe.click(force=True)
    page.get_by_role("switch", name="Payment on delivery").check()
    save(page)

    expect(stripe).not_to_be_checked()
    expect(section(page, "Payment")).to_contain_text(
        "ask whoever runs your server to connect your Stripe account"
    )
    assert saved(shop)["payment_methods"] == [{"id": "on_delivery"}]


def test_concurrent_save_keeps_both_edits(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("409")
    page = open_page(browsers, shop, "settings")
    fill(page, {"Shop name": "Mine", "Tax number": "DE1"})
    change(shop, name="Theirs", timezone="Asia/Tokyo", shipping_methods=[PARCEL])

    click(page, "Save")

    expect(page.get_by_role("alert").filter(has_text="Not saved")).to_contain_text(
        "Shop name: they saved “Theirs”."
    )
    expect(field(page, "Shop name")).to_have_value("Mine")
    expect(field(page, "Time zone")).to_have_value("Asia/Tokyo")
    assert saved(shop)["name"] == "Theirs"
    save(page)
    settings = saved(shop)
    assert (settings["name"], settings["tax_number"]) == ("Mine", "DE1")
    assert settings["shipping_methods"] == [PARCEL]


def test_two_pages_are_saved_in_turn(browsers: Browsers, shop: ShopHelper) -> None:
    """Each saves only its own edits, and the save of another page is no conflict."""
    browsers.allow_error("409")
    page = open_page(browsers, shop, "settings")
    fill(page, {"Shop name": "Mine"})
    open_settings(page, "stock")
    fill(page, {"Low stock at": "9"})
    save(page)
    assert (saved(shop)["name"], saved(shop)["low_stock"]) == ("cartnet", 9)
    with page.expect_response("**/api/v1/settings"):
        click(page, "Continue editing")
    change(shop, guests=False)

    save(page)

    settings = saved(shop)
    assert [settings[n] for n in ("name", "low_stock", "guests")] == ["Mine", 9, False]


def test_low_stock_mail_warns_without_a_mail_server(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_page(browsers, shop, "settings")
    open_settings(page, "stock")
    warning = page.get_by_text("Email is not set up")
    expect(warning).to_be_hidden()

    field(page, "Email me when stock runs low").check()
    expect(warning).to_be_visible()
    save(page)

    assert saved(shop)["low_stock_mail"]


@pytest.mark.parametrize("names", [[CUSTOMERS], [CUSTOMERS, OWNER]])
def test_low_stock_mail_warns_only_without_an_owners_address(
    browsers: Browsers, shop: ShopHelper, names: list[str]
) -> None:
    page = open_page(browsers, shop, "settings")
    status = {"receivers": [{"name": name} for name in names]}
    page.route("**/api/v1/receivers", lambda route: route.fulfill(json=status))
    with page.expect_response("**/api/v1/receivers") as loaded:
        open_settings(page, "stock")
    loaded.value.finished()

    field(page, "Email me when stock runs low").check()

    warning = page.get_by_text("does not know your email address")
    expect(warning).to_be_visible(visible=OWNER not in names)
    expect(page.get_by_text("Email is not set up")).to_be_hidden()


def test_amounts_are_not_saved_after_a_change_of_currency(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("409")
    change(shop, currency="EUR", shipping_methods=[PARCEL])
    page = open_page(browsers, shop, "settings?show=shipping")
    fill(page, {"Price": "8"})
    change(shop, currency="JPY", shipping_methods=[PARCEL])

    click(page, "Save")

    expect(page.get_by_text("someone else has changed the settings")).to_be_visible()
    assert saved(shop)["shipping_methods"] == [PARCEL]


def test_address_is_typed_once(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings")
    fill(page, {"Street and number": "1 Elm St", "Postcode": "43215", "City": "Akron"})
    save(page)
    assert saved(shop)["address"] == "1 Elm St\n43215 Akron"

    page.reload()
    field(page, "Country").select_option("US")
    field(page, "State or region").select_option("Ohio")
    save(page)

    assert saved(shop)["address"] == "1 Elm St\nAkron OH 43215"
    expect(field(page, "Business address")).to_be_hidden()


def test_own_address_survives(browsers: Browsers, shop: ShopHelper) -> None:
    """The parts never overwrite the text, and a later move cannot leave them behind."""
    browsers.allow_error("400")
    text = "c/o Jansen\nDamrak 1\n1012 AB Amsterdam"
    change(shop, address=text)
    page = open_page(browsers, shop, "settings")
    is_own = page.get_by_label("Write the address differently")
    expect(is_own).to_be_disabled()  # Nothing could take the text's place yet.
    fill(page, {"Street and number": "Damrak 1", "Postcode": "1012 AB"})
    fill(page, {"City": "Amsterdam"})
    save(page)
    assert (saved(shop)["address"], saved(shop)["city"]) == (text, "Amsterdam")

    fill(page, {"Business address": "Damrak 1\n1012 LG Amsterdam"})
    click(page, "Save")
    expect_error(field(page, "Postcode"), "exactly as in the business address")

    is_own.uncheck()
    save(page)
    assert saved(shop)["address"] == "Damrak 1\n1012 AB Amsterdam"


def test_iban_is_typed_once(browsers: Browsers, shop: ShopHelper) -> None:
    """The bank details follow the IBAN, and never name two accounts."""
    browsers.allow_error("400")
    german, dutch = "DE02 1203 0000 0000 2020 51", "NL91 ABNA 0417 1643 00"
    page = open_page(browsers, shop, "settings?show=payment")
    page.get_by_role("switch", name="Bank transfer").check()
    fill(page, {"IBAN": "nl91abna0417164300", DETAILS: "Ada Weber"})
    save(page)
    assert saved(shop)["iban"] == "NL91ABNA0417164300"
    expect(field(page, DETAILS)).to_have_value(f"Ada Weber\nIBAN {dutch}")

    fill(page, {"IBAN": german})
    save(page)
    [method] = saved(shop)["payment_methods"]
    assert method["instructions"] == f"Ada Weber\nIBAN {german}"

    fill(page, {DETAILS: f"Ada Weber, {dutch}"})
    click(page, "Save")
    expect_error(field(page, "IBAN"), "must also be in the bank details")


def test_bank_details_follow_the_holder(browsers: Browsers, shop: ShopHelper) -> None:
    iban = "NL91 ABNA 0417 1643 00"
    page = open_page(browsers, shop, "settings?show=payment")
    page.get_by_role("switch", name="Bank transfer").check()
    fill(page, {"IBAN": iban})
    click(page, "Save")
    expect_error(field(page, DETAILS), "Enter the account and its holder")

    for name in ("Ada Weber", "Weber & Co"):
        fill(page, {"Account holder": name})
        save(page)
        expect(field(page, DETAILS)).to_have_value(f"{name}\nIBAN {iban}")
        assert saved(shop)["account_holder"] == name

    details = "Holder: {}, Weber & Co Bank\n" + iban
    fill(page, {DETAILS: details.format(name), "Account holder": "Weber"})
    save(page)
    expect(field(page, DETAILS)).to_have_value(details.format("Weber"))


def test_an_outdated_iban_does_not_return(browsers: Browsers, shop: ShopHelper) -> None:
    """A program has changed the bank details, and left the old account in ``iban``."""
    browsers.allow_error("400")
    transfer = {"id": "bank_transfer", "instructions": "Account 31926819", "days": 14}
    change(shop, iban="NL91ABNA0417164300")
    change(shop, payment_methods=[transfer])
    page = open_page(browsers, shop, "settings?show=payment")
    page.get_by_role("switch", name="Payment on delivery").check()

    click(page, "Save")

    expect_error(field(page, "IBAN"), "must also be in the bank details")
    fill(page, {"IBAN": ""})
    save(page)
    assert saved(shop)["payment_methods"] == [transfer, {"id": "on_delivery"}]


def test_a_new_payment_is_not_overwritten(browsers: Browsers, shop: ShopHelper) -> None:
    """The setting ``payment`` has no field, but the page saves it."""
    browsers.allow_error("409")
    page = open_page(browsers, shop, "settings?show=payment")
    page.get_by_role("switch", name="Payment on delivery").check()
    change(shop, payment="outside")

    click(page, "Save")

    expect(page.get_by_text("someone else has changed the settings")).to_be_visible()
    assert saved(shop)["payment"] == "outside"


def test_every_setting_is_two_clicks_away(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "orders")
    pages = page_module(page, "operator/settings/settings_menu.js").evaluate(
        "(menu) => menu.indexPages().map(({ title, settings }) => [title, settings])"
    )
    on_pages = [name for _, names in pages for name in names]
    on_pages.remove("contents")  # The legal pages' texts have a field, but no setting.
    # The switch of the outside provider stands for ``payment``, and the buttons that
    # open and close the shop for ``closed``.
    without_field = {"version", "awaits_opening", "payment", "closed"}
    assert sorted(on_pages) == sorted(saved(shop).keys() - without_field)

    page.get_by_role("link", name="Settings", exact=True).click()
    menu = page.get_by_role("navigation", name="Settings")
    for title in (title for title, names in pages if names):
        menu.get_by_role("link", name=title, exact=True).click()
        expect(section(page, title)).to_be_visible()
        expect(menu.locator("[aria-current=page]")).to_have_text(title)
        assert violations(page) == []


def test_search_on_a_phone(browsers: Browsers, shop: ShopHelper) -> None:
    """A result opens its page and focuses its field, even one in a list's row."""
    change(shop, shipping_methods=[PARCEL])
    page = open_page(browsers, shop, "settings?show=stock", width=390)
    menu = page.get_by_role("navigation", name="Settings")
    links = menu.get_by_role("link")
    expect(links).to_have_count(0)
    click(menu, "All settings")
    fill(menu, {"Search settings": "(zebra"})
    expect(menu).to_contain_text("No setting matches.")
    fill(menu, {"Search settings": "order number"})
    expect(links.first).to_have_text("Checkout")
    fill(menu, {"Search settings": "LIMIT weig"})
    expect(links).to_have_text(["Shipping", "Weight limit"])
    assert violations(page) == []

    links.last.click()

    expect(field(page, "Weight limit")).to_be_focused()
    expect(links).to_have_count(0)
    click(menu, "All settings")
    fill(menu, {"Search settings": "weight"})
    links.last.click()  # This is the current address.
    expect(field(page, "Weight limit")).to_be_focused()

    click(menu, "All settings")
    fill(menu, {"Search settings": "iban"})
    press(menu.get_by_label("Search settings"), "Enter")
    # The field is hidden, so the switch that shows it gets the focus.
    expect(page.get_by_role("switch", name="Bank transfer")).to_be_focused()


def test_lost_response_is_retried(browsers: Browsers, shop: ShopHelper) -> None:
    """Saving again after a lost response succeeds, and is not taken for a conflict."""

    def lose_response(route: Route) -> None:
        route.fetch()
        route.abort()

    browsers.allow_error("ERR_FAILED")
    version = saved(shop)["version"]
    page = open_page(browsers, shop, "settings")
    fill(page, {"Shop name": "Once"})
    page.route("**/api/v1/settings", lose_response, times=1)
    click(page, "Save")
    expect(page.get_by_text("The server did not respond")).to_be_visible()

    save(page)

    assert saved(shop)["version"] == version + 1


def test_unsaved_changes_are_kept(browsers: Browsers, shop: ShopHelper) -> None:
    """Edits survive visits to other tabs, and guard the page until discarded."""
    is_guarded = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
    page = open_page(browsers, shop, "settings")
    fill(page, {"Shop name": "Draft"})
    open_view(page, "Discounts")
    expect(page.locator(".toast")).to_contain_text(
        "“Shop details” has unsaved changes."
    )
    open_view(page, "Products")
    assert page.evaluate(is_guarded)
    open_settings(page, "details")
    expect(field(page, "Shop name")).to_have_value("Draft")

    click(page, "Discard")
    click(dialog(page, "Discard your changes?"), "Discard")

    expect(field(page, "Shop name")).to_have_value("cartnet")
    assert not page.evaluate(is_guarded)


def test_change_of_currency(browsers: Browsers, shop: ShopHelper) -> None:
    """The page keeps the decimal point, and reads amounts in the new currency."""
    browsers.allow_error("400")
    browsers.allow_error("409")  # The price is cleared behind the page's back.
    change(shop, currency="EUR", shipping_methods=[PARCEL])
    page = open_page(browsers, shop, "settings?show=currency")
    currency = page.get_by_role("combobox", name="Currency")
    decimals_by_code = currency.evaluate(
        """(select) => Object.fromEntries([...select.options].map(({ value }) => {
            select.value = value;
            select.dispatchEvent(new Event("input"));
            return [value, Number(select.form.elements.decimals.value)];
        }))"""
    )
    assert decimals_by_code == {code: iso_decimals(code) for code in decimals_by_code}
    currency.select_option("JPY")
    click(page, "Save")
    expect_error(currency, "EUR 12.50 would become JPY 1250")
    currency.select_option("USD")
    expect(section(page, "Currency")).to_contain_text("€12.50 will cost $12.50")
    change(shop, shipping_methods=[PARCEL | {"price": 0}])
    currency.select_option("JPY")
    save(page)
    open_settings(page, "shipping")
    expect(field(page, "Price")).to_have_value("0")
    fill(page, {"Price": "5.90"})
    click(page, "Save")
    expect_error(field(page, "Price"), "Enter an amount")
    fill(page, {"Price": "800"})

    save(page)

    assert saved(shop)["shipping_methods"] == [PARCEL | {"price": 800}]
    expect(page.locator("#shop-notices")).to_contain_text("now costs ¥1,250")


def test_staff_need_the_settings_right(browsers: Browsers, shop: ShopHelper) -> None:
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["settings"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#settings")
    tabs = page.get_by_role("navigation", name="Operator").get_by_role("link")
    expect(tabs).to_have_text(["Discounts", "Settings"])
    fill(page, {"Shop name": "By staff"})
    save(page)
    assert saved(shop)["name"] == "By staff"


# --- Products ------------------------------------------------------------------------


def test_product_tax_class_and_weight(browsers: Browsers, shop: ShopHelper) -> None:
    def stored() -> tuple[object, ...]:
        item = shop.operator.call("get_item", {"item": "book"})
        names = ("tax_class", "weight_grams", "requires_shipping")
        return tuple(item.get(name) for name in names)

    standard = {"country": "DE", "class": "standard", "rate": "19"}
    change(shop, tax_rates=[standard, {"country": "DE", "class": "books", "rate": "7"}])
    page = open_page(browsers, shop, "add-item")
    fill(page, {"Title": "Book", "Price": "20", "Weight (grams)": "1,250"})
    field(page, "Tax class").select_option(label="Books")
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Book")
    assert stored() == ("books", 1250, None)

    field(page, "Tax class").select_option(label="Standard")
    fill(page, {"Weight (grams)": ""})
    page.get_by_role("switch", name="Needs shipping").uncheck()
    save_item(page)
    assert stored() == (None, None, False)


# --- Discounts -----------------------------------------------------------------------


def discounts(shop: ShopHelper) -> dict[str, dict[str, Any]]:
    listed = shop.operator.call("list_discounts")["discounts"]
    return {each["code"]: each | {"version": None} for each in listed}


def test_create_edit_and_remove_a_discount(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Days are in the shop's time zone, even one whose clocks skip midnight."""
    zone = ZoneInfo("America/Santiago")
    change(shop, currency="EUR", timezone=zone.key)
    page = open_page(browsers, shop, "discounts")
    click(page, "Create discount …")
    form = dialog(page, "Create discount")
    fill(form, {"Code": "spring/10%", "Percentage": "12,5", "Limit": "5"})
    fill(form, {"First day": "2036-09-07", "Last day": "2036-09-06"})
    click(form, "Create discount")
    expect_error(field(form, "Last day"), "before the first day")
    assert violations(page) == []
    fill(form, {"Last day": "2036-09-07"})
    click(form, "Create discount")

    listed = page.get_by_role("row", name="SPRING/10%")
    for text in ("12.5 % off", "Scheduled", "0 of 5", "Sep 7, 2036 to Sep 7, 2036"):
        expect(listed).to_contain_text(text)
    code = discounts(shop)["SPRING/10%"]
    assert code["starts_at"] == datetime(2036, 9, 7, 1, tzinfo=zone).timestamp()
    assert code["ends_at"] == datetime(2036, 9, 8, tzinfo=zone).timestamp()
    check_accessibility(page)

    click(page, "Edit SPRING/10%")
    field(page, "Type").select_option(label="Amount off")
    fill(page, {"Amount": "4,50", "First day": "", "Limit": ""})
    click(page, "Save")
    expect(listed).to_contain_text("€4.50 off")
    expect(listed).to_contain_text("Active")
    changed = {"percent": None, "amount": 450, "starts_at": None, "uses": None}
    assert discounts(shop) == {"SPRING/10%": code | changed}

    click(page, "Remove SPRING/10%")
    click(page, "Remove")
    expect(page.get_by_text("No discount codes yet")).to_be_visible()


def test_existing_discount_is_kept(browsers: Browsers, shop: ShopHelper) -> None:
    """A new code cannot replace an old one, and an edit keeps the exact times."""
    terms = {"code": "OLD", "free_shipping": True, "ends_at": 1_700_000_123}
    shop.operator.call("put_discount", terms)
    before = discounts(shop)["OLD"]
    page = open_page(browsers, shop, "discounts")
    expect(page.get_by_role("row", name="OLD")).to_contain_text("Expired")
    click(page, "Create discount …")
    fill(page, {"Code": "old", "Percentage": "10"})
    page.keyboard.press("Enter")
    expect_error(field(page, "Code"), "already exists")
    click(page, "Cancel")

    click(page, "Edit OLD")
    fill(page, {"Minimum order": "30"})
    click(page, "Save")

    expect(page.get_by_role("row", name="OLD")).to_contain_text("Orders from 30.00")
    assert discounts(shop) == {"OLD": before | {"minimum": 3000}}
