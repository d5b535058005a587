"""The items that a discount code or a sale applies to."""

from collections.abc import Iterable
from functools import cached_property
from typing import Annotated, Final, Protocol

import msgspec
from msgspec import Meta

from cartnet.base.categories import category_path
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.field_types import Category, Flag, ItemId, Label
from cartnet.shop.machines.stored_rejections import stored_rejection

SELECTION_ENTRIES_MAX: Final = 200
"""The most categories, groups and items, in all, that one code or sale can name."""

TOO_MANY_ENTRIES: Final = stored_rejection(
    "too_large",
    f"Choose at most {SELECTION_ENTRIES_MAX} categories, groups and items in all.",
)

_ENTRIES: Final = Meta(
    max_length=SELECTION_ENTRIES_MAX,
    description=f"a list of at most {SELECTION_ENTRIES_MAX} names",
)
Categories = Annotated[tuple[Category, ...], _ENTRIES]
Groups = Annotated[tuple[Label, ...], _ENTRIES]
ItemIds = Annotated[tuple[ItemId, ...], _ENTRIES]


class SelectionArgs(Arguments, frozen=True, kw_only=True):
    """Changes a selection. An absent field keeps its value, and ``[]`` clears it.

    :ivar categories: Selects the items in these categories and their subcategories.
        Write a path such as ``Kitchen > Pots``.
    :ivar groups: Selects all variants of the products whose ``group`` is one of these.
    :ivar items: Selects the items with these ids.
    """

    categories: Categories | None = None
    groups: Groups | None = None
    items: ItemIds | None = None
    exclude_reduced: Flag | None = None

    def __post_init__(self) -> None:
        if not all(map(category_path, self.categories or ())):
            raise ValueError("categories must not contain a blank name")
        if not all(self.groups or ()):
            raise ValueError("groups must not contain a blank name")


class SelectionChange(Protocol):
    """A command with the fields of :class:`SelectionArgs`."""

    @property
    def categories(self) -> tuple[str, ...] | None: ...

    @property
    def groups(self) -> tuple[str, ...] | None: ...

    @property
    def items(self) -> tuple[str, ...] | None: ...

    @property
    def exclude_reduced(self) -> bool | None: ...


class Selection(msgspec.Struct, frozen=True, omit_defaults=True, dict=True):
    """The union of some categories, groups and items; everything if it names none.

    :ivar categories: Normalised paths. Each includes its subcategories.
    :ivar exclude_reduced: Whether to leave out items whose price is already reduced.
    """

    categories: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    items: tuple[str, ...] = ()
    exclude_reduced: bool = False

    @property
    def entry_count(self) -> int:
        return len(self.categories) + len(self.groups) + len(self.items)

    def updated(self, change: SelectionChange) -> Selection:
        """Return the selection with the fields that ``change`` sets."""
        paths, excludes = change.categories, change.exclude_reduced
        return Selection(
            self.categories if paths is None else _unique(map(category_path, paths)),
            self.groups if change.groups is None else _unique(change.groups),
            self.items if change.items is None else _unique(change.items),
            self.exclude_reduced if excludes is None else excludes,
        )

    def matches(
        self, item: str, group: str | None, paths: frozenset[str], is_reduced: bool
    ) -> bool:
        """Return whether an item is selected.

        :param paths: The item's normalised categories, with their ancestors.
        """
        if is_reduced and self.exclude_reduced:
            return False
        categories, groups, items = self._sets
        if item in items or group in groups or not (categories or groups or items):
            return True
        return not categories.isdisjoint(paths)

    @cached_property
    def _sets(self) -> tuple[frozenset[str], frozenset[str], frozenset[str]]:
        return frozenset(self.categories), frozenset(self.groups), frozenset(self.items)


EVERYTHING: Final = Selection()


def _unique(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(names))
