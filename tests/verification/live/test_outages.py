"""Tests for measuring outages and attributing them to groups."""

from __future__ import annotations

from typing import Any

from twisted.trial.unittest import SynchronousTestCase
from typing_extensions import override

from cartnet.verification.live.judge import judge
from cartnet.verification.live.outages import Outages
from cartnet.verification.workload.history import Operation
from tests.verification.live.runs import SHARE, USER, A, HandmadeRun

CART = {"version": 9, "items": []}
ITEMS: dict[str, Any] = {"revision": 9, "items": []}
OTHER = f"{SHARE.prefix}user1"


class OutageTests(SynchronousTestCase):
    """Each test scripts operations at given seconds, starting from second 1."""

    @override
    def setUp(self) -> None:
        self.run_ = HandmadeRun()
        self.run_.shop()
        self.seen = self.run_.seen
        self.seen.groups = ("lb", "s1", "s2", "it")
        account = {"username": OTHER, "password": SHARE.password("user1.0")}
        made = {"user": OTHER, "shard": "s2"}
        self.run_.did(OTHER, "create_account", made, **account)
        self.at(1)
        self.quiet = Outages(self.seen).longest

    def at(self, second: float) -> None:
        self.run_.now = self.seen.began + second

    def ask(self, user: str, call: str, at: float, **args: Any) -> Operation:
        self.at(at)
        return self.run_.ask(user, call, **args)

    def answer(self, at: float, *operations: Operation) -> None:
        self.at(at)
        for each in operations:
            self.run_.answer(each, {**CART, **ITEMS})

    def assert_silent(self, **seconds: float) -> None:
        """Assert these longest outages, and that the other groups' are unchanged."""
        told = Outages(self.seen).longest
        self.assertEqual(set(told), set(self.quiet))
        for group, (length, _) in told.items():
            expected = seconds.get(group, self.quiet[group][0])
            self.assertAlmostEqual(length, expected, msg=group)

    def test_nobody_waits(self) -> None:
        self.answer(9.1, self.ask(USER, "get_cart", 9))
        self.assert_silent()

    def test_from_a_call_on(self) -> None:
        """An outage lasts from the first call to the next response, even if it is
        abandoned.
        """
        look = self.ask("", "get_inventory", 2)
        self.at(3)
        self.run_.history.end(look, "nothing")
        again = self.ask("", "get_inventory", 3.1)
        for second in range(3, 6):
            self.answer(second + 0.3, self.ask(USER, "get_cart", second + 0.2))
        self.answer(6, again)
        self.assert_silent(it=4.0, lb=1.3)
        _, since = Outages(self.seen).longest["it"]
        self.assertAlmostEqual(since, self.seen.began + 2)

    def test_after_shopping(self) -> None:
        look = self.ask("", "get_inventory", 9.5)
        self.answer(9.9, self.ask(OTHER, "get_cart", 9.8))
        self.answer(11.1, self.ask(USER, "get_cart", 11))
        self.answer(24, look)
        self.assertGreater(self.run_.now, self.seen.stopped)
        self.assert_silent(it=14.5, lb=0.4)

    def test_silent_to_the_end(self) -> None:
        self.ask("", "get_inventory", 9.5)
        for second in range(10, 70):
            self.answer(second + 0.1, self.ask(USER, "get_cart", second))
        self.assert_silent(it=59.6, lb=0.6)

    def test_of_another(self) -> None:
        """Shards and balancers are not blamed for calls that also wait for the
        inventory.
        """
        buys = self.ask(OTHER, "checkout", 2)
        looks = self.ask("", "get_inventory", 2.1)
        changes = self.ask("operator", "update_inventory", 2.2, item=A)
        self.answer(3, self.ask(USER, "get_cart", 2.9))
        self.answer(14, self.ask(USER, "checkout", 3.1), buys, looks, changes)
        self.assert_silent(it=12.0, lb=1.0)

    def test_of_the_group_too(self) -> None:
        looks = self.ask("", "get_inventory", 2)
        buys, shows = self.ask(USER, "checkout", 2.1), self.ask(USER, "get_cart", 2.2)
        self.answer(2.4, self.ask(OTHER, "get_cart", 2.3))
        self.answer(6, looks, buys, shows)
        self.assert_silent(it=4.0, s1=3.8, lb=3.6)

    def test_of_the_balancers(self) -> None:
        waiting = [
            self.ask("", "get_inventory", 2),
            self.ask(USER, "get_cart", 2.1),
            self.ask(OTHER, "get_cart", 2.2),
        ]
        self.answer(8, *waiting)
        self.assert_silent(lb=6.0)

    def test_not_asked(self) -> None:
        self.seen.groups = ("lb", "s1", "s2", "s3", "it")
        self.assertRegex(judge(self.seen)["L1"].looked_at, "it .* s; s3 was not asked$")
        self.assertNotIn("s3", Outages(self.seen).longest)

    def test_shard_not_known(self) -> None:
        """If a waiting call's shard is unknown, no silent shard is reported as idle."""
        self.seen.groups = ("lb", "s1", "s2", "s3", "it")
        for number in range(3):
            name = f"{OTHER}{number}"
            args = {"username": name, "password": SHARE.password(name)}
            self.ask(name, "create_account", 2 + number, **args)
        told = judge(self.seen)["L1"].looked_at
        self.assertRegex(told, "s3 gave no answer, and 3 calls waited for a")
