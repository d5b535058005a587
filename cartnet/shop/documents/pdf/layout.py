"""Arranges a document's texts on pages. Lengths are in millimetres."""

from collections.abc import Sequence
from io import BytesIO
from typing import Final, Literal, NamedTuple, cast

from PIL import Image
lazy from fpdf import FPDF

from cartnet.shop.documents.pdf.content import Content, Row, Table
from cartnet.shop.documents.pdf.fonts import FAMILY, FontSet

_MARGIN: Final = 20.0
_GAP: Final = 7.0
"""The space between two parts of a document."""

_LOGO_WIDTH_MAX: Final = 50.0
_LOGO_HEIGHT_MAX: Final = 14.0

_COLUMN_GAP: Final = 6.0
_ROW_PADDING: Final = 1.4

_FIGURES_SHARE_MAX: Final = 0.75
"""The largest share of a table's width for its figures. The labels get the rest."""


class _Style(NamedTuple):
    points: float
    emphasis: Literal["", "B"] = ""
    grey: int = 0

    @property
    def line_height(self) -> float:
        return self.points * 0.49


_TITLE: Final = _Style(18, "B")
_STRONG: Final = _Style(11, "B")
_PLAIN: Final = _Style(9.5)
_LABEL: Final = _Style(9.5, grey=90)
_MUTED: Final = _Style(8.5, grey=90)
_FOOTER: Final = _Style(8, grey=90)


class _Text(NamedTuple):
    """A text that is wrapped to a column."""

    text: str
    style: _Style
    left: float
    width: float
    align: Literal["L", "R"] = "L"


class Layout:
    """Draws one document. Every method starts at, and advances, the PDF's ``y``."""

    def __init__(self, pdf: FPDF, fonts: FontSet) -> None:
        self._pdf = pdf
        self._fonts = fonts
        pdf.set_margin(_MARGIN)
        pdf.set_auto_page_break(True, _MARGIN)
        pdf.c_margin = 0
        # Otherwise, fpdf2 would replace "{nb}" in a product's name with the page count.
        pdf.alias_nb_pages("")
        self._width = pdf.epw
        self._right = _MARGIN + pdf.epw

    def draw(self, content: Content, logo: bytes | None) -> None:
        pdf = self._pdf
        pdf.add_page()
        taken = 0 if logo is None else self._draw_logo(logo) + _GAP
        self._write(_Text(content.title, _TITLE, _MARGIN, self._width - taken))
        pdf.y += 2
        self._rule(_MARGIN, is_strong=True)
        if content.stamp:
            pdf.y += _GAP
            self._write(_Text(content.stamp, _STRONG, _MARGIN, self._width))
        pdf.y += _GAP
        self._draw_parties(content)
        pdf.y += _GAP
        self._draw_table(content.lines, _MARGIN)
        if content.taxes is not None:
            pdf.y += _GAP
            self._keep_together((len(content.taxes.rows) + 1) * 8)
            figures = sum(self._natural_widths(content.taxes)) + 3 * _COLUMN_GAP
            width = max(self._width * 0.6, figures / _FIGURES_SHARE_MAX + 1)
            self._draw_table(content.taxes, max(_MARGIN, self._right - width))
        pdf.y += _GAP
        for paragraph in content.paragraphs:
            self._write(_Text(paragraph, _PLAIN, _MARGIN, self._width))
            pdf.y += 2
        self._number_pages(content.title)

    def _draw_logo(self, png: bytes) -> float:
        """Draw the logo at the right of the title's first line. Return its width."""
        image = Image.open(BytesIO(png))
        scale = min(_LOGO_WIDTH_MAX / image.width, _LOGO_HEIGHT_MAX / image.height)
        width, height = image.width * scale, image.height * scale
        top = self._pdf.y + _TITLE.line_height - height
        self._pdf.image(image, self._right - width, top, width, height)
        return width

    def _draw_parties(self, content: Content) -> None:
        """Draw the addresses, with facts such as the invoice's date to their right.

        The facts are drawn first, because the addresses may be longer.
        """
        pdf, top, half = self._pdf, self._pdf.y, self._width / 2
        labels = max(self._measure(label, _LABEL) for label, _ in content.facts)
        labels, left = min(labels, half * 0.55), _MARGIN + half
        values = left + labels + _COLUMN_GAP / 2
        for label, value in content.facts:
            self._write_beside(
                [_Text(label, _LABEL, left, labels)],
                [_Text(value, _PLAIN, values, self._right - values, "R")],
            )
            pdf.y += 0.8
        facts_end, pdf.y = (pdf.page, pdf.y), top
        name, _, address = content.seller.partition("\n")
        self._write(_Text(name, _STRONG, _MARGIN, half - _GAP))
        self._write(_Text(address, _PLAIN, _MARGIN, half - _GAP))
        for heading, lines in content.recipients:
            pdf.y += _GAP
            self._write(_Text(heading, _MUTED, _MARGIN, half - _GAP))
            self._write(_Text(lines, _PLAIN, _MARGIN, half - _GAP))
        _, pdf.y = max(facts_end, (pdf.page, pdf.y))

    # --- Tables ----------------------------------------------------------------------

    def _draw_table(self, table: Table, left: float) -> None:
        """Draw a table up to the right margin, with its head on each page."""
        widths = self._figure_widths(table, (self._right - left) * _FIGURES_SHARE_MAX)
        head = self._cells(table.head, _MUTED, left, widths)
        for at, row in enumerate(table.rows):
            cells = self._cells(row, _PLAIN, left, widths)
            height = self._height_of(cells) + 2 * _ROW_PADDING
            if at == 0:
                height += self._height_of(head) + 2 * _ROW_PADDING
            if self._keep_together(height) or at == 0:
                self._draw_row(head, left)
            self._draw_row(cells, left)
        self._draw_totals(table.totals)

    def _natural_widths(self, table: Table) -> list[float]:
        widths = [self._measure(heading, _MUTED) for heading in table.head.figures]
        for row in table.rows:
            needed = [self._measure(figure, _PLAIN) for figure in row.figures]
            widths = list(map(max, widths, needed, strict=False))
        return widths

    def _figure_widths(self, table: Table, room: float) -> list[float]:
        """Give each column of figures its natural width, or less if they do not fit."""
        widths = self._natural_widths(table)
        scale = min(1.0, (room - _COLUMN_GAP * len(widths)) / sum(widths))
        return [width * scale for width in widths]

    def _cells(
        self, row: Row, style: _Style, left: float, widths: Sequence[float]
    ) -> list[list[_Text]]:
        width = self._right - left - sum(widths) - _COLUMN_GAP * len(widths)
        label = _Text(row.label, style, left, width)
        cells = [[label, _Text(row.detail, _MUTED, left, width)]]
        for figure, next_width in zip(row.figures, widths, strict=True):
            left, width = left + width + _COLUMN_GAP, next_width
            cells.append([_Text(figure, style, left, width, "R")])
        return cells

    def _draw_row(self, cells: Sequence[Sequence[_Text]], left: float) -> None:
        self._pdf.y += _ROW_PADDING
        self._write_beside(*cells)
        self._pdf.y += _ROW_PADDING
        self._rule(left)

    def _draw_totals(self, totals: Sequence[tuple[str, str]]) -> None:
        if not totals:
            return
        self._keep_together(len(totals) * (_STRONG.line_height + _ROW_PADDING))
        width = max(self._measure(amount, _STRONG) for _, amount in totals)
        for at, (label, amount) in enumerate(totals, 1):
            style = _STRONG if at == len(totals) else _PLAIN
            self._pdf.y += _ROW_PADDING
            self._write_beside(
                [_Text(label, style, _MARGIN, self._width - width - _COLUMN_GAP, "R")],
                [_Text(amount, style, self._right - width, width, "R")],
            )

    # --- Pages, text and lines -------------------------------------------------------

    def _keep_together(self, height: float) -> bool:
        """Start a new page if ``height`` does not fit on the current one.

        Return whether a page was started.
        """
        if not self._pdf.will_page_break(height):
            return False
        self._pdf.add_page()
        return True

    def _number_pages(self, title: str) -> None:
        pdf, count = self._pdf, self._pdf.page
        pdf.set_auto_page_break(False)
        for page in range(1, count + 1) if count > 1 else ():
            pdf.page, pdf.y = page, pdf.h - _MARGIN * 0.7
            footer = f"{title} \N{MIDDLE DOT} {page}/{count}"
            self._write(_Text(footer, _FOOTER, _MARGIN, self._width, "R"))

    def _use(self, style: _Style) -> None:
        self._pdf.set_font(FAMILY, style.emphasis, style.points)
        self._pdf.set_text_color(style.grey)

    def _measure(self, text: str, style: _Style) -> float:
        """Return the width that a text needs to stay on one line."""
        self._use(style)
        return self._pdf.get_string_width(self._fonts.printable(text)) + 0.2

    def _lines_of(self, text: _Text) -> list[str]:
        """Wrap a text into lines that fit its column.

        Each line of the original is wrapped separately, so it keeps its writing
        direction.
        """
        pdf, lines = self._pdf, []
        self._use(text.style)
        for line in self._fonts.printable(text.text).splitlines():
            if pdf.get_string_width(line) <= text.width:
                lines.append(line)
            else:
                wrapped = pdf.multi_cell(
                    text.width, text=line, align="L", dry_run=True, output="LINES"
                )
                lines += cast("list[str]", wrapped)
        return lines

    def _height_of(self, columns: Sequence[Sequence[_Text]]) -> float:
        return max(
            sum(len(self._lines_of(each)) * each.style.line_height for each in column)
            for column in columns
        )

    def _write(self, text: _Text) -> None:
        for line in self._lines_of(text):
            self._use(text.style)
            # Make fpdf2 select the font again for every line. It loses track of the
            # page's current font after a line in a fallback font, or on an earlier
            # page.
            self._pdf.current_font_is_set_on_page = False
            self._pdf.x = text.left
            height = text.style.line_height
            self._pdf.cell(text.width, height, line, align=text.align, new_y="NEXT")

    def _write_beside(self, *columns: Sequence[_Text]) -> None:
        """Write columns of texts side by side. They must fit on the page."""
        pdf = self._pdf
        top = bottom = pdf.y
        for column in columns:
            pdf.y = top
            for text in column:
                self._write(text)
            bottom = max(bottom, pdf.y)
        pdf.y = bottom

    def _rule(self, left: float, *, is_strong: bool = False) -> None:
        pdf = self._pdf
        pdf.set_draw_color(0 if is_strong else 190)
        pdf.set_line_width(0.5 if is_strong else 0.2)
        pdf.line(left, pdf.y, self._right, pdf.y)
