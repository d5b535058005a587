"""The OpenAPI document avoids the forms that break generators of clients.

``tests/system/clients/test_generated.py`` runs the generators themselves.
"""

import json
import re
from collections import Counter

import jsonschema_rs
import pytest

from cartnet.web.site.json_schemas import REFERENCE_PREFIX, normalise
from cartnet.web.site.openapi import document

pytestmark = pytest.mark.standard

JSON = "application/json"


@pytest.fixture(scope="module")
def described():
    return document(secure=False)


@pytest.fixture(scope="module")
def schemas(described):
    return described["components"]["schemas"]


@pytest.fixture(scope="module")
def operations(described):
    return {
        operation["operationId"]: operation
        for methods in described["paths"].values()
        for operation in methods.values()
    }


@pytest.fixture(scope="module")
def bodies(operations):
    return {
        name: operation["requestBody"]["content"]
        for name, operation in operations.items()
        if "requestBody" in operation
    }


def find_values(part, key):
    """Yield the values of a key at any depth."""
    if isinstance(part, dict):
        if key in part:
            yield part[key]
        part = list(part.values())
    if isinstance(part, list):
        for each in part:
            yield from find_values(each, key)


def find_texts(part, key):
    """Return a keyword's texts, but not the schemas of fields with the same name."""
    return [each for each in find_values(part, key) if isinstance(each, str)]


def find_used_schemas(part, schemas):
    """Return the names of the schemas that a part refers to, directly or not."""
    used, pending = set(), find_texts(part, "$ref")
    while pending:
        name = pending.pop().removeprefix(REFERENCE_PREFIX)
        if name not in used:
            used.add(name)
            pending += find_texts(schemas[name], "$ref")
    return used


def test_items_is_never_a_boolean(described):
    """With ``items: false``, openapi-python-client generates nothing."""
    assert not any(isinstance(each, bool) for each in find_values(described, "items"))


def test_a_tuple_keeps_its_length(schemas):
    pair = schemas["SetAsideLog"]["properties"]["term_runs"]["items"]

    assert [n for n in range(4) if jsonschema_rs.is_valid(pair, [1] * n)] == [2]


def test_only_named_schemas_have_titles(described, schemas):
    """Titles become class names, and a repeated one costs a client the operation."""
    assert find_texts(described["paths"], "title") == []
    for schema in schemas.values():
        assert find_texts(schema, "title") == [schema["title"]]


def test_no_two_classes_get_the_same_name(schemas, bodies):
    """The generators name the class of a body after its operation."""
    names = [schema["title"] for schema in schemas.values()]
    names += [name + suffix for name in bodies for suffix in ("Body", "Request")]
    counts = Counter(name.replace("_", "").lower() for name in names)

    assert [name for name, count in counts.items() if count > 1] == []


def test_every_schema_is_used_and_every_reference_resolves(described, schemas):
    """OpenAPI Generator can crash on a schema that operations copy, and never name."""
    assert find_used_schemas(described["paths"], schemas) == schemas.keys()


def test_no_pattern_has_a_quotation_mark(described):
    """OpenAPI Generator copies patterns into string literals."""
    assert [each for each in find_texts(described, "pattern") if '"' in each] == []


@pytest.mark.parametrize("pattern", [r'\A[^"]\Z', r"\A[^\"]\Z", r'\A[^\\"]\Z'])
def test_a_converted_pattern_matches_the_same_texts(pattern):
    schema = {"type": "string", "pattern": pattern}
    normalise(schema)

    assert '"' not in schema["pattern"]
    for text in ('"', "\\", "x", "2", "xx"):
        assert jsonschema_rs.is_valid(schema, text) == bool(re.search(pattern, text))


def test_no_body_combines_schemas(bodies):
    """The generators would make classes that lack the fields, or require them all."""
    keywords = {"anyOf", "oneOf", "allOf"}
    combined = [
        name
        for name, content in bodies.items()
        if JSON in content and content[JSON]["schema"].keys() & keywords
    ]

    assert combined == []


def test_no_field_can_only_be_null(described):
    """OpenAPI Generator crashes on such a field."""
    for fields in find_values(described, "properties"):
        assert {"type": "null"} not in fields.values(), json.dumps(fields)


def test_every_body_can_be_sent_as_json_or_as_bytes(bodies):
    """Otherwise openapi-python-client drops the operation."""
    supported = {JSON, "application/octet-stream"}

    assert [name for name in bodies if supported.isdisjoint(bodies[name])] == []


def test_named_schemas_of_arguments_have_no_defaults(bodies, schemas):
    """Otherwise openapi-typescript makes the optional fields required."""
    names = find_used_schemas(bodies, schemas)

    assert "TextFieldArgs" in names
    for name in names:
        for field in schemas[name]["properties"].values():
            assert "default" not in field, name


def test_operations_that_can_use_a_session_list_it(operations):
    """OpenAPI Generator sends the token only to those. A login would end it."""
    unlisted = [
        name
        for name, operation in operations.items()
        if "401" in operation["responses"] and "security" not in operation
    ]

    assert unlisted == ["login"]
    assert {"bearer": []} in operations["whoami"]["security"]
