"""Request dispatch, and the helpers that the handlers of all groups share."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec
from twisted.internet.defer import CancelledError, Deferred, fail
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import time_at
from cartnet.shop.api.audit import AUDITED, Audit
from cartnet.shop.api.errors import read_timed_out, still_upgrading
from cartnet.shop.api.idle_sessions import SessionKeepAlive
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.assembly.definitions import CALLS, decode_arguments
from cartnet.shop.assembly.witnesses import KnownGroups, known_groups
from cartnet.shop.machines.stored_rejections import reword
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.tokens import hash_token

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.logger import Logger

    from cartnet.base.environment import Environment
    from cartnet.replication.objects.commands import Command
    from cartnet.replication.objects.machine import CommandResult
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.machines.commands import KeyedCommand

T = TypeVar("T")


class Dispatcher:
    """Decodes a request's arguments, sets its deadline and calls its handler.

    Each feature has a class of handlers, which registers them here when it is created.

    :ivar guard: Sees each request before its handler. It returns None to admit the
        request at once, or an awaitable that delays the request or rejects it.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    :param idle_minutes: The idle timeout of sessions, or None if there is none.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        *,
        idle_minutes: int | None = None,
    ) -> None:
        self.store = store
        self.environment = environment
        self.request_timeout = request_timeout
        self.logger = logger
        self.on_fatal_error = on_fatal_error
        self._audit = Audit(
            SessionUserCache(self._session_user), environment.clock, logger
        )
        self.session_keep_alive = SessionKeepAlive(
            store, environment.clock, idle_minutes
        )
        self.guard: Callable[[RequestContext], Awaitable[None] | None] | None = None
        self._handlers: dict[str, Handler] = {}
        self._internal: set[str] = set()
        # A dict serves as an ordered set, so that cancellation order is deterministic.
        self._in_flight: dict[Deferred[object], None] = {}
        self._stopped = False
        # Every group serves the calls of the modules release_gate and witnesses.
        self.add_internal(
            {
                "get_versions": self._get_versions,
                "require_version": self._require_version,
                "list_known_groups": self._list_known_groups,
            }
        )

    def serves(self, call: str) -> bool:
        """Return whether a handler is registered for a call."""
        return call in self._handlers

    def add_public(self, handlers: Mapping[str, Handler]) -> None:
        """Register handlers, by call name, that any client may call."""
        audited = {
            name: partial(self._audited, handler) if name in AUDITED else handler
            for name, handler in handlers.items()
        }
        self._handlers |= self.session_keep_alive.wrap(audited)

    def add_internal(self, handlers: Mapping[str, Handler]) -> None:
        """Register handlers, by call name, that only trusted processes may call."""
        self._handlers |= self.session_keep_alive.wrap(handlers)
        self._internal.update(handlers)

    def dispatch(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. The Deferred fails with ``ApiError``."""
        try:
            result = self._call_handler(request, caller)
        except Exception:
            result = fail()
        # The most frequent handlers return a Deferred, to avoid the cost of a
        # coroutine.
        if type(result) is not Deferred:
            result = Deferred.fromCoroutine(result)
        if not result.called:
            self._in_flight[result] = None
        done: Deferred[object] = result.addBoth(self._on_done, result, request.call)
        return done

    def stop(self) -> None:
        """Cancel the requests in flight, whose callers cannot know the outcome."""
        self._stopped = True
        for result in list(self._in_flight):
            result.cancel()

    def _on_done(self, outcome: object, result: Deferred[object], call: str) -> object:
        self._in_flight.pop(result, None)
        return (
            self._handle_failure(outcome, call)
            if isinstance(outcome, Failure)
            else outcome
        )

    def _call_handler(self, request: Request, caller: Caller) -> Any:
        handler = self._handlers.get(request.call)
        if handler is None:
            raise ApiError(
                "bad_request",
                f"group {self.store.group.name} does not serve this call: send "
                "it to a balancer",
            )
        if request.call in self._internal and not caller.trusted:
            raise ApiError(
                "forbidden",
                "this call is internal to the cluster: connect to a balancer instead",
            )
        args = decode_arguments(request.call, request.args, trusted=caller.trusted)
        deadline = self.environment.clock.seconds() + self.request_timeout
        context = RequestContext(request, caller, args, deadline)
        if self.guard is not None and (admission := self.guard(context)) is not None:
            return _call_after(admission, handler, context)
        return handler(context)

    def _audited(self, handler: Handler, context: RequestContext) -> Awaitable[object]:
        """Write a call to the audit log, unless a forwarding balancer does that."""
        return (
            handler(context)
            if context.caller.trusted
            else self._audit.call_and_log(handler, context)
        )

    async def _session_user(self, context: RequestContext) -> str:
        result: Any = await self._handlers["whoami"](context)
        return str(result["user"])

    def _handle_failure(self, failure: Failure, call: str) -> Failure:
        if failure.check(CancelledError) and self._stopped:
            return Failure(ApiError("timeout", "the replica is stopping"))
        error = failure.value
        if (
            isinstance(error, ApiError)
            and (text := reword(error.message)) != error.message
        ):
            return Failure(ApiError(error.code, text, error.details))
        if failure.check(AssertionError):
            self.logger.failure(f"an assertion failed while handling {call}", failure)
            self.on_fatal_error(failure)
        return failure

    async def _get_versions(self, _: RequestContext) -> object:
        return self.store.versions()

    async def _require_version(self, context: RequestContext) -> object:
        store, version = self.store, context.args.version
        if store.version < max(version, versions.V7):
            raise still_upgrading(store.group.name, "try again when that has finished")
        required = store.require_version(version)
        await self.wait_until(context.deadline, required, _outcome_unknown)
        return {}

    async def _list_known_groups(self, context: RequestContext) -> object:
        store = self.store
        reading = store.read(partial(known_groups, store.group), stale=True)
        groups = await self.wait_until(context.deadline, reading, read_timed_out)
        return KnownGroups(store.name, groups)

    # --- Writes and reads ------------------------------------------------------------

    def build_command(
        self, context: RequestContext, session: str | None
    ) -> KeyedCommand:
        """Build the command that the call's definition specifies."""
        request = context.request
        return CALLS[request.call].build_command(session, request.key, context.args)

    async def propose(self, command: Command, deadline: float) -> CommandResult:
        """Propose a command and return its result.

        :raises ApiError: The command's rejection, or ``timeout`` at the deadline. After
            a timeout the command may still be applied.
        """
        if command.since > self.store.version:
            # A follower of an older release could not apply it.
            raise still_upgrading(
                self.store.group.name, "try again when that has finished"
            )
        result = await self.wait_until(
            deadline, self.store.propose(command), _outcome_unknown
        )
        if isinstance(result, CommandRejected):
            result.raise_()
        return result

    async def read(self, context: RequestContext, query: Callable[[Tables], T]) -> T:
        """Run a query. The read is linearizable unless the request allows ``stale``."""
        reading = self.store.read(query, stale=context.request.stale)
        return await self.wait_until(context.deadline, reading, read_timed_out)

    async def read_linearizable(
        self, context: RequestContext, query: Callable[[Tables], T]
    ) -> T:
        """Run a linearizable query, even if the request allows ``stale``."""
        return await self.wait_until(
            context.deadline, self.store.read(query), read_timed_out
        )

    async def read_response(
        self, context: RequestContext, query: Callable[[Tables], T]
    ) -> object:
        """Run a query for a response, and mark the response if it may be stale."""
        result = await self.read(context, query)
        if not context.request.stale:
            return result
        fields: dict[str, Any] = msgspec.to_builtins(result)
        return {**fields, "stale": True}

    def wait_until(
        self,
        deadline: float,
        deferred: Deferred[T],
        timeout_error: Callable[[], ApiError],
    ) -> Deferred[T]:
        """Wait for a Deferred. At the deadline, fail with ``timeout_error()``."""
        clock = self.environment.clock
        return with_timeout(clock, deadline - clock.seconds(), deferred, timeout_error)

    # --- Sessions --------------------------------------------------------------------

    def session_hash(self, context: RequestContext) -> str:
        """Return the hash of the request's session token.

        :raises ApiError: ``unauthenticated`` if there is no token, or another group
            issued it.
        """
        token = context.request.session
        if token is None or token.partition(".")[0] != self.store.group.name:
            UNAUTHENTICATED.raise_()
        return hash_token(token)

    def user_query(self, context: RequestContext) -> Callable[[Tables], str]:
        """Return a query for the session's user, which raises ``unauthenticated``."""
        session = self.session_hash(context)
        now = self.store.now()

        def query(tables: Tables) -> str:
            user = session_user(tables, session, time_at(tables, now))
            return user or UNAUTHENTICATED.raise_()

        return query


async def _call_after(
    admission: Awaitable[None], handler: Handler, context: RequestContext
) -> object:
    await admission
    return await handler(context)


def _outcome_unknown() -> ApiError:
    return ApiError(
        "timeout",
        "the write timed out and may still be applied: retry with the same "
        "idempotency key to get the result",
    )
