"""Encodes and decodes the replies to requests, and subscription events."""

from typing import Any, cast

import msgspec

from cartnet.base.errors import CODES, ApiError, Code
from cartnet.base.escapes import one_line
from cartnet.replication.rpc.framing import encode_line


class Reply(msgspec.Struct, frozen=True):
    """A decoded reply, with exactly one of ``ok``, ``error`` and ``event`` set.

    :ivar id: the request's id, or None if the server could not read one.
    """

    id: int | str | None
    ok: msgspec.Raw | None = None
    error: ApiError | None = None
    event: msgspec.Raw | None = None


class BadReply(ValueError):
    """A line is not a valid reply."""


class _WireError(msgspec.Struct):
    code: str
    message: str = ""
    details: msgspec.Raw = msgspec.Raw(b"{}")


class _WireReply(msgspec.Struct):
    id: int | str | None
    ok: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET
    error: _WireError | msgspec.UnsetType = msgspec.UNSET
    event: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET


_decode = msgspec.json.Decoder(_WireReply).decode
_decode_details = msgspec.json.Decoder(dict[str, Any]).decode


def encode_ok(request_id: int | str, value: Any) -> bytes:
    """Encode a success. ``value`` must be a Struct, a dict or a Raw JSON object."""
    return encode_line({"id": request_id, "ok": value})


def encode_error(request_id: int | str | None, api_error: ApiError) -> bytes:
    """Encode an error. ``request_id`` is None if the request had no usable id."""
    error = {
        "code": api_error.code,
        "message": api_error.message,
        "details": api_error.details,
    }
    return encode_line({"id": request_id, "error": error})


def encode_event(request_id: int | str, event: Any) -> bytes:
    """Encode one event of the subscription that ``request_id`` started."""
    return encode_line({"id": request_id, "event": event})


def decode_reply(line: bytes) -> Reply:
    """Decode a reply from another process of the cluster.

    :raises BadReply: the line is not a valid reply.
    """
    try:
        if not line.isascii():
            # Check the UTF-8 here, because Raw fields stay undecoded.
            line.decode()
        decoded = _decode(line)
        if decoded.error is not msgspec.UNSET:
            api_error = ApiError(
                _code(decoded.error.code),
                decoded.error.message,
                _decode_details(decoded.error.details),
            )
            return Reply(decoded.id, error=api_error)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        raise BadReply(one_line(str(error))) from None
    if decoded.ok is not msgspec.UNSET:
        return Reply(decoded.id, ok=decoded.ok)
    if decoded.event is not msgspec.UNSET:
        return Reply(decoded.id, event=decoded.event)
    raise BadReply("a reply must have ok, error or event")


def _code(code: str) -> Code:
    # A later release may add codes. Treat them as errors with an unknown outcome.
    return cast("Code", code) if code in CODES else "internal"
