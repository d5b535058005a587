"""Rewrites msgspec's JSON schemas into forms that generators of clients can read.

No function here changes the set of values that a schema accepts. All work in place.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any, Final

import msgspec

from cartnet.base.docstrings import to_markdown

REFERENCE_PREFIX: Final = "#/components/schemas/"


def walk(schema: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield a schema and all the schemas within it, without following references."""
    yield schema
    for part in (
        *schema.get("properties", {}).values(),
        *schema.get("anyOf", ()),
        *schema.get("prefixItems", ()),
        *map(schema.get, ("items", "additionalProperties", "propertyNames", "not")),
    ):
        if isinstance(part, dict):
            yield from walk(part)


def normalise(schema: dict[str, Any]) -> None:
    """Make patterns and tuples portable, and cut descriptions to one paragraph."""
    for each in walk(schema):
        if "pattern" in each:
            each["pattern"] = _convert_pattern(each["pattern"])
        if "description" in each:
            each["description"] = to_markdown(each["description"].split("\n\n")[0])
        if each.get("items") is False:
            # openapi-python-client cannot read this, and ``maxItems`` says the same.
            del each["items"]


def _convert_pattern(pattern: str) -> str:
    """Convert a Python pattern to ECMAScript syntax, without quotation marks.

    OpenAPI Generator copies a pattern into a string literal, which a quotation mark
    would end.
    """
    anchored = re.sub(r"^\\A(.*)\\Z$", r"^\1$", pattern)
    # Match whole escapes, so that an escaped quotation mark loses its backslash.
    return re.sub(r'\\.|"', _replace_quotation_mark, anchored)


def _replace_quotation_mark(found: re.Match[str]) -> str:
    return r"\x22" if '"' in found[0] else found[0]


def move_defaults_to_descriptions(schema: dict[str, Any], sentence: str) -> None:
    """Replace the keyword ``default`` in an object's properties with a sentence.

    Generators such as openapi-typescript assume that a named schema's property is
    always present if it has a default.

    :param sentence: The text to add, with ``{}`` in place of the default.
    """
    for field in schema["properties"].values():
        if "default" in field:
            default = msgspec.json.encode(field.pop("default")).decode()
            parts = field.get("description", "").rstrip("."), sentence.format(default)
            field["description"] = ". ".join(filter(None, parts))


def rename_references(schema: dict[str, Any], new_names: Mapping[str, str]) -> None:
    """Point a schema's references at the new names of their targets."""
    for each in walk(schema):
        name = each.get("$ref", "").removeprefix(REFERENCE_PREFIX)
        if name in new_names:
            each["$ref"] = REFERENCE_PREFIX + new_names[name]
