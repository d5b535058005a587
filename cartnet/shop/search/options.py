"""Variants' named options, such as size and colour, in the search index.

The column ``options`` has a folded line for each option, such as ``size:m``, which
filters compare. The column ``option_labels`` keeps the original spelling, as JSON.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from heapq import nsmallest
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from cartnet.base.folded_text import FOLDED_OPTION_CHARACTERS, fold_option
from cartnet.base.spellings import find_spellings
from cartnet.shop.search.patterns import split_at_boundaries
from cartnet.shop.search.results import OptionValues
from cartnet.shop.search.schema import Text
from cartnet.shop.search.text import is_size, option_key
from cartnet.shop.settings.model import OptionAlias
from cartnet.shop.settings.option_aliases import resolve_aliases

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from cartnet.shop.search.schema import Sql

OPTION_VARIANTS_MAX: Final = 20_000
"""The most variants whose options a search collects for ``option_values``."""

OPTION_NAMES_MAX: Final = 20
"""The most option names in a search's ``option_values``. The commonest are kept."""

OPTION_VALUES_MAX: Final = 50
"""The most values that a search lists for one option. The commonest are kept."""

SUGGESTED_ALIASES_MAX: Final = 100
"""The most merges of options' names or values that are suggested at once."""

_COMPARED_MAX: Final = 500
"""The most names, and the most values of one option, whose spellings are compared."""

_decode_labels: Final = msgspec.json.Decoder(dict[str, str]).decode


class FoundOptions(NamedTuple):
    """The options that a search can be filtered by, and whether any may be missing."""

    values: tuple[OptionValues, ...] = ()
    is_capped: bool = False


class OptionMatcher:
    """Builds the SQL that matches the filters of one search with the item ``i``.

    :ivar conditions: The conditions, all of which an item must meet.
    :ivar values: The conditions' parameters.
    :ivar texts: Arguments for ``Sql.candidates`` that narrow down the items to test. An
        item's searchable text includes the values of its options.
    """

    def __init__(
        self, sql: Sql, filters: Iterable[str], aliases: tuple[OptionAlias, ...]
    ) -> None:
        merged = resolve_aliases(aliases)
        wanted: dict[str, list[str]] = defaultdict(list)
        for each in filters:
            name, _, value = each.partition(":")
            spellings = merged.values(name).group(value)
            wanted[merged.names.key(name)] += map(fold_option, spellings)
        self.conditions: list[str] = []
        self.values: dict[str, str] = {}
        self.texts: list[list[Text]] = []
        for key, values in wanted.items():
            tests = []
            for name in map(fold_option, merged.names.group(key)):
                lines = {
                    f"line{number}": f"{name}:{value}"
                    for number, value in enumerate(values, len(self.values))
                }
                self.values |= lines
                tests.append(sql.has_line("i.options", [f":{n}" for n in lines]))
            self.conditions.append(f"({' OR '.join(tests)})")
            # A value that is blank, or was cut short, is not among an item's words.
            are_words = all(0 < len(v) < FOLDED_OPTION_CHARACTERS for v in values)
            if are_words and not sql.indexes_options:
                self.texts.append(
                    [Text("", v, "", bool(split_at_boundaries(v))) for v in values]
                )


def encode_options(options: Mapping[str, str]) -> tuple[str, str]:
    """Return an item's columns ``options`` and ``option_labels``.

    Blank options are left out, and so are names with a colon, which no filter can name.
    """
    lines, labels = "", {}
    for name, value in options.items():
        folded_name, folded_value = fold_option(name), fold_option(value)
        if folded_name and folded_value and ":" not in folded_name:
            lines += f"{folded_name}:{folded_value}\n"
            labels[name] = value
    return (f"\n{lines}", msgspec.json.encode(labels).decode()) if lines else ("", "")


def list_values(labels: Iterable[str]) -> dict[str, tuple[str, ...]]:
    """Return each option's distinct values, given columns ``option_labels``."""
    values: dict[str, dict[str, None]] = defaultdict(dict)
    for each in labels:
        for name, value in _decode_labels(each).items():
            values[name][value] = None
    return {name: tuple(found) for name, found in values.items()}


def choose_similar(options: str, variants: Mapping[str, str]) -> str:
    """Return the id of the variant that probably looks most like one with ``options``.

    Sizes count least, because a shop often has one picture for all sizes of a colour.

    :param variants: The column ``options`` of each variant, by id.
    """
    lines = set(options.strip("\n").split("\n"))
    looks = {line for line in lines if not is_size(line.partition(":")[2])}

    def count_shared(variant: str) -> tuple[int, int]:
        shared = lines.intersection(variants[variant].split("\n"))
        return len(shared & looks), len(shared)

    return max(sorted(variants), key=count_shared)


def merge_labels(
    counts: Mapping[str, int],
    aliases: tuple[OptionAlias, ...] = (),
    chosen: Sequence[str] = (),
) -> FoundOptions:
    """List the values of each option, merging aliases and spellings that fold alike.

    :param counts: The number of variants with each value of ``option_labels``.
    :param chosen: The names of the options to list. By default, the commonest are.
    """
    names, values = _count_options(counts, aliases)
    if chosen:
        keys = set(map(resolve_aliases(aliases).names.key, chosen))
        names = {name: n for name, n in names.items() if fold_option(name) in keys}
    is_capped = sum(counts.values()) > OPTION_VARIANTS_MAX
    is_capped |= len(names) > OPTION_NAMES_MAX
    found = []
    for name in sorted(_take_commonest(names, OPTION_NAMES_MAX), key=fold_option):
        merged = _merge_spellings(values[fold_option(name)])
        is_capped |= len(merged) > OPTION_VALUES_MAX
        kept = _take_commonest(merged, OPTION_VALUES_MAX)
        kept.sort(key=lambda value: (option_key(value), value))
        found.append(OptionValues(name, tuple(kept)))
    return FoundOptions(tuple(found), is_capped)


def suggest_aliases(
    counts: Mapping[str, int], aliases: tuple[OptionAlias, ...], chosen: Sequence[str]
) -> tuple[OptionAlias, ...]:
    """Suggest merging probable spellings into the chosen or else the commonest one.

    The arguments are those of :func:`merge_labels`.
    """
    counted, values = _count_options(counts, aliases)
    keys = set(map(resolve_aliases(aliases).names.key, chosen))
    names = _take_commonest(counted, len(counted))
    names.sort(key=lambda name: fold_option(name) not in keys)
    compared: dict[str | None, list[str]] = {None: names[:_COMPARED_MAX]}
    for name in names[:OPTION_NAMES_MAX]:
        merged = _merge_spellings(values[fold_option(name)])
        compared[name] = _take_commonest(merged, _COMPARED_MAX)
    return tuple(
        OptionAlias(spelling, shown_as, option)
        for option, texts in compared.items()
        for shown_as, *others in find_spellings(texts)
        for spelling in others
    )[:SUGGESTED_ALIASES_MAX]


def _count_options(
    counts: Mapping[str, int], aliases: tuple[OptionAlias, ...]
) -> tuple[Mapping[str, int], Mapping[str, Counter[str]]]:
    """Count the variants with each name, and with each value of each folded name."""
    spelled: dict[str, Counter[str]] = defaultdict(Counter)
    for labels, count in counts.items():
        for name, value in _decode_labels(labels).items():
            spelled[name][value] += count
    merged = resolve_aliases(aliases)
    names: Counter[str] = Counter()
    values: dict[str, Counter[str]] = defaultdict(Counter)
    for name, each in spelled.items():
        names[merged.names.shown(name)] += each.total()
        counter, spellings = values[merged.names.key(name)], merged.values(name)
        for value, count in each.items():
            counter[spellings.shown(value)] += count
    return _merge_spellings(names), values


def _merge_spellings(counts: Mapping[str, int]) -> Counter[str]:
    """Add up the counts of texts that fold alike, under their commonest spelling."""
    spellings: dict[str, str] = {}
    merged: Counter[str] = Counter()
    for text in _take_commonest(counts, len(counts)):
        merged[spellings.setdefault(fold_option(text), text)] += counts[text]
    return merged


def _take_commonest(counts: Mapping[str, int], limit: int) -> list[str]:
    return nsmallest(limit, counts, key=lambda text: (-counts[text], text))
