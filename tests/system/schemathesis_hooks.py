"""Hooks for the Schemathesis command that ``test_openapi_conformance.py`` runs."""

import json
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

import jsonschema_rs
import schemathesis

from cartnet.shop.catalogue.details import check_choices


def _objects(value: object) -> Iterator[dict[str, Any]]:
    """Yield every JSON object in a body."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for each in value:
            yield from _objects(each)


def _has_impossible_sale(item: dict[str, Any]) -> bool:
    """Return whether an item has a sale with dates but no price, or no duration."""
    if not isinstance(sale := item.get("scheduled_sale"), dict):
        return False
    start, end = sale.get("starts_at"), sale.get("ends_at")
    lacks_price = not sale.get("price") and (start, end) != (None, None)
    return lacks_price or (end is not None and end <= (start or 0))


def _has_impossible_choices(text_field: dict[str, Any]) -> bool:
    try:
        check_choices(text_field.get("choices", ()))
    except ValueError:
        return True
    return False


@schemathesis.hook
def filter_case(context: schemathesis.HookContext, case: schemathesis.Case) -> bool:
    """Discard a request that is meant to be valid, but is not.

    Schemathesis percent-decodes a generated value before it encodes it. The valid id
    ``a%ab`` then ends in U+FFFD, and the shop is right to refuse it. A schema
    cannot compare a sale's fields with each other, count the bytes of choices, or tell
    whether a choice is visible.
    """
    if case.meta is None or not case.meta.generation.mode.is_positive:
        return True
    for parameter in case.operation.path_parameters:
        schema = parameter.definition["schema"]
        value = case.path_parameters.get(parameter.name)
        is_encoded = schema.get("type") == "string" and "%" in str(value)
        if is_encoded and not jsonschema_rs.is_valid(schema, unquote(value)):
            return False
    return not any(
        _has_impossible_sale(each) or _has_impossible_choices(each)
        for each in _objects(case.body)
    )


@schemathesis.hook
def after_call(
    context: schemathesis.HookContext,
    case: schemathesis.Case,
    response: schemathesis.Response,
) -> None:
    """Record the requests' times and the refusals of valid ones, for the test."""
    ended = time.monotonic()
    request = f"{case.method} {response.request.url[:200]}"
    with open("response-times", "a") as file:
        print(json.dumps([ended - response.elapsed, ended, request]), file=file)
    is_valid = case.meta is not None and case.meta.generation.mode.is_positive
    if is_valid and response.status_code == 400:
        operation = case.operation.definition.raw["operationId"]
        with open("refusals", "a") as file:
            print(json.dumps([operation, response.text]), file=file)
