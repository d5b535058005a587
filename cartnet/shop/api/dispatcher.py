"""Request dispatch, and the helpers that the handlers of all groups share."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec
from twisted.internet.defer import CancelledError, Deferred, fail
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.timeouts import within
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts.idle_sessions import Idleness
from cartnet.shop.accounts.rules import UNAUTHENTICATED, session_user
from cartnet.shop.accounts.session_cache import Users
from cartnet.shop.accounts.session_tokens import hashed
from cartnet.shop.api.audit import AUDITED, Audit
from cartnet.shop.api.definitions import CALLS, decode_arguments
from cartnet.shop.api.request_context import Asked, Method
from cartnet.shop.machines.results import Refusal

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.machines.commands import Command, KeyedCommand
    from cartnet.shop.machines.results import Answer

T = TypeVar("T")


class Answering:
    """Decodes a request's arguments, sets its deadline and calls its handler.

    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    :param idle_minutes: The idle timeout of sessions, or None if there is none.
    """

    def __init__(
        self,
        store: Store,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        *,
        public: Mapping[str, Method],
        internal: Mapping[str, Method],
        idle_minutes: int | None = None,
    ) -> None:
        self.store = store
        self.seams = seams
        self._request_timeout = request_timeout
        self._logger = logger
        self._broken = broken
        self._audit = Audit(Users(self._whose), seams.clock, logger)
        audited = {
            name: partial(self._audited, method)
            for name, method in public.items()
            if name in AUDITED
        }
        self.idleness = Idleness(store, seams.clock, idle_minutes)
        self._methods = self.idleness.around({**public, **audited, **internal})
        self._internal = frozenset(internal)
        # A dict serves as an ordered set, so that cancellation order is deterministic.
        self._in_hand: dict[Deferred[object], None] = {}
        self._stopped = False

    def answer(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.Refused`
        failures.
        """
        try:
            answer = self._begin(request, caller)
        except Exception:
            answer = fail()
        # The most frequent handlers return a Deferred, to avoid the cost of a
        # coroutine.
        if type(answer) is not Deferred:
            answer = Deferred.fromCoroutine(answer)
        if not answer.called:
            self._in_hand[answer] = None
        done: Deferred[object] = answer.addBoth(self._done, answer, request.call)
        return done

    def stop(self) -> None:
        """Cancel the requests in flight. Their outcome is unknown to their callers."""
        self._stopped = True
        for answer in list(self._in_hand):
            answer.cancel()

    def _done(self, outcome: object, answer: Deferred[object], call: str) -> object:
        self._in_hand.pop(answer, None)
        return self._failed(outcome, call) if isinstance(outcome, Failure) else outcome

    def _begin(self, request: Request, caller: Caller) -> Any:
        method = self._methods.get(request.call)
        if method is None:
            raise Refused(
                "bad_request",
                f"{self.store.group.name} has no such call: ask a balancer",
            )
        if request.call in self._internal and not caller.trusted:
            raise Refused("forbidden", "ask a balancer: this call is between replicas")
        args = decode_arguments(request.call, request.args, trusted=caller.trusted)
        deadline = self.seams.clock.seconds() + self._request_timeout
        return method(Asked(request, caller, args, deadline))

    def _audited(self, method: Method, asked: Asked) -> Awaitable[object]:
        """Audit direct callers only. Balancers audit the calls that they forward."""
        return method(asked) if asked.caller.trusted else self._audit.do(method, asked)

    async def _whose(self, asked: Asked) -> str:
        answer: Any = await self._methods["whoami"](asked)
        return str(answer["user"])

    def _failed(self, failure: Failure, call: str) -> Failure:
        if failure.check(CancelledError) and self._stopped:
            return Failure(Refused("timeout", "the replica stops"))
        if failure.check(AssertionError):
            self._logger.failure(f"a belief was broken by {call}", failure)
            self._broken(failure)
        return failure

    # --- Writes and reads ------------------------------------------------------------

    def command(self, asked: Asked, session: str | None) -> KeyedCommand:
        """Build the command that the call's definition specifies."""
        request = asked.request
        return CALLS[request.call].commanded(session, request.key, asked.args)

    async def propose(self, command: Command, deadline: float) -> Answer:
        """Propose a command and return its result.

        :raises Refused: The command's rejection, or ``timeout`` at the deadline. After
            a timeout the command may still be applied.
        """
        if command.since > self.store.version:
            # A follower of an older release could not apply it.
            raise Refused(
                "unavailable",
                f"{self.store.group.name} is still being upgraded: this can be done"
                " once that has ended",
            )
        answer = await self.until(
            deadline, self.store.propose(command), _outcome_unknown
        )
        if isinstance(answer, Refusal):
            answer.raise_()
        return answer

    async def read(self, asked: Asked, query: Callable[[Tables], T]) -> T:
        """Run a query. The read is linearizable unless the request allows ``stale``."""
        reading = self.store.read(query, stale=asked.request.stale)
        return await self.until(asked.deadline, reading, _not_read)

    async def read_now(self, asked: Asked, query: Callable[[Tables], T]) -> T:
        """Run a linearizable query, even if the request allows ``stale``."""
        return await self.until(asked.deadline, self.store.read(query), _not_read)

    async def shown(self, asked: Asked, query: Callable[[Tables], T]) -> object:
        """Run a query for a response, and mark the response if it may be stale."""
        answer = await self.read(asked, query)
        if not asked.request.stale:
            return answer
        plain: dict[str, Any] = msgspec.to_builtins(answer)
        return {**plain, "stale": True}

    def until(
        self, deadline: float, waited: Deferred[T], late: Callable[[], Refused]
    ) -> Deferred[T]:
        """Wait for a Deferred. At the deadline, fail with ``timeout_error()``."""
        clock = self.seams.clock
        return within(clock, deadline - clock.seconds(), waited, late)

    # --- Sessions --------------------------------------------------------------------

    def session(self, asked: Asked) -> str:
        """Return the hash of the request's session token.

        :raises Refused: ``unauthenticated`` if there is no token, or another group
            issued it.
        """
        token = asked.request.session
        if token is None or token.partition(".")[0] != self.store.group.name:
            UNAUTHENTICATED.raise_()
        return hashed(token)

    def user(self, asked: Asked) -> Callable[[Tables], str]:
        """Return a query for the session's user. It raises ``unauthenticated``."""
        session = self.session(asked)
        now = self.store.now()

        def query(tables: Tables) -> str:
            user = session_user(tables, session, time_at(tables, now))
            return user or UNAUTHENTICATED.raise_()

        return query


def _outcome_unknown() -> Refused:
    return Refused(
        "timeout",
        "not applied in time: it may or may not be done, and asking again with the"
        " same key finds out",
    )


def _not_read() -> Refused:
    return Refused("unavailable", "the read was not confirmed in time: try again")
