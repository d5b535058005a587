"""Separates the products in a hand-made price list from headings, totals and notes."""

import re
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from cartnet.importer.fields.cells.legends import legend_warning
from cartnet.importer.fields.cells.price_remarks import is_on_request
from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.fields.columns.title_hints import MONEY_TITLE
from cartnet.importer.fields.columns.titles import (
    IDENTIFYING_ROLES,
    filled_cells,
    has_word,
    is_number,
    read_titles,
    title_role,
)
from cartnet.importer.fields.notices import Notice
from cartnet.importer.fields.product_rows import Note, ProductRow, parse_rows
from cartnet.importer.fields.tables import Table
from cartnet.importer.products.variant_prices import prefer_amount, split_variants
from cartnet.importer.rows.csv_rows import MalformedRow
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Row
from cartnet.importer.rows.shown_cells import fill_merged_cells
from cartnet.importer.rows.text import one_line, quoted

_TOTAL_WORD: Final = (
    r"(grand |net |sous[- ]|sub[- ]?|zwischen|gesamt|end)?"
    r"(totals?|totale|totaal|totalt|sum|summe|suma|somme|gesamt|insgesamt|gesamtbetrag"
    r"|razem|celkem|spolu|összesen|toplam|σύνολο|合計|合计|总计)"
)
_TAX: Final = r"(vat|tax|mwst|ust|tva|iva|btw|dph|ндс|пдв)"
_RATE: Final = r"\(?\d{1,2}([.,]\d+)? ?%\)?"
_TOTAL: Final = re.compile(
    rf"{_TOTAL_WORD}( (general|général|generale|geral|amount|net|netto|brutto|ht|ttc"
    rf"|in[ck]l|ex[ck]l|zzgl|eur|usd|gbp|chf|[€$£]|{_TAX}|{_RATE})\.?){{0,4}}"
    rf"|{_TAX}\.? {_RATE}|{_RATE} {_TAX}\.?"
    r"|(итого|всего|разом|всього)( (по|к|до|с|без) .*)?"
)
"""Matches the label of a total or its tax, but not "Total Care Shampoo"."""

_POSSIBLE_TOTAL: Final = re.compile(rf"({_TOTAL_WORD}|summa|soma|{_TAX})\b")
"""Matches the beginning of a label that may be a total's or a product's."""

_DITTO: Final = re.compile(
    r"""[-–—/ ]*(["“”„〃″»]+|''|,,|//|[ií]dem|d[ie]t?to|dto|do|то же)[-–—/. ]*""",
    re.IGNORECASE,
)
_PARTIAL_DITTO: Final = re.compile(
    r"""(["“”„〃″]+ |([ií]dem|ditto|dito|dto)\b)""", re.IGNORECASE
)
_UNAVAILABLE: Final = re.compile(
    r"\b(out of stock|sold out|discontinued|ausverkauft|nicht lieferbar|[ée]puis[ée]e?"
    r"|rupture|sin stock|agotad[oa]s?|des?continuad[oa]|discontinuad[oa]|no hay"
    r"|esaurito|esgotado|uitverkocht|нет в наличии)\b",
    re.IGNORECASE,
)
_BULK_UNIT: Final = re.compile(
    r"(per |por |pro |je |x ?|/ ?)?(kg|kilo|lb|m[2²]|lfm|dozen|doz|docena|кг|м[2²]"
    r"|п\. ?м|mb)\.?",
    re.IGNORECASE,
)
_PERCENT_UNIT: Final = re.compile(
    r"(?<![\d\s])\s*%(?!\w)|\A(percent|prozent|проц(\.|ент\w*))\Z", re.IGNORECASE
)
"""Matches a percent sign that follows no number, unlike that in "100% wool"."""

_PLAIN_HEADING: Final = re.compile(r"(?!.*(прайс|list|tarif|[ck]atalog))[^\d:@]{3,60}")
_REMARK_CHARACTERS_MAX: Final = 60
_ONLY_NUMBERS: Final = re.compile(r"\d[\d\Wxх]*")
_INVISIBLE: Final = re.compile(r"[\x00-\x08\x0e-\x1f\x7f]")
_ZERO: Final = re.compile(r"0([.,]0+)?")
_SHARED_BY_VARIANTS: Final = {
    "name": ("name", "group", "title"),
    "description": ("description", "description_markdown"),
    "picture": ("picture", "pictures"),
    "text_field": ("text_field",),
    **{role: (role,) for role in ("category", "extra_categories", "brand", "tax")},
    **dict.fromkeys(("hidden", "visible", "published", "status"), ("hidden",)),
}
"""The roles that a variant takes from the row above, with the fields that they set."""

_A_TOTAL: Final = "it is a total"
_NO_PRICE: Final = "it has no price"
_NO_NAME: Final = "it has a price, but no name"
_OTHER_HEADER: Final = Note(
    "Another header row with different column titles was ignored, so the rows below it"
    " were read with the first header's columns. Check those products, or import their"
    " table separately. The ignored header is",
    is_warning=True,
)
_CONTINUED: Final = Note(
    "These rows have no name, so they were named after the row above"
)
_MAY_CONTINUE: Final = Note(
    "Some rows have a price, but no name. If they are further sizes of the product"
    " above, add the column with the size to the name. If their names are in another"
    " column, import the file again with that column as the name. These rows were left"
    " out",
    is_warning=True,
    option=("columns", "name_suffix=TITLE"),
)
_LIKE_A_TOTAL: Final = Note(
    "These rows were imported as products, although they may be totals", is_warning=True
)
_REPEATED: Final = Note("A ditto mark was replaced by the cell above it")
_PARTLY_REPEATED: Final = Note(
    "The names of these products begin with a ditto mark (meaning 'same as above'),"
    " which was kept as part of the name",
    is_warning=True,
)
_MARKED_UNAVAILABLE: Final = Note(
    "These products were imported like the others, although the list says that they"
    " are not available",
    is_warning=True,
)
_PERCENTAGE: Final = Note(
    "In these rows the unit is %, but the number was imported as a price. If they are"
    " surcharges or discounts, leave them out",
    is_warning=True,
    option=("omit_rows", "N"),
)
_NAMED_BY_NEIGHBOUR: Final = Note(
    "In these rows the name cell is empty, so the text beside it was taken as the"
    " name. Check that they are products",
    is_warning=True,
)
_NAME_WITHOUT_LETTERS: Final = Note(
    "The names of these products are only numbers, which may make sense only under"
    " their heading",
    is_warning=True,
    option=("heading_names", "true"),
)
_MERGED_PRICE: Final = Note(
    "These rows were imported as products, although they have only a name, and their"
    " price cell is merged with the one above. Check that they do not just describe"
    " the product above",
    is_warning=True,
)
_HEADING: Final = "Left out as headings or notes, or as products without a price"
_CATEGORY: Final = Note("These rows have no price, and were read as headings")


class ListRows:
    """Parses the rows of a price list, and skips those that are not products.

    :param first_heading: the section heading for the rows that come before the list's
        first heading row.
    :param reason_to_omit: takes a row's number, and returns the reason if the user has
        chosen to leave that row out.
    :ivar legend: a warning that the import cannot see colours. It quotes the sheet's
        first colour legend, such as "Grey rows: sold out".
    """

    def __init__(
        self, table: Table, first_heading: str, reason_to_omit: Callable[[int], str]
    ) -> None:
        self._table = table
        self._reason_to_omit = reason_to_omit
        self._header = header = table.header
        self._heading = _heading_above_header(table) or first_heading
        above = (each for each in table.top if each[0] <= header.row)
        self.legend: Notice | None = next(
            filter(None, (legend_warning(*each) for each in above)), None
        )
        self._merged = table.sheet.merged_cells()
        # The heading that applied before a cell that is merged across rows, and the
        # number of that cell's last row.
        self._heading_before_span = "", 0
        self._has_headings = False
        self._above: ProductRow | None = None
        self._named_cells: Row = ()  # The last product that had a name.
        self._used = header.essential_columns
        self._other_tables = _columns_of_other_tables(header) - self._used
        self._subtitles = tuple(_without(header.subtitles, self._other_tables))
        self._has_ids = not header.positions.keys().isdisjoint(("id", "sku", "handle"))
        self._heading_note = _CATEGORY
        if not table.options.uses_headings:
            has_categories = "category" in header.positions
            name = "heading_names" if has_categories else "heading_categories"
            self._heading_note = Note(_HEADING, is_warning=True, option=(name, "true"))

    def parse(self, rows: Iterable[tuple[int, Row]]) -> Iterator[ProductRow]:
        if others := self._other_tables:
            rows = ((number, _without(cells, others)) for number, cells in rows)
        for number, own_cells, cells in self._fill_merged_cells(rows):
            moved = self._move_name(cells)
            for row in parse_rows(self._header, ((number, moved or cells),)):
                heading = self._heading
                if self._header.variants:
                    prefer_amount(row, cells, self._header)
                if not row.error:
                    self._classify(row, moved or cells)
                if not (row.error or row.skip_reason):
                    self._complete(row, moved or cells)
                    row.notes += [_NAMED_BY_NEIGHBOUR] if moved else []
                    if cells is not own_cells and self._has_only_name(own_cells):
                        row.notes += [_MERGED_PRICE] if row.text("price") else []
                self._find_legend(row, own_cells)
                if reason := self._reason_to_omit(number):
                    # The rows below may still be variants of this omitted row, but it
                    # must not become their heading.
                    row.skip_reason, row.notes, self._heading = reason, [], heading
                if self._header.variants and not (row.error or row.skip_reason):
                    yield from split_variants(row, moved or cells, self._header)
                else:
                    yield row

    def _find_legend(self, row: ProductRow, cells: Row) -> None:
        """Look for a remark that explains colours, such as "Grey rows: sold out".

        Only skipped rows and the cells of untitled columns are searched.
        """
        titles = self._header.titles
        if self.legend is None and (row.skip_reason or not all(titles)):
            remarks = (
                cell
                for at, cell in enumerate(cells)
                if row.skip_reason or not any(titles[at : at + 1])
            )
            self.legend = legend_warning(row.row, remarks)

    def _move_name(self, cells: Row) -> Row | None:
        """Move a name from an untitled neighbouring column into the name column."""
        header = self._header
        if header.missing_fields:
            return None
        name, price = header.positions["name"][0], header.positions["price"][0]
        if max(name, price) >= len(cells) or str(cells[name]).strip():
            return None
        for at in (name - 1, name + 1):
            if (
                0 <= at < min(len(cells), len(header.titles))
                and not header.titles[at]
                and has_word(cells[at])
                and is_number(cells[price])
                # If the previous product had both a name and a word in this column, the
                # column holds sizes or the like, and not misplaced names.
                and not any(map(has_word, self._named_cells[at : at + 1]))
            ):
                moved = list(cells)
                moved[name], moved[at] = cells[at], ""
                return None if isinstance(cells, MalformedRow) else moved
        return None

    def _has_only_name(self, cells: Row) -> bool:
        names = self._header.positions.get("name", ())
        return self._used.intersection(filled_cells(cells)) == set(names)

    def _fill_merged_cells(
        self, rows: Iterable[tuple[int, Row]]
    ) -> Iterator[tuple[int, Row, Row]]:
        """Copy the value of a cell that is merged across products into each row.

        Yield each row's number, its original cells, and its cells with the copied
        values.
        """
        positions, merged = self._header.positions, self._merged
        # The columns that mark a row as a product. A row with no cell of its own in
        # them only continues the product above it.
        names = ("id", "sku") if self._has_ids else ("name",)
        roles = ("price", "option", "name_suffix", *names)
        telling = [at for role in roles for at in positions.get(role, ())]
        shared = self._used.difference(
            positions.get("stock", ()), positions.get("add_stock", ())
        )
        prices = positions["price"] if self._header.variants else ()

        def select_covered(columns: range) -> list[int]:
            if columns.start in prices:  # One price may span several variants.
                return [at for at in prices if at in columns]
            return [columns.start] if columns.start in shared else []

        def is_product(cells: Row) -> bool:
            return any(at < len(cells) and cells[at] != "" for at in telling)

        return fill_merged_cells(rows, merged, select_covered, is_product)

    def _classify(self, row: ProductRow, cells: Row) -> None:
        """Set the ``skip_reason`` of a row that is no product."""
        price = row.text("price")
        label = row.text("name") or row.text("sku") or row.text("id")
        if not (row.own_id and row.text("name")):
            if _TOTAL.fullmatch(label.casefold().rstrip(": ")):
                # A plain "Total" is already skipped, and needs no warning.
                if price and not row.skip_reason:
                    _leave_out(row, _A_TOTAL)
                row.skip_reason = _A_TOTAL
                return
            if price and _POSSIBLE_TOTAL.match(label.casefold()):
                row.notes.append(_LIKE_A_TOTAL)
        if label and price[-1:].isdigit() and price[:1].isdigit():
            return
        # The formulas of an order form show 0 even in the rows between products.
        filled = {
            at: one_line(str(cell))
            for at, cell in filled_cells(cells).items()
            if not _ZERO.fullmatch(str(cell))
        }
        texts = set(filled.values())
        has_no_amount = not any(
            map(is_number, (price, row.text("stock"), row.text("add_stock")))
        )
        # A row with an id and one more value updates an item, so it is no heading. That
        # holds even if the value is 0 or equals the id.
        is_update = bool(label) and not row.skip_reason and price not in texts
        if self._is_header(row, cells):
            return
        if not label and (last := self._last_row_spanned(row, filled)):
            self._heading_before_span = self._heading, last
        if len(texts) == 1 and not (is_number(*texts) or is_update) and has_no_amount:
            self._skip_heading(row, *texts)
        elif has_no_amount and (heading := self._heading_beside_names(row, filled)):
            self._skip_heading(row, heading)
        elif not (texts and any(row.texts.values())):
            row.skip_reason = "none of the imported columns is filled in"
        elif label and row.skip_reason and "price" in row.texts:
            _leave_out(row, _NO_PRICE)
        elif price and not self._is_identified(row) and not self._continues(row):
            if not _has_price(row):
                row.skip_reason = "it has no name and no price"
                return
            _leave_out(row, _NO_NAME)
            if self._above is not None and not self._used.issuperset(filled):
                row.notes = [_MAY_CONTINUE]

    def _last_row_spanned(self, row: ProductRow, filled: dict[int, str]) -> int:
        """Return the last row that this row's merged cells reach, or else 0.

        Only merged cells in ignored columns that have a title are considered.
        """
        ends = (
            last
            for columns, last in self._merged.get(row.row, ())
            if last > row.row
            and (at := columns.start) in filled.keys() - self._used
            and any(self._header.titles[at : at + 1])
        )
        return max(ends, default=0)

    def _heading_beside_names(self, row: ProductRow, filled: dict[int, str]) -> str:
        """Return a heading to the left of the name column, or an empty string.

        This is for rows that have several filled cells, but no name and no price.
        """
        if self._is_identified(row) or _has_price(row):
            return ""
        name = self._header.positions.get("name", [0])[0]
        words = [text for at, text in filled.items() if at < name and has_word(text)]
        is_heading = len(words) == 1 and not _POSSIBLE_TOTAL.match(words[0].casefold())
        return words[0] if is_heading else ""

    def _is_header(self, row: ProductRow, cells: Row) -> bool:
        """Return whether a row is a further header row, and if so mark it as skipped.

        Such a row repeats or continues the sheet's header, or starts a new table.
        """
        header, titles = self._header, read_titles(cells)
        if header.subtitles and tuple(cells) == self._subtitles:
            row.skip_reason = "it belongs to the header"
            return True
        known = read_titles(header.cells)
        same = {
            at
            for at, (title, first) in enumerate(zip(titles, known, strict=False))
            if title and title.casefold() == first.casefold() and not is_number(title)
        }
        roles = {
            at: role for at, each in enumerate(titles) if (role := title_role(each))
        }
        prices = header.positions.get("price", ())
        has_price_title = "price" in roles.values() and not any(map(is_number, cells))
        if not (
            same.intersection(prices)
            or same >= self._used
            or (has_price_title and len(roles) > 1)
        ):
            return False
        row.skip_reason = "it repeats the header"
        if any(
            at not in same
            and (at in self._used or role in header.positions)
            and at not in header.positions.get(role, ())
            for at, role in roles.items()
        ):
            row.skip_reason, row.notes = "it is another header", [_OTHER_HEADER]
        elif (name := row.text("name")) and not (
            title_role(name) or same.intersection(header.positions["name"])
        ):
            # The row is both a heading and a header, as in "Plates | Price".
            self._skip_heading(row, name)
        return True

    def _skip_heading(self, row: ProductRow, text: str) -> None:
        row.skip_reason, row.texts["name"] = "it is a heading or a note", text
        # A long text right below a heading explains that heading, and is not a new one.
        is_below_heading = self._has_headings and self._above is None
        if not (is_below_heading and len(text) > _REMARK_CHARACTERS_MAX):
            self._heading = text.rstrip(": ")
        row.notes, self._has_headings, self._above = [self._heading_note], True, None

    def _is_identified(self, row: ProductRow) -> bool:
        return any(map(row.text, (*IDENTIFYING_ROLES, "group")))

    def _continues(self, row: ProductRow) -> bool:
        """Return whether a row is a further size or colour of the product above it."""
        return (
            self._above is not None
            and bool((row.text("option") or row.name_suffix) and _has_price(row))
            and not any(map(row.text, ("name", "handle", "group")))
        )

    def _complete(self, row: ProductRow, cells: Row) -> None:
        """Fill in the values that a product inherits from the rows above it."""
        self._replace_ditto_marks(row)
        if self._header.is_workbook and _INVISIBLE.search(row.text("name")):
            row.texts["name"] = _INVISIBLE.sub(" ", row.text("name"))
            row.note("An invisible character in these names was replaced by a space")
        heading, last = self._heading_before_span
        if row.row <= last:
            # A merged cell that extends into a product's row, such as its supplier, was
            # not a heading after all. Restore the earlier heading.
            self._heading = heading
        if row.text("name"):
            self._above, self._named_cells = row, cells
        elif self._above is not None and self._continues(row):
            if self._above.text("description") and not row.text("description"):
                row.texts["short"] = row.text("short") or self._above.text("short")
            for role, fields in _SHARED_BY_VARIANTS.items():
                if self._above.text(role) and not row.text(role):
                    row.texts[role] = self._above.texts[role]
                    row.inherited_fields += fields if row.own_id else ()
            row.notes.append(_CONTINUED)
        if self._table.options.heading_categories and not row.text("category"):
            row.texts["category"] = self._heading
        name = row.text("name")
        if self._table.options.heading_names and name:
            is_included = f" {self._heading} ".casefold() in f" {name} ".casefold()
            row.texts["name"] = (
                name if is_included else f"{self._heading} {name}".strip()
            )
        if self._has_headings and _ONLY_NUMBERS.fullmatch(row.full_name):
            row.notes.append(_NAME_WITHOUT_LETTERS)
        ignored = tuple(
            cell for at, cell in enumerate(cells) if cell != "" and at not in self._used
        )
        row.ignored_hash = hash(ignored)
        row.notes += self._remark_notes(name, cells)
        if not self._has_ids:
            # Products of one name may differ in their heading, or in an ignored cell.
            row.texts["token"] = f"{self._heading} {row.text('category')}"
            row.ignored_words = " ".join(
                cell
                for cell in ignored
                if isinstance(cell, str) and not is_number(cell)
            )

    def _replace_ditto_marks(self, row: ProductRow) -> None:
        for role in ("name", "description", "category", "brand"):
            if not (text := row.text(role)):
                continue
            if self._above and self._above.text(role) and _DITTO.fullmatch(text):
                row.texts[role] = self._above.texts[role]
                row.notes.append(_REPEATED)
            elif role == "name" and _PARTIAL_DITTO.match(text):
                row.notes.append(_PARTLY_REPEATED)

    def _remark_notes(self, name: str, cells: Row) -> Iterator[Note]:
        """Warn of remarks in a product's name or in its ignored cells."""
        if name.endswith(")") and _UNAVAILABLE.search(name):
            yield _MARKED_UNAVAILABLE
        if "%" in name and _PERCENT_UNIT.search(name):
            yield _PERCENTAGE
        for at, cell in enumerate(cells):
            if not (isinstance(cell, str) and 0 < len(cell) <= _REMARK_CHARACTERS_MAX):
                continue
            if _PERCENT_UNIT.match(cell):
                yield _PERCENTAGE
            if at in self._used:
                continue
            if _UNAVAILABLE.search(cell):
                yield _MARKED_UNAVAILABLE
            elif _BULK_UNIT.fullmatch(cell.strip()):
                title = "".join(self._header.titles[at : at + 1])
                column = column_letters(at) + (title and f" ({quoted(title)})")
                yield Note(
                    f"Column {column} gives a unit such as a kilogram or a metre."
                    " The shop will sell that unit as one item. To show the unit,"
                    " add that column to the name",
                    is_warning=True,
                    option=("columns", "name_suffix=TITLE"),
                )


def _has_price(row: ProductRow) -> bool:
    """Return whether a row's price cell has a digit, or means "on request"."""
    price = row.text("price")
    return any(map(str.isdigit, price)) or is_on_request(price)


def _heading_above_header(table: Table) -> str:
    """Return the heading right above the header row, or an empty string.

    That line could also be the list's title. It counts as a heading only if a later
    line has a lone cell in the same column.
    """
    lines = {
        number: next(iter(filled.items()))
        for number, cells in table.top
        if len(filled := filled_cells(cells)) == 1
    }
    header = table.header.row
    if not table.options.uses_headings or header - 1 not in lines:
        return ""
    at, cell = lines[header - 1]
    text = one_line(str(cell)).rstrip(": ")
    is_heading = (
        _PLAIN_HEADING.fullmatch(text.lower())
        and not MONEY_TITLE.search(text.lower())
        and any(number > header and lines[number][0] == at for number in lines)
    )
    return text if is_heading else ""


def _columns_of_other_tables(header: Header) -> set[int]:
    """Return the columns of any tables beside this one that have the same titles."""
    if header.missing_fields:
        return set()
    titles = [title.casefold() for title in header.titles]
    name, price = header.positions["name"][0], header.positions["price"][0]
    names = [at for at, title in enumerate(titles) if title == titles[name]]
    if len(names) < 2 or titles.count(titles[price]) < 2:
        return set()
    before_name = names[0] - next(at for at, title in enumerate(titles) if title)
    end = next((at - before_name for at in names if at > name), len(titles))
    return set(range(len(titles))).difference(range(name - before_name, end))


def _without(cells: Row, columns: set[int]) -> Row:
    if isinstance(cells, MalformedRow):
        return cells
    return ["" if at in columns else cell for at, cell in enumerate(cells)]


def _leave_out(row: ProductRow, reason: str) -> None:
    """Skip a row and warn about it, because the owner may expect it to be imported."""
    row.skip_reason = reason
    row.note(f"Each of these rows was left out, because {reason}", is_warning=True)
