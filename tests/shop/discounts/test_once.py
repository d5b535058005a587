"""Discount codes that work once for each email address."""

from collections import Counter

import msgspec
import pytest
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.replication.rpc.requests import Request
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.discounts import once
from cartnet.shop.discounts.commands import ForgetCodeUses, PutDiscount, RemoveDiscount
from cartnet.shop.discounts.tables import CodeUseRow, DiscountRow
from tests.shop.market import Market
from tests.shop.sales import Sales

ADA = "ada@example.org"


class Shop(Market):
    def __init__(self, **options):
        super().__init__(**options)
        self.session = self.log_in("s1", "ada")

    def put(self, code="hi", **terms):
        terms = terms if "free_shipping" in terms else {"percent": "10", **terms}
        return self.ask("put_discount", self.operator, code=code, **terms)

    def buy(self, email=ADA, code="hi", **args):
        """Return the order, or the reason for refusing it."""
        contact = {"email": email} if email else {}
        try:
            return self.order(self.session, contact=contact, discount_code=code, **args)
        except ApiError as error:
            return error.details.get("reason", error.code)

    def rows(self, kind=CodeUseRow):
        return self.groups["it"].query(lambda tables: tables.select(kind, "TRUE"))


@pytest.fixture
def shop():
    shop = Shop()
    shop.put(once_per_customer=True)
    yield shop
    shop.stop()


@pytest.mark.parametrize("again", ["zoé@example.org", "ZOE\u0301@Example.ORG"])
def test_address_gets_the_code_once(shop, again):
    assert shop.buy("zoé@example.org")["discount"] == 10

    assert shop.buy(again) == "code_already_used"

    assert shop.stock() == 99
    assert shop.buy()["discount_code"] == "HI"


def test_code_needs_an_address(shop):
    assert shop.buy(None) == "code_needs_email"


def test_only_a_checkout_that_would_succeed_reveals_a_use(shop):
    shop.buy()

    assert shop.buy(expected_total=1) == "price_changed"
    assert shop.ask("quote", shop.session, discount_code="hi")["discount"] == 10


def test_each_code_has_its_own_digests(shop):
    shop.put("other", once_per_customer=True)

    assert shop.buy()["discount"] == shop.buy(code="other")["discount"] == 10
    assert len({row.digest for row in shop.rows()}) == 2


def test_twenty_checkouts_race_on_two_shards(shop):
    sessions = [shop.log_in(f"s{1 + n % 2}", f"user{n}") for n in range(20)]
    for session in sessions:
        shop.ask("add_to_cart", session, item="A", quantity=1)
    entries, outcomes = shop.groups["it"].entries, []
    before = len(entries)
    args = msgspec.json.encode({"contact": {"email": ADA}, "discount_code": "hi"})

    for session in sessions:
        request = Request(1, "checkout", msgspec.Raw(args), session, None)
        shop.router.call(request, shop.caller).addCallbacks(
            lambda _: "placed", lambda failure: failure.value.details["reason"]
        ).addCallback(outcomes.append)
    shop.run(1)

    assert Counter(outcomes) == {"placed": 1, "code_already_used": 19}
    assert shop.stock() == 99
    # The first entry decides several of them, and none has the address.
    assert b"take_batch" in entries[before]
    assert b"example.org" not in b"".join(entries)


def test_cancellation_gives_the_use_back(shop):
    order, _ = shop.buy(), shop.buy("bob@example.org")

    shop.ask("cancel_order", shop.operator, order=order["id"])

    assert shop.buy()["discount"] == 10
    assert shop.buy("bob@example.org") == "code_already_used"


def test_refunds_give_the_use_back_with_the_last_unit(shop):
    shop.ask("add_to_cart", shop.session, item="A", quantity=1)
    order, line = shop.buy(), {"item": "A", "quantity": 1}

    for key, left in (("a", 1), ("b", 0)):
        args = {"order": order["id"], "lines": [line], "restock": True}
        shop.ask("refund_order", shop.operator, key=key, **args)
        assert len(shop.rows()) == left


def test_code_that_the_order_does_not_use_is_not_limited(shop):
    shop.put("ship", free_shipping=True, once_per_customer=True)

    for email in (ADA, ADA, None):
        assert shop.buy(email, "ship")["status"] == "placed"
    assert shop.rows() == []


def test_limit_is_kept_if_omitted_and_remembers_uses_while_off(shop):
    shop.buy()
    assert shop.put(percent="20")["once_per_customer"] is True
    assert "once_per_customer" not in shop.put(once_per_customer=False)
    assert shop.buy()["discount"] == shop.buy("bob@example.org")["discount"] == 10

    shop.put(once_per_customer=True)

    assert shop.buy("bob@example.org")["discount"] == 10
    assert shop.buy() == "code_already_used"


def test_retry_of_put_discount_ignores_its_new_salt(shop):
    first = shop.put("new", once_per_customer=True, key="k")

    assert shop.put("new", once_per_customer=True, key="k") == first
    with pytest.raises(ApiError, match="key was used before"):
        shop.put("new", once_per_customer=False, key="k")


def test_removal_deletes_the_salt_and_all_digests(shop, monkeypatch):
    monkeypatch.setattr(once, "_FORGOTTEN_AT_ONCE_MAX", 2)
    shop.put("other", once_per_customer=True)
    shop.buy(code="other")
    old = [shop.buy(f"{name}@example.org") for name in ("ada", "b", "c", "d", "e")]

    shop.ask("remove_discount", shop.operator, code="hi")

    assert [row.code for row in shop.rows()] == ["OTHER"]
    assert [row.code for row in shop.rows(DiscountRow) if row.salt] == ["OTHER"]
    assert "once_per_customer" not in shop.put()
    shop.put(once_per_customer=True)
    assert shop.buy()["discount"] == 10
    shop.ask("cancel_order", shop.operator, order=old[0]["id"])
    assert shop.buy() == "code_already_used"


def test_digest_with_another_salt_decides_nothing():
    sales = Sales()
    begun, log = sales.begin({"mug": 1}, discount_code="HI"), sales.inventory
    take = messages.allocate_command("feed", begun, 0, Terms())

    def create(salt):
        log.do(RemoveDiscount(None, None, "HI"))
        log.do(PutDiscount(None, None, "HI", "10", once_per_customer=True, salt=salt))
        return log.read(lambda tables: allocation.with_lookups(tables, take, None, ADA))

    first, second = create("first"), create("second")
    assert log.do(take) == log.do(first) == allocation.CODE_CHANGED
    decision = log.do(second)
    assert (log.do(second), sales.used("HI")) == (decision, 1)

    log.do(ForgetCodeUses("HI"))  # It is late, and the code has a salt again.
    assert log.do(replace(second, index=99)).reason == "code_already_used"
