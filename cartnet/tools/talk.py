"""``cartnet talk``: the line protocol, typed by hand."""

from __future__ import annotations

import os
import selectors
import socket
import ssl
import sys
from typing import Final

import msgspec

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.tools.line_client import connect

PIECE_BYTES: Final = 65_536


def run(configuration: Configuration, address: str | None) -> int:
    """Pass lines from the terminal to a replica port and back, until one side ends.

    :param address: ``host:port``; by default the first balancer that answers.
    :raises ToolError: nobody answers.
    """
    balancers = [member.address for member in configuration.topology.balancers.members]
    connection = _connect(
        [address] if address is not None else balancers, configuration
    )
    # TLS cannot be closed one way alone: there replies are counted.
    owed = _Owed() if isinstance(connection, ssl.SSLSocket) else None
    with connection, selectors.SelectSelector() as waiting:
        waiting.register(connection, selectors.EVENT_READ)
        waiting.register(sys.stdin.fileno(), selectors.EVENT_READ)
        while owed is None or owed.count > 0 or len(waiting.get_map()) > 1:
            for key, _ in waiting.select():
                if key.fileobj is connection:
                    if not _show(connection, owed):
                        return 0
                    continue
                typed = os.read(key.fd, PIECE_BYTES)
                connection.sendall(typed if owed is None else owed.asked(typed))
                if not typed:
                    # What was asked for is still answered.
                    waiting.unregister(key.fd)
                    if owed is None:
                        connection.shutdown(socket.SHUT_WR)
    return 0


class _Owed:
    """Counts the lines that have no reply yet."""

    def __init__(self) -> None:
        self.count = 0
        self._typed = self._heard = b""

    def asked(self, typed: bytes) -> bytes:
        """Return what to send; at the end, where nothing is typed, a missing break."""
        if not typed and self._typed:
            typed = b"\n"
        *lines, self._typed = (self._typed + typed).split(b"\n")
        self.count += len(lines)
        return typed

    def answered(self, heard: bytes) -> None:
        *lines, self._heard = (self._heard + heard).split(b"\n")
        replies = sum("event" not in msgspec.json.decode(line) for line in lines)
        self.count = max(0, self.count - replies)


def _show(connection: socket.socket, owed: _Owed | None) -> bool:
    """Print what has come; say whether more may."""
    connection.setblocking(False)
    try:
        heard = connection.recv(PIECE_BYTES)
    except ssl.SSLWantReadError:
        return True  # It was TLS's own.
    finally:
        connection.setblocking(True)
    sys.stdout.buffer.write(heard)
    sys.stdout.flush()
    if owed is not None:
        owed.answered(heard)
    return bool(heard)


def _connect(addresses: list[str], configuration: Configuration) -> socket.socket:
    for address in addresses:
        try:
            connection = connect(address, configuration)
        except (OSError, ValueError) as error:
            reason = error
        else:
            connection.settimeout(None)
            return connection
    raise ToolError(
        f"nothing answers at {', '.join(addresses)}: {reason}; is the cluster running?"
    )
