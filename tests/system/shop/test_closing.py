"""A shop closes and opens amid checkouts and failovers, on both engines."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse
from tests.system.mail import engine

__all__ = ["engine"]

CUSTOMERS = 6
STOCK = 100_000
UNIT = {"item": "A", "quantity": 1}


class Attempt(NamedTuple):
    began_at: float
    ended_at: float
    order: dict | None


def check_out(customer, **args):
    """Return the order, or None if the shop is closed."""
    try:
        return customer.call("checkout", args)
    except ErrorResponse as error:
        if (error.code, error.details.get("reason")) != ("conflict", "shop_closed"):
            raise
        return None


def set_closed(operator, closed):
    version = operator.call("get_settings")["version"]
    operator.call("change_settings", {"expected_version": version, "closed": closed})


def test_closing_amid_checkouts_and_failovers(tmp_path, engine):
    groups = {"lb": 2} if engine else {"lb": 1, "s1": 3, "it": 3}
    attempts, periods, stopped = [], [], threading.Event()

    def shop_on(customer):
        while not stopped.is_set():
            customer.call("add_to_cart", UNIT)
            while not stopped.is_set():
                began_at, order = time.monotonic(), check_out(customer)
                attempts.append(Attempt(began_at, time.monotonic(), order))
                if order:
                    break

    def wait_for_attempts():
        goal = len(attempts) + 5 * CUSTOMERS

        def is_reached():
            assert not any(each.done() and each.result() for each in running)
            return len(attempts) >= goal

        eventually(is_reached, "further checkouts are answered")

    def fail_over(step):
        if engine:
            cluster.kill(f"lb{step % 2}")
            cluster.start_replica(f"lb{step % 2}")
        else:
            cluster.restart_leaders(("s1", "it"))

    with temporary_cluster(tmp_path / "shop", groups, engine=engine) as cluster:
        cluster.start_each()
        cluster.wait_until_upgraded()
        customers = [
            RetryingClient(f"ann{n}", cluster.balancers) for n in range(CUSTOMERS)
        ]
        with cluster.operator() as operator, ThreadPoolExecutor(CUSTOMERS + 1) as pool:
            operator.call(
                "put_item", {"item": "A", "name": "A", "price": 1, "stock": STOCK}
            )
            for customer in customers:
                customer.sign_up()
            running = [pool.submit(shop_on, customer) for customer in customers]
            try:
                for step, closed in enumerate((True, False, True)):
                    failover = pool.submit(fail_over, step)
                    set_closed(operator, closed)
                    since = time.monotonic()
                    failover.result()
                    wait_for_attempts()
                    periods.append((since, time.monotonic(), closed))
            finally:
                stopped.set()
            for each in running:
                each.result()

            for since, until, closed in periods:
                within = [
                    a for a in attempts if since < a.began_at < a.ended_at < until
                ]
                assert {each.order is None for each in within} == {closed}

            for customer in customers:
                customer.call("add_to_cart", UNIT)
            trial = operator.call("create_trial_link")["trial"]
            trials = list(pool.map(lambda c: check_out(c, trial=trial), customers))
            assert len([order for order in trials if order]) == 1

            orders = filter(None, [*trials, *(each.order for each in attempts)])
            sold = sum(order["lines"][0]["quantity"] for order in orders)
            assert operator.item("A")["stock"] == STOCK - sold
        for customer in customers:
            customer.close()
        cluster.check()
