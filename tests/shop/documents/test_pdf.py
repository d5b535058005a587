"""The PDF files, as pypdf and veraPDF read them."""

import io
import re
import struct
from functools import cache

import pytest
from fontTools.pens.recordingPen import DecomposingRecordingPen
from fontTools.ttLib import TTFont
from msgspec.structs import replace
from pymupdf_fonts import myfont
from pypdf import PdfReader

from cartnet.base.translations import install_translations
from cartnet.shop.documents.pdf import fonts
from cartnet.shop.documents.pdf.archive import make_pdf
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.pdf.fonts import REPLACEMENT
from cartnet.shop.documents.pdf.renderer import PdfFailed
from tests.shop.documents.samples import INVOICE, SAMPLES, buyer, logo_of, selling
from tests.shop.documents.validators import needs_verapdf, pdfa_problems
from tests.web.files.pdf_site import text_of

pytestmark = pytest.mark.full

MARGIN_POINTS = 56

# Noto Sans and FiraGO lack this character, and Noto Sans Symbols 2 has it.
KNIGHT = "\N{BLACK CHESS KNIGHT}"

# Noto Sans has these letters, and builds some of them from other glyphs.
GREEK_AND_CYRILLIC = selling("Καφές ΐ", "Чайник Ёж", "Łódź Việt ½ \N{MINUS SIGN}1")


@cache
def pdf_of(sample):
    install_translations(None)
    return make_pdf(SAMPLES[sample]).content


def read(content):
    return PdfReader(io.BytesIO(content), strict=True)


def runs_of(page):
    """Return a page's pieces of text, each with its font and its position."""
    runs = []

    def visit(text, _, matrix, font, size):
        # pypdf separates runs with a null character if their font has no space.
        if text := text.removeprefix("\0").strip():
            runs.append((text, f"{font['/BaseFont']} {size}", *matrix[4:]))

    page.extract_text(visitor_text=visit)
    return runs


def drawing_of(content):
    """Return each page's instructions, and the outlines that its fonts' codes mean."""
    pages, outlines = read(content).pages, {}
    for page in pages:
        for name, font in page["/Resources"]["/Font"].items():
            (font,) = font["/DescendantFonts"]
            file = TTFont(io.BytesIO(font["/FontDescriptor"]["/FontFile2"].get_data()))
            glyphs, ids = file.getGlyphSet(), font["/CIDToGIDMap"].get_data()
            for code, (glyph,) in enumerate(struct.iter_unpack(">H", ids[:1024])):
                pen = DecomposingRecordingPen(glyphs)
                glyphs[file.getGlyphName(glyph)].draw(pen)
                outlines[name, code] = pen.value
            outlines[name] = font["/W"]
    return [page.get_contents().get_data() for page in pages], outlines


@pytest.fixture
def symbols(tmp_path):
    (tmp_path / "symbols.ttf").write_bytes(myfont("symbol2"))
    return tmp_path / "symbols.ttf"


@needs_verapdf
def test_verapdf_accepts_every_sample(tmp_path, symbols):
    files = {name: pdf_of(name) for name in SAMPLES}
    files["own_font"] = make_pdf(selling(KNIGHT), [symbols]).content
    files["greek"] = make_pdf(GREEK_AND_CYRILLIC).content
    files["logo"] = make_pdf(SAMPLES["invoice"], logo=logo_of(300, 100)).content
    files["damaged"] = pdf_of("invoice").replace(b"/AFRelationship", b"/XFRelationship")
    for name, content in files.items():
        (tmp_path / f"{name}.pdf").write_bytes(content)

    problems = pdfa_problems(sorted(tmp_path.glob("*.pdf")))

    assert problems.pop("damaged")
    assert problems == {name: [] for name in (*SAMPLES, "own_font", "greek", "logo")}


@pytest.mark.parametrize("size", [(64, 64), (2000, 20), (20, 2000)])
def test_a_logo_of_any_shape_changes_no_text(size):
    pdf = make_pdf(SAMPLES["invoice"], logo=logo_of(*size)).content
    assert len(PdfReader(io.BytesIO(pdf)).pages[0].images) == 1
    assert text_of(pdf) == text_of(pdf_of("invoice"))


def test_an_invoice_shows_its_stored_amounts():
    text = text_of(pdf_of("invoice"))
    for expected in (
        *("Invoice R-100", "December 23, 2026", "DE123456789", "10115 Berlin"),
        *("3 €19.90 19", "€59.70", "Discount (TEN) -€7.67", "Total €73.91"),
        *("€48.35 €9.19 €57.54", "€15.30 €1.07 €16.37", "due by January 6, 2027"),
    ):
        assert expected in text


def test_a_cancelled_invoice_is_named_and_not_called_refunded():
    note, invoice = [
        text_of(make_pdf(replace(SAMPLES[sample], language="en")).content)
        for sample in ("cancellation", "replacement")
    ]
    assert f"cancels invoice {INVOICE.number} of" in note
    assert "Refunded" not in note
    assert f"replaces invoice {INVOICE.number} of" in invoice


def test_only_one_number_is_labelled_as_the_vat_id():
    install_translations(None)
    seller = replace(INVOICE.seller, tax_number="27/123/45678")
    text = text_of(make_pdf(replace(INVOICE, seller=seller, language="de")).content)
    assert (text.count("Steuernummer"), text.count("USt-IdNr.")) == (1, 1)


def test_the_xml_is_attached_and_declared_only_if_there_is_one():
    hybrid, plain = read(pdf_of("invoice")), read(pdf_of("plain"))
    assert dict(hybrid.attachments) == {"factur-x.xml": [e_invoice(INVOICE)]}
    assert b"<fx:ConformanceLevel>EN 16931<" in hybrid.xmp_metadata.stream.get_data()
    assert dict(plain.attachments) == {}
    assert b"factur-x" not in plain.xmp_metadata.stream.get_data()
    assert "This is a test order." in text_of(pdf_of("plain"))


def test_a_hundred_lines_repeat_the_head_and_count_the_pages():
    pages = [page.extract_text() for page in read(pdf_of("hundred_lines")).pages]
    assert re.findall(r"sku-(\d+)", "".join(pages)) == [str(n) for n in range(1, 101)]
    for number, page in enumerate(pages, 1):
        assert "Produkt Menge" in page
        assert page.endswith(f"{number}/{len(pages)}")


@pytest.mark.parametrize("sample", ["long_texts", "hundred_lines"])
def test_no_text_is_outside_the_margins(sample):
    for page in read(pdf_of(sample)).pages:
        *body, _footer = runs_of(page)
        for text, _, x, y in body:
            assert MARGIN_POINTS <= x < page.mediabox.width - MARGIN_POINTS, text
            assert MARGIN_POINTS <= y < page.mediabox.height - MARGIN_POINTS, text


def test_large_amounts_are_not_wrapped():
    rupiah = selling("Sofa", price=119 * 10**9, currency="IDR")
    assert "1,000,000,000.00 IDR" in text_of(make_pdf(rupiah).content).replace(
        "\xa0", " "
    )


def test_users_text_stays_text():
    assert "<b>**bold**</b> & {nb} ) Tj \\" in text_of(pdf_of("markup"))
    assert read(pdf_of("markup")).xmp_metadata.dc_creator == ["</rdf:li> & ]]> Söhne"]


def test_the_packaged_fonts_cover_many_scripts():
    rendered = make_pdf(SAMPLES["non_latin"])
    assert not rendered.lacks_glyphs
    assert rendered.content == pdf_of("non_latin")
    assert "Ольга Петренко" in text_of(rendered.content)


@pytest.mark.parametrize(
    "document",
    [
        INVOICE,
        GREEK_AND_CYRILLIC,
        SAMPLES["non_latin"],
        SAMPLES["japanese"],
        # The footer has characters that the document's texts lack.
        selling(*["A\n" * 30] * 9),
    ],
    ids=["latin", "greek_and_cyrillic", "shaped", "replaced", "page_numbers"],
)
def test_reduced_fonts_draw_the_same_as_whole_ones(document, monkeypatch):
    reduced = make_pdf(document).content
    monkeypatch.setattr(fonts, "_subset", lambda font, _: font)
    assert drawing_of(reduced) == drawing_of(make_pdf(document).content)


def test_a_missing_character_is_visible_until_a_font_has_it(symbols):
    address = buyer(name=KNIGHT, line1="Hauptstr. 1", country="DE")
    document = replace(INVOICE, buyer=address)
    without, with_font = make_pdf(document), make_pdf(document, [symbols])

    assert without.lacks_glyphs
    assert REPLACEMENT in text_of(without.content)
    assert KNIGHT.encode() in read(without.content).attachments["factur-x.xml"][0]
    assert not with_font.lacks_glyphs
    runs = runs_of(read(with_font.content).pages[0])
    assert [text for text, font, *_ in runs if "Symbols" in font] == [KNIGHT]
    street = runs[[text for text, *_ in runs].index(KNIGHT) + 1]
    assert street[1].endswith("NotoSans 9.5")


def test_a_damaged_font_fails_only_the_documents_that_need_it(symbols):
    symbols.write_bytes(b"not a font")
    assert make_pdf(INVOICE, [symbols]).content == pdf_of("invoice")
    with pytest.raises(PdfFailed, match=r"symbols\.ttf in \[invoices\] fonts"):
        make_pdf(selling(KNIGHT), [symbols])
