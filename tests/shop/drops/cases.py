"""Tests, for both engines, of items that can be ordered only from a set time."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue.commands import ContinueImport
from cartnet.shop.sales import item_sales
from cartnet.shop.sales.job import SalesJob
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.staff_orders.entries import MUG, enter

VASE = {"item": "vase", "quantity": 1}
WAIT_SECONDS = 10


class Watcher:
    writable = True

    def __init__(self, shop, *ids):
        self.events = []
        shop.ask("watch_items", ids=ids).subscribe(self)

    def send(self, data):
        self.events.append(msgspec.json.decode(data))

    def latest(self, item):
        versions = [each for event in self.events for each in event["items"]]
        return [each for each in versions if each["id"] == item][-1]


class Pottery(Bookshop):
    """Also sells five vases at the mug's price, from the time ``opening``."""

    def __init__(self):
        super().__init__()
        self.store = self.job_context().store
        self.opening = self.store.now() + WAIT_SECONDS
        self.put("vase", available_from=self.opening)
        self.sales_job = SalesJob(self.job_context(self.logged))
        self.sales_job.on_elected()

    def replace_sales_job(self):
        self.sales_job.on_step_down()
        self.sales_job = SalesJob(self.job_context(self.logged))
        self.sales_job.on_elected()

    def put(self, item, **fields):
        self.staff("put_item", item=item, name=item, price=1990, stock=5, **fields)

    def run_until(self, time):
        while self.store.now() < time:
            self.run(0.05)

    def waits_until(self, item="vase"):
        return self.ask("get_item", item=item).get("available_from")

    def refusal(self, units=None, **args):
        """Check out, expect a refusal, and return its code and details."""
        with pytest.raises(ApiError) as raised:
            self.buy(units=units or {"vase": 1}, **args)
        return raised.value.code, raised.value.details

    def too_early(self, time=None):
        details = {"item": "vase", "available_from": time or self.opening}
        return "conflict", {"reason": "not_yet_available", **details}

    def stop(self):
        self.sales_job.on_step_down()
        super().stop()


@pytest.mark.usefixtures("true_wall_clock")
class Drops:
    """A subclass provides the fixture ``shop``, which is a :class:`Pottery`."""

    def test_the_log_decides_on_the_second_even_without_the_job(self, shop):
        shop.sales_job.on_step_down()
        shop.run_until(shop.opening - 1)

        assert shop.refusal({"mug": 1, "vase": 1}) == shop.too_early()
        assert (shop.stock("mug"), shop.stock("vase")) == (10_000, 5)
        shop.run_until(shop.opening)
        order = shop.ask("checkout", shop.ada, address=ADDRESS)
        assert [line["item"] for line in order["lines"]] == ["mug", "vase"]
        assert shop.waits_until() == shop.opening

    def test_watchers_see_the_opening_at_once(self, shop):
        watcher = Watcher(shop, "vase")
        shop.run_until(shop.opening - 2)
        shop.run(0.35)
        shop.replace_sales_job()  # The opening now falls between two slow polls.
        shop.run(1.5)
        assert watcher.latest("vase")["available_from"] == shop.opening

        shop.run_until(shop.opening)
        shop.run(0.15)

        assert "available_from" not in watcher.latest("vase")

    def test_a_new_leader_opens_the_remaining_items(self, shop, monkeypatch):
        monkeypatch.setattr(item_sales, "STEP_ITEMS", 1)
        items = ["vase", *(f"vase{number}" for number in range(9))]
        for item in items:
            shop.put(item, available_from=shop.opening)
        shop.run_until(shop.opening)
        shop.run(0.1)
        shop.sales_job.on_step_down()
        assert {shop.waits_until(item) for item in items} == {None, shop.opening}

        shop.replace_sales_job()
        shop.run(1)

        assert {shop.waits_until(item) for item in items} == {None}

    def test_an_unmerged_import_postpones_and_its_items_open_later(self, shop):
        later = shop.opening + 3
        items = [{"item": item, "available_from": later} for item in ("mug", "vase")]
        shop.staff("begin_import", batch="b")
        shop.staff("add_import_items", batch="b", part=0, items=items)
        assert shop.staff("commit_import", batch="b", count=2)["state"] == "merging"

        shop.run_until(later - 1)
        assert shop.waits_until() == later
        assert shop.refusal() == shop.too_early(later)
        shop.run_until(later)
        assert shop.buy(shop.bob, {"mug": 1, "vase": 1})["status"] == "unpaid"
        shop.wait(shop.store.propose(ContinueImport()))
        shop.run(1)
        assert (shop.waits_until("mug"), shop.waits_until()) == (None, None)

    def test_staff_can_postpone_or_open_at_once(self, shop):
        shop.staff("change_item", item="vase", available_from=shop.opening + 100)
        shop.staff("put_item", item="vase", name="Vase", price=1990, stock=5)
        shop.run_until(shop.opening + 1)
        assert shop.refusal() == shop.too_early(shop.opening + 100)

        shop.staff("change_items", items=[{"ids": ["vase"], "available_from": 0}])

        assert shop.buy(shop.bob, {"vase": 1})["status"] == "unpaid"

    def test_a_refused_checkout_needs_a_new_key(self, shop):
        assert shop.refusal(key="first") == shop.too_early()
        shop.run_until(shop.opening)

        with pytest.raises(ApiError, match="cannot be ordered yet"):
            shop.ask(
                "checkout",
                shop.ada,
                key="first",
                address=ADDRESS,
                contact={"email": "ada@example.com"},
            )
        assert shop.ask("checkout", shop.ada, key="second", address=ADDRESS)["lines"]

    def test_only_a_closed_shop_refuses_first(self, shop):
        shop.staff("change_item", item="book", stock=1)
        assert shop.refusal({"book": 2, "vase": 1}) == shop.too_early()
        shop.change_settings(closed=True)
        assert shop.refusal()[1] == {"reason": "shop_closed"}

    def test_a_hidden_item_keeps_its_time_secret(self, shop):
        shop.ask("add_to_cart", shop.ada, **VASE)
        shop.staff("change_item", item="vase", hidden=True)

        code, details = shop.refusal({"mug": 1})

        assert code == "out_of_stock"
        assert str(shop.opening) not in str(details)

    def test_a_trial_link_waits_too_and_stays_valid(self, shop):
        shop.change_settings(closed=True)
        trial = shop.staff("create_trial_link")["trial"]

        assert shop.refusal(trial=trial) == shop.too_early()
        shop.run_until(shop.opening)
        assert shop.buy(units={"vase": 1}, trial=trial)["test"]

    def test_orders_swaps_and_exchanges_of_staff_ignore_the_time(self, shop):
        swapped, exchanged = [shop.pay(shop.buy(units={"mug": 1})) for _ in range(2)]
        shop.staff("mark_order", order=exchanged["id"], delivery="shipped")

        enter(shop, {"lines": [VASE], "address": ADDRESS})
        swaps = [{**MUG, "to": "vase"}]
        shop.staff("swap_items", order=swapped["id"], swaps=swaps, key="swap")
        lists = {"returned": [MUG], "lines": [VASE]}
        quote = shop.staff("quote_exchange", order=exchanged["id"], **lists)
        enter(shop, quote["arguments"])

        assert (shop.stock("vase"), shop.waits_until()) == (2, shop.opening)

    def test_an_unpaid_order_keeps_a_unit_that_could_not_be_ordered_again(self, shop):
        order = shop.buy(shop.bob, {"mug": 1})["id"]
        shop.staff("change_item", item="mug", available_from=shop.opening)
        shop.run(1)

        with pytest.raises(ApiError) as raised:
            shop.ask("cancel_order", shop.bob, order=order, to_cart=True)

        assert raised.value.details["reason"] == "not_yet_available"
        assert shop.ask("get_order", shop.bob, order=order)["status"] == "unpaid"
        shop.run_until(shop.opening + 1)
        moved = shop.ask("cancel_order", shop.bob, order=order, to_cart=True)
        assert moved["status"] == "cancelled"
        shop.staff("change_item", item="mug", available_from=shop.opening + 100)
        shop.run(1)
        retried = shop.ask("cancel_order", shop.bob, order=order, to_cart=True)
        assert retried["status"] == "cancelled"

    def test_lists_and_quotes_keep_a_waiting_item(self, shop):
        shop.ask("add_to_cart", shop.ada, **VASE)
        shop.run(1)

        found = shop.ask("find_items", in_stock=True, text="vase")["items"]
        assert [each["available_from"] for each in found] == [shop.opening]
        assert shop.ask("quote", shop.ada, address=ADDRESS)["total"] == 1990 + 490

    def test_a_preorder_is_taken_after_its_opening(self, shop):
        shop.staff("change_item", item="vase", preorder_date="2040-01-01")
        assert shop.refusal() == shop.too_early()
        shop.run_until(shop.opening)

        [line] = shop.buy(shop.bob, {"vase": 1})["lines"]

        assert line["preorder_date"] == "2040-01-01"

    def test_watchers_learn_once_that_the_shop_closes_and_opens(self, shop):
        watcher = Watcher(shop, "mug")
        for closed in (True, True, False):
            shop.change_settings(closed=closed)
            shop.staff("update_inventory", item="mug", quantity_change=1)
            shop.run(5)

        told = [event["closed"] for event in watcher.events if "closed" in event]
        assert told == [False, True, False]
