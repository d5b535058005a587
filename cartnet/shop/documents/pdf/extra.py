"""Checks that the optional PDF libraries are installed, without importing them."""

from functools import cache
from importlib.util import find_spec

from cartnet.base.errors import ApiError


@cache
def can_make_pdfs() -> bool:
    return all(map(find_spec, ("fpdf", "fontTools", "pymupdf_fonts", "uharfbuzz")))


def require_pdfs() -> None:
    """Raise ``not_found`` unless cartnet was installed with the extra ``invoices``."""
    if not can_make_pdfs():
        raise ApiError(
            "not_found",
            "This server makes no PDF files. Install cartnet with the extra"
            " 'invoices', and restart it.",
        )
