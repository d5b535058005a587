from __future__ import annotations

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    LOGIN_DELAY_SECONDS_MAX,
    LOGIN_FAILURES_FREE,
    LOGIN_FAILURES_PER_MINUTE_MAX,
    LOGIN_FAILURES_REMEMBERED_MAX,
    LOGIN_FAILURES_SECONDS_MAX,
)
from cartnet.shop.api.throttle import Attempt, LoginFailures, RateLimit


class RateLimitTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.limit = RateLimit(self.clock, count_max=3, seconds=60.0, keys_max=2)

    def _refused(self, key: str) -> Refused:
        refused = self.assertRaises(Refused, self.limit.admit, key)
        assert isinstance(refused, Refused)
        return refused

    def test_no_window_admits_more(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
            self.clock.advance(15)

        self.assertEqual(self._refused("a").code, "rate_limited")
        self.clock.advance(15)
        self.limit.admit("a")
        self.assertEqual(self._refused("a").details, {"retry_after": 15})

    def test_retry_after_is_enough(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
            self.clock.advance(0.3)

        self.clock.advance(self._refused("a").details["retry_after"])

        self.limit.admit("a")

    def test_keys_are_apart(self) -> None:
        for _ in range(3):
            self.limit.admit("a")

        self.limit.admit("b")

        self._refused("a")

    def test_refusals_do_not_count(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
        for _ in range(59):
            self.clock.advance(1)
            self._refused("a")

        self.clock.advance(1)

        self.limit.admit("a")

    def test_memory_is_bounded(self) -> None:
        for key in "abc":
            for _ in range(3):
                self.limit.admit(key)

        self.limit.admit("a")
        self._refused("c")


ADA = Attempt("ada", "192.0.2.1", None)


class LoginFailuresTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.failures = LoginFailures(self.clock)

    def _fail(self, times: int, attempt: Attempt = ADA) -> None:
        for _ in range(times):
            self.failures.failed(attempt)

    def _wait(self, attempt: Attempt = ADA) -> float:
        """Return the delay before the next attempt, in seconds."""
        try:
            self.failures.check(attempt)
        except Refused as refused:
            self.assertEqual(refused.code, "rate_limited")
            return float(refused.details["retry_after"])
        return 0.0

    def test_a_few_failures_are_free(self) -> None:
        self._fail(LOGIN_FAILURES_FREE - 1)
        self.assertEqual(self._wait(), 0)

        self._fail(1)

        self.assertEqual(self._wait(), 1)

    def test_delays_grow_to_a_bound(self) -> None:
        self._fail(LOGIN_FAILURES_FREE)
        waits = []
        for _ in range(100):
            waits.append(self._wait())
            self.clock.advance(waits[-1])
            self.assertEqual(self._wait(), 0)
            self._fail(1)

        self.assertEqual(waits[:7], [1, 2, 4, 8, 16, 32, 60])
        self.assertEqual(set(waits[7:]), {LOGIN_DELAY_SECONDS_MAX})

    def test_success_forgets(self) -> None:
        self._fail(LOGIN_FAILURES_FREE + 3)

        self.failures.succeeded(ADA)

        self.assertEqual(self._wait(), 0)
        self._fail(LOGIN_FAILURES_FREE - 1)
        self.assertEqual(self._wait(), 0)

    def test_time_forgets(self) -> None:
        self._fail(LOGIN_FAILURES_FREE + 3)

        self.clock.advance(LOGIN_FAILURES_SECONDS_MAX)

        self._fail(LOGIN_FAILURES_FREE - 1)
        self.assertEqual(self._wait(), 0)

    def test_others_are_not_delayed(self) -> None:
        for _ in range(300):
            self.clock.advance(self._wait())
            self._fail(1)

            self.assertEqual(self._wait(Attempt("ada", "192.0.2.2", None)), 0)
            self.assertEqual(self._wait(Attempt("bob", ADA.address, None)), 0)

    def test_guessing_at_many_accounts(self) -> None:
        tried = 0
        for number in range(600):
            attempt = Attempt(f"user{number}", ADA.address, None)
            if not self._wait(attempt):
                self._fail(1, attempt)
                tried += 1
            self.clock.advance(1)

        self.assertLessEqual(tried, 10 * LOGIN_FAILURES_PER_MINUTE_MAX)

    def test_guessing_from_many_addresses(self) -> None:
        tried = 0
        for number in range(600):
            attempt = Attempt("ada", f"198.51.100.{number}", None)
            if not self._wait(attempt):
                self._fail(1, attempt)
                tried += 1
            self.clock.advance(1)

        self.assertLessEqual(tried, 10 * LOGIN_FAILURES_PER_MINUTE_MAX)

    def test_device_that_has_logged_in_before(self) -> None:
        device = Attempt("ada", ADA.address, "5e55")
        self._fail(LOGIN_FAILURES_FREE + 10)
        for number in range(2 * LOGIN_FAILURES_PER_MINUTE_MAX):
            self._fail(1, Attempt("ada", f"198.51.100.{number}", None))
            self._fail(1, Attempt(f"user{number}", ADA.address, None))
        self.assertGreater(self._wait(), 0)
        self.assertEqual(self._wait(device), 0)

        self._fail(LOGIN_FAILURES_FREE, device)

        self.assertEqual(self._wait(device), 1)

    def test_memory_is_bounded(self) -> None:
        self._fail(LOGIN_FAILURES_FREE)

        for number in range(LOGIN_FAILURES_REMEMBERED_MAX):
            self._fail(1, Attempt(f"nobody{number}", f"host{number}", None))

        self.assertEqual(self._wait(), 0)
