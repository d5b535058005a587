"""Marks that say how an argument is treated, for example whether it may be logged.

A mark is metadata in an ``Annotated`` type. Decoding ignores it::

    slug: Logged[Slug]
    by: Trusted[SingleLine] | None = None
    reloads: Annotated[Trusted[Flag], Omittable(versions.V7)] = False
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cache
from typing import Annotated, Any, TypeVar, Union, get_args, get_origin, get_type_hints

T = TypeVar("T")


@dataclass(frozen=True)
class OnlyFromCluster:
    """Only callers who know the cluster's shared secret may send the argument."""


@dataclass(frozen=True)
class SafeToLog:
    """The audit log may show the argument. Without this mark, it shows only integers
    and flags, because any other value could be a secret.
    """


Trusted = Annotated[T, OnlyFromCluster()]
Logged = Annotated[T, SafeToLog()]


@dataclass(frozen=True)
class Omittable:
    """The argument is left out of calls to peers below the format version ``since``.

    Other new arguments are sent regardless, and an older peer rejects the call. For
    example, a checkout must fail rather than go through without its shipping cost.
    """

    since: int


@dataclass(frozen=True)
class Needs:
    """A group refuses the argument until it has the format version ``since``.

    :ivar noun: Names the argument in the error, such as "the internal note".
    """

    since: int
    noun: str


@dataclass(frozen=True)
class Advertised:
    """Responses tell clients when they can start to send the argument.

    A response lists the argument (as a cart does in ``checkout_takes``) once every
    process has the format version ``since``. Clients that must work during an upgrade
    wait for that.
    """

    since: int


def marked_fields(struct: type, mark_type: type[T]) -> dict[str, T]:
    """Return the marks of type ``mark_type`` on a struct's fields, by field name."""
    return {
        name: mark
        for name, hint in _hints(struct).items()
        for mark in _metadata(hint)
        if isinstance(mark, mark_type)
    }


@cache  # Evaluating annotations is slow, and each replica needs those of every call.
def _hints(struct: type) -> dict[str, Any]:
    return get_type_hints(struct, include_extras=True)


def _metadata(hint: Any) -> list[object]:
    if get_origin(hint) is Annotated:
        return [*hint.__metadata__, *_metadata(hint.__origin__)]
    parts = get_args(hint) if get_origin(hint) is Union else ()
    return [mark for part in parts for mark in _metadata(part)]
