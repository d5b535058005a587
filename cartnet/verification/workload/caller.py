"""The base workload client, which retries calls and records their outcomes."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred
from twisted.internet.task import deferLater

from cartnet.base.errors import OUTCOME_UNKNOWN, Refused
from cartnet.base.limits import KEYS_PER_USER_MAX

if TYPE_CHECKING:
    from collections.abc import Mapping
    from random import Random

    from cartnet.base.environment import Seams
    from cartnet.replication.client.group import GroupClient
    from cartnet.verification.workload.findings import Tally
    from cartnet.verification.workload.history import History, Operation
    from cartnet.verification.workload.scope import Share

NOT_NOW: Final = frozenset({"unavailable", "overloaded", "not_leader", "rate_limited"})
"""Error codes that mean this attempt was not executed but a retry may be."""

SENDINGS_MAX: Final = 400
"""The most attempts for one operation, which take several minutes in total."""

KEYS_REMEMBERED: Final = KEYS_PER_USER_MAX // 2
"""Retry a key only while its user has used fewer keys than this since. It is half the
number that the shop remembers.
"""

AGAIN_SHARE: Final = 0.1
"""The fraction of calls that are repeated even though their outcome is known."""

CHECKOUT_AGAIN_SHARE: Final = 0.3
"""The same fraction for checkouts."""

OTHERWISE_SHARE: Final = 0.05
"""The fraction of calls whose idempotency key is reused with different arguments."""


@dataclass(frozen=True)
class Means:
    """The resources of one workload client, and the state that all clients share.

    :ivar clients: a client for each group, on this client's host.
    :ivar seams: the host's environment.
    :ivar random: the random stream for this client's choices.
    :ivar history: the shared history of operations.
    :ivar tally: the shared counters of checks.
    :ivar scope: the accounts and items that the workload may use.
    """

    clients: Mapping[str, GroupClient]
    seams: Seams
    random: Random
    history: History
    tally: Tally
    share: Share


class Caller:
    """A client that calls the shop and records each operation in the history.

    :ivar session: the session token from the last login.
    :ivar retry_probability: the probability of retrying after a failed attempt.
    :ivar closed_sessions: the sessions that this client has definitely logged out of.
    """

    def __init__(self, name: str, means: Means) -> None:
        self.name = name
        self.share = means.share
        self.session: str | None = None
        self.patience = 0.9
        self.random = means.random
        self.history = means.history
        self.tally = means.tally
        self.ended: list[str] = []
        self._client = means.clients["lb"]
        self._clock = means.seams.clock
        self._keys = 0

    def key(self) -> str:
        """Return a new idempotency key."""
        self._keys += 1
        return f"{self.name}-{self._keys}"

    async def do(
        self,
        user: str,
        call: str,
        args: dict[str, Any] | None = None,
        *,
        key: str | None = None,
        anonymous: bool = False,
        insist: bool = False,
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
        await self.repeat(operation, anonymous, insist, client, session=session)
        self.tally.operations[operation.ending] += 1
        return operation

    async def repeat(
        self,
        operation: Operation,
        anonymous: bool = False,
        insist: bool = False,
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
        may_be_done = operation.sendings > 0
        for _ in range(SENDINGS_MAX):
            operation.sendings += 1
            try:
                raw = await (client or self._client).call(
                    operation.call,
                    operation.args,
                    session=session,
                    key=operation.key,
                    stale=operation.stale,
                    resend=not once,
                )
            except Refused as refused:
                operation.refused = refused
                if refused.code in OUTCOME_UNKNOWN:
                    may_be_done = True
                elif refused.code not in NOT_NOW:
                    self.history.end(operation, "refused")
                    return
                if once or (not insist and self.random.random() > self.patience):
                    break
                pause = 1.0 if refused.code == "rate_limited" else 0.05
                await self.pause(pause + self.random.random() / 4)
            else:
                operation.answer = self.share.only(msgspec.json.decode(raw))
                self.history.end(operation, "ok")
                return
        self.history.end(operation, "unknown" if may_be_done else "nothing")

    def send_also(self, operation: Operation) -> None:
        """Send a concurrent duplicate of an operation and ignore the response."""
        operation.sendings += 1
        sending = self._client.call(
            operation.call,
            operation.args,
            session=self.session,
            key=operation.key,
            resend=True,
        )
        ensureDeferred(sending).addErrback(lambda f: f.trap(Refused))

    async def ask_again(self, operation: Operation) -> Operation:
        """Repeat a finished call under the same key, and check that it ends the same
        way.
        """
        again = await self._send_again(operation, operation.args)
        if again.ending in ("ok", "refused"):
            self.tally.require(
                "S6 K3 a repeated call ends as it did",
                _verdict(again) == _verdict(operation),
                operation,
                " but then ",
                again,
            )
        return again

    async def ask_otherwise(self, operation: Operation) -> None:
        """Reuse a finished call's key with other arguments, and expect a conflict."""
        args = self._otherwise(operation)
        other = await self._send_again(operation, args)
        if other.ending in ("ok", "refused"):
            self.tally.require(
                "S6 a key that was used otherwise is refused",
                _code(other) == "conflict",
                operation,
                " but then ",
                other,
            )

    async def under_key_of(
        self, operation: Operation, share: float = AGAIN_SHARE
    ) -> Operation | None:
        """Sometimes reuse the idempotency key of a call whose outcome is known.

        :param probability: the probability of repeating the call unchanged.
        :return: the repeated operation, if there was one.
        """
        if operation.ending not in ("ok", "refused"):
            return None
        if _code(operation) == "bad_request":
            # An older release that does not know this call rejected it.
            return None
        chance = self.random.random()
        if chance < share:
            return await self.ask_again(operation)
        if chance < share + OTHERWISE_SHARE:
            await self.ask_otherwise(operation)
        return None

    def _otherwise(self, operation: Operation) -> dict[str, Any]:
        args = operation.args
        for name in ("quantity", "quantity_change", "stock"):
            if name in args:
                return {**args, name: args[name] + 1 or 1}
        if "item" in args:
            other = next(e for e in self.share.items if e != args["item"])
            return {**args, "item": other}
        return {"expected_total": args.get("expected_total", 0) + 1}

    async def _send_again(
        self, operation: Operation, args: dict[str, Any]
    ) -> Operation:
        again = self.history.begin(
            operation.user, operation.call, args, operation.key, self.name
        )
        again.again = True
        await self.repeat(again)
        return again

    async def end(self, user: str, session: str) -> None:
        """Log out of a session, and remember it if it is definitely closed."""
        leaving = await self.do(user, "logout", session=session)
        # "unauthenticated" means that an earlier attempt succeeded and its response was
        # lost.
        if leaving.ending == "ok" or _code(leaving) == "unauthenticated":
            self.ended.append(session)

    async def come_back(
        self, user: str, call: str, args: dict[str, Any], client: GroupClient | None
    ) -> None:
        """Make a call with a closed session, and check that it is rejected."""
        key = None if call == "get_cart" else self.key()
        session = self.random.choice(self.ended)
        tried = await self.do(user, call, args, key=key, client=client, session=session)
        self.tally.require(
            "S1 S5 a session that was ended is accepted no more",
            tried.ending in ("nothing", "unknown") or _code(tried) == "unauthenticated",
            tried,
        )

    async def log_out(self) -> None:
        """Log out of all sessions that this client has opened.

        :raises Refused: a logout failed.
        """
        given = [
            each.answer["session"]
            for each in self.history.operations
            if each.by == self.name and each.call == "login" and each.ending == "ok"
        ]
        for session in dict.fromkeys((*given, self.session)):
            try:
                await self._client.call("logout", session=session, resend=True)
            except Refused as refused:
                if refused.code != "unauthenticated":  # The session was already closed.
                    raise
        self.session = None

    async def find_out(self) -> None:
        """Retry this client's operations whose outcome is still unknown."""
        for operation in list(self.history.operations):
            if (
                operation.by == self.name
                and operation.key is not None
                and operation.ending == "unknown"
                and self._is_remembered(operation)
            ):
                anonymous = operation.call == "create_account"
                await self.repeat(operation, anonymous=anonymous, insist=True)

    def _is_remembered(self, operation: Operation) -> bool:
        """Return whether the shop still has the key, so that a retry is safe (S6)."""
        keys = {
            each.key
            for each in self.history.operations
            if each.user == operation.user and each.invoked > operation.invoked
        }
        return len(keys) < KEYS_REMEMBERED

    def pause(self, seconds: float) -> Deferred[None]:
        return deferLater(self._clock, seconds, lambda: None)


def _verdict(operation: Operation) -> object:
    """Return the parts of an outcome that a repeated call must reproduce."""
    if operation.ending != "refused" or operation.refused is None:
        return operation.ending
    details = operation.refused.details
    if (cart := details.get("cart")) is not None:
        # Compare only the version: a balancer adds the current names and prices.
        details = {"version": cart["version"]}
    return operation.refused.code, details


def _code(operation: Operation) -> str | None:
    """Return an operation's final error code, ignoring errors of earlier attempts."""
    refused = operation.refused if operation.ending == "refused" else None
    return None if refused is None else refused.code
