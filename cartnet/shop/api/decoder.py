"""Decodes and validates a call's arguments, and explains what is wrong with them."""

from collections.abc import Callable
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.strict_json import (
    BACKSLASH,
    COLON,
    NotJson,
    parse_strictly,
)
from cartnet.shop.api.annotations import OnlyFromCluster, annotated_fields
from cartnet.shop.api.arguments import (
    describe_type,
    element_of,
    fields_of,
    struct_fields,
)
from cartnet.shop.api.field_types import is_valid

_SECRET_FIELDS: Final = frozenset(
    {"password", "new_password", "reset_token", "access_key", "unsubscribe_token"}
)


class ArgumentDecoder[A: Arguments]:
    """Decodes the arguments of one call.

    :ivar trusted_fields: The arguments that only the cluster's processes may send.
    :param count_nested_keys: Counts the JSON keys of nested objects in the arguments,
        so that the fast path of :meth:`decode` can accept them.
    """

    def __init__(
        self,
        call: str,
        arguments: type[A],
        count_nested_keys: Callable[[A], int] | None,
    ) -> None:
        self._call = call
        self._arguments = arguments
        self._count_nested_keys = count_nested_keys
        fields = struct_fields(arguments)
        self._field_types = {each.name: each.type for each in fields}
        optional = (each for each in fields if not each.required)
        self._optional = {each.name: each.default for each in optional}
        self._required_count = len(self._field_types) - len(self._optional)
        self.trusted_fields = frozenset(annotated_fields(arguments, OnlyFromCluster))
        self._decode = msgspec.json.Decoder(arguments).decode

    def decode(self, line: bytes, *, trusted: bool) -> A:
        """Decode and validate arguments, with a fast path for well-formed input.

        :raises ApiError: ``bad_request``.
        """
        if BACKSLASH not in line:
            try:
                decoded: A = self._decode(line)
            except msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
                pass
            else:
                # Every JSON key is followed by a colon. So if the line has exactly one
                # colon per decoded field, no key is duplicated.
                colons = line.count(COLON)
                if colons == self._required_count:
                    return decoded
                may_have_all = trusted or not self._has_trusted_field(decoded)
                if may_have_all and colons == self.count_keys(decoded):
                    return decoded
        return self._decode_strictly(line, trusted)

    def _has_trusted_field(self, decoded: A) -> bool:
        return any(
            getattr(decoded, name) != self._optional.get(name, msgspec.NODEFAULT)
            for name in self.trusted_fields
        )

    def count_keys(self, decoded: A) -> int:
        """Return a lower bound on the number of JSON keys, including nested ones."""
        count = self._required_count
        for name, default in self._optional.items():
            count += getattr(decoded, name) != default
        if self._count_nested_keys is not None:
            count += self._count_nested_keys(decoded)
        return count

    def _decode_strictly(self, line: bytes, trusted: bool) -> A:
        try:
            exact = parse_strictly(line)
        except NotJson as error:
            raise ApiError("bad_request", f"args is not JSON: {error}") from None
        if exact.fault is not None:
            raise ApiError("bad_request", exact.fault)
        given = exact.value
        if not isinstance(given, dict):
            raise ApiError(
                "bad_request", f"args must be an object, not {quote_value(given)}"
            )
        field_types = self._field_types
        if not trusted:
            field_types = {
                name: field_types[name]
                for name in field_types.keys() - self.trusted_fields
            }
        self._check_fields(given, field_types)
        try:
            return msgspec.convert(given, self._arguments)
        except msgspec.ValidationError as error:
            # Only the struct's own checks can fail here, and their messages are for
            # callers.
            raise ApiError("bad_request", str(error)) from None

    def _check_fields(self, given: dict[str, Any], field_types: dict[str, Any]) -> None:
        for name in given:
            if name not in field_types:
                known = (
                    ", ".join(n for n in self._field_types if n in field_types)
                    or "none"
                )
                problem = f"{self._call} has no argument {quote_value(name)}"
                raise ApiError("bad_request", f"{problem}; it takes: {known}")
        for name in (name for name in self._field_types if name in field_types):
            if name in given:
                _check_value(name, given[name], field_types[name])
            elif name not in self._optional:
                raise _missing(name, field_types[name])


def _check_value(path: str, value: Any, field_type: Any) -> None:
    """Raise an error that names the innermost invalid field, if there is one."""
    if is_valid(value, field_type):
        return
    if isinstance(value, dict) and (fields := fields_of(field_type)):
        for name, inner in value.items():
            if name not in fields:
                known = ", ".join(fields)
                raise _invalid(
                    path, f"has no field {quote_value(name)}; it takes: {known}"
                )
            _check_value(f"{path}.{name}", inner, fields[name].type)
        for name, field in fields.items():
            if field.required and name not in value:
                raise _missing(f"{path}.{name}", field.type)
        try:
            msgspec.convert(value, field_type)
        except msgspec.ValidationError as error:
            # Each field is valid, so this is the struct's own check of them together.
            raise _invalid(path, f"is invalid: {error}") from None
    elif isinstance(value, list) and (element := element_of(field_type)):
        for at, inner in enumerate(value):
            _check_value(f"{path}.{at}", inner, element)
    problem = f"must be {describe_type(field_type)}"
    if isinstance(value, list) and element_of(field_type):
        problem += f", not a list of {len(value)}" if value else ", not an empty list"
    elif path not in _SECRET_FIELDS:
        problem += f", not {quote_value(value)}"
    raise _invalid(path, problem)


def _missing(path: str, field_type: Any) -> ApiError:
    return _invalid(path, f"is missing; it must be {describe_type(field_type)}")


def _invalid(path: str, problem: str) -> ApiError:
    return ApiError("bad_request", f"{path} {problem}", {"field": path})
