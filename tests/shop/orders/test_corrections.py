"""Billing details, corrections, staff notes and further parcels."""

import json

import pytest
from msgspec.structs import replace

from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.orders.corrections import STAFF_NOTES_MAX
from cartnet.shop.orders.handlers import OrderHandlers
from cartnet.shop.orders.tables import OrderEventRow
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.refusals import refusal

pytestmark = pytest.mark.standard

MOVED = {**ADDRESS, "line1": "Nebenweg 22", "postcode": "10117"}
OFFICE = {
    "name": "Accounts",
    "company": "Moteurs SA",
    "line1": "1 rue Neuve",
    "city": "Paris",
    "postcode": "75001",
    "country": "FR",
}
BROOKLYN = {**ADDRESS, "country": "US", "region": "NY", "postcode": "11201"}


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def correct(shop, order, **args):
    return shop.staff("correct_order", order=order["id"], **args)


def ship(shop, order, tracking, **args):
    args = {"delivery": "shipped", "tracking": tracking, **args}
    return shop.staff("mark_order", order=order["id"], **args)


def found(shop, text):
    return [each["id"] for each in shop.staff("find_orders", text=text)["orders"]]


def test_billing_details_reach_the_invoice_but_not_the_tax(shop):
    plain = shop.buy()
    order = shop.pay(shop.buy(billing_address=OFFICE, vat_id="fr 40 303265045"))

    assert (order["billing_address"], order["vat_id"]) == (OFFICE, "FR40303265045")
    assert (order["total"], order["taxes"]) == (plain["total"], plain["taxes"])
    (invoice,) = shop.documents(order)
    assert invoice["country"] == "DE"
    assert invoice["buyer"] == {
        "name": "Accounts",
        "email": "ada@example.com",
        "address": "Moteurs SA\n1 rue Neuve\n75001 Paris\nFRANCE",
        "postal_address": OFFICE,
        "vat_id": "FR40303265045",
        "delivery_address": ADDRESS,
    }
    assert found(shop, "moteurs") == found(shop, "FR40303265045") == [order["id"]]


def test_checkout_names_the_billing_field_that_is_wrong(shop):
    for field, args in [
        ("billing_address.postcode", {"billing_address": {**OFFICE, "postcode": "1"}}),
        ("billing_address.line1", {"billing_address": {**OFFICE, "line1": " "}}),
        ("billing_address.country", {"billing_address": {**OFFICE, "country": "ZZ"}}),
        ("vat_id", {"vat_id": "123456789"}),
        ("vat_id", {"vat_id": "ZZ123456789"}),
        ("vat_id", {"vat_id": "none"}),
    ]:
        assert refusal(shop.buy, **args) == ("bad_request", field)
    assert shop.buy(vat_id="EL123456789")["vat_id"] == "EL123456789"


def test_correction_changes_only_what_it_names(shop):
    before = shop.buy(billing_address=OFFICE, vat_id="FR40303265045")

    correct(shop, before, address=MOVED, contact={"phone": "030 1"})
    order = correct(shop, before, contact={"name": "Ada King"})

    assert order["address"] == {**MOVED, "name": "Ada King"}
    assert order["contact"] == {
        "name": "Ada King",
        "email": "ada@example.com",
        "address": "Nebenweg 22\n10117 Berlin\nGERMANY",
        "phone": "030 1",
    }
    assert (order["billing_address"], order["total"]) == (OFFICE, before["total"])
    assert (found(shop, "nebenweg"), found(shop, "hauptstr")) == ([order["id"]], [])
    link = {"order": order["id"], "access_key": before["access_key"]}
    assert shop.ask("view_order", **link)["address"] == order["address"]
    assert correct(shop, order, contact=order["contact"]) == order

    order = correct(shop, order, remove=["phone", "billing_address", "vat_id"])
    assert not {"phone", "billing_address", "billing_label", "vat_id"} & {
        *order,
        *order["contact"],
    }


def test_correction_cannot_move_an_order_to_another_tax(shop):
    order = shop.buy(address=BROOKLYN)
    jersey = {**BROOKLYN, "region": "NJ", "postcode": "07302"}

    for expected, args in [
        (("conflict", "address.country"), {"address": ADDRESS}),
        (("conflict", "address.region"), {"address": jersey}),
        (("bad_request", "contact.address"), {"contact": {"address": "Paris"}}),
        (("bad_request", "remove.0"), {"remove": ["postal_address"]}),
        (("bad_request", None), {"contact": {"email": "a..b@example.com"}}),
    ]:
        assert refusal(correct, shop, order, **args) == expected
    assert (
        correct(shop, order, address={**BROOKLYN, "region": "new york"})["changes"]
        == []
    )


def test_new_email_address_ends_the_old_link(shop):
    order = shop.pay(shop.buy())
    own = {"order": order["id"]}
    old_key = shop.ask("get_order", shop.ada, **own)["access_key"]
    (invoice,) = shop.documents(order)

    corrected = correct(shop, order, contact={"email": "ada@example.org"})

    assert "access_key" not in corrected
    new_key = shop.ask("get_order", shop.ada, **own)["access_key"]
    for call, args in [
        ("view_order", {}),
        ("get_document", {"document": invoice["id"]}),
    ]:
        assert (
            refusal(shop.ask, call, access_key=old_key, **own, **args)[0] == "not_found"
        )
        assert shop.ask(call, access_key=new_key, **own, **args)


def test_invoice_changes_only_by_being_replaced(shop):
    order = shop.pay(shop.buy())
    (invoice,) = shop.documents(order)

    correct(shop, order, billing_address=OFFICE)
    assert shop.documents(order) == [invoice]
    shop.staff("issue_invoice", order=order["id"], replace=True)

    assert [each["buyer"]["postal_address"] for each in shop.documents(order)] == [
        ADDRESS,
        ADDRESS,
        OFFICE,
    ]


def test_retry_does_not_undo_a_later_correction(shop):
    order = shop.buy()
    first = {"contact": {"email": "first@example.org"}, "key": "k"}
    correct(shop, order, **first)
    latest = correct(shop, order, contact={"email": "second@example.org"})

    assert correct(shop, order, **first) == latest
    assert refusal(correct, shop, order, address=MOVED, key="k")[0] == "conflict"


def test_correction_that_is_overtaken_keeps_the_other(shop, monkeypatch):
    order, build = shop.buy(), OrderHandlers._build_correction

    async def build_and_be_overtaken(handlers, context):
        monkeypatch.undo()
        command = await build(handlers, context)
        args = replace(context.args, contact=None, vat_id="DE123456789")
        other = await build(handlers, replace(context, args=args))
        await handlers._dispatcher.propose(replace(other, key=None), context.deadline)
        return command

    monkeypatch.setattr(OrderHandlers, "_build_correction", build_and_be_overtaken)
    order = correct(shop, order, contact={"phone": "030 1"})

    assert (order["contact"]["phone"], order["vat_id"]) == ("030 1", "DE123456789")


def test_deleted_account_leaves_nothing_of_corrections_and_notes(shop):
    order = shop.buy(billing_address=OFFICE)
    correct(shop, order, address=MOVED, contact={"email": "ada@example.org"})
    shop.staff("note_order", order=order["id"], internal_note="Lovelace rang")
    shop.staff("cancel_order", order=order["id"])

    shop.ask("delete_account", shop.ada, password="correct horse")
    shop.run(1)

    left = json.dumps(shop.staff("list_order_events")) + str(
        shop.groups["s1"].query(
            lambda tables: [
                tables.select(kind, "TRUE")
                for kind in (OrderEventRow, IdempotencyKeyRow)
            ]
        )
    )
    for private in ("Lovelace", "Hauptstr", "Nebenweg", "Moteurs", "@example"):
        assert private not in left
    assert refusal(correct, shop, order, address=MOVED)[0] == "conflict"


def test_customer_cannot_tell_whether_an_order_has_notes(shop):
    shop.ask("add_to_cart", shop.ada, item="mug", quantity=1)
    checkout = {"address": ADDRESS, "key": "once"}
    order = shop.ask("checkout", shop.ada, **checkout)
    own = {"order": order["id"]}

    def seen_by_customer():
        return [
            shop.ask("checkout", shop.ada, **checkout),
            shop.ask("get_order", shop.ada, **own),
            shop.ask("list_orders", shop.ada),
            shop.ask("view_order", access_key=order["access_key"], **own),
        ]

    for step in (
        lambda: None,
        lambda: shop.documents(shop.pay(order)),
        lambda: shop.documents(shop.staff("cancel_order", **own)),
    ):
        step()
        before = seen_by_customer()
        noted = shop.staff("note_order", internal_note="Fraud?", **own)
        assert noted["changes"][-1]["internal_note"] == "Fraud?"
        assert seen_by_customer() == before
    assert shop.ask("cancel_order", shop.ada, **own) == before[1]
    for call, args in [("note_order", {"internal_note": "x"}), ("correct_order", {})]:
        assert refusal(shop.ask, call, shop.ada, **own, **args)[0] == "forbidden"


def test_notes_cannot_use_up_an_orders_changes(shop):
    order = shop.pay(shop.buy())
    note = {"order": order["id"], "internal_note": "Rang again"}
    for _ in range(STAFF_NOTES_MAX):
        shop.staff("note_order", **note)

    assert refusal(shop.staff, "note_order", **note)[0] == "too_large"
    assert ship(shop, order, "A1")["delivery"] == "shipped"


def test_each_parcel_keeps_its_tracking_number(shop):
    order = shop.pay(shop.buy())

    def numbers(order):
        listed = order.get("tracking_numbers", [order.get("tracking")])
        assert listed[-1] == order.get("tracking")
        return listed

    steps = [
        ("A1", True, ["A1"]),
        ("B2", True, ["A1", "B2"]),
        ("typo", True, ["A1", "B2", "typo"]),
        ("C3", False, ["A1", "B2", "C3"]),
        ("", False, ["A1", "B2"]),
        ("D4", True, ["A1", "B2", "D4"]),
    ]
    for tracking, is_another, expected in steps:
        shipped = ship(shop, order, tracking, another_parcel=is_another)
        assert numbers(shipped) == expected

    assert ship(shop, order, "A1", another_parcel=True) == shipped
    assert found(shop, "a1") == found(shop, "B2") == [order["id"]]
    shop.run(1)
    events = shop.staff("list_order_events")["events"][2:]
    assert [numbers(each["order"]) for each in events] == [step[2] for step in steps]
    assert refusal(ship, shop, order, "", another_parcel=True)[0] == "bad_request"


def test_orders_are_found_by_their_whole_sku(shop):
    mug, both = shop.buy(units={"mug": 1}), shop.buy(shop.bob)

    assert sorted(found(shop, "MUG")) == sorted([mug["id"], both["id"]])
    assert (found(shop, "book"), found(shop, "boo")) == ([both["id"]], [])


NEW_CALLS = [
    ("note_order", {"internal_note": "x"}),
    ("correct_order", {"vat_id": "DE123456789"}),
    ("mark_order", {"delivery": "shipped", "tracking": "A", "another_parcel": True}),
]
