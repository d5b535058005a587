"""The definition of an API call, and the validation of its arguments."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final, Literal, get_type_hints

import msgspec

from cartnet.base.errors import ApiError, Code
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.strict_json import (
    BACKSLASH,
    COLON,
    NotJson,
    parse_strictly,
)
from cartnet.shop.api.arguments import (
    TRUSTED_FIELDS,
    describe_type,
    element_of,
    fields_of,
)
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.sessions.users import Right

Access = Literal["anyone", "shopper", "user", "staff", "operator", "replica"]
"""The kinds of caller to which a call can be restricted.

A ``shopper`` is a customer or guest, and has a cart. ``staff`` is the shop's operator,
or any account or API token that has the right which the call requires. A ``user`` is a
shopper or staff. A ``replica`` is any process that has proved that it knows the
cluster's shared secret.
"""

Via = Literal["session", "account", "order", "catalogue", "inventory"]
"""The Raft group to which a balancer forwards a call.

- ``session``: the group that issued the session.
- ``account``: the shard of the account named by ``user``.
- ``order``: the shard of the order named by ``order``.
- ``catalogue``: the inventory group, which is told the staff member's identity.
- ``inventory``: the inventory group, after the balancer has checked the caller's right.
"""

_SECRET_FIELDS: Final = frozenset(
    {"password", "new_password", "reset_token", "access_key"}
)


@dataclass(eq=False)
class Call:
    """The definition of one call, shared by the line protocol, HTTP and WebSockets.

    :ivar arguments: The struct type of its arguments.
    :ivar access: The callers who may make the call.
    :ivar description: Text for the documentation. The first sentence is the summary.
    :ivar response: The struct type of its response; None if the response is ``{}``.
    :ivar http: The HTTP method, the path and, if it is not 200, the success status. In
        a path, ``{id=order}`` stands for the argument ``order``. Other arguments go in
        the query of a GET, or else in the body.
    :ivar errors: Its error codes, in addition to those that any call can return.
    :ivar via: The generic route at a balancer; None if the call has a route of its own,
        or balancers do not serve it.
    :ivar is_read: Whether it changes nothing and allows a ``stale`` response.
    :ivar is_large: Whether its response can approach the maximum line size.
    :ivar right: The right that staff need for it.
    :ivar count_nested_keys: Counts the JSON keys of nested objects in the arguments, so
        that the fast path of :meth:`decode` can accept them.
    :ivar public_fields: Arguments that any caller may send, although other calls
        reserve their names for the cluster's own processes.
    :ivar trusted_fields: The arguments that only those processes may send.
    """

    name: str
    arguments: type[Arguments]
    access: Access
    description: str = ""
    response: type[msgspec.Struct] | None = None
    http: str | None = None
    errors: tuple[Code, ...] = ()
    via: Via | None = None
    is_read: bool = False
    is_large: bool = False
    right: Right | None = None
    count_nested_keys: Callable[[Any], int] | None = None
    public_fields: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        self.command: type[KeyedCommand] | None = self.arguments.command_type
        hints = get_type_hints(self.arguments, include_extras=True)
        fields = msgspec.structs.fields(self.arguments)
        self._field_types = {each.name: hints[each.name] for each in fields}
        optional = (each for each in fields if not each.required)
        self._optional = {each.name: each.default for each in optional}
        self._required_count = len(self._field_types) - len(self._optional)
        reserved = TRUSTED_FIELDS.difference(self.public_fields)
        self.trusted_fields = reserved.intersection(self._field_types)
        self._decode = msgspec.json.Decoder(self.arguments).decode
        command_fields = self.command.__struct_fields__ if self.command else ()
        self._command_fields = [
            name for name in command_fields if name in self._field_types
        ]

    def decode(self, line: bytes, *, trusted: bool) -> Arguments:
        """Decode and validate arguments, with a fast path for well-formed input.

        :raises ApiError: ``bad_request``.
        """
        if BACKSLASH not in line:
            try:
                decoded: Arguments = self._decode(line)
            except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError):
                pass
            else:
                # If there is exactly one colon per decoded field, no key is duplicated.
                colons = line.count(COLON)
                if colons == self._required_count:
                    return decoded
                may_have_all = trusted or not self.trusted_fields
                if may_have_all and colons == self.count_keys(decoded):
                    return decoded
        return self._decode_strictly(line, trusted)

    def build_command(
        self, session: str | None, key: str | None, args: Arguments
    ) -> KeyedCommand:
        """Build the call's command. ``session`` is the hash of the session token."""
        assert self.command is not None, (
            "only calls derived from a command can build one"
        )
        return self.command(
            session, key, *[getattr(args, name) for name in self._command_fields]
        )

    def count_keys(self, decoded: Any) -> int:
        """Return a lower bound on the number of JSON keys, including nested ones."""
        count = self._required_count
        for name, default in self._optional.items():
            count += getattr(decoded, name) != default
        if self.count_nested_keys is not None:
            count += self.count_nested_keys(decoded)
        return count

    def _decode_strictly(self, line: bytes, trusted: bool) -> Arguments:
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
            return msgspec.convert(given, self.arguments)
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
                problem = f"{self.name} has no argument {quote_value(name)}"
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
    elif isinstance(value, list) and (element := element_of(field_type)):
        for at, inner in enumerate(value):
            _check_value(f"{path}.{at}", inner, element)
    problem = f"must be {describe_type(field_type)}"
    if path not in _SECRET_FIELDS:
        problem += f", not {quote_value(value)}"
    raise _invalid(path, problem)


def _missing(path: str, field_type: Any) -> ApiError:
    return _invalid(path, f"is missing; it must be {describe_type(field_type)}")


def _invalid(path: str, problem: str) -> ApiError:
    return ApiError("bad_request", f"{path} {problem}", {"field": path})


def by_name(*calls: Call) -> dict[str, Call]:
    """Return the calls in a dictionary keyed by name."""
    return {call.name: call for call in calls}
