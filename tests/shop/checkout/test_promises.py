"""A checkout keeps to the delivery details of its quote, also during an upgrade."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.checkout.closing import TRIAL_SECONDS
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.checkout.delivery_cases import (
    CHANGED,
    Promises,
    check_out,
    offer,
    quote,
    refusal,
)


class TestPromises(Promises):
    @pytest.fixture
    def shop(self):
        shop = Bookshop()
        yield shop
        shop.stop()

    def test_each_order_of_a_batch_is_checked_by_itself(self, shop):
        digests = None, "outdated", quote(shop)["delivery_digest"], "outdated"
        requests = []
        for number, digest in enumerate(digests):
            session = shop.log_in("s1", f"user{number}")
            shop.ask("add_to_cart", session, item="mug", quantity=1)
            args = {"address": ADDRESS, "expected_delivery": digest}
            encoded = msgspec.Raw(msgspec.json.encode(args))
            requests.append(Request(1, "checkout", encoded, session))

        calls = [shop.router.call(each, shop.caller) for each in requests]
        for call in calls:
            call.addCallbacks(lambda _: None, lambda failure: failure.value.code)

        assert [*map(shop.wait, calls)] == [None, "conflict", None, "conflict"]
        assert b"take_batch" in b"".join(shop.groups["it"].entries)

    def test_a_new_leader_checks_the_digest_of_a_pending_order(self, shop):
        offer(shop)
        seen = quote(shop)["delivery_digest"]
        shop.groups["it"].holds = True
        self.begin_checkout(shop, seen)

        self.replace_leader_during(shop, lambda: offer(shop, max_days=9))

        assert refusal(shop, None, key="once") == CHANGED
        assert shop.stock("mug") == 10_000

    def test_a_new_leader_keeps_stock_that_was_allocated_before_a_change(self, shop):
        offer(shop)
        seen = quote(shop)["delivery_digest"]
        shop.groups["it"].holds = True
        self.begin_checkout(shop, seen)
        shop.groups["s1"].holds = True
        shop.groups["it"].commit()

        self.replace_leader_during(shop, lambda: offer(shop, max_days=9))

        order = check_out(shop, seen, key="once")
        assert order["shipping_method"]["max_days"] == 4
        assert len(shop.ask("list_orders", shop.ada)["orders"]) == 1
        assert shop.stock("mug") == 9_999

    @staticmethod
    def begin_checkout(shop, digest):
        args = msgspec.json.encode({"address": ADDRESS, "expected_delivery": digest})
        request = Request(1, "checkout", msgspec.Raw(args), shop.ada, "once")
        call = shop.router.call(request, shop.caller)
        call.addErrback(lambda failure: failure.trap(ApiError))
        shop.run(0.2)

    @staticmethod
    def replace_leader_during(shop, change):
        """Lose the shard's leader and all uncommitted entries, and elect it again."""
        shard, inventory = shop.groups["s1"], shop.groups["it"]
        shard.elect(None)
        for group in shard, inventory:
            group.lose()
            group.holds = False
        change()
        shard.elect("s1r0")
        shop.run(3)

    def test_a_trial_link_expires(self, shop):
        trial = shop.staff("create_trial_link")["trial"]
        shop.skip(TRIAL_SECONDS)
        assert shop.ask("check_trial_link", trial=trial) == {"seconds_left": 0}
