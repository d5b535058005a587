"""Warns of the rows that move items into or out of a group with a sale or a code."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.importer.fields.product_rows import Note
from cartnet.importer.products.scratch import create_empty
from cartnet.shop.catalogue.split_ids import id_stem, stem_of_variant

if TYPE_CHECKING:
    from collections.abc import Container, Mapping, Sequence
    from sqlite3 import Connection

    from cartnet.importer.plan.findings import Findings
    from cartnet.importer.products.item_table import ItemTable
    from cartnet.shop.catalogue.results import DescribedItem

_NAMED_GROUP: Final = Note(
    "A sale or a discount code names the old or the new group of these items. It"
    " follows a product only if all its variants move to a group of their own, so check"
    " the prices after the import",
    is_warning=True,
)


class RegroupedRows:
    """The rows that give one of the shop's items another group.

    :param replaces: whether the import removes the items that the file lacks.
    """

    def __init__(
        self,
        scratch: Connection,
        findings: Findings,
        table: ItemTable,
        *,
        replaces: bool,
    ) -> None:
        create_empty(scratch, "regrouped_rows", "row, item, old, new")
        create_empty(scratch, "split_stems", "new, stem, UNIQUE (new, stem)")
        self._execute = scratch.execute
        self._findings = findings
        self._table = table
        self._replaces = replaces
        self.count = 0

    def add(self, row: int, item: str, old: DescribedItem | None, group: str) -> None:
        """Record that a row sets an item's group. For a new item, ``old`` is None."""
        if old is not None:
            values = row, item, old.group, group
            self._execute("INSERT INTO regrouped_rows VALUES (?, ?, ?, ?)", values)
            self.count += 1
        elif stem := stem_of_variant(item):
            self._execute("REPLACE INTO split_stems VALUES (?, ?)", (group, stem))

    def find_renames(self, named_groups: Container[str]) -> dict[str, str]:
        """Return the named groups that the file may rename, with their new names.

        Their moved items all go to one group, which no other item moves to.
        """
        query = (
            "SELECT old, min(new) FROM regrouped_rows GROUP BY old"
            " HAVING min(new) = max(new) AND min(new) NOT IN ("
            "  SELECT new FROM regrouped_rows WHERE new != '' GROUP BY new"
            "  HAVING count(DISTINCT coalesce(old, '')) > 1)"
        )
        return {
            old: new
            for old, new in self._execute(query)
            if old in named_groups and new not in named_groups
        }

    def warn(
        self, named_groups: Container[str], members: Mapping[str, Sequence[str]]
    ) -> None:
        """Warn of the rows that change what a sale or a code applies to.

        :param members: the ids of the shop's items in the groups of
            :meth:`find_renames`, as far as they are known.
        """
        followed = {
            old
            for old, new in self.find_renames(named_groups).items()
            if self._is_renamed(old, new, members)
        }
        for row, old, new in self._execute("SELECT row, old, new FROM regrouped_rows"):
            if (old in named_groups or new in named_groups) and old not in followed:
                self._findings.add(_NAMED_GROUP, row)

    def _is_renamed(
        self, old: str, new: str, members: Mapping[str, Sequence[str]]
    ) -> bool:
        """Return whether the shop is sure to find that a group has a successor.

        This mirrors ``Edit.find_successor`` in the catalogue.
        """
        is_unused = not new or (new in members and not members[new])
        if old not in members or not is_unused:
            return False
        query = "SELECT item FROM regrouped_rows WHERE old = ?"
        moved = {item for (item,) in self._execute(query, (old,))}
        staying = set(members[old]) - moved
        if self._replaces:
            # The file lists a split item's variants under that item's id.
            whole = [item for item in staying if not stem_of_variant(item)]
            staying -= set(self._table.lacks(whole))
        if staying:
            return False
        if not new:
            return len(moved) == 1
        own_stems = {*map(id_stem, members[old]), *map(stem_of_variant, members[old])}
        stems = self._execute("SELECT stem FROM split_stems WHERE new = ?", (new,))
        return all(stem in own_stems for (stem,) in stems)
