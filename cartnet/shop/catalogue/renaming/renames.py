"""Applies the renaming of a category to paths and to items' rows."""

from functools import lru_cache
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base.categories import CATEGORY_SEPARATOR, category_path
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.details import EXTRA_CATEGORIES_BYTES_MAX
from cartnet.shop.catalogue.tables import MERGED_REVISION, CatalogueRow, ItemRow
from cartnet.shop.machines.stored_rejections import stored_rejection

TOO_LONG: Final = stored_rejection(
    "too_large",
    "With this name, a subcategory's path or a product's list of categories would be"
    " too long. Choose a shorter name.",
)

_decode_paths = msgspec.json.Decoder(tuple[str, ...]).decode
_normalise = lru_cache(maxsize=1_024)(category_path)


def is_within(path: str, category: str) -> bool:
    """Return whether a normalised path is ``category`` or one of its subcategories."""
    return path == category or path.startswith(category + CATEGORY_SEPARATOR)


class Rename(NamedTuple):
    """A category's old and new path, both normalised."""

    category: str
    to: str

    @property
    def inverse(self) -> Rename:
        return Rename(self.to, self.category)

    def apply(self, name: str) -> str:
        """Return a category's new name, which is ``name`` if it is not affected."""
        path = _normalise(name)
        if not is_within(path, self.category):
            return name
        return self.to + path.removeprefix(self.category)

    def apply_to_item(self, row: ItemRow) -> ItemRow:
        """Return an item's new row, which is ``row`` itself if it is not affected."""
        old = _categories(row)
        if (new := [*map(self.apply, old)]) == old:
            return row
        extra = msgspec.json.encode(new[1:]).decode() if new[1:] else None
        return replace(
            row,
            category=new[0] or None,
            extra_categories=extra,
            revision=MERGED_REVISION,
        )

    def check_item(self, row: ItemRow) -> CommandRejected | None:
        """Return the reason why an existing item prevents the renaming, if any."""
        old = _categories(row)
        if any(is_within(_normalise(name), self.to) for name in old):
            message = f'The category "{self.to}" exists already. Choose another name.'
            return stored_rejection("conflict", message)
        new = [*map(self.apply, old)]
        is_too_long = (
            max(map(len, new)) > CATEGORY_CHARACTERS_MAX
            or len("".join(new[1:]).encode()) > EXTRA_CATEGORIES_BYTES_MAX
        )
        return TOO_LONG if is_too_long else None


decode = lru_cache(maxsize=2)(msgspec.json.Decoder(Rename).decode)


def _categories(row: ItemRow) -> list[str]:
    return [row.category or "", *_decode_paths(row.extra_categories or "[]")]


def former_path(tables: Tables, path: str) -> str | None:
    """Return a category's previous path, if the last committed job has renamed it."""
    catalogue = tables.get(CatalogueRow, 1)
    if catalogue is None or catalogue.renames is None:
        return None
    former = decode(catalogue.renames).inverse.apply(path)
    return None if former == path else former
