"""The books of a shop whose leaders keep dying, with real processes (B1 to B4)."""

import itertools
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from random import Random

from tests.system.bookkeeping import run_tool
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

ORDERS = 1_000
CUSTOMERS = 8
GROUPS = {"lb": 1, "s1": 3, "s2": 1, "it": 3}

VICTIMS = (("it",), ("s1",), ("it",), ("s2",), ("it", "s1"), ("it", "s2"), ("it",))
"""The groups whose leaders are killed together, at even intervals of orders."""

RATES = {"DE": ("19", "7"), "FR": ("20", "5.5")}
ITEMS = {"mug": (1_990, "standard"), "book": (849, "reduced")}
SETTINGS = {
    "currency": "EUR",
    "country": "DE",
    "tax_rates": [
        {"country": country, "class": tax_class, "rate": rate}
        for country, rates in RATES.items()
        for tax_class, rate in zip(("standard", "reduced"), rates, strict=True)
    ],
    "shipping_methods": [
        {"id": "parcel", "name": "Parcel", "price": 490, "countries": [*RATES]}
    ],
    "payment_methods": [{"id": "bank_transfer", "days": 14, "instructions": "IBAN"}],
}
ADDRESS = {"name": "Ada", "line1": "Street 1", "city": "Town", "postcode": "10115"}


class Trader:
    """One customer, and the member of staff who handles her orders.

    :ivar sums: the net amounts and taxes of her orders less their refunds.
    :ivar totals: the amounts of the documents that each of her orders must have.
    """

    def __init__(self, cluster, number):
        self.sums = Counter()
        self.totals = {}
        self._random = Random(number)
        self._customer = RetryingClient(f"customer{number}", cluster.balancers)
        self._customer.sign_up()
        self._staff = cluster.operator()

    def run(self, stopped):
        with self._customer, self._staff:
            while len(self.totals) < ORDERS // CUSTOMERS and not stopped.is_set():
                self._trade()

    def _trade(self):
        random, country = self._random, self._random.choice([*RATES])
        for item in ITEMS:
            args = {"item": item, "quantity": random.randint(1, 4)}
            self._customer.call("add_to_cart", args)
        order = self._customer.call(
            "checkout", {"address": {**ADDRESS, "country": country}}
        )
        named, total = {"order": order["id"]}, order["total"]
        self._staff.call(
            "confirm_payment", {**named, "amount": total, "reference": "1"}
        )
        lines = [{"item": random.choice([*ITEMS]), "quantity": 1}]
        args = {"lines": lines, "shipping": random.choice((False, 99))}
        (refund,) = self._staff.call("refund_order", {**named, **args})["refunds"]
        totals = [total, -refund["amount"]]
        if random.random() < 0.2:
            self._staff.call("cancel_order", named)
            totals.append(refund["amount"] - total)
        else:
            self.sums.update(by_rate(order["taxes"], country))
            self.sums.subtract(by_rate(refund["taxes"], country))
        self.totals[order["id"]] = totals


def by_rate(rows, country=None):
    return Counter(
        {
            (row.get("country", country), row["rate"], part): row[part]
            for row in rows
            for part in ("net", "tax")
        }
    )


def open_shop(operator):
    operator.call("change_settings", {"expected_version": 0, **SETTINGS})
    for item, (price, tax_class) in ITEMS.items():
        fields = {"name": item, "price": price, "tax_class": tax_class}
        operator.call("put_item", {"item": item, "stock": 100_000, **fields})


def trade_during_failovers(cluster, traders):
    """Place all orders. Between the failovers, back up the running shop once."""

    def count_orders():
        for each in running:
            assert not each.done() or each.result() is None
        return sum(len(trader.totals) for trader in traders)

    def wait_for_orders(count):
        """Allow each order the whole timeout, because the machine may be busy."""
        while (done := count_orders()) < count:
            eventually(lambda: count_orders() > done, f"order {done + 1} is refunded")

    stopped = threading.Event()
    with ThreadPoolExecutor(CUSTOMERS) as pool:
        running = [pool.submit(trader.run, stopped) for trader in traders]
        try:
            for step, groups in enumerate(VICTIMS, 1):
                wait_for_orders(step * ORDERS // (len(VICTIMS) + 1))
                if step == 2:
                    run_tool(cluster, "backup", "live.backup")
                cluster.restart_leaders(groups)
            wait_for_orders(ORDERS)
        finally:
            stopped.set()


def read_journal(operator):
    entries, args = [], {"limit": 1_000, "oldest_first": True}
    while True:
        page = operator.call("list_documents", args)
        entries += page["documents"]
        if page["next"] is None:
            return entries
        args = {**args, "before": page["next"]}


def test_leaders_die_while_orders_are_paid_and_refunded(tmp_path):
    with temporary_cluster(tmp_path / "shop", GROUPS) as cluster:
        cluster.start_each()
        with cluster.operator() as operator:
            open_shop(operator)
        traders = [Trader(cluster, number) for number in range(CUSTOMERS)]
        trade_during_failovers(cluster, traders)
        totals = {order: each for t in traders for order, each in t.totals.items()}
        count = sum(map(len, totals.values()))

        with cluster.operator() as operator:
            eventually(
                lambda: len(read_journal(operator)) >= count,
                "every document is in the ledger",
                pause=0.5,
            )
            journal, report = read_journal(operator), operator.call("get_tax_report")
        assert len({order.rpartition("-")[0] for order in totals}) == 2, "both shards"
        assert [e["number"] for e in journal] == [f"INV-{n + 1}" for n in range(count)]
        by_order = sorted(journal, key=lambda entry: entry["order"])
        assert totals == {
            order: [entry["total"] for entry in entries]
            for order, entries in itertools.groupby(by_order, lambda e: e["order"])
        }
        sums = Counter()
        for trader in traders:
            sums.update(trader.sums)
        assert by_rate(report["rows"]) == sums
        assert sums.total() == sum(map(sum, totals.values()))
        assert (report["lost"], report["missing_numbers"]) == ([], [])

        cluster.wait_until_serving()
        for group in GROUPS:
            cluster.wait_until_caught_up(group)
        cluster.stop()
        assert f"{ORDERS:,} orders in the books" in run_tool(cluster, "check")
        # The backup's ledger is newer than its shards, which is no damage.
        run_tool(cluster, "restore", "--data", "restored", "live.backup")
        run_tool(cluster, "check", "--data", "restored")
