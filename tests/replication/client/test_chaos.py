from functools import partial
from random import Random
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.base.limits import RESPONSE_GRACE_SECONDS, SWEEP_SECONDS
from tests import examples
from tests.replication.client.scripted import ScriptedGroup, error, not_leader, ok

CALLS = 60
REQUEST_TIMEOUT = 2.0


class FaultyGroup:
    """A fake group with random crashes, hangs, elections and lost replies.

    :ivar done: the keys of the commands that took effect.
    :ivar refused: the keys of the commands that the log rejected permanently.
    """

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.group = ScriptedGroup()
        self.clock = self.group.world.clock
        self.client = self.group.client(REQUEST_TIMEOUT)
        self.done: set[str] = set()
        self.refused: set[str] = set()
        self.down: set[int] = set()
        self.results: dict[str, tuple[object, float]] = {}

    def answer(self, index: int, request: dict[str, Any]) -> dict[str, Any] | None:
        key = request["key"]
        if not self.group.members[index].leads:
            return not_leader(self.random.choice(["127.0.0.1:5005", "nowhere", None]))
        roll = self.random.random()
        if roll < 0.1:
            return error(self.random.choice(["unavailable", "overloaded"]))
        if roll < 0.2:
            # The command may commit later, but its reply is lost.
            if self.random.random() < 0.5:
                self.clock.callLater(self.random.random(), self.decide, key)
            return self.random.choice([None, error("timeout"), error("internal")])
        return ok() if self.decide(key) else error("conflict")

    def decide(self, key: str) -> bool:
        """Apply a command once. A repeated key gets the earlier result."""
        if key not in self.done | self.refused:
            chosen = self.done if self.random.random() < 0.8 else self.refused
            chosen.add(key)
        return key in self.done

    def elect(self) -> None:
        alive = [index for index in range(3) if index not in self.down]
        leader = self.random.choice([*alive, None])
        self.group.lead(leader)
        for index, member in enumerate(self.group.members):
            member.answer = partial(self.answer, index)

    def disturb(self) -> None:
        index = self.random.randrange(3)
        member = self.group.members[index]
        match self.random.choice(["crash", "hang", "elect", "elect"]):
            case "crash" if index in self.down:
                self.down.discard(index)
                member.start()
            case "crash":
                self.down.add(index)
                member.leads = False
                member.crash()
            case "hang":
                member.hangs = not member.hangs
            case _:
                self.elect()

    def call(self, key: str) -> None:
        started = self.clock.seconds()

        def ended(result: Any) -> None:
            self.results[key] = (result, self.clock.seconds() - started)

        deferred = self.client.call("checkout", {}, key=key, resend=True)
        deferred.addBoth(ended)

    def run(self) -> None:
        self.elect()
        for index in range(CALLS):
            self.call(f"key{index}")
            self.clock.run_for(self.random.uniform(0, 0.1))
            if self.random.random() < 0.2:
                self.disturb()
        self.clock.run_for(REQUEST_TIMEOUT + 2)
        self.client.stop()


class OutcomeAccuracyTests(SynchronousTestCase):
    """Callers get accurate outcomes, whatever happens to the group (S10)."""

    @pytest.mark.standard
    @given(st.integers(0, 2**32))
    @examples(60)
    def test_reported_outcomes_are_accurate(self, seed: int) -> None:
        """Every call ends, every success took effect, and no definite error did."""
        chaos = FaultyGroup(seed)
        chaos.run()

        self.assertEqual(len(chaos.results), CALLS)
        for key, (result, seconds) in chaos.results.items():
            self.assertLess(
                seconds, REQUEST_TIMEOUT + RESPONSE_GRACE_SECONDS + 2 * SWEEP_SECONDS
            )
            if not isinstance(result, Failure):
                self.assertIn(key, chaos.done)
                continue
            refused = result.value
            assert isinstance(refused, ApiError), result
            if refused.code not in OUTCOME_UNKNOWN:
                self.assertNotIn(key, chaos.done)

    def test_steady_group(self) -> None:
        """No call fails if the group has no faults."""
        chaos = FaultyGroup(1)
        chaos.group.lead(2)
        chaos.group.members[2].answer = lambda request: ok()
        for index in range(CALLS):
            chaos.call(f"key{index}")
        chaos.clock.run_for(1)
        chaos.client.stop()

        results = [result for result, _ in chaos.results.values()]
        self.assertEqual(len(results), CALLS)
        self.assertFalse(any(isinstance(result, Failure) for result in results))
