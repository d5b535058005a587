"""A customer reads the verified withdrawals of her own order."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.shop.withdrawals.calls import WITHDRAWALS_PER_PAGE_MAX
from tests.shop.withdrawals.conftest import ADA


def list_by_link(shop, order):
    link = {"order": order["id"], "access_key": order["access_key"]}
    return shop.ask("list_order_withdrawals", **link)


def test_only_her_verified_statements_are_listed_without_staffs_parts(shop):
    order, other = shop.buy(), shop.buy("s2")
    own = shop.withdraw(order=order["id"], text="Too small.")
    shop.withdraw(order=order["id"], email="eve@example.org")
    shop.withdraw(order=other["id"])
    shop.work()
    shop.resolve(own, internal_note="A difficult customer")

    (listed,) = list_by_link(shop, order)["withdrawals"]

    assert (listed["id"], listed["text"]) == (own["id"], "Too small.")
    assert set(listed) == {
        *("id", "order", "name", "email", "contract", "text"),
        *("received_at", "acknowledged_at", "resolved_at"),
    }


def test_the_call_needs_the_key_or_the_customers_session(shop):
    ann, eve = shop.log_in("s1", "ann"), shop.log_in("s1", "eve")
    order = shop.order(ann, contact={"email": ADA})["id"]
    assert shop.ask("list_order_withdrawals", ann, order=order) == {"withdrawals": []}

    for session, args, code in [
        (None, {}, "unauthenticated"),
        (eve, {}, "not_found"),
        (None, {"access_key": "x" * 24}, "not_found"),
    ]:
        with pytest.raises(ApiError) as caught:
            shop.ask("list_order_withdrawals", session, order=order, **args)
        assert caught.value.code == code


def test_a_statement_on_two_shards_is_listed_once(shop):
    order = shop.buy()
    args = {"name": "Ada", "email": ADA, "contract": "a mug", "order": order["id"]}
    stored = {**args, "withdrawal": "0" * 16, "mailbox": "ada"}
    for shard in shop.shards.values():
        shop.wait(shard.call("store_withdrawal", stored, resend=True))
    shop.work()

    assert len(list_by_link(shop, order)["withdrawals"]) == 1


def test_a_silent_shard_is_named(shop, monkeypatch):
    order = shop.buy("s1")
    store = shop.groups["s2"].members["s2r0"]
    monkeypatch.setattr(store, "read", lambda *_, **__: Deferred())

    assert list_by_link(shop, order)["missing_shards"] == ["s2"]


@pytest.mark.full
def test_strangers_statements_do_not_hide_hers(shop):
    order = shop.buy()
    own = shop.withdraw(order=order["id"])
    shop.work()
    for number in range(WITHDRAWALS_PER_PAGE_MAX):
        shop.call_from(f"192.0.2.{number}")
        shop.withdraw(order=order["id"], email=f"eve{number}@example.org")
    shop.run(10)
    assert own["id"] not in [each["id"] for each in shop.listed(order=order["id"])]

    (listed,) = list_by_link(shop, order)["withdrawals"]

    assert listed["id"] == own["id"]
