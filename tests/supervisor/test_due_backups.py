"""The alarms about backups keep counting across elections and restarts."""

from types import SimpleNamespace

import pytest
from twisted.internet.task import Clock

from cartnet.base import versions
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.replica.status import BackupStatus, Status
from cartnet.shop.api.leader_tasks import TaskGroup
from cartnet.shop.notifications.commands import SaveAlarm
from cartnet.supervisor.due_backups import DueBackupsJob
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.problems import find_problems
from tests.ops.backups.offsite.parent import Parent
from tests.shop.memory import MemoryGroup


class Shop:
    """An inventory in memory, whose every leader is a newly started process."""

    def __init__(self, version=versions.NEWEST, engine=None):
        self.clock, self.engine = Clock(), engine
        self.clock.advance(10**9)
        self.group = MemoryGroup("it", "inventory", self.clock, 3, version=version)
        self.tasks = TaskGroup()
        self.elect("it0")
        self.store.propose(InitGroup(group_id="ab"))
        self.clock.advance(1)

    def elect(self, name):
        self.tasks.on_step_down()
        self.group.elect(name)
        self.store = self.group.members[name]
        self.parent = Parent(self.clock, self.engine)
        disks = SimpleNamespace(statuses=tuple)
        self.health = ProcessHealth(
            self.parent.environment, None, None, self.parent.uploads, tuple, disks
        )
        context = self.parent.job_context(self.store)
        job = DueBackupsJob(context, self.health)
        self.tasks = TaskGroup(*self.health.leader_tasks(context), job)
        self.tasks.on_elected()

    def run(self, seconds, *, is_uploading=False):
        """Let time pass, and return the texts of the problems."""
        for _ in range(seconds // 5):
            self.clock.advance(5)
            self.parent.report(self.clock.seconds() if is_uploading else None)
        status = self.health.add_to_status(Status("it0", "", "", "alive"))
        found = find_problems([status], (), self.clock.seconds())
        return [each.text for each in found.problems]


def test_new_shop_without_a_backup_is_reported_despite_elections():
    shop = Shop()
    for name in ("it1", "it2", "it0", "it1"):
        assert shop.run(70) == []
        shop.elect(name)

    [text] = shop.run(30)

    assert text.endswith("is not up to date. An upload has been due for 5 minutes.")
    assert shop.run(10, is_uploading=True) == []
    shop.elect("it2")
    assert shop.run(290) == []


def test_next_leader_counts_from_the_last_upload():
    shop = Shop()
    shop.run(60, is_uploading=True)
    shop.run(200)

    shop.elect("it1")

    assert shop.run(100) == []
    assert len(shop.run(10)) == 1


def test_shop_that_stopped_with_a_current_backup_starts_without_a_problem():
    shop = Shop()
    shop.run(10, is_uploading=True)
    entries = len(shop.group.entries)
    assert shop.run(600, is_uploading=True) == []
    assert len(shop.group.entries) == entries
    shop.tasks.on_step_down()
    shop.clock.advance(86_400)

    shop.elect("it0")

    assert shop.run(10) == []


def test_restarts_do_not_postpone_the_alarm_on_postgresql():
    shop = Shop(engine="postgresql://")
    shop.clock.advance(3590)

    shop.elect("it1")

    assert shop.run(5) == []
    assert len(shop.run(10)) == 1


@pytest.mark.parametrize(("shop_id", "problems"), [("ab", 1), ("predecessor", 0)])
def test_restored_shop_counts_anew(shop_id, problems):
    shop = Shop()
    shop.store.propose(SaveAlarm("backups", shop_id, '{"upload": 1}'))

    shop.elect("it1")

    assert len(shop.run(5)) == problems


def test_older_format_is_not_written_to():
    shop = Shop(versions.V9)
    entries = len(shop.group.entries)

    assert len(shop.run(310)) == 1
    assert len(shop.group.entries) == entries


def test_first_scheduled_backup_stays_due_until_it_is_made():
    shop = Shop()

    def lead(name, made_at):
        shop.elect(name)
        status = BackupStatus(86_400, made_at)
        shop.health.schedule = SimpleNamespace(status=lambda: status)
        shop.clock.advance(1)
        return shop.health.due_backups.first_scheduled

    assert lead("it1", None) == lead("it2", None) == 10**9 + 2
    assert lead("it0", shop.clock.seconds()) is None
