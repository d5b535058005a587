"""Generates the OpenAPI 3.1 document from the routes and their types.

The same structs validate requests at run time, so the document cannot drift from them.
"""

from collections.abc import Container
from typing import Any, Final

import msgspec

import cartnet
from cartnet.base.docstrings import describe_json_fields
from cartnet.base.errors import Code
from cartnet.base.limits import (
    HTTP_BODY_BYTES_MAX,
    KEY_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MAX,
    PASSWORD_CHARACTERS_MIN,
    USERNAME_CHARACTERS_MAX,
)
from cartnet.importer.plan.report import Report
from cartnet.shop.carts.results import PricedCart, PricedLine
from cartnet.shop.catalogue.calls import CHANGE_ITEMS
from cartnet.shop.checkout.commands import Shortage
from cartnet.shop.documents.pdf.renderer import PDF_TYPE
from cartnet.web.files.catalogue import PROGRESS_TYPE
from cartnet.web.files.document_pdf import DOCUMENT_PDF, JSON_ROUTE
from cartnet.web.files.document_zip import DOCUMENTS_ZIP, ZIP_TYPE
from cartnet.web.files.order_export import FILTERS
from cartnet.web.http.cookies import cookie_name
from cartnet.web.http.errors import STATUS_OF
from cartnet.web.http.routes import PREFIX, ROUTES, HttpRoute
from cartnet.web.site.file_routes import FILE_ROUTES, PERIOD_CSV_QUERY, FileRoute
from cartnet.web.site.json_schemas import (
    REFERENCE_PREFIX,
    move_defaults_to_descriptions,
    normalise,
    rename_references,
)

_PUBLISHED_NAMES: Final = {
    "Contact": "cartnet.shop.answers.Contact",
    "ContactArgs": "cartnet.wire.arguments.Contact",
    "CartItemArgs": "CartItem",
    "GuestData": "Orders",
    "RequestedLineArgs": "RequestedLine",
    "StagedItemArgs": "StagedItem",
}
"""The names that earlier releases gave to schemas. Generated clients depend on them."""

_PASSWORD: Final = {
    "type": "string",
    "format": "password",
    "pattern": f"^[^\\x00]{{{PASSWORD_CHARACTERS_MIN},{PASSWORD_CHARACTERS_MAX}}}$",
    "description": f"a string of {PASSWORD_CHARACTERS_MIN} to"
    f" {PASSWORD_CHARACTERS_MAX} characters",
}

_SCHEMA_OVERRIDES: Final[dict[str, dict[str, Any]]] = {
    "username": {
        "type": "string",
        "pattern": rf"^[A-Za-z0-9._-]{{1,{USERNAME_CHARACTERS_MAX}}}$",
        "not": {"pattern": "^[Oo][Pp][Ee][Rr][Aa][Tt][Oo][Rr]$"},
        "description": f"1 to {USERNAME_CHARACTERS_MAX} characters of a-z 0-9 . _ -"
        " after NFKC and case folding; `operator` is reserved",
    },
    "password": _PASSWORD,
    "new_password": _PASSWORD,
}
"""Schemas for fields whose validation rules JSON Schema can only approximate. The
server accepts every value that these schemas permit.
"""

_KEY: Final = {
    "name": "Idempotency-Key",
    "in": "header",
    "description": "Repeating a request with the same key and arguments has no further "
    f"effect. 1 to {KEY_CHARACTERS_MAX} printable ASCII characters.",
    "schema": {
        "type": "string",
        "pattern": rf"^[!-~](?:[ -~]{{0,{KEY_CHARACTERS_MAX - 2}}}[!-~])?$",
    },
}
_STALE: Final = {
    "name": "stale",
    "in": "query",
    "description": "allow a possibly outdated response, marked `stale: true`. Such a"
    " read works even if most replicas are down",
    "schema": {"type": "boolean", "default": False},
}
_REQUEST_ID: Final = {
    "X-Request-Id": {
        "description": "the id of this request in the server's log",
        "schema": {"type": "string"},
    }
}
_BINARY: Final = {"schema": {"type": "string", "format": "binary"}}
_RETRY_AFTER: Final = {
    "Retry-After": {"description": "seconds", "schema": {"type": "integer"}}
}

_COMMON_ERRORS: Final[tuple[Code, ...]] = (
    "bad_request",
    "forbidden",
    "rate_limited",
    "unavailable",
    "overloaded",
    "timeout",
    "internal",
)
"""The error codes that any call can return."""


class Details(msgspec.Struct, omit_defaults=True):
    """Machine-readable details of an error. The fields present depend on its code.

    :ivar shortages: With ``out_of_stock``, the lines that have too little stock.
    :ivar total: With ``price_changed``, the current total.
    :ivar lines: With ``price_changed``, the lines at their current prices.
    :ivar cart: With ``cart_changed``, the current cart.
    :ivar report: The report on a catalogue file that has errors.
    :ivar retry_after: The seconds to wait before you try again.
    :ivar leader: With ``not_leader``, the leader's address if it is known.
    :ivar groups: From ``/readyz``, the groups of replicas that are unavailable.
    :ivar request_id: With ``internal``, the id to search for in the web server's log.
    :ivar upgrading: Whether the call needs a newer format version than the shop has
        yet.
    :ivar field: The path of the argument at fault, such as ``tax_rates.0.rate``.
    :ivar reason: A word that tells apart the causes of one code, such as
        ``code_expired``.
    """

    shortages: list[Shortage] = []
    total: int = 0
    lines: list[PricedLine] = []
    cart: PricedCart | None = None
    report: Report | None = None
    retry_after: float = 0
    leader: str | None = None
    groups: list[str] = []
    request_id: str = ""
    upgrading: bool = False
    field: str = ""
    reason: str = ""


class Problem(msgspec.Struct):
    """An error code with a human-readable message and machine-readable details."""

    code: Code
    message: str
    details: Details


class Error(msgspec.Struct):
    """The body of every error response."""

    error: Problem


def document(*, secure: bool) -> dict[str, Any]:
    """Build the OpenAPI document. ``secure`` selects the cookie name for HTTPS."""
    response_types = [
        route.call.response for route in ROUTES if route.call.response is not None
    ]
    response_types += [
        route.response_type for route in FILE_ROUTES if route.response_type is not None
    ]
    schemas = _response_schemas([*response_types, Error])
    argument_schemas, new_names = _nested_argument_schemas(schemas.keys())
    schemas |= argument_schemas
    paths: dict[str, dict[str, Any]] = {}
    for route in ROUTES:
        operation = _operation(route)
        if route.body_fields:
            content = operation["requestBody"]["content"]
            rename_references(content["application/json"]["schema"], new_names)
        paths.setdefault(f"{PREFIX}{route.path}", {})[route.method.lower()] = operation
    paths[f"{PREFIX}/orders.csv"] = {"get": _order_export_operation()}
    for each in FILE_ROUTES:
        paths.setdefault(each.path, {})[each.method] = _file_operation(each)
    paths[DOCUMENT_PDF] = {"get": _pdf_operation()}
    paths[DOCUMENTS_ZIP] = {"get": _zip_operation()}
    paths[f"{PREFIX}/openapi.json"] = {"get": _openapi_operation()}
    described = {
        "openapi": "3.1.0",
        "info": {
            "title": "cartnet",
            "version": cartnet.__version__,
            "description": "A replicated shop. Prices are integers in minor units"
            " (cents), and times are Unix seconds. Every error response has the"
            " schema `Error`.",
        },
        "paths": paths,
        "components": {
            "schemas": {_PUBLISHED_NAMES.get(n, n): s for n, s in schemas.items()},
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer"},
                "cookie": {
                    "type": "apiKey",
                    "in": "cookie",
                    "name": cookie_name(secure=secure),
                },
            },
        },
    }
    return _with_published_names(described)


def find_structs(types: list[Any]) -> set[type[msgspec.Struct]]:
    """Return the structs among ``types``, and all that they contain."""
    found = set()
    pending: list[object] = [msgspec.inspect.multi_type_info(types)]
    while pending:
        match each := pending.pop():
            case msgspec.inspect.StructType():
                if each.cls not in found:
                    found.add(each.cls)
                    pending += [field.type for field in each.fields]
            case msgspec.inspect.Type():
                pending += msgspec.structs.astuple(each)
            case tuple():
                pending += each
    return found


def _components(types: list[Any]) -> dict[str, Any]:
    """Return msgspec's schemas of the structs in ``types``, by their names."""
    template = f"{REFERENCE_PREFIX}{{name}}"
    return msgspec.json.schema_components(types, ref_template=template)[1]


def _response_schemas(types: list[Any]) -> dict[str, Any]:
    """Return the schemas of the responses and of their parts, by their names."""
    schemas, structs = _components(types), find_structs(types)
    _explain_fields(structs, schemas)
    for struct in structs:
        schema = schemas[struct.__name__]
        normalise(schema)
        if struct.__struct_config__.omit_defaults:
            move_defaults_to_descriptions(schema, "Omitted if `{}`.")
    schemas[Details.__name__]["additionalProperties"] = True
    return schemas


def _nested_argument_schemas(
    response_names: Container[str],
) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the schemas of the structs within request bodies, and their new names.

    A request may omit a field that every response has. So a struct with optional fields
    that occurs in both gets a second schema for requests, whose name ends in ``Args``.
    """
    types = [
        field.type
        for route in ROUTES
        for field in msgspec.structs.fields(route.call.arguments)
        if field.encode_name in route.body_fields
    ]
    schemas, structs = _components(types), find_structs(types)
    _explain_fields(structs, schemas)
    new_names = {
        struct.__name__: f"{struct.__name__}Args"
        for struct in structs
        if struct.__name__ in response_names
        and any(each.__struct_defaults__ for each in find_structs([struct]))
    }
    named = {}
    for name, schema in schemas.items():
        normalise(schema)
        for field in schema["properties"].values():
            if "default" in field and field["default"] is None:
                del field["default"]  # In any argument, null counts as omitted.
        move_defaults_to_descriptions(schema, "The default is `{}`.")
        rename_references(schema, new_names)
        title = new_names.get(name, name)
        named[title] = {**schema, "title": title}
    return named, new_names


def _explain_fields(
    structs: set[type[msgspec.Struct]], schemas: dict[str, Any]
) -> None:
    """Add the structs' ``:ivar`` texts to their schemas, in place."""
    for struct in structs:
        for name, text in describe_json_fields(struct).items():
            field = schemas[struct.__name__]["properties"][name]
            rule = field.get("description")
            field["description"] = f"{text} The value is {rule}." if rule else text


def _with_published_names(described: dict[str, Any]) -> dict[str, Any]:
    """Rename the OpenAPI document's schemas to the names that earlier releases used."""
    text = msgspec.json.encode(described).decode()
    for name, published in _PUBLISHED_NAMES.items():
        text = text.replace(
            f'"{REFERENCE_PREFIX}{name}"', f'"{REFERENCE_PREFIX}{published}"'
        )
        # Titles become class names, so the two kinds of contact must keep their own.
        if "." not in published:
            text = text.replace(f'"title":"{name}"', f'"title":"{published}"')
    return msgspec.json.decode(text, type=dict[str, Any])


def _arguments_schema(route: HttpRoute) -> dict[str, Any]:
    """Return the schema of a route's arguments. It refers to nested structs by name."""
    arguments = route.call.arguments
    components = _components([arguments])
    schema: dict[str, Any] = components[arguments.__name__]
    for name in schema["properties"].keys() & _SCHEMA_OVERRIDES.keys():
        schema["properties"][name] = dict(_SCHEMA_OVERRIDES[name])
    _explain_fields({arguments}, components)
    normalise(schema)
    return schema


def _operation(route: HttpRoute) -> dict[str, Any]:
    fields = _arguments_schema(route)
    operation: dict[str, Any] = {
        "operationId": route.call.name,
        "summary": route.call.description.partition(". ")[0],
        "description": f"{route.call.description}.",
        "tags": [route.path.split("/")[1]],
        "parameters": [
            *(_parameter(n, "path", fields, a) for n, a in route.path_fields.items()),
            *(_parameter(name, "query", fields, name) for name in route.query),
        ],
        "responses": _responses(route),
    }
    if "access_key" in route.query:
        in_header = _parameter("Access-Key", "header", fields, "access_key")
        purpose = "Takes the place of `access_key`, because proxies log queries."
        operation["parameters"].append({**in_header, "description": purpose})
    if route.call.is_read:
        operation["parameters"].append(_STALE)
    if route.takes_key:
        operation["parameters"].append(_KEY)
    if route.body_fields:
        operation["requestBody"] = _body(route, fields)
    if route.call.access != "anyone":
        operation["security"] = [{"bearer": []}, {"cookie": []}]
    elif route.call.name != "login" and (
        "401" in operation["responses"] or route.call.name == "whoami"
    ):
        # The session is optional, but OpenAPI Generator sends only what is listed.
        operation["security"] = [{}, {"bearer": []}, {"cookie": []}]
    return operation


def _order_export_operation() -> dict[str, Any]:
    """Describe the order export, which takes the filters of ``find_orders``."""
    search = next(route for route in ROUTES if route.call.name == "find_orders")
    fields = _arguments_schema(search)
    responses = _responses(search)
    text = {"text/csv": {"schema": {"type": "string"}}}
    return {
        "operationId": "export_orders",
        "summary": "Export orders as a CSV file, newest first",
        "tags": ["orders"],
        "parameters": [
            *(_parameter(name, "query", fields, name) for name in FILTERS),
            *(
                {"name": name, "in": "query", "required": False, "schema": schema}
                for name, schema in PERIOD_CSV_QUERY.items()
            ),
        ],
        "responses": {**responses, "200": {**responses["200"], "content": text}},
        "security": [{"bearer": []}, {"cookie": []}],
    }


def _file_operation(route: FileRoute) -> dict[str, Any]:
    """Describe a route that accepts or returns a file."""
    codes: set[Code] = {*_COMMON_ERRORS, "unauthenticated", *route.errors}
    if route.response_type:
        codes |= {"too_large", "not_found", "conflict"}
    by_status: dict[int, list[str]] = {}
    for code in sorted(codes):
        by_status.setdefault(STATUS_OF[code], []).append(code)
    if route.content_types:
        by_status[415] = ["bad_request"]
    text = {"text/csv": {"schema": {"type": "string"}}}
    operation: dict[str, Any] = {
        "operationId": route.name,
        "summary": route.summary,
        "description": f"{route.summary}. {route.description}".strip(),
        "tags": [route.tag],
        "parameters": [
            {"name": name, "in": "query", "required": False, "schema": schema}
            for name, schema in route.query.items()
        ],
        "responses": {
            str(route.status): {
                "description": "done",
                "headers": dict(_REQUEST_ID),
                "content": _json(route.response_type.__name__)
                if route.response_type
                else text,
            },
            **{str(each): _error(each, by_status[each]) for each in sorted(by_status)},
        },
        "security": [{"bearer": []}, {"cookie": []}],
    }
    if "progress" in route.query:
        content = operation["responses"][str(route.status)]["content"]
        content[PROGRESS_TYPE] = {"schema": {"type": "string"}}
    if route.content_types:
        operation["requestBody"] = {
            "required": True,
            "description": route.size,
            "content": dict.fromkeys(route.content_types, _BINARY),
        }
    return operation


def _pdf_operation() -> dict[str, Any]:
    """Describe the PDF download route, which has the parameters of ``get_document``."""
    operation = _operation(JSON_ROUTE)
    operation["operationId"] = "download_document"
    operation["summary"] = "Download an invoice or a credit note as a PDF file"
    operation["responses"]["200"]["content"] = {PDF_TYPE: _BINARY}
    return operation


def _zip_operation() -> dict[str, Any]:
    """Describe the ZIP download route. It takes a period, like ``get_tax_report``."""
    report = next(route for route in ROUTES if route.call.name == "get_tax_report")
    operation = _operation(report)
    summary = "Download the PDF files of a period's documents as a ZIP file"
    operation["responses"]["200"]["content"] = {ZIP_TYPE: _BINARY}
    operation["responses"] |= {
        str(STATUS_OF[code]): _error(STATUS_OF[code], [code])
        for code in ("not_found", "too_large")
    }
    return operation | {
        "operationId": "download_documents",
        "summary": summary,
        "description": f"{summary}. It needs the rights `payments` and `orders`.",
        "tags": ["documents"],
        "parameters": [
            each
            for each in operation["parameters"]
            if each.get("name") in ("since", "until")
        ],
    }


def _parameter(
    name: str, place: str, fields: dict[str, Any], argument: str
) -> dict[str, Any]:
    field = fields["properties"][argument]
    schema = field.get("anyOf", [field])[0]  # Drop the null alternative.
    parameter = {
        "name": name,
        "in": place,
        "required": place == "path" or argument in fields.get("required", ()),
        "schema": {"type": "string", **schema},
    }
    if "description" in field:
        parameter["description"] = field["description"]
    return parameter


def _body(route: HttpRoute, fields: dict[str, Any]) -> dict[str, Any]:
    required = [name for name in fields["required"] if name in route.body_fields]
    schema: dict[str, Any] = {
        "type": "object",
        "properties": {name: fields["properties"][name] for name in route.body_fields},
        "required": required,
        "additionalProperties": False,
    }
    if route.method == "PATCH" and not required and route.call is not CHANGE_ITEMS:
        # Every field is optional, but at least one is required. The lists of
        # ``change_items`` may all be empty, so it requires none.
        alternatives = [
            {"required": [name], "properties": {name: {"not": {"type": "null"}}}}
            for name in route.body_fields
            if name != "expected_price"  # It changes nothing.
        ]
        # Generators skip ``then``. They would take a bare ``anyOf`` for a union.
        schema |= {"if": {"type": "object"}, "then": {"anyOf": alternatives}}
    return {
        "required": bool(required) or "then" in schema,
        "description": f"at most {HTTP_BODY_BYTES_MAX} bytes",
        "content": {"application/json": {"schema": schema}},
    }


def _responses(route: HttpRoute) -> dict[str, Any]:
    success: dict[str, Any] = {"description": "done", "headers": dict(_REQUEST_ID)}
    if route.call.response is not None:
        success["content"] = _json(route.call.response.__name__)
    if route.call.name in ("login", "logout"):
        success["headers"]["Set-Cookie"] = {"schema": {"type": "string"}}
    codes = {*_COMMON_ERRORS, *route.call.errors}
    if route.path_fields:
        # A parameter's value may turn the path into one that does not exist.
        codes.add("not_found")
    # A public call with an ``all`` argument requires a staff session when that argument
    # is set.
    if route.call.access != "anyone" or "all" in route.call.arguments.__struct_fields__:
        codes.add("unauthenticated")
    if route.is_write:
        codes.add("too_large")
    by_status: dict[int, list[str]] = {}
    for code in sorted(codes):
        by_status.setdefault(STATUS_OF[code], []).append(code)
    if route.is_write:
        by_status[415] = ["bad_request"]
    return {
        str(route.status): success,
        **{str(each): _error(each, by_status[each]) for each in sorted(by_status)},
    }


def _error(status: int, codes: list[str]) -> dict[str, Any]:
    retry = _RETRY_AFTER if status in (429, 503) else {}
    return {
        "description": " or ".join(codes),
        "headers": {**_REQUEST_ID, **retry},
        "content": _json(Error.__name__),
    }


def _json(schema: str) -> dict[str, Any]:
    return {"application/json": {"schema": {"$ref": f"{REFERENCE_PREFIX}{schema}"}}}


def _openapi_operation() -> dict[str, Any]:
    return {
        "operationId": "describe",
        "summary": "Return this OpenAPI document",
        "tags": ["openapi.json"],
        "responses": {
            "200": {
                "description": "OpenAPI 3.1",
                "headers": dict(_REQUEST_ID),
                "content": {"application/json": {"schema": {"type": "object"}}},
            }
        },
    }
