"""An API client that checks each request and response against the OpenAPI document."""

import itertools
from copy import deepcopy
from typing import Any
from urllib.parse import quote, urlencode

import jsonschema_rs

from tests.web.http_harness import HttpResponse, MarketConsole

JSON = "application/json"
POLL_SECONDS = 0.05
POLLS_MAX = 200


class Contract:
    """Validates responses against an OpenAPI document.

    It is stricter than JSON Schema in two ways that matter to generated clients: a
    field with a default must be present, and an undocumented field must not be.

    :ivar operations: The operations by id, each with its ``method`` and ``path`` added.
    :ivar succeeded: The ids of the operations that have had a valid 2xx response.
    """

    def __init__(self, document: dict[str, Any]) -> None:
        self.operations = {
            operation["operationId"]: {**operation, "method": method, "path": path}
            for path, item in document["paths"].items()
            for method, operation in item.items()
        }
        self.succeeded: set[str] = set()
        self._validators: dict[str, Any] = {}
        self._components = deepcopy(document["components"])
        for schema in self._components["schemas"].values():
            fields = schema.get("properties", {})
            expected = [name for name in fields if "default" in fields[name]]
            schema["required"] = sorted({*schema.get("required", ()), *expected})
            schema.setdefault("additionalProperties", False)

    def check_response(self, name: str, response: HttpResponse) -> None:
        """Check the status, headers and body of a response to the named operation."""
        documented = self.operations[name]["responses"].get(str(response.status))
        assert documented, f"{name} has the undocumented status {response.status}."
        for header in documented["headers"].keys() - {"Retry-After"}:
            assert header.lower() in response.headers, f"{name} lacks {header}."
        content = documented.get("content", {})
        assert content or not response.body, f"{name} has an undocumented body."
        if content:
            kind = media_type(response)
            assert kind in content, f"{name} has the undocumented type {kind}."
            if kind == JSON:
                self.check_json(name, response.json, content[JSON]["schema"])
        if response.status < 300:
            self.succeeded.add(name)

    def check_json(self, name: str, value: Any, schema: dict[str, Any]) -> None:
        """Validate a value against one of the named operation's schemas."""
        key = str(schema)
        if key not in self._validators:
            if "$ref" in key:
                schema = {**schema, "components": self._components}
            self._validators[key] = jsonschema_rs.validator_for(schema)
        errors = [
            f"{error.instance_path}: {error.message}"
            for error in self._validators[key].iter_errors(value)
        ]
        assert not errors, f"{name} contradicts its schema: {errors}"


class Client:
    """Calls operations by their ids, and requires them to succeed as documented."""

    def __init__(self, contract: Contract, console: MarketConsole) -> None:
        self._contract = contract
        self._console = console
        self._keys = itertools.count()

    def __call__(
        self, name: str, session: str | None = None, /, **arguments: Any
    ) -> Any:
        """Call an operation, and return its JSON or bytes.

        The document decides whether an argument goes into the path, the query or the
        body. The argument ``file`` is uploaded as the first documented media type. An
        operation that needs a session gets the operator's by default.
        """
        operation = self._contract.operations[name]
        if session is None and needs_session(operation):
            session = self._console.market.operator
        headers = {"Authorization": f"Bearer {session}"} if session else {}
        path, query = operation["path"], {}
        for parameter in operation.get("parameters", ()):
            field = parameter["name"]
            if parameter["in"] == "path":
                path = path.replace(f"{{{field}}}", quote(arguments.pop(field)))
            elif field in arguments:
                query[field] = arguments.pop(field)
            elif field == "Idempotency-Key":
                headers[field] = str(next(self._keys))
        if query:
            path += f"?{urlencode(query)}"
        body = arguments or None
        content = operation.get("requestBody", {}).get("content", {})
        if "file" in arguments:
            body, headers["Content-Type"] = arguments["file"], next(iter(content))
        elif arguments:
            self._contract.check_json(name, body, content[JSON]["schema"])

        response = self._request(operation["method"].upper(), path, body, headers)
        assert response.status < 300, f"{name} failed: {response.body!r}"
        self._contract.check_response(name, response)
        return response.json if media_type(response) == JSON else response.body

    def _request(
        self, method: str, path: str, body: Any, headers: dict[str, str]
    ) -> HttpResponse:
        """Send a request, and advance the clock until its response is complete.

        With HTTP/1.0, a streamed file is not chunked, and ends with the connection.
        """
        connection = self._console.connect()
        connection.send(method, path, body, http_version="1.0", **headers)
        for _ in range(POLLS_MAX):
            if not connection.is_open:
                response = connection.read_response()
                response.body += connection.transport.value()
                return response
            self._console.clock.advance(POLL_SECONDS)
        raise AssertionError(f"The response to {method} {path} never ended.")


def needs_session(operation: dict[str, Any]) -> bool:
    """Return whether an operation is documented as closed to anonymous callers."""
    return {} not in operation.get("security", [{}])


def media_type(response: HttpResponse) -> str:
    """Return a response's content type without its parameters."""
    return response.headers.get("content-type", "").partition(";")[0]
