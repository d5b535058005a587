"""Request dispatch, and the helpers that the handlers of all groups share."""

from collections.abc import Awaitable, Callable, Iterable, Mapping
from functools import partial
from typing import Any

import msgspec
from msgspec.structs import force_setattr, replace
from twisted.internet.defer import CancelledError, Deferred, fail
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.store import Store, Versions
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.arguments import Arguments, RequireVersion
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api import calls
from cartnet.shop.api.annotations import Needs, annotated_fields
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.call import AnyCall, Call
from cartnet.shop.api.errors import read_timed_out, still_upgrading
from cartnet.shop.api.identity import WHOAMI
from cartnet.shop.api.idle_sessions import SessionKeepAlive
from cartnet.shop.api.request_context import (
    Handler,
    RequestContext,
    Response,
    StaleResponse,
)
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.stored_rejections import reword
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.tokens import hash_token


class Listener:
    """Base class of the handlers that have feeds or background work."""

    def on_elected(self) -> None:
        """React to this replica becoming the leader."""

    def on_applied(self) -> None:
        """React to newly applied log entries."""

    def stop(self) -> None:
        """End all subscriptions and background work."""


class Dispatcher:
    """Decodes a request's arguments, sets its deadline and calls its handler.

    A feature's handlers register themselves here when they are created.

    :ivar listeners: The handlers that are told about the replica's events, in order.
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
            store, environment.real_clock, idle_minutes
        )
        self.guard: Callable[[RequestContext], Awaitable[None] | None] | None = None
        self._served: dict[str, tuple[AnyCall, Handler]] = {}
        self.listeners: list[Listener] = []
        # A dict serves as an ordered set, so that cancellation order is deterministic.
        self._in_flight: dict[Deferred[object], None] = {}
        self._stopped = False
        # Every group serves the calls with which the cluster stops accepting processes
        # of older releases.
        self.serve(calls.GET_VERSIONS, self._get_versions)
        self.serve(calls.REQUIRE_VERSION, self._require_version)

    def serves(self, call: str) -> bool:
        """Return whether a handler is registered for a call."""
        return call in self._served

    def serve[A: Arguments, T](self, call: Call[A, T], handler: Handler[A, T]) -> None:
        """Register the handler of a call."""
        assert not self.serves(call.name), f"{call.name} has a handler already"
        if needs := annotated_fields(call.arguments, Needs):
            handler = partial(self._check_arguments, needs, handler)
        # The version of a command is checked when it is proposed.
        if call.command is None and call.since > versions.FIRST:
            handler = partial(self._check_version, handler)
        if call.direct and call.audit is not None:
            handler = partial(self._audited, handler)
        self._served[call.name] = call, self.session_keep_alive.wrap(handler)

    def serve_unchecked[A: Arguments](
        self, call: Call[A, Any], handler: Handler[A]
    ) -> None:
        """Register a handler whose result differs from the response that clients get.

        For example, a shard returns a cart to which the balancer then adds prices.
        """
        self.serve(call, handler)

    def serve_rest(self, definitions: Iterable[AnyCall]) -> None:
        """Register default handlers for this group's calls that have no handler yet.

        This applies only to calls that define a command or a query.
        """
        for call in definitions:
            if self.store.group.kind in call.kinds and not self.serves(call.name):
                if call.command is not None:
                    self.serve(call, self.propose_command)
                elif call.query is not None:
                    self.serve(call, partial(self._run_query, call.query))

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
        """Cancel the requests in flight. Their callers will not learn the outcome."""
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
        served = self._served.get(request.call)
        if served is None:
            raise ApiError(
                "bad_request",
                f"group {self.store.group.name} does not serve this call: send "
                "it to a balancer",
            )
        call, handler = served
        if not (call.direct or caller.trusted):
            raise ApiError(
                "forbidden",
                "this call is internal to the cluster: connect to a balancer instead",
            )
        args = call.decode(bytes(request.args), trusted=caller.trusted)
        if call.argument_versions.newest > self.store.version and not call.is_read:
            args = self._without_newer_arguments(call, args)
        deadline = self.environment.clock.seconds() + self.request_timeout
        context = RequestContext(request, caller, call, args, deadline)
        if "by" in call.trusted_fields and args.by:
            by = CallerId.parse(args.by)
            force_setattr(args, "by", by.name)  # A copy would be validated again.
            context.by_kind = by.kind
        if self.guard is not None and (admission := self.guard(context)) is not None:
            return _call_after(admission, handler, context)
        return handler(context)

    def _without_newer_arguments[A: Arguments](self, call: Call[A, Any], args: A) -> A:
        """Drop the arguments that older followers lack, or raise if one is in use."""
        if call.argument_versions.required_version(args) > self.store.version:
            raise self._still_upgrading()
        older = call.argument_versions.drop_unused(args, self.store.version)
        try:
            return msgspec.convert(older, call.arguments)
        except msgspec.ValidationError:
            # The call does nothing but clear a newer field.
            raise self._still_upgrading() from None

    async def _check_version(self, handler: Handler, context: RequestContext) -> Any:
        if self.store.version < context.call.since:
            raise self._still_upgrading()
        return await handler(context)

    async def _check_arguments(
        self, needs: Mapping[str, Needs], handler: Handler, context: RequestContext
    ) -> Any:
        for name, annotation in needs.items():
            is_given = getattr(context.args, name) is not None
            if is_given and self.store.version < annotation.since:
                is_shard = self.store.group.kind == "shard"
                raise still_upgrading(
                    "this shard" if is_shard else "the inventory",
                    f"omit {annotation.noun} until the upgrade has finished",
                    argument=name,
                )
        return await handler(context)

    def _still_upgrading(self) -> ApiError:
        name = self.store.group.name
        return still_upgrading(name, "try again when the upgrade has finished")

    def _audited(self, handler: Handler, context: RequestContext) -> Awaitable[Any]:
        """Run a handler, and write the call to the audit log.

        A call that a balancer has forwarded is not logged here, as the balancer logs
        it.
        """
        return (
            handler(context)
            if context.caller.trusted
            else self._audit.call_and_log(handler, context)
        )

    async def _session_user(self, context: RequestContext) -> str:
        call, whoami = self._served[WHOAMI.name]
        result: Any = await whoami(replace(context, call=call))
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

    async def _get_versions(self, _: RequestContext) -> Versions:
        return self.store.versions()

    async def _require_version(self, context: RequestContext[RequireVersion]) -> object:
        store, version = self.store, context.args.version
        if store.version < version:
            raise self._still_upgrading()
        required = store.require_version(version)
        await self.wait_until(context.deadline, required, _outcome_unknown)
        return {}

    # --- Writes and reads ------------------------------------------------------------

    def build_command(
        self, context: RequestContext, session: str | None
    ) -> KeyedCommand:
        """Build the command that the call's definition specifies."""
        key = context.request.key
        command: KeyedCommand = context.call.build_command(session, key, context.args)
        if context.by_kind and isinstance(command, KeyedCommand):
            return replace(command, by_kind=context.by_kind)
        return command

    async def propose_command(self, context: RequestContext) -> Any:
        """Propose the call's command.

        This is the default handler of a call that defines a command. If the call is
        routed by session, the command includes the session, and the state machine must
        check that session when it applies the command. For any other call, a balancer
        has already checked the caller.
        """
        is_by_session = context.call.group == "session"
        session = self.session_hash(context) if is_by_session else None
        return await self.propose(
            self.build_command(context, session), context.deadline
        )

    async def _run_query(
        self, query: Callable[[Tables, Any], object], context: RequestContext
    ) -> object:
        read = self.read_response if context.call.is_read else self.read_linearizable
        return await read(context, lambda tables: query(tables, context.args))

    async def propose(self, command: Command, deadline: float) -> CommandResult:
        """Propose a command and return its result.

        :raises ApiError: The command's rejection, or ``timeout`` at the deadline. After
            a timeout the command may still be applied.
        """
        if command.since > self.store.version:
            # A follower that runs an older release could not apply this command.
            raise self._still_upgrading()
        result = await self.wait_until(
            deadline, self.store.propose(command), _outcome_unknown
        )
        if isinstance(result, CommandRejected):
            result.raise_()
        return result

    async def read[T](self, context: RequestContext, query: Callable[[Tables], T]) -> T:
        """Run a query. The read is linearizable unless the request allows ``stale``."""
        reading = self.store.read(query, stale=context.request.stale)
        return await self.wait_until(context.deadline, reading, read_timed_out)

    async def read_linearizable[T](
        self, context: RequestContext, query: Callable[[Tables], T]
    ) -> T:
        """Run a linearizable query, even if the request allows ``stale``."""
        return await self.wait_until(
            context.deadline, self.store.read(query), read_timed_out
        )

    async def read_response[T](
        self, context: RequestContext, query: Callable[[Tables], T]
    ) -> Response[T]:
        """Run a query for a response, and mark the response if it may be stale."""
        result = await self.read(context, query)
        if not context.request.stale:
            return result
        fields: dict[str, Any] = msgspec.to_builtins(result)
        return StaleResponse({**fields, "stale": True})

    def wait_until[T](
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
        """Return a query that finds the username of the request's session.

        The query raises the error ``unauthenticated`` if the session is not valid.
        """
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
