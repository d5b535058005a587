"""A failed export never looks complete, and a client cannot hold one open."""

import csv
import errno
import io
import tempfile

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.base.limits import DRAIN_SECONDS_MAX
from cartnet.web.files.csv_format import CsvFailureEnding, CsvFormat
from cartnet.web.files.file_response import DOWNLOAD_PREPARATION_SECONDS_MAX
from cartnet.web.files.response_stream import DOWNLOAD_STALL_SECONDS_MAX
from cartnet.web.site import app
from tests.web.http_harness import ConsoleHarness, asset_folder

LOST = ApiError("unavailable", "The shard has no leader.")


class Export:
    """A download of orders.csv, whose rows the test supplies one by one."""

    def __init__(self, folder, monkeypatch):
        monkeypatch.setattr(app, "generate_orders", self._generate)
        self.console = ConsoleHarness(asset_folder(folder))
        self.clock = self.console.clock
        self.waiting = None

    async def _generate(self, *_):
        yield b'"Number"\r\n'
        while True:
            self.waiting = Deferred()
            # A child process answers with a tuple, which `anext` would unpack.
            (row,) = await self.waiting
            if row is None:
                return
            yield row

    def start(self):
        bearer = f"Bearer {self.console.operator()}"
        self.client = self.console.connect()
        self.client.send("GET", "/api/v1/orders.csv", Authorization=bearer)
        self.transport = self.client.transport

    def start_streaming(self):
        self.start()
        self.clock.advance(DOWNLOAD_PREPARATION_SECONDS_MAX)
        self.supply(b'"1"\r\n')

    def supply(self, row):
        waiting, self.waiting = self.waiting, None
        waiting.callback((row,))

    def received(self):
        """Return the head, and the body as a proxy would pass it on."""
        head, _, rest = self.transport.value().partition(b"\r\n\r\n")
        if b"chunked" not in head:
            return head.decode(), rest
        body = b""
        while rest:
            size, _, rest = rest.partition(b"\r\n")
            body, rest = body + rest[: int(size, 16)], rest[int(size, 16) + 2 :]
        return head.decode(), body

    @property
    def has_final_chunk(self):
        return self.transport.value().endswith(b"\r\n0\r\n\r\n")

    def assert_aborted_after(self, *cells):
        assert not self.client.is_open
        assert not self.has_final_chunk
        rows = csv.reader(io.StringIO(self.received()[1].decode()), strict=True)
        assert [next(rows)[0] for _ in cells] == list(cells)
        assert next(rows)[0].startswith("ERROR:")
        with pytest.raises(csv.Error):
            next(rows)


@pytest.fixture
def export(tmp_path, monkeypatch):
    export = Export(tmp_path, monkeypatch)
    yield export
    if export.waiting is not None and not export.waiting.called:
        export.supply(None)  # Or the garbage collector would end it in a later test.
    export.console.stop()


def test_a_quick_file_is_sent_with_its_length(export):
    export.start()
    export.clock.advance(DOWNLOAD_PREPARATION_SECONDS_MAX - 1)
    export.supply(b'"1"\r\n' * 100_000)
    assert export.transport.value() == b""
    export.supply(None)

    head, body = export.received()
    assert body == b'"Number"\r\n' + b'"1"\r\n' * 100_000
    assert f"Content-Length: {len(body)}" in head


def test_an_early_failure_is_an_error(export):
    export.start()
    export.supply(b'"1"\r\n')
    export.waiting.errback(LOST)

    head, body = export.received()
    assert head.startswith("HTTP/1.1 503")
    assert "attachment" not in head
    assert LOST.message.encode() in body


def test_a_slow_file_is_streamed_as_fast_as_the_client_reads(export):
    export.start_streaming()
    export.transport.producer.pauseProducing()
    export.supply(b'"2"\r\n')
    assert export.waiting is None

    export.transport.producer.resumeProducing()
    export.supply(None)

    assert export.received()[1] == b'"Number"\r\n"1"\r\n"2"\r\n'
    assert export.has_final_chunk


def test_a_late_failure_spoils_the_file(export):
    export.start_streaming()
    export.waiting.errback(LOST)

    export.assert_aborted_after("Number", "1")


@pytest.mark.parametrize("is_client_slow", [False, True])
def test_a_stop_spoils_the_file(export, is_client_slow):
    export.start_streaming()
    if is_client_slow:
        export.transport.producer.pauseProducing()
    export.supply(b'"2"\r\n')

    Deferred.fromCoroutine(export.console.site.stop())
    export.clock.advance(DRAIN_SECONDS_MAX)

    export.assert_aborted_after("Number", "1", "2")


def test_the_error_has_a_row_of_its_own_wherever_the_file_is_cut():
    file = CsvFormat(";", ".").encode([["a", 'b "c"\nd', ""], ["e", "f", "g"]])
    for size in range(1, len(file)):
        ending = CsvFailureEnding()
        ending.follow(file[:size])
        text = (file[:size] + ending.encode()).decode()

        *_, last = csv.reader(io.StringIO(text[:-1]), delimiter=";", strict=True)
        assert last == ["ERROR: This file is incomplete. Download it again."]


def test_a_client_that_reads_nothing_is_dropped(export):
    export.start_streaming()
    for _ in range(3):
        export.transport.producer.pauseProducing()
        export.supply(b'"2"\r\n')
        export.clock.advance(DOWNLOAD_STALL_SECONDS_MAX - 1)
        export.transport.producer.resumeProducing()
    assert export.client.is_open

    export.transport.producer.pauseProducing()
    export.supply(b'"3"\r\n')
    export.clock.advance(DOWNLOAD_STALL_SECONDS_MAX)

    export.assert_aborted_after("Number", "1", "2", "2", "2", "3")


def test_a_client_that_leaves_ends_the_work(export):
    export.start()
    export.transport.abortConnection()
    export.supply(b'"1"\r\n')

    assert export.waiting is None


@pytest.mark.parametrize("room", [None, 0, 3, 10, 12])
def test_a_full_disk_does_not_prevent_an_export(export, monkeypatch, room):
    class SmallFile(io.BytesIO):
        def __init__(self, **_):
            if room is None:
                raise OSError(errno.EROFS, "Read-only file system")

        def write(self, data):
            if self.tell() == room:
                raise OSError(errno.ENOSPC, "No space left on device")
            return super().write(data[: room - self.tell()])

    monkeypatch.setattr(tempfile, "TemporaryFile", SmallFile)
    export.start()
    export.supply(b'"1"\r\n')
    export.supply(None)

    assert export.received()[1] == b'"Number"\r\n"1"\r\n'
