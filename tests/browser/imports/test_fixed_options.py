"""A product in only one size or colour is found by it, and keeps its name."""

from playwright.sync_api import expect

from tests.browser.operator_page import open_page, save_item, stored
from tests.browser.settings_page import change, click, field
from tests.system.conditions import eventually

TITLES = (
    "Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)"
)
WOOCOMMERCE = f"""\
{TITLES},Attribute 2 name,Attribute 2 value(s)
variable,PARKA,Parka,,,,Size,"S, M",Colour,Olive
variation,PARKA-S,Parka - S,90.00,3,PARKA,Size,S,,
variation,PARKA-M,Parka - M,90.00,3,PARKA,Size,M,,
simple,CAPE,Cape,80.00,1,,Size,M,Colour,Olive
"""


def test_old_products_get_their_options_on_request(browsers, shop, tmp_path):
    shop.put_item("CAPE", "Cape", 8000)
    file = tmp_path / "old-shop.csv"
    file.write_text(WOOCOMMERCE)
    owner = open_page(browsers, shop, "import")
    owner.locator(".import input[type=file]").set_input_files(file)
    owner.get_by_label("Update the options of existing products").check()
    expect(owner.get_by_text("keep their options")).to_be_hidden()
    click(owner, "Import 3 items")
    expect(owner.get_by_role("link", name="View products")).to_be_visible()
    change(shop, filter_options=["Colour"])
    search = {"options": ["Colour:Olive"]}
    eventually(lambda: shop.operator.call("find_items", search)["total"] == 2, "both")

    page = browsers.page()
    page.goto("/?options=Colour:Olive")
    expect(page.get_by_role("button", name="Add Cape")).to_be_visible()
    page.get_by_role("link", name="Parka").first.click()
    expect(page.locator(".options")).to_have_count(1)
    expect(page.locator(".options")).to_contain_text("Size")
    change(shop, filter_options=[])


def test_form_names_the_size_only_once_there_is_another(browsers, shop):
    shop.put_item("SHAWL", "Shawl", options={"Size": "M"}, option="")
    page = open_page(browsers, shop, "items/SHAWL")
    field(page, "Size of variant 1").fill("L")
    save_item(page)
    shawl = stored(shop, "SHAWL")
    assert (shawl["name"], shawl["options"]) == ("Shawl", {"Size": "L"})
    assert "option" not in shawl

    click(page, "Add variant")
    field(page, "Size of variant 2").fill("S")
    save_item(page)
    assert stored(shop, "SHAWL")["option"] == "L"


def test_products_that_keep_other_filter_values_are_not_said_to_match(
    browsers, shop, tmp_path
):
    file = tmp_path / "rings.csv"
    owner = open_page(browsers, shop, "import")
    file.write_text(
        "sku,name,price,stock,filter_values\nRING,Ring,20.00,4,Colour:Red\n"
    )
    owner.locator(".import input[type=file]").set_input_files(file)
    click(owner, "Import 1 item")
    expect(owner.get_by_role("link", name="View products")).to_be_visible()

    owner.reload()
    file.write_text(file.read_text().replace("Red", "Blue"))
    owner.locator(".import input[type=file]").set_input_files(file)
    expect(owner.get_by_text("The file has other filter values")).to_be_visible()
    expect(owner.get_by_text("Filter values are replaced")).to_be_visible()
    expect(owner.get_by_text("this file would change nothing")).to_be_visible()
    expect(owner.get_by_text("already match")).to_be_hidden()
