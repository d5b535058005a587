"""The list of buyers, over two shards."""

from random import Random

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.buyers import queries
from cartnet.shop.order_index import indexer
from cartnet.shop.orders.calls import FoundOrders
from cartnet.shop.orders.commands import ConfirmPayment
from cartnet.shop.orders.search import slices
from cartnet.shop.overview.sold import is_sale
from cartnet.web.files import order_totals
from tests.shop.books.bookshop import ADDRESS
from tests.shop.order_lists.histories import random_changes
from tests.shop.refusals import refusal


def buy(shop, email, name="Ada Lovelace", session=None):
    session = session or shop.ask("create_guest")["session"]
    address = ADDRESS | {"name": name}
    return shop.order(session, "mug", contact={"email": email}, address=address)


def all_buyers(shop, **args):
    page = shop.staff("find_buyers", **args)
    if page["next"] is None:
        return page["buyers"]
    assert len(page["buyers"]) == args["limit"]
    return page["buyers"] + all_buyers(shop, **args | {"before": page["next"]})


def emails(shop, **args):
    return [buyer["email"] for buyer in all_buyers(shop, **args)]


def test_orders_with_one_address_add_up_across_shards(shop):
    first = shop.pay(buy(shop, "Ada@Example.com", session=shop.ada))
    shop.refund(first, amount=100)
    shop.pay(buy(shop, "ada@example.com", session=shop.bob))
    shop.run(1)
    unpaid = buy(shop, "ADA@example.com", "Ada King")

    assert shop.staff("find_buyers") == {
        "buyers": [
            {
                "email": "ada@example.com",
                "name": "Ada Lovelace",
                "address": ADDRESS,
                "address_label": first["contact"]["address"],
                "orders": 3,
                "spent": [{"currency": "EUR", "decimals": 2, "amount": 2 * 2480 - 100}],
                "last_order_at": unpaid["placed_at"],
            }
        ],
        "next": None,
    }


@pytest.mark.standard
@pytest.mark.parametrize("per_read", [1, 3, 500])
def test_each_buyer_is_listed_once_at_her_last_order(shop, monkeypatch, per_read):
    monkeypatch.setattr(queries, "_ORDERS_PER_READ", per_read)
    monkeypatch.setattr(slices, "SCANNED_ORDERS_MAX", per_read)
    random = Random(per_read)
    for _ in range(40):
        session = random.choice([shop.ada, shop.bob])
        name = random.choice(["Zoë", "Max"])
        buy(shop, f"b{random.randrange(14)}@example.com", name, session)
        shop.clock.advance(random.choice([0, 0, 1]))
    names, matching = {}, []
    for order in shop.staff("find_orders")["orders"]:
        contact = order["contact"]
        names.setdefault(contact["email"], []).append(contact["name"])
        if contact["name"] == "Zoë" and contact["email"] not in matching:
            matching.append(contact["email"])
    expected = [(email, own[0], len(own)) for email, own in names.items()]

    for limit in (1, 4, 100):
        found = all_buyers(shop, limit=limit)
        assert [(b["email"], b["name"], b["orders"]) for b in found] == expected
        assert emails(shop, limit=limit, text="zoe") == matching


@pytest.mark.standard
def test_spent_follows_the_file_of_buyers(shop):
    random, log = Random(4), shop.groups["s1"].members["s1r0"]
    for count in range(45):
        if count == 5:
            shop.change_settings(payment_methods=[{"id": "stripe"}])
        elif count == 40:
            shop.change_settings(payment_methods=[], payment="none")
        order = buy(shop, f"b{count}@example.com", session=shop.ada)
        changes = random_changes(random, order["id"], order["total"])
        for command in changes[: random.randrange(8)]:
            shop.wait(log.propose(command))
    found = shop.wait(shop.clients["s1"].call("find_orders", {}, resend=True))
    expected = {
        email: [share.sales - share.refunded] if is_sale(order) else []
        for order in msgspec.json.decode(found, type=FoundOrders).orders
        for email, share in order_totals._by_buyer(order)
    }

    assert {(), (2480,), (2479,)} <= set(map(tuple, expected.values()))
    assert expected == {
        buyer["email"]: [each["amount"] for each in buyer["spent"]]
        for buyer in all_buyers(shop)
    }


def test_test_payment_is_not_spent(shop):
    order = shop.buy()
    pay = ConfirmPayment(
        None, None, order["id"], order["total"], "pi", "s", "stripe", livemode=False
    )
    assert shop.wait(shop.groups["s1"].members["s1r0"].propose(pay)).payment.test
    assert all_buyers(shop)[0]["spent"] == []


def test_whole_address_finds_only_its_buyer(shop):
    for email in ("ann@example.com", "joann@example.com", "a_n@example.org"):
        buy(shop, email)
        shop.run(1)

    assert emails(shop, text=" Ann@example.com") == ["ann@example.com"]
    assert emails(shop, text="ann@exam") == ["joann@example.com", "ann@example.com"]
    assert emails(shop, text="a_n") == ["a_n@example.org"]
    assert emails(shop, text="nobody@example.com") == emails(shop, text="%") == []


def test_umlauts_are_found_in_either_spelling(shop):
    for number, name in enumerate(["Jörg Müller", "Eva Mueller", "Jorge Muller"]):
        buy(shop, f"{number}@example.com", name)
        shop.run(1)

    def names(text):
        return [buyer["name"] for buyer in all_buyers(shop, text=text)]

    assert names("mueller") == ["Eva Mueller", "Jörg Müller"]
    assert names("Müller") == ["Jorge Muller", "Eva Mueller", "Jörg Müller"]
    assert names("muller") == ["Jorge Muller", "Jörg Müller"]
    assert names("joerg") == names("Joerg Mueller") == ["Jörg Müller"]


def test_longest_address_is_found(shop):
    email = f"{'a' * 64}@{('b' * 61 + '.') * 3}com"
    buy(shop, email)
    assert emails(shop, text=email) == [email]


def test_correction_and_erasure_show_at_once(shop):
    order = buy(shop, "typo@example.com")
    assert emails(shop) == ["typo@example.com"]
    shop.staff("correct_order", order=order["id"], contact={"email": "a@example.com"})
    assert emails(shop) == ["a@example.com"]
    shop.staff("cancel_order", order=order["id"])
    shop.staff("erase_guest", email="a@example.com")
    assert emails(shop) == emails(shop, text="a@example.com") == []


def test_list_says_that_older_orders_are_not_indexed_yet(shop, monkeypatch):
    monkeypatch.setattr(indexer, "BATCH_ORDERS_MAX", 1)
    for count in range(6):
        buy(shop, f"b{count}@example.com", session=shop.ada)

    first, second = shop.staff("find_buyers"), shop.staff("find_buyers")
    assert (first["incomplete"], first["buyers"]) == (True, second["buyers"][:4])
    assert ("incomplete" in second, len(second["buyers"])) == (False, 6)


def test_slow_search_returns_a_short_page(shop, monkeypatch):
    for name in ("Zoe", "Max", "Max", "Max"):
        buy(shop, f"{name}@example.com", name, shop.ada)
    shop.staff("find_buyers")
    monkeypatch.setattr(slices, "SCANNED_ORDERS_MAX", 2)
    may_mention = queries.may_mention

    def slowly(text):
        shop.clock.advance(0.8)
        return may_mention(text)

    monkeypatch.setattr(queries, "may_mention", slowly)
    page = shop.staff("find_buyers", text="zoe")
    assert page["buyers"] == []
    rest = shop.staff("find_buyers", text="zoe", before=page["next"])
    assert [buyer["name"] for buyer in rest["buyers"]] == ["Zoe"]


def test_both_rights_are_needed(shop):
    def token(*rights):
        return shop.staff("create_token", name="-".join(rights), rights=rights)["token"]

    for session in (shop.ada, token("orders"), token("customers")):
        assert refusal(shop.ask, "find_buyers", session)[0] == "forbidden"
    assert shop.ask("find_buyers", token("orders", "customers"))["buyers"] == []


def test_bad_cursors_are_refused(shop):
    assert refusal(shop.staff, "find_buyers", before="x")[0] == "not_found"
    odd = f"{'9' * 15}-{'x' * 128}-{'9' * 15}"
    assert shop.staff("find_buyers", before=odd) == {"buyers": [], "next": None}


def test_silent_shard_fails_the_list(shop):
    shop.groups["s2"].elect(None)
    with pytest.raises(ApiError):
        shop.staff("find_buyers")
