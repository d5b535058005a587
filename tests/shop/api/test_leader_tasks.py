"""A leader's task that keeps failing does not flood the log."""

from random import Random
from types import SimpleNamespace

from twisted.internet.task import Clock
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.shop.api.leader_tasks import LeaderTasks


def test_each_cause_is_logged_once():
    clock, events, failures = Clock(), [], []
    causes = iter(["no response"] * 5 + ["no leader"] * 100)

    async def step():
        raise ApiError("unavailable", next(causes))

    environment = SimpleNamespace(clock=clock, random=Random(1))
    logger = Logger(observer=events.append)
    tasks = LeaderTasks(None, environment, 3, logger, failures.append, before=(step,))

    tasks.on_elected()
    clock.pump([60] * 10)
    tasks.on_step_down()

    assert [event["message"] for event in events] == ["no response", "no leader"]
    assert failures == []
