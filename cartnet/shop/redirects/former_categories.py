"""Lists the categories that no longer exist, but whose addresses redirect.

The inventory stores only the old and the new path of each renaming. The former paths of
subcategories are derived from the present ones.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import Final

from cartnet.base.categories import parse_category_url, path_and_ancestors
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.tables import RenamedCategoryRow
from cartnet.shop.redirects.results import CategoryHistory
from cartnet.shop.redirects.tables import RedirectRow

FORMER_CATEGORIES_MAX: Final = 1_000
"""The most former categories among which an old category's address is looked up."""

_RECORDS_MAX: Final = 300
"""The most renamings, and the most redirects, that are read. They fit one response."""

_SOURCE_RANGE: Final = "/categories/", "/categories0"  # "0" follows "/" in ASCII.


def read_history(tables: Tables) -> CategoryHistory:
    """Return the renamings, and the categories for which a redirect is stored."""
    limit = _RECORDS_MAX
    renamed = tables.select(RenamedCategoryRow, "TRUE ORDER BY category LIMIT ?", limit)
    redirects = tables.select(
        RedirectRow,
        "source > ? AND source < ? ORDER BY source LIMIT ?",
        *_SOURCE_RANGE,
        limit,
    )
    sources = (parse_category_url(row.source) for row in redirects)
    return CategoryHistory(
        {row.category: row.new_path for row in renamed},
        tuple(
            path
            for path, query in sources
            if 0 < len(path) <= CATEGORY_CHARACTERS_MAX and not query
        ),
    )


def list_former_paths(history: CategoryHistory, present: Sequence[str]) -> list[str]:
    """Return the paths of the categories that no longer exist, but redirect.

    These are the paths with a stored redirect, and the earlier names of those and of
    the ``present`` categories. A renamed category whose products are all hidden is not
    present, so its old path stays secret too.
    """
    old_paths = defaultdict(list)
    for old, new in history.renamed.items():
        old_paths[new].append(old)
    paths = list(dict.fromkeys((*present, *history.redirected)))
    known, end = set(paths), len(present) + FORMER_CATEGORIES_MAX
    # The list grows during the loop, which thereby follows chains of renamings.
    for path in paths:
        for ancestor in path_and_ancestors(path):
            for old in old_paths.get(ancestor, ()):
                former = old + path.removeprefix(ancestor)
                is_possible = len(former) <= CATEGORY_CHARACTERS_MAX
                if is_possible and former not in known and len(paths) < end:
                    known.add(former)
                    paths.append(former)
    return sorted(known.difference(present))
