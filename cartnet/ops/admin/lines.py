"""Removes telnet commands and control characters from admin input."""

import enum
import unicodedata

LF, CR, NUL, IAC = 10, 13, 0, 255
SE, SB, WILL, DO, DONT = 240, 250, 251, 253, 254
TIMING_MARK = 6
WILL_TIMING_MARK = bytes([IAC, WILL, TIMING_MARK])


class _Expect(enum.Enum):
    TEXT = enum.auto()
    COMMAND = enum.auto()
    OPTION = enum.auto()
    REQUESTED_OPTION = enum.auto()
    SUBNEGOTIATION = enum.auto()
    SUBNEGOTIATION_COMMAND = enum.auto()


class TelnetFilter:
    """Removes telnet commands (RFC 854) and subnegotiations (RFC 855) from a stream.

    A doubled 255 stands for one literal byte. CR NUL, which a telnet client in
    character mode sends for Enter, becomes CR LF.

    :ivar awaits_mark: whether the client has asked for a timing mark (RFC 860). It does
        so after Ctrl-C, and discards all output until it gets ``WILL_TIMING_MARK``.
    """

    def __init__(self) -> None:
        self._expect = _Expect.TEXT
        self._after_cr = False
        self.awaits_mark = False

    def feed(self, data: bytes) -> bytes:
        """Return the text in ``data``. A telnet command may span several calls."""
        text = bytearray()
        for byte in data:
            match self._expect:
                case _Expect.TEXT:
                    self._text(byte, text)
                case _Expect.COMMAND:
                    self._command(byte, text)
                case _Expect.OPTION:
                    self._expect = _Expect.TEXT
                case _Expect.REQUESTED_OPTION:
                    self.awaits_mark |= byte == TIMING_MARK
                    self._expect = _Expect.TEXT
                case _Expect.SUBNEGOTIATION:
                    if byte == IAC:
                        self._expect = _Expect.SUBNEGOTIATION_COMMAND
                case _Expect.SUBNEGOTIATION_COMMAND:
                    ended = byte == SE
                    self._expect = _Expect.TEXT if ended else _Expect.SUBNEGOTIATION
        return bytes(text)

    def _text(self, byte: int, text: bytearray) -> None:
        if byte == IAC:
            self._expect = _Expect.COMMAND
            return
        text.append(LF if self._after_cr and byte == NUL else byte)
        self._after_cr = byte == CR

    def _command(self, byte: int, text: bytearray) -> None:
        self._expect = _Expect.TEXT
        if byte == IAC:
            text.append(IAC)
        elif byte == SB:
            self._expect = _Expect.SUBNEGOTIATION
        elif WILL <= byte <= DONT:
            self._expect = _Expect.REQUESTED_OPTION if byte == DO else _Expect.OPTION


def printable(text: str) -> str:
    """Remove control characters and Unicode characters that reorder or hide text."""
    return "".join(
        character
        for character in text
        if unicodedata.category(character) not in ("Cc", "Cf", "Cs", "Zl", "Zp")
    )
