"""Simulates a shop that is restored from files which were copied amid swaps.

Each group's file is from a moment of its own, so either group may be the newer one.
"""

import json
from collections import Counter, defaultdict
from typing import override

from twisted.internet.defer import Deferred

from cartnet.replication.storage import journal
from cartnet.verification import table_checks
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup
from tests.simulator.restored_shop import RestoredShop

ITEMS = ("A", "B", "C")
STOCK = 20
ORDERS = 3

COPY_SECONDS_MAX = 0.15
"""The files are copied within this time, which is about as long as the swaps take."""


class RestoredSwaps(RestoredShop):
    """One run. The seed chooses the swaps, when files are copied, and crashes."""

    @override
    def play(self) -> None:
        cluster = self.cluster
        cluster.start()
        self._call(self._ada, "create_account", username="ada", password="password1")
        self._log_in()
        for item in ITEMS:
            args = {"item": item, "name": item, "price": 100, "stock": STOCK}
            self._call(self._staff, "put_item", **args)
        orders = [self._order() for _ in range(ORDERS)]
        cluster.run_for(1)
        self._restore_amid_swaps(orders)
        self._crash_for(3)
        self._check_stock(orders)
        # A restored order must take further changes, whatever became of its swaps.
        for order in orders:
            cluster.run_until_complete(self._change(order))
        self._check_stock(orders)
        for order in orders:
            self._call(self._staff, "cancel_order", order=order)
        self._check_stock(orders)

    def _restore_amid_swaps(self, orders: list[str]) -> None:
        cluster, groups = self.cluster, self.cluster.topology.groups
        survivors = [self._random.choice(group.names) for group in groups]
        changes = [Deferred.fromCoroutine(self._change(order)) for order in orders]
        for name in survivors:
            delay = self._random.uniform(0, COPY_SECONDS_MAX)
            cluster.world.clock.callLater(delay, cluster.kill, name)
        for change in changes:
            cluster.run_until_complete(change)
        cluster.run_for(COPY_SECONDS_MAX)
        cluster.kill(*cluster.replicas)
        self._compare_logs(survivors)
        self._restart_from(survivors, is_restore=True)

    def _compare_logs(self, survivors: list[str]) -> None:
        """Note the swaps that only the shard or only the inventory has."""
        logged = defaultdict(list)
        for name in survivors:
            for entry, _ in journal.unchecked(self.cluster.plain_cursor(name)):
                if bytes(entry.command).startswith(b"["):
                    _, command = json.loads(bytes(entry.command))
                    logged[command["do"]].append(command)
        stocked = {each["swap"] for each in logged["swap_stock"]}
        finished = {each["swap"] for each in logged["finish_swap"]}
        begun = {each["key"] for each in logged["begin_swap"]}
        reached = self.tally.reached
        reached["only the inventory had a swap"] += len(stocked) > len(begun)
        reached["only the shard had a swap"] += bool(finished - stocked)
        reached["a swap was pending"] += len(begun) > len(finished)

    async def _change(self, order: str) -> None:
        """Swap an order's unit twice, and sometimes cancel the order meanwhile."""
        call, own = self._staff.call_with_retry, {"order": order}
        for _ in range(2):
            read = await call("get_order", own)
            if read["status"] == "cancelled":
                return
            (old,) = (line["item"] for line in read["lines"])
            new = self._random.choice([item for item in ITEMS if item != old])
            swaps = [{"item": old, "quantity": 1, "to": new}]
            await call("swap_items", {**own, "swaps": swaps})
            if self._random.random() < 0.2:
                await call("cancel_order", own)

    def _check_stock(self, orders: list[str]) -> None:
        """Check that each unit is in stock or in an order, and check the tables."""
        units: Counter[str] = Counter()
        for item in ITEMS:
            units[item] = self._call(self._staff, "get_item", item=item)["stock"]
        for name in orders:
            order = self._call(self._staff, "get_order", order=name)
            if order["status"] != "cancelled":
                units.update({ln["item"]: ln["quantity"] for ln in order["lines"]})
        check = "I8 after a restore, each unit is in stock or in an order"
        self.tally.require(check, units == dict.fromkeys(ITEMS, STOCK), units)
        self.cluster.run_for(5)  # The replicas flush their tables.
        topology, report = self.cluster.topology, CheckReport()
        groups = {
            group.name: ReplayedGroup(
                group.name, self.cluster.plain_cursor(group.names[0]), 0, complete=True
            )
            for group in topology.groups
        }
        table_checks.check(topology, groups, report)
        problems = [
            p for name in table_checks.GUARANTEES for p in report[name].problems
        ]
        self.tally.require(
            "S7 S8 a restored shop passes its check", not problems, problems
        )
