"""A strict JSON parser (RFC 8259) that limits size and depth and reports violations.

It reads HTTP bodies, and the few lines of the TCP protocol that the faster msgspec
decoder rejects or cannot fully check. Parsing continues after a fault, so the error
reply can carry the request's id.
"""

import json
import re
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from math import isfinite
from typing import Annotated, Any, Final, NoReturn

import msgspec

from cartnet.base.escapes import quote_value
from cartnet.base.limits import INTEGER_MAX, JSON_DELIMITERS_MAX

JSON_DEPTH_MAX: Final = 32
"""The deepest JSON nesting in a request. Deeper nesting is a ``bad_request``."""


_INTEGER_DIGITS_MAX = len(str(INTEGER_MAX))
# The pattern is possessive and accepts an unterminated string, so matching is never
# quadratic.
_TOKENS = re.compile(r'"(?:[^"\\]++|\\.)*+"?|[\[{]++|[\]}]++', re.DOTALL)
_PUNCTUATION = '",[]{}'
BACKSLASH, COLON = b"\\:"
"""The bytes that decide whether a line needs strict parsing, as integers for speed."""

_INVALID_CHARACTERS = re.compile("[\0\ud800-\udfff]")


class _IdOnly(msgspec.Struct):
    id: int | str


_decode_id = msgspec.json.Decoder(_IdOnly).decode

_FLAT_BYTES_MAX: Final = 512
_Integer = Annotated[int, msgspec.Meta(ge=-INTEGER_MAX, le=INTEGER_MAX)]
_decode_flat = msgspec.json.Decoder(dict[str, str | _Integer | bool | None]).decode


class NotJson(ValueError):
    """The bytes are not JSON at all."""


@dataclass
class ParsedJson:
    """The result of parsing one JSON text.

    :ivar value: the parsed value, which is only approximate if there is a fault.
    :ivar fault: a sentence that describes the first violation, or None.
    :ivar repeated: the keys that occur more than once in the outermost object.
    """

    value: Any = None
    fault: str | None = None
    repeated: frozenset[str] = field(default_factory=frozenset)

    def record_fault(self, fault: str) -> None:
        if self.fault is None:
            self.fault = fault

    def read_object(self, pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        read = dict(pairs)
        self.repeated = frozenset()
        if len(read) != len(pairs):
            count = Counter(key for key, _ in pairs)
            self.repeated = frozenset(key for key in read if count[key] > 1)
            first = next(key for key in read if count[key] > 1)
            self.record_fault(
                f"the key {quote_value(first)} occurs twice in one object"
            )
        return read

    def read_integer(self, digits: str) -> int:
        if len(digits.lstrip("-")) <= _INTEGER_DIGITS_MAX:
            number = int(digits)
            if abs(number) <= INTEGER_MAX:
                return number
        self.record_fault(
            f"an integer is outside the range {-INTEGER_MAX} to {INTEGER_MAX}"
        )
        return INTEGER_MAX + 1

    def read_float(self, digits: str) -> float:
        number = float(digits)
        if isfinite(number):
            return number
        self.record_fault("a number is too large")
        return 0.0


def parse_strictly(line: bytes) -> ParsedJson:
    """Parse one JSON text.

    :raises NotJson: the bytes are not JSON. The message gives the reason.
    """
    if len(line) <= _FLAT_BYTES_MAX and BACKSLASH not in line:
        # Most HTTP bodies are small, flat objects. If such an object has one colon per
        # key, then no key is repeated.
        with suppress(msgspec.MsgspecError, UnicodeDecodeError):
            if len(flat := _decode_flat(line)) == line.count(COLON):
                return ParsedJson(flat)
    try:
        text = line.decode()
    except UnicodeDecodeError as error:
        raise NotJson(f"byte {error.start} is not UTF-8") from None
    parsed = ParsedJson()
    if sum(map(text.count, _PUNCTUATION)) > JSON_DELIMITERS_MAX:
        # Parsed values take far more memory than their text, so extract only the id.
        parsed.record_fault(
            f"the JSON has more than {JSON_DELIMITERS_MAX} quotes, commas and brackets"
        )
        parsed.value = _extract_id(line)
        return parsed
    if text.count("[") + text.count("{") > JSON_DEPTH_MAX:
        shallow = _truncate_depth(text, JSON_DEPTH_MAX)
        if shallow is not None:
            parsed.record_fault(f"the JSON is more than {JSON_DEPTH_MAX} levels deep")
            text = shallow
    decoder = json.JSONDecoder(
        object_pairs_hook=parsed.read_object,
        parse_int=parsed.read_integer,
        parse_float=parsed.read_float,
        parse_constant=_refuse_constant,
    )
    try:
        parsed.value = decoder.decode(text)
    except json.JSONDecodeError as error:
        raise NotJson(f"{error.msg} at character {error.pos}") from None
    if "\\u" in text and has_invalid_characters(parsed.value):
        parsed.record_fault("a string contains NUL or half a surrogate pair")
    return parsed


def _extract_id(line: bytes) -> dict[str, Any]:
    """Return a dict with only the object's ``id``, or an empty one if that fails."""
    try:
        return {"id": _decode_id(line).id}
    except msgspec.MsgspecError, RecursionError:
        return {}


def _refuse_constant(name: str) -> NoReturn:
    raise NotJson(f"{name} is not JSON")


def has_invalid_characters(value: object) -> bool:
    """Return whether any string in a value contains NUL or a lone surrogate.

    Such strings cannot be stored. The value's depth must already be limited.
    """
    if isinstance(value, str):
        return _INVALID_CHARACTERS.search(value) is not None
    if isinstance(value, dict):
        return any(map(has_invalid_characters, value)) or any(
            map(has_invalid_characters, value.values())
        )
    return isinstance(value, list) and any(map(has_invalid_characters, value))


def _truncate_depth(text: str, depth_max: int) -> str | None:
    """Return the JSON text with everything deeper than ``depth_max`` set to null.

    Return None if nothing is that deep. This does not recurse, because a sender could
    nest deeply enough to overflow the stack. A text with unbalanced brackets stays
    invalid.
    """
    depth = 0
    kept: list[str] = []
    kept_to = 0
    for token in _TOKENS.finditer(text):
        run = token.group()
        if run[0] in "[{":
            if depth <= depth_max < depth + len(run):
                cut_at = token.start() + depth_max - depth
                kept += [text[kept_to:cut_at], "null"]
                kept_to = len(text)
            depth += len(run)
        elif run[0] in "]}":
            if depth - len(run) <= depth_max < depth:
                kept_to = token.start() + depth - depth_max
            depth -= len(run)
    return "".join([*kept, text[kept_to:]]) if kept else None
