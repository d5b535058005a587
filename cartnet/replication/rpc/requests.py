"""Encodes, decodes and validates request lines."""

from typing import Any, Final, cast

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import (
    CALL_CHARACTERS_MAX,
    INTEGER_MAX,
    KEY_CHARACTERS_MAX,
    REQUEST_ID_CHARACTERS_MAX,
    SESSION_CHARACTERS_MAX,
)
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.field_types import CallName, Key, RequestId
from cartnet.replication.rpc.framing import encode_line
from cartnet.replication.rpc.strict_json import (
    BACKSLASH,
    COLON,
    NotJson,
    ParsedJson,
    has_invalid_characters,
    parse_strictly,
)

NO_ARGUMENTS: Final = msgspec.Raw(b"{}")


class Request(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """One request, with its arguments still undecoded.

    :ivar id: chosen by the caller, and unique among the connection's requests in
        flight.
    :ivar args: a JSON value, for ``CallTable.decode_arguments``.
    :ivar session: a session token, or None to use the connection's last login.
    :ivar key: the caller's idempotency key, or None.
    :ivar stale: whether a read may be answered without consulting a majority.
    """

    # Plain types, because msgspec's constraints would triple the cost of decoding.
    id: int | str
    call: str
    args: msgspec.Raw = NO_ARGUMENTS
    session: str | None = None
    key: str | None = None
    stale: bool = False


_FIELDS: Final = Request.__struct_fields__
_decode = msgspec.json.Decoder(Request).decode
_values = msgspec.structs.astuple


class InvalidRequest(Exception):
    """A line is not a valid request.

    :ivar id: the id to reply to, or None if the line has no usable one.
    :ivar error: the error to reply with.
    """

    def __init__(self, request_id: int | str | None, message: str) -> None:
        super().__init__(message)
        self.id = request_id
        self.error = ApiError("bad_request", message)


def decode_request(line: bytes, calls: CallTable) -> Request:
    """Decode a request line, leaving its arguments undecoded.

    :raises InvalidRequest: the line is invalid. The error has its id, if that is
        usable.
    """
    # An escape may hide NUL or a lone surrogate, so such lines take the strict path.
    if BACKSLASH not in line:
        try:
            if not line.isascii():
                line.decode()
            request = _decode(line)
        except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
            pass
        else:
            if _is_certainly_valid(request, line, calls):
                return request
    return _decode_strictly(line, calls)


def encode_request(
    request_id: int | str,
    call: str,
    args: msgspec.Struct | msgspec.Raw | dict[str, Any] | None = None,
    *,
    session: str | None = None,
    key: str | None = None,
    stale: bool = False,
) -> bytes:
    """Encode a request as one line, without LF."""
    fields: dict[str, Any] = {"id": request_id, "call": call}
    if args is not None:
        fields["args"] = args
    if session is not None:
        fields["session"] = session
    if key is not None:
        fields["key"] = key
    if stale:
        fields["stale"] = True
    return encode_line(fields)


def _is_certainly_valid(request: Request, line: bytes, calls: CallTable) -> bool:
    """Return True if cheap checks show that a decoded request is certainly valid."""
    request_id, call, args, session, key, stale = _values(request)
    fields = 2
    colons = line.count(COLON)
    if args is not NO_ARGUMENTS:
        fields += 1
        colons -= bytes(args).count(COLON)
    if session is not None:
        fields += 1
        if len(session) > SESSION_CHARACTERS_MAX:
            return False
    if key is not None:
        fields += 1
        if not (
            0 < len(key) <= KEY_CHARACTERS_MAX and key.isascii() and key.isprintable()
        ):
            return False
    if stale:
        fields += 1
        if call not in calls.reads:
            return False
    # One colon per field means that no key is repeated.
    if colons != fields or not 0 < len(call) <= CALL_CHARACTERS_MAX:
        return False
    if isinstance(request_id, str):
        return 0 < len(request_id) <= REQUEST_ID_CHARACTERS_MAX
    return bool(-INTEGER_MAX <= request_id <= INTEGER_MAX)


def _decode_strictly(line: bytes, calls: CallTable) -> Request:
    try:
        parsed = parse_strictly(line)
    except NotJson as error:
        raise InvalidRequest(None, f"the request is not JSON: {error}") from None
    if not isinstance(parsed.value, dict):
        raise InvalidRequest(
            None, f"a request must be an object, not {quote_value(parsed.value)}"
        )
    request_id = _usable_id(parsed)
    problem = parsed.fault or _find_problem(parsed.value, calls)
    if problem is not None:
        raise InvalidRequest(request_id, problem)
    given = dict(parsed.value)
    if "args" in given:
        given["args"] = msgspec.Raw(msgspec.json.encode(given["args"]))
    return Request(**given)


def _usable_id(parsed: ParsedJson) -> int | str | None:
    given = parsed.value.get("id")
    if "id" in parsed.repeated or not _matches_type(given, RequestId):
        return None
    if isinstance(given, str) and has_invalid_characters(given):
        return None
    return cast("int | str", given)


def _matches_type(value: object, annotation: Any) -> bool:
    try:
        msgspec.convert(value, annotation)
    except msgspec.ValidationError:
        return False
    return True


def _find_problem(given: dict[str, Any], calls: CallTable) -> str | None:
    for name in ("id", "call"):
        if name not in given:
            return f"{name} is missing: a request has an id and a call"
    for name in given:
        if name not in _FIELDS:
            fields = ", ".join(_FIELDS)
            return f"a request has no field {quote_value(name)}; it has: {fields}"
    if not _matches_type(given["id"], RequestId):
        return (
            "id must be an integer within ±2^53 or a string of 1 to 64 characters,"
            f" not {quote_value(given['id'])}"
        )
    if not _matches_type(given["call"], CallName):
        return f"call must be the name of a call, not {quote_value(given['call'])}"
    if not isinstance(given.get("args", {}), dict):
        return f"args must be an object, not {quote_value(given['args'])}"
    session = given.get("session")
    if session is not None and not isinstance(session, str):
        return f"session must be a string, not {quote_value(session)}"
    if session is not None and len(session) > SESSION_CHARACTERS_MAX:
        return f"session must be at most {SESSION_CHARACTERS_MAX} characters"
    if given.get("key") is not None and not _matches_type(given["key"], Key):
        return (
            "key must be 1 to 64 printable ASCII characters,"
            f" not {quote_value(given['key'])}"
        )
    if not isinstance(given.get("stale", False), bool):
        return f"stale must be true or false, not {quote_value(given['stale'])}"
    if given.get("stale") and given["call"] not in calls.reads:
        reads = sorted(calls.reads - calls.internal)
        return f"stale is allowed only for reads: {', '.join(reads)}"
    return None
