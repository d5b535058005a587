"""An owner shows the import page what a file means, and the browser remembers it."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import expect_to_fit, violations
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import open_page
from tests.importer.files import workbook

TITLES = ["Nummer", "Ware", "Netto", "Brutto"]


def choose_file(page, name, content):
    page.locator("#view input[type=file]").first.set_input_files(
        {"name": name, "mimeType": "application/octet-stream", "buffer": content}
    )


def field(page, column):
    return page.get_by_role("combobox", name=f"Column {column}")


def supplier_list(top, price):
    return workbook(
        {
            "Mugs": [*top, TITLES, ["Stoneware"], ["g-mug", "Blue mug", 7.1, price]],
            "Notes": [["Delivery is free."]],
            "Plates": [TITLES, ["g-plate", "Side plate", 5.5, 6.5]],
            "Old": [TITLES, ["g-old", "Old jug", 1.5, 2.5]],
        },
        hidden=["Old"],
    )


@pytest.mark.parametrize("width", [1280, 375])
def test_choices_are_made_remembered_and_forgotten(browsers, shop, width):
    page = open_page(browsers, shop, "import", width)
    price = width + 0.5
    products = page.get_by_role("table", name="Products in the file")
    request = page.get_by_text("contain the name and the price").first

    choose_file(page, "march.xlsx", supplier_list([["Prices of 1 March"]], price))
    expect(page.get_by_role("cell", name="Blue mug")).to_be_visible()
    expect(request).to_be_visible()
    assert violations(page) == []
    for column, label in (("A", "SKU"), ("B", "Name"), ("D", "Price")):
        field(page, column).select_option(label=label)
    expect(products).to_contain_text("Blue mug")
    expect(page.get_by_label("Import sheet Plates")).not_to_be_checked()
    expect(page.get_by_text('may list products too: "Plates".')).to_be_visible()
    page.get_by_label("Import sheet Plates").check()
    expect(page.get_by_text("may list products too")).to_have_count(0)
    expect(page.get_by_label("Import sheet Old")).not_to_be_checked()
    page.get_by_label("Use headings as categories").check()
    expect(page.get_by_text("Left out as headings")).to_have_count(0)
    assert violations(page) == []
    expect_to_fit(page)
    page.get_by_role("button", name="Import 2 items").or_(
        page.get_by_role("button", name="Import 1 item")
    ).click()
    expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert (shop.price("g-mug"), shop.price("g-plate")) == (100 * price, 650)

    page.reload()
    choose_file(page, "april.xlsx", supplier_list([["New!"], ["1 April"]], 9.5))
    expect(page.get_by_label("Remembered choices")).to_contain_text("march.xlsx")
    expect(products).to_contain_text("9.50")
    expect(page.get_by_label("Header row", exact=True)).to_have_value("3")

    page.get_by_role("button", name="Forget my choices").click()
    expect(request).to_be_visible()
    choose_file(page, "may.xlsx", supplier_list([], 9.5))
    expect(page.get_by_label("Header row", exact=True)).to_have_value("1")
    expect(field(page, "D")).to_have_value("")


def test_text_file_without_a_header_by_keyboard(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")

    choose_file(page, "list.csv", "Svíčka;5,39;h-1\nKnot;6,49;h-2\n".encode("cp1250"))
    expect(page.get_by_label("Header row", exact=True)).to_have_value("0")
    # On the way to Price and SKU, the selection passes through the fields before them.
    for column, presses in (("A", 1), ("B", 2), ("C", 3)):
        for _ in range(presses):
            press(field(page, column), "ArrowDown")
    expect(products).to_contain_text("h-1")
    expect(field(page, "C")).to_be_focused()
    page.get_by_label("Encoding").select_option("Windows-1250")
    expect(products).to_contain_text("Svíčka")

    page.get_by_label("Header row", exact=True).select_option("1")
    expect(products).not_to_contain_text("Svíčka")
    expect(products).to_contain_text("6.49")


def test_choices_are_not_replayed_onto_other_prices(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")
    memory = page.get_by_label("Remembered choices")
    rows = b"\ny-mug,Year mug,1.50,2.50,4\ny-jug,Free jug,0,0,4\n"
    titles = b"SKU,Name,Rate 2029,Rate 2030,Stock"

    choose_file(page, "first.csv", titles + rows)
    field(page, "D").select_option(label="Price")
    expect(products).to_contain_text("Year mug")
    expect(products).not_to_contain_text("Free jug")
    page.get_by_role("button", name="Give these items away for free").click()
    expect(products).to_contain_text("Free jug")
    field(page, "E").select_option("")
    expect(page.get_by_label("Stock for new products")).to_be_visible()

    choose_file(page, "same.csv", titles + rows)
    expect(memory).to_contain_text("The stock in the file is ignored.")
    expect(products).not_to_contain_text("Free jug")
    for other in (b"Rate 2030,Rate 2029", b"Rate 2029,Rate 2030 ($)"):
        choose_file(page, "other.csv", b"SKU,Name,%b,Stock%b" % (other, rows))
        expect(page.get_by_text("no price column was found")).to_be_visible()
        expect(memory).to_have_count(0)


def test_several_columns_are_added_to_the_name(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")
    content = b"Name,Size,Pack,Price\nCola,1 l,x6,6.00\nCola,2 l,x4,9.00\n"

    choose_file(page, "drinks.csv", content)
    field(page, "C").select_option(label="Add to name")
    field(page, "B").select_option(label="Add to name")
    expect(products).to_contain_text("Cola x4 2 l")
    expect(page.get_by_text("Name: A + C + B")).to_be_visible()

    page.reload()
    choose_file(page, "drinks-2.csv", content)
    expect(products).to_contain_text("Cola x4 2 l")
    field(page, "B").select_option("")
    expect(products).not_to_contain_text("Cola x4 2 l")
    expect(products).to_contain_text("Cola x4")
    expect(field(page, "C")).to_have_value("name_suffix")


def test_size_and_colour_columns_give_variants(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")
    advice = page.get_by_text('as "Size or colour"')
    content = b"SKU,Name,Size,Colour,Price\nt-s,Top,S,Blue,9.50\nt-m,Top,M,Blue,9.50\n"

    choose_file(page, "clothes.csv", content)
    expect(advice).to_be_visible()
    field(page, "D").select_option(label="Size or colour")
    field(page, "C").select_option(label="Size or colour")
    expect(products).to_contain_text("Top - M / Blue")
    expect(advice).to_have_count(0)

    page.reload()
    choose_file(page, "clothes-2.csv", content)
    expect(page.get_by_text("Size or colour: C + D")).to_be_visible()
    field(page, "C").select_option("")
    expect(products).to_contain_text("Top - Blue")
    field(page, "D").select_option("")
    expect(products).not_to_contain_text("Blue")


def test_chosen_option_column_joins_a_detected_one(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")
    content = b"SKU,Name,Variant,Colour,Price\nt-s,Top,S,Red,9.50\nt-m,Top,M,Red,9.50\n"

    choose_file(page, "clothes.csv", content)
    expect(field(page, "C")).to_have_value("option")
    field(page, "D").select_option("option")
    expect(products).to_contain_text("Top - M / Red")


def test_sheets_with_the_same_titles_can_have_different_columns(browsers, shop):
    page = open_page(browsers, shop, "import")
    products = page.get_by_role("table", name="Products in the file")
    names = ("Cup", "Bowl", "Pot")
    sheets = {name: [TITLES, [f"d-{name}", name, 1.25, 2.75]] for name in names}

    choose_file(page, "three.xlsx", workbook(sheets))
    field(page, "B").select_option(label="Name")
    field(page, "D").select_option(label="Price")
    page.get_by_role("button", name="Tick all", exact=True).click()
    page.get_by_role("button", name="Bowl").click()
    field(page, "C").select_option(label="Price")
    expect(products.get_by_role("row", name="Bowl")).to_contain_text("1.25")
    expect(products.get_by_role("row", name="Cup")).to_contain_text("2.75")


def test_header_and_first_product_are_in_view_however_far_down(browsers, shop):
    page = open_page(browsers, shop, "import")
    lines = [*["Terms,,"] * 79, "Ware,Note,Brutto", *[",Remark,"] * 20, "Far jug,,2.50"]

    choose_file(page, "far.csv", "\n".join(lines).encode())
    page.get_by_label("Header row", exact=True).select_option(label="Another row …")
    page.get_by_label("Row number").fill("1.001")
    press(page.get_by_label("Row number"), "Enter")
    message = page.get_by_label("Row number").evaluate("e => e.validationMessage")
    assert message == "Enter a row number from 1 to 1000."
    page.get_by_label("Row number").fill("80")
    press(page.get_by_label("Row number"), "Enter")
    field(page, "A, Ware").select_option(label="Name")
    field(page, "C").select_option(label="Price")
    expect(page.get_by_text("The first product is Far jug")).to_be_visible()
    grid = page.get_by_label("Rows of the file", exact=True)
    grid.scroll_into_view_if_needed()
    for text in ("Brutto", "Far jug"):
        expect(grid.get_by_role("cell", name=text)).to_be_in_viewport()


def test_tables_side_by_side_are_imported_in_turn(browsers, shop):
    page = open_page(browsers, shop, "import")
    content = b"SKU,Name,Price,SKU,Name,Price\ns-l,Left,1.50,s-r,Right,2.50\n"

    choose_file(page, "sides.csv", content)
    for name, column in (("Left", "B"), ("Right", "E")):
        field(page, column).select_option(label="Name")
        expect(page.get_by_text(f"The first product is {name}")).to_be_visible()
        page.get_by_role("button", name="Import 1 item").click()
        in_more_menu(page, "Import more from this file").click()
    assert (shop.price("s-l"), shop.price("s-r")) == (150, 250)


@pytest.mark.parametrize("width", [1280, 375])
def test_prices_become_variants_and_rows_are_left_out(browsers, shop, width):
    page = open_page(browsers, shop, "import", width)
    products = page.get_by_role("table", name="Products in the file")
    content = (
        b"Name,26 cm,30 cm,36 cm,Stock\nPizza,,,\nBianca,7.50,9.50,12.00,4\n"
        b"Funghi,8.00,,13.00\nDelivery,2.00,2.00,2.00\n"
    )

    choose_file(page, "menu.csv", content)
    field(page, "B").select_option(label="Price")
    expect(page.get_by_text("similar amounts were ignored")).to_be_visible()
    field(page, "C").select_option(label="Price of a variant")
    page.get_by_role("button", name="Add the prices in D as variants").click()
    expect(products).to_contain_text("Delivery - 36 cm")
    page.get_by_label("Rows to leave out").fill("5-")
    press(page.get_by_label("Rows to leave out"), "Enter")
    expect(products).not_to_contain_text("Delivery")
    page.get_by_label("Put headings before the names").check()
    expect(products).to_contain_text("Pizza Funghi - 36 cm")
    expect(page.get_by_role("button", name="Import 5 items")).to_be_visible()
    assert violations(page) == []

    page.reload()
    choose_file(page, "menu-2.csv", content)
    expect(products).to_contain_text("Pizza Delivery - 30 cm")
    field(page, "C").select_option("")
    expect(products).not_to_contain_text("30 cm")
    expect(field(page, "D")).to_have_value("variant_price")


@pytest.mark.parametrize("width", [1280, 375])
def test_cells_are_corrected(browsers, shop, width):
    page = open_page(browsers, shop, "import", width)
    dialog = page.get_by_role("dialog")
    corrections = page.get_by_role("list", name="Corrections")
    mug, jug = f"mug-{width}", f"jug-{width}"
    content = f"SKU,Name,Price,Stock\n{mug},Mug,1.50,Few\n{jug},Jug,2/3,few\n".encode()

    choose_file(page, "words.csv", content)
    page.get_by_role("button", name="Correct cells").click()
    dialog.get_by_label("Cells to correct").select_option("all")
    expect(dialog.get_by_label("Text in the file")).to_have_value("Few")
    dialog.get_by_label("New text").fill("3")
    assert violations(page) == []
    dialog.get_by_role("button", name="Correct", exact=True).click()
    expect(corrections).to_contain_text('"Few" in column D is read as "3"')
    page.get_by_role("cell", name="2/3").dblclick()
    dialog.get_by_label("New text").fill("2.50")
    press(dialog.get_by_label("New text"), "Enter")
    expect(corrections).to_contain_text('Cell C3 is read as "2.50"')
    assert violations(page) == []
    page.get_by_role("button", name="Import 2 items").click()
    expect(page.get_by_text("2 items imported.")).to_be_visible()
    assert (shop.price(jug), shop.stock(jug), shop.stock(mug)) == (250, 3, 3)

    page.reload()
    choose_file(page, "words-2.csv", content)
    expect(corrections.get_by_role("listitem")).to_have_count(1)
    expect(page.get_by_role("cell", name="2/3")).to_be_visible()
    corrections.get_by_role("button", name="Undo").click()
    expect(page.get_by_role("cell", name="few")).to_have_count(2)
