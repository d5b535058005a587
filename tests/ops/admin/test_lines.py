"""Tests for filtering telnet commands and control characters."""

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.ops.admin.lines import TelnetFilter, printable

WILL_ECHO = bytes([255, 251, 1])
WINDOW_SIZE = bytes([255, 250, 31, 0, 80, 255, 255, 0, 24, 255, 240])
INTERRUPT = bytes([255, 244])


class TelnetFilterTests(SynchronousTestCase):
    """Separating typed text from a telnet client's commands."""

    def test_negotiation_is_skipped(self) -> None:
        """Options, subnegotiations and commands are left out of the text."""
        stream = WILL_ECHO + b"li" + WINDOW_SIZE + b"st" + INTERRUPT + b"\r\n"

        self.assertEqual(TelnetFilter().feed(stream), b"list\r\n")

    def test_doubled_255(self) -> None:
        """A doubled 255 is one byte of text."""
        self.assertEqual(TelnetFilter().feed(b"a\xff\xffb"), b"a\xffb")

    def test_enter_in_character_mode(self) -> None:
        """CR NUL becomes CR LF, and any other NUL is kept."""
        self.assertEqual(TelnetFilter().feed(b"list\r\0a\0"), b"list\r\na\0")

    @given(
        st.lists(
            st.sampled_from([WILL_ECHO, WINDOW_SIZE, INTERRUPT, b"list\r\0", b"\xff"])
        ),
        st.lists(st.integers(0, 40)),
    )
    def test_cuts_do_not_matter(self, pieces: list[bytes], cuts: list[int]) -> None:
        """The text is the same however the stream is split into chunks."""
        stream = b"".join(pieces)
        telnet, text, at = TelnetFilter(), b"", 0

        for cut in sorted(cuts):
            text += telnet.feed(stream[at:cut])
            at = max(at, cut)
        text += telnet.feed(stream[at:])

        self.assertEqual(text, TelnetFilter().feed(stream))


class TextTests(SynchronousTestCase):
    """Making text safe to display."""

    def test_printable(self) -> None:
        """Control characters and text direction marks are removed."""
        self.assertEqual(printable("a\x1b[2Jb\x00\x7f\u202ec\u2028d\x85e"), "a[2Jbcde")
