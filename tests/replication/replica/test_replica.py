from typing import Any, Final, cast

import pytest
from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import DRAIN_SECONDS_MAX, STOP_SECONDS_MAX
from cartnet.config.configuration import parse
from cartnet.config.placement import ProcessPlan
from cartnet.replication.raft.messages import Heartbeat, PeerMessage
from cartnet.replication.replica.interfaces import Responder
from cartnet.replication.replica.listener import Listener
from cartnet.replication.replica.peer_sessions import HELLO_RETRY_SECONDS
from cartnet.replication.replica.peers import Peers
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.storage.storage import Storage
from cartnet.server.replicas import ReplicaFactory
from cartnet.shop.assembly.definitions import CALL_TABLE
from cartnet.verification.simulator.cluster import SMALL_CONFIGURATION, SimulatedCluster
from tests.replication.replica.listener_harness import REQUEST_TIMEOUT

A_WHILE: Final = HELLO_RETRY_SECONDS / 10
"""Long enough for all messages to arrive, but too short for a repeated hello."""

PATIENT = SMALL_CONFIGURATION + "\n[timing]\nrequest_timeout = 20\n"


class ReplicaTests(SynchronousTestCase):
    """A complete replica in a simulated cluster."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(1, PATIENT)
        self.cluster.start()
        self.cluster.run_until_serving()
        self.client = self.cluster.client()

    @pytest.mark.standard
    def test_own_calls_take_no_arguments(self) -> None:
        """``status`` and ``heartbeat`` reject any arguments."""
        for call in ("status", "heartbeat"):
            self.cluster.run_until_complete(self.client.call_member("lb0", call, {}))
            with self.assertRaises(ApiError) as raised:
                self.cluster.run_until_complete(
                    self.client.call_member("lb0", call, {"of": "lb1"})
                )
            self.assertEqual(raised.exception.code, "bad_request")

    @pytest.mark.standard
    def test_only_a_backup_is_told_that_it_is_too_old(self) -> None:
        """Another client would take the error for the result of a resent write."""
        backup = self.cluster.client(name="backup")
        wait = self.cluster.run_until_complete
        wait(self.client.call_member("lb0", "status", {}))

        # The minimum has risen, but older clients have not been disconnected yet.
        self.patch(Storage, "minimum_version", versions.NEWEST + 1)

        wait(self.client.call_member("lb0", "status", {}))
        with self.assertRaises(ApiError) as raised:
            wait(backup.call_member("lb0", "status", {}))
        self.assertEqual(raised.exception.code, "conflict")

    @pytest.mark.standard
    def test_time_after_a_sleep(self) -> None:
        """After a machine wakes from sleep, its wall clock is used at once."""
        replica, host = self.cluster.replicas["s1r0"], self.cluster.world.hosts["s1r0"]
        before = replica.now()

        host.slept += 3_600

        self.assertEqual(replica.now(), before + 3_600)
        self.assertNotIn("has jumped", "".join(self.cluster.logs.lines))

    @pytest.mark.standard
    def test_duplicate_name(self) -> None:
        """A misconfigured empty replica with a member's name disturbs no connection."""
        cluster, address = self.cluster, "10.0.1.9:5005"
        cluster.run_for(3)
        mistaken = parse(PATIENT.replace("10.0.1.1:5005", address), "mistaken")
        environment = cluster.world.host("namesake", address).environment
        logs = cast("Any", cluster.logs)
        duplicate = ReplicaFactory(
            ProcessPlan(mistaken, ("s1r0",)), environment, logs
        ).make("s1r0")
        cluster.logs.lines.clear()

        duplicate.listen()
        duplicate.start()
        cluster.run_for(2)

        logged = "".join(cluster.logs.lines)
        self.assertEqual(logged.count("lost the connection"), 0)
        self.assertIn("s1r0 is configured with different members of group s1", logged)

    @pytest.mark.standard
    def test_stop_waits_once(self) -> None:
        """A stop does not wait again for a drain that has already timed out."""
        self.cluster.kill("s1r0", "s1r1", "s1r2")
        results: list[Any] = []
        account = {"username": "ada", "password": "correct horse"}
        self.client.call("create_account", account, resend=False).addBoth(
            results.append
        )
        self.cluster.run_for(1)
        replica = self.cluster.replicas.pop("lb0")
        drained = replica.drain()
        self.cluster.run_for(DRAIN_SECONDS_MAX)
        self.assertNoResult(drained)
        self.assertEqual(results, [])

        stopped = replica.stop()
        self.cluster.run_for(STOP_SECONDS_MAX - DRAIN_SECONDS_MAX)

        self.successResultOf(stopped)


class FakeFounder:
    """A fake ``s1r0`` that announces whichever founders the test sets."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self.secrets = cluster.configuration.secrets
        self.founders: dict[str, str] = {}
        self.dialled = 0
        self._group = cluster.topology.group("s1")
        member = self._group.member("s1r0")
        environment = cluster.world.host(member.name, member.address).environment
        listener = Listener(
            cast("Responder", self), CALL_TABLE, environment, Logger(), REQUEST_TIMEOUT
        )
        environment.network.server(member.address).listen(listener.factory)
        self.peers = Peers(self, self._group, "s1r0", environment, Logger())
        self.peers.start()

    def identity(self) -> Identity:
        return Identity(
            "simulated",
            "s1r0",
            "peer",
            group="s1",
            members=self._group.members_hash,
            incarnation="now",
            file="file of s1r0",
            starts=1,
            founders=self.founders,
        )

    def rejection_reason(self, identity: Identity, name: str = "") -> str | None:
        return None

    mismatch_reason = rejection_reason

    def on_inbound_peer(self, identity: Identity) -> None:
        self.dialled += 1
        self.seen_file = identity.file or ""

    def on_peer_up(self, name: str, identity: Identity) -> None:
        """Ignore the event."""

    def on_peer_lost(self, name: str) -> None:
        """Ignore the event."""

    def on_peer_crashed(self, name: str) -> None:
        """Ignore the event."""

    def on_peer_message(self, sender: str, message: PeerMessage) -> None:
        """Ignore the message."""


class MissedBootstrapTests(SynchronousTestCase):
    """A replica that missed its group's bootstrap."""

    def setUp(self) -> None:
        self.cluster = SimulatedCluster(1)
        self.founder = FakeFounder(self.cluster)
        self.cluster.start("s1r2")
        self.cluster.run_for(A_WHILE)

    def test_raft_message_triggers_reconnect(self) -> None:
        """It drops a Raft message, and reconnects at once to learn the founders."""
        replica = self.cluster.replicas["s1r2"]
        self.assertEqual((self.founder.dialled, replica.status().role), (1, "learner"))
        names = self.cluster.topology.group("s1").names
        files = {name: f"file of {name}" for name in names}
        self.founder.founders = {**files, "s1r2": self.founder.seen_file}
        heartbeat = Heartbeat(term=7, commit_index=0, round=1)

        self.founder.peers.send("s1r2", heartbeat)
        self.cluster.run_for(A_WHILE)
        self.assertEqual((self.founder.dialled, replica.term), (2, 0))
        self.assertNotEqual(replica.status().role, "learner")
        self.founder.peers.send("s1r2", heartbeat)
        self.cluster.run_for(A_WHILE)

        self.assertEqual((self.founder.dialled, replica.term), (2, 7))
