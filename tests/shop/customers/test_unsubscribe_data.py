"""Downloads and erasure cover the record that an address has unsubscribed."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.unsubscribes import handlers
from cartnet.shop.unsubscribes.commands import RecordUnsubscribe
from tests.shop.consent.consent_shop import WORDING, ConsentShop
from tests.shop.refusals import refusal

pytestmark = pytest.mark.standard

ADA = "ada@example.com"


@pytest.fixture
def shop():
    shop = ConsentShop()
    yield shop
    shop.stop()


def list_unsubscribed(shop):
    return [each["email"] for each in shop.staff("list_unsubscribes")["unsubscribes"]]


def record_without_sweep(shop):
    shop.wait(shop.groups["it"].members["it0"].propose(RecordUnsubscribe(ADA)))


def test_staffs_downloads_have_the_record(shop):
    order = shop.place("Ada@Example.com")
    shop.staff("unsubscribe_customer", email=ADA)

    of_guest = shop.staff("export_guest", email="ADA@example.com")
    of_order = shop.staff("export_order", order=order["id"])

    [record] = shop.staff("list_unsubscribes")["unsubscribes"]
    assert of_guest["unsubscribe"] == of_order["unsubscribe"] == record
    assert not shop.staff("export_guest", email="bob@example.com").get("unsubscribe")


def test_customer_reads_the_record_only_through_her_own_earlier_order(shop):
    earlier = shop.place(session=shop.ada)
    shop.staff("unsubscribe_customer", email=ADA)
    strangers = shop.place(session=shop.bob)

    def read(session, order):
        return shop.ask("get_order_unsubscribe", session, order=order["id"])

    assert read(shop.ada, earlier)["unsubscribe"]["email"] == ADA
    assert read(shop.bob, strangers) == {"unsubscribe": None}
    assert refusal(read, shop.bob, earlier)[0] == "not_found"
    assert refusal(read, None, earlier)[0] == "unauthenticated"


def test_erasure_removes_only_the_guests_record(shop):
    shop.sell()
    for email in (ADA, "bob@example.com"):
        shop.staff("unsubscribe_customer", email=email)

    assert shop.staff("erase_guest", email="Ada@example.com") == {"erased": 1}

    assert list_unsubscribed(shop) == ["bob@example.com"]


def test_erasure_revives_no_consent_on_a_shard_that_was_not_swept(shop):
    earlier = [shop.place(session=each) for each in (shop.ada, shop.bob)]
    record_without_sweep(shop)
    later = shop.place(session=shop.ada)
    assert shop.consent_of(earlier[0]) == WORDING

    shop.staff("erase_guest", email=ADA)

    assert list_unsubscribed(shop) == []
    assert [shop.consent_of(each) for each in earlier] == [None, None]
    assert shop.consent_of(later) == WORDING


def test_erasure_changes_nothing_while_a_sweep_fails(shop, monkeypatch):
    async def fail(*_):
        raise ApiError("unavailable", "The shard has lost its leader.")

    shop.sell()
    record_without_sweep(shop)
    monkeypatch.setattr(handlers, "find_buyer_orders", fail)

    assert refusal(shop.staff, "erase_guest", email=ADA)[0] == "unavailable"

    assert list_unsubscribed(shop) == [ADA]
    assert len(shop.staff("export_guest", email=ADA)["orders"]) == 1


def test_refused_erasure_keeps_the_record(shop):
    shop.place()
    shop.staff("unsubscribe_customer", email=ADA)

    assert refusal(shop.staff, "erase_guest", email=ADA)[0] == "conflict"

    assert list_unsubscribed(shop) == [ADA]
