"""An upgrade finishes by itself only where that can cut nobody off."""

import msgspec
import pytest
from twisted.internet.defer import fail, succeed
from twisted.internet.task import Clock
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.supervisor.upgrade_admin import UPGRADE_QUIET_SECONDS, UpgradeAdmin


class Shop:
    """Stands in for both the release gate and the inventory.

    :ivar older_left_at: when the last process of an older release was connected.
    """

    def __init__(self, first_version, *, runs_every_replica=True):
        self.clock = Clock()
        self.first_version, self.minimum = first_version, 0
        self.older_left_at, self.is_down = 0, False
        self.admin = UpgradeAdmin(
            self, self, lambda: runs_every_replica, self.clock, Logger()
        )
        self.admin.start()

    def wait(self, seconds):
        self.clock.pump([1] * seconds)

    def call(self, *_, **__):
        if self.is_down:
            return fail(ApiError("unavailable", "no leader"))
        found = {"version": self.first_version, "minimum": self.minimum}
        return succeed(msgspec.Raw(msgspec.json.encode(found)))

    async def seconds_without_older(self, deadline):
        return self.clock.seconds() - self.older_left_at

    async def require_newest(self, deadline):
        await self.call()
        self.minimum = versions.NEWEST


def test_finishes_five_minutes_after_the_last_older_process():
    shop = Shop(versions.V11)
    shop.wait(200)
    shop.older_left_at = shop.clock.seconds()

    shop.wait(UPGRADE_QUIET_SECONDS - 1)
    assert (shop.minimum, shop.admin.is_unfinished) == (0, True)

    shop.wait(5)
    assert (shop.minimum, shop.admin.is_unfinished) == (versions.NEWEST, False)
    assert not shop.clock.getDelayedCalls()


def test_tries_again_after_an_outage():
    shop = Shop(0)
    shop.is_down = True
    shop.wait(2 * UPGRADE_QUIET_SECONDS)
    assert shop.minimum == 0

    shop.is_down = False
    shop.wait(5)
    assert shop.minimum == versions.NEWEST


@pytest.mark.parametrize("runs_every_replica", [True, False])
def test_a_new_shop_has_nothing_to_finish(runs_every_replica):
    shop = Shop(versions.NEWEST, runs_every_replica=runs_every_replica)
    shop.wait(2 * UPGRADE_QUIET_SECONDS)

    assert (shop.minimum, shop.admin.is_unfinished) == (0, False)
    assert not shop.clock.getDelayedCalls()


def test_waits_for_the_operator_if_other_processes_run_replicas():
    shop = Shop(versions.V11, runs_every_replica=False)
    shop.wait(2 * UPGRADE_QUIET_SECONDS)
    assert (shop.minimum, shop.admin.is_unfinished) == (0, True)

    shop.minimum = versions.NEWEST  # The command has run on another host.
    shop.wait(5)
    assert not shop.admin.is_unfinished
