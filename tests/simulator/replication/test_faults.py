"""Replicas that are paused or isolated and then return, in simulated time."""

from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.replica import fault_gate
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from tests.simulator.assertions import assert_reached

FAILOVER_SECONDS_MAX = 0.6 + 2 * 0.1 + 0.1 + 0.3
"""The election timeout, the delay of two ranks, jitter, and the election itself."""

LEADS_AGAIN_SECONDS_MAX = 20.0
"""Time to catch up, stay healthy for a while, and wait out the transfer backoff."""


class FaultTests(SynchronousTestCase):
    """Single faults in a running cluster."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(seed=7)
        self.cluster.start()
        self.cluster.run_until_serving()
        self.client = self.cluster.client()
        args = {"username": "operator", "password": OPERATOR_PASSWORD}
        self.session = self.cluster.run_until_complete(
            self.call("login", args, resend=True)
        )
        self.run_until_leads("s1r0", "it0", "lb0")
        self.cluster.run_for(3)

    async def call(self, call: str, args: Any, **more: Any) -> Any:
        answer = await self.client.call(call, args, **more)
        decoded = msgspec.json.decode(answer)
        return decoded.get("session", decoded)

    def run_until_leads(self, *names: str, seconds_max: float = 20.0) -> float:
        def all_lead() -> bool:
            return all(self.cluster.leader(_group(name)) == name for name in names)

        return self.cluster.run_until(all_lead, seconds_max=seconds_max)

    def inject(self, fault: fault_gate.Fault, name: str) -> None:
        self.cluster.replicas[name].gate.inject(fault)

    def on_step_down(self, name: str) -> bool:
        return self.cluster.leader(_group(name)) not in (None, name)

    def put(self, item: str) -> Any:
        args = {"item": item, "name": item, "price": 1, "stock": 5}
        return self.call(
            "put_item", args, session=self.session, key=f"put {item}", resend=True
        )

    def terms(self) -> dict[str, int]:
        return {name: r.term for name, r in self.cluster.replicas.items()}

    def assert_equal_tables(self, group: str) -> None:
        names = self.cluster.topology.group(group).names
        first, *others = [self.cluster.tables(name) for name in names]
        for other in others:
            self.assertEqual(other, first)

    def test_paused_leader(self) -> None:
        """A paused leader is replaced in time, and leads again once resumed."""
        old = self.cluster.replicas["it0"]
        self.inject("pause", "it0")
        self.cluster.run_until(
            lambda: self.on_step_down("it0"), seconds_max=FAILOVER_SECONDS_MAX
        )
        self.assertTrue(old.is_leader, "it does not know yet")
        self.cluster.run_until_complete(self.put("X"))
        self.cluster.run_for(5)
        self.assertEqual(old.status().state, "paused")

        self.inject("resume", "it0")

        self.cluster.run_until(lambda: not old.is_leader, seconds_max=0.2)
        self.run_until_leads("it0", seconds_max=LEADS_AGAIN_SECONDS_MAX)
        self.cluster.run_until_complete(self.put("Y"))
        self.cluster.run_for(1)
        self.assert_equal_tables("it")

    def test_paused_follower(self) -> None:
        """Pausing and resuming a follower causes no election."""
        terms = self.terms()
        self.inject("pause", "it1")
        self.cluster.run_until_complete(self.put("X"))
        self.cluster.run_for(30)
        self.inject("resume", "it1")
        self.cluster.run_for(5)

        self.assertEqual(self.terms(), terms)
        self.assert_equal_tables("it")

    def test_nothing_leaves_a_paused_replica(self) -> None:
        """A request to a paused replica is answered only after it resumes."""
        self.inject("pause", "lb1")
        request = self.client.call_member("lb1", "heartbeat", timeout=5)
        answers: list[Any] = []
        Deferred.fromCoroutine(request).addBoth(answers.append)
        self.cluster.run_for(0.8)
        self.assertEqual(answers, [])

        self.inject("resume", "lb1")

        self.cluster.run_for(0.1)
        self.assertIn(b'"replica":"lb1"', bytes(answers[0]))

    def test_isolated_leader(self) -> None:
        """An isolated leader is replaced, and leads again once healed."""
        old = self.cluster.replicas["it0"]
        self.inject("isolate", "it0")
        self.assertEqual(old.status().state, "unreachable")

        self.cluster.run_until(
            lambda: self.on_step_down("it0") and not old.is_leader,
            seconds_max=FAILOVER_SECONDS_MAX,
        )
        self.cluster.run_until_complete(self.put("X"))
        with self.assertRaises(ApiError):
            self.cluster.run_until_complete(
                self.client_of("it").call_member("it0", "get_inventory")
            )
        self.cluster.run_for(5)

        self.inject("heal", "it0")

        self.run_until_leads("it0", seconds_max=LEADS_AGAIN_SECONDS_MAX)
        self.cluster.run_for(1)
        self.assert_equal_tables("it")

    def test_isolated_for_a_moment(self) -> None:
        """A request that a brief isolation drops is retried as soon as that ends."""
        terms = self.terms()
        self.inject("isolate", "it0")
        put = Deferred.fromCoroutine(self.put("X"))
        self.cluster.run_for(0.2)
        self.assertFalse(put.called)

        self.inject("heal", "it0")
        self.cluster.run_until(lambda: put.called, seconds_max=0.5)

        self.successResultOf(put)
        self.assertEqual(self.terms(), terms)

    def client_of(self, group: str) -> Any:
        return self.cluster.client(group, name=f"client of {group}")

    def test_isolated_follower(self) -> None:
        """A follower causes no election when it returns from a long isolation."""
        terms = self.terms()
        self.inject("isolate", "s1r2")
        self.cluster.run_for(30)
        self.inject("heal", "s1r2")
        self.cluster.run_for(5)

        self.assertEqual(self.terms(), terms)

    def test_whole_group_isolated(self) -> None:
        """A group whose replicas were all isolated elects a leader once healed."""
        for name in ("it0", "it1", "it2"):
            self.inject("isolate", name)
        self.cluster.run_for(10)
        self.assertIsNone(self.cluster.leader("it"))
        for name in ("it0", "it1", "it2"):
            self.inject("heal", name)

        self.run_until_leads("it0")
        self.cluster.run_until_complete(self.put("X"))

    def test_isolated_balancer_catches_up(self) -> None:
        """A balancer's cached catalogue catches up after an isolation."""
        self.inject("isolate", "lb0")
        self.cluster.run_until_complete(self.put("X"))
        self.cluster.run_for(1)
        self.inject("heal", "lb0")
        self.cluster.run_until_complete(self.put("Y"))
        self.cluster.run_for(2)

        answer = self.cluster.run_until_complete(
            self.client.call_member("lb0", "get_inventory", timeout=3)
        )
        self.assertIn(b'"X"', bytes(answer))

    def test_transfer(self) -> None:
        """A leader transfers leadership on request, and takes it back later."""
        self.cluster.replicas["s1r0"].transfer("s1r2")

        self.run_until_leads("s1r2", seconds_max=0.5)
        self.run_until_leads("s1r0", seconds_max=LEADS_AGAIN_SECONDS_MAX)

    def test_transfer_that_cannot_begin(self) -> None:
        """A transfer fails on a follower, and to a disconnected member."""
        with self.assertRaisesRegex(ApiError, "s1r0 .* leads"):
            self.cluster.replicas["s1r1"].transfer("s1r2")
        self.cluster.kill("s1r2")
        self.cluster.run_for(1)
        with self.assertRaisesRegex(ApiError, "no connection to s1r2"):
            self.cluster.replicas["s1r0"].transfer("s1r2")

    def test_faults_end_by_themselves(self) -> None:
        """A pause and an isolation expire by themselves."""
        seconds_max = 20.0
        self.patch(fault_gate, "FAULT_SECONDS_MAX", seconds_max)
        self.inject("pause", "s1r1")
        self.inject("isolate", "s1r2")
        self.cluster.run_for(seconds_max - 1)
        states = [self.cluster.replicas[n].status().state for n in ("s1r1", "s1r2")]
        self.assertEqual(states, ["paused", "unreachable"])

        self.cluster.run_for(2)

        states = [self.cluster.replicas[n].status().state for n in ("s1r1", "s1r2")]
        self.assertEqual(states, ["alive", "alive"])
        self.run_until_leads("s1r0")

    def test_crash_of_a_paused_replica(self) -> None:
        """A paused replica can be killed and restarted."""
        replica = self.cluster.replicas.pop("it0")
        replica.gate.inject("pause")
        self.cluster.run_for(1)

        ended: list[Any] = []
        replica.crash().addBoth(ended.append)
        self.cluster.run_for(0.1)

        self.assertEqual(ended, [None])
        self.cluster.start("it0")
        self.run_until_leads("it0", seconds_max=LEADS_AGAIN_SECONDS_MAX)

    def test_stop_of_a_paused_replica(self) -> None:
        """A graceful stop works on a paused replica."""
        replica = self.cluster.replicas.pop("it0")
        replica.gate.inject("pause")
        self.cluster.run_for(1)

        stopped: list[Any] = []
        replica.stop().addBoth(stopped.append)
        self.cluster.run_for(5)

        self.assertEqual(stopped, [None])


class RandomFaultTests(SynchronousTestCase):
    """Shopping while replicas are paused, isolated and transfer leadership."""

    def test_seeds(self) -> None:
        """The shop's guarantees hold under these faults."""
        faults = ("product pause", "isolate", "transfer")
        assert_reached(*faults, seeds_min=2, faults=faults, pause_seconds=0.3)


def _group(name: str) -> str:
    return name[:2]
