"""Tests for ``check --live --chaos``, using a real admin port."""

from collections.abc import Callable
from random import Random
from typing import Any, override

from twisted.internet import reactor
from twisted.internet.address import IPv4Address
from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.protocols.policies import ProtocolWrapper, WrappingFactory
from twisted.trial.unittest import TestCase

from cartnet.config.configuration import Configuration
from cartnet.ops.admin.protocol import AdminFactory
from cartnet.server.system_environment import system_environment
from cartnet.verification.live import chaos
from cartnet.verification.live.chaos import KINDS, Chaos, FaultKind
from cartnet.verification.offline.files import CannotCheck
from tests.supervisor.replicas import Ports, Process, World, cluster_of
from tests.system.conditions import CONDITION_SECONDS_MAX
from tests.verification.live.runs import ScriptedRun

SHARD = ("s1r0", "s1r1", "s1r2")
"""The only group that is large enough for faults."""


class NoDelayRandom(Random):
    """A random source that makes every pause zero seconds long."""

    @override
    def uniform(self, a: float, b: float) -> float:
        return 0.0


class LostPauseResponse(ProtocolWrapper):
    """Executes a pause command, then drops the connection without responding."""

    @override
    def dataReceived(self, data: bytes) -> None:
        super().dataReceived(data)
        if data.startswith(b"json pause"):
            self.abortConnection()


class ChaosTests(TestCase):
    """Runs all replicas in one process behind an admin port."""

    timeout = CONDITION_SECONDS_MAX

    @override
    def setUp(self) -> None:
        self.world = World()
        self.observations = ScriptedRun(chaos=True).observations
        self.serve(*self.world.topology.names)

    def serve(self, *names: str) -> None:
        """Run the named replicas with the admin port, and each other replica alone."""
        clock: Any = reactor
        others = [name for name in self.world.topology.names if name not in names]
        self.process = Process(self.world, clock, *names)
        processes = [self.process, *(Process(self.world, clock, n) for n in others)]
        for process in processes:
            Deferred.fromCoroutine(process.start())
        ports = Ports(*processes)
        self.cluster = cluster_of(clock, self.process, ports)
        self.factory = AdminFactory(reactor, self.cluster, None, lambda: None, Logger())
        port = clock.listenTCP(0, self.factory, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        self.addCleanup(self.wait_for_disconnects)
        where = port.getHost()
        assert isinstance(where, IPv4Address)
        self.configuration = Configuration(
            self.world.topology,
            admin_listen=f"tcp:{where.port}:interface=127.0.0.1",
            chaos=True,
        )
        self.clients = dict.fromkeys(("lb", "s1", "it"), ports)
        self.processes = processes

    async def wait_for_disconnects(self) -> None:
        """Wait until the server has noticed that all clients disconnected."""
        while self.factory.connections_count:
            await self.pause()

    def pause(self) -> Deferred[None]:
        clock: Any = reactor
        return deferLater(clock, 0.01)

    def chaos(self) -> Chaos:
        def leader(group: str) -> str | None:
            names = self.world.topology.group(group).names
            return next((n for n in names if n in self.world.leaders), None)

        return Chaos(
            self.configuration,
            system_environment(reactor),
            NoDelayRandom(1),
            self.clients,
            leader,
            self.observations,
        )

    async def inject_until(self, enough: Callable[[], bool]) -> None:
        """Inject faults until ``enough`` is true, then stop."""
        injector = self.chaos()
        done = Deferred.fromCoroutine(injector.run())
        while not enough():
            await self.pause()
        injector.stop()
        await done

    def state(self, name: str) -> str:
        for process in self.processes:
            if name in process.supervisor.names:
                status = process.supervisor.status(name)
                assert status is not None
                return status.state
        raise KeyError(name)

    def assert_all_undone(self) -> None:
        self.assertEqual({self.state(name) for name in SHARD}, {"alive"})
        self.assertEqual(self.observations.leftovers, [])

    def kinds(self) -> set[str]:
        return {fault.kind for fault in self.observations.faults}

    async def test_every_fault_ends(self) -> None:
        """Every kind of fault is injected and undone, only in large enough groups."""
        expected = {kind.begin for kind in KINDS}
        await self.inject_until(lambda: self.kinds() == expected)
        self.assert_all_undone()
        self.assertLessEqual(
            {fault.replica for fault in self.observations.faults}, {*SHARD}
        )
        self.assertEqual(
            self.observations.findings.faults.total(), len(self.observations.faults)
        )
        for fault in self.observations.faults:
            self.assertGreaterEqual(fault.until, fault.since)

    async def test_undo_is_retried_until_it_succeeds(self) -> None:
        self.patch(chaos, "UNDO_PAUSE_SECONDS", 0.01)
        self.world.held = {*SHARD}
        injector = self.chaos()
        done = Deferred.fromCoroutine(injector.run())
        while not any(self.state(name) == "dead" for name in SHARD):
            await self.pause()
        injector.stop()
        for _ in range(5):
            await self.pause()
        self.assertFalse(done.called)
        self.world.held.clear()
        await done
        self.assert_all_undone()

    async def test_failed_undo_is_reported(self) -> None:
        """If a replica cannot be restarted, the report gives the command to do it."""
        self.patch(chaos, "UNDO_PAUSE_SECONDS", 0.01)
        self.patch(chaos, "UNDO_SECONDS_MAX", 0.1)
        self.world.held = {*SHARD}
        await self.inject_until(lambda: "kill" in self.kinds())
        dead = [name for name in SHARD if self.state(name) == "dead"]
        self.assertEqual(
            self.observations.leftovers[:1],
            [
                f"could not start {dead[0]} after the injected fault; do it yourself:"
                f" cartnet ctl start {dead[0]}"
            ],
        )

    async def test_unconfirmed_fault_is_not_recorded(self) -> None:
        self.patch(chaos, "UNDO_PAUSE_SECONDS", 0.01)
        self.patch(chaos, "UNDO_SECONDS_MAX", 0.1)
        self.patch(chaos, "KINDS", (FaultKind("pause", "resume"),))
        self.configuration = Configuration(
            self.world.topology, admin_listen="unix:nobody", chaos=True
        )
        await self.inject_until(lambda: bool(self.observations.leftovers))
        self.assertEqual(self.observations.faults, [])
        self.assertEqual(self.observations.findings.faults.total(), 0)

    async def test_fault_with_lost_response_is_recorded(self) -> None:
        """A fault whose command got no response is recorded once it is undone."""
        self.patch(chaos, "KINDS", (FaultKind("pause", "resume"),))
        lossy = WrappingFactory(self.factory)
        lossy.protocol = LostPauseResponse
        clock: Any = reactor
        port = clock.listenTCP(0, lossy, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        self.configuration = Configuration(
            self.world.topology,
            admin_listen=f"tcp:{port.getHost().port}:interface=127.0.0.1",
            chaos=True,
        )
        await self.inject_until(lambda: bool(self.observations.faults))
        self.assertEqual(self.kinds(), {"pause"})
        self.assertEqual(
            self.observations.findings.faults.total(), len(self.observations.faults)
        )
        self.assert_all_undone()

    async def test_replica_alone_in_its_process_is_restarted_not_killed(self) -> None:
        self.serve("lb0", "lb1", "it0")
        await self.inject_until(lambda: "restart" in self.kinds())
        self.assertNotIn("kill", self.kinds())
        self.assert_all_undone()

    async def test_unsuitable_configuration_is_rejected(self) -> None:
        """The error names the missing setting, or the required group size."""

        listen = self.configuration.admin_listen

        def refused(**change: Any) -> str:
            fields: dict[str, Any] = {"admin_listen": listen, "chaos": True}
            self.configuration = Configuration(
                self.world.topology, **{**fields, **change}
            )
            return str(self.assertRaises(CannotCheck, self.chaos))

        self.assertIn("[admin] chaos = yes and [admin] listen", refused(chaos=False))
        self.assertIn(
            "[admin] chaos = yes and [admin] listen", refused(admin_listen=None)
        )
        self.patch(chaos, "MEMBERS_MIN", 4)
        self.assertIn("a group of 4 or more replicas", refused())

    async def test_unreachable_admin_line_is_detected_up_front(self) -> None:
        await self.chaos().check_admin_line()
        self.configuration = Configuration(
            self.world.topology, admin_listen="unix:nobody", chaos=True
        )
        with self.assertRaisesRegex(CannotCheck, "--chaos: nothing answers"):
            await self.chaos().check_admin_line()

    async def test_cluster_started_without_chaos_is_rejected(self) -> None:
        """The error names the setting to change but not the probe command."""
        self.cluster.chaos = False
        with self.assertRaises(CannotCheck) as raised:
            await self.chaos().check_admin_line()
        message = str(raised.exception)
        self.assertIn("started with faults switched off", message)
        self.assertIn("put chaos = yes into [admin]", message)
        self.assertNotIn("heal", message)
