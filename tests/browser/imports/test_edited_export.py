"""An owner edits the catalogue in LibreOffice while the shop keeps selling."""

import csv
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import ShopHelper, open_browsers, violations
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import open_page
from tests.importer.files import csv_text
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient

WOOCOMMERCE = """\
Type,SKU,Name,Regular price,Stock,Tax status,Tax class,GTIN,Description
simple,007,Grüner Tee,12.95,5,taxable,reduced-rate,4006381333931,<p>Mild</p><b>Loose</b>
simple,3-12,"Pot, 5"" tall",30,5,taxable,,,
simple,stamp,Stamps,6.50,,none,,,
"""


@pytest.fixture
def grocer(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[ShopHelper]:
    groups, extra = {"lb": 1, "s1": 1, "it": 1}, "[shop]\ncurrency = EUR\n"
    engine = ""
    if getattr(request, "param", None) == "postgresql":
        engine = request.getfixturevalue("server").database("grocer")
        groups, extra = {"lb": 1}, f"{extra}[shard:s1]\n"
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, extra=extra, engine=engine
    ) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_rates(shop, {"standard": "19", "reduced": "7"})
            (cluster.folder / "old.csv").write_text(WOOCOMMERCE, "utf-8")
            report = cluster.tool("import-catalog", "old.csv").stdout
            assert "007 (reduced)" in report
            assert "has no rate" not in report
            yield shop


def set_rates(shop: ShopHelper, rates: dict[str, str]) -> None:
    version = shop.operator.call("get_shop", {})["settings_version"]
    listed = [{"country": "DE", "class": name, "rate": n} for name, n in rates.items()]
    shop.operator.call(
        "change_settings", {"expected_version": version, "tax_rates": listed}
    )


def raise_prices(export: Path, folder: Path, extension: str) -> Path:
    """Reverse an export's rows, and let LibreOffice add 10 % to its prices."""
    with export.open(encoding="utf-8-sig", newline="") as file:
        titles, *rows = csv.reader(file)
    for row in rows:
        row[titles.index("price")] = f"={row[titles.index('price')]}*1.1"
    source = folder / "edited.csv"
    source.write_bytes(csv_text([titles, *reversed(rows)]).encode())
    utf8_csv = "Text - txt - csv (StarCalc):44,34,76,1,,1033"
    command = [
        *("soffice", "--headless", f"--infilter={utf8_csv}"),
        f"-env:UserInstallation={(folder / 'profile').as_uri()}",
        *("--convert-to", f"csv:{utf8_csv}" if extension == "csv" else extension),
        *("--outdir", str(folder / "saved"), str(source)),
    ]
    subprocess.run(command, check=True, capture_output=True, timeout=180)
    return folder / "saved" / f"edited.{extension}"


def buy_tea(customer: RetryingClient) -> None:
    customer.call("add_to_cart", {"item": "007", "quantity": 2})
    address = {"name": "Ada", "line1": "Weg 1", "postcode": "10115", "city": "Berlin"}
    customer.call("checkout", {"address": address | {"country": "DE"}})


def upload(page: Page, file: Path) -> None:
    page.get_by_role("link", name="Import", exact=True).click()
    page.locator(".import input[type=file]").set_input_files(file)


@pytest.mark.skipif(not shutil.which("soffice"), reason="LibreOffice is not installed")
@pytest.mark.parametrize("extension", ["csv", "xlsx", "ods"])
def test_prices_rise_while_tax_and_stock_stay(
    chromium: Browser, grocer: ShopHelper, tmp_path: Path, extension: str
) -> None:
    with open_browsers(chromium, grocer.cluster) as browsers:
        page = open_page(browsers, grocer, "items")
        with page.expect_download() as download:
            in_more_menu(page, "Export").click()
        with grocer.customer(grocer.create_account()) as customer:
            buy_tea(customer)
            upload(page, raise_prices(download.value.path(), tmp_path, extension))
            expect(page.get_by_label("Import unedited cells too")).not_to_be_checked()
            expect(page.locator(".import .notice.warn")).to_have_count(0)
            buy_tea(customer)
        before = grocer.operator.call("list_items", {})["items"]
        page.get_by_role("button", name="Import 3 items").click()
        expect(page.get_by_role("link", name="View products")).to_be_visible()

    tea, pot, stamp = after = grocer.operator.call("list_items", {})["items"]
    assert [each["price"] for each in after] == [1425, 3300, 715]
    assert (tea["stock"], pot["stock"]) == (1, 5)
    assert (tea["tax_class"], stamp["tax"]) == ("reduced", "0.00")
    for old, new in zip(before, after, strict=True):
        assert new == old | {"price": new["price"]}


def test_page_warns_of_missing_rates_and_tenfold_prices(
    chromium: Browser, grocer: ShopHelper, tmp_path: Path
) -> None:
    set_rates(grocer, {"standard": "19", "reduced-rate": "7"})
    file = tmp_path / "new.csv"
    file.write_text(WOOCOMMERCE.replace(",30,", ",300,"), "utf-8")
    with open_browsers(chromium, grocer.cluster) as browsers:
        page = open_page(browsers, grocer, "items")
        expect(page.get_by_text("No tax rate for reduced")).to_be_visible()
        upload(page, file)
        expect(page.get_by_text("007 (reduced-rate)")).to_be_visible()
        page.get_by_label("Ignore the file's tax").check()
        button = page.get_by_role("button", name="Import 1 item")
        button.click()
        confirmation = page.get_by_label("The tenfold price changes are right")
        expect(confirmation).to_be_focused()
        assert grocer.price("3-12") == 3000
        assert violations(page) == []
        confirmation.check()
        button.click()
        expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert grocer.price("3-12") == 30000


def test_unedited_export_offers_to_undo_changes(
    chromium: Browser, grocer: ShopHelper
) -> None:
    grocer.cluster.tool("export-catalog", "--for-editing", "out.csv")
    grocer.operator.call("change_item", {"item": "007", "price": 1425})
    with open_browsers(chromium, grocer.cluster) as browsers:
        page = open_page(browsers, grocer, "items")
        upload(page, grocer.cluster.folder / "out.csv")
        expect(page.get_by_text("This file has no new edits")).to_be_visible()
        page.go_back()
        expect(in_more_menu(page, "Export")).to_be_visible()
        assert page.locator(".toast").count() == 0
        upload(page, grocer.cluster.folder / "out.csv")
        page.get_by_label("Import unedited cells too").check()
        button = page.get_by_role("button", name="Import 1 item")
        expect(button).to_be_visible()
        page.go_back()
        expect(page.locator(".toast")).to_contain_text("has not been imported")
        page.go_forward()
        expect(button).to_be_visible()
        assert page.locator(".toast").count() == 0


def test_command_line_applies_unedited_cells_on_request(grocer: ShopHelper) -> None:
    tool = grocer.cluster.tool
    tool("export-catalog", "--for-editing", "out.csv")
    grocer.operator.call("change_item", {"item": "007", "stock": 2})

    assert "with --all-cells" in tool("import-catalog", "out.csv").stdout
    assert grocer.stock("007") == 2
    tool("import-catalog", "--all-cells", "out.csv")
    assert grocer.stock("007") == 5


@pytest.mark.parametrize(
    "grocer",
    ["replicas", pytest.param("postgresql", marks=pytest.mark.full)],
    indirect=True,
)
def test_removed_product_returns_only_with_unedited_cells(
    chromium: Browser, grocer: ShopHelper
) -> None:
    file = grocer.cluster.folder / "export.csv"
    grocer.cluster.tool("export-catalog", file.name)
    grocer.operator.call("remove_item", {"item": "stamp"})
    warning = "These products were removed after the export"

    def find_removed() -> list[str]:
        found = grocer.operator.call("get_items", {"ids": ["stamp"], "all": True})
        return list(found.get("removed", ()))

    file.write_bytes(file.read_bytes().replace(b"30.00", b"31.00"))
    output = grocer.cluster.tool("import-catalog", file.name)
    assert warning in " ".join((output.stdout + output.stderr).split())
    assert (grocer.price("3-12"), find_removed()) == (3100, ["stamp"])

    file.write_bytes(file.read_bytes().replace(b"31.00", b"32.00"))
    with open_browsers(chromium, grocer.cluster) as browsers:
        page = open_page(browsers, grocer, "items")
        upload(page, file)
        expect(page.get_by_text(warning)).to_be_visible()
        expect(page.get_by_role("button", name="Import 1 item")).to_be_visible()
        page.get_by_label("Import unedited cells too").check()
        page.get_by_role("button", name="Import 2 items").click()
        expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert (grocer.price("3-12"), find_removed()) == (3200, [])
