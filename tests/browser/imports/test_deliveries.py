"""Deliveries from a file, and the offer of an option's amounts as the net content."""

from playwright.sync_api import Page, expect

from tests.browser.browsers import violations
from tests.browser.operator_page import open_page, save_item, values


def choose(page: Page, text: str) -> None:
    page.locator("#view input[type=file]").first.set_input_files(
        {"name": "delivery.csv", "mimeType": "text/csv", "buffer": text.encode()}
    )


def click(page: Page, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).click()


def import_one_item(page: Page) -> None:
    click(page, "Import 1 item")
    expect(page.get_by_role("link", name="View products")).to_be_visible()


def test_a_colleague_is_asked_before_a_delivery_is_added_again(browsers, shop):
    item = shop.put_item("BEANS", "Beans", stock=5)
    first, second = (open_page(browsers, shop, "import", width=390) for _ in range(2))
    for page in first, second:
        choose(page, f"SKU;Add stock\n{item};12\n")
        expect(page.get_by_text("5 → 17")).to_be_visible()
    import_one_item(first)

    click(second, "Import 1 item")
    expect(second.get_by_text("Is this a new delivery?")).to_be_visible()
    assert (shop.stock(item), violations(second)) == (17, [])

    click(second, "New delivery: add everything")
    expect(second.get_by_text("17 → 29")).to_be_visible()
    import_one_item(second)
    assert shop.stock(item) == 29


def test_a_corrected_delivery_adds_only_the_difference(browsers, shop):
    item = shop.put_item("KENYA", "Kenya", stock=20)
    first = {"batch": item, "quantities": {item: 5}}
    shop.operator.call("add_delivery", first)
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU,Add stock\n{item},7\n")
    expect(page.get_by_text("A moment ago, a delivery added")).to_be_visible()

    click(page, "Same delivery: add the difference")
    expect(page.get_by_text("25 → 27")).to_be_visible()
    expect(page.get_by_text("The first product is Kenya.")).to_be_visible()
    expect(page.get_by_label("Remove products")).to_have_count(0)
    import_one_item(page)
    expect(page.get_by_text("2 units more in stock")).to_be_visible()
    assert shop.stock(item) == 27


def test_the_page_asks_what_a_plus_sign_means(browsers, shop):
    item = shop.put_item("TIN", "Tin", stock=5)
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU;Stock\n{item};+12\n")
    expect(page.get_by_text("What does a stock such as +12 mean?")).to_be_visible()
    expect(page.get_by_role("button", name="Import 1 item")).to_have_count(0)
    expect(page.get_by_text("5 → 12")).to_have_count(0)

    click(page, "Set the stock to 12")
    expect(page.get_by_text("5 → 12")).to_be_visible()
    page.get_by_label("Add numbers such as +12 to the stock").check()
    expect(page.get_by_text("5 → 17")).to_be_visible()
    import_one_item(page)
    assert shop.stock(item) == 17


def test_the_page_asks_whether_a_quantity_is_a_delivery(browsers, shop):
    item = shop.put_item("JAR", "Jar", stock=5)
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU;Name;Menge\n{item};GLAS 0,5L;12\n")
    expect(page.get_by_text("Is the column “Menge” a delivery?")).to_be_visible()
    expect(page.get_by_role("button", name="Import 1 item")).to_have_count(0)
    assert violations(page) == []

    click(page, "Replace the stock")
    expect(page.get_by_text("5 → 12")).to_be_visible()
    expect(page.get_by_text("Jar → GLAS 0,5L")).to_be_visible()
    expect(page.get_by_role("button", name="Import 1 item")).to_be_visible()

    choose(page, f"SKU;Name;Menge\n{item};GLAS 0,5L;10\n")
    click(page, "Add to the stock")
    expect(page.get_by_text("5 → 15")).to_be_visible()
    import_one_item(page)
    assert (shop.stock(item), values(shop, [item], "name")) == (15, ["Jar"])


def test_the_page_asks_about_a_delivery_that_repeats_a_sku(browsers, shop):
    item, new = shop.put_item("CUP", "Cup", stock=5), shop.unique_name("saucer")
    rows = f"{item};Cup;1,50;5\n{new};Saucer;0,50;4\n{item};Cup;1,50;3\n"
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU;Name;Price;Anzahl\n{rows}")
    expect(page.get_by_text("rows with the same SKU are added up")).to_be_visible()

    click(page, "Add to the stock")
    expect(page.get_by_role("button", name="Import 1 item")).to_be_visible()
    page.get_by_text("Create the unknown items as hidden products").click()
    click(page, "Import 2 items")
    expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert values(shop, [item, new], "stock") == [13, 4]
    assert values(shop, [new], "hidden") == [True]


def test_the_page_asks_about_a_note_with_only_skus_and_units(browsers, shop):
    item = shop.put_item("SPOON", "Spoon", stock=5)
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU,Delivered\n{item},5\n{item},3\n")
    click(page, "Add to the stock")
    expect(page.get_by_text("5 → 13")).to_be_visible()


def test_the_page_offers_the_delivered_units_before_the_ordered_ones(browsers, shop):
    old, new = shop.put_item("LID", "Lid", stock=5), shop.unique_name("cork")
    rows = f"{old};Lid;1,50;12;10\n{new};Cork;0,50;4;3\n"
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU;Name;Price;Qty;Delivered\n{rows}")
    click(page, "Ignore the column")
    expect(page.get_by_text("Is the column “Qty” a delivery?")).to_be_visible()

    choose(page, f"SKU;Name;Price;Qty;Received\n{rows}")
    expect(page.get_by_text("Is the column “Received” a delivery?")).to_be_visible()
    click(page, "Add to the stock")
    import_one_item(page)
    assert shop.stock(old) == 15


def test_the_command_line_refuses_a_repeated_delivery(shop):
    item = shop.put_item("SACK", "Sack", stock=5)
    (shop.cluster.folder / "delivery.csv").write_text(f"SKU,Add stock\n{item},12\n")
    first, second = (shop.cluster.tool("import-catalog", "delivery.csv") for _ in "12")
    assert (first.returncode, second.returncode, shop.stock(item)) == (0, 1, 17)
    assert "import the file with --add-again 1" in second.stderr

    shop.cluster.tool("import-catalog", "--add-again", "1", "delivery.csv")
    assert shop.stock(item) == 29


def test_the_command_line_offers_to_create_unknown_items(shop):
    note = f"SKU,Name,Price,Add stock\n{shop.unique_name('urn')},Urn,3.00,2\n"
    (shop.cluster.folder / "unknown.csv").write_text(note)

    refused = shop.cluster.tool("import-catalog", "unknown.csv")

    assert refused.returncode == 1
    assert "--create-products" in refused.stderr


def test_the_retry_of_a_delivery_reports_that_it_succeeded(browsers, shop):
    browsers.allow_error("ERR_FAILED")
    item = shop.put_item("KEG", "Keg", stock=5)
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU,Add stock\n{item},12\n")
    expect(page.get_by_text("5 → 17")).to_be_visible()

    def lose_response(route):
        route.fetch(post_data=f"SKU,Add stock\n{item},12\n").body()
        route.abort()

    page.route("**/api/v1/catalogue?*", lose_response, times=1)
    click(page, "Import 1 item")
    expect(page.get_by_role("alert").filter(visible=True).first).to_be_visible()
    assert shop.stock(item) == 17
    import_one_item(page)

    expect(page.get_by_role("heading", name="1 item imported.")).to_be_visible()
    assert shop.stock(item) == 17


def test_the_report_offers_the_amounts_of_options(browsers, shop):
    item = shop.unique_name("oil")
    page = open_page(browsers, shop, "import", width=390)
    choose(page, f"SKU;Name;Price;Option\n{item};Oil;9,50;0,5 l\n")
    page.get_by_label("Use the options' amounts as the net content").check()
    expect(page.get_by_text("is taken from their options")).to_be_visible()
    import_one_item(page)
    assert values(shop, [item], "net_content") == ["0.5 l"]


def test_the_form_offers_the_amounts_of_options(browsers, shop):
    group = shop.unique_name("Coffee")
    ids = [
        shop.put_item(shop.unique_name("coffee"), "Coffee", group=group, **fields)
        for fields in (
            {"options": {"Size": "250 g"}},
            {"options": {"Size": "0,5 kg"}},
            {"options": {"Size": "1kg"}, "net_content": "990 g"},
            {"options": {"Size": "Sample"}},
        )
    ]
    page = open_page(browsers, shop, f"items/{ids[0]}", width=390)
    offer = page.get_by_role("group", name="Unit price")
    expect(offer).to_be_visible()

    click(page, "Use as net content")
    expect(offer).to_be_focused()
    save_item(page)
    assert values(shop, ids, "net_content") == ["250 g", "0.5 kg", "990 g", None]
