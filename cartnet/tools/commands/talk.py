"""``cartnet talk``: an interactive line protocol client, like ``nc``."""

import argparse
import os
import selectors
import socket
import ssl
import sys
from typing import Final

import msgspec

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.tools.commands.options import CONFIG, Subparsers
from cartnet.tools.line_client import connect

CHUNK_BYTES: Final = 65_536


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "talk",
        parents=[CONFIG],
        help="type JSON requests to a running shop and see its replies",
    )
    parser.add_argument(
        "address",
        nargs="?",
        metavar="HOST:PORT",
        help="the replica to connect to [default: the first balancer that answers]",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    """Relay lines between the terminal and a replica's port until either closes.

    :raises ToolError: if no connection can be made.
    """
    balancers = [member.address for member in configuration.topology.balancers.members]
    addresses = balancers if parsed.address is None else [parsed.address]
    connection = _connect(addresses, configuration)
    # TLS has no half-close, so count the replies to know when to stop.
    pending = _PendingReplies() if isinstance(connection, ssl.SSLSocket) else None
    with connection, selectors.SelectSelector() as selector:
        selector.register(connection, selectors.EVENT_READ)
        selector.register(sys.stdin.fileno(), selectors.EVENT_READ)
        while pending is None or pending.count > 0 or len(selector.get_map()) > 1:
            for key, _ in selector.select():
                if key.fileobj is connection:
                    if not _show(connection, pending):
                        # A close after the end of input is expected, unless replies
                        # are known to be missing.
                        if pending is not None or len(selector.get_map()) > 1:
                            print("connection closed", file=sys.stderr)
                        return 0
                    continue
                typed = os.read(key.fd, CHUNK_BYTES)
                connection.sendall(
                    typed if pending is None else pending.on_input(typed)
                )
                if not typed:
                    # End of input: still wait for the outstanding replies.
                    selector.unregister(key.fd)
                    if pending is None:
                        connection.shutdown(socket.SHUT_WR)
    return 0


class _PendingReplies:
    """Counts the requests that have not been answered yet."""

    def __init__(self) -> None:
        self.count = 0
        self._typed = self._received = b""

    def on_input(self, typed: bytes) -> bytes:
        """Count the lines in ``typed``, and return the bytes to send.

        At the end of input, this adds the newline that an unfinished line lacks.
        """
        if not typed and self._typed:
            typed = b"\n"
        *lines, self._typed = (self._typed + typed).split(b"\n")
        self.count += len(lines)
        return typed

    def on_received(self, received: bytes) -> None:
        *lines, self._received = (self._received + received).split(b"\n")
        replies = sum("event" not in msgspec.json.decode(line) for line in lines)
        self.count = max(0, self.count - replies)


def _show(connection: socket.socket, pending: _PendingReplies | None) -> bool:
    """Print the data received, and return whether the connection is still open."""
    connection.setblocking(False)
    try:
        received = connection.recv(CHUNK_BYTES)
    except ssl.SSLWantReadError:
        return True  # Only TLS control data arrived.
    finally:
        connection.setblocking(True)
    sys.stdout.buffer.write(received)
    sys.stdout.flush()
    if pending is not None:
        pending.on_received(received)
    return bool(received)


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
