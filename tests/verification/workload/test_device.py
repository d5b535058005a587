"""Tests for the simulated shopper's device."""

from random import Random
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.device import Device
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.scope import Scope
from tests.replication.replica.listener_harness import fake_environment


class FakeGroup:
    """A group that always returns the same cart and rejects every checkout.

    :ivar checkouts: the arguments of each checkout received.
    """

    def __init__(self) -> None:
        self.checkouts: list[dict[str, Any]] = []

    async def call(self, call: str, args: dict[str, Any], **_: Any) -> bytes:
        if call == "checkout":
            self.checkouts.append(args)
            raise ApiError("conflict", "no order is taken")
        cart = {"version": 7, "items": [], "total": 0}
        return msgspec.json.encode(cart)


class DeviceTests(SynchronousTestCase):
    """Tests which optional checkout arguments a device sends."""

    def setUp(self) -> None:
        self.balancers, self.shard = FakeGroup(), FakeGroup()
        clients = cast("Any", {"lb": self.balancers, "s1": self.shard})
        profile = LoadProfile(1, 0.1, 1, "")
        random, history = Random(1), OperationHistory()
        context = ClientContext(
            clients, fake_environment(Clock()), random, history, Tally(), Scope()
        )
        self.device = Device(context, "ada", 0, 1, profile, None)
        self.device.session = "s1.secret"

    def shop(self) -> list[dict[str, Any]]:
        """Shop for a while, and return the checkouts that the balancers received."""
        for _ in range(50):
            for step in (self.device._read("get_cart", {}), self.device._check_out()):
                self.successResultOf(Deferred.fromCoroutine(step))
        checkouts, self.balancers.checkouts = self.balancers.checkouts, []
        return checkouts

    def test_some_checkouts_name_the_version_of_the_cart(self) -> None:
        self.assertEqual({args.get("version") for args in self.shop()}, {None, 7})
