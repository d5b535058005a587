from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import FEED_SILENCE_SECONDS_MAX
from tests.replication.client.scripted import ScriptedGroup, ScriptedMember, error, ok


class WatchTests(SynchronousTestCase):
    """A watch fails over between members."""

    def setUp(self) -> None:
        self.group = ScriptedGroup("it", "inventory")
        self.clock = self.group.world.clock
        for member in self.group.members:
            member.answer = lambda request: ok()
        self.events: list[Any] = []
        self.states: list[bool] = []
        self.client = self.group.client()
        self.watch = self.client.watch(
            "watch_inventory", self.resume, self.event, self.states.append
        )
        self.addCleanup(self.client.stop)
        self.clock.run_for(0.1)

    def resume(self) -> dict[str, Any]:
        return {"from_revision": self.events[-1]} if self.events else {}

    def event(self, raw: msgspec.Raw) -> None:
        self.events.append(msgspec.json.decode(raw)["revision"])

    def source(self) -> ScriptedMember:
        """Return the one member that has received the subscription."""
        subscribed = [
            member for member in self.group.members if "watch_inventory" in member.calls
        ]
        self.assertEqual(len(subscribed), 1)
        return subscribed[0]

    def test_events(self) -> None:
        """Events are delivered, and the first one reports the watch as live."""
        source = self.source()
        self.assertEqual(self.states, [])
        source.push(revision=3)
        source.push(revision=4)
        self.clock.run_for(0.1)

        self.assertEqual(self.events, [3, 4])
        self.assertEqual(self.states, [True])

    def test_resumes_elsewhere(self) -> None:
        """After a crash, the watch resumes elsewhere from the last revision."""
        source = self.source()
        source.push(revision=7)
        self.clock.run_for(0.1)
        source.requests.clear()
        source.crash()
        self.clock.run_for(0.5)

        self.assertEqual(self.states, [True, False])
        after = self.source()
        self.assertIsNot(after, source)
        self.assertEqual(after.requests[-1]["args"], {"from_revision": 7})

    def test_silent_source_is_replaced(self) -> None:
        """A subscription that is silent for too long is cancelled."""
        source = self.source()
        source.push(revision=7)
        self.clock.run_for(FEED_SILENCE_SECONDS_MAX - 0.5)
        self.assertEqual(source.calls, ["watch_inventory"])
        self.clock.run_for(1)

        watched = source.requests[0]["id"]
        self.assertEqual(source.calls, ["watch_inventory", "cancel"])
        self.assertEqual(source.requests[1]["args"], {"id": watched})
        self.assertEqual(self.states, [True, False])

    def test_late_event_of_a_left_source(self) -> None:
        """Events from a member that the watch has left are ignored."""
        source = self.source()
        source.push(revision=7)
        self.clock.run_for(0.1)
        self.watch.fail_over()
        source.push(revision=8)
        self.clock.run_for(0.1)

        self.assertEqual(self.events, [7])

    def test_refused(self) -> None:
        """When members reject the subscription, each is tried in turn, with backoff."""
        self.watch.stop()
        for member in self.group.members:
            member.requests.clear()
            member.answer = lambda request: error("overloaded")
        self.watch = self.client.watch("watch_inventory", self.resume, self.event)
        self.clock.run_for(3)

        counts = [len(member.requests) for member in self.group.members]
        self.assertTrue(all(count in range(1, 8) for count in counts), counts)

    def test_users_feed(self) -> None:
        """A user's feed sends its session to every member that it tries."""
        self.watch.stop()
        self.clock.run_for(0.1)
        for member in self.group.members:
            member.requests.clear()
            member.answer = lambda request: error("unavailable")
        self.client.watch("watch_cart", dict, self.event, session="s1.x")
        self.clock.run_for(2)

        for member in self.group.members:
            self.assertEqual(
                {request["session"] for request in member.requests}, {"s1.x"}
            )

    def test_end_of_the_session(self) -> None:
        """An invalid or ended session stops the watch, and is reported once."""
        self.watch.stop()
        self.clock.run_for(0.1)
        for at_once in (True, False):
            ended: list[str] = []
            answer = error("unauthenticated") if at_once else ok()
            for member in self.group.members:
                member.requests.clear()
                member.answer = lambda request, answer=answer: answer
            watch = self.client.watch(
                "watch_cart",
                dict,
                self.event,
                session="s1.x",
                on_end=lambda api_error, ended=ended: ended.append(api_error.code),
            )
            self.clock.run_for(0.1)
            subscribed = [member for member in self.group.members if member.requests]
            if not at_once:
                request_id = subscribed[0].requests[-1]["id"]
                subscribed[0].push(revision=1)
                answer = error("unauthenticated")
                subscribed[0].connections[-1].reply(request_id, answer)
            self.clock.run_for(5)

            self.assertEqual(ended, ["unauthenticated"])
            self.assertTrue(watch.stopped)
            calls = [call for member in self.group.members for call in member.calls]
            self.assertEqual(calls, ["watch_cart"])

    def test_all_members_down(self) -> None:
        """The watch keeps retrying while all members are down."""
        for member in self.group.members:
            member.crash()
        self.clock.run_for(10)
        for member in self.group.members:
            member.requests.clear()
        self.group.members[2].start()
        self.clock.run_for(2)

        self.assertEqual(self.source(), self.group.members[2])

    def test_stop(self) -> None:
        """Stopping cancels the subscription, and leaves no timer."""
        source = self.source()
        self.watch.stop()
        self.clock.run_for(0.1)
        source.push(revision=8)
        self.clock.run_for(0.1)

        self.assertEqual(source.calls, ["watch_inventory", "cancel"])
        self.assertEqual(self.events, [])
        self.assertEqual(self.clock.getDelayedCalls(), ())
