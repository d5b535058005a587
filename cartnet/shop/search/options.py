"""Variants' named options, such as size and colour, in the search index.

The column ``options`` has a folded line for each option, such as ``size:m``, which
filters compare. The column ``option_labels`` keeps the original spelling, as JSON.
An item's ``filter_values`` add further lines, so one name can have several values.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from heapq import nsmallest
from typing import Final, NamedTuple

import msgspec

from cartnet.base.folded_text import FOLDED_OPTION_CHARACTERS, fold_option
from cartnet.base.spellings import filter_name, find_name_spellings, find_spellings
from cartnet.shop.search.patterns import split_at_boundaries
from cartnet.shop.search.results import OptionValues
from cartnet.shop.search.schema import Sql, Text
from cartnet.shop.search.size_order import SizeOrder
from cartnet.shop.search.text import is_size
from cartnet.shop.settings.entries import OptionAlias
from cartnet.shop.settings.option_aliases import resolve_aliases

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

_FILTER_VALUES_KEY: Final = ":"
"""The key in ``option_labels`` whose value has the filter values, one on each line.

No option has this name.
"""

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
        item's searchable text includes the values of its options and filter values.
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


def encode_options(
    options: Mapping[str, str], filter_values: Iterable[str] = ()
) -> tuple[str, str]:
    """Return an item's columns ``options`` and ``option_labels``."""
    lines, labels, entries = "\n", {}, []
    for spelled, value in options.items():
        name = filter_name(spelled)
        if line := _fold_line(name, value):
            lines += f"{line}\n"
            labels[name] = value
    for entry in filter_values:
        name, _, value = entry.partition(":")
        if (line := _fold_line(name, value)) and f"\n{line}\n" not in lines:
            lines += f"{line}\n"
            entries.append(f"{name.strip()}:{value.strip()}")
    if entries:
        labels[_FILTER_VALUES_KEY] = "\n".join(entries)
    return (lines, msgspec.json.encode(labels).decode()) if labels else ("", "")


@lru_cache(maxsize=2_000)
def _fold_line(name: str, value: str) -> str:
    """Return an option's line in the column ``options``, or "" if it has none.

    A blank option has none. Neither has a name with a colon, which no filter can name.
    """
    name, value = fold_option(name), fold_option(value)
    return f"{name}:{value}" if name and value and ":" not in name else ""


def _list_pairs(labels: str) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each option and filter value in ``option_labels``."""
    options = _decode_labels(labels)
    entries = options.pop(_FILTER_VALUES_KEY, None)
    yield from options.items()
    for entry in entries.split("\n") if entries else ():
        name, _, value = entry.partition(":")
        yield name, value


def list_values(labels: Iterable[str]) -> dict[str, tuple[str, ...]]:
    """Return each option's distinct values, given columns ``option_labels``.

    Filter values are left out, because a customer cannot choose among them.
    """
    values: dict[str, dict[str, None]] = defaultdict(dict)
    for each in labels:
        for name, value in _decode_labels(each).items():
            values[name][value] = None
    values.pop(_FILTER_VALUES_KEY, None)
    return {name: tuple(found) for name, found in values.items()}


def choose_similar(options: str, variants: Mapping[str, str]) -> str:
    """Return the id of the variant that probably looks most like one with ``options``.

    Sizes count least, because a shop often has one picture for all sizes of a colour.

    :param variants: The column ``options`` of each variant, by id. The first of
        equally similar variants wins.
    """
    lines = set(options.strip("\n").split("\n"))
    looks = {line for line in lines if not is_size(line.partition(":")[2])}

    def count_shared(variant: str) -> tuple[int, int]:
        shared = lines.intersection(variants[variant].split("\n"))
        return len(shared & looks), len(shared)

    return max(variants, key=count_shared)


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
        keyed = sorted(zip(map(SizeOrder(kept).key, kept), kept, strict=True))
        found.append(OptionValues(name, tuple(value for _, value in keyed)))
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
    groups: dict[str | None, list[list[str]]]
    groups = {None: find_name_spellings(names[:_COMPARED_MAX])}
    for name in names[:OPTION_NAMES_MAX]:
        merged = _merge_spellings(values[fold_option(name)])
        groups[name] = find_spellings(_take_commonest(merged, _COMPARED_MAX))
    return tuple(
        OptionAlias(spelling, shown_as, option)
        for option, found in groups.items()
        for shown_as, *others in found
        for spelling in others
    )[:SUGGESTED_ALIASES_MAX]


def _count_options(
    counts: Mapping[str, int], aliases: tuple[OptionAlias, ...]
) -> tuple[Mapping[str, int], Mapping[str, Counter[str]]]:
    """Count the variants with each name, and with each value of each folded name."""
    spelled: dict[str, Counter[str]] = defaultdict(Counter)
    for labels, count in counts.items():
        for name, value in _list_pairs(labels):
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
