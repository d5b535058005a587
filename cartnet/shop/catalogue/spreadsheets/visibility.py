"""Decides which imported items are hidden, from their rows and their parent rows."""

from __future__ import annotations

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final, assert_never

from cartnet.shop.catalogue.spreadsheets.headers import Header
from cartnet.shop.catalogue.spreadsheets.products import ProductRow, kind_of
from cartnet.shop.catalogue.spreadsheets.report import Notice, Remark, abbreviate
from cartnet.shop.catalogue.spreadsheets.text import quoted

_YES: Final = frozenset(
    "1 true yes y x ja oui si sí wahr vrai verdadero vero sim tak да active".split()
)
_NO: Final = frozenset(
    "0 -1 false no n nein non falsch faux falso não nie nee нет draft archived"
    " inactive unlisted".split()
)
_SHOWN: Final = _YES | {"published", "visible", "enabled"}
_NOT_SHOWN: Final = _NO | {"unpublished", "private", "hidden", "disabled"}

_SHOWING_ROLES: Final = ("published", "status", "visible", "sellable")
"""The roles of the columns in which "no" hides a product."""

_VARIANT_SKU: Final = re.compile(r"(?:^|[|,])sku=([^,|]+)")
"""Magento lists a product's variants as ``sku=A,size=S|sku=B,size=M``."""


class Visibility:
    """The visibility of the items in one file.

    :ivar hidden: whether each row is hidden; a row that does not say is absent.
    :ivar errors: the cells that were not understood.
    :ivar notices: the decisions that the owner should check.
    """

    def __init__(
        self, header: Header, rows: Sequence[ProductRow], items: Sequence[ProductRow]
    ) -> None:
        """
        :param rows: all rows, including parents that do not become items.
        :param items: the rows that become items.
        """
        self.hidden: dict[int, bool] = {}
        self.errors: list[Remark] = []
        self._header = header
        self._platform = header.platform
        self._unknown_word = ""
        self._own_flags: dict[int, bool | None] = {}
        self._noted: dict[str, list[str]] = defaultdict(list)
        parents: dict[int, list[ProductRow]] = defaultdict(list)
        for variant, parent in _links(header, rows):
            parents[variant.row].append(parent)
        for item in items:
            hidden = self._decide(item, parents[item.row])
            if hidden is not None:
                self.hidden[item.row] = hidden
            if hidden:
                self._noted["Hidden, so not for sale"].append(item.id)
        self.notices = [
            Notice(f"{text}: {abbreviate(list(dict.fromkeys(ids)))}")
            for text, ids in self._noted.items()
        ]

    def _decide(self, item: ProductRow, parents: list[ProductRow]) -> bool | None:
        own = self._own_flag(item)
        if self._platform.parent_link == "list":
            # A Magento variant is a product in its own right. It depends on a parent
            # only if it has no page of its own, and then any parent on sale will do.
            if own or not self._is_unlisted(item, item):
                return own
            if not parents:
                text = "Not visible individually, and without a parent in the file"
                self._noted[text].append(item.id)
            return all(
                self._own_flag(each) or self._is_unlisted(each, item)
                for each in parents
            )
        hidden = _any_of([own, *map(self._own_flag, parents)])
        if hidden:
            return True
        if any(self._is_unlisted(each, item) for each in (item, *parents)):
            text = (
                f"Listed here, although {self._header.source} sells them only by link"
            )
            self._noted[text].append(item.id)
        if kind_of(item) == "variation" and not parents:
            text = "Check whether these should be for sale, as no parent row was found"
            self._noted[text].append(item.id)
        return hidden

    def _own_flag(self, product: ProductRow) -> bool | None:
        """Return whether a row's own cells hide it, or None if they are empty."""
        if product.row not in self._own_flags:
            flags = [self._hides(product, role) for role in ("hidden", *_SHOWING_ROLES)]
            self._own_flags[product.row] = _any_of(flags)
        return self._own_flags[product.row]

    def _hides(self, product: ProductRow, role: str) -> bool | None:
        word = _word(product, role)
        if not word:
            return None
        if role == "hidden":
            if (is_hidden := yes_or_no(product, role)) is not None:
                return is_hidden
        elif word in _NOT_SHOWN or word in self._platform.hidden:
            return True
        elif word in _SHOWN:
            return False
        reason = (
            f"expected yes or no, not {quoted(product.texts[role])};"
            " --columns hidden= ignores the visibility columns"
        )
        self.errors.append(Remark(product.row, self._header.titles[role], reason))
        return None

    def _is_unlisted(self, product: ProductRow, item: ProductRow) -> bool:
        """Return whether the row ``product`` is marked as not listed for shoppers.

        :param product: the row of ``item`` itself, or of its parent.
        """
        word = _word(product, "listing")
        if word and word not in (*self._platform.listed, *self._platform.unlisted):
            # Magento translates these words, so an unknown one is not an error.
            title = self._header.titles["listing"]
            self._unknown_word = self._unknown_word or quoted(product.texts["listing"])
            text = (
                f"Unknown words in {title}, such as {self._unknown_word}, are ignored"
            )
            self._noted[text].append(item.id)
        return word in self._platform.unlisted


def yes_or_no(product: ProductRow, role: str) -> bool | None:
    """Return whether a cell says yes or no, or None if it says neither."""
    word = _word(product, role)
    return word in _YES if word in _YES or word in _NO else None


def _word(product: ProductRow, role: str) -> str:
    """Return a cell in lower case, with ``1.00`` as ``1``."""
    text = unicodedata.normalize("NFKC", product.texts.get(role, ""))
    return re.sub(r"[.,]0+$", "", text.casefold())


def _any_of(flags: list[bool | None]) -> bool | None:
    """Return whether any flag is true, or None if all are None."""
    known = [flag for flag in flags if flag is not None]
    return any(known) if known else None


def _links(
    header: Header, rows: Sequence[ProductRow]
) -> Iterator[tuple[ProductRow, ProductRow]]:
    """Return pairs of a variant and its parent."""
    match header.platform.parent_link:
        case "handle":
            return _links_by_handle(rows)
        case "position":
            return _links_by_position(rows)
        case "reference":
            return _links_by_reference(rows)
        case "list":
            return _links_by_list(rows)
        case other:
            assert_never(other)


def _links_by_handle(
    rows: Sequence[ProductRow],
) -> Iterator[tuple[ProductRow, ProductRow]]:
    first: dict[str, ProductRow] = {}
    for row in rows:
        if handle := row.texts.get("handle"):
            parent = first.setdefault(handle, row)
            # These files repeat a product's visibility or leave it blank.
            if not any(row.texts.get(role) for role in ("hidden", *_SHOWING_ROLES)):
                yield row, parent


def _links_by_position(
    rows: Sequence[ProductRow],
) -> Iterator[tuple[ProductRow, ProductRow]]:
    parent = None
    for row in rows:
        kind = kind_of(row)
        if kind == "product" or (not kind and row.has_own_name):
            parent = row
        elif parent is not None:
            yield row, parent


def _links_by_reference(
    rows: Sequence[ProductRow],
) -> Iterator[tuple[ProductRow, ProductRow]]:
    parents = {
        key: row
        for row in rows
        if kind_of(row) != "variation"
        for key in row.reference_keys
    }
    for row in rows:
        parent = parents.get(row.texts.get("parent", ""))
        if parent is not None and kind_of(row) == "variation":
            yield row, parent


def _links_by_list(
    rows: Sequence[ProductRow],
) -> Iterator[tuple[ProductRow, ProductRow]]:
    by_sku = {row.texts.get("sku"): row for row in rows if not row.skip_reason}
    for parent in rows:
        skus = _VARIANT_SKU.findall(parent.texts.get("variants", ""))
        # A grouped product lists its members with quantities: ``A=1.0000,B=2.0000``.
        members = parent.texts.get("members", "").split(",")
        for sku in (*skus, *(each.partition("=")[0] for each in members if each)):
            if (variant := by_sku.get(sku.strip())) is not None:
                yield variant, parent
