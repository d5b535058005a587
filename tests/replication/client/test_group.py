from typing import Any

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    CALLS_PER_LINK_MAX,
    RESPONSE_GRACE_SECONDS,
    SWEEP_SECONDS,
)
from cartnet.replication.client.group import CALLS_PER_GROUP_MAX, GroupClient
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.world import World
from tests.replication.client.scripted import ScriptedGroup, error, ok


class GroupClientTestCase(SynchronousTestCase):
    """Sets up a scripted group of three and one client."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.clock = self.group.world.clock
        self.members = self.group.members
        self.client = self.group.client()
        self.addCleanup(self.client.stop)

    def lead(self, leader: int) -> None:
        self.group.lead(leader)
        self.members[leader].answer = lambda request: ok(by=leader)

    def call(self, client: GroupClient | None = None, **options: Any) -> Any:
        options = {"call": "checkout", "args": {}, "resend": True, **options}
        pending = (client or self.client).call(**options)
        return msgspec.json.decode(self.group.run(pending))

    def error_of_call(self, **options: Any) -> ApiError:
        with self.assertRaises(ApiError) as caught:
            self.call(**options)
        api_error: ApiError = caught.exception
        return api_error

    def start_call(self, **options: Any) -> list[Any]:
        """Start a call, and return a list that will receive its result."""
        options = {"call": "checkout", "args": {}, "resend": True, **options}
        results: list[Any] = []
        pending = self.client.call(**options)
        pending.addBoth(results.append)
        return results


class LeaderSearchTests(GroupClientTestCase):
    """The client finds the leader (L4)."""

    def test_finds_leader(self) -> None:
        """Whichever member leads is found, and only it gets the call."""
        for leader in range(3):
            self.lead(leader)
            self.assertEqual(self.call(self.group.client()), {"by": leader})
        self.assertEqual([len(member.requests) for member in self.members], [1, 1, 1])

    def test_slow_handshake_is_not_restarted(self) -> None:
        """A leader is reached although connecting takes more than a second."""
        group = ScriptedGroup(world=World(1, lambda: NetworkLink(delay_min=0.27)))
        group.lead(0)
        group.members[0].answer = lambda request: ok(by=0)

        reply = group.run(group.client().call("checkout", {}, resend=True))

        self.assertEqual(msgspec.json.decode(reply), {"by": 0})
        self.assertEqual(len(group.members[0].connections), 1)

    def test_stays_with_leader(self) -> None:
        """Later calls go straight to the known leader, on the same connection."""
        self.lead(1)
        for _ in range(5):
            self.call()

        self.assertEqual(self.client.leader, "s1r1")
        self.assertEqual(len(self.members[1].connections), 1)
        self.assertEqual(self.members[0].requests, [])

    def test_cancelled_call_is_not_retried(self) -> None:
        """A cancelled call is not retried, whichever attempt it was on."""
        for seconds in (0, 0.5):
            self.lead(0)
            self.call()
            self.members[0].answer = lambda request: error("unavailable")
            pending = self.client.call("checkout", {}, resend=True)
            self.clock.run_for(seconds)

            pending.cancel()
            self.clock.run_for(0.01)
            self.members[0].requests.clear()
            self.clock.run_for(5)

            self.failureResultOf(pending, CancelledError)
            self.assertEqual(self.members[0].requests, [])

    def test_follows_redirect(self) -> None:
        """A ``not_leader`` redirect is followed at once."""
        self.lead(0)
        self.call()
        self.lead(2)
        started = self.clock.seconds()

        self.assertEqual(self.call(), {"by": 2})
        self.assertLess(self.clock.seconds() - started, 0.02)

    def test_waits_for_election(self) -> None:
        """A call waits while there is no leader, and is sent once there is one."""
        results = self.start_call()
        self.clock.run_for(1.5)
        self.assertEqual(results, [])

        self.lead(1)
        self.clock.run_for(0.06)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 1})

    def test_no_leader_in_time(self) -> None:
        """With no leader by the deadline, the call fails as ``unavailable``."""
        started = self.clock.seconds()
        api_error = self.error_of_call()

        self.assertEqual(api_error.code, "unavailable")
        self.assertEqual(sum(len(member.requests) for member in self.members), 0)
        self.assertLessEqual(self.clock.seconds() - started, 3 + 2 * SWEEP_SECONDS)

    def test_all_members_down(self) -> None:
        """With every member down, the error is ``unavailable``."""
        for member in self.members:
            member.crash()

        self.assertEqual(self.error_of_call().code, "unavailable")

    def test_crash_is_noticed_at_once(self) -> None:
        """When the leader's connection breaks, the next leader is found quickly."""
        self.lead(0)
        self.call()
        self.members[0].crash()
        results = self.start_call()
        self.clock.run_for(0.2)
        self.lead(1)
        self.clock.run_for(0.06)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 1})

    def test_hung_leader_is_abandoned(self) -> None:
        """A leader that hangs with open sockets is abandoned for the next one."""
        self.lead(0)
        self.call()
        self.members[0].hangs = True
        results = self.start_call()
        self.clock.run_for(0.5)
        self.lead(2)
        self.clock.run_for(0.6)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 2})

    def test_slow_is_not_hung(self) -> None:
        """A slow reply is awaited, and the request is not sent twice."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call()
        self.clock.run_for(2.8)
        first = self.members[0].requests[0]["id"]
        self.members[0].connections[-1].reply(first, ok(late=True))
        self.clock.run_for(0.1)

        self.assertEqual(msgspec.json.decode(results[0]), {"late": True})
        self.assertEqual(len(self.members[0].requests), 1)

    def test_deposed_leader_without_answer(self) -> None:
        """An unanswered call moves to the new leader once the old one steps down."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call()
        self.clock.run_for(0.1)
        self.lead(1)
        self.members[0].answer = lambda request: None
        self.clock.run_for(1.5)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 1})

    def test_member_with_wrong_secret(self) -> None:
        """No request is sent to a member that has the wrong secret."""
        self.lead(0)
        self.members[0].secrets = (b"another",)

        self.assertEqual(self.error_of_call().code, "unavailable")
        self.assertEqual(self.members[0].requests, [])


class OutcomeTests(GroupClientTestCase):
    """The errors that a caller gets (S10)."""

    def test_refusal_is_passed_on(self) -> None:
        """The group's error is raised with its code, message and details."""
        self.lead(0)
        self.members[0].answer = lambda request: error("out_of_stock", shortages=[])

        api_error = self.error_of_call()

        self.assertEqual(api_error.code, "out_of_stock")
        self.assertEqual(api_error.message, "out_of_stock, it says")
        self.assertEqual(api_error.details, {"shortages": []})

    def test_leader_unavailable_for_now(self) -> None:
        """``unavailable`` from the leader is retried with backoff."""
        self.lead(0)
        self.members[0].answer = lambda request: error("unavailable")

        api_error = self.error_of_call(key="k")

        self.assertEqual(api_error.message, "unavailable, it says")
        self.assertIn(len(self.members[0].requests), range(6, 20))

    def test_backoff_ends_at_the_deadline(self) -> None:
        """A call that is refused again and again fails at its deadline, not later."""
        self.lead(0)
        for member in self.members:
            member.answer = lambda request: error("unavailable")
        for ask in 10 * [self.client.call, self.client.call_any_member]:
            deadline = self.clock.seconds() + 3
            options = {"resend": True} if ask == self.client.call else {}

            with self.assertRaises(ApiError):
                self.group.run(ask("checkout", {}, deadline=deadline, **options))

            self.assertLess(self.clock.seconds(), deadline + 0.05)

    def test_unkeyed_write_is_not_resent(self) -> None:
        """A write without a key fails with ``timeout`` when its connection breaks."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call(resend=False)
        self.clock.run_for(0.1)
        self.members[0].crash()
        self.clock.run_for(0.1)

        self.assertEqual(results[0].value.code, "timeout")

    def test_keyed_write_is_resent_with_its_key(self) -> None:
        """A write with a key is sent to the next leader with the same key."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call(key="k", session="s1.x")
        self.clock.run_for(0.1)
        first = self.members[0].requests[0]
        self.members[0].crash()
        self.lead(1)
        self.clock.run_for(0.2)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 1})
        second = self.members[1].requests[0]
        for name in ("call", "args", "key", "session"):
            self.assertEqual(first[name], second[name])

    def test_error_without_id_causes_retry(self) -> None:
        """After an error reply without an id, the client reconnects and retries."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call(key="k")
        self.clock.run_for(0.1)
        self.lead(0)
        self.members[0].connections[-1].reply(None, error("bad_request"))
        self.clock.run_for(0.5)

        self.assertEqual(msgspec.json.decode(results[0]), {"by": 0})
        self.assertEqual(self.members[0].calls, ["checkout", "checkout"])

    def test_unresolved_write_times_out(self) -> None:
        """A write that was cut off ends in ``timeout`` if no leader resolves it."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call(key="k")
        self.clock.run_for(0.1)
        self.members[0].crash()
        self.group.lead(None)
        self.clock.run_for(3.5)

        self.assertEqual(results[0].value.code, "timeout")

    def test_reply_in_grace_period_is_used(self) -> None:
        """A reply that arrives in the grace period after the deadline is used."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        results = self.start_call(key="k")
        self.clock.run_for(3 + RESPONSE_GRACE_SECONDS - 0.1)
        first = self.members[0].requests[0]["id"]
        self.members[0].connections[-1].reply(first, error("unavailable"))
        self.clock.run_for(0.3)

        self.assertEqual(results[0].value.code, "unavailable")

    def test_every_call_ends(self) -> None:
        """If the leader never replies, the call times out soon after its deadline."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        started = self.clock.seconds()

        self.assertEqual(self.error_of_call(key="k").code, "timeout")
        self.assertLess(self.clock.seconds() - started, 4)

    def test_late_read_does_not_blame_the_leader(self) -> None:
        """A leader that is merely slow is not called unreachable."""
        self.lead(0)
        self.members[0].answer = lambda request: None

        api_error = self.error_of_call(call="sum_sales")

        self.assertEqual(api_error.code, "unavailable")
        self.assertIn("did not reply in time", api_error.message)

    def test_own_deadline(self) -> None:
        """A call's own deadline overrides the client's timeout."""
        self.error_of_call(deadline=self.clock.seconds() + 0.5)

        self.assertLess(self.clock.seconds(), 0.7)

    def test_stale_read_needs_no_leader(self) -> None:
        """Any member answers a stale read while there is no leader."""
        for member in self.members:
            member.answer = lambda request: ok(stale=request.get("stale"))

        self.assertEqual(self.call(call="get_cart", stale=True), {"stale": True})

    def test_stopped(self) -> None:
        """After a stop, sent calls get ``timeout`` and new ones ``unavailable``."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        sent = self.start_call(key="k")
        self.clock.run_for(0.1)
        self.members[0].leads = False
        self.client.stop()

        self.assertEqual(sent[0].value.code, "timeout")
        self.assertEqual(self.error_of_call().code, "unavailable")

    def test_stopped_while_waiting(self) -> None:
        """A stop fails unsent calls with ``unavailable``, and leaves no timer."""
        waiting = self.start_call()
        self.clock.run_for(0.1)
        self.client.stop()
        self.clock.run_for(1)

        self.assertEqual(waiting[0].value.code, "unavailable")
        self.assertEqual(self.clock.getDelayedCalls(), ())


class LimitTests(GroupClientTestCase):
    """The limits on calls in flight."""

    def test_too_many_calls(self) -> None:
        """A call over the limit is rejected at once, without affecting the others."""
        calls = [self.start_call() for _ in range(CALLS_PER_GROUP_MAX)]

        self.assertEqual(self.error_of_call().code, "overloaded")
        self.assertEqual([result for result in calls if result], [])

    def test_full_link(self) -> None:
        """Calls over a link's limit wait for room, and all of them complete."""
        self.lead(0)
        self.call()
        self.members[0].answer = lambda request: None
        calls = [self.start_call() for _ in range(CALLS_PER_LINK_MAX + 5)]
        self.clock.run_for(0.1)
        pending = self.members[0].requests[1:]
        self.assertEqual(len(pending), CALLS_PER_LINK_MAX)

        self.members[0].answer = lambda request: ok()
        for request in pending:
            self.members[0].connections[-1].reply(request["id"], ok())
        self.clock.run_for(0.2)

        self.assertEqual(sum(bool(result) for result in calls), len(calls))

    def test_full_link_at_the_deadline(self) -> None:
        """A call that never got room on the link fails with ``unavailable``."""
        self.lead(0)
        self.members[0].answer = lambda request: None
        calls = [self.start_call(key="k") for _ in range(CALLS_PER_LINK_MAX + 1)]
        self.clock.run_for(4)

        codes = [result[0].value.code for result in calls]
        self.assertEqual(set(codes[:-1]), {"timeout"})
        self.assertEqual(codes[-1], "unavailable")

    def test_full_link_after_all_deadlines(self) -> None:
        """One reply releases hundreds of overdue waiters without deep recursion."""
        self.lead(0)
        self.call()
        self.members[0].answer = lambda request: None
        for _ in range(CALLS_PER_LINK_MAX):
            self.start_call()
        deadline = self.clock.seconds() + SWEEP_SECONDS / 10
        waiting = [self.start_call(key="k", deadline=deadline) for _ in range(300)]
        self.clock.run_for(SWEEP_SECONDS / 2)
        self.assertEqual([result for result in waiting if result], [])

        pending = self.members[0].requests[1]
        self.members[0].connections[-1].reply(pending["id"], ok())
        self.clock.run_for(SWEEP_SECONDS / 4)

        codes = {result[0].value.code for result in waiting}
        self.assertEqual(codes, {"unavailable"})


class MemberTests(GroupClientTestCase):
    """Calls to one named member, whether or not it leads."""

    def call_member(self, name: str, **options: Any) -> Any:
        return msgspec.json.decode(
            self.group.run(self.client.call_member(name, "status", **options))
        )

    def test_calls_only_that_member(self) -> None:
        """Only the named member gets the call."""
        self.members[2].answer = lambda request: ok(replica="s1r2")

        self.assertEqual(self.call_member("s1r2"), {"replica": "s1r2"})
        self.assertEqual(self.members[0].connections, [])

    def test_refusal(self) -> None:
        """The member's error is raised, even if it is ``not_leader``."""
        with self.assertRaises(ApiError) as caught:
            self.call_member("s1r2")
        self.assertEqual(caught.exception.code, "not_leader")

    def test_dead_member(self) -> None:
        """A dead member is ``unavailable`` at once, not after the timeout."""
        self.members[2].crash()
        with self.assertRaises(ApiError) as caught:
            self.call_member("s1r2")

        self.assertEqual(caught.exception.code, "unavailable")
        self.assertLess(self.clock.seconds(), 0.1)

    def test_hung_member(self) -> None:
        """A hung member gives ``timeout`` after the given time."""
        self.members[2].hangs = True
        with self.assertRaises(ApiError) as caught:
            self.call_member("s1r2", timeout=0.5)

        self.assertEqual(caught.exception.code, "timeout")
        self.assertLess(self.clock.seconds(), 0.7)

    def test_member_that_hangs_in_the_handshake(self) -> None:
        """The call gives up at its deadline, and a later one uses its connection."""
        member = self.members[2]
        member.answer = lambda request: ok(replica="s1r2")
        member.host.pause()
        with self.assertRaises(ApiError) as caught:
            self.call_member("s1r2", timeout=2)

        self.assertEqual(caught.exception.code, "unavailable")
        self.assertAlmostEqual(self.clock.seconds(), 2, delta=2 * SWEEP_SECONDS)

        member.host.resume()
        self.assertEqual(self.call_member("s1r2"), {"replica": "s1r2"})
        self.assertEqual(len(member.connections), 1)

    def test_unknown_member(self) -> None:
        """An unknown name raises KeyError."""
        with self.assertRaises(KeyError):
            self.call_member("s9r9")

    def test_cancelling_a_call_to_all_members(self) -> None:
        """A task that is stopped must see a cancellation, and not a fatal error."""
        for member in self.members:
            member.hangs = True
        call = Deferred.fromCoroutine(self.client.call_members("status", timeout=1))
        self.clock.run_for(0.1)

        call.cancel()

        self.failureResultOf(call, CancelledError)


class AnyMemberTests(GroupClientTestCase):
    """Reads that any member can serve."""

    def test_too_large_is_not_repeated(self) -> None:
        """Each member would spend the same work on the call, only to refuse it."""
        self.lead(0)
        for member in self.members:
            member.answer = lambda request: error("too_large")
        call = self.client.call_any_member(
            "find", {}, deadline=self.clock.seconds() + 5
        )

        with self.assertRaises(ApiError) as caught:
            self.group.run(Deferred.fromCoroutine(call))

        self.assertEqual(caught.exception.code, "too_large")
        self.assertEqual(sum(len(member.requests) for member in self.members), 1)

    def test_an_only_member_gets_all_the_time(self) -> None:
        """Sending a slow call again would double its work, and time out as well."""
        group = ScriptedGroup(size=1)
        (member,), clock, client = group.members, group.world.clock, group.client()
        self.addCleanup(client.stop)
        group.lead(0)

        def answer_slowly(request: dict[str, Any]) -> None:
            clock.callLater(2, member.connections[-1].reply, request["id"], ok())

        member.answer = answer_slowly
        group.run(client.call_any_member("find", {}, deadline=clock.seconds() + 3))

        self.assertEqual(member.calls, ["find"])
