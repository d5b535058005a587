"""Dispatches the console's calls, from both HTTP and WebSockets."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeAlias, cast

from twisted.internet.defer import Deferred, DeferredLock
from twisted.python.failure import Failure

from cartnet.base.errors import Code, Refused
from cartnet.base.timeouts import within
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.api.admin_commands import VERBS
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.request_context import Asked
from cartnet.shop.api.session_watch import Guarded
from cartnet.supervisor.interfaces import observe
from cartnet.web.definitions import CONSOLE_CALLS

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.replication.replica.interfaces import Caller, Sink, Subscription
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.api.router import Router
    from cartnet.supervisor.cluster import Cluster
    from cartnet.web.cluster_rights import Operators
    from cartnet.web.monitoring.report import EventKind

Answered: TypeAlias = Callable[[str, float, Code | None], None]
"""A callback that receives each finished call's name, duration in seconds and error
code (None on success).
"""

_AUDITED: Final = frozenset({"control_replica", "transfer"})
_TO_THE_CLUSTER: Final = _AUDITED | {"get_log", "get_history"}
"""The calls that administer replicas rather than the shop."""

_ON_REPLICAS: Final = frozenset({"status", "heartbeat"})


class Observed(Protocol):
    """The interface of :class:`cartnet.web.monitoring.observer.Observer` used here."""

    def report(self) -> Awaitable[object]:
        """Return the current :class:`cartnet.web.monitoring.report.ClusterReport`."""

    def subscribe(self, sink: Sink) -> Subscription:
        """Start sending cluster reports to ``sink``."""

    def noted(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Record an action of the user ``by`` on the timeline."""


class Carts(Protocol):
    """The interface of ``LiveCarts`` that the dispatcher uses."""

    def watch(self, asked: Asked) -> Awaitable[Watching]:
        """Watch the cart of the request's session.

        :raises Refused: ``unauthenticated``, ``forbidden`` or ``unavailable``.
        """


class ConsoleCalls:
    """Passes shop calls to the router and handles cluster calls itself."""

    def __init__(
        self,
        router: Router,
        operators: Operators,
        cluster: Cluster,
        observed: Observed,
        history: Callable[[int], Deferred[Any]],
        carts: Carts,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
    ) -> None:
        """:param history: reads the stored history of a given number of past seconds.
        :param request_timeout: the deadline of each request, in seconds.
        :param logger: the process's logger, which also receives the audit lines.
        """
        self._router = router
        self._operators = operators
        self._cluster = cluster
        self._observed = observed
        self._carts = carts
        self._clock = seams.clock
        self._request_timeout = request_timeout
        self._logger = logger
        self._history = history
        self._reading = DeferredLock()
        self._users = router.users
        self._audit = Audit(self._users, seams.clock, logger)
        self._on_logout: list[Callable[[str], None]] = []
        self._on_answer: list[Answered] = []
        methods: dict[str, Callable[[Asked], Awaitable[object]]] = {
            "watch_cart": carts.watch,
            "watch_cluster": self._watch_cluster,
            "get_cluster": self._get_cluster,
            "control_replica": self._control_replica,
            "transfer": self._transfer,
            "get_log": self._get_log,
            "get_history": self._get_history,
        }
        self._methods = self._audit.around(methods, _AUDITED)
        assert self._methods.keys() == CONSOLE_CALLS.keys()

    def on_logout(self, listener: Callable[[str], None]) -> None:
        """Call ``listener`` with each session that logs out through this console."""
        self._on_logout.append(listener)

    def on_answer(self, listener: Answered) -> None:
        """Call ``listener`` whenever a call finishes."""
        self._on_answer.append(listener)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle a request and fire with its result (Struct, dict, Raw or Watching).

        Errors are reported as :class:`~cartnet.base.errors.Refused`. If an operation on
        replicas misses its deadline, the call fails with ``timeout`` but the operation
        continues.
        """
        began = self._clock.seconds()
        answer = Deferred.fromCoroutine(self._do(request, caller))
        if request.call in _TO_THE_CLUSTER:
            answer = self._in_time(answer.addErrback(self._failed, request.call))
        return answer.addBoth(self._answered, request.call, began)

    async def _do(self, request: Request, caller: Caller) -> object:
        method = self._methods.get(request.call)
        if method is not None:
            call = CONSOLE_CALLS[request.call]
            args = call.decode(bytes(request.args), trusted=False)
            deadline = self._clock.seconds() + self._request_timeout
            return await method(Asked(request, caller, args, deadline))
        if request.call in _ON_REPLICAS:
            raise Refused(
                "bad_request", f"{request.call} is for replica ports, not for a console"
            )
        answer = await self._router.call(request, caller)
        if request.call == "logout":
            assert request.session is not None, "it was just logged out"
            self._operators.forget(request.session)
            for listener in self._on_logout:
                listener(request.session)
        return answer

    def _in_time(self, doing: Deferred[Any]) -> Deferred[Any]:
        """Apply the request timeout to the result without cancelling the operation."""
        answer = observe(doing)
        doing.addErrback(lambda _: None)  # ``result`` reports the error.
        return within(self._clock, self._request_timeout, answer, _late)

    def _answered(self, outcome: Any, call: str, began: float) -> Any:
        code: Code | None = None
        if isinstance(outcome, Failure):
            refused = outcome.value
            code = refused.code if isinstance(refused, Refused) else "internal"
        seconds = self._clock.seconds() - began
        for listener in self._on_answer:
            listener(call, seconds, code)
        return outcome

    def _failed(self, failure: Failure, call: str) -> Failure:
        if failure.check(Refused):
            return failure
        self._logger.failure("{call} failed", failure, call=call)
        return Failure(Refused("internal", "that failed for a reason that the log has"))

    # --- Cluster calls ---

    async def _confirm(self, asked: Asked) -> str:
        session = asked.request.session
        user = await self._operators.confirm(session, asked.deadline)
        assert session is not None, "it has been confirmed"
        self._users.note(session, user)
        return user

    async def _watch_cluster(self, asked: Asked) -> Watching:
        await self._confirm(asked)
        session = asked.request.session

        async def confirm() -> None:
            deadline = self._clock.seconds() + self._request_timeout
            await self._operators.confirm(session, deadline)

        return Watching(
            lambda sink: Guarded(
                sink, self._observed.subscribe(sink), confirm, self._clock, self._logger
            )
        )

    async def _get_cluster(self, asked: Asked) -> object:
        await self._confirm(asked)
        return await self._observed.report()

    async def _control_replica(self, asked: Asked) -> object:
        user = await self._confirm(asked)
        command, name = asked.args.command, asked.args.replica
        await self._cluster.control(command, name)
        done = VERBS[command].past
        kind = cast("EventKind", VERBS[command].event or done)
        group = self._cluster.everyone.group_of(name).name
        self._observed.noted(kind, group, name, f"{name} was {done}", user)
        return {"done": f"{done} {name}"}

    async def _transfer(self, asked: Asked) -> object:
        user = await self._confirm(asked)
        group, target = asked.args.group, asked.args.to
        await self._cluster.transfer(group, target)
        text = f"{group} was transferred to {target}"
        self._observed.noted("transferred", group, target, text, user)
        return {"done": f"transferred {group} to {target}"}

    async def _get_history(self, asked: Asked) -> object:
        await self._confirm(asked)
        # Read one history at a time, to leave the other threads free for password
        # hashing.
        return await self._reading.run(self._history, asked.args.seconds)

    async def _get_log(self, asked: Asked) -> object:
        try:
            await self._confirm(asked)
        except Refused as refused:
            # The page polls this call, so only denied requests are audited.
            await self._users.learn(asked)
            self._audit.note(asked, asked.request.session, refused.code)
            raise
        lines = await self._cluster.log_lines(asked.args.replica, asked.args.lines)
        return {"lines": lines}


def _late() -> Refused:
    return Refused("timeout", "no answer in time; it may have been done")
