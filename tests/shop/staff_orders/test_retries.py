"""A repeated ``create_order`` returns the first outcome, and orders nothing."""

import pytest

from cartnet.base.limits import KEY_SECONDS_MAX
from cartnet.shop.accounts import directory
from cartnet.shop.shards.commands import AdoptShards, SetShardState
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import CASH_SALE, MUG, enter, token

BUYER = {"email": "eve@example.com", "name": "Eve Example"}


def change_map(shop, command):
    shop.wait(shop.groups["lb"].members["lb0"].propose(command))


def home_of(shop, order):
    return shop.groups["lb"].query(lambda t: directory.locate(t, order["user"]))


def test_each_key_orders_once(shop):
    orders = [enter(shop, CASH_SALE, key=f"k{n}") for n in range(8)]

    assert [enter(shop, CASH_SALE, key=f"k{n}") for n in range(8)] == orders
    assert {home_of(shop, order) for order in orders} == {"s1", "s2"}
    assert shop.stock("mug") == 10_000 - 8


@pytest.mark.parametrize(
    "changes",
    [
        {"lines": [{**MUG, "price": 1990}]},
        {"paid": {"by": "card"}},
        {"contact": BUYER},
        {"notify": False},
    ],
)
def test_other_arguments_conflict(shop, changes):
    enter(shop, CASH_SALE, key="k")

    assert code_of(enter, shop, CASH_SALE, key="k", **changes) == "conflict"


def test_callers_share_no_keys(shop):
    rights = ("orders", "payments")
    login = {"username": "kim", "password": "correct horse"}
    shop.ask("create_account", **login)
    shop.staff("put_staff", user="kim", rights=rights)
    account = shop.ask("login", **login)["session"]
    callers = [shop.operator, account, token(shop, "kim", *rights)]

    ids = [enter(shop, CASH_SALE, each, key="k")["id"] for each in callers * 2]

    assert len(set(ids)) == 3
    assert ids[:3] == ids[3:]


def test_refusal_is_repeated(shop):
    shop.staff("change_item", item="mug", price=1000)
    assert code_of(enter, shop, CASH_SALE, key="k") == "price_changed"
    shop.staff("change_item", item="mug", price=1990)

    assert code_of(enter, shop, CASH_SALE, key="k") == "price_changed"


def test_key_expires_after_a_day(shop):
    first = enter(shop, CASH_SALE, key="k")
    shop.skip(KEY_SECONDS_MAX - 60)
    assert enter(shop, CASH_SALE, key="k")["id"] == first["id"]
    shop.skip(60)

    assert enter(shop, CASH_SALE, key="k")["id"] != first["id"]


def test_retry_after_erasure_which_leaves_nothing_of_the_buyer(shop):
    first = enter(shop, CASH_SALE, key="k", contact=BUYER)
    shop.run(2)
    shop.staff("erase_guest", email=BUYER["email"])

    again = enter(shop, CASH_SALE, key="k", contact=BUYER)

    def rows(tables):
        names = "orders", "remembered_keys", "order_events", "payments"
        return [tables.cursor.execute(f"SELECT * FROM {n}").fetchall() for n in names]

    assert (again["id"], again["user"]) == (first["id"], "~")
    assert "example" not in str(shop.groups[home_of(shop, first)].query(rows)).lower()
    assert b"example.com" not in b"".join(shop.groups["it"].entries)


@pytest.mark.parametrize("group", ["lb", "shards", "it"])
def test_lost_result_of_a_step(shop, group):
    for name in shop.shards if group == "shards" else [group]:
        shop.groups[name].answers_lost = 1
    assert code_of(enter, shop, CASH_SALE, key="k") == "timeout"
    shop.run(6)

    order = enter(shop, CASH_SALE, key="k")

    assert [each["id"] for each in shop.staff("find_orders")["orders"]] == [order["id"]]
    assert len(shop.documents(order)) == 1
    assert shop.stock("mug") == 9_999


def test_retry_finds_a_shard_that_takes_no_new_guests(shop):
    change_map(shop, AdoptShards({"s1": "s1:1", "s2": "s2:1"}))
    first = enter(shop, CASH_SALE, key="k")
    change_map(shop, SetShardState(home_of(shop, first), "closed"))

    assert enter(shop, CASH_SALE, key="k") == first
    assert home_of(shop, enter(shop, CASH_SALE)) != home_of(shop, first)


def test_retry_does_not_order_again_if_its_shard_is_lost(shop):
    change_map(shop, AdoptShards({"s1": "s1:1", "s2": "s2:1"}))
    first = enter(shop, CASH_SALE, key="k")
    change_map(shop, SetShardState(home_of(shop, first), "lost"))

    assert code_of(enter, shop, CASH_SALE, key="k") == "conflict"
    assert home_of(shop, enter(shop, CASH_SALE)) != home_of(shop, first)
