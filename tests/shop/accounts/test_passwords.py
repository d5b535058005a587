from typing import Any

from argon2 import Type, extract_parameters
from twisted.internet.defer import Deferred, execute
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import PASSWORD_CHARACTERS_MAX
from cartnet.shop.accounts.passwords import (
    HASHES_AT_ONCE_MAX,
    HASHES_WAITING_MAX,
    Argon2Hasher,
    Passwords,
)
from tests.shop.memory import FastHasher, counting_bytes


class FakeThreads:
    """Fake threads, which finish only when the test lets them."""

    def __init__(self) -> None:
        self.running: list[tuple[Deferred[Any], Any]] = []

    def __call__(self, work: Any, *arguments: Any) -> Deferred[Any]:
        done: Deferred[Any] = Deferred()
        self.running.append((done, lambda: work(*arguments)))
        return done

    def finish_one(self) -> None:
        done, work = self.running.pop(0)
        done.callback(work())


class Argon2Tests(SynchronousTestCase):
    """Tests for the real hasher."""

    def test_parameters(self) -> None:
        """All hashes use Argon2id with 19 MiB, two passes and one lane."""
        hasher = Argon2Hasher()

        new_hash = hasher.hash("correct horse", b"0123456789abcdef")

        for password_hash in (new_hash, hasher.dummy):
            parameters = extract_parameters(password_hash)
            self.assertEqual(parameters.type, Type.ID)
            self.assertEqual(parameters.memory_cost, 19 * 1024)
            self.assertEqual(parameters.time_cost, 2)
            self.assertEqual(parameters.parallelism, 1)
            self.assertEqual(parameters.hash_len, 32)
        self.assertTrue(hasher.verify(new_hash, "correct horse"))
        self.assertFalse(hasher.verify(new_hash, "Correct horse"))
        self.assertFalse(hasher.verify("not a hash", "correct horse"))

    def test_long_passwords(self) -> None:
        """Even the last character of the longest password is significant."""
        hasher, longest = Argon2Hasher(), "é" * PASSWORD_CHARACTERS_MAX
        new_hash = hasher.hash(longest, b"0123456789abcdef")

        self.assertTrue(hasher.verify(new_hash, longest))
        self.assertFalse(hasher.verify(new_hash, f"{longest[:-1]}e"))


class PasswordsTests(SynchronousTestCase):
    """Hashing is slow on purpose, so it must not overload the process."""

    def setUp(self) -> None:
        self.threads = FakeThreads()
        self.passwords = Passwords(FastHasher(), self.threads, counting_bytes())

    def _verify(self, **more: Any) -> Deferred[bool]:
        return Deferred.fromCoroutine(
            self.passwords.verify("hash of x", "password", **more)
        )

    def test_salts_differ(self) -> None:
        """The same password hashes differently for two users, and verifies for both."""
        passwords = Passwords(FastHasher(), execute, counting_bytes())

        hashes = [
            self.successResultOf(Deferred.fromCoroutine(passwords.hash("password")))
            for _ in range(2)
        ]

        self.assertNotEqual(hashes[0], hashes[1])
        for password_hash in hashes:
            verified = passwords.verify(password_hash, "password")
            self.assertTrue(self.successResultOf(Deferred.fromCoroutine(verified)))

    def test_without_a_hash_the_work_is_the_same(self) -> None:
        """An unknown user is verified against the dummy hash, and always fails."""
        hasher = FastHasher()
        passwords = Passwords(hasher, execute, counting_bytes())

        for password in ("whatever", FastHasher.dummy_password):
            verified = passwords.verify(None, password)
            self.assertFalse(self.successResultOf(Deferred.fromCoroutine(verified)))

        self.assertEqual(hasher.verified, [hasher.dummy, hasher.dummy])

    def test_concurrent_hashes_are_limited(self) -> None:
        waits = [self._verify() for _ in range(5)]
        self.assertEqual(len(self.threads.running), HASHES_AT_ONCE_MAX)

        for _ in waits:
            self.threads.finish_one()

        for wait in waits:
            self.successResultOf(wait)

    def test_full_queue_is_overloaded(self) -> None:
        waits = [self._verify() for _ in range(HASHES_AT_ONCE_MAX + HASHES_WAITING_MAX)]

        refused = self.failureResultOf(self._verify(), ApiError).value

        self.assertEqual(refused.code, "overloaded")
        for _ in waits:
            self.threads.finish_one()

    def test_a_cancelled_wait_leaves_the_queue(self) -> None:
        running = [self._verify() for _ in range(HASHES_AT_ONCE_MAX)]
        waiting = self._verify()

        waiting.cancel()

        self.failureResultOf(waiting)
        for _ in running:
            self.threads.finish_one()
        self.assertEqual(self.threads.running, [])

    def test_a_cancelled_hash_keeps_its_slot(self) -> None:
        """A thread cannot be stopped, so it counts until it ends."""
        running = [self._verify() for _ in range(HASHES_AT_ONCE_MAX)]
        waiting = self._verify()

        running[0].cancel()

        self.failureResultOf(running[0])
        self.assertEqual(len(self.threads.running), HASHES_AT_ONCE_MAX)
        self.threads.finish_one()
        self.threads.finish_one()
        self.threads.finish_one()
        self.successResultOf(waiting)

    def test_throttle_is_checked_at_the_front_of_the_queue(self) -> None:
        """Later attempts can therefore be throttled by the failures of earlier ones."""
        checks: list[str] = []

        def refuse() -> None:
            checks.append("now")
            raise ApiError("rate_limited", "later")

        running = [self._verify() for _ in range(HASHES_AT_ONCE_MAX)]
        waiting = self._verify(check_allowed=refuse)
        self.assertEqual(checks, [])

        self.threads.finish_one()

        self.assertEqual(checks, ["now"])
        self.failureResultOf(waiting, ApiError)
        self.threads.finish_one()
        self.successResultOf(running[1])

    def test_throttled_attempts_release_their_slots(self) -> None:

        def refuse() -> None:
            raise ApiError("rate_limited", "later")

        running = [self._verify() for _ in range(HASHES_AT_ONCE_MAX)]
        waiting = [
            self._verify(check_allowed=refuse) for _ in range(HASHES_WAITING_MAX)
        ]

        for each in running:
            self.threads.finish_one()
            self.successResultOf(each)

        for each in waiting:
            self.failureResultOf(each, ApiError)
        again = [self._verify() for _ in range(HASHES_AT_ONCE_MAX)]
        self.assertEqual(len(self.threads.running), len(again))
        for each in again:
            self.threads.finish_one()
            self.successResultOf(each)
