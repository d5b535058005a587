"""The links to categories that appear above a list of products."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from cartnet.base.categories import CATEGORY_SEPARATOR, category_url
from cartnet.base.i18n import _
from cartnet.shop.search.calls import LIST_CATEGORIES
from cartnet.shop.search.results import Category
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.templates import Link
from cartnet.web.pages.urls import list_url, with_query
lazy from cartnet.web.pages.storefront import Visit

CATEGORY_LINKS_MAX: Final = 12
"""The most categories that appear above a list of products. A link leads to the rest.
"""


@dataclass(frozen=True)
class CategoryLinks:
    """The first subcategories of one category, from which a page's links are built.

    :ivar parent: the levels of that category; empty for the top level.
    """

    shop: Settings
    parent: Sequence[str]
    categories: Sequence[Category]

    @classmethod
    async def read(
        cls, visit: Visit, levels: Sequence[str], pictures: bool = False
    ) -> CategoryLinks:
        """Read a category's subcategories or, if it has none, its siblings."""
        parent, children = levels, await _read_children(visit, levels, pictures)
        if levels and not children:
            parent = levels[:-1]
            children = await _read_children(visit, parent, pictures)
        return cls(visit.shop, parent, children)

    def all(self, filters: Mapping[str, str]) -> list[Link]:
        """Return the links for a page that belongs to no category."""
        return self._links(self._names(), filters, current=None)

    def beside_menu(
        self, levels: Sequence[str], filters: Mapping[str, str], is_home: bool
    ) -> list[Link]:
        """Return the links for a category's page, except those that the menu has."""
        if not self.categories:
            return []
        names, depth = self._names(), len(self.parent)
        if depth < len(levels) and levels[depth] not in names:
            names.insert(0, levels[depth])
        if not self.parent:
            menu = {each.path for each in self.shop.menu}
            names = [name for name in names if category_url([name]) not in menu]
            if levels and not is_home and levels[0] not in names:
                return []  # The menu has this page, and so leads to its siblings.
        return self._links(names, filters, current=tuple(levels))

    def _names(self) -> list[str]:
        return [each.name for each in self.categories[:CATEGORY_LINKS_MAX]]

    def _links(
        self,
        names: Sequence[str],
        filters: Mapping[str, str],
        current: tuple[str, ...] | None,
    ) -> list[Link]:
        def link(label: str, *levels: str) -> Link:
            url = with_query(list_url(self.shop, levels), **filters)
            return Link(label, url, is_current=levels == current)

        links = [link(name, *self.parent, name) for name in names]
        if len(self.categories) > CATEGORY_LINKS_MAX:
            path = CATEGORY_SEPARATOR.join(self.parent)
            index = with_query("/categories", parent=path)
            links.append(Link(_("More categories"), index))
        return [link(_("All"), *self.parent), *links] if links else []


async def _read_children(
    visit: Visit, parent: Sequence[str], pictures: bool
) -> Sequence[Category]:
    call = LIST_CATEGORIES(
        parent=CATEGORY_SEPARATOR.join(parent),
        limit=CATEGORY_LINKS_MAX + 1,
        pictures=pictures,
    )
    found = await visit.catalogue.read_optional(call)
    return found.categories if found else ()
