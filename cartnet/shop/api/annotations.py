"""Annotations that say how an argument is treated, such as whether it may be logged.

An annotation is metadata in an ``Annotated`` type. Decoding ignores it::

    slug: Logged[Slug]
    by: Trusted[SingleLine] | None = None
    reloads: Annotated[Trusted[Flag], Omittable(VERSION)] = False
"""

from dataclasses import dataclass
from functools import cache
from typing import Annotated, Any, TypeVar, Union, get_args, get_origin, get_type_hints


@dataclass(frozen=True)
class OnlyFromCluster:
    """Marks an argument that only callers with the cluster's shared secret may send."""


@dataclass(frozen=True)
class SafeToLog:
    """Marks an argument whose value may appear in the audit log.

    Unmarked arguments are logged only if they are integers or booleans, because any
    other value could be a secret.
    """


# A `type` statement would hide these markers from `get_type_hints`.
T = TypeVar("T")
Trusted = Annotated[T, OnlyFromCluster()]
Logged = Annotated[T, SafeToLog()]


@dataclass(frozen=True)
class Omittable:
    """Marks an argument that is not sent to peers below format version ``since``.

    New arguments without this annotation are sent regardless, and an older peer rejects
    the call. For example, a checkout must fail rather than go through without its
    shipping cost.
    """

    since: int


@dataclass(frozen=True)
class Needs:
    """Marks an argument that groups refuse until they have format version ``since``.

    :ivar noun: Names the argument in the error, such as "the internal note".
    """

    since: int
    noun: str


@dataclass(frozen=True)
class ClearedByZero:
    """Marks a newer argument for which 0 is an empty value, and shuts nobody out."""


def annotated_fields[T](struct: type, kind: type[T]) -> dict[str, T]:
    """Return the annotations of type ``kind`` on a struct's fields, by field name."""
    return {
        name: annotation
        for name, annotation in _annotations(struct)
        if isinstance(annotation, kind)
    }


@cache  # Evaluating annotations is slow, and each replica needs those of every call.
def _annotations(struct: type) -> list[tuple[str, object]]:
    hints = get_type_hints(struct, include_extras=True)
    return [
        (name, annotation)
        for name, hint in hints.items()
        for annotation in _metadata(hint)
    ]


def _metadata(hint: Any) -> list[object]:
    if get_origin(hint) is Annotated:
        return [*hint.__metadata__, *_metadata(hint.__origin__)]
    parts = get_args(hint) if get_origin(hint) is Union else ()
    return [annotation for part in parts for annotation in _metadata(part)]
