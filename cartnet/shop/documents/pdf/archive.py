"""Combines pages, XML and metadata into a PDF/A-3b file, as Factur-X specifies."""

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final
from xml.sax.saxutils import escape

from fpdf import FPDF

from cartnet.base.i18n import use_language
from cartnet.shop.documents.pdf.content import content_of
from cartnet.shop.documents.pdf.e_invoice import e_invoice
from cartnet.shop.documents.pdf.fonts import FontSet
from cartnet.shop.documents.pdf.layout import Layout
from cartnet.shop.documents.pdf.renderer import Rendered
from cartnet.shop.documents.pdf.xml_nodes import xml_text
from cartnet.shop.documents.results import Document

XML_NAME: Final = "factur-x.xml"

_LETTER_COUNTRIES: Final = ("CA", "MX", "US")
"""Sellers in these countries get the paper size Letter, and all others get A4."""

_FACTUR_X: Final = "urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#"
_PROPERTIES: Final = (
    ("DocumentFileName", XML_NAME, "The name of the embedded XML file"),
    ("DocumentType", "INVOICE", "The type of the hybrid document"),
    ("Version", "1.0", "The version of the XML schema"),
    ("ConformanceLevel", "EN 16931", "The profile of the embedded XML file"),
)


def make_pdf(
    document: Document, own_fonts: Sequence[Path] = (), logo: bytes | None = None
) -> Rendered:
    """Make the file of a numbered document. The same input gives the same bytes.

    :param logo: An opaque PNG.
    :raises PdfFailed: One of ``own_fonts`` is needed, and cannot be read.
    """
    assert document.seller is not None, "the document is numbered"
    language = document.language or "en"
    with use_language(language):
        content, xml = content_of(document), e_invoice(document)
    fonts = FontSet(content.texts(), own_fonts)
    written_at = datetime.fromtimestamp(document.written_at, UTC)
    paper = "Letter" if document.seller.country in _LETTER_COUNTRIES else "A4"
    pdf = FPDF("portrait", unit="mm", format=paper, enforce_compliance="PDF/A-3B")
    pdf.set_lang(language)
    pdf.set_creation_date(written_at)
    # fpdf2's own metadata would have the current time, and cannot declare Factur-X.
    pdf.set_xmp_metadata(
        _metadata(content.title, document.seller.name, written_at, xml is not None)
    )
    if xml is not None:
        pdf.embed_file(
            bytes=xml,
            basename=XML_NAME,
            modification_date=written_at,
            mime_type="text/xml",
            associated_file_relationship="Alternative",
            desc="Factur-X",
            compress=True,
        )
    with TemporaryDirectory(prefix="cartnet-fonts-") as folder:
        fonts.add_to(pdf, Path(folder))
        Layout(pdf, fonts).draw(content, logo)
        return Rendered(bytes(pdf.output()), fonts.lacks_glyphs)


def _metadata(title: str, author: str, at: datetime, has_xml: bool) -> str:
    return f"""\
<x:xmpmeta xmlns:x="adobe:ns:meta/">
<rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">
<rdf:Description rdf:about=""
 xmlns:pdfaid="http://www.aiim.org/pdfa/ns/id/"
 xmlns:dc="http://purl.org/dc/elements/1.1/"
 xmlns:xmp="http://ns.adobe.com/xap/1.0/">
<pdfaid:part>3</pdfaid:part>
<pdfaid:conformance>B</pdfaid:conformance>
<dc:title><rdf:Alt>
<rdf:li xml:lang="x-default">{escape(xml_text(title))}</rdf:li>
</rdf:Alt></dc:title>
<dc:creator><rdf:Seq><rdf:li>{escape(xml_text(author))}</rdf:li></rdf:Seq></dc:creator>
<xmp:CreatorTool>cartnet</xmp:CreatorTool>
<xmp:CreateDate>{at.isoformat()}</xmp:CreateDate>
</rdf:Description>
{_factur_x_metadata() if has_xml else ""}
</rdf:RDF>
</x:xmpmeta>"""


def _factur_x_metadata() -> str:
    """Return the properties of Factur-X, and their schema, which PDF/A requires."""
    values = "".join(f"<fx:{name}>{text}</fx:{name}>" for name, text, _ in _PROPERTIES)
    definitions = "".join(
        '<rdf:li rdf:parseType="Resource">'
        f"<pdfaProperty:name>{name}</pdfaProperty:name>"
        "<pdfaProperty:valueType>Text</pdfaProperty:valueType>"
        "<pdfaProperty:category>external</pdfaProperty:category>"
        f"<pdfaProperty:description>{description}</pdfaProperty:description>"
        "</rdf:li>"
        for name, _, description in _PROPERTIES
    )
    return f"""\
<rdf:Description rdf:about="" xmlns:fx="{_FACTUR_X}">{values}</rdf:Description>
<rdf:Description rdf:about=""
 xmlns:pdfaExtension="http://www.aiim.org/pdfa/ns/extension/"
 xmlns:pdfaSchema="http://www.aiim.org/pdfa/ns/schema#"
 xmlns:pdfaProperty="http://www.aiim.org/pdfa/ns/property#">
<pdfaExtension:schemas><rdf:Bag><rdf:li rdf:parseType="Resource">
<pdfaSchema:schema>Factur-X PDFA Extension Schema</pdfaSchema:schema>
<pdfaSchema:namespaceURI>{_FACTUR_X}</pdfaSchema:namespaceURI>
<pdfaSchema:prefix>fx</pdfaSchema:prefix>
<pdfaSchema:property><rdf:Seq>{definitions}</rdf:Seq></pdfaSchema:property>
</rdf:li></rdf:Bag></pdfaExtension:schemas>
</rdf:Description>"""
