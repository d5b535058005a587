"""An import that is staged in parts is applied atomically and at most once."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.limits import (
    ENTRIES_LOST_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
    STAGED_ITEMS_MAX,
)
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import ImportItems, PutItem, StagedItem, StageItems
from cartnet.shop.catalogue.results import DescribedItem, Imported
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from tests import examples
from tests.shop.log_fixture import LogFixture
from tests.shop.log_fixture import inventory as inventory_group

pytestmark = pytest.mark.standard

IDS = st.sampled_from("ABCDEF")
TEXTS = st.none() | st.sampled_from(["", "x", "Zoë\nline"])
ITEMS = st.builds(
    StagedItem,
    IDS,
    st.sampled_from(["Cup", "Café"]),
    st.integers(0, 3),
    st.none() | st.integers(0, 3),
    description=TEXTS,
    category=TEXTS,
    hidden=st.none() | st.booleans(),
    tax=st.sampled_from([None, "", "2,6", "8.1"]),
)


class ImportTests(SynchronousTestCase):
    """Each test starts with a new inventory, which holds A, B and C."""

    def setUp(self) -> None:
        self.group = inventory_group()

    def import_parts(
        self, *parts: list[StagedItem], batch: str = "b", **options: Any
    ) -> Any:
        for number, items in enumerate(parts):
            self.group.do(StageItems(None, None, batch, number, tuple(items)))
        return self.group.do(ImportItems(None, None, batch, len(parts), **options))

    def items(self) -> list[DescribedItem]:
        listed = self.group.read(lambda t: catalogue.list_page(t, None, 1_000_000))
        self.assertIsNone(listed.next)
        return list(listed.items)

    @given(st.lists(ITEMS, min_size=1, max_size=5, unique_by=lambda each: each.item))
    @examples(60)
    def test_import_equals_single_puts(self, items: list[StagedItem]) -> None:
        """An import has the same result as putting its items one by one."""
        self.setUp()
        before = {each.id: each for each in self.items()}
        checked = (
            self.import_parts(items[:2], items[2:], check=True) if items[2:] else None
        )
        self.assertEqual({each.id: each for each in self.items()}, before)
        done = self.import_parts(*filter(None, (items[:2], items[2:])))
        whole = self.items()
        self.setUp()
        for each in items:
            stock = before[each.item].stock if each.item in before else 0
            given = {n: getattr(each, n) for n in ("description", "category", "tax")}
            self.group.do(
                PutItem(
                    *(None, None, each.item, each.name or "", each.price or 0),
                    stock if each.stock is None else each.stock,
                    hidden=each.hidden,
                    **given,
                )
            )

        self.assertEqual(whole, self.items())
        after = {each.id: each for each in whole}
        added = after.keys() - before.keys()
        changed = [each for each in before if before[each] != after[each]]
        self.assertEqual((done.added, done.changed), (len(added), len(changed)))
        self.assertEqual(done.added + done.changed + done.unchanged, len(items))
        if checked is not None:
            self.assertEqual(checked.added, done.added)

    def test_import_is_idempotent(self) -> None:
        """A repeated import returns its first result, and does not undo later sales."""
        done = self.import_parts([StagedItem("A", stock=5)])
        self.group.do(AllocateStock("s1", 1, (RequestedLine("A", 3),), None, 0))
        again = self.group.do(ImportItems(None, None, "b", 1))

        self.assertEqual(again, done)
        self.assertEqual(self.items()[0].stock, 2)

    def test_import_is_atomic(self) -> None:
        """One invalid item, or a missing part, prevents the whole import."""
        good = StagedItem("A", price=1)
        before = self.items()
        for code, parts in (
            ("not_found", [[good], [StagedItem("new", price=1)]]),
            ("conflict", [[good], [good]]),
        ):
            answer = self.import_parts(*parts, batch=code)
            self.assertIsInstance(answer, CommandRejected)
            self.assertEqual(answer.code, code)
        self.group.do(StageItems(None, None, "half", 1, (good,)))
        half = self.group.do(ImportItems(None, None, "half", 2))

        self.assertEqual(half.code, "not_found")
        self.assertEqual(self.items(), before)

    def test_too_many_items_are_rejected(self) -> None:
        """The item limit is checked before anything is changed."""
        new = [
            StagedItem(f"i{n}", "x", 1, 1) for n in range(SMALL_CATALOGUE_ITEMS_MAX - 2)
        ]
        parts = [
            new[n : n + STAGED_ITEMS_MAX] for n in range(0, len(new), STAGED_ITEMS_MAX)
        ]

        refused = self.import_parts(*parts, batch="more")
        self.assertEqual(refused.code, "too_large")
        self.assertEqual(len(self.items()), 3)
        replaced = self.import_parts(*parts, batch="instead", replace=True)
        self.assertIsInstance(replaced, Imported)
        self.assertEqual((replaced.added, replaced.removed), (len(new), 3))

    def test_size_limit_applies_to_the_result(self) -> None:
        """Only the final size counts, even if the catalogue is too large part-way."""
        picture = "https://" + "x" * 490
        ids = [f"i{n:05}" for n in range(SMALL_CATALOGUE_ITEMS_MAX)]
        stored_count = 0
        for each in ids:
            put = PutItem(None, None, each, "name", 1, 1, picture=picture)
            if isinstance(self.group.do(put), CommandRejected):
                break
            stored_count += 1
        longer = [StagedItem(each, category="c" * 60) for each in ids[:9]]
        shorter = [
            StagedItem(each, picture="")
            for each in ids[stored_count - 2 : stored_count]
        ]

        done = self.import_parts([*longer, *shorter])

        self.assertIsInstance(done, Imported)
        self.assertEqual(done.changed, 11)

    def test_old_format_keeps_its_rejection_text(self) -> None:
        """Before format version 5, the rejection is the same as an older replica's."""
        self.group = LogFixture("inventory", version=versions.V4)
        for n in range(SMALL_CATALOGUE_ITEMS_MAX - 3):
            put = PutItem(None, None, f"i{n}", f"{n:095}", 1, 1)
            self.assertNotIsInstance(self.group.do(put), CommandRejected)

        refused: Any = self.group.do(PutItem(None, None, "more", "x", 1, 1))
        self.assertEqual(refused.message, "The catalogue holds at most 4000 items.")

    def test_lost_revision_gets_a_full_listing(self) -> None:
        """A revision that was lost in a restore gets the full catalogue."""
        self.group.index += ENTRIES_LOST_MAX
        self.group.do(PutItem(None, None, "A", "Apple", 1, 1))

        lost = self.group.read(lambda tables: catalogue.changes(tables, 500))
        self.assertTrue(lost.full)
