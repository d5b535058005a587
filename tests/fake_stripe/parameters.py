"""Decodes Stripe's form encoding, and checks it against the library's types."""

import re
import sys
from types import UnionType
from typing import (
    Any,
    ForwardRef,
    Literal,
    NotRequired,
    Union,
    get_args,
    get_origin,
)
from urllib.parse import parse_qsl

from stripe import RequestOptions


def decode(form: str, kind: type) -> dict[str, Any]:
    """Decode a query or a body as a ``TypedDict`` class from ``stripe.params``.

    :raises ValueError: A parameter is unknown, missing or of the wrong type.
    """
    tree: dict[str, Any] = {}
    for name, value in parse_qsl(form, keep_blank_values=True):
        *parents, last = re.findall(r"[^\[\]]+", name)
        node = tree
        for parent in parents:
            node = node.setdefault(parent, {})
        node[last] = value
    return _convert(tree, kind, vars(sys.modules[kind.__module__]), "params")


def _convert(value: Any, kind: Any, names: dict[str, Any], path: str) -> Any:
    if isinstance(kind, ForwardRef):
        kind = eval(kind.__forward_arg__, names)
    origin, args = get_origin(kind), get_args(kind)
    if origin is NotRequired:
        return _convert(value, args[0], names, path)
    if origin in (Union, UnionType):
        return _convert_union(value, args, names, path)
    if isinstance(value, dict):
        if hasattr(kind, "__required_keys__"):  # A TypedDict, of typing_extensions.
            return _convert_object(value, kind, names, path)
        if origin is list:
            return [_convert(v, args[0], names, f"{path}[]") for v in value.values()]
        if origin is dict:
            return {k: _convert(v, args[1], names, path) for k, v in value.items()}
    elif kind is str or (origin is Literal and value in args):
        return value
    elif kind is int and value.isdigit():
        return int(value)
    elif kind is bool and value in ("true", "false"):
        return value == "true"
    raise ValueError(f"Invalid {path}: {value!r}")


def _convert_union(value: Any, kinds: Any, names: dict[str, Any], path: str) -> Any:
    # The library adds ``str`` to each enumeration, for values newer than itself.
    is_enumeration = any(get_origin(k) is Literal and any(get_args(k)) for k in kinds)
    for kind in kinds:
        if not (is_enumeration and kind is str):
            try:
                return _convert(value, kind, names, path)
            except ValueError:
                pass
    raise ValueError(f"Invalid {path}: {value!r}")


def _convert_object(
    value: dict[str, Any], kind: Any, names: dict[str, Any], path: str
) -> dict[str, Any]:
    fields = kind.__annotations__.keys() - RequestOptions.__annotations__.keys()
    if unknown := value.keys() - fields:
        raise ValueError(f"Received unknown parameters in {path}: {sorted(unknown)}")
    if missing := (kind.__required_keys__ & fields) - value.keys():
        raise ValueError(f"Missing required parameters in {path}: {sorted(missing)}")
    return {
        name: _convert(each, kind.__annotations__[name], names, f"{path}[{name}]")
        for name, each in value.items()
    }
