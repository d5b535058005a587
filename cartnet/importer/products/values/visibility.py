"""Decides whether an item is hidden, from its row and its parents' rows."""

from typing import Final

from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.product_rows import ProductRow
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.text import quoted

_SHOWN: Final = frozenset(("published", "publish", "visible", "enabled", "sichtbar"))
_NOT_SHOWN: Final = frozenset(
    "unpublished private pending hidden disabled invisible versteckt unsichtbar masqué"
    " oculto".split()
)
_FLAG_ROLES: Final = ("hidden", "published", "status", "visible", "sellable")


def is_hidden(item: ItemRow, header: Header) -> bool | None:
    """Return whether an item is hidden, or None if the file does not say.

    :raises InvalidCell: if a visibility column holds an unknown word.
    """
    structure = header.platform.structure
    hidden = _own_flag(item.row, header)
    if structure == "list":
        hidden = True if hidden or _lacks_page(item, header) else hidden
    elif structure in ("position", "reference"):
        flags = [_own_flag(parent, header) for parent in item.parents]
        hidden = _any_of([hidden, *flags])
    if hidden:
        item.row.note("Hidden from customers")
    elif hidden is None and header.source is None:
        if title := next(filter(None, map(header.title_of, _FLAG_ROLES[1:])), None):
            text = (
                f"The column {title} is empty for these items, so any that are new to"
                " the shop will be visible"
            )
            item.row.note(text, is_warning=True)
    elif structure != "list" and header.is_platform_export:
        if any(_is_unlisted(row, item, header) for row in (item.row, *item.parents)):
            text = (
                "All shoppers will see these products, although"
                f" {header.source} sells them only by link"
            )
            item.row.note(text, is_warning=True)
        if item.row.kind == "variant" and not item.parents:
            text = (
                "Check whether these variants should be visible, because no parent"
                " row (the row of their main product) was found"
            )
            item.row.note(text, is_warning=True)
    return hidden


def _lacks_page(item: ItemRow, header: Header) -> bool:
    """Return whether neither a Magento product nor any of its parents has a page."""
    if not _is_unlisted(item.row, item, header):
        return False
    if not item.parents:
        text = (
            'Hidden, because Magento marks them as "Not Visible Individually" and they'
            " are without a parent in the file"
        )
        item.row.note(text, is_warning=True)
    return all(
        _own_flag(parent, header) or _is_unlisted(parent, item, header)
        for parent in item.parents
    )


def _own_flag(row: ProductRow, header: Header) -> bool | None:
    """Return whether a row's own cells hide it, or None if they are empty."""
    return _any_of(
        [_hides(row, role, header) for role in _FLAG_ROLES if row.text(role)]
    )


def _hides(row: ProductRow, role: str, header: Header) -> bool:
    word, platform = row.word(role), header.platform
    if word in _NOT_SHOWN or word in platform.hidden:
        return True
    if word in _SHOWN or word in platform.shown:
        return False
    if (answer := yes_or_no(word)) is not None:
        return answer == (role == "hidden")
    raise InvalidCell(
        role,
        f"expected yes or no, not {quoted(row.text(role))};"
        " correct the cell, or ignore the column",
    )


def _is_unlisted(row: ProductRow, item: ItemRow, header: Header) -> bool:
    """Return whether ``row`` hides an item from the old shop's product listings.

    ``row`` is the item's own row, or the row of one of its parents.
    """
    word, platform = row.word("listing"), header.platform
    if word and word not in (*platform.listed, *platform.unlisted):
        # Magento translates these words, so an unknown one is not an error.
        title = header.title_of("listing")
        text = f"{quoted(row.text('listing'))} in {title} was not understood"
        item.row.note(
            f"{text}, so these products are shown in the shop", is_warning=True
        )
    return word in platform.unlisted


def _any_of(flags: list[bool | None]) -> bool | None:
    """Return whether any flag is true, or None if all are None."""
    return True if True in flags else False if False in flags else None
