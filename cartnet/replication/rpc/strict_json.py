"""A strict JSON parser (RFC 8259) that limits size and depth and names each fault.

This is the slow path, for the few lines that typed decoding rejects or cannot vouch
for. After a fault the rest stays readable, so the error reply can carry the request's
id.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from dataclasses import dataclass, field
from math import isfinite
from typing import Any, NoReturn

import msgspec

from cartnet.base.limits import INTEGER_MAX, JSON_DEPTH_MAX, JSON_SIGNS_MAX
from cartnet.base.quoting import shown

_INTEGER_DIGITS_MAX = len(str(INTEGER_MAX))
# Possessive, and accepts an unterminated string, so matching is never quadratic.
_TOKENS = re.compile(r'"(?:[^"\\]++|\\.)*+"?|[\[{]++|[\]}]++', re.DOTALL)
_SIGNS = '",[]{}'
BACKSLASH, COLON = b"\\:"
"""The bytes that decide whether a line needs strict parsing, as integers for speed."""

_UNFIT = re.compile("[\0\ud800-\udfff]")


class _Identified(msgspec.Struct):
    id: int | str


_decode_id = msgspec.json.Decoder(_Identified).decode


class NotJson(ValueError):
    """The bytes are not JSON at all."""


@dataclass
class Exact:
    """The result of parsing one JSON text.

    :ivar value: the parsed value, which is only approximate if there is a fault.
    :ivar fault: a sentence that describes the first violation, or None.
    :ivar repeated: the keys that occur more than once in the outermost object.
    """

    value: Any = None
    fault: str | None = None
    repeated: frozenset[str] = field(default_factory=frozenset)

    def faulty(self, fault: str) -> None:
        if self.fault is None:
            self.fault = fault

    def read_object(self, pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        read = dict(pairs)
        self.repeated = frozenset()
        if len(read) != len(pairs):
            count = Counter(key for key, _ in pairs)
            self.repeated = frozenset(key for key in read if count[key] > 1)
            first = next(key for key in read if count[key] > 1)
            self.faulty(f"the key {shown(first)} stands twice in one object")
        return read

    def read_integer(self, digits: str) -> int:
        if len(digits.lstrip("-")) <= _INTEGER_DIGITS_MAX:
            number = int(digits)
            if abs(number) <= INTEGER_MAX:
                return number
        self.faulty(f"an integer is beyond {-INTEGER_MAX} to {INTEGER_MAX}")
        return INTEGER_MAX + 1

    def read_float(self, digits: str) -> float:
        number = float(digits)
        if isfinite(number):
            return number
        self.faulty("a number is too large")
        return 0.0


def read_exactly(line: bytes) -> Exact:
    """Parse one JSON text.

    :raises NotJson: the bytes are not JSON. The message gives the reason.
    """
    try:
        text = line.decode()
    except UnicodeDecodeError as error:
        raise NotJson(f"byte {error.start} is not UTF-8") from None
    exact = Exact()
    if sum(map(text.count, _SIGNS)) > JSON_SIGNS_MAX:
        # Parsed values take far more memory than their text, so extract only the id.
        exact.faulty(
            f"the JSON has more than {JSON_SIGNS_MAX} quotes, commas and brackets"
        )
        exact.value = _id_alone(line)
        return exact
    if text.count("[") + text.count("{") > JSON_DEPTH_MAX:
        shallow = _cut_below(text, JSON_DEPTH_MAX)
        if shallow is not None:
            exact.faulty(f"the JSON is more than {JSON_DEPTH_MAX} levels deep")
            text = shallow
    decoder = json.JSONDecoder(
        object_pairs_hook=exact.read_object,
        parse_int=exact.read_integer,
        parse_float=exact.read_float,
        parse_constant=_refuse_constant,
    )
    try:
        exact.value = decoder.decode(text)
    except json.JSONDecodeError as error:
        raise NotJson(f"{error.msg} at character {error.pos}") from None
    if "\\u" in text and has_unfit(exact.value):
        exact.faulty("a string holds NUL or half a surrogate pair")
    return exact


def _id_alone(line: bytes) -> dict[str, Any]:
    """Return a dict with only the object's ``id``, or an empty one if that fails."""
    try:
        return {"id": _decode_id(line).id}
    except (msgspec.MsgspecError, RecursionError):
        return {}


def _refuse_constant(name: str) -> NoReturn:
    raise NotJson(f"{name} is not JSON")


def has_unfit(value: object) -> bool:
    """Return whether any string in a value contains NUL or a lone surrogate.

    Such strings cannot be stored. The value's depth must already be limited.
    """
    if isinstance(value, str):
        return _UNFIT.search(value) is not None
    if isinstance(value, dict):
        return any(map(has_unfit, value)) or any(map(has_unfit, value.values()))
    return isinstance(value, list) and any(map(has_unfit, value))


def _cut_below(text: str, depth_max: int) -> str | None:
    """Replace everything deeper than ``depth_max`` with null; None if nothing is.

    This is iterative, because the sender chooses the depth. Unbalanced text stays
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
