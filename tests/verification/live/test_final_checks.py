"""Tests for the final phase of a live check when groups reject writes."""

from collections.abc import Mapping
from random import Random
from typing import Any, override

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.environment import Environment
from cartnet.replication.client.group import GroupClient
from cartnet.verification.live.final_checks import (
    FINAL_PHASE_SECONDS_MAX,
    SERVING,
    FinalPhase,
)
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.workload import Workload
from tests.replication.client.scripted import ScriptedGroup, error, ok
from tests.verification.live.runs import SCOPE, ScriptedRun


class FinalPhaseTests(SynchronousTestCase):
    """Runs two users, one on each shard, against a scripted server."""

    is_old_client_connected = False

    @override
    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.group.lead(0)
        self.group.members[0].answer = self.answer
        self.client = self.group.client()
        self.addCleanup(self.client.stop)
        self.down = {"s1"}
        self.observations = ScriptedRun().observations
        self.observations.groups = ("lb", "s1", "s2", "it")
        profile = LoadProfile(2, 1.0, 100, "secret", 1.0, SCOPE)
        self.workload = Workload(
            self, profile, self.observations.findings, self.observations.history
        )
        self.workload.operator.session = "it.token"
        for device in self.workload.devices:
            device.session = "s1.token" if "user0" in device.user else "s2.token"

    def clients(self, host: str) -> Mapping[str, GroupClient]:
        return {"lb": self.client}

    def environment(self, host: str) -> Environment:
        return self.group.world.host("client").environment

    def random(self, purpose: str) -> Random:
        return Random(purpose)

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        """Fail the calls to groups that are down. New accounts go to s1."""
        group = (request.get("session") or "s1.").partition(".")[0]
        if group in self.down:
            return error("unavailable")
        return ok(revision=1, version=1, items=[], orders=[], next=None)

    def missing(self) -> str:
        """Run the final phase and return the groups that it reports as not serving."""
        final_phase = FinalPhase(
            self.workload, self.environment("").clock, self.observations
        )
        self.group.run(final_phase.settle(), 2 * FINAL_PHASE_SECONDS_MAX)
        self.assertIsNone(self.observations.awaited[SERVING])
        return self.observations.missing[SERVING]

    def test_only_the_failing_group_is_named(self) -> None:
        """Groups that the prober never reached are not blamed."""
        self.assertEqual(self.missing(), "s1")

    def test_all_groups_are_named_if_all_fail(self) -> None:
        self.down = {"s1", "s2", "it"}
        self.assertEqual(self.missing(), "lb, s1, s2, it")
