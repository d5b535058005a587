"""Encodes and decodes Raft's messages as lines of JSON."""

from operator import attrgetter
from typing import Final

import msgspec

from cartnet.base.escapes import one_line
from cartnet.base.limits import INTEGER_MAX
from cartnet.replication.raft.messages import AppendEntries, PeerMessage
from cartnet.replication.rpc.framing import encode_line

_decode: Final = msgspec.json.Decoder(PeerMessage).decode
_index_and_term: Final = attrgetter("index", "term")


class BadMessage(Exception):
    """A line from a peer is not a valid Raft message."""


def encode_message(message: PeerMessage) -> bytes:
    """Encode a message as one line, without LF."""
    return encode_line(message)


def decode_message(line: bytes) -> PeerMessage:
    """Decode a line from an authenticated peer.

    :raises BadMessage: the line is malformed, or has numbers that are out of range.
    """
    try:
        if not line.isascii():
            # Check the UTF-8 here, because commands and snapshot rows stay undecoded.
            line.decode()
        message: PeerMessage = _decode(line)
    except (msgspec.MsgspecError, RecursionError, UnicodeDecodeError) as error:
        raise BadMessage(one_line(str(error))) from None
    for name in message.__struct_fields__:
        value = getattr(message, name)
        if type(value) is int and not 0 <= value <= INTEGER_MAX:
            raise BadMessage(f"{name} is out of bounds")
    if isinstance(message, AppendEntries) and message.entries:
        _check_entries(message)
    return message


def _check_entries(message: AppendEntries) -> None:
    """Check that indexes are consecutive and that terms never decrease."""
    index, term = message.previous_index, message.previous_term
    for entry_index, entry_term in map(_index_and_term, message.entries):
        index += 1
        if entry_index != index:
            raise BadMessage("the entries' indexes are not consecutive")
        if not term <= entry_term <= message.term:
            raise BadMessage("the entries' terms decrease, or exceed the leader's term")
        term = entry_term
