"""Decides what each column under a header row means (its role)."""

import re
from collections import Counter
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import chain
from typing import Final

from cartnet.importer.fields.cells.currencies import can_mean, currency_in
from cartnet.importer.fields.columns import woocommerce
from cartnet.importer.fields.columns.chosen_columns import (
    apply_column_map,
    follow_chosen_table,
    locate_columns,
)
from cartnet.importer.fields.columns.column_names import (
    DIGEST_TITLE,
    FIELD_OF,
    FIELDS,
    LIST_ROLES,
    Field,
    classify_quantity,
    extra_field,
    is_newer_id_title,
    normalise_title,
    role_of,
    spellings,
)
from cartnet.importer.fields.columns.known_platforms import (
    CARTNET,
    PLATFORMS,
    PRICE_LIST,
    PRODUCT_FEED,
    WOOCOMMERCE,
)
from cartnet.importer.fields.columns.labels import NAME_LABEL, find_optional_columns
from cartnet.importer.fields.columns.platforms import Platform
from cartnet.importer.fields.columns.titles import (
    IDENTIFYING_ROLES,
    continues_header,
    join_titles,
    read_titles,
)
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.text import quoted

_FIELD: Final = re.compile(rf"(?:^|,)\s*({'|'.join(FIELDS)})\s*=")

_TITLE_CHARACTERS_SHOWN: Final = 200

_WEIGHT_UNIT: Final = re.compile(r" (?:k?g|kgs|(?:kilo)?grams|oz|lbs?|к?г)\Z")
_WEIGHT: Final = re.compile(
    r"(?:(?:shipping |gross )?weight|(?:versand|brutto)?gewicht"
    rf"|poids|peso|waga|vikt|вес)(?: in| en)?(?:{_WEIGHT_UNIT.pattern})?"
)
"""Matches the normalised title of a column of weights."""

_FIELDS_OF_ONE_ITEM: Final = (
    "stock",
    "add_stock",
    "gtin",
    "sale_price",
    "scheduled_sale",
    "compare_at_price",
    "group",
)
"""The fields that describe a single item.

They are not read from a row that holds the prices of several variants.
"""

_Ranks = dict[str, dict[int, int]]
"""For each role, the positions of its candidate columns with their ranks."""


@dataclass(frozen=True)
class Header:
    """The header row, and the meaning of its columns.

    :ivar row: the number of the row, or 0 if the sheet has no header.
    :ivar cells: all cells of the row.
    :ivar subtitles: the cells of the row below, if that continues the header.
    :ivar titles: the title of each column, as the file spells it.
    :ivar untitled: the indexes of the used columns that have no title, and are
        therefore called ``column C`` or the like.
    :ivar unmatched: the columns that the user has named, but that do not exist.
    :ivar positions: the indexes of the used columns, by role.
    :ivar platform: the shop software that exported the file, or the plain price list.
    :ivar price_titles: the titles of all columns that could supply the price.
    :ivar unknown: the indexes of the columns that cartnet did not recognise and the
        user did not choose, each with its normalised title.
    :ivar variants: a variant name for each price column, if the user has chosen several
        price columns, such as one for each size.
    :ivar has_only_sale_prices: whether a column of sale prices has the role ``price``.
    :ivar joins_options: whether the user has chosen several columns for ``option``.
    :ivar optional: the roles whose invalid cells are left out. See ``labels.py``.
    """

    row: int
    cells: Row
    titles: Sequence[str]
    positions: Mapping[str, Sequence[int]]
    platform: Platform
    price_titles: tuple[str, ...]
    unknown: Mapping[int, str]
    subtitles: Row
    untitled: frozenset[int]
    unmatched: tuple[str, ...]
    is_workbook: bool
    variants: tuple[str, ...]
    has_only_sale_prices: bool
    joins_options: bool
    optional: frozenset[str]

    @property
    def is_usable(self) -> bool:
        """True if it has an id or a name and another field, or is a bare delivery."""
        roles = self.positions.keys()
        is_identified = not roles.isdisjoint((*IDENTIFYING_ROLES, "chosen id"))
        return (len(roles) > 1 and is_identified) or self.is_bare_delivery

    @cached_property
    def is_bare_delivery(self) -> bool:
        """True for a header such as "SKU,Delivered", of which only the SKU is read.

        Such a file is not refused, so that the import can ask about the other column.
        """
        return self.positions.keys() in ({"sku"}, {"id"}) and any(
            map(classify_quantity, self.left_out)
        )

    @property
    def missing_fields(self) -> list[str]:
        """The fields that a new item needs, but that no column supplies."""
        return [name for name in ("name", "price") if name not in self.positions]

    @cached_property
    def source(self) -> str | None:
        """The name of the shop software that exported the file, if known."""
        return self.platform.name

    @cached_property
    def is_own_export(self) -> bool:
        """Whether cartnet exported the file, so that its cells are taken literally."""
        return self.platform is CARTNET

    @cached_property
    def is_platform_export(self) -> bool:
        """Whether another platform exported the file, so that its rules apply."""
        return self.source is not None and not self.is_own_export

    @cached_property
    def is_snapshot(self) -> bool:
        """True if the file shows another shop's state, which may be out of date.

        A price list or a feed, by contrast, says what the values are to be.
        """
        return self.is_platform_export and self.platform is not PRODUCT_FEED

    @cached_property
    def has_sales(self) -> bool:
        """True if the file has columns for sales, so that a row can end a sale."""
        return self.has_only_sale_prices or any(
            FIELD_OF[role] == "sale_price" for role in self.positions
        )

    @cached_property
    def digest_column(self) -> int | None:
        """The index of the column of digests, if the file was exported for editing."""
        names, wanted = map(normalise_title, self.titles), normalise_title(DIGEST_TITLE)
        return next((at for at, name in enumerate(names) if name == wanted), None)

    @cached_property
    def had_id_column(self) -> bool:
        """False if release 0.6.0 ignored the ``id`` column because of its title."""
        return not is_newer_id_title(self.title_of("id"))

    @cached_property
    def may_have_former_ids(self) -> bool:
        """True if an earlier release may have ignored this file's column of SKUs."""
        if not self.is_platform_export:
            return is_newer_id_title(self.title_of("sku") or self.title_of("id"))
        role, _ = role_of(self.title_of("sku")) or ("", 0)
        is_list = {"id", "name", "price"} <= {title.lower() for title in self.titles}
        return (
            "sku" in self.positions
            and "chosen id" not in self.positions
            and (role != "sku" or is_list)
        )

    @cached_property
    def essential_columns(self) -> set[int]:
        """The indexes of the used columns, without the optional ones."""
        roles = self.positions.keys() - self.optional
        return {at for role in roles for at in self.positions[role]}

    @cached_property
    def alternatives(self) -> dict[str, Sequence[int]]:
        """The roles with several columns, of which the first filled one is read."""
        reads_all = {*LIST_ROLES, "price"} if self.variants else {*LIST_ROLES}
        if self.platform.categories.adds_further:
            reads_all.add("category")
        if self.joins_options:
            reads_all.add("option")
        found = self.positions.items()
        return {role: at for role, at in found if len(at) > 1 and role not in reads_all}

    @property
    def left_out(self) -> tuple[str, ...]:
        """The titles of the columns that are ignored."""
        used = {*chain(*self.positions.values()), self.digest_column}
        return tuple(
            title[:_TITLE_CHARACTERS_SHOWN]
            for position, title in enumerate(self.titles)
            if title and position not in used
        )

    @property
    def unread_weights(self) -> list[int]:
        """The indexes of the ignored columns of weights, unless another one is read."""
        if self.positions.keys() & {"weight", "weight_grams"}:
            return []
        return [at for at, name in self.unknown.items() if _WEIGHT.fullmatch(name)]

    def with_weights(self, *, needs_unit: bool) -> Header:
        """Return a header that also reads a column titled Weight, if it needs one.

        :param needs_unit: whether the title must name a unit, as in "Weight (kg)".
        """
        for at in self.unread_weights:
            if not needs_unit or _WEIGHT_UNIT.search(self.unknown[at]):
                unknown = {key: name for key, name in self.unknown.items() if key != at}
                positions = {**self.positions, "weight": [at]}
                return replace(self, positions=positions, unknown=unknown)
        return self

    def title_of(self, role: str) -> str:
        """Return the title of a role's first column, or else an empty string."""
        return self.titles[self.positions[role][0]] if role in self.positions else ""


def parse_column_map(text: str) -> dict[Field, str]:
    """Parse a column mapping such as ``name=Titel,price=VK``.

    An empty title means that the field is not imported. ``name_suffix`` may be
    repeated, which is the same as joining its columns with ``+``.

    :raises UnreadableFile: if the mapping is malformed.
    """
    found = list(_FIELD.finditer(text))
    if not found or found[0].start() != 0:
        raise UnreadableFile(
            "columns: expected a list such as name=Titel,price=VK, not "
            f"{quoted(text)}; the fields are: {', '.join(FIELDS)}"
        )
    ends = [*(each.start() for each in found[1:]), len(text)]
    column_map: dict[Field, str] = {}
    for each, end in zip(found, ends, strict=True):
        name = next(name for name in FIELDS if name == each[1])
        title = text[each.end() : end].strip()
        if name == "name_suffix" and column_map.get(name):
            title = f"{column_map[name]}+{title}"
        column_map[name] = title
    return column_map


def parse_header(
    number: int,
    row: Row,
    below: Row,
    column_map: Mapping[Field, str],
    currency: str | None,
    *,
    width: int | None,
    platform: Platform | None,
    is_workbook: bool,
) -> Header:
    """Read a row as a header.

    :param below: the next row that is not empty.
    :param column_map: the titles or letters of the columns that the user has chosen.
    :param currency: the shop's ISO 4217 code, which selects among price columns.
    :param width: the number of columns in the sheet, or None to match the columns in
        ``column_map`` only by title, and not by letter.
    :param platform: the file's platform, if its format has revealed it.
    """
    titles = known_titles = first_titles = read_titles(row)
    if platform is None:
        platform, known_titles = _recognise(titles, below, column_map)
    has_subtitles = platform is PRICE_LIST and continues_header(titles, below)
    if has_subtitles:
        titles, known_titles = join_titles(titles, below)
    title_rows = titles, first_titles
    chosen = {
        name: found
        for name, title in column_map.items()
        if (found := locate_columns(name, title, title_rows, width, platform))
        is not None
    }
    padding = [""] * (1 + max(chain([0], *chosen.values())) - len(titles))
    titles = [*titles, *padding]
    positions, prices, unknown = _assign_roles(titles, known_titles, currency, platform)
    optional = find_optional_columns(unknown, titles, positions, platform)
    positions |= optional
    if column_map.get("visible") or column_map.get("hidden"):
        # The column that the user chose replaces these columns. They may disagree with
        # it about which items are hidden, so keep them for a warning.
        for role in ("published", "status", "visible", "sellable", "hidden"):
            unknown |= dict.fromkeys(positions.get(role, ()), "visible")
    if platform is PRICE_LIST:
        follow_chosen_table(positions, chosen, titles)
    apply_column_map(positions, chosen, column_map, prices, platform)
    _drop_unusable_roles(positions, titles, chosen.keys(), platform)
    variant_columns = chosen["price"] if len(chosen.get("price", ())) > 1 else []
    if variant_columns:
        for role in [
            each for each in positions if FIELD_OF[each] in _FIELDS_OF_ONE_ITEM
        ]:
            del positions[role]
        # A workbook may store a title such as the size 42 as a number, not as text.
        for at in variant_columns:
            titles[at] = titles[at] or "".join(map(str, row[at : at + 1])).strip()
    used = set(chain(*positions.values()))
    untitled = frozenset(at for at in used if not titles[at])
    for at in untitled:
        titles[at] = f"column {column_letters(at)}"
    return Header(
        number,
        (*row, *padding),
        titles,
        dict(sorted(positions.items(), key=lambda each: min(each[1]))),
        platform,
        tuple(titles[at] for at in prices if "price" not in column_map),
        {at: name for at, name in unknown.items() if at not in used},
        tuple(below) if has_subtitles else (),
        untitled,
        tuple(title for name, title in column_map.items() if name not in chosen),
        is_workbook,
        _variant_names({at: titles[at] for at in variant_columns}),
        "price" in positions and not prices and "price" not in chosen,
        len(chosen.get("option", ())) > 1,
        frozenset(optional.keys() & positions.keys()) - {"name", *chosen},
    )


def _variant_names(titles: Mapping[int, str]) -> tuple[str, ...]:
    """Name each variant after the title of its price column.

    If two titles are equal once normalised, the column's letter is added to each.
    """
    counts = Counter(map(normalise_title, titles.values()))
    return tuple(
        title
        if counts[normalise_title(title)] == 1
        else f"{title} ({column_letters(at)})"
        for at, title in titles.items()
    )


def _assign_roles(
    titles: list[str], known_titles: list[str], currency: str | None, platform: Platform
) -> tuple[dict[str, list[int]], dict[int, int], dict[int, str]]:
    """Assign a role to each column whose title is recognised.

    Return the positions of each role's columns, the rank of each possible price column,
    and the unrecognised columns.
    """
    names = [normalise_title(title) for title in known_titles]
    ignored = {
        at for at, name in enumerate(names) if _rank(platform.ignored, name) >= 0
    }
    ranks = _common_roles(known_titles, platform, ignored)
    own_ranks = _platform_roles(names, platform)
    for candidates in ranks.values():
        for position in chain(*own_ranks.values()):
            candidates.pop(position, None)
    # If several columns have a common title for one role, only the best ranked is read.
    positions = {role: [_best(each)] for role, each in ranks.items() if each}
    positions |= {role: _in_order(role, each) for role, each in own_ranks.items()}
    if NAME_LABEL in names and "title" in names:
        # As in the product form, the name is optional and the title is the heading.
        positions["title"] = [names.index("title")]
        positions["name"] = [names.index(NAME_LABEL), *positions["title"]]
    if prices := own_ranks.get("price") or ranks.get("price", {}):
        positions["price"] = _price_positions(prices, titles, currency, platform)
    elif sale := positions.pop("sale_price", None):
        # Without a column of regular prices, the sale price becomes the price, unless
        # the file gives dates for its sales.
        own_ranks.pop("sale_price", None)
        if positions.keys().isdisjoint(("sale start", "sale end", "sale period")):
            positions["price"] = sale
    accounted_for = {*ignored, *chain(*positions.values(), *own_ranks.values())}
    unknown = {
        at: normalise_title(titles[at]) if platform is PRICE_LIST else name
        for at, name in enumerate(names)
        if name and at not in accounted_for
    }
    return positions, prices, unknown


def _recognise(
    titles: list[str], below: Row, column_map: Mapping[Field, str]
) -> tuple[Platform, list[str]]:
    """Return the platform that exported a file, and the file's column titles.

    WooCommerce's titles are translated to English.
    """
    names = spellings(titles)
    for platform in PLATFORMS:
        if any(names >= set(each.split("|")) for each in platform.signatures):
            return platform, titles
    english = woocommerce.translate_titles(titles, below)
    roles = {found[0] for found in map(role_of, english) if found}
    roles.update(name for name, title in column_map.items() if title)
    if woocommerce.is_woocommerce(titles, english, roles, below):
        return WOOCOMMERCE, english
    return PRICE_LIST, titles


def _rank(patterns: str, name: str) -> int:
    """Return the index of the first pattern in a list that matches a title, or -1."""
    for rank, pattern in enumerate(patterns.split(", ")):
        if name and re.fullmatch(pattern, name):
            return rank
    return -1


def _common_roles(titles: list[str], platform: Platform, ignored: set[int]) -> _Ranks:
    """Find the columns with common titles, which are recognised in any kind of file."""
    ranks: _Ranks = {}
    has_extra_fields = platform is PRICE_LIST or platform is CARTNET
    for position, title in enumerate(titles):
        found = role_of(title)
        if has_extra_fields and (name := extra_field(title)):
            found = name, 0
        elif has_extra_fields and title == "title" and "name" in titles:
            found = "title", 0
        if found is not None and position not in ignored:
            ranks.setdefault(found[0], {})[position] = found[1]
    return ranks


def _platform_roles(names: list[str], platform: Platform) -> _Ranks:
    """Find the columns whose titles are listed in a platform's ``columns``."""
    ranks: _Ranks = {}
    for role, patterns in platform.columns.items():
        for position, name in enumerate(names):
            if (rank := _rank(patterns, name)) >= 0:
                ranks.setdefault(role, {})[position] = rank
    return ranks


def _best(ranks: Mapping[int, int]) -> int:
    """Return the position with the best (smallest) rank; the last one wins a tie."""
    return min(ranks, key=lambda position: (ranks[position], -position))


def _in_order(role: str, ranks: Mapping[int, int]) -> list[int]:
    return sorted(ranks) if role in LIST_ROLES else sorted(ranks, key=ranks.__getitem__)


def _price_positions(
    ranks: Mapping[int, int],
    titles: list[str],
    currency: str | None,
    platform: Platform,
) -> list[int]:
    """Choose the price column, preferring one in the shop's currency.

    In a platform's export, an empty cell in that column is filled from another price
    column in the same currency.
    """
    labels = {position: currency_in(titles[position]) for position in ranks}
    matching = {at: ranks[at] for at in ranks if can_mean(labels[at], currency)}
    lowest = min(ranks.values())
    # "Price" beats "List price EUR" and "Price USD", but not "Price EUR".
    unlabelled = {at: lowest for at in ranks if ranks[at] == lowest and not labels[at]}
    best = _best(
        matching if lowest in matching.values() else unlabelled or matching or ranks
    )
    others = [
        position
        for position in (ranks if "price" in platform.columns else ())
        if position != best
        and labels[position] == labels[best]
        and (labels[best] or ranks[position] == ranks[best])
    ]
    return [best, *others]


def _drop_unusable_roles(
    positions: dict[str, list[int]],
    titles: list[str],
    named: Container[str],
    platform: Platform,
) -> None:
    """Drop the columns that cannot be used in this file.

    Either their title has another meaning in such a file, or they need a column that
    the file lacks. For example, a currency column needs a price column.
    """
    used_titles = {titles[at].lower() for at in chain(*positions.values())}
    if platform is PRICE_LIST and {"id", "name", "price"} <= used_titles:
        positions.pop("sku", None)
    positions.pop("type", None)
    if platform.structure != "reference":
        positions.pop("parent", None)
    if "group" not in used_titles and "group" not in named:
        positions.pop("group", None)
    if "price" not in positions:
        positions.pop("currency", None)
