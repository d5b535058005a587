"""Names the spellings of options that would give one filter two boxes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base.folded_text import fold_option
from cartnet.base.spellings import find_spellings
from cartnet.importer.fields.notices import Notice, abbreviate
from cartnet.importer.rows.text import quoted

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

_PAIRS_MAX: Final = 20_000
"""The most distinct pairs of a name and a value that are compared."""


class OptionSpellings:
    """Collects the options that the shop will have after an import."""

    def __init__(self) -> None:
        # For each name and value, whether the import adds it to some item.
        self._pairs: dict[tuple[str, str], bool] = {}

    def add(self, options: Mapping[str, str] | None, *, is_new: bool = False) -> None:
        """Add an item's options. ``is_new`` says that the import sets them."""
        if options and len(self._pairs) < _PAIRS_MAX:
            for pair in options.items():
                self._pairs[pair] = is_new or self._pairs.get(pair, False)

    def notices(self) -> Iterator[Notice]:
        """Yield a notice if the import adds a second spelling of a name or a value."""
        names: dict[str, bool] = {}
        for (name, _), is_new in self._pairs.items():
            names[name] = is_new or names.get(name, False)
        # The values of Color and of Colour are compared as those of one option.
        main_names = {
            fold_option(name): fold_option(spellings[0])
            for spellings in find_spellings(names)
            for name in spellings
        }
        values: dict[str, dict[str, bool]] = {}
        for (name, value), is_new in self._pairs.items():
            folded = fold_option(name)
            known = values.setdefault(main_names.get(folded, folded), {})
            known[value] = is_new or known.get(value, False)
        found = [
            " = ".join(map(quoted, spellings))
            for texts in (names, *values.values())
            for spellings in find_spellings(texts)
            if any(texts[each] for each in spellings)
        ]
        if found:
            yield Notice(
                "Filters list these spellings separately, unless you merge them in"
                f" Settings, under Filters: {abbreviate(found, len(found))}"
            )
