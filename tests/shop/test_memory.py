from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.objects.group import group_id
from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.catalogue.rules import find, items
from cartnet.shop.machines.results import NoResult
from tests.shop.memory import MemoryGroup


class MemoryLogTests(SynchronousTestCase):
    """The in-memory group keeps the ``Store`` contract that other tests rely on."""

    def setUp(self) -> None:
        self.group = MemoryGroup("it", "inventory", Clock())
        self.leader, self.follower, _ = self.group.members.values()

    def test_only_stale_reads_work_without_a_leader(self) -> None:
        error = self.failureResultOf(self.leader.propose(InitGroup(group_id="x")))

        self.assertEqual(error.value.code, "not_leader")
        self.assertEqual(error.value.details, {"leader": None})
        self.failureResultOf(self.leader.read(items), ApiError)
        self.successResultOf(self.leader.read(items, stale=True))
        self.assertIsNone(self.leader.leader)

    def test_acknowledged_write_is_visible_on_all_members(self) -> None:
        self.group.elect("it0")

        result = self.successResultOf(self.leader.propose(InitGroup(group_id="x")))

        self.assertEqual(result, NoResult())
        self.assertEqual(self.successResultOf(self.leader.read(group_id)), "x")
        for log in self.group.members.values():
            reading = log.read(group_id, stale=True)
            self.assertEqual(self.successResultOf(reading), "x")

    def test_follower_redirects_to_the_leader(self) -> None:
        self.group.elect("it0")

        for failed in (
            self.follower.propose(InitGroup(group_id="x")),
            self.follower.read(items),
        ):
            error = self.failureResultOf(failed, ApiError).value
            self.assertEqual(error.code, "not_leader")
            self.assertEqual(error.details, {"leader": "127.0.0.1:5005"})

    def test_replaced_leader_can_neither_write_nor_read(self) -> None:
        self.group.elect("it0")
        self.group.elect("it1", unnoticed=True)

        self.assertTrue(self.leader.is_leader)
        self.failureResultOf(self.leader.propose(InitGroup(group_id="x")), ApiError)
        self.failureResultOf(self.leader.read(items), ApiError)
        self.assertIsNone(self.group.query(group_id))

    def test_proposal_resolves_when_committed_or_lost(self) -> None:
        self.group.elect("it0")
        self.successResultOf(self.leader.propose(InitGroup(group_id="x")))
        self.group.holds = True
        first, second = (
            self.leader.propose(SetStock(item="A", stock=stock)) for stock in (1, 2)
        )
        self.assertNoResult(first)

        self.group.commit(1)
        self.group.lose()

        self.successResultOf(first)
        error = self.failureResultOf(second, ApiError).value
        self.assertEqual(error.code, "unavailable")
        item = self.group.query(lambda cursor: find(cursor, "A"))
        assert item is not None
        self.assertEqual(item.stock, 1)

    def test_lagging_member_serves_old_state_until_it_catches_up(self) -> None:
        self.group.elect("it0")
        self.follower.lagging = True
        self.leader.propose(InitGroup(group_id="x"))
        reading = self.follower.read(group_id, stale=True)
        self.assertIsNone(self.successResultOf(reading))

        self.follower.catch_up()

        reading = self.follower.read(group_id, stale=True)
        self.assertEqual(self.successResultOf(reading), "x")
