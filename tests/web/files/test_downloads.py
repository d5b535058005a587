"""Streaming a file from an asynchronous generator."""

from __future__ import annotations

from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.web.test.requesthelper import DummyRequest

from cartnet.web.files.downloads import send_download


class Request(DummyRequest):
    """Leaves the pace to the producer, unlike its base class."""

    def registerProducer(self, producer, streaming):  # noqa: N802 (Twisted's name)
        pass

    def isSecure(self):  # noqa: N802 (Twisted's name)
        return False


def test_chunks_may_wait_for_a_tuple():
    """A child process answers with one, which ``anext`` with a default unpacks."""
    request, answer = Request([]), Deferred()

    async def chunks():
        yield b"first"
        _, content = await answer
        yield content

    sending = send_download(None, request, "a.txt", "text/plain", chunks(), Logger())
    sent = Deferred.fromCoroutine(sending)
    answer.callback(("header", b"second"))

    assert (request.written, sent.result) == ([b"first", b"second"], b"")
