from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import LOGIN_DELAY_SECONDS_MAX, LOGIN_FAILURES_REMEMBERED_MAX
from cartnet.shop.api.throttle import (
    LOGIN_FAILURES_BEFORE_DELAY,
    LOGIN_FAILURES_PER_MINUTE_MAX,
    LOGIN_FAILURES_SECONDS_MAX,
    LoginAttempt,
    LoginFailures,
    RateLimit,
)


class RateLimitTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.limit = RateLimit(self.clock, count_max=3, seconds=60.0, keys_max=2)

    def _rejection(self, key: str) -> ApiError:
        error = self.assertRaises(ApiError, self.limit.admit, key)
        assert isinstance(error, ApiError)
        return error

    def test_no_window_admits_more_than_the_limit(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
            self.clock.advance(15)

        self.assertEqual(self._rejection("a").code, "rate_limited")
        self.clock.advance(15)
        self.limit.admit("a")
        self.assertEqual(self._rejection("a").details, {"retry_after": 15})

    def test_waiting_for_retry_after_is_enough(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
            self.clock.advance(0.3)

        self.clock.advance(self._rejection("a").details["retry_after"])

        self.limit.admit("a")

    def test_keys_are_counted_separately(self) -> None:
        for _ in range(3):
            self.limit.admit("a")

        self.limit.admit("b")

        self._rejection("a")

    def test_rejected_events_do_not_count(self) -> None:
        for _ in range(3):
            self.limit.admit("a")
        for _ in range(59):
            self.clock.advance(1)
            self._rejection("a")

        self.clock.advance(1)

        self.limit.admit("a")

    def test_least_recently_used_key_is_evicted(self) -> None:
        for key in "abc":
            for _ in range(3):
                self.limit.admit(key)

        self.limit.admit("a")
        self._rejection("c")


ADA = LoginAttempt("ada", "192.0.2.1", None)


class LoginFailuresTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.failures = LoginFailures(self.clock)

    def _fail(self, times: int, attempt: LoginAttempt = ADA) -> None:
        for _ in range(times):
            self.failures.record_failure(attempt)

    def _wait(self, attempt: LoginAttempt = ADA) -> float:
        """Return the delay before the next attempt, in seconds."""
        try:
            self.failures.check(attempt)
        except ApiError as error:
            self.assertEqual(error.code, "rate_limited")
            return float(error.details["retry_after"])
        return 0.0

    def test_delay_starts_after_the_fifth_failure(self) -> None:
        self._fail(LOGIN_FAILURES_BEFORE_DELAY - 1)
        self.assertEqual(self._wait(), 0)

        self._fail(1)

        self.assertEqual(self._wait(), 1)

    def test_delay_doubles_up_to_a_limit(self) -> None:
        self._fail(LOGIN_FAILURES_BEFORE_DELAY)
        waits = []
        for _ in range(100):
            waits.append(self._wait())
            self.clock.advance(waits[-1])
            self.assertEqual(self._wait(), 0)
            self._fail(1)

        self.assertEqual(waits[:7], [1, 2, 4, 8, 16, 32, 60])
        self.assertEqual(set(waits[7:]), {LOGIN_DELAY_SECONDS_MAX})

    def test_success_clears_the_failures(self) -> None:
        self._fail(LOGIN_FAILURES_BEFORE_DELAY + 3)

        self.failures.record_success(ADA)

        self.assertEqual(self._wait(), 0)
        self._fail(LOGIN_FAILURES_BEFORE_DELAY - 1)
        self.assertEqual(self._wait(), 0)

    def test_failures_expire(self) -> None:
        self._fail(LOGIN_FAILURES_BEFORE_DELAY + 3)

        self.clock.advance(LOGIN_FAILURES_SECONDS_MAX)

        self._fail(LOGIN_FAILURES_BEFORE_DELAY - 1)
        self.assertEqual(self._wait(), 0)

    def test_other_addresses_and_accounts_are_not_delayed(self) -> None:
        for _ in range(300):
            self.clock.advance(self._wait())
            self._fail(1)

            self.assertEqual(self._wait(LoginAttempt("ada", "192.0.2.2", None)), 0)
            self.assertEqual(self._wait(LoginAttempt("bob", ADA.address, None)), 0)

    def test_one_address_is_limited_across_accounts(self) -> None:
        tried = 0
        for number in range(600):
            attempt = LoginAttempt(f"user{number}", ADA.address, None)
            if not self._wait(attempt):
                self._fail(1, attempt)
                tried += 1
            self.clock.advance(1)

        self.assertLessEqual(tried, 10 * LOGIN_FAILURES_PER_MINUTE_MAX)

    def test_one_account_is_limited_across_addresses(self) -> None:
        tried = 0
        for number in range(600):
            attempt = LoginAttempt("ada", f"198.51.100.{number}", None)
            if not self._wait(attempt):
                self._fail(1, attempt)
                tried += 1
            self.clock.advance(1)

        self.assertLessEqual(tried, 10 * LOGIN_FAILURES_PER_MINUTE_MAX)

    def test_known_device_is_throttled_only_by_its_own_failures(self) -> None:
        device = LoginAttempt("ada", ADA.address, "5e55")
        self._fail(LOGIN_FAILURES_BEFORE_DELAY + 10)
        for number in range(2 * LOGIN_FAILURES_PER_MINUTE_MAX):
            self._fail(1, LoginAttempt("ada", f"198.51.100.{number}", None))
            self._fail(1, LoginAttempt(f"user{number}", ADA.address, None))
        self.assertGreater(self._wait(), 0)
        self.assertEqual(self._wait(device), 0)

        self._fail(LOGIN_FAILURES_BEFORE_DELAY, device)

        self.assertEqual(self._wait(device), 1)

    def test_oldest_failures_are_evicted(self) -> None:
        self._fail(LOGIN_FAILURES_BEFORE_DELAY)

        for number in range(LOGIN_FAILURES_REMEMBERED_MAX):
            self._fail(1, LoginAttempt(f"nobody{number}", f"host{number}", None))

        self.assertEqual(self._wait(), 0)
