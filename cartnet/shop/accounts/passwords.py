"""Hashes passwords with Argon2id in threads, with a bounded queue."""

from collections.abc import Callable
from typing import Any, Final, Protocol

from argon2 import PasswordHasher, Type, extract_parameters
from argon2.exceptions import InvalidHashError, VerificationError
from twisted.internet.defer import Deferred, maybeDeferred

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import IterativeSemaphore

HASHES_AT_ONCE_MAX: Final = 2
"""The most password hashes that are computed concurrently."""

HASHES_WAITING_MAX: Final = 256
"""The most password hashes that may be queued. Further requests get ``overloaded``."""


SALT_BYTES: Final = 16
HASH_BYTES: Final = 32
MEMORY_KIB: Final = 19_456
PASSES: Final = 2
LANES: Final = 1
"""The Argon2id (RFC 9106) parameters m = 19 MiB, t = 2, p = 1, which are the second set
that OWASP recommends.
"""


def is_weak(password_hash: str) -> bool:
    """Return whether a hash has lower cost parameters than new hashes have."""
    try:
        parameters = extract_parameters(password_hash)
    except InvalidHashError:
        return False  # Tests use another hasher.
    return parameters.memory_cost * parameters.time_cost < MEMORY_KIB * PASSES


class Hasher(Protocol):
    """A slow, salted password hash. Its methods are called in threads."""

    @property
    def dummy(self) -> str:
        """A hash of normal cost that matches no known password."""

    def hash(self, password: str, salt: bytes) -> str:
        """Return a hash that includes its parameters and salt."""

    def verify(self, password_hash: str, password: str) -> bool: ...


class Argon2Hasher:
    """Argon2id. Each hash records its parameters, so they can be changed later."""

    # The hash of a discarded random password. Verifying against it takes as long as
    # verifying against a user's hash.
    dummy: Final = (
        "$argon2id$v=19$m=19456,t=2,p=1$tUDfr2kJIY83Pns3KN3/LA$"
        "WlBT2pnDKgp83RVEhiLxb7LSD5SCeVwZ1Z77wi8RNmo"
    )

    def __init__(self) -> None:
        self._argon2 = PasswordHasher(
            time_cost=PASSES,
            memory_cost=MEMORY_KIB,
            parallelism=LANES,
            hash_len=HASH_BYTES,
            salt_len=SALT_BYTES,
            encoding="utf-8",
            type=Type.ID,
        )

    def hash(self, password: str, salt: bytes) -> str:
        return self._argon2.hash(password, salt=salt)

    def verify(self, password_hash: str, password: str) -> bool:
        try:
            return self._argon2.verify(password_hash, password)
        except VerificationError, InvalidHashError:
            return False


class Passwords:
    """Hashes and verifies passwords for all replicas of a process."""

    def __init__(
        self,
        hasher: Hasher,
        in_thread: Callable[..., Deferred[Any]],
        token_bytes: Callable[[int], bytes],
    ) -> None:
        self._hasher = hasher
        self._in_thread = in_thread
        self._token_bytes = token_bytes
        self._slots = IterativeSemaphore(HASHES_AT_ONCE_MAX)

    async def hash(self, password: str) -> str:
        """Hash a new password, or raise ``overloaded`` if the queue is full."""
        salt = self._token_bytes(SALT_BYTES)
        result = await self._run_limited(
            self._in_thread, self._hasher.hash, password, salt
        )
        assert isinstance(result, str)
        return result

    async def verify(
        self,
        password_hash: str | None,
        password: str,
        check_allowed: Callable[[], None] | None = None,
    ) -> bool:
        """Return whether a password matches a hash.

        If ``password_hash`` is None, a dummy hash is checked, so that the answer False
        takes the usual time.

        ``check_allowed`` is called when this attempt reaches the front of the hashing
        queue, and may raise to reject it. If many guesses are sent at once, this lets
        the caller throttle the later ones after the earlier ones have failed.
        """
        expected = self._hasher.dummy if password_hash is None else password_hash

        def verify() -> Deferred[Any]:
            if check_allowed is not None:
                check_allowed()
            return self._in_thread(self._hasher.verify, expected, password)

        return bool(await self._run_limited(verify)) and password_hash is not None

    def _run_limited(self, work: Callable[..., Deferred[Any]], *arguments: Any) -> Any:
        """Run ``work`` when a slot is free, and fire with its result.

        Cancelling stops the wait. A thread that has started cannot be stopped, and
        keeps its slot until it finishes.
        """
        if len(self._slots.waiting) >= HASHES_WAITING_MAX:
            raise ApiError(
                "overloaded", "too many password checks are waiting: try again later"
            )
        slot = self._slots.acquire()
        result: Deferred[Any] = Deferred(lambda _: slot.cancel())

        def begin(slots: IterativeSemaphore) -> None:
            maybeDeferred(work, *arguments).addBoth(end, slots)

        def end(outcome: Any, slots: IterativeSemaphore) -> None:
            slots.release()
            # If the caller has cancelled, drop the outcome, even a failure.
            if not result.called:
                result.callback(outcome)

        slot.addCallbacks(begin, result.errback)
        return result
