"""Many clients compete for the same thing at the same time."""

import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.system import failpoint
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import GIVE_UP_SECONDS, PASSWORD, RetryingClient
from tests.system.line_clients import ErrorResponse

CLIENTS = 50
SHOPPERS = 200
EMAIL = "guest@example.org"
SELL = "cartnet.shop.catalogue.rules:sell"


class RaceTests(SynchronousTestCase):
    """Exactly one wins (S5, S7, S9)."""

    def test_last_item(self) -> None:
        """Exactly one of fifty concurrent checkouts gets the last unit."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with cluster.operator() as operator:
                item = {"item": "last", "name": "The last one", "price": 3, "stock": 1}
                operator.call("put_item", item)
            balancers = cluster.balancers
            ready = threading.Barrier(CLIENTS, timeout=GIVE_UP_SECONDS)

            def race(n: int) -> tuple[dict[str, Any] | ErrorResponse, bool]:
                """Return the checkout's outcome and whether the cart is unchanged."""
                rotated = balancers[n % 3 :] + balancers[: n % 3]
                with RetryingClient(f"racer{n}", rotated) as racer:
                    racer.sign_up()
                    racer.call("add_to_cart", {"item": "last", "quantity": 1})
                    before = racer.call("get_cart")
                    ready.wait()
                    try:
                        outcome: dict[str, Any] | ErrorResponse = racer.call("checkout")
                    except ErrorResponse as error:
                        outcome = error
                    return outcome, racer.call("get_cart") == before

            with ThreadPoolExecutor(CLIENTS) as pool:
                outcomes = list(pool.map(race, range(CLIENTS)))

            orders = [(end, same) for end, same in outcomes if isinstance(end, dict)]
            ((order, cart_is_the_same),) = orders
            self.assertEqual(order["lines"][0]["quantity"], 1)
            self.assertFalse(cart_is_the_same)
            refusals = [
                (end, same) for end, same in outcomes if isinstance(end, ErrorResponse)
            ]
            self.assertEqual(len(refusals), CLIENTS - 1)
            for error, cart_is_the_same in refusals:
                self.assertEqual(error.code, "out_of_stock")
                self.assertEqual(
                    error.details["shortages"],
                    [{"item": "last", "wanted": 1, "stock": 0}],
                )
                self.assertTrue(cart_is_the_same)
            with cluster.operator() as operator:
                items = operator.call("get_inventory")["items"]
            self.assertEqual([i["stock"] for i in items if i["id"] == "last"], [0])
            cluster.stop()

    def test_one_username(self) -> None:
        """Exactly one of several concurrent registrations of a username succeeds."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            balancers = cluster.balancers
            ready = threading.Barrier(8, timeout=GIVE_UP_SECONDS)

            def race(n: int) -> str:
                with RetryingClient("", [balancers[n % 3]]) as racer:
                    account = {"username": "Highlander", "password": f"{PASSWORD}{n}"}
                    ready.wait()
                    try:
                        return str(
                            racer.call("create_account", account, key=f"racer{n}")[
                                "shard"
                            ]
                        )
                    except ErrorResponse as error:
                        return error.code

            with ThreadPoolExecutor(8) as pool:
                outcomes = sorted(pool.map(race, range(8)))
            self.assertIn(outcomes[0], {"s1", "s2"})
            self.assertEqual(outcomes[1:], ["username_taken"] * 7)
            cluster.stop()

    def test_last_uses_of_a_code(self) -> None:
        """Of 200 checkouts with a five-use code, five succeed, though a leader dies.

        The inventory's leader dies as it is about to sell the second hat.
        """
        groups = {"lb": 1, "s1": 1, "s2": 1, "it": 3}
        with temporary_cluster(Path(self.mktemp()), groups) as cluster:
            cluster.start_each(failpoint.wrapper(SELL))
            with cluster.operator() as operator:
                item = {"item": "hat", "name": "Hat", "price": 1_000, "stock": 500}
                operator.call("put_item", item)
                code = {"code": "FIVE", "amount": 300, "uses": 5}
                operator.call("put_discount", code)
            ready = threading.Barrier(SHOPPERS + 1, timeout=GIVE_UP_SECONDS)

            def race(_: int) -> tuple[str, list[int]]:
                """Return the checkout's outcome, and the orders' totals."""
                with RetryingClient("", cluster.balancers) as shopper:
                    shopper.session = shopper.call("create_guest")["session"]
                    shopper.call("add_to_cart", {"item": "hat", "quantity": 1})
                    args = {"discount_code": "five", "contact": {"email": EMAIL}}
                    ready.wait()
                    try:
                        outcome = shopper.call("checkout", args)["status"]
                    except ErrorResponse as error:
                        outcome = error.details["reason"]
                    return outcome, [each["total"] for each in shopper.orders()]

            with ThreadPoolExecutor(SHOPPERS) as pool:
                races = [pool.submit(race, n) for n in range(SHOPPERS)]
                eventually(lambda: ready.n_waiting == SHOPPERS, "all carts are filled")
                cluster.wait_until_leads("it0")
                failpoint.arm(cluster, "it0", after_calls=1)
                ready.wait()
                cluster.wait_until_killed("it0")
                results = [each.result() for each in races]

            self.assertEqual(
                Counter((outcome, *totals) for outcome, totals in results),
                {("placed", 700): 5, ("code_used_up",): SHOPPERS - 5},
            )
            with cluster.operator() as operator:
                (discount,) = operator.call("list_discounts")["discounts"]
                items = operator.call("get_inventory")["items"]
            self.assertEqual(discount["used"], 5)
            self.assertEqual([i["stock"] for i in items if i["id"] == "hat"], [495])
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)
