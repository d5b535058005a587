from dataclasses import replace
from functools import partial
from typing import Any

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.client.discovery import MEMBERS_POLL_SECONDS, Discovery
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Topology
from cartnet.shop.assembly.definitions import CALL_TABLE
from tests.replication.client.scripted import (
    CLUSTER,
    SECRETS,
    ScriptedGroup,
    error,
    not_leader,
    ok,
)


class DiscoveryTests(SynchronousTestCase):
    """The client's configuration lists only the first of three replicas."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.clock = self.group.world.clock
        self.members = self.group.members
        configured = replace(self.group.group, members=self.group.group.members[:1])
        self.membership = MembershipView(Topology(CLUSTER, (configured,)))
        environment = self.group.world.host("client").environment
        self.client = GroupClient(
            configured,
            CALL_TABLE,
            environment,
            CLUSTER,
            SECRETS,
            "client",
            3.0,
            membership=self.membership,
        )
        self.addCleanup(self.client.stop)
        self.index = 0
        self.set_members(0)
        discovery = Discovery(self.membership, {"s1": self.client}, environment.clock)
        discovery.start()
        self.addCleanup(discovery.stop)

    def set_members(self, *positions: int, epoch: int = 0) -> None:
        """Set the group's members by position. The first one leads."""
        self.group.lead(positions[0])
        self.index += 1
        members = {
            self.members[index].name: self.members[index].address for index in positions
        }
        self.members_reply = ok(
            members=members, learners=[], places=3, index=self.index, epoch=epoch
        )
        for index, member in enumerate(self.members):
            member.answer = partial(self.answer, index, positions[0])

    def answer(self, index: int, leader: int, request: dict[str, Any]) -> Any:
        if request["call"] == "members":
            return self.members_reply
        if request["call"] == "logout":
            return None
        if self.members[index].leads:
            return ok(by=index)
        return not_leader(self.members[leader].address)

    def answered_by(self) -> Any:
        deferred = self.client.call("checkout", {}, resend=True)
        return msgspec.json.decode(self.group.run(deferred))["by"]

    def wait(self) -> None:
        self.clock.run_while(lambda: True, seconds_max=1.5 * MEMBERS_POLL_SECONDS)

    def test_unknown_leader(self) -> None:
        """A redirect to an unknown leader triggers discovery before the next poll."""
        began = self.clock.seconds()
        self.assertEqual(self.answered_by(), 0)
        self.set_members(2, 0)
        self.assertEqual(self.answered_by(), 2)
        self.assertLess(self.clock.seconds() - began, MEMBERS_POLL_SECONDS / 2)

    def test_idle_client_follows(self) -> None:
        self.wait()
        self.set_members(1, 2)
        self.wait()
        self.members[0].crash()
        self.assertEqual(self.answered_by(), 1)

    def test_older_release(self) -> None:
        self.members_reply = error("bad_request")
        self.wait()
        self.assertEqual(
            (self.answered_by(), self.membership.latest_report("s1")), (0, None)
        )

    def test_removed_member_answers_what_it_has(self) -> None:
        """A removed member's link stays open until its calls are answered."""
        self.client.watch("watch_inventory", dict, lambda event: None)
        deferred = self.client.call("logout", {}, resend=False)
        self.answered_by()
        self.set_members(1)
        self.wait()
        old = self.members[0]
        request = old.requests[old.calls.index("logout")]
        old.connections[-1].reply(request["id"], ok())
        self.assertEqual(bytes(self.group.run(deferred)), b"{}")
        self.wait()
        self.assertIn("watch_inventory", self.members[1].calls)

    def test_recovery(self) -> None:
        """After a recovery the old leader is dropped, despite its claim to lead."""
        self.assertEqual(self.answered_by(), 0)
        self.set_members(1, 0, epoch=7)
        self.members_reply["ok"]["learners"] = ["s1r0"]
        self.members[0].leads, self.members[0].term = True, 1
        self.wait()
        self.assertEqual(self.answered_by(), 1)
