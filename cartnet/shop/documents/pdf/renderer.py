"""Makes PDF files in a child process with limits on memory and time.

Rendering runs pure Python code for a tenth of a second, or for seconds if the document
is long. In a thread, that would delay the replicas that share the process.
"""

import re
from collections.abc import Awaitable, Callable, Sequence
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

from twisted.logger import Logger

from cartnet.base.child_process import TookTooLong, limit_memory, serve_calls
from cartnet.base.environment import Environment
from cartnet.base.translations import install_translations
from cartnet.base.worker_process import WorkerProcess
from cartnet.shop.documents.results import Document
lazy from cartnet.shop.documents.pdf.archive import make_pdf

PDF_SECONDS_MAX: Final = 30
"""The longest that making one PDF file may take."""

PDF_MEMORY_BYTES_MAX: Final = 1024**3
"""The address space limit of the process that makes PDF files, including Python."""

PDF_TYPE: Final = "application/pdf"


class PdfFailed(Exception):
    """A document cannot be made into a PDF file. The message is for the owner."""


class Rendered(NamedTuple):
    """A PDF file, and whether any character was replaced because no font has it."""

    content: bytes
    lacks_glyphs: bool


def file_stem(document: Document) -> str:
    """Return a document's number in characters that are safe in file names."""
    return re.sub(r"[^A-Za-z0-9._-]", "_", document.number or document.id)


class PdfRenderer(WorkerProcess):
    """Makes one PDF file at a time. ``cartnet[invoices]`` must be installed.

    :param fonts: Further font files, for characters that Noto Sans lacks.
    :param translations: The folder of the owner's ``.po`` files.
    :param find_logo: Returns the PNG to print on a document, if there is one.
    """

    def __init__(
        self,
        environment: Environment,
        logger: Logger,
        fonts: Sequence[Path] = (),
        translations: Path | None = None,
        find_logo: Callable[[Document], Awaitable[bytes | None]] | None = None,
    ) -> None:
        super().__init__(__name__, "makes PDF files", environment)
        self._logger = logger
        self._files = tuple(fonts), translations
        self._find_logo = find_logo
        self._has_warned = False

    async def render(self, document: Document) -> bytes:
        """Return the PDF file of a numbered document.

        :raises PdfFailed: This document cannot be rendered. The reason is logged.
        :raises ApiError: ``unavailable`` if the child process cannot run.
        """
        logo = await self._find_logo(document) if self._find_logo else None
        try:
            result: Rendered | PdfFailed = await self.call(document, logo, *self._files)
        except TookTooLong:
            result = PdfFailed(f"it takes more than {PDF_SECONDS_MAX} seconds")
        if isinstance(result, PdfFailed):
            self._logger.error(
                "cannot make the PDF file of document {number}: {why}",
                number=document.number,
                why=str(result),
            )
            raise result
        if result.lacks_glyphs and not self._has_warned:
            self._has_warned = True
            self._logger.warn(
                "no font has some of the characters in document {number}, so its PDF"
                " file shows question marks. Add a font to [invoices] fonts",
                number=document.number,
            )
        return result.content


def serve() -> None:
    """Make files until the parent closes standard input. The child runs this."""
    install_once = cache(install_translations)

    def render(
        document: Document,
        logo: bytes | None,
        fonts: Sequence[Path],
        translations: Path | None,
    ) -> Rendered | PdfFailed:
        try:
            install_once(translations)
            return make_pdf(document, fonts, logo)
        except PdfFailed as error:
            return error
        except Exception as error:
            # The error's text might quote a customer's address, and this is logged.
            return PdfFailed(f"the library failed with {type(error).__name__}")

    limit_memory(PDF_MEMORY_BYTES_MAX)
    serve_calls(render, PDF_SECONDS_MAX)
