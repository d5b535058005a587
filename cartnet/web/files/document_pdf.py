"""Sends an invoice or a credit note as a PDF file."""

from collections.abc import Mapping
from typing import Final

import msgspec
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.shop.books.calls import GET_DOCUMENT
from cartnet.shop.documents.pdf.extra import require_pdfs
from cartnet.shop.documents.pdf.renderer import (
    PDF_TYPE,
    PdfFailed,
    PdfRenderer,
    file_stem,
)
from cartnet.shop.documents.results import Document
from cartnet.web.files.download_audit import record_download
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, HttpCaller, read_call
from cartnet.web.http.responses import respond
from cartnet.web.http.routes import PREFIX, ROUTES

JSON_ROUTE: Final = next(each for each in ROUTES if each.call.name == GET_DOCUMENT.name)
"""The route of ``get_document``. PDF downloads share its parameters and permissions."""

DOCUMENT_PDF: Final = f"{PREFIX}{JSON_ROUTE.path}.pdf"

PDFS_WAITING_MAX: Final = 16
"""The most PDF downloads that wait for their turn at one web server. Further ones get
``overloaded``.
"""

NUMBER_WAIT_SECONDS: Final = 5.0
"""A download waits this long for a new document to get its number."""

_NUMBER_POLL_SECONDS: Final = 0.5


class PdfDownload:
    """Serves one document to anyone who may call ``get_document`` for it."""

    def __init__(
        self,
        calls: CallDispatcher,
        renderer: PdfRenderer,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._calls = calls
        self._renderer = renderer
        self._clock = clock
        self._logger = logger

    async def send(self, request: HttpRequest, path_params: Mapping[str, str]) -> bytes:
        require_pdfs()
        call = read_call(JSON_ROUTE, request, path_params)
        document = await self._numbered(call, HttpCaller(request))
        if self._renderer.waiting_count >= PDFS_WAITING_MAX:
            raise ApiError(
                "overloaded", "Too many PDF files are being made. Try again shortly."
            )
        try:
            content = await self._renderer.render(document)
        except PdfFailed:
            # The log has the reason, which may name files on the server.
            raise ApiError(
                "internal",
                "The PDF file cannot be made. Print the document from its page.",
            ) from None
        name = f"{file_stem(document)}.pdf"
        shop = ShopClient(self._calls, self._clock, request)
        record_download(shop, request, name, self._logger, is_staff_only=False)
        headers = {
            "Content-Type": PDF_TYPE,
            "Content-Disposition": f'attachment; filename="{name}"',
        }
        return respond(request, content, headers=headers)

    async def _numbered(self, call: Request, caller: Caller) -> Document:
        """Read a document, and wait for its number if it has only just been written."""
        deadline = self._clock.seconds() + NUMBER_WAIT_SECONDS
        while True:
            response = msgspec.json.encode(await self._calls.call(call, caller))
            document = GET_DOCUMENT.decode_response(response)
            if document.date is not None:
                return document
            if self._clock.seconds() >= deadline:
                raise ApiError(
                    "unavailable", "This document has no number yet. Try again shortly."
                )
            await pause(self._clock, _NUMBER_POLL_SECONDS)
            caller = FollowUpCaller(caller)
