"""A web server that makes PDF files, in front of a whole shop in memory."""

import io

from pypdf import PdfReader
from twisted.logger import Logger, formatEvent
from twisted.web.resource import Resource

from cartnet.base.resources import resource
from cartnet.shop.documents.pdf.renderer import PdfRenderer, Rendered
from cartnet.web.monitoring.metrics import ConsoleMetrics
from cartnet.web.site.site import ConsoleSite
from tests.shop.books.bookshop import Bookshop
from tests.web.http_harness import FakeObserver, HttpConnection


def text_of(pdf):
    return "\n".join(page.extract_text() for page in PdfReader(io.BytesIO(pdf)).pages)


class QuickRenderer(PdfRenderer):
    """Needs no child process: a file is its document's number.

    :ivar outcomes: What the child process returns or raises instead, by number.
    """

    def __init__(self, *args):
        super().__init__(*args)
        self.outcomes = {}

    async def call(self, document, *files):
        outcome = self.outcomes.get(document.number)
        if callable(outcome):
            return await outcome()
        return outcome or Rendered(document.number.encode(), lacks_glyphs=False)


class PdfSite(Bookshop):
    def __init__(self, renderer=QuickRenderer):
        super().__init__()
        self.events = []
        logger = Logger(observer=self.events.append)
        self.renderer = renderer(self.environment, logger)
        self.site = ConsoleSite(
            self.router,
            Resource(),
            FakeObserver(),
            ConsoleMetrics(),
            self.environment,
            logger,
            resource("web_console"),
            pdfs=self.renderer,
        )

    @property
    def log(self):
        return "\n".join(map(formatEvent, self.events))

    def get(self, path, session=None):
        """Return a response, as the standard library reads it."""
        wire = HttpConnection(self, "127.0.0.1")
        token = session and f"Bearer {session}"
        wire.send("GET", f"/api/v1{path}", Authorization=token, Connection="close")
        for _ in range(2_000):
            if not wire.is_open:
                break
            self.clock.advance(0.05)
        return wire.open_response()

    def stop(self):
        self.renderer.stop()
        super().stop()
