"""Every call that the console answers, whoever asks by whichever protocol."""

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
"""Told of every answer: the call, the seconds it took, the code of its error if any."""

_AUDITED: Final = frozenset({"control_replica", "transfer"})
_TO_THE_CLUSTER: Final = _AUDITED | {"get_log", "get_history"}
"""Calls by which the operator looks after the replicas, not after the shop."""

_ON_REPLICAS: Final = frozenset({"status", "heartbeat"})


class Observed(Protocol):
    """What is known of the cluster
    (:class:`cartnet.web.monitoring.observer.Observer`)."""

    def report(self) -> Awaitable[object]:
        """The cluster now: a :class:`cartnet.web.monitoring.report.ClusterReport`."""

    def subscribe(self, sink: Sink) -> Subscription:
        """Send it reports, from now on."""

    def noted(
        self, kind: EventKind, group: str, replica: str | None, text: str, by: str
    ) -> None:
        """Put on the timeline what the user ``by`` has done."""


class Carts(Protocol):
    """Live carts (:class:`cartnet.web.websocket.live_carts.Carts`)."""

    def watch(self, asked: Asked) -> Awaitable[Watching]:
        """Watch the cart of the request's session.

        Refused: ``unauthenticated``, ``forbidden``, ``unavailable``.
        """


class ConsoleCalls:
    """Answers the shop's calls as a balancer does, and the operator's by itself."""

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
        """
        :param history: reads what is kept of the last so many seconds.
        :param request_timeout: seconds within which a request is answered.
        :param logger: the process's, which keeps what operators did.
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
        """Tell ``listener`` each session that is logged out through this console."""
        self._on_logout.append(listener)

    def on_answer(self, listener: Answered) -> None:
        """Tell ``listener`` of every answer."""
        self._on_answer.append(listener)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Do one request; fire with its ``ok`` (a Struct, a dict, Raw or Watching).

        Fails with :class:`~cartnet.base.errors.Refused`. What the operator asks of the
        replicas goes on where its answer is late: that is ``timeout``.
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
        """An answer in time, which what is being done goes on after."""
        answer = observe(doing)
        doing.addErrback(lambda _: None)  # The answer has it.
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

    # --- The operator's --------------------------------------------------------------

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
        # One at a time: the other threads are for passwords.
        return await self._reading.run(self._history, asked.args.seconds)

    async def _get_log(self, asked: Asked) -> object:
        try:
            await self._confirm(asked)
        except Refused as refused:
            # Pages ask again and again, so only that one may not is kept.
            await self._users.learn(asked)
            self._audit.note(asked, asked.request.session, refused.code)
            raise
        lines = await self._cluster.log_lines(asked.args.replica, asked.args.lines)
        return {"lines": lines}


def _late() -> Refused:
    return Refused("timeout", "no answer in time; it may have been done")
