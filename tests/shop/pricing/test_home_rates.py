"""A German shop's sales to places in the EU for which it has no tax rates."""

from fractions import Fraction

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.results import Document
from cartnet.shop.pricing import vat_area
from cartnet.verification.price_model import TableRate, price_order
from tests.shop.books.bookshop import ADDRESS, GERMANY, Bookshop
from tests.shop.documents.validators import values
from tests.shop.pricing.places import BELFAST, HOME, LONDON, MONACO, PARIS, TENERIFE

pytestmark = pytest.mark.standard

ON_HELIGOLAND = {"street": "Weg 1", "postcode": "27498", "city": "Helgoland"}
ON_HELIGOLAND["address"] = "Weg 1\n27498 Helgoland"
UNITS = {"mug": 1, "book": 1}
HELIGOLAND = {**ADDRESS, "postcode": "27498"}
ZURICH = {**ADDRESS, "country": "CH", "postcode": "8001"}
BUFFALO = {**ADDRESS, "country": "US", "region": "NY", "postcode": "14201"}
PORTLAND = {**BUFFALO, "region": "OR", "postcode": "97201"}
SPAIN = {"country": "ES", "rate": "21"}


@pytest.fixture
def shop(request):
    shop = Bookshop(version=getattr(request, "param", versions.NEWEST))
    shop.change_settings(
        tax_rates=HOME, vat_id="DE123456789", untaxed_note="Tax-free export"
    )
    yield shop
    shop.stop()


def sell(shop, address, table=()):
    """Buy a mug and a book at the quoted total, and return the paid order."""
    for item in UNITS:
        shop.ask("add_to_cart", shop.ada, item=item, quantity=1)
    quoted = shop.ask("quote", shop.ada, address=address)
    assert quoted["needs"] is None
    args = {"expected_total": quoted["total"], "contact": {"email": "a@example.com"}}
    order = shop.ask("checkout", shop.ada, address=address, **args)
    assert order.get("taxes", []) == quoted["taxes"]
    assert_modelled(shop, address, table, order)
    return shop.pay(order)


def assert_modelled(shop, address, table, order):
    lines = [(shop.staff("get_item", item=item), 1) for item in UNITS]
    settings = shop.staff("get_settings")
    model = price_order(lines, settings, address, table=table)
    taxes = {Fraction(t["rate"]): (t["net"], t["tax"]) for t in order.get("taxes", ())}
    assert (order["total"], taxes) == (model.total, model.taxes)
    assert order.get("tax_place") == model.tax_place


def rates(order):
    return [each["rate"] for each in order.get("taxes", ())]


def categories(document):
    xml = e_invoice(msgspec.convert(document, Document))
    return set(values(xml, "ApplicableTradeTax/CategoryCode"))


@pytest.mark.parametrize(("is_gross", "total"), [(True, 3329), (False, 3842)])
def test_a_parcel_to_france_is_taxed_like_one_at_home(shop, is_gross, total):
    shop.change_settings(prices_include_tax=is_gross)
    abroad, at_home = sell(shop, PARIS), sell(shop, ADDRESS)
    assert (abroad["total"], abroad["taxes"]) == (total, at_home["taxes"])
    (invoice,) = shop.documents(abroad)
    assert (invoice["country"], invoice.get("untaxed_note")) == ("FR", None)
    assert categories(invoice) == {"S"}


@pytest.mark.parametrize(
    ("changes", "address"),
    [
        ({}, TENERIFE),
        ({}, HELIGOLAND),
        ({"tax_rates": [*HOME, SPAIN]}, TENERIFE),
        ({"tax_rates": [SPAIN], "country": "ES"}, TENERIFE),
        ({"tax_rates": [SPAIN, {**SPAIN, "region": "TF", "rate": "0"}]}, TENERIFE),
    ],
)
def test_a_parcel_to_a_territory_is_an_export(shop, changes, address):
    shop.change_settings(prices_include_tax=False, **changes)
    shop.staff("change_item", item="mug", tax="19")
    order = sell(shop, address)
    name = "Canary Islands" if address is TENERIFE else "Heligoland"
    assert (rates(order), order["tax_place"], order["total"]) == ([], name, 3329)
    (invoice,) = shop.documents(order)
    assert (invoice["untaxed_note"], categories(invoice)) == ("Tax-free export", {"G"})


@pytest.mark.parametrize(
    ("row", "expected"),
    [
        ({"rate": "7"}, []),
        ({"postcodes": ["38*"], "rate": "0"}, []),
        ({"postcodes": ["38*"], "rate": "21"}, ["21"]),
        ({"region": "TF", "rate": "7"}, ["7"]),
    ],
)
def test_the_tax_table_taxes_a_territory_only_by_its_own_row(shop, row, expected):
    shop.change_settings(tax_rates=[*HOME, SPAIN], prices_include_tax=False)
    shop.staff("stage_tax_rates", batch="a", rates=[{"country": "ES", **row}])
    shop.staff("switch_tax_table", batch="a", rows=1)
    (postcode,) = row.get("postcodes", "*")
    table = [TableRate("ES", row.get("region"), postcode, row["rate"])]
    assert rates(sell(shop, TENERIFE, table)) == expected


def test_0_percent_for_another_country_overrides_a_products_own_rate(shop):
    shop.change_settings(tax_rates=[*HOME, {"country": "FR", "rate": "0"}])
    shop.staff("change_item", item="mug", tax="16")
    assert (rates(sell(shop, PARIS)), rates(sell(shop, ADDRESS))) == (
        ["0"],
        ["16", "7"],
    )


def saved(**rates):
    """Return the setting ``tax_rates`` for arguments such as ``US_NY="4"``."""
    return [
        dict(zip(("country", "region"), place.split("_"), strict=False), rate=rate)
        for place, rate in rates.items()
    ]


@pytest.mark.parametrize(
    ("home", "tax_rates", "address", "expected"),
    [
        (ADDRESS, saved(DE="19", CH="0"), ZURICH, "0"),
        (ADDRESS, saved(DE="19", GB="0"), LONDON, "0"),
        (ADDRESS, saved(DE="19", FR="0"), MONACO, "0"),
        (ADDRESS, saved(DE="19", CH="8.1"), ZURICH, "7"),
        (ZURICH, saved(CH="8.1", FR="0"), PARIS, "0"),
        (BUFFALO, saved(US_NY="4", US_OR="0"), PORTLAND, "0"),
        (BUFFALO, saved(US_NY="4", US="0"), PORTLAND, "0"),
        (BUFFALO, saved(US_NY="0", US_OR="0"), PORTLAND, "0"),
        # A shop whose own rate is 0 taxes only the products that have a rate.
        (ADDRESS, saved(DE="0"), ADDRESS, "7"),
        (ADDRESS, saved(DE="0"), PARIS, "7"),
        (ZURICH, saved(CH="0"), ZURICH, "7"),
        (BUFFALO, saved(US="0"), PORTLAND, "7"),
        (BUFFALO, saved(US_NY="0", US_OR="4"), BUFFALO, "7"),
    ],
)
def test_only_another_places_0_percent_overrides_a_products_own_rate(
    shop, home, tax_rates, address, expected
):
    parts = {name: home.get(name) for name in ("country", "region")}
    shop.change_settings(tax_rates=tax_rates, **parts)
    for item in UNITS:
        shop.staff("change_item", item=item, tax="7")
    assert rates(sell(shop, address)) == [expected]


def test_the_tax_tables_0_percent_overrides_a_products_own_rate(shop):
    shop.change_settings(tax_rates=saved(CH="8.1"), country="CH")
    row = {"country": "CH", "postcodes": ["8001"], "rate": "0"}
    shop.staff("stage_tax_rates", batch="a", rates=[row])
    shop.staff("switch_tax_table", batch="a", rows=1)
    shop.staff("change_item", item="book", tax="2.6")
    assert rates(sell(shop, ZURICH, [TableRate("CH", None, "8001", "0")])) == ["0"]


@pytest.mark.parametrize(
    ("changes", "address", "expected"),
    [
        ({"tax_rates": [*HOME, {"country": "FR", "rate": "0"}]}, PARIS, ["0"]),
        ({"tax_rates": []}, PARIS, []),
        ({"country": None}, PARIS, []),
        (ON_HELIGOLAND, PARIS, []),
        ({"country": "CH", "tax_rates": [{"country": "CH", "rate": "8"}]}, PARIS, []),
        ({}, MONACO, ["19", "7"]),
        ({"tax_rates": GERMANY["tax_rates"]}, MONACO, ["20"]),
        ({}, BELFAST, ["19", "7"]),
        ({}, LONDON, []),
        ({"tax_rates": [{**SPAIN, "region": "TF", "rate": "7"}]}, TENERIFE, ["7"]),
        ({"tax_rates": [SPAIN], "country": "CH"}, TENERIFE, ["21"]),
        ({"tax_rates": [*HOME, {"country": "GB", "rate": "20"}]}, LONDON, ["20"]),
    ],
)
def test_which_rates_apply(shop, changes, address, expected):
    shop.change_settings(**changes)
    assert rates(sell(shop, address)) == expected


def test_northern_ireland_is_in_the_area_only_for_goods(shop):
    for item in UNITS:
        shop.staff("change_item", item=item, requires_shipping=False)
    assert (rates(sell(shop, BELFAST)), rates(sell(shop, PARIS))) == ([], ["19", "7"])


def test_home_rates_include_those_of_the_tax_table(shop):
    table = [{"country": "DE", "rate": "16"}, {"country": "FR", "rate": "20"}]
    shop.staff("stage_tax_rates", batch="a", rates=table)
    shop.staff("switch_tax_table", batch="a", rows=2)
    modelled = [TableRate(each["country"], None, "*", each["rate"]) for each in table]
    assert rates(sell(shop, PARIS, modelled)) == ["16", "7"]
    assert rates(sell(shop, TENERIFE, modelled)) == []


def test_goods_at_0_percent_within_the_area_are_no_export(shop):
    shop.change_settings(exempt_note="Exempt")
    for item in UNITS:
        shop.staff("change_item", item=item, tax="0")
    for address in (PARIS, BELFAST):
        (invoice,) = shop.documents(sell(shop, address))
        assert (invoice["untaxed_note"], categories(invoice)) == ("Exempt", {"E"})


@pytest.mark.parametrize(
    ("is_gross", "home"), [(True, None), (False, "address.postcode")]
)
def test_a_quote_needs_a_postcode_only_where_it_can_matter(shop, is_gross, home):
    shop.change_settings(prices_include_tax=is_gross)
    shop.ask("add_to_cart", shop.ada, item="mug", quantity=1)
    needs = [
        shop.ask("quote", shop.ada, address={"country": country})["needs"]
        for country in ("DE", "AT", "ES", "GB", "CH")
    ]
    assert needs == [home, None, "address.postcode", "address.postcode", None]


def test_staff_orders_get_the_home_rates(shop):
    shop.change_settings(prices_include_tax=False)
    for address, expected in ((PARIS, ["19"]), (TENERIFE, [])):
        args = {"lines": [{"item": "mug", "quantity": 1}], "address": address}
        total = shop.staff("quote_order", **args)["total"]
        key = address["country"]
        order = shop.staff("create_order", key=key, expected_total=total, **args)
        assert rates(order) == expected


@pytest.mark.parametrize(("address", "expected"), [(PARIS, ["19"]), (TENERIFE, [])])
def test_swaps_and_additions_are_taxed_like_their_order(shop, address, expected):
    shop.staff("put_item", item="cup", name="Cup", price=1990, stock=9)
    order = shop.pay(shop.buy(units={"mug": 1}, address=address))
    swaps = [{"item": "mug", "to": "cup", "quantity": 1}]
    swapped = shop.staff("swap_items", order=order["id"], swaps=swaps, key="swap")
    args = {"lines": [{"item": "mug", "quantity": 1}], "address": address}
    args |= {"copied_from": order["id"], "ships_with": order["id"]}
    addition = shop.staff("create_order", key="add", **args)

    assert rates(swapped) == rates(addition) == expected
    *_, replacement = shop.documents(order)
    assert categories(replacement) == {"S" if expected else "G"}


@pytest.mark.parametrize(
    ("country", "outside", "inside"),
    [
        ("DE", ("27498", "78266"), ("27499", None)),
        ("ES", ("35001", "E-38001", "51001", "52001"), ("28001", "07001")),
        ("FI", ("22100", "AX-22100"), ("00100",)),
        ("FR", ("97100", "97400", "98800"), ("20000", "98000")),
        ("GB", ("SW1A 1AA", "B1 1BT", None), ("bt1 1aa",)),
        ("GR", ("630 86",), ("630 75",)),
        ("IT", ("22061", "23041"), ("22060", "23030")),
    ],
)
def test_territories(country, outside, inside):
    found = [code for code in (*outside, *inside) if vat_area.contains(country, code)]
    assert found == [*inside]
