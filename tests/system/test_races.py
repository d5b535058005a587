"""Many clients compete for the same thing at the same time."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import ErrorResponse

CLIENTS = 50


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
            ready = threading.Barrier(CLIENTS)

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
            ready = threading.Barrier(8)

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
