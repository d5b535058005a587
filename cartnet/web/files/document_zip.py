"""Sends the PDF files of a period's invoices and credit notes as one ZIP file."""

from collections.abc import AsyncGenerator, Mapping
from datetime import date
from functools import partial
from itertools import count
from typing import Final
from zipfile import ZipFile, ZipInfo

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.calls import GET_RIGHTS
from cartnet.shop.api.field_types import ORDERS_PER_PAGE_MAX
from cartnet.shop.books.calls import GET_DOCUMENT
from cartnet.shop.books.results import LedgerEntry
from cartnet.shop.documents.pdf.extra import require_pdfs
from cartnet.shop.documents.pdf.renderer import PdfFailed, PdfRenderer, file_stem
from cartnet.shop.documents.results import Document
from cartnet.web.files.books_export import read_ledger
from cartnet.web.files.download_audit import record_download
from cartnet.web.files.downloads import name_with_period
from cartnet.web.files.file_response import send_file
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin

DOCUMENTS_ZIP: Final = "/api/v1/documents.zip"
ZIP_TYPE: Final = "application/zip"

ZIP_DOCUMENTS_MAX: Final = 10_000
"""The most invoices and credit notes in one ZIP file."""

_EARLIEST_DAY: Final = date(1980, 1, 1)
"""The earliest date that the ZIP format can store."""


class ZipDownload:
    """Streams the ZIP file, and holds one PDF file in memory at a time.

    Like the accounting journal, it leaves out the documents of test orders. Any other
    document that has no PDF file is listed in ``MISSING.txt``, so that a single such
    document cannot make the whole download fail.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        renderer: PdfRenderer,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        """:param logger: receives the reason when a download is aborted."""
        self._calls = calls
        self._renderer = renderer
        self._clock = clock
        self._logger = logger

    async def send(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        reject_cross_origin(request)
        period = read_query(request, ("since", "until"))
        shop = ShopClient(self._calls, self._clock, request)
        entries = await self._list(shop, period)
        await self._require_orders_right(shop)
        require_pdfs()
        name = f"{name_with_period('documents', period)}.zip"
        chunks = self._chunks(shop, entries)
        audit = partial(record_download, shop, request, name, self._logger)
        return await send_file(
            request, self._clock, name, ZIP_TYPE, chunks, on_start=audit
        )

    async def _require_orders_right(self, shop: ShopClient) -> None:
        caller = await shop.send(GET_RIGHTS())
        if "orders" not in caller.rights:
            raise ApiError(
                "forbidden",
                "Invoices name the customers, so this download also needs the"
                " permission Orders. Ask the operator for it.",
            )

    async def _list(
        self, shop: ShopClient, period: Mapping[str, str]
    ) -> list[LedgerEntry]:
        cursor = None
        entries: list[LedgerEntry] = []
        while True:
            page = await read_ledger(shop, period, ORDERS_PER_PAGE_MAX, cursor)
            entries += [each for each in page.documents if not each.test]
            if len(entries) > ZIP_DOCUMENTS_MAX:
                raise ApiError(
                    "too_large",
                    f"This period has more than {ZIP_DOCUMENTS_MAX:,} documents. Choose"
                    " a shorter one.",
                )
            if page.next is None:
                return entries
            cursor = page.next

    async def _chunks(
        self, shop: ShopClient, entries: list[LedgerEntry]
    ) -> AsyncGenerator[bytes]:
        missing: list[str] = []
        archive = _ZipStream()
        for entry in entries:
            try:
                document = await self._read(shop, entry)
                content = await self._renderer.render(document)
            except PdfFailed as error:
                missing.append(f"{entry.number} of {entry.date}: {error}\r\n")
            else:
                yield archive.add(file_stem(document), ".pdf", entry.date, content)
        if missing:
            text = "".join(missing).encode()
            yield archive.add("MISSING", ".txt", entries[-1].date, text)
        yield archive.finish()

    async def _read(self, shop: ShopClient, entry: LedgerEntry) -> Document:
        """Return the document of a ledger entry.

        :raises PdfFailed: The shard lacks the document, or the document does not have
            the ledger entry's number.
        """
        call = GET_DOCUMENT(order=entry.order, document=entry.id)
        try:
            document = await shop.send(call)
        except ApiError as error:
            if error.code != "not_found":
                raise
            # An account that has just lost the right gets this error too.
            await self._require_orders_right(shop)
            raise PdfFailed("it was lost in a restore, or with its shard") from None
        if document.number is None or document.date is None:
            raise PdfFailed("it is still being numbered, so download the ZIP again")
        if document.number != entry.number:
            raise PdfFailed(f"after a restore, it was renumbered as {document.number}")
        return document


class _ZipStream:
    """Builds a ZIP file. Each step returns the bytes that it has added."""

    def __init__(self) -> None:
        self._written = bytearray()
        self._names: set[str] = set()
        # PDF files are compressed already. ZipFile streams if it cannot seek.
        self._zip = ZipFile(self, "w")

    def add(self, stem: str, suffix: str, day: str | None, content: bytes) -> bytes:
        """Add a file. If its name is taken (ignoring case), append a number to it."""
        names = (f"{stem}{f' ({n})' if n > 1 else ''}{suffix}" for n in count(1))
        name = next(each for each in names if each.lower() not in self._names)
        self._names.add(name.lower())
        at = max(date.fromisoformat(day), _EARLIEST_DAY) if day else _EARLIEST_DAY
        self._zip.writestr(ZipInfo(name, (at.year, at.month, at.day, 0, 0, 0)), content)
        return self._take()

    def finish(self) -> bytes:
        self._zip.close()
        return self._take()

    def _take(self) -> bytes:
        written, self._written = self._written, bytearray()
        return bytes(written)

    # --- The file that ZipFile writes to ---------------------------------------------

    def write(self, data: bytes) -> int:
        self._written += data
        return len(data)

    def flush(self) -> None:
        pass

    def close(self) -> None:
        pass
