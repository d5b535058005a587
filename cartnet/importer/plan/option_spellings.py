"""Names the spellings of options that would give one filter two boxes."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from itertools import combinations
from typing import Final

from cartnet.base.folded_text import fold_option
from cartnet.base.spellings import (
    SIZE_NAMES,
    filter_name,
    find_name_spellings,
    find_spellings,
    fold_fractions,
    spelling_keys,
)
from cartnet.importer.fields.notices import Notice, abbreviate
from cartnet.importer.rows.text import quoted
from cartnet.shop.search.size_order import main_sizes

_PAIRS_MAX: Final = 20_000
"""The most distinct pairs of a name and a value that are compared."""

_COMPARED_OPTIONS: Final = 50
"""The most options whose sizes are compared with each other."""

_SIZE_COUNTS: Final = range(3, 101)
"""An option's sizes are compared only if the number of its values is in this range."""

_SIZE_FILLER: Final = re.compile(rf"\A(?:{SIZE_NAMES})[- ]|(?<=[0-9])-(?=[a-z])")
"""Matches the word in "Size 7", and the second hyphen in "6-12-months"."""

_Texts = dict[str, bool]
"""Names or values, each with whether the import adds it to some item."""


class OptionSpellings:
    """Collects the options that the shop will have after an import."""

    def __init__(self) -> None:
        # For each name and value, whether the import adds it to some item.
        self._pairs: dict[tuple[str, str], bool] = {}
        # The names that occur together. Only an item that brings a pair is sampled.
        self._name_sets: set[frozenset[str]] = set()

    def add(self, options: Mapping[str, str] | None, *, is_new: bool = False) -> None:
        """Add an item's options. ``is_new`` says that the import sets them."""
        if options and len(self._pairs) < _PAIRS_MAX:
            for pair in options.items():
                was_new = self._pairs.get(pair)
                if was_new is None:
                    self._name_sets.add(frozenset(options))
                if not was_new:
                    self._pairs[pair] = is_new

    def add_filter_values(
        self, entries: Iterable[str], *, is_new: bool = False
    ) -> None:
        """Add an item's filter values, such as ``Colour:Red``."""
        for entry in entries:
            name, _, value = entry.partition(":")
            self.add({name.strip(): value.strip()}, is_new=is_new)

    def notices(self) -> Iterator[Notice]:
        """Yield advice on the names and values that the owner may want to merge."""
        # No filter can have a name with a colon inside it.
        pairs = [
            (filter_name(name), value, is_new)
            for (name, value), is_new in self._pairs.items()
            if ":" not in filter_name(name)
        ]
        names: _Texts = {}
        for name, _, is_new in pairs:
            names[name] = is_new or names.get(name, False)
        name_groups = find_name_spellings(names)
        # The values of Color and of Colour are compared as those of one option.
        main_names = _choose_main_names(names, name_groups)
        options: dict[str, _Texts] = {}
        for name, value, is_new in pairs:
            values = options.setdefault(main_names[name], {})
            values[value] = is_new or values.get(value, False)

        spellings = _describe_new(name_groups, names)
        for values in options.values():
            spellings += _describe_new(find_spellings(values), values)
        if spellings:
            yield Notice(
                "Filters list these spellings separately, unless you merge them in"
                f" Settings, under Filters: {abbreviate(spellings, len(spellings))}"
            )
        if alike := self._describe_alike_sizes(options, main_names):
            yield Notice(
                "These options have mostly the same sizes, but a filter finds only the"
                " products with its own option. If they mean the same, use Merge by"
                f" hand in Settings, under Filters: {abbreviate(alike, len(alike))}"
            )

    def _describe_alike_sizes(
        self, options: Mapping[str, _Texts], main_names: Mapping[str, str]
    ) -> list[str]:
        """Name the pairs of options with similar sizes, if the import adds to one."""
        # Options of one item, such as Waist and Length, mean different things.
        used_together = [
            {main_names.get(filter_name(name)) for name in names}
            for names in self._name_sets
        ]
        return [
            f"{quoted(first)} and {quoted(second)}"
            for first, second in _find_alike_sizes(options)
            if any(options[first].values()) or any(options[second].values())
            if not any({first, second} <= names for names in used_together)
        ]


def _choose_main_names(names: Iterable[str], groups: list[list[str]]) -> dict[str, str]:
    """Map each name to the first of its spellings."""
    first = {fold_option(name): group[0] for group in groups for name in group}
    return {name: first.setdefault(fold_option(name), name) for name in names}


def _describe_new(groups: list[list[str]], is_new: _Texts) -> list[str]:
    """Describe the groups of spellings to which the import adds one."""
    return [
        " = ".join(map(quoted, group))
        for group in groups
        if any(is_new[text] for text in group)
    ]


def _find_alike_sizes(
    options: Mapping[str, Collection[str]],
) -> Iterator[tuple[str, str]]:
    """Yield the pairs of options of sizes that share two thirds of each one's sizes."""
    names = [name for name, values in options.items() if len(values) in _SIZE_COUNTS]
    sizes = {name: _size_keys(options[name]) for name in names[:_COMPARED_OPTIONS]}
    for first, second in combinations(sizes, 2):
        shared = len(sizes[first] & sizes[second])
        most = max(len(sizes[first]), len(sizes[second]))
        if shared >= _SIZE_COUNTS.start and 3 * shared >= 2 * most:
            yield first, second


def _size_keys(values: Iterable[str]) -> set[str]:
    """Return the spelling keys of an option's sizes. "Size 7" counts as "7"."""
    texts = {_SIZE_FILLER.sub("", fold_fractions(value)) for value in values}
    return set(spelling_keys(main_sizes(texts)).values())
