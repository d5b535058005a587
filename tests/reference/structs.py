"""Generates ``types.md`` from the structs that the public calls take and return."""

from collections.abc import Iterable
from functools import cache
from typing import Final

import msgspec
from msgspec import Struct
from msgspec import inspect as types

from cartnet.base.docstrings import describe_class, describe_json_fields
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.assembly.shop_info import ShopInfo
from cartnet.shop.catalogue.details import ItemDetails
from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.model import Settings
from cartnet.web.site.file_routes import FILE_ROUTES
from cartnet.web.site.openapi import Error, find_structs
from tests.reference import format_table
from tests.reference.calls import TOPICS, format_numbers

_INTRODUCTION: Final = """\
# Types

This page describes the JSON objects that calls return, and those that are nested in
their arguments, in alphabetical order. Most programs need [`Order`](#order) with its
[lines](#shownline), [`Item`](#item), [`PricedCart`](#pricedcart), [`Quote`](#quote),
[`OrderEvent`](#orderevent) and [`Error`](#error).

- Amounts of money are integers in the currency's smallest unit, so `590` is 5.90.
  Percentages are strings, such as `"8.875"`. Times are Unix seconds.
- A field marked with `?` may be absent. It then has its default, which is null, false,
  0 or empty unless another is given.
- `stale` is true in a response that may be out of date.
- Later releases add fields, so ignore those that you do not know."""

_PLAIN_TYPES: Final = {
    types.AnyType: "any",
    types.BoolType: "boolean",
    types.FloatType: "number",
    types.IntType: "integer",
    types.NoneType: "null",
    types.StrType: "string",
}


@cache
def list_structs() -> list[type[Struct]]:
    """Return the structs that the page describes, sorted by name."""
    calls = [call for topic in TOPICS.values() for call in topic.values()]
    responses = [call.response for call in calls]
    uploads = [route.response_type for route in FILE_ROUTES]
    arguments = [
        field.type
        for call in calls
        for field in msgspec.structs.fields(call.arguments)
        if field.name not in call.trusted_fields
    ]
    found = find_structs([*responses, *uploads, *arguments, Error])
    return sorted(found, key=lambda struct: struct.__name__.lower())


def generate_page() -> str:
    entries = map(_format_struct, types.multi_type_info(list_structs()))
    return "\n\n".join([_INTRODUCTION, *entries]) + "\n"


def format_type(kind: types.Type, page: str = "") -> str:
    """Describe a type's JSON values. ``page`` is the target of links to structs."""
    match kind:
        case types.Metadata(type=inner, extra_json_schema={"description": rule}):
            element = getattr(inner, "item_type", inner)
            if isinstance(element, types.StructType):
                return f"{rule} ({_link(element.cls, page)})"
            return format_numbers(rule)
        case types.Metadata():
            return format_type(kind.type, page)
        case types.StructType():
            return _link(kind.cls, page)
        case types.UnionType():
            return " or ".join(format_type(each, page) for each in kind.types)
        case types.LiteralType():
            return " or ".join(f"`{each}`" for each in kind.values)
        case types.CollectionType():
            return f"list of {_format_element(kind.item_type, page)}"
        case types.DictType():
            return f"object of {_format_element(kind.value_type, page)} values"
        case types.TupleType():
            return f"[{', '.join(format_type(each, page) for each in kind.item_types)}]"
        case _:
            return _PLAIN_TYPES[type(kind)]


def format_json(value: object) -> str:
    return f"`{msgspec.json.encode(value).decode()}`"


def _format_element(kind: types.Type, page: str) -> str:
    text = format_type(kind, page)
    return f"({text})" if isinstance(kind, types.UnionType) else text


def _link(struct: type, page: str = "") -> str:
    return f"[`{struct.__name__}`]({page}#{struct.__name__.lower()})"


def _format_struct(kind: types.StructType) -> str:
    struct = kind.cls
    elsewhere, pointer = _find_shared_fields(struct)
    parts = [f"## `{struct.__name__}`", f"{describe_class(struct)} {pointer}".strip()]
    texts = describe_json_fields(struct)
    rows = [
        (*_format_field(struct, field), texts.get(field.encode_name, ""))
        for field in kind.fields
        if field.name not in elsewhere
    ]
    if any(text for _, _, text in rows):
        parts.append(format_table(("field", "type", "meaning"), rows))
    else:
        parts.append("\n".join(f"- {name}: {values}" for name, values, _ in rows))
    return "\n\n".join(filter(None, parts))


def _find_shared_fields(struct: type[Struct]) -> tuple[Iterable[str], str]:
    """Return the fields that another entry explains, and a sentence that says so."""
    if struct is Settings:
        return struct.__struct_fields__, "[Settings](settings.md) lists the fields."
    if struct is ShopInfo:
        settings = describe_json_fields(Settings).items()
        names = sorted(dict(describe_json_fields(struct).items() & settings))
        links = ", ".join(f"[`{name}`](settings.md#{name})" for name in names)
        return names, f"Besides the fields below, it has {links}."
    if issubclass(struct, ItemDetails):
        first, *_, last = names = ItemDetails.__struct_fields__
        return names, (
            f"Besides the fields below, it takes those of {_link(Item)} from"
            f" `{first}` to `{last}`."
        )
    for base in struct.__mro__[1:]:
        if base in list_structs():
            return base.__struct_fields__, f"It also has all fields of {_link(base)}."
    return (), ""


def _format_field(struct: type[Struct], field: types.Field) -> tuple[str, str]:
    """Return the cells with a field's name and type."""
    name, values = f"`{field.encode_name}`", format_type(field.type)
    omits = issubclass(struct, Arguments) or struct.__struct_config__.omit_defaults
    # A field whose default is UNSET is optional, but reports no default.
    can_be_unset = field.default is field.default_factory is msgspec.NODEFAULT
    if field.required or not (omits or can_be_unset):
        return name, values
    if field.default is None:
        values = values.removesuffix(" or null")
    elif field.default and field.default is not msgspec.NODEFAULT:
        values += f"; by default {format_json(field.default)}"
    return f"{name}?", values
