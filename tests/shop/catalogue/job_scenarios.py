"""Seeded histories of import jobs, and a twin inventory that predicts their effect.

The twin applies each committed job as a small import, in one log entry. So it never has
an overlay or a merge, and the inventory under test must always look the same.
"""

from collections.abc import Iterator
from random import Random
from typing import Any

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import size, view
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    ChangeStock,
    CommitImport,
    ContinueImport,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    StagedItem,
    StageItems,
)
from cartnet.shop.catalogue.results import ImportStatus
from tests.shop.log_fixture import inventory

IDS = ["A", "B", "C", "a", "b-1", "b_1", "Z", "é", "z", "10", "9", "日本"]


def appearance(tables: Tables) -> Any:
    """Return all that clients can learn about the items, read in every way."""
    first = catalogue.list_page(tables, None, 1_000_000)
    listed = first.items
    if any(each.extra_categories for each in listed):
        assert first.has_extra_categories
    elif not view.merge_pending(tables, "\U0010ffff"):
        assert not first.has_extra_categories
    paged: list[str] = []
    while page := view.page(tables, paged[-1] if paged else "", 2):
        paged += [row.item for row in page]
    found = [each for item in sorted(IDS) if (each := catalogue.find(tables, item))]
    assert paged == [each.id for each in listed]
    assert list(listed) == [catalogue.with_description(tables, each) for each in found]
    return listed, size.current(tables)


class Scenario:
    """Chooses commands, and checks their results against the twin."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.twin = inventory()
        self.committed = 0
        self._jobs = 0
        self._begin: BeginImport | None = None
        self._parts: list[AddImportItems] = []

    def commands(self, count: int) -> Iterator[Any]:
        choices = [self._job_command] * 4 + [self._staff_command] * 2
        choices += [ContinueImport]
        return (self.random.choice(choices)() for _ in range(count))

    def _fields(self) -> dict[str, Any]:
        values: dict[str, list[Any]] = {
            "description": ["", "soft", "hard"],
            "category": ["", "Garden > Chairs"],
            "extra_categories": [(), (), ("Sale",)],
            "hidden": [False, False, True],
            "track_stock": [True, True, False],
            "options": [{}, {"Size": "M"}],
            "pictures": [(), ("a.png", "b.png")],
        }
        chosen = [name for name in values if self.random.random() < 0.3]
        return {name: self.random.choice(values[name]) for name in chosen}

    def _staff_command(self) -> Any:
        random, item = self.random, self.random.choice(IDS)
        if random.random() < 0.05:
            return ResetInventory(None, None)
        return random.choice(
            [
                PutItem(None, None, item, "x" * random.randint(1, 9), 5, 9),
                ChangeItem(None, None, item, None, 7, None, **self._fields()),
                ChangeStock(None, None, item, random.randint(-3, 3)),
                RemoveItem(None, None, item),
            ]
        )

    def _job_command(self) -> Any:
        random, begin = self.random, self._begin
        if begin is None:
            self._jobs += 1
            return BeginImport(None, None, f"job{self._jobs}", random.random() < 0.5)
        staged, luck = self._staged(), random.random()
        if luck < 0.08:
            return CancelImport(None, None, begin.batch)
        if luck < 0.2 and self._parts:
            return random.choice(self._parts)
        unused = [item for item in IDS if item not in [each.item for each in staged]]
        if not unused or (staged and luck < 0.5):
            return CommitImport(None, None, begin.batch, len(staged))
        items = [
            StagedItem(
                item,
                random.choice([None, *["Cup", "Item A"] * 3]),
                random.choice([None, *[100, 3] * 3]),
                random.choice([None, 0, 4, 100]),
                **self._fields(),
            )
            for item in random.sample(unused, min(len(unused), random.randint(1, 3)))
        ]
        return AddImportItems(None, None, begin.batch, len(self._parts), tuple(items))

    def _staged(self) -> list[StagedItem]:
        return [item for part in self._parts for item in part.items]

    def check(self, command: Any, result: Any) -> None:
        """Repeat a command's effect in the twin, and compare the results."""
        is_rejected = isinstance(result, CommandRejected)
        if isinstance(command, CommitImport):
            self._check_commit(command, result)
        elif isinstance(command, BeginImport) and not is_rejected:
            self._begin, self._parts = command, []
        elif isinstance(command, CancelImport):
            assert result.state == "cancelled"
            self._begin = None
        elif isinstance(command, AddImportItems):
            assert not is_rejected or result.code == "not_found"
            if not is_rejected and command not in self._parts:
                self._parts.append(command)
        elif not isinstance(command, BeginImport | ContinueImport):
            expected = self.twin.do(command)
            assert is_rejected == isinstance(expected, CommandRejected)

    def _check_commit(self, command: CommitImport, result: Any) -> None:
        assert self._begin is not None
        self.twin.do(StageItems(None, None, command.batch, 0, tuple(self._staged())))
        expected: Any = self.twin.do(
            ImportItems(None, None, command.batch, 1, self._begin.replace)
        )
        if isinstance(expected, CommandRejected):
            assert result.details == {"state": "cancelled"}
            self._begin = None
            return
        assert isinstance(result, ImportStatus), result
        assert (result.added, result.removed) == (expected.added, expected.removed)
        self.committed += 1
        self._begin = None
