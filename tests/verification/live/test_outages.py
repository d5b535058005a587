"""Tests for measuring outages and attributing them to groups."""

from typing import Any, override

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.live.evaluation import evaluate
from cartnet.verification.live.outages import Outages
from cartnet.verification.workload.history import Operation
from tests.verification.live.runs import SCOPE, USER, A, ScriptedRun

CART = {"version": 9, "items": []}
ITEMS: dict[str, Any] = {"revision": 9, "items": []}
OTHER = f"{SCOPE.prefix}user1"


class OutageTests(SynchronousTestCase):
    """Each test scripts operations at given seconds, starting from second 1."""

    @override
    def setUp(self) -> None:
        self.run_ = ScriptedRun()
        self.run_.shop()
        self.observations = self.run_.observations
        self.observations.groups = ("lb", "s1", "s2", "it")
        account = {"username": OTHER, "password": SCOPE.password("user1.0")}
        created = {"user": OTHER, "shard": "s2"}
        self.run_.record(OTHER, "create_account", created, **account)
        self.at(1)
        self.quiet = Outages(self.observations).longest

    def at(self, second: float) -> None:
        self.run_.now = self.observations.began + second

    def begin(self, user: str, call: str, at: float, **args: Any) -> Operation:
        self.at(at)
        return self.run_.begin(user, call, **args)

    def finish(self, at: float, *operations: Operation) -> None:
        self.at(at)
        for each in operations:
            self.run_.finish(each, {**CART, **ITEMS})

    def assert_silent(self, **seconds: float) -> None:
        """Assert these longest outages, and that the other groups' are unchanged."""
        reported = Outages(self.observations).longest
        self.assertEqual(set(reported), set(self.quiet))
        for group, (length, _) in reported.items():
            expected = seconds.get(group, self.quiet[group][0])
            self.assertAlmostEqual(length, expected, msg=group)

    def test_idle_time_is_not_an_outage(self) -> None:
        self.finish(9.1, self.begin(USER, "get_cart", 9))
        self.assert_silent()

    def test_waiting_for_a_rate_limit_is_not_an_outage(self) -> None:
        buys = self.begin(USER, "checkout", 2)
        buys.rate_limited = True
        self.finish(33, buys)
        self.assert_silent()

    def test_outage_starts_with_the_first_call(self) -> None:
        """An outage lasts from the first call to the next response, even if it is
        abandoned.
        """
        look = self.begin("", "get_inventory", 2)
        self.at(3)
        self.run_.history.end(look, "nothing")
        again = self.begin("", "get_inventory", 3.1)
        for second in range(3, 6):
            self.finish(second + 0.3, self.begin(USER, "get_cart", second + 0.2))
        self.finish(6, again)
        self.assert_silent(it=4.0, lb=1.3)
        _, since = Outages(self.observations).longest["it"]
        self.assertAlmostEqual(since, self.observations.began + 2)

    def test_outage_continues_after_the_workload_stops(self) -> None:
        look = self.begin("", "get_inventory", 9.5)
        self.finish(9.9, self.begin(OTHER, "get_cart", 9.8))
        self.finish(11.1, self.begin(USER, "get_cart", 11))
        self.finish(24, look)
        self.assertGreater(self.run_.now, self.observations.stopped)
        self.assert_silent(it=14.5, lb=0.4)

    def test_unfinished_outage_lasts_until_the_end(self) -> None:
        self.begin("", "get_inventory", 9.5)
        for second in range(10, 70):
            self.finish(second + 0.1, self.begin(USER, "get_cart", second))
        self.assert_silent(it=59.6, lb=0.6)

    def test_inventory_outage_is_not_blamed_on_others(self) -> None:
        """Shards and balancers are not blamed for calls that also wait for the
        inventory.
        """
        buys = self.begin(OTHER, "checkout", 2)
        looks = self.begin("", "get_inventory", 2.1)
        changes = self.begin("operator", "update_inventory", 2.2, item=A)
        self.finish(3, self.begin(USER, "get_cart", 2.9))
        self.finish(14, self.begin(USER, "checkout", 3.1), buys, looks, changes)
        self.assert_silent(it=12.0, lb=1.0)

    def test_shard_is_blamed_once_a_call_waits_for_it_alone(self) -> None:
        looks = self.begin("", "get_inventory", 2)
        buys, shows = (
            self.begin(USER, "checkout", 2.1),
            self.begin(USER, "get_cart", 2.2),
        )
        self.finish(2.4, self.begin(OTHER, "get_cart", 2.3))
        self.finish(6, looks, buys, shows)
        self.assert_silent(it=4.0, s1=3.8, lb=3.6)

    def test_balancers_are_blamed_if_all_calls_wait(self) -> None:
        waiting = [
            self.begin("", "get_inventory", 2),
            self.begin(USER, "get_cart", 2.1),
            self.begin(OTHER, "get_cart", 2.2),
        ]
        self.finish(8, *waiting)
        self.assert_silent(lb=6.0)

    def test_unused_group_has_no_outage(self) -> None:
        self.observations.groups = ("lb", "s1", "s2", "s3", "it")
        self.assertRegex(
            evaluate(self.observations)["L1"].summary,
            "it .* s; s3 received no requests$",
        )
        self.assertNotIn("s3", Outages(self.observations).longest)

    def test_call_to_unknown_shard_is_reported(self) -> None:
        """If a waiting call's shard is unknown, no silent shard is reported as idle."""
        self.observations.groups = ("lb", "s1", "s2", "s3", "it")
        for number in range(3):
            name = f"{OTHER}{number}"
            args = {"username": name, "password": SCOPE.password(name)}
            self.begin(name, "create_account", 2 + number, **args)
        reported = evaluate(self.observations)["L1"].summary
        self.assertRegex(reported, "s3 did not respond, and 3 calls waited for an")
