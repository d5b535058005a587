import msgspec
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.rpc.framing import (
    LineSplitter,
    LineTooLong,
    encode_line,
    is_http,
    is_text,
)


def chunks(stream: bytes, sizes: list[int]) -> list[bytes]:
    """Cut a stream at arbitrary places."""
    pieces = []
    for size in sizes:
        pieces.append(stream[:size])
        stream = stream[size:]
    return [*pieces, stream]


class LineSplitterTests(SynchronousTestCase):
    """Splitting bytes into lines."""

    @given(
        st.lists(
            st.binary(max_size=20).map(lambda b: b.replace(b"\n", b"")), max_size=9
        ),
        st.lists(st.integers(0, 30), max_size=9),
    )
    def test_chunks_do_not_matter(self, lines: list[bytes], sizes: list[int]) -> None:
        """However a stream is cut, its lines are the same."""
        splitter = LineSplitter(100)
        stream = b"".join(line + b"\n" for line in lines) + b"rest"

        got = [line for piece in chunks(stream, sizes) for line in splitter.feed(piece)]

        self.assertEqual(got, [line.removesuffix(b"\r") for line in lines])
        self.assertTrue(splitter.partial_bytes)

    def test_one_carriage_return_is_dropped(self) -> None:
        """CRLF ends a line as LF does, and the CR may come in an earlier chunk."""
        splitter = LineSplitter(10)

        self.assertEqual(splitter.feed(b"a\r"), [])
        self.assertEqual(splitter.feed(b"\nb\r\r\n\n"), [b"a", b"b\r", b""])
        self.assertFalse(splitter.partial_bytes)

    def test_longest_line_passes(self) -> None:
        """A line of exactly the limit is accepted, with LF and with CRLF."""
        splitter = LineSplitter(5)

        self.assertEqual(splitter.feed(b"12345\n12345\r\n"), [b"12345", b"12345"])
        self.assertEqual(splitter.feed(b"12345"), [])
        self.assertEqual(splitter.feed(b"\r"), [])
        self.assertEqual(splitter.feed(b"\n"), [b"12345"])

    def test_longer_line_loses_the_framing(self) -> None:
        """A longer line raises once, and later data is ignored."""
        splitter = LineSplitter(5)

        with self.assertRaises(LineTooLong) as raised:
            splitter.feed(b"a\nb\n123456\nc\n")

        self.assertEqual(raised.exception.lines, [b"a", b"b"])
        self.assertEqual(splitter.feed(b"d\n"), [])

    def test_endless_line_is_not_kept(self) -> None:
        """An endless line is discarded as soon as it exceeds the limit."""
        splitter = LineSplitter(1_000)

        def feed_for_ever() -> None:
            for _ in range(1_000):
                splitter.feed(b"x" * 100)

        self.assertRaises(LineTooLong, feed_for_ever)
        self.assertFalse(splitter.partial_bytes)


class OtherProtocolTests(SynchronousTestCase):
    """Recognising other protocols that browsers can send to any port."""

    def test_http(self) -> None:
        """An HTTP request line is distinguished from admin commands and JSON."""
        for line in [
            b"POST /kill HTTP/1.1",
            b"GET http://127.0.0.1:8023/ HTTP/1.0",
            b"reset-inventory / HTTP/1.1",
            b"PRI * HTTP/2.0",
        ]:
            self.assertTrue(is_http(line), line)
        for line in [b"kill s1r0", b"help HTTP/1.1", b'{"a": "b HTTP/1.1"}', b""]:
            self.assertFalse(is_http(line), line)

    def test_text(self) -> None:
        """Text may start with whitespace or valid UTF-8, but with no other byte."""
        for beginning in [b"list", b'{"id"', b"\r\n", b"\tlist", b"\xc3\xa9", b""]:
            self.assertTrue(is_text(beginning), beginning)
        for beginning in [b"\x16\x03\x01", b"\0\x01", b"\x80.\x01", b"\x1b["]:
            self.assertFalse(is_text(beginning), beginning)


class EncodeLineTests(SynchronousTestCase):
    """Encoding values as lines."""

    def test_encoded_line_has_no_newline(self) -> None:
        """Neither a newline in a string nor one between raw tokens breaks a line."""
        line = encode_line({"a": "x\ny\r", "b": msgspec.Raw(b'{\n"c": [1,\n2]}')})

        self.assertNotIn(b"\n", line)
        self.assertEqual(msgspec.json.decode(line), {"a": "x\ny\r", "b": {"c": [1, 2]}})
