"""Chooses the fonts for a document, and replaces the characters that no font has.

Noto Sans covers Latin, Greek and Cyrillic. The owner's fonts come next, and then
FiraGO, which adds Arabic, Hebrew, Thai, Devanagari and Georgian. Loading a font is
slow, so each is loaded only if a character needs it, and is first reduced to the
document's characters if possible.
"""

import unicodedata
from collections.abc import Iterable, Sequence
from functools import cache
from io import BytesIO
from pathlib import Path
from typing import Final, cast

import uharfbuzz
from fontTools.ttLib import TTFont
from pymupdf_fonts import myfont
lazy from fpdf import FPDF
lazy from fpdf.fonts import TTFFont

from cartnet.shop.documents.pdf.renderer import PdfFailed

FAMILY: Final = "noto"
REPLACEMENT: Final = "\N{REPLACEMENT CHARACTER}"

# The names of fonts in the package pymupdf_fonts.
_REGULAR, _BOLD, _LAST_RESORT = "notos", "notosbo", "figo"

_JOINERS: Final = "\N{ZERO WIDTH NON-JOINER}\N{ZERO WIDTH JOINER}"

_STAND_INS: Final = {"\t": " ", "\N{MINUS SIGN}": "-"}
"""Replacements for common characters that Noto Sans lacks.

Without them, the minus sign of a discount would cause another font to be loaded.
"""

_ADDED_CHARACTERS: Final = f"\0 0123456789/\N{MIDDLE DOT}{REPLACEMENT}"
"""Characters that a document needs even if its texts lack them: the two that fpdf2
always embeds, those of page numbers, and substitutes.
"""

_SHAPING_TABLES: Final = (b"GDEF", b"GPOS", b"GSUB")

_packaged_font = cache(myfont)


def _subset(font: bytes, characters: Iterable[str]) -> bytes:
    """Return a font that has only some characters, and no rules for shaping.

    fpdf2 would otherwise read all glyphs and rules in Python, for each document.
    """
    kept = uharfbuzz.SubsetInput()
    kept.unicode_set.update({ord(each) for each in characters})
    kept.drop_table_tag_set.update({int.from_bytes(tag) for tag in _SHAPING_TABLES})
    kept.flags = uharfbuzz.SubsetFlags.NOTDEF_OUTLINE
    subset: bytes = uharfbuzz.subset(uharfbuzz.Face(font), kept).blob.data
    return subset


@cache
def _characters_of(font: str | Path) -> frozenset[str]:
    try:
        content = font.read_bytes() if isinstance(font, Path) else _packaged_font(font)
        opened = TTFont(BytesIO(content), fontNumber=0, lazy=True)
        return frozenset(map(chr, opened.getBestCmap() or ()))
    except Exception as error:  # A damaged file can cause any exception.
        raise PdfFailed(
            f"the file {font} in [invoices] fonts cannot be read as a font ({error})"
        ) from None


def _normalise(text: str) -> str:
    """Compose accents, and remove what is invisible or could reorder other text."""
    kept = []
    for each in unicodedata.normalize("NFC", "\n".join(text.splitlines())):
        if each in _STAND_INS:
            kept.append(_STAND_INS[each])
        elif each in f"\n{_JOINERS}" or unicodedata.category(each) not in ("Cc", "Cf"):
            kept.append(each)
    return "".join(kept)


def _substitute(character: str) -> str:
    if unicodedata.category(character) == "Zs":
        return " "
    is_selector = unicodedata.name(character, "").startswith("VARIATION SELECTOR")
    return "" if is_selector or character in _JOINERS else REPLACEMENT


class FontSet:
    """The fonts that are needed to print the given texts.

    :param own_fonts: The files in ``[invoices] fonts``.
    :raises PdfFailed: One of those is needed, and cannot be read.
    """

    def __init__(self, texts: Iterable[str], own_fonts: Sequence[Path]) -> None:
        characters = {each for text in texts for each in _normalise(text)} - {"\n"}
        missing = characters - (_characters_of(_REGULAR) & _characters_of(_BOLD))
        self._fallbacks: list[str | Path] = []
        candidates: list[str | Path] = [*own_fonts, _LAST_RESORT]
        for font in candidates:
            if missing and missing & _characters_of(font):
                self._fallbacks.append(font)
                missing -= _characters_of(font)
        self._substitutes = {ord(each): _substitute(each) for each in missing}
        self._characters = characters.union(_ADDED_CHARACTERS)
        has_marks = any(unicodedata.category(each)[0] == "M" for each in characters)
        self._needs_shaping = has_marks or bool(self._fallbacks)

    @property
    def lacks_glyphs(self) -> bool:
        return REPLACEMENT in self._substitutes.values()

    def printable(self, text: str) -> str:
        """Return a text in which the characters that the fonts lack are replaced."""
        return _normalise(text).translate(self._substitutes)

    def add_to(self, pdf: FPDF, folder: Path) -> None:
        """Load the fonts.

        :param folder: The packaged fonts are written to this folder, because fpdf2
            reads fonts only from files. The folder must exist until the PDF is
            complete.
        """

        def add(family: str, style: str, font: str | Path) -> None:
            if isinstance(font, str):
                content, font = _packaged_font(font), folder / f"{font}.ttf"
                # Shaping can ask for other characters, such as the parts of a letter.
                if not self._needs_shaping:
                    content = _subset(content, self._characters)
                font.write_bytes(content)
            pdf.add_font(family, style, font)

        add(FAMILY, "", _REGULAR)
        add(FAMILY, "B", _BOLD)
        families = [f"fallback{at}" for at in range(len(self._fallbacks))]
        for family, font in zip(families, self._fallbacks, strict=True):
            add(family, "", font)
        for loaded in pdf.fonts.values():
            # Otherwise, fontTools decodes each glyph to measure it again.
            cast("TTFFont", loaded).ttfont.recalcBBoxes = False
        pdf.set_fallback_fonts(families, exact_match=False)
        pdf.set_text_shaping(self._needs_shaping)
