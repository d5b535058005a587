"""Reads an item's stock, and decides whether it is tracked."""

import re
from decimal import Decimal
from typing import Final, NamedTuple

from cartnet.base.limits import STOCK_MAX
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.money import parse_number, without_float_error
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.context import Context
from cartnet.importer.fields.product_rows import Note, ProductRow, as_number
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.rows.sheets import Cell
from cartnet.importer.rows.text import quoted

_AVAILABLE: Final = frozenset(
    "instock unlimited infinite ∞ availablefororder limitedavailability unbegrenzt"
    " auflager illimité enstock ilimitado illimitato onbeperkt available"
    " lieferbar verfügbar vorrätig lagernd sofortlieferbar disponible disponibile"
    " opvoorraad skladem dostępny вналичии есть внаявності var mevcut disponível"
    " ilager raktáron 有货 在庫あり".split()
)
_SOLD_OUT: Final = frozenset(
    "outofstock soldout discontinued ausverkauft unavailable notavailable vergriffen"
    " nichtlieferbar nichtverfügbar épuisé rupture rupturedestock indisponible agotado"
    " sinstock nodisponible esaurito uitverkocht vyprodáno brak нетвналичии"
    " немає yok tükendi esgotado indisponível 缺货 无货 在庫なし".split()
)
_NOT_YET_AVAILABLE: Final = frozenset(
    ("preorder", "backorder", "onbackorder", "pending")
)
_ALLOWS_BACKORDERS: Final = frozenset(("continue", "notify", "2", "allow_preorder"))
_BLANKS: Final = ("-", "--", "–", "n/a", "null", "not stocked")
"""The placeholder texts that mean the same as an empty stock cell."""

_PIECES: Final = re.compile(
    r"(?<=[\d+]) ?(pcs?|pieces?|units?|st|stk|stck|stück|pi[eè]ces?|uds?|unidades|pz"
    r"|szt|ks|шт)\.?\Z"
)
_BOUND: Final = re.compile(
    r"(?:>=?|≥|~|ca\.?|approx\.?|over|more than|über|mehr als|plus de|más de) ?(.+)"
    r"|(\d[^+]*)\+|(\d+) ?[-–] ?\d+"
)
"""Matches a stock that is given as a lower bound, an estimate or a range.

Only one of the groups matches, and it holds the number to use.
"""

_FEW: Final = re.compile(r"(?:<=?|≤|under|less than|unter|weniger als) ?(?![01]\Z)\d+")

_SIGNED: Final = re.compile(r"[+−-] ?[0-9]")
_COUNT: Final = re.compile(r"\s*[0.,]*[1-9]")
_ZERO: Final = re.compile(r"0(?:[.,]0+)?")
_EXACT: Final = re.compile(r"[+−-]? ?[0-9][0-9.,\s'’]*")
_AMBIGUOUS: Final = re.compile(r"[+−-]? ?[0-9]{1,3}[.,][0-9]{3}")
PLUS_SIGN: Final = Note("+")
"""Marks a row whose stock, such as +12, may be meant as an addition."""

_HINT: Final = "correct the cell, or ignore the stock column"
_WORD_SEPARATORS: Final = re.compile(r"[\s_-]+")


class Stock(NamedTuple):
    """The fields ``stock`` and ``track_stock``. None leaves one of them unchanged."""

    units: int | None
    is_tracked: bool | None


def infers_tracking(header: Header) -> bool:
    """Return whether unlimited stock is inferred from the file, not stated in it."""
    return "tracker" in header.positions or header.platform.untracks_empty_stock


def read_stock(item: ItemRow, context: Context) -> Stock:
    """Return an item's stock.

    :raises InvalidCell: if a cell is neither a number nor a known word.
    """
    row, header = item.row, context.header
    earlier_notes = len(row.notes)
    if item.row.share is not None and item.parents:
        units, is_unlimited = _share(item, context)
    else:
        units, is_unlimited = _quantity(row, row, context)
    if not header.is_platform_export:
        text = row.text("track_stock")
        if text and yes_or_no(text) is None:
            raise InvalidCell("track_stock", f"expected yes or no, not {quoted(text)}")
        if text or not is_unlimited:
            return Stock(units, yes_or_no(text))
    elif header.platform.structure == "locations":
        return Stock(units, None)
    elif _is_marked_sold_out(row, header):
        if units:
            row.note("Marked as out of stock, so imported with a stock of 0")
        units, is_unlimited = 0, False
    elif row.word("kind") == "external":
        text = (
            f"{header.source} only links to these products in another shop, so they"
            " have no stock here"
        )
        row.note(text, is_warning=True)
    elif _is_untracked(row, header, units):
        # The platform does not track this stock, but the owner may mean the quantity as
        # a limit. Keeping the quantity is the safe choice.
        is_unlimited = not units or header.platform.ignores_untracked_stock
        if not is_unlimited:
            source = header.source
            row.note(
                "These products can sell out here, because the file gives their stock,"
                f" although {source} does not track it"
            )
    if is_unlimited:
        # The stock is unlimited, so drop the notes about its quantity.
        del row.notes[earlier_notes:]
        if context.options.stock is not None:
            return Stock(None, None)
        row.note("Stock is not tracked, so these never sell out")
        return Stock(None, False)
    backorders = row.word("backorders")
    if yes_or_no(backorders) or backorders in _ALLOWS_BACKORDERS:
        text = (
            "These products can sell out"
            if units
            else "These products cannot be ordered without stock"
        )
        row.note(f"{text}, because cartnet takes no backorders", is_warning=not units)
    return Stock(units, True if units is not None or row.text("tracker") else None)


def is_count(stock: str) -> bool:
    """Return whether a stock is a number other than 0, and has no sign."""
    return _COUNT.match(stock) is not None


def take_addition(item: ItemRow, context: Context, *, has_counts: bool) -> int | None:
    """Return the units that a row adds to the stock, if it has a cell for that.

    A signed stock that is to be added moves to the role ``add_stock``.

    :param has_counts: whether the column of stock holds counts, as an export does.
        Otherwise its 0 is a change too, and does not empty the stock.
    :raises InvalidCell: if the cell is not a whole number.
    """
    row, choice, role = item.row, context.options.signed_stock, "add_stock"
    is_shared = row.share is not None and bool(item.parents)
    stock = (item.parents[0] if is_shared else row).text("stock").strip()
    is_change = _SIGNED.match(stock) or (_ZERO.fullmatch(stock) and not has_counts)
    if choice is None and stock.startswith("+"):
        row.notes.append(PLUS_SIGN)
    elif choice == "add" and is_change:
        if is_shared or "location stock" in row.lists or row.text("add_stock"):
            reason = "enter the units of each variant in a column titled Add stock"
            raise InvalidCell("stock", f"{quoted(stock)} cannot be added: {reason}")
        role = "stock"
    if row.text(role).strip().lower() in ("", *_BLANKS):
        return None
    try:
        units = _parse_addition(row.number(role))
    except ValueError as error:
        raise InvalidCell(role, str(error)) from None
    row.texts["add_stock"] = row.texts.pop(role)
    return units


def _parse_addition(cell: Cell) -> int:
    """Return an exact number of units. Unlike a stock, it cannot be an estimate."""
    figure = _PIECES.sub("", cell.lower()) if isinstance(cell, str) else cell
    if isinstance(figure, str) and _AMBIGUOUS.fullmatch(figure):
        raise ValueError(
            f"the separator in {quoted(cell)} may mark decimals or thousands: write the"
            " number without it"
        )
    if isinstance(figure, str) and not _EXACT.fullmatch(figure):
        raise ValueError(f"expected a whole number such as 12, not {quoted(cell)}")
    units = without_float_error(parse_number(figure).value)
    if units != int(units) or abs(units) >= STOCK_MAX:
        raise ValueError(f"expected a whole number such as 12, not {quoted(cell)}")
    return int(units)


def _is_marked_sold_out(row: ProductRow, header: Header) -> bool:
    role = "availability" if "availability" in row.texts else "in stock"
    text = row.text(role)
    word, answer = _stock_word(text), yes_or_no(text)
    if word in _SOLD_OUT or answer is False:
        return "tracker" not in row.texts or not _is_untracked(row, header, None)
    if role == "availability" and word in _NOT_YET_AVAILABLE:
        row.note("Only available to order in advance, so imported as sold out")
        return True
    if word and not answer and word not in _AVAILABLE | _NOT_YET_AVAILABLE:
        reason = f"expected in stock or out of stock, not {quoted(text)}"
        raise InvalidCell(role, f"{reason}; {_HINT}")
    return False


def _is_untracked(row: ProductRow, header: Header, units: int | None) -> bool:
    platform = header.platform
    if "tracker" in row.texts:
        follows_default = yes_or_no(row.text("default tracker"))
        return row.word("tracker") in platform.untracked and not follows_default
    if units is not None:
        return False
    has_columns = bool(row.text("in stock")) or "location stock" in row.lists
    return bool(row.text("availability")) or (
        platform.untracks_empty_stock and (has_columns or "stock" in row.texts)
    )


def _share(item: ItemRow, context: Context) -> tuple[int | None, bool]:
    """Return a variant's part of its product's stock."""
    row, parent = item.row, item.parents[0]
    units, is_unlimited = _quantity(parent, row, context)
    if units is None or row.share is None:
        return None, is_unlimited
    share, rest = divmod(units, item.product.sharing)
    if units and item.product.sharing > 1:
        text = (
            "These variants share one stock in the file, so that quantity was divided"
            " among them"
        )
        row.note(text, is_warning=True)
    return share + (row.share < rest), False


def _quantity(
    source: ProductRow, row: ProductRow, context: Context
) -> tuple[int | None, bool]:
    """Return the stock that the row ``source`` gives, and whether it is unlimited.

    :param row: the row on which to record any notes for the import report.
    """
    header = context.header
    role = "location stock" if "location stock" in header.positions else "stock"
    cells = [source.text("stock")]
    if "location stock" in source.lists:
        cells = source.lists["location stock"]
        new = source.lists.get("new location stock", ())
        if len(new) == len(cells):
            cells = [first or second for first, second in zip(new, cells, strict=True)]
    blanks = (
        "",
        *header.platform.shared_stock,
        *_BLANKS,
        *(("no",) if header.is_platform_export else ()),
    )
    cells = [cell for cell in cells if cell.lower() not in blanks]
    if not cells:
        return None, False
    total, count = Decimal(0), 0
    for cell in cells:
        if not cell[-1].isdigit() and not header.is_own_export:
            word = _stock_word(cell)
            if word in _AVAILABLE or word in _SOLD_OUT:
                return (None, True) if word in _AVAILABLE else (0, False)
            # An x is not read as yes, because it may also be a cross that means "none".
            if header.source is None and word != "x" and yes_or_no(word) is not None:
                return (None, True) if yes_or_no(word) else (0, False)
        try:
            units = _parse_units(cell, row, context)
        except ValueError as error:
            # For a column titled "stock", keep the short message that programs expect.
            needs_hint = header.source or header.title_of(role) != "stock"
            raise InvalidCell(
                role, f"{error}; {_HINT}" if needs_hint else str(error)
            ) from None
        total, count = total + units, count + bool(units)
    if count > 1:
        row.note("The stock of several locations was added up")
    if total < 0:
        row.note("Negative stock was imported as 0")
    elif total != int(total):
        row.note("The stock of these products was rounded down to a whole number")
    if total > STOCK_MAX and header.is_platform_export:
        return None, True
    return max(0, int(total)), False


def _parse_units(cell: str, row: ProductRow, context: Context) -> Decimal:
    """Return the number of units in a stock cell. For "10-20" or ">10", that is 10.

    :raises ValueError: if it has no such number.
    """
    figure = as_number(cell)
    if isinstance(figure, str) and not figure.isdigit():
        text = _PIECES.sub("", figure.lower())
        if _FEW.fullmatch(text):
            row.note('Stock such as "<5" was imported as 1')
            return Decimal(1)
        if bound := _BOUND.fullmatch(text):
            row.note('Stock such as ">100" or "10-20" was imported as its first number')
            figure = next(filter(None, bound.groups()))
        elif text != figure.lower():
            figure = text
    number = context.parse_number(figure, decimals=0)
    if {number.thousands} == context.decimal_points:
        row.note(
            'Stock such as "26,000" was read as 26, because the prices in this file use'
            " the same separator for decimals"
        )
        number = parse_number(figure, decimals=3)
    return without_float_error(number.value)


def _stock_word(cell: str) -> str:
    return _WORD_SEPARATORS.sub("", cell.casefold())
