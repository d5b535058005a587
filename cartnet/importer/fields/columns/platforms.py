"""The types with which ``known_platforms.py`` describes each platform's exports."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

Structure = Literal[
    "handle", "continuation", "position", "reference", "list", "locations"
]
"""The way in which a file links the rows of one product. See ``structures.py``."""

RowKind = Literal["item", "parent", "variant", "picture", "choice", "rule", "other"]
"""The purpose of a row in a file.

An ``item`` row is for sale itself, unless it has variant rows. A ``parent`` row is
never for sale itself. A ``choice`` row offers an option but is not a variant. A
``rule`` row changes the prices of some variants.
"""


class Categories(NamedTuple):
    """The notation of categories in a cell. The texts are regular expressions.

    :ivar separator: separates several categories.
    :ivar levels: separates the levels of a nested category.
    :ivar noise: matches text to remove from a category, such as an internal number.
    :ivar position: the index of the main category.
    :ivar adds_further: whether the other categories, in all of the category columns,
        are added to the item's further categories.
    :ivar roots: the names of the platform's root category, which is not added.
    """

    separator: str = r"(?<!\\),"
    levels: str = r"(?<!\\)>"
    noise: str = r"\A\d+\Z"
    position: int = 0
    adds_further: bool = False
    roots: tuple[str, ...] = ()


class Exclusion(NamedTuple):
    """A rule that leaves out the rows in which a cell matches a regular expression.

    It describes products that cannot be sold in cartnet.
    """

    role: str
    pattern: str
    reason: str


@dataclass(frozen=True)
class Platform:
    """The differences between one platform's exports and a plain price list.

    Column titles are normalised, and roles are named, as in ``column_names.py``. Words
    in cells are in lower case.

    :ivar name: the name in the report; None for a plain price list.
    :ivar signatures: sets of titles, joined by ``|``. A file that has all titles of one
        set is this platform's export.
    :ivar columns: for each role, regular expressions for its titles, joined by commas.
        They replace the role's default titles. If several columns match, the first cell
        that is filled in is used, unless the role takes a list.
    :ivar ignored: regular expressions for the titles of columns that look relevant, but
        can safely be ignored.
    :ivar product_role: the role of the cell that all rows of a product share.
    :ivar continued_without: a role. If its cell is empty, the row only adds values,
        such as pictures, to the row above it.
    :ivar kinds: maps each word in the ``kind`` column to a :data:`RowKind`. Any other
        word means ``item``.
    :ivar option_pattern: finds each ``name`` and ``value`` in an ``option list`` cell.
    :ivar keeps_names: whether the name of a variant already includes its options.
    :ivar has_sku_lists: whether a SKU cell with commas lists the SKUs of several
        variants.
    :ivar untracked: the words of the ``tracker`` column for unlimited stock.
    :ivar ignores_untracked_stock: whether an item that the platform does not track gets
        unlimited stock even if its row gives a quantity.
    :ivar untracks_empty_stock: whether an empty stock cell means unlimited stock.
    :ivar shared_stock: the words with which a variant's stock cell, or its product's
        tracker, says that the variants draw on the product's stock.
    :ivar hidden: further words for "not for sale" in a visibility column; ``shown`` has
        those for the opposite.
    :ivar listed: the words of the ``listing`` column for a product that shoppers can
        find; ``unlisted`` has those for a product that they cannot find.
    :ivar untaxed: the tax classes that mean no tax; ``taxed`` has the standard ones.
    :ivar tag_space: the character that stands for a space in tags.
    :ivar picture_prefix: the text to put before a picture's file name to make its URL.
    :ivar weight_unit: the usual unit of weights. None means the shop's local unit.
    :ivar may_use_cents: whether prices without decimals may be in cents. If so, the
        report asks the user which unit is right.
    :ivar has_addresses: whether the ``handle`` column holds the name that each product
        had in the old shop's URLs.
    :ivar address: a product's path in the old shop, given its ``{id}`` and the
        ``{slug}`` from the ``address`` column.
    :ivar refusal: the error message to reject the file with, if this kind of export
        lists something other than products.
    """

    name: str | None
    signatures: tuple[str, ...] = ()
    columns: Mapping[str, str] = field(default_factory=dict)
    ignored: str = ""
    structure: Structure = "handle"
    product_role: str = "handle"
    continued_without: str = ""
    kinds: Mapping[str, RowKind] = field(default_factory=dict)
    exclusions: tuple[Exclusion, ...] = ()
    option_pattern: str = ""
    keeps_names: bool = False
    has_sku_lists: bool = False
    untracked: tuple[str, ...] = ("0", "false", "n", "no")
    ignores_untracked_stock: bool = False
    untracks_empty_stock: bool = False
    shared_stock: tuple[str, ...] = ()
    hidden: tuple[str, ...] = ()
    shown: tuple[str, ...] = ()
    listed: tuple[str, ...] = ()
    unlisted: tuple[str, ...] = ()
    categories: Categories = Categories()  # noqa: RUF009 (a tuple)
    untaxed: tuple[str, ...] = ()
    taxed: tuple[str, ...] = ()
    tag_space: str = " "
    picture_prefix: str = ""
    weight_unit: Literal["g", "kg"] | None = None
    may_use_cents: bool = False
    has_addresses: bool = False
    address: str = ""
    refusal: str = ""
