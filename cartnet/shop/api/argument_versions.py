"""Derives the format version that a request needs from its arguments' annotations.

A new argument has the annotation ``Since``, at any depth. So does a new value of an
existing one::

    texts: Annotated[Texts, Since(VERSION)] | None = None
    kind: Literal["post", "pickup"] | Annotated[Literal["drone"], Since(VERSION)]

A request uses a new argument only if it gives a value that is neither the default nor
empty. Otherwise the argument is dropped on the way to an older process or group, which
cannot have stored anything that an empty value would clear.
"""

from collections.abc import Iterator
from functools import cache
from typing import (
    Annotated,
    Any,
    Final,
    Literal,
    NamedTuple,
    get_args,
    get_origin,
)

import msgspec

from cartnet.base.versions import OLDEST_SERVED
from cartnet.replication.objects.layout import Since
from cartnet.shop.api.annotations import (
    ClearedByZero,
    OnlyFromCluster,
    annotated_fields,
)
from cartnet.shop.api.arguments import struct_fields

_ANY_KEY: Final = "*"
_EMPTY: Final[tuple[object, ...]] = (None, "", [], {})


class Argument(NamedTuple):
    """A field of a call's arguments, or of an object within them.

    :ivar path: The JSON keys that lead to the field. Lists add no step, and ``*``
        stands for any key of a mapping.
    :ivar struct: The struct that has the field.
    :ivar default: The default as a JSON value, or None if there is none.
    :ivar since: The version in the field's annotation ``Since``, or 0.
    :ivar values: The version of each literal value that the field takes, or 0.
    :ivar is_cleared_by_zero: Whether 0 counts as an empty value.
    """

    path: tuple[str, ...]
    struct: type[msgspec.Struct]
    default: object
    since: int
    values: dict[object, int]
    is_cleared_by_zero: bool

    @property
    def newest(self) -> int:
        """The highest version in the annotations of the field and of its values."""
        return max([self.since, *self.values.values()])

    def is_used(self, value: object) -> bool:
        """Return whether giving a JSON value differs from omitting the field."""
        is_empty = value in _EMPTY and self.default in _EMPTY
        is_cleared = value == 0 and self.is_cleared_by_zero
        return not (is_empty or is_cleared) and value != self.default

    def version_for(self, value: object) -> int:
        """Return the format version that giving the field a JSON value needs, or 0."""
        given = value if isinstance(value, list) else [value]
        needed = [since for literal, since in self.values.items() if literal in given]
        return max([self.since, *needed]) if self.is_used(value) else 0


class ArgumentVersions:
    """The arguments of one call that are newer than the previous release.

    :ivar newest: The highest version in those annotations, or 0 if there are none.
    """

    def __init__(self, arguments: type) -> None:
        every = list_arguments(arguments)
        self._marked = [each for each in every if each.newest > OLDEST_SERVED]
        self.newest = max((each.newest for each in self._marked), default=0)

    def required_version(self, args: object) -> int:
        """Return the format version that a request's arguments need, or 0.

        :param args: A struct, a dict or encoded JSON.
        """
        given = _as_json(args) if self._marked else None
        needed = [
            argument.version_for(parent[argument.path[-1]])
            for argument in self._marked
            for parent in _find_parents(given, argument.path)
        ]
        return max((each for each in needed if each > OLDEST_SERVED), default=0)

    def drop_unused(self, args: object, version: int) -> Any:
        """Return JSON arguments without the unused ones newer than ``version``."""
        given = _as_json(args)
        for argument in self._marked:
            name = argument.path[-1]
            for parent in _find_parents(given, argument.path):
                if argument.since > version and not argument.is_used(parent[name]):
                    del parent[name]
        return given


def _as_json(args: object) -> Any:
    return msgspec.json.decode(msgspec.json.encode(args))


def _find_parents(value: object, path: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Yield each JSON object within ``value`` that has the last key of ``path``."""
    if isinstance(value, list):
        for element in value:
            yield from _find_parents(element, path)
    elif isinstance(value, dict):
        key, rest = path[0], path[1:]
        if key == _ANY_KEY:
            yield from _find_parents(list(value.values()), rest)
        elif key in value:
            yield from _find_parents(value[key], rest) if rest else [value]


def list_arguments(hint: Any) -> Iterator[Argument]:
    """Yield the fields that a client can send within a type, parents first."""
    if isinstance(hint, type) and issubclass(hint, msgspec.Struct):
        yield from _list_fields(hint)
    elif get_origin(hint) is dict:
        yield from _list_nested(_ANY_KEY, get_args(hint)[1])
    else:
        for part in get_args(hint):
            yield from list_arguments(part)


def _list_nested(key: str, hint: Any) -> Iterator[Argument]:
    return (each._replace(path=(key, *each.path)) for each in list_arguments(hint))


@cache  # Many calls share their nested types.
def _list_fields(struct: type[msgspec.Struct]) -> list[Argument]:
    found: list[Argument] = []
    trusted = annotated_fields(struct, OnlyFromCluster)
    cleared_by_zero = annotated_fields(struct, ClearedByZero)
    for field in struct_fields(struct):
        if field.name in trusted:
            continue
        has_default = field.default not in (msgspec.NODEFAULT, msgspec.UNSET)
        default = _as_json(field.default) if has_default else None
        name, hint = field.encode_name, field.type
        values = dict(_literal_versions(hint))
        # A field with literal values is as old as the oldest of them.
        since = min(values.values(), default=_annotated_version(hint))
        is_cleared = field.name in cleared_by_zero
        found.append(Argument((name,), struct, default, since, values, is_cleared))
        found += _list_nested(name, hint)
    return found


def _annotated_version(hint: Any) -> int:
    if isinstance(hint, Since):
        return hint.version
    return max(map(_annotated_version, get_args(hint)), default=0)


def _literal_versions(hint: Any, since: int = 0) -> Iterator[tuple[object, int]]:
    """Yield each literal value of a type, with its annotated version or else 0."""
    parts = get_args(hint)
    if get_origin(hint) is Literal:
        yield from ((value, since) for value in parts)
        return
    if get_origin(hint) is Annotated:
        since = max(since, *map(_annotated_version, parts[1:]))
    for part in parts:
        yield from _literal_versions(part, since)
