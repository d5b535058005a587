"""The OpenAPI document explains fields and arguments."""

import re

import pytest

from cartnet.base.docstrings import describe_json_fields
from cartnet.web.http.routes import PREFIX, ROUTES
from cartnet.web.site.openapi import document


@pytest.fixture(scope="module")
def described():
    return document(secure=False)


def fields_of(described, schema):
    return described["components"]["schemas"][schema]["properties"]


def body_of(operation):
    content = operation["requestBody"]["content"]
    return content["application/json"]["schema"]["properties"]


@pytest.mark.parametrize(
    ("schema", "field", "pattern"),
    [
        ("Order", "tracking", r"newest parcel\. Omitted if `null`\.$"),
        ("PlacedOrder", "status", "stock is reserved"),
        ("Product", "gtin", "check digit"),
        ("ShopInfo", "guests", "without an account"),
        ("ShopInfo", "shipping", "null if the shop has `shipping_methods`"),
        ("TaxRate", "class", "have this rate"),
        ("ReplicaReport", "stopped", "^Why .* or `null`"),
    ],
)
def test_fields_of_responses_are_explained(described, schema, field, pattern):
    assert re.search(pattern, fields_of(described, schema)[field]["description"])


def test_every_text_of_an_argument_appears_once(described):
    for route in ROUTES:
        operation = described["paths"][PREFIX + route.path][route.method.lower()]
        arguments = {
            route.path_fields.get(each["name"], each["name"]): each
            for each in operation["parameters"]
        }
        if route.body_fields:
            arguments |= body_of(operation)
        for name, text in describe_json_fields(route.call.arguments).items():
            if name not in route.call.trusted_fields:
                assert arguments[name]["description"].count(text) == 1, route.path


def test_a_nested_argument_has_its_meaning_and_its_limit(described):
    settings = body_of(described["paths"][f"{PREFIX}/settings"]["patch"])
    reference = settings["shipping_methods"]["anyOf"][0]["items"]["$ref"]
    method = fields_of(described, reference.rpartition("/")[2])

    assert "converts no amounts" in settings["currency"]["description"]
    assert re.search("that it serves.* at most", method["countries"]["description"])


def test_no_docstring_markup_is_left(described):
    assert not re.findall(r".{20}(?:``|:\w+:`)", str(described))


def test_building_the_document_again_gives_the_same(described):
    assert document(secure=False) == described
