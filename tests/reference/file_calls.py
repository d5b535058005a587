"""Generates the reference's page of uploads and downloads from the OpenAPI document."""

import json
import re
from typing import Any, Final

from cartnet.web.http.routes import ROUTES
from cartnet.web.site import openapi
from cartnet.web.site.file_routes import FILE_ROUTES
from tests.reference import calls

_INTRODUCTION: Final = """\
# Uploads and downloads

These routes import and export files, and exist only over HTTP. Send a file as the whole
body of the request, and put the arguments into the query. [Files](files.md) describes
the columns, and [Downloads](../integrator/http.md#downloads) explains how to recognise
an incomplete file. Each heading is the route's `operationId` in OpenAPI."""

_OTHER_ROUTES: Final = {
    "export_orders": (
        "staff with the right `orders`",
        "It has one row for each order, and no size limit. The filters are those of"
        " [`find_orders`](calls-orders.md#find_orders).",
    ),
    "download_document": (
        "the order's customer, anyone with its `access_key`, or staff with the right"
        " `orders`",
        "If the document has no number yet, the request waits up to 5 seconds for one."
        " The status is 404 if the server cannot make PDF files. If it can, the"
        " response of `get_shop` has `pdf: true`.",
    ),
    "download_documents": (
        "staff with the rights `payments` and `orders`",
        "Documents of test payments are left out. `MISSING.txt` in the archive lists"
        " any document that has no PDF file, with the reason. Each web server makes one"
        " PDF file at a time, so a large archive takes minutes. The status is 404 if"
        " the server cannot make PDF files.",
    ),
    "describe": ("anyone", "It describes every route in OpenAPI 3.1."),
}
"""The access and description of each route that is neither a call nor a FileRoute."""

_FILE_ROUTES: Final = {route.name: route for route in FILE_ROUTES}


def generate_page() -> str:
    call_names = {route.call.name for route in ROUTES}
    entries = {
        operation["operationId"]: _format_route(method, path, operation)
        for path, operations in openapi.document(secure=True)["paths"].items()
        for method, operation in operations.items()
        if operation["operationId"] not in call_names
    }
    contents = calls.format_contents(entries)
    parts = (
        _INTRODUCTION,
        calls.NOTATION,
        contents,
        *(entries[name] for name in sorted(entries)),
    )
    return "\n\n".join(parts) + "\n"


def _format_route(method: str, path: str, operation: dict[str, Any]) -> str:
    name = operation["operationId"]
    status = min(operation["responses"])
    response = f"`{next(iter(operation['responses'][status]['content']))}`"
    if route := _FILE_ROUTES.get(name):
        access, description = f"staff with the right `{route.right}`", route.description
        if route.response_type:
            response = calls.link_type(route.response_type)
    else:
        access, description = _OTHER_ROUTES[name]
    facts = {
        "Route": f"`{method.upper()} {path}`",
        "Access": access,
        "Body": _describe_body(operation.get("requestBody")),
        "Response": response if status == "200" else f"{response} (status {status})",
        "Errors": calls.format_errors(route.errors if route else ()),
        "Causes of `conflict`": calls.format_causes(name),
    }
    rows = [_format_parameter(each) for each in operation.get("parameters", ())]
    text = f"{operation['summary']}. {description}".strip()
    return calls.format_entry(name, text, facts, rows)


def _describe_body(body: dict[str, Any] | None) -> str:
    if body is None:
        return ""
    types = " or ".join(f"`{each}`" for each in body["content"])
    return f"{calls.format_numbers(body['description'])} of the type {types}"


def _format_parameter(parameter: dict[str, Any]) -> tuple[str, str, str]:
    name = calls.format_argument(parameter["name"], is_required=parameter["required"])
    if parameter["in"] == "header":
        name += " (a header)"
    schema = parameter["schema"]
    text = parameter.get("description") or schema.get("description", "")
    # OpenAPI's descriptions also give the valid values, which have their own column.
    text = re.sub(r"( The value is |^one of ).*", "", text)
    meaning = text and f"{text[0].upper()}{text[1:].removesuffix('.')}."
    return name, _describe_value(schema), meaning


def _describe_value(schema: dict[str, Any]) -> str:
    match schema:
        case {"enum": values}:
            text = "one of " + ", ".join(f"`{json.dumps(each)}`" for each in values)
        case {"type": "boolean"}:
            text = "true or false"
        case {"minimum": low, "maximum": high}:
            text = f"an integer from {low:,} to {high:,}"
        case {"format": "date"}:
            text = "a date such as 2026-12-31"
        case _:
            text = "text"
    default = schema.get("default")
    return f"{text}; by default `{json.dumps(default)}`" if default else text
