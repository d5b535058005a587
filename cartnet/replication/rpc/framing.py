"""Line framing: LF ends a line, and a CR before it is dropped."""

import re
from typing import Any, Final

import msgspec

_HTTP: Final = re.compile(rb"[^\s{]\S* \S+ HTTP/\d")

# Integers, because searching bytes for an int is several times faster.
_CR, _LF = b"\r\n"

_encode = msgspec.json.Encoder().encode


def is_text(beginning: bytes) -> bool:
    """Return whether a stream that starts with these bytes could be UTF-8 text.

    This rejects binary protocols such as TLS and STUN. A web page can make a browser
    send those to any port, with content that it partly controls.
    """
    first = beginning[:1]
    is_ascii = first in b"\t\r\n" or b" " <= first <= b"~"
    return is_ascii or b"\xc2" <= first <= b"\xf4"


def is_http(line: bytes) -> bool:
    """Return whether a line starts an HTTP request. A JSON line never does."""
    return line[:1] != b"{" and _HTTP.match(line) is not None


class LineTooLong(Exception):
    """A line exceeds the limit, so the stream's framing is lost.

    :ivar lines: the complete lines before it, which should be handled first.
    """

    def __init__(self, bytes_max: int, lines: list[bytes]) -> None:
        super().__init__(f"a line may have at most {bytes_max} bytes")
        self.lines = lines


class LineSplitter:
    """Splits a stream into lines, however it is divided into chunks.

    :ivar bytes_max: the maximum length of a line; may be changed at any time.
    """

    def __init__(self, bytes_max: int) -> None:
        self.bytes_max = bytes_max
        self._rest = bytearray()
        self._overflowed = False

    @property
    def partial_bytes(self) -> int:
        """The number of buffered bytes of the incomplete last line."""
        return len(self._rest)

    def feed(self, data: bytes) -> list[bytes]:
        """Add data, and return the lines that it completes, without terminators.

        :raises LineTooLong: raised once; all later data is ignored.
        """
        if self._overflowed:
            return []
        lines = data.split(b"\n")
        rest = lines.pop()
        if not (rest or self._rest or _CR in data or len(data) > self.bytes_max):
            return lines
        if lines and self._rest:
            lines[0] = bytes(self._rest + lines[0])
            self._rest.clear()
        lines = [line.removesuffix(b"\r") for line in lines]
        self._rest += rest
        # An incomplete line may have one extra byte, which could be its closing CR.
        longest_max = max(len(data), len(self._rest), len(lines[0]) if lines else 0)
        if longest_max > self.bytes_max:
            self._check(lines)
        return lines

    def _check(self, lines: list[bytes]) -> None:
        good = len(lines)
        for at, line in enumerate(lines):
            if len(line) > self.bytes_max:
                good = at
                break
        if good == len(lines) and len(self._rest) <= self.bytes_max + 1:
            return
        self._overflowed = True
        self._rest.clear()
        raise LineTooLong(self.bytes_max, lines[:good])


def encode_line(value: Any) -> bytes:
    """Encode a value as one line of JSON, without LF.

    Only a nested :class:`msgspec.Raw` can contain newlines, which are then removed.
    """
    line = _encode(value)
    return msgspec.json.format(line, indent=-1) if _LF in line else line
