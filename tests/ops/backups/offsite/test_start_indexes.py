"""The inventory keeps a start's log indexes until an uploader has compared them."""

from twisted.internet.task import Clock

from cartnet.base import versions
from cartnet.ops.backups.offsite.start_indexes import StartIndexJob
from cartnet.replication.objects.commands import InitGroup
from tests.ops.backups.offsite.parent import Parent
from tests.shop.memory import MemoryGroup


class Inventory:
    def __init__(self, version=versions.NEWEST):
        self.clock = Clock()
        group = MemoryGroup("it", "inventory", self.clock, 1, version=version)
        group.elect("it0")
        self.store, self.parent = group.members["it0"], Parent(self.clock)
        self.store.propose(InitGroup(group_id="ab"))
        self.clock.advance(1)

    def lead(self, index, *, epoch=0, has_chain=False):
        """Lead for a while, and return the indexes that the uploader is given."""
        context = self.parent.job_context(self.store, index, epoch)
        job = StartIndexJob(context, lambda: has_chain)
        job.on_elected()
        self.clock.pump([1] * 5)
        job.on_step_down()
        return [each.indexes["ab"] for each in job.starts]


def test_oldest_indexes_outlast_elections_during_an_outage():
    inventory = Inventory()

    assert [inventory.lead(index) for index in (5, 6, 7)] == [[5], [5, 6], [5, 7]]


def test_indexes_are_deleted_once_a_chain_is_complete():
    inventory = Inventory()
    inventory.lead(5)
    inventory.lead(6, has_chain=True)

    assert inventory.lead(7) == [7]


def test_indexes_from_before_a_recovery_are_ignored():
    inventory = Inventory()
    inventory.lead(5)

    assert inventory.lead(900, epoch=1) == [900]
