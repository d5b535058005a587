"""An uploader that hangs is restarted, and one that is slow or idle is not."""

import pytest
from twisted.internet.task import Clock

from tests.ops.backups.offsite.parent import Parent
from tests.shop.memory import MemoryGroup


def lead(engine=None):
    clock = Clock()
    clock.advance(10**9)
    parent = Parent(clock, engine)
    group = MemoryGroup("it", "inventory", clock, 1)
    group.elect("it0")
    task = parent.uploads.leader_task(parent.job_context(group.members["it0"]))
    task.on_elected()
    clock.pump([0.5, 0.5])
    return clock, parent, task


def test_silent_uploader_is_restarted_with_growing_patience():
    clock, parent, task = lead()

    clock.pump([1] * 160)
    assert (len(parent.children), parent.signals) == (2, ["KILL"])
    parent.report()
    assert "no progress for 150 s" in parent.uploads.status().failure
    clock.pump([1] * 280)
    assert len(parent.children) == 2

    parent.report(clock.seconds())
    assert parent.uploads.status().failure is None
    clock.pump([1] * 170)
    assert len(parent.children) == 3
    task.on_step_down()
    assert clock.getDelayedCalls() == []


@pytest.mark.parametrize("failure", [None, "The bucket is down."])
def test_slow_or_retrying_uploader_is_left_alone(failure):
    clock, parent, _ = lead()

    for _ in range(10):
        clock.pump([10] * 13)
        parent.report(failure=failure)

    assert parent.signals == []


def test_pause_of_the_host_is_no_hang():
    clock, parent, _ = lead()

    clock.advance(3600)

    assert parent.signals == []


def test_uploader_on_postgresql_may_be_silent_until_an_upload_is_due():
    clock, parent, _ = lead("postgresql://")
    parent.report(clock.seconds())

    clock.pump([600] * 144)
    assert parent.signals == []
    clock.pump([10] * 16)
    assert parent.signals == ["KILL"]
