"""The orders that decide a buyer's name, phone number and addresses."""

from random import Random

import msgspec
import pytest

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.buyers import details, queries
from cartnet.shop.orders.contacts import StoredContact
from cartnet.shop.orders.search.criteria import OrderPosition
from tests import cases
from tests.shop.books.bookshop import ADDRESS
from tests.shop.staff_orders.entries import CASH_SALE, enter

EMAIL = "ada@example.com"
AUNT = ADDRESS | {"name": "Aunt May", "line1": "Seeweg 2"}
STRANGER = ADDRESS | {"name": "Mallory", "line1": "Hinterhof 9"}


def buy(shop, session, address, phone=None, email=EMAIL, **more):
    contact = {"email": email, "phone": phone}
    order = shop.order(session, "mug", contact=contact, address=address, **more)
    shop.clock.advance(1)
    return order


def found(shop, text=EMAIL):
    [buyer] = shop.staff("find_buyers", text=text)["buyers"]
    return buyer["name"], buyer.get("phone"), buyer.get("address")


@pytest.mark.parametrize("limit", ["_ORDERS_PER_READ", "_CONTACT_BYTES_PER_READ", None])
def test_gift_stall_and_stranger_leave_her_details(shop, monkeypatch, limit):
    if limit:
        monkeypatch.setattr(queries, limit, 1)
    shop.pay(buy(shop, shop.ada, ADDRESS, "030 1234567"))
    shop.pay(buy(shop, shop.bob, AUNT, billing_address=ADDRESS))
    shop.staff("cancel_order", order=buy(shop, shop.ada, STRANGER, "666")["id"])
    buy(shop, shop.bob, STRANGER, "666")
    enter(shop, CASH_SALE, contact={"email": EMAIL})

    for text in (None, EMAIL, "lovelace", "+49 30 123-45-67"):
        assert found(shop, text) == ("Ada Lovelace", "030 1234567", ADDRESS)
    [buyer] = shop.staff("find_buyers", text=EMAIL)["buyers"]
    assert (buyer["orders"], buyer["other_addresses"]) == (5, [AUNT])


def test_shipped_beats_unpaid_which_beats_cancelled(shop):
    shop.change_settings(payment_methods=[{"id": "on_delivery"}])
    own, other = buy(shop, shop.ada, ADDRESS), buy(shop, shop.bob, STRANGER)
    shop.staff("cancel_order", order=other["id"])
    assert found(shop)[2] == ADDRESS
    buy(shop, shop.bob, AUNT)
    assert found(shop)[2] == AUNT
    shop.staff("ship_order", order=own["id"])
    assert found(shop)[2] == ADDRESS


def test_returned_order_beats_a_strangers_unpaid_one(shop):
    own = shop.pay(buy(shop, shop.ada, ADDRESS))["id"]
    shop.staff("ship_order", order=own)
    shop.staff("cancel_order", order=own, returned=True)
    buy(shop, shop.bob, STRANGER)
    assert found(shop)[2] == ADDRESS


def test_stall_sale_keeps_the_name_of_an_unpaid_order(shop):
    buy(shop, shop.ada, ADDRESS)
    enter(shop, CASH_SALE, contact={"email": EMAIL})
    assert found(shop) == ("Ada Lovelace", None, None)


def test_vat_id_stays_with_its_address(shop):
    buy(shop, shop.ada, AUNT, vat_id="DE123456789")
    assert shop.staff("find_buyers")["buyers"][0]["vat_id"] == "DE123456789"
    buy(shop, shop.ada, ADDRESS)
    assert "vat_id" not in shop.staff("find_buyers")["buyers"][0]


def test_details_do_not_depend_on_how_orders_are_spread():
    random = Random(1)
    places = [PostalAddress(name=f"n{n}", line1=f"{n}", country="DE") for n in range(9)]

    def source(index):
        postal, billing = random.choices([*places, *[None] * 9], k=2)
        name, phone, vat_id, text = random.choices([None, None, None, "a", "b"], k=4)
        contact = StoredContact(
            name=name,
            phone=phone,
            vat_id=vat_id,
            address=postal.line1 if postal else text,
            postal_address=postal,
            billing_address=billing,
            billing_label=billing and billing.line1,
        )
        position = OrderPosition(index, "s", index)
        trust = random.choice([0, 1, 2, 2, 2])
        return details.Source(trust, position, details.of_contact(contact))

    for _ in range(cases(1000)):
        sources = [source(index) for index in range(random.randrange(30))]
        random.shuffle(sources)
        kept = details.most_trusted(sources[::2]) + details.most_trusted(sources[1::2])
        assert details.combine(kept) == details.combine(sources)


@pytest.mark.standard
def test_longest_details_fit_in_the_responses(shop):
    long = "\N{GRINNING FACE}" * 100
    address = ADDRESS | dict.fromkeys(["name", "company", "line1", "line2"], long)
    emails = [f"b{count}@example.com" for count in range(100)]
    for email in emails:
        for city in ("A", "B"):
            billing = address | {"city": city}
            buy(shop, shop.ada, address, long * 2, email, billing_address=billing)

    page = shop.staff("find_buyers", limit=100)
    assert [buyer["orders"] for buyer in page["buyers"]] == [2] * 100
    assert len(msgspec.json.encode(page)) < LINE_BYTES_MAX
    part = shop.clients["s1"].call("list_buyer_orders", {"emails": emails}, resend=True)
    assert len(shop.wait(part)) < LINE_BYTES_MAX
