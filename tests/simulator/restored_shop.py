"""Simulates a shop that loses payments in a restore or a recovery, and then runs on.

The simulator's usual checks assume that no committed entry is ever lost, so this
scenario has a cluster and checks of its own.
"""

from dataclasses import dataclass
from pathlib import Path
from typing import Any, override

from twisted.python.failure import Failure

from cartnet.config.shop import Terms
from cartnet.replication.storage import digest, journal
from cartnet.replication.storage.recovery import force_single_voter
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.restores.rules import REVIEW_DAYS
from cartnet.tools.backup.reconcile import after_restore
from cartnet.tools.backup.recovery.recover import adjust_tables
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.verification.simulator.run import RunResult
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from tests.simulator.profiles import Profile
from tests.simulator.shopper import Shopper

PAYMENT_SECONDS = 20
TERMS = Terms(payment_seconds=PAYMENT_SECONDS)

LOSSES = {
    "restore": ("lb", "s1", "it"),
    "recover all": ("lb", "s1", "it"),
    "recover the shard": ("s1",),
}
"""The groups that lose their last writes in each kind of loss."""


class RestoredShop:
    """One run. The seed chooses the loss, the crashes, and how the review ends."""

    def __init__(self, seed: int) -> None:
        self.cluster = cluster = SimulatedCluster(seed, terms=TERMS)
        self.tally = Tally()
        self._random = cluster.random("restore")
        self._ada, self._staff = (
            Shopper(name, cluster.client("lb", name), cluster.environment(name))
            for name in ("ada", "operator")
        )

    def play(self) -> None:
        loss = self._random.choice(sorted(LOSSES))
        self.lose_payment(loss, is_finished=self._random.random() < 0.75)

    def lose_payment(self, loss: str, *, is_finished: bool) -> None:
        """:param is_finished: whether staff finish the review before it times out."""
        cluster = self.cluster
        cluster.start()
        self._call(self._ada, "create_account", username="ada", password="password1")
        self._log_in()
        self._call(self._staff, "put_item", item="A", name="A", price=100, stock=9)
        paid, unpaid = self._order(), self._order()
        cluster.run_for(1)
        groups = [cluster.topology.group(name) for name in LOSSES[loss]]
        survivors = [self._random.choice(group.names) for group in groups]
        cluster.kill(*survivors)
        self._pay(paid)
        cluster.kill(*cluster.replicas)
        cluster.run_for(2 * PAYMENT_SECONDS)
        self._restart_from(survivors, is_restore=loss == "restore")
        self._review(paid, unpaid, is_finished=is_finished)

    def _restart_from(self, survivors: list[str], *, is_restore: bool) -> None:
        """Start the stopped cluster with only one file of each survivor's group."""
        for survivor in survivors:
            for name in self.cluster.topology.group_of(survivor).names:
                if name != survivor:
                    self.cluster.world.hosts[name].disk.wipe()
        self._rebuild(survivors, is_restore=is_restore)
        self.cluster.start()
        self._log_in()

    def _review(self, paid: str, unpaid: str, *, is_finished: bool) -> None:
        later = self._order()
        self._crash_for(PAYMENT_SECONDS)
        self._expect("P8 no order expires during a review", "unpaid", paid, unpaid)
        self._expect("P8 orders placed after a restore expire", "cancelled", later)
        review = self._call(self._staff, "get_restore_review")["review"]
        listed = review and {each["id"] for each in review["unpaid"]["orders"]}
        self.tally.require("P8 staff see the orders", listed == {paid, unpaid}, review)
        self._pay(paid)
        if is_finished:
            self._call(self._staff, "finish_restore_review")
        else:
            # Running replicas would distrust such a jump of their clocks.
            self.cluster.kill(*self.cluster.replicas)
            for host in self.cluster.world.hosts.values():
                host.wall_offset += REVIEW_DAYS * 24 * 3600
            self.cluster.start()
        self._crash_for(3)
        self._log_in()
        self._expect("P8 overdue orders expire after a review", "cancelled", unpaid)
        self._expect("P8 an order can be paid during a review", "placed", paid)
        review = self._call(self._staff, "get_restore_review")["review"]
        self.tally.require("P8 a review ends", review is None, review)

    def _rebuild(self, survivors: list[str], *, is_restore: bool) -> None:
        """Change the survivors' files as ``cartnet recover`` or ``restore`` would."""
        cluster = self.cluster
        now = int(cluster.environment("operator").wall())
        shop = ShopCopy(cluster.topology, Path())
        for name in survivors:
            group, cursor = cluster.topology.group_of(name), cluster.plain_cursor(name)
            force_single_voter(cursor, machine_for(group.kind), 1000 * now)
            shop.groups[group.name] = GroupCopy(group, cursor, journal.last(cursor)[0])
            if not is_restore:
                # The groups are recovered at different times, in any order.
                adjust_tables(group, cursor, now - self._random.randrange(3))
        if is_restore:
            after_restore(shop, TERMS, now=now, made_at=now - 60, feed_name="new")
            for copy in shop.groups.values():
                digest.save(copy.cursor, copy.objects)
                machine = machine_for(copy.group.kind)
                force_single_voter(copy.cursor, machine, 1000 * now, last=copy.index)

    def _crash_for(self, seconds: float) -> None:
        """Keep restarting leaders, and then let the cluster settle."""
        cluster = self.cluster
        end = cluster.world.clock.seconds() + seconds
        while cluster.world.clock.seconds() < end:
            cluster.run_for(self._random.expovariate(0.5))
            if leader := cluster.leader(self._random.choice(["s1", "it"])):
                cluster.kill(leader)
                cluster.start(leader)
        cluster.run_until_serving()
        cluster.run_for(8)

    def _expect(self, check: str, status: str, *orders: str) -> None:
        for order in orders:
            found = self._call(self._staff, "get_order", order=order)["status"]
            self.tally.require(check, found == status, order, " is ", found)

    def _log_in(self) -> None:
        self.cluster.run_until_complete(self._ada.log_in())
        args = {"username": "operator", "password": OPERATOR_PASSWORD}
        self._staff.session = self._call(self._staff, "login", **args)["session"]

    def _order(self) -> str:
        self._call(self._ada, "add_to_cart", item="A", quantity=1)
        return str(self._call(self._ada, "checkout")["id"])

    def _pay(self, order: str) -> None:
        args = {"order": order, "amount": 100, "reference": "bank"}
        self._call(self._staff, "confirm_payment", **args)

    def _call(self, caller: Shopper, call: str, /, **args: object) -> Any:
        return self.cluster.run_until_complete(caller.call_with_retry(call, args))


@dataclass(frozen=True)
class RestoreProfile(Profile):
    """The profile that plays :class:`RestoredShop`."""

    @override
    def run(self, seed: int, former: Path | None = None) -> RunResult:
        shop, status, message = RestoredShop(seed), 0, ""
        try:
            shop.play()
        except GuaranteeViolation as error:
            status, message = 129, str(error)
        except Exception:
            status, message = 127, Failure().getTraceback()
        world = shop.cluster.world
        seconds = world.clock.seconds()
        return RunResult(seed, status, message, world.digest, seconds, shop.tally)
