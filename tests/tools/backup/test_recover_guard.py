"""``cartnet recover`` asks a group's members whether a majority is still running."""

from types import SimpleNamespace

import msgspec
import pytest
from twisted.internet import error
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.task import Clock

from cartnet.base.errors import ApiError
from cartnet.replication.client.link import RejectedError
from cartnet.replication.client.survey import NoAnswer
from cartnet.replication.cluster.membership_view import MembershipReport, MembershipView
from cartnet.replication.replica.status import Status, not_alive
from cartnet.tools.backup.recovery.guard import (
    ask_members,
    find_objection,
    find_warning,
)
from tests.verification.offline.cluster_files import topology


class Hosts:
    """The client of a group, and the network, for members that behave as told.

    A behaviour is ``absent``, ``off``, ``slow``, ``rejects`` or a role. The key of
    ``later`` is the time at which the behaviours change to its value.
    """

    def __init__(self, behaviours, later=None):
        self.clock, self.membership = Clock(), MembershipView(topology())
        self.group = topology().group("s1")
        self._timeline = {0: behaviours, **(later or {})}

    def _behaviour(self, name):
        since = max(at for at in self._timeline if at <= self.clock.seconds())
        return self._timeline[since].split()[self.group.names.index(name)]

    async def call_member(self, name, call, args=None, **options):
        behaviour = self._behaviour(name)
        if behaviour == "rejects":
            raise RejectedError("unavailable", name)
        if behaviour in ("absent", "off", "slow") or call == "members":
            raise ApiError("unavailable", name)
        status = Status(name, "", "s1", "alive", behaviour)
        return msgspec.Raw(msgspec.json.encode(status))

    def client(self, address):
        def connect(factory):
            behaviour = self._behaviour(self.membership.name_at(address))
            if behaviour == "absent":
                return fail(error.ConnectionRefusedError())
            return fail(error.NoRouteError()) if behaviour == "off" else succeed(None)

        return SimpleNamespace(connect=connect)

    def decide(self):
        """Return whether a recovery is allowed, and the seconds that this took."""
        environment, found = SimpleNamespace(clock=self.clock, network=self), []
        asking = ask_members(environment, self.membership, self, 60)
        Deferred.fromCoroutine(asking).addBoth(found.append)
        while not found:
            self.clock.advance(0.25)
        voters = self.membership.topology.group("s1").voters
        return find_objection("s1", voters, found[0]) is None, self.clock.seconds()


@pytest.mark.parametrize(
    ("behaviours", "is_allowed", "seconds"),
    [
        ("absent absent absent", True, 0),
        ("absent absent slow", True, 0),
        ("absent absent candidate", True, 0),
        ("absent learner learner", True, 0),
        ("absent off off", True, 60),
        ("absent off slow", True, 60),
        ("absent slow slow", False, 60),
        ("absent rejects rejects", False, 60),
        ("absent candidate slow", False, 60),
        ("absent candidate candidate", False, 0),
        ("absent absent leader", False, 0),
    ],
)
def test_steady_hosts(behaviours, is_allowed, seconds):
    assert Hosts(behaviours).decide() == (is_allowed, seconds)


@pytest.mark.parametrize(
    ("first", "later", "outcome"),
    [
        ("absent slow slow", "absent slow absent", (True, 5)),
        ("absent slow slow", "absent off off", (False, 60)),
        ("absent off off", "absent follower leader", (False, 5)),
        ("absent follower slow", "absent slow follower", (False, 5)),
    ],
)
def test_changing_hosts(first, later, outcome):
    assert Hosts(first, {5: later}).decide() == outcome


def test_only_voters_count():
    hosts = Hosts("absent absent slow")
    members = {each.name: each.address for each in hosts.group.members}
    hosts.membership.update("s1", MembershipReport(members, ("s1r0", "s1r1"), 3, 9, 1))

    assert hosts.decide() == (False, 60)


@pytest.mark.parametrize(
    ("found", "silent"),
    [
        ("ABSENT UNREACHABLE UNREACHABLE", "b, c"),
        ("ABSENT SLOW UNREACHABLE", "c"),
        ("ABSENT ABSENT UNREACHABLE", None),
        ("ABSENT SLOW SLOW", None),
    ],
)
def test_warning_of_a_majority_that_may_be_cut_off(found, silent):
    replies = dict(zip("abc", (NoAnswer[each] for each in found.split()), strict=True))

    warning = find_warning("abc", replies)

    assert f"from {silent}." in warning if silent else warning is None


def test_warning_of_a_leader_that_force_would_overrule():
    leader = msgspec.structs.replace(
        not_alive(topology(), "s1r1", "dead"), role="leader"
    )

    assert "b leads it" in find_warning("abc", {"a": NoAnswer.ABSENT, "b": leader})
