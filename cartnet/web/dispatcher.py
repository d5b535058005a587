"""Dispatches the API calls that reach the web server by HTTP or WebSocket."""

from collections.abc import Awaitable, Callable
from typing import Any, Final, Protocol, cast

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred, DeferredLock
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError, Code
from cartnet.base.timeouts import observe, with_timeout
from cartnet.replication.cluster.topology import describe_group
from cartnet.replication.replica.interfaces import (
    Caller,
    Sink,
    Subscription,
    WatchResult,
)
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.results import Session
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.call import Call
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.responses import Done, LogTail
from cartnet.shop.api.session_watch import SessionCheckedSubscription
from cartnet.shop.assembly.router import Router
from cartnet.shop.payments.results import StripeStatus
from cartnet.shop.shards.calls import AddShardArgs
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.shard_admin import ChangedShard, ShardSummary
from cartnet.web import definitions as calls
from cartnet.web.cluster_rights import ClusterAuthorizer
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.report import ClusterReport, EventKind, HistoryReport, ShardsReport

type CallListener = Callable[[str, float, Code | None], None]
"""A callback that receives each finished call's name, duration in seconds and error
code (None on success).
"""

_ADMIN_CALLS: Final = frozenset(
    {"control_replica", "transfer", "create_shard", "control_shard"}
    | {"get_shards", "get_log", "get_history"}
)
"""The calls that administer replicas rather than the shop."""

_REPLICA_ONLY_CALLS: Final = frozenset({"status", "heartbeat"})


class ClusterStateSource(Protocol):
    """The interface of ``ClusterObserver`` that the dispatcher uses."""

    def report(self) -> Awaitable[ClusterReport]:
        """Return the current state of the cluster."""

    def has_problem(self, kind: str) -> bool:
        """Return whether the latest report lists a problem of this kind."""

    def subscribe(self, sink: Sink) -> Subscription:
        """Start sending cluster reports to ``sink``."""

    def record_action(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Add an admin action to the cluster's timeline. ``by`` is the username."""


class CartWatcher(Protocol):
    """The interface of ``LiveCarts`` that the dispatcher uses."""

    def watch(self, context: RequestContext) -> Awaitable[WatchResult]:
        """Subscribe to changes of the cart that belongs to the request's session.

        :raises ApiError: ``unauthenticated``, ``forbidden`` or ``unavailable``.
        """


class ConsoleDispatcher:
    """Routes shop calls to their groups, and handles cluster admin calls itself."""

    def __init__(
        self,
        router: Router,
        authorizer: ClusterAuthorizer,
        cluster: Cluster,
        observer: ClusterStateSource,
        history: Callable[[int], Deferred[HistoryReport]],
        carts: CartWatcher,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
    ) -> None:
        """:param history: given N, reads the last N seconds of monitoring history.
        :param request_timeout: the deadline of each request, in seconds.
        :param logger: the process's logger, which also receives the audit lines.
        """
        self._router = router
        self._authorizer = authorizer
        self._cluster = cluster
        self._observer = observer
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        self._request_timeout = request_timeout
        self._logger = logger
        self._history = history
        self._history_lock = DeferredLock()
        self._users = router.users
        self._audit = Audit(self._users, environment.clock, logger)
        self._logout_listeners: list[Callable[[str], None]] = []
        self._call_listeners: list[CallListener] = []
        self._methods: dict[str, Handler] = {}
        self._serve(calls.WATCH_CART, carts.watch)
        self._serve(calls.WATCH_CLUSTER, self._watch_cluster)
        self._serve(calls.GET_CLUSTER, self._get_cluster)
        self._serve(calls.CONTROL_REPLICA, self._control_replica)
        self._serve(calls.TRANSFER, self._transfer)
        self._serve(calls.GET_SHARDS, self._get_shards)
        self._serve(calls.CREATE_SHARD, self._create_shard)
        self._serve(calls.CONTROL_SHARD, self._control_shard)
        self._serve(calls.GET_LOG, self._get_log)
        self._serve(calls.GET_HISTORY, self._get_history)
        assert self._methods.keys() == CONSOLE_CALLS.keys()

    def _serve[A: Arguments, R](self, call: Call[A, R], handler: Handler[A, R]) -> None:
        self._methods[call.name] = self._audit.wrap(call, handler)

    def add_logout_listener(self, listener: Callable[[str], None]) -> None:
        """Call ``listener`` with each session that logs out through this console."""
        self._logout_listeners.append(listener)

    def add_call_listener(self, listener: CallListener) -> None:
        """Call ``listener`` whenever a call finishes."""
        self._call_listeners.append(listener)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle a request; fire with its result (Struct, dict, Raw or WatchResult).

        Errors are reported as :class:`~cartnet.base.errors.ApiError`. If an operation
        on replicas misses its deadline, the call fails with ``timeout`` but the
        operation continues.
        """
        started_at = self._real_clock.seconds()
        if request.call in self._methods or request.call in _REPLICA_ONLY_CALLS:
            result = Deferred.fromCoroutine(self._serve_here(request, caller))
        else:
            result = self._router.call(request, caller)
        if request.call in ("create_guest", "logout"):
            result.addCallback(self._on_session_changed, request)
        elif request.call == "get_stripe_status":
            result.addCallback(self._add_stripe_problem)
        elif request.call in _ADMIN_CALLS:
            result = self._with_timeout(
                result.addErrback(self._to_api_error, request.call)
            )
        return result.addBoth(self._notify_listeners, request.call, started_at)

    async def receive_stripe_event(self, body: bytes, signature: str | None) -> None:
        """Handle a webhook request from Stripe. Return once its effect is durable."""
        stripe = self._router.stripe
        if stripe is None:
            raise ApiError("not_found", "this shop does not use Stripe")
        event = stripe.api.parse_event(body, signature)
        if event is not None:
            await stripe.handle_event(event)

    async def _serve_here(self, request: Request, caller: Caller) -> object:
        method = self._methods.get(request.call)
        if method is None:
            raise ApiError(
                "bad_request",
                f"{request.call} is available only on replica ports, not on a console",
            )
        call = CONSOLE_CALLS[request.call]
        args = call.decode(bytes(request.args), trusted=False)
        deadline = self._clock.seconds() + self._request_timeout
        return await method(RequestContext(request, caller, call, args, deadline))

    def _on_session_changed(self, result: object, request: Request) -> object:
        if request.call == "create_guest":
            # Cache the new session's user. Otherwise the rate limiter would have to ask
            # the shard for it when the guest makes further calls.
            guest = msgspec.json.decode(msgspec.json.encode(result), type=Session)
            self._users.put(guest.session, guest.user)
        else:
            assert request.session is not None, "a successful logout has a session"
            self._authorizer.forget(request.session)
            for listener in self._logout_listeners:
                listener(request.session)
        return result

    def _add_stripe_problem(self, status: Any) -> StripeStatus:
        """Add what other processes report, since the router knows only this one."""
        is_failing = status.payments_failing or self._observer.has_problem("stripe")
        return replace(cast("StripeStatus", status), payments_failing=is_failing)

    def _with_timeout(self, operation: Deferred[Any]) -> Deferred[Any]:
        """Apply the request timeout to the result without cancelling the operation."""
        result = observe(operation)
        operation.addErrback(lambda _: None)  # ``result`` reports the error.
        return with_timeout(self._clock, self._request_timeout, result, _timeout_error)

    def _notify_listeners(self, outcome: Any, call: str, started_at: float) -> Any:
        code: Code | None = None
        if isinstance(outcome, Failure):
            error = outcome.value
            code = error.code if isinstance(error, ApiError) else "internal"
        seconds = self._real_clock.seconds() - started_at
        for listener in self._call_listeners:
            listener(call, seconds, code)
        return outcome

    def _to_api_error(self, failure: Failure, call: str) -> Failure:
        if failure.check(ApiError):
            return failure
        self._logger.failure("{call} failed", failure, call=call)
        return Failure(ApiError("internal", "internal error; see the console's log"))

    # --- Cluster calls ---

    async def _authorize(self, context: RequestContext) -> str:
        session = context.request.session
        user = await self._authorizer.confirm(session, context.deadline)
        assert session is not None, "an authorised request has a session"
        self._users.put(session, user)
        return user

    async def _watch_cluster(self, context: RequestContext) -> WatchResult:
        await self._authorize(context)
        session = context.request.session

        async def confirm() -> None:
            deadline = self._clock.seconds() + self._request_timeout
            await self._authorizer.confirm(session, deadline)

        return WatchResult(
            lambda sink: SessionCheckedSubscription(
                sink,
                self._observer.subscribe(sink),
                confirm,
                self._real_clock,
                self._logger,
            )
        )

    async def _get_cluster(self, context: RequestContext) -> ClusterReport:
        await self._authorize(context)
        return await self._observer.report()

    async def _control_replica(
        self, context: RequestContext[calls.ControlReplica]
    ) -> Done:
        user = await self._authorize(context)
        command, name = context.args.command, context.args.replica
        await self._cluster.control(command, name)
        past_tense = ADMIN_COMMANDS[command].past_tense
        kind = cast("EventKind", ADMIN_COMMANDS[command].event or past_tense)
        group = self._cluster.combined_topology.group_of(name).name
        self._observer.record_action(
            kind, group, name, f"{name} was {past_tense}", user
        )
        return Done(f"{past_tense} {name}")

    async def _transfer(self, context: RequestContext[calls.Transfer]) -> Done:
        user = await self._authorize(context)
        group, target = context.args.group, context.args.to
        await self._cluster.transfer(group, target)
        text = f"{describe_group(group)} was transferred to {target}"
        self._observer.record_action("transferred", group, target, text, user)
        return Done(f"transferred {group} to {target}")

    async def _get_shards(self, context: RequestContext) -> ShardsReport:
        await self._authorize(context)
        shards = self._cluster.shards
        return ShardsReport(shards.known(), shards.suggest())

    async def _create_shard(
        self, context: RequestContext[AddShardArgs]
    ) -> ShardSummary:
        await self._authorize(context)
        args = context.args
        return await self._cluster.shards.add(args.name, args.addresses, wait=False)

    async def _control_shard(
        self, context: RequestContext[calls.ControlShard]
    ) -> ChangedShard:
        await self._authorize(context)
        args = context.args
        return await self._cluster.shards.change(args.command, args.name, wait=False)

    async def _get_history(
        self, context: RequestContext[calls.GetHistory]
    ) -> HistoryReport:
        await self._authorize(context)
        # Read one history at a time, to leave the other threads free for password
        # hashing.
        return await self._history_lock.run(self._history, context.args.seconds)

    async def _get_log(self, context: RequestContext[calls.GetLog]) -> LogTail:
        try:
            await self._authorize(context)
        except ApiError as error:
            # The operator's page polls this call, so only denied requests are audited.
            await self._users.load(context)
            self._audit.log(context, context.request.session, error.code)
            raise
        lines = await self._cluster.log_lines(context.args.replica, context.args.lines)
        return LogTail(tuple(lines))


def _timeout_error() -> ApiError:
    return ApiError(
        "timeout", "the request timed out; it may or may not have taken effect"
    )
