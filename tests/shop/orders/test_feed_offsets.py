"""Tests of the order feed's offsets and of its subscribers' progress."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.machines.inventory_commands import (
    KeepReceivers,
    NoteReceiver,
    PlaceEvents,
)
from cartnet.shop.orders import feed_offsets
from tests import examples
from tests.shop.feeding import inventory

REPORTS = st.lists(
    st.tuples(st.sampled_from(["s1", "s2", "s3"]), st.integers(0, 12)), max_size=12
)


class FeedTests(SynchronousTestCase):
    @given(REPORTS, st.integers(1, 7))
    @examples(60)
    def test_each_once(self, reports: list[tuple[str, int]], limit: int) -> None:
        """Reading from any offset returns the next events, whatever the order of the
        reports.
        """
        group = inventory()
        expected: list[tuple[str, int]] = []
        known = dict.fromkeys(["s1", "s2", "s3"], 0)
        for shard, events in reports:
            group.do(PlaceEvents(shard, events))
            new = range(known[shard] + 1, events + 1)
            expected += [(shard, number) for number in new]
            known[shard] = max(known[shard], events)

        read: list[tuple[str, int]] = []
        while len(read) < len(expected):
            place = len(read)
            parts = group.read(
                lambda tables, at=place: feed_offsets.parts(tables, at, limit)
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
        assert group.read(feed_offsets.last_place) == len(expected)
        assert (
            group.read(lambda tables: feed_offsets.parts(tables, len(read), limit))
            == ()
        )

    def test_receivers(self) -> None:
        group = inventory()
        group.do(PlaceEvents("s1", 5))

        group.do(NoteReceiver("webhook:books"))
        group.do(NoteReceiver("webhook:books", 7, 1_000, "500"))
        group.do(NoteReceiver("webhook:books", 6))

        [receiver] = group.read(feed_offsets.receivers)
        self.assertEqual((receiver.place, receiver.failing_since), (7, None))
        group.do(NoteReceiver("mail"))
        self.assertEqual(
            [each.place for each in group.read(feed_offsets.receivers)], [5, 7]
        )

    def test_kept(self) -> None:
        group = inventory()
        for name in ("parcels", "books"):
            group.do(NoteReceiver(name))
        group.do(KeepReceivers(("books",)))

        names = [each.name for each in group.read(feed_offsets.receivers)]
        self.assertEqual(names, ["books"])


def test_shards_with_orders():
    log = inventory()
    log.do(PlaceEvents("one", 1))
    log.do(PlaceEvents("two", 1, "s2"))
    log.do(PlaceEvents("two", 2))
    assert log.read(feed_offsets.shards_with_orders) == ["s2"]
