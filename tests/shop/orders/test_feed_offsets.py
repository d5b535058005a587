"""Tests of the order feed's offsets and of its subscribers' progress."""

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.notifications.commands import PruneSubscribers, UpdateSubscriber
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.commands import AssignOffsets
from tests import examples
from tests.shop.log_fixture import inventory

REPORTS = st.lists(
    st.tuples(st.sampled_from(["s1", "s2", "s3"]), st.integers(0, 12)), max_size=12
)


class FeedTests(SynchronousTestCase):
    @given(REPORTS, st.integers(1, 7))
    @examples(60)
    def test_each_event_gets_one_offset_in_shard_order(
        self, reports: list[tuple[str, int]], limit: int
    ) -> None:
        """Reading from any offset returns the next events, without gaps."""
        group = inventory()
        expected: list[tuple[str, int]] = []
        known = dict.fromkeys(["s1", "s2", "s3"], 0)
        for shard, events in reports:
            group.do(AssignOffsets(shard, events))
            new = range(known[shard] + 1, events + 1)
            expected += [(shard, number) for number in new]
            known[shard] = max(known[shard], events)

        read: list[tuple[str, int]] = []
        while len(read) < len(expected):
            place = len(read)
            parts = group.read(
                lambda tables, at=place: feed_offsets.ranges_after(tables, at, limit)
            )
            assert parts
            assert sum(part.through - part.after for part in parts) <= limit
            for part in parts:
                assert part.place == len(read)
                read += [
                    (part.group_id, number)
                    for number in range(part.after + 1, part.through + 1)
                ]
        assert read == expected
        assert group.read(feed_offsets.last_offset) == len(expected)
        assert (
            group.read(
                lambda tables: feed_offsets.ranges_after(tables, len(read), limit)
            )
            == ()
        )

    def test_subscriber_starts_at_the_end_and_never_moves_back(self) -> None:
        group = inventory()
        group.do(AssignOffsets("s1", 5))

        group.do(UpdateSubscriber("webhook:books"))
        group.do(UpdateSubscriber("webhook:books", 7, 1_000, "500"))
        group.do(UpdateSubscriber("webhook:books", 6))

        [receiver] = group.read(all_subscribers)
        self.assertEqual((receiver.place, receiver.failing_since), (7, None))
        group.do(UpdateSubscriber("mail"))
        self.assertEqual([each.place for each in group.read(all_subscribers)], [5, 7])

    def test_unlisted_subscribers_are_pruned(self) -> None:
        group = inventory()
        for name in ("parcels", "books"):
            group.do(UpdateSubscriber(name))
        group.do(PruneSubscribers(("books",)))

        names = [each.name for each in group.read(all_subscribers)]
        self.assertEqual(names, ["books"])


def test_report_without_a_name_keeps_the_known_shard_name():
    log = inventory()
    log.do(AssignOffsets("one", 1))
    log.do(AssignOffsets("two", 1, "s2"))
    log.do(AssignOffsets("two", 2))
    assert log.read(feed_offsets.shards_with_orders) == ["s2"]
