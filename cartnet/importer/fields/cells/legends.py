"""Recognises a colour legend in a sheet, such as "Grey rows: sold out"."""

import re
from collections.abc import Iterable
from typing import Final

from cartnet.importer.fields.notices import Notice
from cartnet.importer.rows.sheets import Cell
from cartnet.importer.rows.text import one_line, printable, shorten

_CELL_CHARACTERS_MAX: Final = 500
_CHARACTERS_QUOTED: Final = 120

_COLOUR: Final = (
    r"(red|yellow|green|gr[ae]y|blue|orange|pink|bold|colou?r(ed)?"
    r"|(rot|gelb|grün|grau|blau)(e[nmrs]?)?|(rouge|jaune|verte?|grise?|bleue?)s?"
    r"|couleur|roj[oa]s?|amarill[oa]s?|verdes?|azul|vermelh[oa]s?|amarel[oa]s?|cinza"
    r"|ross[oaei]|giall[oaei]|grigi[oae]?|blu|rood|geel|groen|grijs"
    r"|(czerwon|żółt|zielon|szar|červen|žlut|zelen|šed)\w{1,2}"
    r"|(красн|ж[её]лт|зел[её]н|сер|син|червон|жовт|сір)(ы[йем]|и[йем]|і))"
)
_PART: Final = (
    r"(cells?|rows?|lines|items|prices|text|background|zellen|zeilen|felder|preise"
    r"|artikel|schrift|cellules?|cases|lignes|prix|articles|celdas|filas|precios|celle"
    r"|righe|prezzi|linhas|preços|regels|prijzen|pola|pozycje|ceny|položky|ячейки"
    r"|строки|позиции|цены|шрифт\w*|фон\w*|цвет|рядки|позиції|колір)"
)
_LEGEND: Final = re.compile(
    r"\b(highlighted|shaded|gr[ae]yed|(struck|crossed)[ -](out|through)|strikethrough"
    r"|markiert|hinterlegt|unterlegt|durchgestrichen|grisée?s?\b|surligné|barrée?s\b"
    r"|resaltad|sombread|tachad|evidenziat|riscad|gemarkeerd|doorgestreept|zaznaczon"
    r"|kolorem|zvýrazněn|červeně|выделен|цветом|зач[её]ркнут|виділен|кольором)"
    rf"|\b(in|en|em|na) {_COLOUR}\b|\b{_COLOUR}( {_PART}\b| ?=| ?[:–-] \w)"
    rf"|\b{_PART} {_COLOUR}\b"
)
"""Matches a colour legend, such as "Grey rows: sold out".

A colour alone does not match, since "Red wines" is an ordinary heading.
"""


def legend_warning(number: int, cells: Iterable[Cell]) -> Notice | None:
    """Return a warning if a row refers to the colour or the style of other cells."""
    for cell in cells:
        text = one_line(str(cell)[:_CELL_CHARACTERS_MAX])
        if text and _LEGEND.search(text.lower()):
            shown = printable(shorten(text, _CHARACTERS_QUOTED))
            return Notice(
                f'Row {number} says "{shown}", but the import cannot see colours or'
                " highlighting, and read all rows alike. If colours or highlighting"
                " mark products that you do not sell, leave out those rows.",
                warning=True,
            )
    return None
