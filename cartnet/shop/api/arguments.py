"""Helpers for defining and describing the arguments of calls.

Decoding validates types and bounds, but never looks at the shop's state.
"""

from functools import cache
from typing import TYPE_CHECKING, Annotated, Any, Literal, Union, get_args, get_origin

import msgspec
from msgspec import Meta
from msgspec.structs import FieldInfo

from cartnet.replication.rpc.arguments import Arguments


class NoArguments(Arguments, frozen=True):
    """The call takes no arguments."""

    if TYPE_CHECKING:
        # mypy would let a struct without fields take any arguments.
        def __init__(self) -> None: ...


def list_of(count_max: int, noun: str, count_min: int = 1) -> Meta:
    """Return an annotation that limits a list's length, and describes that limit."""
    description = f"a list of {count_min} to {count_max} {noun}"
    return Meta(min_length=count_min, max_length=count_max, description=description)


@cache  # Evaluating annotations is slow, and every process reads those of every call.
def struct_fields(struct: type[msgspec.Struct]) -> tuple[FieldInfo, ...]:
    """Return a struct's fields, with their annotations evaluated."""
    return msgspec.structs.fields(struct)


def fields_of(field_type: Any) -> dict[str, FieldInfo]:
    """Return an object type's fields by their JSON names; ``{}`` for any other type."""
    if isinstance(field_type, type) and issubclass(field_type, Arguments):
        return {each.encode_name: each for each in struct_fields(field_type)}
    parts = () if get_origin(field_type) is tuple else get_args(field_type)
    return next(filter(None, map(fields_of, parts)), {})


def element_of(field_type: Any) -> Any:
    """Return the type of a list type's elements, or None for any other type."""
    parts = get_args(field_type)
    if get_origin(field_type) is tuple:
        return parts[0] if parts[-1] is ... else None
    return next(filter(None, map(element_of, parts)), None)


def describe_type(field_type: Any) -> str:
    """Describe a field type's valid values in words.

    If several nested annotations have a ``description``, the outermost one is used.
    """
    if get_origin(field_type) is Annotated:
        for meta in field_type.__metadata__:
            if isinstance(meta, Meta) and meta.description is not None:
                return meta.description
        return describe_type(field_type.__origin__)
    for part in get_args(field_type) if get_origin(field_type) is Union else ():
        if part is not type(None) and hasattr(part, "__metadata__"):
            return describe_type(part)
    if fields := fields_of(field_type):
        return f"an object with {', '.join(fields)}"
    if get_origin(field_type) is Literal:
        return f"one of {', '.join(get_args(field_type))}"
    return "a list of {item, quantity}"
