"""Remembers the options by which each list of products can be filtered.

Collecting a list's options costs more than finding a page of it, and they are the same
for all its pages, sort orders and filters.
"""

from collections import OrderedDict
from collections.abc import Hashable
from typing import Final

from cartnet.shop.search import finder
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.options import FoundOptions
from cartnet.shop.search.schema import Sql, read_state

_LISTS_MAX: Final = 200


class OptionCache:
    """The options of the lists that were requested last.

    An entry's key includes the state of the index, so a change takes effect at once.
    Only the thread that reads the index may use the cache.
    """

    def __init__(self) -> None:
        self._entries: OrderedDict[Hashable, FoundOptions] = OrderedDict()
        self._revision = 0

    def find(
        self, sql: Sql, args: FindItemsArgs, having: tuple[str, ...] = ()
    ) -> FoundOptions:
        """Return the options of a search's variants in stock, ignoring ``options``.

        :param having: Reads only the variants with an option of one of these names.
        """
        query = FindItemsArgs(
            text=args.text,
            category=args.category,
            group=args.group,
            reduced=args.reduced,
            forgiving=args.forgiving,
            language=args.language,
            in_stock=True,
            ungrouped=True,
            option_names=args.option_names,
            aliases=args.aliases,
        )
        state = read_state(sql)
        if state.revision < self._revision:
            self._entries.clear()  # PostgreSQL has lost commits, and reuses revisions.
        self._revision = state.revision
        if state.rewritten_at is None or state.pass_after is not None:
            # Rows may change although the catalogue's revision does not.
            return finder.find_options(sql, query, having)
        key = (query, having, state.history, state.rewritten_at, state.row_format)
        found = self._entries.pop(key, None) or finder.find_options(sql, query, having)
        self._entries[key] = found
        if len(self._entries) > _LISTS_MAX:
            self._entries.popitem(last=False)
        return found
