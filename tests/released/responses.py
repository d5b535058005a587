"""Reduces a response to the documented parts that a program may rely on."""

import csv
import http.client
import io
import json
import re
from collections.abc import Iterable
from typing import Any, Final
from zipfile import ZipFile

HEADERS: Final = (
    *("Content-Type", "Allow", "Location", "Retry-After", "X-Request-Id"),
    "Access-Control-Allow-Origin",
)
"""The documented response headers, apart from cookies."""

PAGE_HEADERS: Final = ("X-WP-Total", "X-WP-TotalPages", "Link")
"""The further headers of a list in WooCommerce's API."""

Response = dict[str, Any]


def parsed(text: str) -> Any:
    """Decode ``text`` if it is a JSON object, or else return it unchanged."""
    return json.loads(text) if text.startswith("{") else text


def read_response(response: http.client.HTTPResponse) -> Response:
    """Return an HTTP response's status, headers, cookies and body."""
    body = _summarise_body(response.read(), response.getheader("Content-Type", ""))
    names = HEADERS + PAGE_HEADERS if "X-WP-Total" in response.headers else HEADERS
    headers = {name: response.getheader(name) for name in names}
    given = {name: value for name, value in headers.items() if value is not None}
    cookies = dict(
        cookie.split("=", 1) for cookie in response.headers.get_all("Set-Cookie", [])
    )
    return {
        "status": response.status,
        "headers": given,
        "cookies": cookies,
        "body": body,
    }


def _summarise_body(content: bytes, content_type: str) -> Any:
    match content_type.partition(";")[0]:
        case "application/json" if content:
            body = json.loads(content)
            return _summarise_openapi(body) if "openapi" in body else body
        case "application/pdf":
            return {"signature": content[:5].decode(), "xml": b"factur-x" in content}
        case "application/zip":
            return ZipFile(io.BytesIO(content)).namelist()
        case "text/plain":
            return _summarise_metrics(content.decode())
        case "text/csv":
            return _rows(content.decode())
        case "text/html":
            return "a page"
    return content.decode()


def _summarise_openapi(document: Response) -> Response:
    """Reduce an OpenAPI document to the names that clients depend on.

    Required parameters are a list, which is compared exactly: a new required parameter
    would break old clients.
    """
    schemas = document["components"]["schemas"]
    return {
        "paths": {
            path: {name: _operation(each) for name, each in methods.items()}
            for path, methods in document["paths"].items()
        },
        "schemas": {
            name: _names(each.get("properties", {})) for name, each in schemas.items()
        },
        "security": _names(document["components"]["securitySchemes"]),
    }


def _operation(operation: Response) -> Response:
    parameters = operation.get("parameters", [])
    content = operation.get("requestBody", {}).get("content", {})
    body = content.get("application/json", {}).get("schema", {})
    needed = [each["name"] for each in parameters if each.get("required")]
    return {
        "id": operation["operationId"],
        "takes": _names([each["name"] for each in parameters]),
        "fields": _names(body.get("properties", {})),
        "needs": sorted([*needed, *body.get("required", [])]),
        "answers": _names(operation["responses"]),
    }


def _summarise_metrics(text: str) -> Response:
    """Return the type of each Prometheus metric and the labels of each series."""
    series: Response = {}
    for name, labels in re.findall(r"(?m)^(\w+)(?:\{(.*)\})? \S+$", text):
        series.setdefault(name, {}).update(_names(re.findall(r"(\w+)=", labels)))
    for name in ("cartnet_problem", "cartnet_stock_conserved"):
        series.pop(name, None)  # On a busy machine, these come and go.
    types = dict(re.findall(r"(?m)^# TYPE (\w+) (\w+)$", text))
    return {"types": types, "series": series}


def _rows(text: str) -> list[Response]:
    """Read a CSV file by its column names, so that a later version may add columns."""
    text = text.removeprefix("\N{BYTE ORDER MARK}")
    separator = ";" if ";" in text.partition("\n")[0] else ","
    return list(csv.DictReader(io.StringIO(text, newline=""), delimiter=separator))


def _names(names: Iterable[str]) -> Response:
    return dict.fromkeys(names, "there")
