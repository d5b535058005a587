"""Tests that a live check passes correct runs and reports each kind of violation."""

import contextlib
import io
import re
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.base.errors import ApiError
from cartnet.verification.live import command, final_checks
from cartnet.verification.live.evaluation import TITLES, evaluate, guarantee_of
from cartnet.verification.live.findings import describe
from cartnet.verification.workload.item_reads import ItemRead
from cartnet.verification.workload.watcher import InventoryWatcher
from tests.verification.live.runs import SCOPE, USER, A, B, ScriptedRun


class VerdictTests(SynchronousTestCase):
    """Each test scripts a run with at most one violation."""

    def setUp(self) -> None:
        self.run_ = ScriptedRun()
        self.observations = self.run_.observations

    def assert_violated(self, guarantee: str, *parts: str) -> None:
        """Assert that only ``guarantee`` is violated, with all ``parts`` in its
        messages.
        """
        problems = self.run_.problems()
        self.assertEqual(list(problems), [guarantee], problems)
        for part in parts:
            self.assertIn(part, " ".join(problems[guarantee]))

    def status(self) -> int:
        with contextlib.redirect_stdout(io.StringIO()):
            return command.conclude(self.observations, None, lambda step: None)

    def test_every_order_refused(self) -> None:
        """The report says why, if the shop's settings allowed no test order."""
        self.run_.put(A, 50)
        self.run_.add(A, 2, 1)
        error = ApiError("bad_request", "contact.email is missing")
        self.run_.record(USER, "checkout", error)
        self.run_.record_end_state()

        self.assertEqual(
            evaluate(self.observations)["S8"].notes,
            ["the shop refused every test order: contact.email is missing"],
        )

    def test_clean(self) -> None:
        """A correct run passes, and the report summarises what was checked."""
        self.run_.shop()
        self.assertEqual(self.run_.problems(), {})
        report = evaluate(self.observations)
        lines = "\n".join(report.lines())
        self.assertIn("check-1 at test: 10 s, 1 user, seed 1, 7 operations", lines)
        self.assertIn("7 ok, 0 refused, 0 not done, 0 unknown", lines)
        self.assertIn("A: 50 = 48 + 2 sold, B: 50 = 50 + 0 sold", lines)
        self.assertIn("1 order of 1 user", lines)
        self.assertIn("1 order, none of them from 0 refused checkouts", lines)
        self.assertEqual(lines.splitlines()[-1], "clean")
        self.assertEqual(self.status(), 0)

    def test_stale_read(self) -> None:
        """A read that misses an acknowledged write violates S5 (exit status 1)."""
        self.run_.shop()
        self.run_.stock[A] = 50
        self.run_.read_inventory()
        self.assert_violated("S5", "the inventory: ", "get_inventory")
        self.assertEqual(self.status(), 1)

    def test_lost_write(self) -> None:
        """A cart read that lacks an acknowledged line violates S5."""
        self.run_.shop()
        self.run_.add(B, 1, 3)
        self.run_.record(USER, "get_cart", {"version": 2, "items": []})
        self.assert_violated("S5", f"the cart of {USER}")

    def test_older_revision(self) -> None:
        """A revision that goes backwards violates S5, even if this run's items are
        equal.
        """
        self.run_.shop()
        self.run_.revision += 5
        self.run_.read_inventory()
        self.run_.revision -= 3
        self.run_.read_inventory()
        self.assert_violated("S5", "never has an older revision")

    def test_lost_order(self) -> None:
        """An acknowledged order that is missing at the end violates S1 and S7."""
        self.run_.shop()
        self.observations.orders[USER].clear()
        problems = self.run_.problems()
        self.assertEqual(list(problems), ["S1", "S7"])
        self.assertIn("still exists at the end, unchanged", problems["S1"][0])
        self.assertIn("supplied 50, in stock 48, sold 0", problems["S7"][0])

    def test_changed_order(self) -> None:
        """An order that differs from its checkout response violates S1."""
        self.run_.shop()
        self.observations.orders[USER][0] = {**self.run_.orders[0], "total": 199}
        self.assert_violated("S1", '"total":199')

    def test_another_total(self) -> None:
        """An order whose total differs from ``expected_total`` violates S8."""
        self.run_.shop()
        self.run_.add(B, 1, 3)
        self.run_.buy(B, 1).args["expected_total"] = 99
        self.run_.record_end_state()
        self.assert_violated("S8", "O3", "expected_total=99")

    def test_cancelled_order(self) -> None:
        """An order that is later cancelled and restocked is not a violation."""
        self.run_.shop()
        self.run_.stock[A] = 50
        self.run_.revision += 1
        self.run_.read_inventory()
        self.run_.record_end_state()
        cancelled = {**self.run_.orders[0], "status": "cancelled"}
        self.observations.orders[USER][0] = cancelled
        self.assertEqual(self.run_.problems(), {})

    def test_order_not_listed(self) -> None:
        """A list that lacks a previously acknowledged order violates S8."""
        self.run_.shop()
        empty: dict[str, Any] = {"orders": [], "next": None}
        self.run_.record(USER, "list_orders", empty, limit=1000)
        self.assert_violated("S8", "O5", "lacks")

    def test_stock_lost(self) -> None:
        """Stock that is neither present nor sold violates S7."""
        self.run_.shop()
        self.observations.stock = {A: 48, B: 49}
        self.assert_violated("S7", "supplied 50, in stock 49, sold 0", "somebody else")

    def test_stock_unknown(self) -> None:
        """The stock balance is not checked if a stock change has an unknown outcome."""
        self.run_.shop()
        self.run_.record("operator", "update_inventory", item=A, quantity_change=5)
        self.assertEqual(self.run_.problems(), {})
        self.assertEqual(evaluate(self.observations)["S7"].verdict, "not seen")

    def test_order_from_rejected_checkout(self) -> None:
        """An order whose checkout was rejected violates S10."""
        self.run_.shop()
        self.run_.add(B, 1, 3)
        self.run_.record(USER, "checkout", ApiError("price_changed", "no", _PRICES))
        self.run_.orders.append({**self.run_.orders[0], "id": "s1-9", "lines": []})
        self.run_.record_end_state()
        self.assert_violated("S10", "order s1-9")
        summary = evaluate(self.observations)["S10"].summary
        self.assertEqual(summary, "2 orders, 1 refused checkout")

    def test_rejections_unchecked_without_orders(self) -> None:
        """S10 is not checked if no user's orders could be read."""
        self.run_.shop()
        self.run_.record(USER, "checkout", ApiError("price_changed", "no", _PRICES))
        self.observations.orders.clear()
        self.assertEqual(evaluate(self.observations)["S10"].verdict, "not seen")

    def test_order_of_unknown_checkout(self) -> None:
        """A checkout with an unknown outcome may have bought stock."""
        self.run_.shop()
        self.run_.add(B, 1, 3)
        unknown = self.run_.buy(B, 1)
        unknown.response, unknown.outcome, unknown.returned = None, "unknown", None
        self.run_.read_inventory()
        self.run_.record_end_state()
        self.assertEqual(self.run_.problems(), {})

        self.run_.orders.pop()
        self.run_.record_end_state()
        self.assertIn("S5", self.run_.problems())

    def test_two_orders_of_unknown_checkout(self) -> None:
        """A checkout with an unknown outcome accounts for at most one order."""
        self.run_.shop()
        self.run_.add(B, 1, 3)
        unknown = self.run_.buy(B, 1)
        unknown.response, unknown.outcome, unknown.returned = None, "unknown", None
        self.run_.orders.append({**self.run_.orders[-1], "id": "s1-9"})
        self.run_.stock[B] -= 1
        self.run_.record_end_state()
        self.assertIn("order s1-9", self.run_.problems()["S10"][0])

    def test_username_on_two_shards(self) -> None:
        """A username that is reported on two shards violates S9."""
        self.run_.shop()
        args = {"username": USER, "password": "?"}
        self.run_.record(USER, "create_account", {"user": USER, "shard": "s2"}, **args)
        self.assertIn("user0 is on s1, s2", self.run_.problems()["S9"][0])

    def test_unknown_session(self) -> None:
        """Rejecting the operator's valid session violates S1."""
        self.run_.shop()
        gone = ApiError("unauthenticated", "who?")
        self.run_.record("operator", "remove_item", gone, item=A)
        self.assert_violated("S1", "a session stays valid", "who?")

    def test_two_leaders(self) -> None:
        """Two leaders in one term violate S2."""
        self.run_.shop()
        self.observations.leaders = {("s1", 4): {"s1r0", "s1r2"}, ("s1", 5): {"s1r0"}}
        self.assert_violated("S2", "s1 in term 4: s1r0, s1r2")

    def test_different_digests(self) -> None:
        """Different digests at the same index violate S4."""
        self.run_.shop()
        self.observations.digests = {("s1", 1024): {"s1r0": "aa", "s1r1": "ab"}}
        self.assert_violated("S4", "s1 at index 1024: s1r0 has aa, s1r1 has ab")

    def test_feed_differs(self) -> None:
        """A feed that disagrees with a read of the same revision violates F3."""
        self.run_.shop()
        environment: Any = SimpleNamespace(clock=Clock())
        watcher = InventoryWatcher(
            "watcher0", environment, self.observations.findings, SCOPE
        )
        self.observations.watchers.append(watcher)
        watcher.states = [
            ItemRead(2, {A: (100, 50), B: (100, 50)}),
            ItemRead(3, {A: (100, 48)}),
        ]
        self.assert_violated("feeds", "watcher0 shows", "at revision 3")

    def test_never_served_again(self) -> None:
        """A missed liveness deadline is a violation, unless the run was interrupted."""
        self.run_.shop()
        for goal in (final_checks.SERVING, final_checks.PLACED, final_checks.CAUGHT_UP):
            self.observations.awaited[goal] = None
            self.observations.missing[goal] = "s1"
        problems = self.run_.problems()
        self.assertEqual(sorted(problems), ["L1", "S8", "feeds"])
        self.assertIn(
            "not within 60 s: all groups accept writes; s1", problems["L1"][0]
        )
        self.assertEqual(self.status(), 1)

        self.observations.interrupted = True
        self.observations.missing[final_checks.SERVING] = (
            f"s1, asked with{SCOPE.secret}"
        )
        self.assertEqual(self.run_.problems(), {})
        self.assertEqual(self.status(), 130)
        (note,) = evaluate(self.observations)["L1"].notes
        self.assertEqual(
            note, "not within 5 s: all groups accept writes; s1, asked with"
        )

    def test_orders_could_not_be_read(self) -> None:
        """If no orders can be read, L1 is violated and S8 is not checked."""
        self.run_.shop()
        self.observations.orders = {}
        self.observations.awaited[final_checks.PLACED] = None
        self.observations.missing[final_checks.PLACED] = "no orders could be read"
        self.assert_violated("L1", "no order is pending; no orders could be read")
        self.assertEqual(self.status(), 1)
        self.assertRegex(
            "\n".join(evaluate(self.observations).lines()), r"S8 .* not seen  this"
        )

    def test_violation_has_no_unchecked_text(self) -> None:
        """A violated guarantee is not also described as unchecked."""
        self.run_.shop()
        self.observations.awaited[final_checks.CAUGHT_UP] = None
        self.observations.missing[final_checks.CAUGHT_UP] = "watcher0"
        (line,) = [
            each for each in evaluate(self.observations).lines() if each[:5] == "feeds"
        ]
        self.assertRegex(line, r"WRONG$")

    def test_unused_group_is_named(self) -> None:
        """The outage summary also names the groups that got no requests."""
        self.run_.shop()
        self.observations.groups = ("lb", "s1", "s2", "it")
        self.assertRegex(
            evaluate(self.observations)["L1"].summary,
            "it .* s; s2 received no requests$",
        )

    def test_operation_formatting(self) -> None:
        """An operation is formatted as readable text, not as a Python repr."""
        unknown = self.run_.record(USER, "add_to_cart", item=A, quantity=2)
        self.assertEqual(
            str(unknown),
            f"add_to_cart item={A} quantity=2 of {USER} with key {USER}-0:"
            " unknown [1..]",
        )
        refused = ApiError("empty_cart", "It is empty.")
        self.assertEqual(
            str(self.run_.record("", "checkout", refused)),
            "checkout with key -1: refused empty_cart [2..3] It is empty.",
        )

    def test_unknown(self) -> None:
        """The last attempt's "nothing was done" is not shown for an unknown outcome."""
        unknown = self.run_.record(USER, "checkout")
        unknown.error = ApiError("unavailable", "Nothing was done.")
        self.assertEqual(
            describe(unknown),
            f"checkout of {USER} with key {USER}-0: unknown [1..] sent once, last error"
            " unavailable",
        )
        self.observations.findings.require("S5 whatever", 0, "before ", unknown)
        self.assertIn("before checkout of", self.run_.problems()["S5"][0])
        self.assertNotIn("Nothing was done", self.run_.problems()["S5"][0])

    def test_outage(self) -> None:
        """An outage is not a violation, but its length is reported for each group."""
        self.run_.shop()
        look = self.run_.begin(USER, "get_cart")
        self.run_.now += 7
        self.run_.finish(look, {"version": 2, "items": []})
        report = evaluate(self.observations)
        self.assertTrue(report.clean)
        self.assertIn("s1 7.0 s", report["L1"].summary)

    def test_customer_fails(self) -> None:
        """A customer that crashes on a malformed response violates L1."""
        self.run_.shop()
        self.observations.failures = ["Traceback\n...\nbuiltins.KeyError: 'version'\n"]
        self.assert_violated("L1", "KeyError: 'version'")

    def test_customers_checks(self) -> None:
        """Checks that fail during the workload are reported under their guarantee."""
        self.run_.shop()
        operation = self.run_.record(USER, "get_cart", {"version": 2, "items": []})
        self.observations.findings.require(
            "K4 a device never sees an older cart", 0, operation
        )
        self.observations.findings.require(
            "F1 a feed's revisions are in order", 0, "watcher0"
        )
        self.assertEqual(sorted(self.run_.problems()), ["S5", "feeds"])
        self.assertEqual(
            self.observations.findings.violations[0].operations, [operation]
        )

    def test_every_check_has_a_report_section(self) -> None:
        found = set()
        for folder in ("verification/workload", "verification/live"):
            for path in (Path(cartnet.__path__[0]) / folder).glob("*.py"):
                if path.name in (
                    "accountant.py",
                    "copier.py",
                    "maker.py",
                    "marketer.py",
                ):
                    continue  # Only simulations have these.
                text = path.read_text()
                found |= set(re.findall(r'"([A-Z]\d+) [A-Za-z][a-z0-9 ]', text))
        self.assertGreater(len(found), 8)
        for name in found:
            self.assertIn(guarantee_of(name), TITLES)


_PRICES = {"total": 100, "lines": [{"item": B, "quantity": 1, "price": 100}]}
