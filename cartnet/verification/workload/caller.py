"""The base workload client, which retries calls and records their outcomes."""

from collections.abc import Mapping
from dataclasses import dataclass
from random import Random
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred
from twisted.internet.task import deferLater

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.base.limits import KEYS_PER_USER_MAX
from cartnet.replication.client.group import GroupClient
from cartnet.shop.assembly.definitions import CALLS
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.scope import Scope

RETRYABLE_CODES: Final = frozenset(
    {"unavailable", "overloaded", "not_leader", "rate_limited"}
)
"""Error codes that mean that the request was not executed, and may succeed if retried.
"""

ATTEMPTS_MAX: Final = 400
"""The most attempts for one operation, which take several minutes in total."""

KEYS_REMEMBERED: Final = KEYS_PER_USER_MAX // 2
"""A call is retried only if its user has used fewer than this many idempotency keys
since its first attempt. This is half the number of keys that the shop remembers per
user.
"""

REPEAT_PROBABILITY: Final = 0.1
"""The fraction of calls that are repeated even though their outcome is known."""

CHECKOUT_REPEAT_PROBABILITY: Final = 0.3
"""The fraction of checkouts that are repeated even though their outcome is known."""

KEY_MISUSE_PROBABILITY: Final = 0.05
"""The fraction of calls whose idempotency key is reused with different arguments."""


@dataclass(frozen=True)
class ClientContext:
    """The resources of one workload client, and the state that all clients share.

    :ivar clients: a client for each group, on this client's host.
    :ivar environment: the host's environment.
    :ivar random: the random stream for this client's choices.
    :ivar history: the shared history of operations.
    :ivar tally: the shared counters of checks.
    :ivar scope: the accounts and items that the workload may use.
    """

    clients: Mapping[str, GroupClient]
    environment: Environment
    random: Random
    history: OperationHistory
    tally: Tally
    scope: Scope


class WorkloadClient:
    """A client that calls the shop and records each operation in the history.

    :ivar session: the session token from the last login.
    :ivar retry_probability: the probability of retrying after a failed attempt.
    :ivar closed_sessions: the sessions that this client has definitely logged out of.
    :ivar is_upgrade_blocked: whether an older process stays connected for the rest of
        the run. The shop then never accepts a staff write that uses a new feature, so
        such a call is not retried, and its outcome may stay unknown.
    """

    def __init__(self, name: str, context: ClientContext) -> None:
        self.name = name
        self.scope = context.scope
        self.session: str | None = None
        self.retry_probability = 0.9
        self.random = context.random
        self.history = context.history
        self.tally = context.tally
        self.closed_sessions: list[str] = []
        self.is_upgrade_blocked = False
        self._client = context.clients["lb"]
        self._clock = context.environment.clock
        self._key_count = 0

    def new_key(self) -> str:
        """Return a new idempotency key."""
        self._key_count += 1
        return f"{self.name}-{self._key_count}"

    async def call(
        self,
        user: str,
        call: str,
        args: dict[str, Any] | None = None,
        *,
        key: str | None = None,
        anonymous: bool = False,
        keep_retrying: bool = False,
        client: GroupClient | None = None,
        stale: bool = False,
        session: str | None = None,
    ) -> Operation:
        """Call the shop and record the operation and its outcome.

        :param keep_retrying: never give up early, whatever ``retry_probability`` is.
        :param session: the session to use instead of the last login's.
        """
        operation = self.history.begin(user, call, args or {}, key, self.name)
        operation.stale = stale
        await self.send_with_retries(
            operation, anonymous, keep_retrying, client, session=session
        )
        self.tally.operations[operation.outcome] += 1
        return operation

    async def send_with_retries(
        self,
        operation: Operation,
        anonymous: bool = False,
        keep_retrying: bool = False,
        client: GroupClient | None = None,
        once: bool = False,
        session: str | None = None,
    ) -> None:
        """Send an operation until its outcome is known or this client gives up.

        :param once: make one attempt, and disable the group client's retries too.
        :param session: the session to use instead of the last login's.
        """
        session = None if anonymous else session or self.session
        operation.direct = client is not None
        # An earlier attempt, or a duplicate whose response is ignored, may have
        # succeeded.
        may_be_done = operation.attempts > 0
        for _ in range(ATTEMPTS_MAX):
            operation.attempts += 1
            try:
                raw = await (client or self._client).call(
                    operation.call,
                    operation.args,
                    session=session,
                    key=operation.key,
                    stale=operation.stale,
                    resend=not once,
                )
            except ApiError as error:
                operation.error = error
                operation.rate_limited |= error.code == "rate_limited"
                if error.code in OUTCOME_UNKNOWN:
                    may_be_done = True
                elif error.code not in RETRYABLE_CODES:
                    self.history.end(operation, "refused")
                    return
                if self.is_upgrade_blocked and _needs_finished_upgrade(operation):
                    break
                if once or (
                    not keep_retrying and self.random.random() > self.retry_probability
                ):
                    break
                pause = 1.0 if error.code == "rate_limited" else 0.05
                await self.pause(pause + self.random.random() / 4)
            else:
                operation.response = self.scope.filter_response(
                    msgspec.json.decode(raw)
                )
                self.history.end(operation, "ok")
                return
        self.history.end(operation, "unknown" if may_be_done else "nothing")

    async def read_items(self, **options: Any) -> Operation:
        """Read the whole catalogue or, if it is too large, the items in scope.

        :param options: passed to :meth:`call`.
        """
        whole = await self.call("", "get_inventory", anonymous=True, **options)
        if _error_code(whole) != "too_large":
            return whole
        args = {"ids": [*self.scope.items]}
        return await self.call("", "get_items", args, anonymous=True, **options)

    def send_duplicate(self, operation: Operation) -> None:
        """Send a concurrent duplicate of an operation and ignore the response."""
        operation.attempts += 1
        response = self._client.call(
            operation.call,
            operation.args,
            session=self.session,
            key=operation.key,
            resend=True,
        )
        ensureDeferred(response).addErrback(lambda f: f.trap(ApiError))

    async def repeat_call(self, operation: Operation) -> Operation:
        """Repeat a call with its idempotency key, and expect the same outcome."""
        repeated = await self._send_with_same_key(operation, operation.args)
        if _error_code(operation) == _error_code(repeated) == "cart_changed" and any(
            "text" in each.args and each.user == operation.user
            for each in self.history.operations
        ):
            return repeated  # Keys store no texts, so this shows the present cart.
        if repeated.outcome in ("ok", "refused"):
            self.tally.require(
                "S6 K3 a repeated call has the same outcome",
                _comparable_outcome(repeated) == _comparable_outcome(operation),
                operation,
                " but then ",
                repeated,
            )
        return repeated

    async def misuse_key(self, operation: Operation) -> None:
        """Reuse an idempotency key with other arguments, and expect a conflict."""
        args = self._different_arguments(operation)
        other = await self._send_with_same_key(operation, args)
        if other.outcome in ("ok", "refused"):
            self.tally.require(
                "S6 a key reused with different arguments is rejected",
                _error_code(other) == "conflict",
                operation,
                " but then ",
                other,
            )

    async def maybe_reuse_key(
        self, operation: Operation, probability: float = REPEAT_PROBABILITY
    ) -> Operation | None:
        """Sometimes reuse the idempotency key of a call whose outcome is known.

        :param probability: the probability of repeating the call unchanged.
        :return: the repeated operation, if there was one.
        """
        if operation.outcome not in ("ok", "refused"):
            return None
        if _error_code(operation) == "bad_request":
            # The call was rejected before its key could be stored.
            return None
        chance = self.random.random()
        if chance < probability:
            return await self.repeat_call(operation)
        if chance < probability + KEY_MISUSE_PROBABILITY:
            await self.misuse_key(operation)
        return None

    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        args = operation.args
        for name in ("quantity", "quantity_change", "stock"):
            if name in args:
                return {**args, name: args[name] + 1 or 1}
        if "items" in args:
            return {**args, "items": args["items"][1:]}
        if "item" in args:
            other = next(e for e in self.scope.items if e != args["item"])
            return {**args, "item": other}
        return {"expected_total": args.get("expected_total", 0) + 1}

    async def _send_with_same_key(
        self, operation: Operation, args: dict[str, Any]
    ) -> Operation:
        repeated = self.history.begin(
            operation.user, operation.call, args, operation.key, self.name
        )
        repeated.is_repeat = True
        await self.send_with_retries(repeated)
        return repeated

    async def close_session(self, user: str, session: str) -> None:
        """Log out of a session, and remember it if it is definitely closed."""
        logout = await self.call(user, "logout", session=session)
        # "unauthenticated" means that an earlier attempt succeeded and its response was
        # lost.
        if logout.outcome == "ok" or _error_code(logout) == "unauthenticated":
            self.closed_sessions.append(session)

    async def use_closed_session(
        self, user: str, call: str, args: dict[str, Any], client: GroupClient | None
    ) -> None:
        """Make a call with a closed session, and check that it is rejected."""
        key = None if call == "get_cart" else self.new_key()
        session = self.random.choice(self.closed_sessions)
        tried = await self.call(
            user, call, args, key=key, client=client, session=session
        )
        self.tally.require(
            "S1 S5 a closed session is rejected",
            tried.outcome in ("nothing", "unknown")
            or _error_code(tried) == "unauthenticated",
            tried,
        )

    async def log_out(self) -> None:
        """Log out of all sessions that this client has opened.

        :raises ApiError: a logout failed.
        """
        sessions = [
            each.response["session"]
            for each in self.history.operations
            if each.by == self.name and each.call == "login" and each.outcome == "ok"
        ]
        for session in dict.fromkeys((*sessions, self.session)):
            try:
                await self._client.call("logout", session=session, resend=True)
            except ApiError as error:
                if error.code != "unauthenticated":  # The session was already closed.
                    raise
        self.session = None

    async def resolve_unknown(self) -> None:
        """Retry this client's operations whose outcome is still unknown."""
        for operation in list(self.history.operations):
            if (
                operation.by == self.name
                and operation.key is not None
                and operation.outcome == "unknown"
                and self._is_remembered(operation)
            ):
                anonymous = operation.call == "create_account"
                await self.send_with_retries(
                    operation,
                    anonymous=anonymous,
                    keep_retrying=True,
                    session=self._session_of(operation.user),
                )

    def _session_of(self, user: str) -> str | None:
        """Return the session with which to retry a call that was made as ``user``."""
        return self.session

    def _is_remembered(self, operation: Operation) -> bool:
        """Return whether the shop still remembers the operation's idempotency key.

        Only then is a retry safe (guarantee S6).
        """
        keys = {
            each.key
            for each in self.history.operations
            if each.user == operation.user and each.invoked > operation.invoked
        }
        return len(keys) < KEYS_REMEMBERED

    def pause(self, seconds: float) -> Deferred[None]:
        return deferLater(self._clock, seconds, lambda: None)


def _needs_finished_upgrade(operation: Operation) -> bool:
    """Return whether an operation is a staff write that uses a new release's feature.

    The shop refuses these while an older process is connected. Its error does not
    identify them, because a client that retries until its deadline gets ``timeout``.
    """
    call = CALLS[operation.call]
    version = max(call.since, call.argument_versions.required_version(operation.args))
    return call.is_staff_write and version > versions.OLDEST_SERVED


def _comparable_outcome(operation: Operation) -> object:
    """Return the parts of an outcome that a repeated call must reproduce."""
    if operation.outcome != "refused" or operation.error is None:
        return operation.outcome
    details = operation.error.details
    if (cart := details.get("cart")) is not None:
        # Compare only the version: a balancer adds the current names and prices.
        details = {"version": cart["version"]}
    return operation.error.code, details


def _error_code(operation: Operation) -> str | None:
    """Return an operation's final error code, ignoring errors of earlier attempts."""
    error = operation.error if operation.outcome == "refused" else None
    return None if error is None else error.code
