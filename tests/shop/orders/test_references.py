"""Staff find orders by the numbers on invoices and bank statements."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.base.translations import install_translations
from cartnet.shop.orders.contacts import normalise
from cartnet.shop.orders.references import parse_order_number
from tests.shop.books.bookshop import GERMANY, Bookshop


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def found(shop, **filters):
    return sorted(o["number"] for o in shop.staff("find_orders", **filters)["orders"])


@pytest.mark.parametrize(
    "text",
    ["12", " # 12 ", "order 12", "ORDER12", "„Bestellung 12“", "commande\u00a0#12"],
)
def test_references_to_an_order(text):
    assert parse_order_number(text) == 12


@pytest.mark.parametrize(
    "text", ["", "Weg 12", "order 12 mugs", "order 1, 2", "1.2", "12%", "9" * 19, "٣"]
)
def test_other_texts(text):
    assert parse_order_number(text) is None


def test_reference_in_the_owners_translation(tmp_path, request):
    request.addfinalizer(lambda: install_translations(None))
    (tmp_path / "hu.po").write_text(
        'msgctxt "payment reference"\n'
        'msgid "order %(number)s"\nmsgstr "%(number)s. rendelés (Bolt24)"\n',
        encoding="utf-8",
    )
    assert install_translations(tmp_path) == []

    assert parse_order_number("12 RENDELES BOLT24") == 12


def test_search_by_document_number_and_transfer_reference(shop):
    shop.staff("start_invoice_series", prefix="R_27/", first=10)
    first, second = shop.buy(), shop.buy(shop.bob)
    shop.documents(shop.pay(second))
    shop.documents(shop.pay(first))
    shop.documents(shop.refund(second, amount=100))

    for text, numbers in {
        "R_27/10": [2],
        " r_27/11 ": [1],
        "R_27/12": [2],
        "R_27/1": [],
        "R__7/10": [],
        "order 2": [2],
        "PEDIDO 1": [1],
    }.items():
        assert found(shop, text=text) == numbers, text


def test_money_owed_on_delivery(shop):
    methods = [*GERMANY["payment_methods"], {"id": "on_delivery"}]
    shop.change_settings(payment_methods=methods)
    waiting, shipped, paid, cancelled, returned = (
        shop.buy(session, payment_method="on_delivery")
        for session in (shop.ada, shop.bob, *[shop.ada] * 3)
    )
    shop.buy(payment_method="bank_transfer")
    shop.pay(paid)
    for order in (shipped, returned):
        shop.staff("mark_order", order=order["id"], delivery="shipped")
    shop.staff("mark_order", order=returned["id"], delivery="returned")
    shop.staff("cancel_order", order=cancelled["id"])

    assert found(shop, owed_on_delivery=True) == [waiting["number"], shipped["number"]]
    assert found(shop, owed_on_delivery=True, delivery="shipped") == [shipped["number"]]
    counts = shop.staff("get_order_counts")
    assert (counts["owed_on_delivery"], counts["owed_after_shipping"]) == (2, 1)
    assert shop.staff("get_overview")["owed_after_shipping"] == 1


@given(st.text(), st.integers(0, 10**15))
def test_only_a_number_in_the_text_is_read(text, number):
    text = re.sub("[0-9]", "", normalise(text))
    assert parse_order_number(text) is None
    assert parse_order_number(f"order {number}{text}") in (None, number)
