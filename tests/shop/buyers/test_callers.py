"""Finding, exporting and erasing customers who have given no email address."""

import pytest

from cartnet.shop.buyers import queries, routes
from cartnet.shop.orders.search import slices
from tests.shop.books.bookshop import ADDRESS
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import CASH_SALE, PHONE_ORDER, enter

PHONE = "030 / 123 45-67"


def ring(shop, phone=PHONE, **contact):
    return enter(shop, PHONE_ORDER, contact={"phone": phone, **contact})


def callers(shop, text):
    return shop.staff("find_buyers", text=text).get("without_email", [])


def orders(shop, text, **filters):
    return [o["id"] for o in shop.staff("find_orders", text=text, **filters)["orders"]]


@pytest.mark.parametrize("phone", [PHONE, "+49 (0)30 12.34.567 ext. 2", "1234567"])
def test_last_seven_digits_find_a_caller(shop, monkeypatch, phone):
    monkeypatch.setattr(slices, "SCANNED_ORDERS_MAX", 1)
    order = ring(shop, phone)
    ring(shop, "12 0 34 0 567")
    ring(shop, "123", note="4 5 6 7")

    for text in ("0049301234567", "(030) 1-234-567", "12345\N{EN DASH}67"):
        assert orders(shop, text) == [order["id"]]
        assert [each["phone"] for each in callers(shop, text)] == [phone]
        assert orders(shop, text, exact=True) == []
        assert orders(shop, text, status="cancelled") == []
    for text in ("2-34567", "SKU-1234567", "9234567"):
        assert orders(shop, text) == callers(shop, text) == []


def test_one_callers_orders_are_combined(shop):
    shop.pay(ring(shop))
    for phone in ("+49301234567", "040 7654321"):
        shop.run(1)
        enter(shop, CASH_SALE, contact={"name": "Ada Lovelace", "phone": phone})

    found = [(each["phone"], each.get("address")) for each in callers(shop, "lovel")]
    assert found == [("040 7654321", None), ("+49301234567", ADDRESS)]
    assert callers(shop, None) == []


@pytest.mark.parametrize("per_read", [1, 100])
def test_accounts_are_found_even_if_they_have_ordered(shop, monkeypatch, per_read):
    def accounts(text):
        found = shop.staff("find_buyers", text=text).get("accounts", [])
        return {each["user"]: each["email"] for each in found}

    monkeypatch.setattr(queries, "_ACCOUNTS_PER_READ", per_read)
    shop.ask("create_guest")
    shop.log_in("s1", "zed@example.com")
    shop.ask("create_account", username="kim", password="p" * 12, email="K@Example.com")

    assert accounts("BO") == {"bob": None}
    both = {"kim": "K@Example.com", "zed@example.com": "zed@example.com"}
    assert accounts("example") == both
    assert accounts("~") == accounts("%") == accounts(" ") == {}
    ring(shop, email="k@example.com")
    assert accounts("example") == both
    assert accounts("k@example.com") == {"kim": "K@Example.com"}

    monkeypatch.setattr(routes, "OTHER_MATCHES_MAX", 1)
    monkeypatch.setattr(queries, "OTHER_MATCHES_MAX", 1)
    shop.ask("create_account", username="al", password="p" * 12, email="ak@example.com")
    assert list(accounts("k@example.com")) == ["kim"]
    # A whole address is looked up in the index, and a part of one is searched for.
    assert accounts("ed@example.com") == {}
    assert list(accounts("ed@example")) == list(accounts("Zed@example.com")) != []


def test_one_order_is_exported_and_erased(shop):
    order, other = shop.pay(ring(shop)), ring(shop)
    own = {"order": order["id"]}
    shop.staff("note_order", internal_note="Hard of hearing", **own)
    assert code_of(shop.staff, "erase_order", **own) == "conflict"
    shop.staff("ship_order", **own)
    documents = shop.documents(order)

    data = shop.staff("export_order", **own)
    assert [each["contact"] for each in data["orders"]] == [order["contact"]]
    assert (data["documents"], data["next"]) == (documents, None)
    assert "hearing" not in str(data)
    assert "access_key" not in str(data)

    assert shop.staff("erase_order", **own) == {"erased": 1}
    erased = shop.staff("get_order", **own)
    assert not any(text in str(erased) for text in (PHONE, "Lovelace", "hearing"))
    assert orders(shop, "1234567") == [other["id"]]
    assert shop.staff("erase_order", **own) == {"erased": 0}
    assert shop.staff("get_order", **own) == erased


def test_unknown_orders_and_those_of_accounts_are_not_erased(shop):
    order = shop.buy()["id"]
    shop.staff("cancel_order", order=order)
    assert code_of(shop.staff, "erase_order", order=order) == "conflict"
    for call in ("erase_order", "export_order"):
        for unknown in ("x", f"{order}99"):
            assert code_of(shop.staff, call, order=unknown) == "not_found"


def test_audit_log_has_the_calls_but_not_the_search_text(shop):
    own = {"order": enter(shop, CASH_SALE)["id"]}
    callers(shop, PHONE)
    shop.staff("export_order", **own)
    shop.staff("erase_order", **own)

    assert [(each.what, each.args) for each in shop.acts[-3:]] == [
        ("find_buyers", {"text": "(not shown)", "limit": 50}),
        ("export_order", own),
        ("erase_order", own),
    ]
