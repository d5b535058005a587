"""Bytes to lines and values to one line: LF ends a line, a CR before it is dropped."""

from __future__ import annotations

import re
from typing import Any, Final

import msgspec

_HTTP: Final = re.compile(rb"[^\s{]\S* \S+ HTTP/\d")

# Bytes are searched for a number several times as fast as for bytes.
_CR, _LF = b"\r\n"

_encode = msgspec.json.Encoder().encode


def is_text(beginning: bytes) -> bool:
    """Whether a stream that begins so may be lines of UTF-8.

    TLS, STUN and their like begin otherwise. Web pages can make a browser speak them to
    any port, and choose some of what is said.
    """
    first = beginning[:1]
    is_ascii = first in b"\t\r\n" or b" " <= first <= b"~"
    return is_ascii or b"\xc2" <= first <= b"\xf4"


def is_http(line: bytes) -> bool:
    """Whether a line is how an HTTP request begins; none begins as JSON does."""
    return line[:1] != b"{" and _HTTP.match(line) is not None


class LineTooLong(Exception):
    """A line is longer than permitted, so that nobody knows where the next begins.

    :ivar lines: those that were complete before it; handle them first.
    """

    def __init__(self, bytes_max: int, lines: list[bytes]) -> None:
        super().__init__(f"a line may have at most {bytes_max} bytes")
        self.lines = lines


class LineSplitter:
    """Cuts a stream into lines, whatever the chunks.

    :ivar bytes_max: of a line; may change at any time.
    """

    def __init__(self, bytes_max: int) -> None:
        self.bytes_max = bytes_max
        self._rest = bytearray()
        self._lost = False

    @property
    def unfinished(self) -> int:
        """How many bytes there are of a line whose end has not come."""
        return len(self._rest)

    def feed(self, data: bytes) -> list[bytes]:
        """Take what arrived; return the lines it completed, without their ends.

        :raises LineTooLong: once; everything after it is ignored.
        """
        if self._lost:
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
        # An unfinished line may hold one byte more, which may be the CR of its end.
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
        self._lost = True
        self._rest.clear()
        raise LineTooLong(self.bytes_max, lines[:good])


def encode_line(value: Any) -> bytes:
    """Encode a value as one line of JSON, without LF.

    Only a :class:`msgspec.Raw` inside can hold a newline, between its tokens.
    """
    line = _encode(value)
    return msgspec.json.format(line, indent=-1) if _LF in line else line
