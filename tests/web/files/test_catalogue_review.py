"""Imports whose result depends on what the shop already has."""

import csv
import io
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.importer.files import csv_text, workbook
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.full

Rows = list[dict[str, str]]

POTTERY = "id,name,price,stock\nmug,Mug,12.95,5\njug,Jug,25.00,5\n"
WOO = """\
ID,Type,SKU,Name,Published,Regular price,Tax status,Tax class,Parent
1,simple,tea,Tea,1,5,taxable,reduced-rate,
2,simple,stamp,Stamp,1,1,none,,
3,simple,pot,Pot,1,9,taxable,,
4,variable,jam,Jam,1,,taxable,Ermäßigt,
5,variation,jam-s,Jam - S,1,3,taxable,parent,jam
6,variation,jam-l,Jam - L,1,4,taxable,,jam
7,variable,fee,Fee,1,,shipping,,
8,variation,fee-s,Fee - S,1,3,taxable,parent,fee
"""


class CatalogueOwner:
    """A shop's catalogue, as its owner uses it over HTTP."""

    def __init__(self, console: ConsoleHarness) -> None:
        self.console = console
        self.token = console.operator()
        self.report: Any = None

    def request(self, method: str, path: str, body: bytes = b"") -> Any:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "text/csv"}
        return self.console.request(method, f"/api/v1/{path}", body, **headers)

    def send(self, data: str | bytes | Rows, query: str = "") -> str:
        """Import a file, and return the warnings."""
        if isinstance(data, list):
            data = csv_text([list(data[0]), *(list(row.values()) for row in data)])
        body = data.encode() if isinstance(data, str) else data
        response = self.request("POST", f"catalogue?{query}", body)
        assert response.status == 200, response.json
        self.report = response.json
        return "\n".join(n["text"] for n in self.report["notices"] if n["warning"])

    def offers(self, **options: str) -> bool:
        return any(each["options"] == options for each in self.report["notices"])

    def export(self, query: str = "") -> Rows:
        text = self.request("GET", f"catalogue.csv?{query}").body.decode("utf-8-sig")
        return list(csv.DictReader(io.StringIO(text, newline="")))

    def column(self, name: str) -> dict[str, str]:
        return {r["id"]: r[name].lstrip("'") for r in self.export("") if r.get(name)}


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[CatalogueOwner]:
    console = ConsoleHarness(asset_folder(tmp_path / "assets"))
    shop = CatalogueOwner(console)
    shop.send(POTTERY)
    yield shop
    console.stop()


@pytest.mark.parametrize(
    ("title", "cells", "prices", "reversal"),
    [
        ("price", ("14", "27"), ("14.00", "27.00"), "cents"),
        ("Preis", ("1400", "2700"), ("14.00", "27.00"), "whole"),
        ("Preis", ("14.245", "27.125"), ("14.25", "27.13"), "thousands"),
        ("Preis", ("14,245", "27,5"), ("14.25", "27.50"), "thousands"),
    ],
)
def test_ambiguous_prices(shop, title, cells, prices, reversal):
    file = f"id;{title}\nmug;{cells[0]}\njug;{cells[1]}\n"
    assert "rises or falls" not in shop.send(file)
    assert shop.column("price") == dict(zip(("mug", "jug"), prices, strict=True))
    assert shop.offers(prices=reversal)

    assert "rises or falls tenfold" in shop.send(file, f"prices={reversal}")
    assert any(each.get("confirm") for each in shop.report["notices"])


@pytest.mark.parametrize(
    ("rows", "price", "count"),
    [
        ("mug,1400", "1400.00", "1 item"),
        ("mug,1400\njug,25", "1400.00", "1 item"),
        ("mug,1400\njug,900", "1400.00", "2 items"),
        ("mug,1295.00\njug,2500.00", "1295.00", "2 items"),
    ],
)
def test_weak_evidence_only_warns(shop, rows, price, count):
    assert f"The price of {count} rises or falls" in shop.send(f"id,Preis\n{rows}\n")
    assert shop.column("price")["mug"] == price


@pytest.mark.parametrize(
    ("rows", "sofa"),
    [
        ("sofa;Sofa;1.299;\nmug;Mug;49.90;\nbed;Bed;2.500;", "1299.00"),
        ("sofa;Sofa;1,299;\nmug;Mug;1,30;\nbed;Bed;2,500;", "1299.00"),
        ("sofa;Sofa;3.999;\nmug;Mug;12.9555;\nbed;Bed;2.500;", "3999.00"),
        ("sofa;Sofa;999.00;1.299\nbed;Bed;2.500;", "999.00"),
    ],
)
def test_known_price_shows_a_thousands_separator(shop, rows, sofa):
    shop.send("id,name,price\nsofa,Sofa,1299.00\n")

    warnings = shop.send(f"SKU;Name;Price;compare_at_price\n{rows}\n")

    prices = shop.column("price")
    assert (prices["sofa"], prices["bed"]) == (sofa, "2500.00")
    assert "rises or falls" not in warnings
    assert shop.offers(prices="decimals")


def test_known_prices_that_disagree_about_a_separator_only_warn(shop):
    shop.send("id,name,price\nsofa,Sofa,1299.00\n")
    warnings = shop.send("SKU,Price\nsofa,1.299\nmug,14.245\njug,27.50\n")
    assert "tenfold or more: sofa (1299.00 to 1.30)" in warnings
    assert shop.column("price")["mug"] == "14.25"


def test_one_item_shows_that_a_sheet_has_cents(shop):
    titles = ["SKU", "Name", "Price"]
    sheets = {
        "Jugs": [titles, ["jug", "Jug", 26]],
        "Mugs": [titles, ["mug", "Mug", 1250], ["cup", "Cup", 900]],
    }
    assert "Several sheets are imported" in shop.send(workbook(sheets))
    assert shop.column("price") == {"cup": "9.00", "jug": "26.00", "mug": "12.50"}


def test_plain_export_is_recognised_without_stock(shop):
    jug, _ = shop.export("")
    del jug["stock"]
    assert shop.send([jug | {"price": "28"}]) == ""
    assert shop.column("price")["jug"] == "28.00"


def test_only_edited_cells_are_imported(shop):
    jug, mug = shop.export()
    edited = [mug | {"price": "14"}, jug | {"price": "25"}]
    shop.send(edited, "check=true")
    shop.send("id,price,stock,hidden\nmug,,1,\njug,30.00,0,yes\n")

    assert shop.send(edited, "replace=true").endswith("not imported for 1 item: jug")

    assert shop.offers(all_cells="true")
    assert shop.column("price") == {"jug": "30.00", "mug": "14.00"}
    assert shop.column("stock") == {"jug": "0", "mug": "1"}
    assert "raises the stock of 2 items" in shop.send(edited, "all_cells=true")
    assert shop.column("stock") == {"jug": "5", "mug": "5"}


def test_cell_that_cannot_be_cleared(shop):
    shop.send("id,track_stock\njug,no\n")
    jug, mug = shop.export()
    for name in (
        "name",
        "price",
        "stock",
        "hidden",
        "requires_shipping",
        "track_stock",
    ):
        warning = shop.send([jug, mug | {name: ""}])
        assert f"column {name} is empty" in warning
        assert warning.endswith(": mug")
    assert shop.send([mug | {"stock": "", "track_stock": "no"}]) == ""
    del jug["track_stock"]
    assert shop.send([jug]) == ""


@pytest.mark.parametrize("query", ["for_editing=false", ""])
def test_small_tax_rate_without_its_apostrophe(shop, query):
    shop.send("id,tax\nmug,0.15%\njug,0.5%\n")
    jug, mug = shop.export(query)
    shop.send([jug | {"tax": "0.5"}, mug | {"tax": "0.15"}])
    assert shop.column("tax") == {"jug": "0.50", "mug": "0.15"}
    shop.send([jug | {"tax": "0,5"}, mug | {"tax": "0,15"}])
    assert shop.column("tax") == {"jug": "0.50", "mug": "0.15"}
    shop.send([jug | {"tax": "0.19"}, mug | {"tax": "15"}])
    assert shop.column("tax") == {"jug": "19.00", "mug": "15.00"}


def test_default_export_keeps_later_changes(shop):
    rows = shop.export()
    shop.send("id,stock\nmug,0\n")
    shop.send(rows)
    assert shop.column("stock")["mug"] == "0"


def test_prices_of_zero_need_an_option(shop):
    assert "give goods away" in shop.send("id,price\nmug,0.00\n")
    assert shop.column("price")["mug"] == "12.95"
    shop.send("id,price\nmug,0.00\n", "omit_zero_prices=false")
    assert shop.column("price")["mug"] == "0.00"


def test_price_that_reaches_the_compare_at_price(shop):
    shop.send("id,compare_at_price\nmug,14.00\njug,30.00\n")
    jug, mug = shop.export()
    warning = shop.send([jug | {"price": "27.50"}, mug | {"price": "14.25"}])
    assert "price of 1 item is no longer below the compare-at price" in warning
    jug, _ = shop.export()
    assert shop.send([jug | {"price": "31", "compare_at_price": ""}]) == ""


def test_price_that_is_changed_back_after_an_import(shop):
    jug, mug = shop.export()
    shop.send([jug, mug | {"price": "1.95"}])
    shop.send("id,stock\njug,1\n")
    assert shop.send([jug, mug]).endswith("not imported for 1 item: mug")
    assert shop.column("price")["mug"] == "1.95"


def test_cell_that_changed_on_both_sides(shop):
    _, mug = shop.export()
    shop.send("id,price,stock\nmug,14.00,1\n")
    assert "1 item: mug (stock)" in shop.send([mug | {"price": "14", "stock": "9"}])
    assert shop.column("stock")["mug"] == "9"


def test_row_without_its_digest_is_applied_whole(shop):
    jug, mug = shop.export()
    shop.send("id,stock\nmug,1\n", "replace=true")
    rows = [jug, mug | {"export_digest": jug["export_digest"]}]
    assert "from another row: mug" in shop.send(rows)
    assert shop.column("stock") == {"mug": "5"}
    shop.send("id,stock\nmug,1\n")
    rows = [each | {"export_digest": ""} for each in (jug, mug)]
    assert "removed after the export" in shop.send(rows)
    assert shop.column("stock") == {"mug": "5"}


def details(n: int) -> dict[str, str]:
    """Return a row whose cells all depend on ``n``, which is 1 or 2."""
    texts = "name description category group option tax_class title brand handle"
    numbers = "price stock weight_grams compare_at_price"
    return {
        **{name: f"{name}{n}" for name in (*texts.split(), "description_markdown")},
        **dict.fromkeys(numbers.split(), f"1{n}"),
        **dict.fromkeys(("hidden", "requires_shipping"), ("yes", "no")[n - 1]),
        "id": "mug",
        "tax": f"0.{n}5 %",
        "picture": f"https://example.com/{n}.jpg",
        "more_pictures": f"https://example.com/more{n}.jpg",
        "options": f"Size: {n}",
        "gtin": f"1234567{n}",
        "net_content": f"{n} l",
    }


def test_any_column_can_be_deleted(shop):
    shop.send([details(1)])
    _, mug = shop.export()
    shop.send([details(2)])
    for deleted in mug.keys() - {"id", "export_digest"}:
        shop.send([{name: cell for name, cell in mug.items() if name != deleted}])
        assert shop.report["unchanged"] == 1, deleted


def test_any_cell_can_be_edited(shop):
    shop.send([details(2)])
    _, wanted = shop.export("for_editing=false")
    derived = {
        "options": "option",
        "option": "options",
        "description_markdown": "description",
    }
    for name, cell in wanted.items():
        shop.send([details(1)])
        _, before = shop.export()
        shop.send([before | {name: cell}])
        _, after = shop.export("for_editing=false")
        assert after[name] == cell
        assert {n for n in after if after[n] != before[n]} <= {name, derived.get(name)}


def test_plain_export_warns_of_what_it_undoes(shop):
    rows = shop.export("for_editing=false")
    shop.send("id,stock,hidden\nmug,1,\njug,9,yes\n")
    warnings = shop.send(rows)
    assert "raises the stock of 1 item: mug (1 to 5)" in warnings
    assert "shows 1 item that you have hidden: jug" in warnings


def test_woocommerce_tax(shop):
    assert "tax" not in shop.send(WOO, "ignore_tax=true")
    assert shop.column("tax") == shop.column("tax_class") == {}
    shop.send("id,tax,tax_class\npot,3,own\n")

    warnings = shop.send(WOO)

    assert shop.column("tax") == {"fee-s": "0.00", "pot": "3.00", "stamp": "0.00"}
    assert shop.column("tax_class") == {
        "jam-s": "ermassigt",
        "pot": "own",
        "tea": "reduced",
    }
    assert "no tax on 2 items" in warnings
    assert "class of 2 items has no rate" in warnings
    assert shop.offers(ignore_tax="true")


@pytest.mark.parametrize(
    "titles",
    [
        "Vergi durumu,Vergi sınıfı",  # noqa: RUF001
        "Momsstatus,Momsgrupp",
        "課税ステータス,税区分",
        "税状态,税类",
    ],
)
def test_translated_tax_titles(shop, titles):
    assert "no tax on 2 items" in shop.send(WOO.replace("Tax status,Tax class", titles))
    assert shop.column("tax_class")["tea"] == "reduced"


@pytest.mark.parametrize(
    "text",
    [
        WOO.replace("Tax status", "Abc"),
        WOO.replace("Tax class", "Abc"),
        "Type,Name,Regular price,Tax status,Abc\nsimple,Tea,5,taxable,alennettu\n",
        "SKU,Name,Regular price,Tax status\ntea,Tea,5.00,none\n",
    ],
    ids=["status", "class", "translated class", "plain list"],
)
def test_tax_column_that_is_not_recognised(shop, text):
    assert "tax settings" in shop.send(text)
    assert "tax settings" not in shop.send(text, "ignore_tax=true")


def test_old_shops_class_replaces_the_owners_only_if_it_has_a_rate(shop):
    def set_rates(version, *names):
        rates = [{"country": "DE", "class": name, "rate": "7"} for name in names]
        changed = shop.console.api(
            "PATCH",
            "/settings",
            {"expected_version": version, "tax_rates": rates},
            Authorization=f"Bearer {shop.token}",
        )
        assert changed.status == 200, changed.json
        shop.console.clock.advance(1)

    set_rates(0, "standard", "food")
    shop.send(WOO)
    shop.send("id,tax_class\ntea,food\njam-s,food\n")

    warnings = shop.send(WOO)

    assert shop.column("tax_class") == {"jam-s": "food", "tea": "food"}
    assert "class of 2 items is kept" in warnings
    assert "tea (reduced), jam-s (ermassigt)" in warnings
    assert "standard rate applies" not in warnings

    set_rates(1, "standard", "food", "reduced")
    shop.send(WOO)
    assert shop.column("tax_class") == {"jam-s": "food", "tea": "reduced"}


def test_class_without_a_rate(shop):
    warning = shop.send("id,tax_class\nmug,zero-rate\njug,books\n")
    assert '"zero-rate" and enter 0 as its rate: mug' in warning
    assert "not listed there: jug (books)" in warning


def test_shopify_tax(shop):
    shop.send(
        "Handle,Title,Variant Price,Variant Taxable\nrye,Rye,3,FALSE\ntin,Tin,4,TRUE\n"
    )
    assert shop.column("tax") == {"rye": "0.00"}


@pytest.mark.parametrize(
    ("old", "new", "is_similar"),
    [
        *(("0042", "42", True), ("1.10", "1.1", True), ("xy-1", "XY-1", True)),
        *(("3-12", "12. Mrz", True), ("SEPT2", "2-Sep", True)),
        *(("3/12", "2030-03-12", True), ("10-2031", "01.10.31", True)),
        *(("420", "42", False), ("3-12", "12-3", False)),
    ],
)
def test_similar_sku(shop, old, new, is_similar):
    first, second = f"SKU,Name,Price\n{old},Hook,1.00\n", f"{new},Nail,1.00\n"
    shop.send(first)
    assert "like" not in shop.send(first + second, "check=true")
    assert (f"(like {old})" in shop.send(f"SKU,Name,Price\n{second}")) == is_similar


@pytest.mark.parametrize(
    ("name", "old", "new", "is_damaged"),
    [
        *(("name", "Čaša", "?aša", True), ("name", "Čaša", "Čaša?", False)),
        *(("category", "Mugs", cell, True) for cell in ("#N/A", "#BEZUG!", "#DIV/0!")),
        ("category", "Mugs", "#1", False),
        ("gtin", "4006381333931", "4006380000000", True),
        ("gtin", "4006381333931", "4106381333900", False),
    ],
)
def test_damaged_cell(shop, name, old, new, is_damaged):
    _, mug = shop.export("")
    shop.send([mug | {name: old}])
    assert ("damaged" in shop.send([mug | {name: new}])) == is_damaged


@pytest.mark.parametrize("cell", ["Dez 99", "DEC 99", "12. Mai", "Jan-50"])
def test_date_is_no_price(shop, cell):
    shop.send(f"SKU;Preis\nmug;{cell}\njug;26,00\n", "check=true")
    assert "is a date" in shop.report["errors"][0]["reason"]


def test_sale_price_above_the_regular_price(shop):
    warning = shop.send("SKU,sale_price\nmug,19.00\njug,19.00\n")
    assert warning.endswith("replaces the regular price of 1 item: mug")


def test_sale_price_alone_keeps_the_regular_price(shop):
    for sale in ("9.00", "10.00"):
        shop.send(f"SKU,sale_price\nmug,{sale}\n")
        assert shop.column("price")["mug"] == sale
        assert shop.column("compare_at_price") == {"mug": "12.95"}
    assert shop.send("SKU,sale_price\nmug,0.00\n") == ""
    assert (shop.column("price")["mug"], shop.column("compare_at_price")) == (
        "12.95",
        {},
    )


@pytest.mark.parametrize(
    ("title", "query"), [("Mass", "&weights=kg"), ("Mass (kg)", "")]
)
def test_weights_of_a_list(shop, title, query):
    shop.send(
        f"SKU,Name,{title}\nmug,Mug,1.250\njug,Jug,2\n",
        f"columns=weight_grams=C{query}",
    )
    assert shop.column("weight_grams") == {"jug": "2000", "mug": "1250"}


def test_unit_of_weights_selects_their_column(shop):
    text = "id,name,price,weight\nmug,Mug,12.95,0.3\njug,Jug,25.00,heavy\n"
    for query in ("", "weights=kg&columns=weight_grams="):
        shop.send(text, query)
        assert shop.column("weight_grams") == {}
    shop.send(text, "weights=kg")
    assert shop.column("weight_grams") == {"mug": "300"}


@pytest.mark.parametrize(("end", "columns"), [("", ",name_suffix=D"), (" - XL", "")])
def test_code_of_a_group_is_no_heading(shop, end, columns):
    text = (
        f"SKU,Family,Name,Fit,Price\ns,T7,Wool hat,S,9.00\nx,T7,Wool hat{end},XL,9.00"
    )
    shop.send(text, f"columns=group=B{columns}")
    assert shop.column("title") == {"s": "Wool hat", "x": "Wool hat"}


def test_encoding_warning_quotes_the_doubtful_words(shop):
    names = ("Löffel", "Bürste", "Säge", "Tür", "Opa\xb4s Tee", "Crème")
    text = "Name;Preis\n" + "".join(f"{name};1,00\n" for name in names)
    assert 'gives "Löffel", "Bürste", "Säge", "Opa\xb4s", "Crème".' in shop.send(
        text.encode("cp1252")
    )


def test_download_gets_a_warning(shop):
    text = 'Type,SKU,Name,Regular price\n"simple, downloadable",map,Map,3\n'
    assert "send them to each buyer: map" in shop.send(text)


def test_sheet_that_contradicts_an_earlier_one(shop):
    titles, mug = ["SKU", "Name", "Preis"], ["mug", "Mug", 14]
    sheets = {
        "Now": [titles, mug],
        "Old": [titles, ["mug", "Mug", 11], ["jug", "Jug", 20], ["pot", "Pot", 30]],
        "More": [titles, mug, ["cup", "Cup", 9]],
    }
    file = workbook(sheets)
    assert 'an earlier sheet: "Old"\n' in shop.send(file)
    assert shop.column("price") == {"cup": "9.00", "jug": "25.00", "mug": "14.00"}

    refused = shop.request("POST", "catalogue?replace=true", file)
    assert (refused.status, b"would remove jug" in refused.body) == (400, True)
    shop.send(file, "replace=true&sheet=Now")
    shop.send(file, "replace=true")
    assert shop.column("price") == {"cup": "9.00", "mug": "14.00"}
