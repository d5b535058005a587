"""The console's dispatcher: shop calls, cluster calls and permissions."""

from typing import Any

import msgspec
import pytest
from twisted.internet.defer import Deferred, succeed
from twisted.logger import LogEvent
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import LOG_LINES_DEFAULT
from cartnet.replication.replica.interfaces import Sink, Subscription, WatchResult
from cartnet.shop.api.audit import AUDIT_OTHERS_PER_MINUTE_MAX
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.responses import Done, LogTail
from cartnet.shop.api.session_watch import OPERATOR_WATCH_SECONDS
from cartnet.shop.sessions.users import RIGHTS
from cartnet.web.cluster_rights import OPERATOR_TRUSTED_SECONDS, ClusterAuthorizer
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.dispatcher import ConsoleDispatcher
from cartnet.web.report import HistoryReport
from tests.replication.client.scripted import error, ok
from tests.replication.replica.listener_harness import logger
from tests.shop.api.balancer_fixture import (
    REQUEST_TIMEOUT,
    BalancerFixture,
    FakeCaller,
    request_for,
)
from tests.supervisor.replicas import Ports, Process, World, cluster_of

OPERATOR = "it.operator"
SHOPPER = "s1.ann"
ARGUMENTS: dict[str, dict[str, Any]] = {
    "control_replica": {"replica": "s1r1", "command": "kill"},
    "transfer": {"group": "s1", "to": "s1r1"},
    "create_shard": {"name": "s2", "addresses": ["127.0.0.1:1"]},
    "control_shard": {"name": "s1", "command": "close"},
    "get_history": {"seconds": 60},
    "get_log": {"replica": "s1r1"},
}
CLUSTER_CALLS = CONSOLE_CALLS.keys() - {"watch_cart"}


class _Watcher:
    def __init__(self, observed: FakeObserver, sink: Sink) -> None:
        self.observed, self.sink = observed, sink

    def wake(self) -> None:
        self.sink.send(b"woken")

    def cancel(self) -> None:
        self.observed.watchers.remove(self.sink)


class FakeSink:
    """A fake sink that records a watch's events."""

    writable = True

    def __init__(self, watching: WatchResult) -> None:
        self.events: list[bytes] = []
        self.ended: ApiError | None = None
        self.subscription = watching.subscribe(self)

    def send(self, event: bytes) -> None:
        self.events.append(event)

    def leave(self) -> None:
        if self.ended is None:
            self.end(ApiError("not_found", "cancelled"))

    def end(self, error: ApiError) -> None:
        self.ended = error
        self.subscription.cancel()


class FakeObserver:
    """A fake observer with a fixed report, which records actions.

    :ivar is_broken: set this to make recording an action raise an exception.
    :ivar watchers: the sinks of the active subscriptions.
    """

    def __init__(self) -> None:
        self.watchers: list[Sink] = []
        self.notes: list[tuple[Any, ...]] = []
        self.is_broken = False

    async def report(self) -> object:
        return {"cluster": "demo"}

    def subscribe(self, sink: Sink) -> Subscription:
        self.watchers.append(sink)
        return _Watcher(self, sink)

    def record_action(self, *note: Any) -> None:
        if self.is_broken:
            raise ZeroDivisionError("a secret")
        self.notes.append(note)


class FakeCarts:
    """A fake that checks for a session but never sends a cart."""

    async def watch(self, context: RequestContext) -> WatchResult:
        if context.request.session is None:
            raise ApiError("unauthenticated", "log in")
        return WatchResult(lambda sink: (_ for _ in ()).throw(NotImplementedError))


class ConsoleTestCase(SynchronousTestCase):
    """A dispatcher with scripted groups and a process of fake replicas."""

    def setUp(self) -> None:
        self.fixture = BalancerFixture()
        self.addCleanup(self.fixture.stop)
        self.inventory = self.fixture.inventory
        self.inventory.answer = self.inventory_reply
        self.fixture.shard.answer = lambda request: ok(
            user="ann", shard="s1", created_at=1
        )
        self.small = World()
        process = Process(self.small, self.small.clock, *self.small.topology.names)
        self.successResultOf(process.start())
        self.observed = FakeObserver()
        self.events: list[LogEvent] = []
        self.operators = ClusterAuthorizer(
            self.fixture.topology,
            self.fixture.clients,
            self.fixture.environment,
        )
        self.calls = ConsoleDispatcher(
            self.fixture.router,
            self.operators,
            cluster_of(self.small.clock, process, Ports(process)),
            self.observed,
            lambda seconds: succeed(HistoryReport([], [])),
            FakeCarts(),
            self.fixture.environment,
            REQUEST_TIMEOUT,
            logger(self.events),
        )

    def inventory_reply(self, request: dict[str, Any]) -> dict[str, Any]:
        if request["call"] == "find_staff":
            return ok(user="ann", rights=[])
        if request["call"] == "whoami" and request["session"] != OPERATOR:
            return error("unauthenticated")
        return ok(user="operator", shard=None, rights=list(RIGHTS))

    def start_call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> Deferred[Any]:
        request = request_for(call, ARGUMENTS.get(call) if args is None else args)
        request = msgspec.structs.replace(request, **fields)
        return self.calls.call(request, FakeCaller("192.0.2.7"))

    def call(self, call: str, *args: Any, **fields: Any) -> Any:
        """Make a call and advance the clock until it finishes."""
        pending = self.start_call(call, *args, **fields)

        async def wait() -> Any:
            return await pending

        return self.fixture.lb.run(wait())

    def error_code(self, call: str, *args: Any, **fields: Any) -> str:
        with self.assertRaises(ApiError) as caught:
            self.call(call, *args, **fields)
        return caught.exception.code

    def no_leader(self) -> None:
        """Make the inventory group lose its leader."""
        self.inventory.leads = False
        self.inventory.answer = lambda request: error("not_leader", leader=None)

    def pass_time(self, seconds: float) -> None:
        self.fixture.world.clock.run_for(seconds)

    def audited(self) -> list[str]:
        acts = [event["audit"] for event in self.events if "audit" in event]
        return [
            f"{a.who} at {a.address}: {a.what}"
            f" {' '.join(map(str, a.args.values()))}: {a.outcome}"
            for a in acts
        ]


class ShopTests(ConsoleTestCase):
    """The console handles the same shop calls as a balancer."""

    def test_call_is_routed_to_shard(self) -> None:
        """A customer's call goes to the session's shard."""
        result = self.call("whoami", session=SHOPPER)
        self.assertEqual(msgspec.json.decode(result)["user"], "ann")

    def test_unknown_call(self) -> None:
        """Unknown calls and replica-only calls are rejected."""
        for call in ("fly", "status", "heartbeat", "take", "supervise", "conservation"):
            self.assertEqual(self.error_code(call, {}), "bad_request", call)

    def test_bad_arguments(self) -> None:
        """The console's own calls validate their arguments."""
        for call, args in (
            ("control_replica", {"replica": "s1r1"}),
            ("control_replica", {"replica": "s1r1", "command": "explode"}),
            ("control_replica", {"replica": "../s1r1", "command": "kill"}),
            ("get_log", {"replica": "s1r1", "lines": 0}),
            ("get_log", {"replica": "s1r1", "lines": 1_001}),
            ("get_log", {"replica": "s1r1", "path": "/etc/passwd"}),
            ("transfer", {"group": "s1"}),
            ("watch_cluster", {"from": 1}),
        ):
            code = self.error_code(call, args, session=OPERATOR)
            self.assertEqual(code, "bad_request", (call, args))
        self.assertEqual(self.inventory.requests, [])

    def test_logout(self) -> None:
        """Logout listeners are called only after a successful logout."""
        notified: list[str] = []
        self.calls.add_logout_listener(notified.append)
        self.fixture.shard.answer = lambda request: error("unauthenticated")
        self.assertEqual(self.error_code("logout", session=SHOPPER), "unauthenticated")
        self.assertEqual(self.error_code("logout"), "unauthenticated")
        self.assertEqual(notified, [])

        self.fixture.shard.answer = lambda request: ok(user="ann")
        self.call("logout", session=SHOPPER)

        self.assertEqual(notified, [SHOPPER])

    def test_call_listeners(self) -> None:
        """Call listeners receive each call's name, duration and error code."""
        notified: list[tuple[str, float, str | None]] = []
        self.calls.add_call_listener(lambda *result: notified.append(result))
        self.call("whoami", session=SHOPPER)
        self.error_code("whoami")

        self.assertEqual(
            [(call, code) for call, _, code in notified],
            [("whoami", None), ("whoami", "unauthenticated")],
        )
        self.assertGreater(notified[0][1], 0)
        self.assertEqual(notified[1][1], 0)


class OperatorTests(ConsoleTestCase):
    """The permission check for cluster calls."""

    def test_operator_is_allowed(self) -> None:
        """The operator is allowed, after the inventory has confirmed the session."""
        self.assertIsInstance(self.call("watch_cluster", session=OPERATOR), WatchResult)
        report = self.call("get_cluster", session=OPERATOR)
        self.assertEqual(report, {"cluster": "demo"})
        self.assertEqual(self.inventory.calls, ["whoami", "whoami"])

    def test_others_are_rejected(self) -> None:
        """All other sessions are rejected, and nothing is done."""
        for call in CLUSTER_CALLS:
            self.assertEqual(self.error_code(call), "unauthenticated", call)
            self.assertEqual(self.error_code(call, session=SHOPPER), "forbidden", call)
            for session in ("it.other", "s9.x", "lb.x", "", "it"):
                code = self.error_code(call, session=session)
                self.assertEqual(code, "unauthenticated", (call, session))
        self.assertNotIn("s1r1 crashed", self.small.events)
        self.assertEqual(self.observed.notes, [])

    def test_without_a_leader(self) -> None:
        """Without an inventory leader, a recently confirmed session passes in time."""
        self.assertEqual(
            self.call("get_cluster", session=OPERATOR), {"cluster": "demo"}
        )
        self.no_leader()
        began = self.fixture.environment.clock.seconds()

        self.call("control_replica", session=OPERATOR)

        seconds = self.fixture.environment.clock.seconds() - began
        self.assertLess(seconds, REQUEST_TIMEOUT)
        self.assertIn("s1r1 crashed", self.small.events)
        self.assertEqual(self.error_code("get_cluster", session="it.x"), "unavailable")

    def test_cached_confirmation_expires(self) -> None:
        """A cached confirmation expires after an hour, or at logout."""
        self.call("get_cluster", session=OPERATOR)
        self.pass_time(OPERATOR_TRUSTED_SECONDS - 10)
        self.call("get_cluster", session=OPERATOR)
        self.no_leader()
        self.pass_time(OPERATOR_TRUSTED_SECONDS - 10)
        self.call("get_cluster", session=OPERATOR)
        self.pass_time(10)
        self.assertEqual(
            self.error_code("get_cluster", session=OPERATOR), "unavailable"
        )

        self.inventory.leads = True
        self.inventory.answer = self.inventory_reply
        self.call("get_cluster", session=OPERATOR)
        self.call("logout", session=OPERATOR)
        self.no_leader()
        self.assertEqual(
            self.error_code("get_cluster", session=OPERATOR), "unavailable"
        )

    def test_rejected_session_is_uncached(self) -> None:
        """A session that the inventory rejects is removed from the cache."""
        self.call("get_cluster", session=OPERATOR)
        self.inventory.answer = lambda request: error("unauthenticated")
        code = self.error_code("get_cluster", session=OPERATOR)
        self.assertEqual(code, "unauthenticated")

        self.no_leader()

        self.assertEqual(
            self.error_code("get_cluster", session=OPERATOR), "unavailable"
        )


class WatchTests(ConsoleTestCase):
    """The lifetime of a cluster watch."""

    def setUp(self) -> None:
        super().setUp()
        self.watch = FakeSink(self.call("watch_cluster", session=OPERATOR))
        self.addCleanup(self.watch.leave)

    def test_watch_continues(self) -> None:
        """A watch continues while its session is valid or cannot be checked."""
        self.pass_time(3 * OPERATOR_WATCH_SECONDS)
        self.no_leader()
        self.pass_time(3 * OPERATOR_WATCH_SECONDS)

        self.assertIsNone(self.watch.ended)
        self.watch.subscription.wake()
        self.assertEqual(self.watch.events, [b"woken"])

    def test_ends_with_the_session(self) -> None:
        """A watch ends soon after its session expires or is logged out elsewhere."""
        self.inventory.answer = lambda request: error("unauthenticated")
        self.pass_time(OPERATOR_WATCH_SECONDS + 1)

        assert self.watch.ended is not None
        self.assertEqual(self.watch.ended.code, "unauthenticated")
        self.assertEqual(self.observed.watchers, [])

    @pytest.mark.full
    def test_ends_unconfirmed(self) -> None:
        """A watch ends an hour after its session was last confirmed."""
        self.no_leader()
        self.pass_time(OPERATOR_TRUSTED_SECONDS - 10)
        self.assertIsNone(self.watch.ended)
        self.pass_time(10 + 2 * OPERATOR_WATCH_SECONDS)

        assert self.watch.ended is not None
        self.assertEqual(self.watch.ended.code, "unavailable")

    def test_cancelled(self) -> None:
        """A cancelled watch no longer checks its session."""
        self.watch.leave()
        call_count = len(self.inventory.calls)
        self.pass_time(2 * OPERATOR_WATCH_SECONDS)

        self.assertEqual(len(self.inventory.calls), call_count)
        self.assertEqual(self.observed.watchers, [])

    def test_unexpected_error(self) -> None:
        """An unexpected error in the session check ends the watch and is logged."""
        self.inventory.answer = lambda request: ok(nonsense=1)
        self.pass_time(OPERATOR_WATCH_SECONDS + 1)

        assert self.watch.ended is not None
        self.assertEqual(self.watch.ended.code, "internal")
        self.assertEqual(
            [e["log_format"] for e in self.events],
            ["unexpected error while checking that a subscriber's session is valid"],
        )


class ClusterTests(ConsoleTestCase):
    """The operator's commands on the cluster."""

    def control(self, command: str, replica: str = "s1r1") -> Any:
        args = {"replica": replica, "command": command}
        return self.call("control_replica", args, session=OPERATOR)

    def test_commands(self) -> None:
        """Each command is executed, added to the timeline and audited."""
        for command, done, kind in (
            ("pause", "paused", "paused"),
            ("resume", "resumed", "resumed"),
            ("isolate", "isolated", "isolated"),
            ("heal", "healed", "healed"),
            ("kill", "killed", "died"),
            ("start", "started", "started"),
            ("restart", "restarted", "started"),
        ):
            self.small.clock.advance(0)
            self.assertEqual(self.control(command), Done(f"{done} s1r1"))
            self.small.clock.advance(0)

            note = (kind, "s1", "s1r1", f"s1r1 was {done}", "operator")
            self.assertEqual(self.observed.notes[-1], note)
            self.assertEqual(
                self.audited()[-1],
                f"operator at 192.0.2.7: control_replica s1r1 {command}: ok",
            )

    def test_transfer(self) -> None:
        """A leadership transfer is executed and added to the timeline."""
        result = self.call("transfer", session=OPERATOR)

        self.assertEqual(result, Done("transferred s1 to s1r1"))
        text = "s1 was transferred to s1r1"
        self.assertEqual(
            self.observed.notes, [("transferred", "s1", "s1r1", text, "operator")]
        )

    def test_failed_commands(self) -> None:
        """A failed command is audited but not added to the timeline."""
        for args, code in (
            ({"replica": "s9r9", "command": "kill"}, "not_found"),
            ({"replica": "s1r1", "command": "start"}, "conflict"),
        ):
            actual = self.error_code("control_replica", args, session=OPERATOR)
            self.assertEqual(actual, code)
        self.error_code("control_replica", session=SHOPPER)

        self.assertEqual(self.observed.notes, [])
        outcomes = [line.rpartition(": ")[2] for line in self.audited()]
        self.assertEqual(outcomes, ["not_found", "conflict", "forbidden"])
        self.assertIn("ann at 192.0.2.7", self.audited()[2])

    def test_audit_of_rejections_is_limited(self) -> None:
        """Rejected commands cannot flood the audit log."""
        for _ in range(2 * AUDIT_OTHERS_PER_MINUTE_MAX):
            self.error_code("control_replica", session=SHOPPER)
            self.error_code("control_replica", {"replica": 1})
        self.control("pause")

        self.assertEqual(len(self.audited()), AUDIT_OTHERS_PER_MINUTE_MAX + 1)
        self.assertIn("operator at", self.audited()[-1])

    def test_log(self) -> None:
        """``get_log`` returns the requested number of lines."""
        result = self.call("get_log", {"replica": "it0", "lines": 1}, session=OPERATOR)
        self.assertEqual(result, LogTail(("it0 says 9",)))
        whole = self.call("get_log", session=OPERATOR)
        self.assertEqual(len(whole.lines), min(10, LOG_LINES_DEFAULT))

    def test_only_denied_reads_are_audited(self) -> None:
        """Reading a log is audited only when it is denied."""
        one = {"replica": "it0", "lines": 1}
        for session in (OPERATOR, SHOPPER, SHOPPER, OPERATOR, SHOPPER):
            if session == OPERATOR:
                self.call("get_log", one, session=session)
            else:
                self.error_code("get_log", one, session=session)

        self.assertEqual(
            self.audited(), ["ann at 192.0.2.7: get_log it0 1: forbidden"] * 3
        )

    def test_slow_command_times_out(self) -> None:
        """A slow command gets ``timeout``, but finishes and is then audited."""
        self.control("kill")
        self.small.starting["s1r1"] = started = Deferred[None]()
        args = {"replica": "s1r1", "command": "start"}
        code = self.error_code("control_replica", args, session=OPERATOR)

        self.assertEqual(code, "timeout")
        self.assertEqual(len(self.audited()), 1)
        started.callback(None)
        self.assertEqual(len(self.audited()), 2)
        self.assertEqual(self.observed.notes[-1][0], "started")

    def test_unexpected_error(self) -> None:
        """An unexpected error is logged, and its details are hidden from the caller."""
        self.observed.is_broken = True

        with self.assertRaises(ApiError) as caught:
            self.call("transfer", session=OPERATOR)

        self.assertEqual(caught.exception.code, "internal")
        self.assertNotIn("a secret", caught.exception.message)
        self.assertEqual(self.events[-1]["log_format"], "{call} failed")
        self.assertIn(": internal", self.audited()[0])
