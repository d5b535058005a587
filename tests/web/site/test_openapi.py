"""The OpenAPI document and the API agree with each other."""

import re
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.shop.assembly.definitions import CALLS
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.routes import PREFIX, ROUTES
from cartnet.web.site.file_routes import FILE_ROUTES
from cartnet.web.site.openapi import document
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import PASSWORD, ConsoleHarness, asset_folder
from tests.web.site.openapi_client import Contract, needs_session

pytestmark = pytest.mark.standard

SAMPLES = {
    "{item}": "A",
    "{id}": "s1-1",
    "{name}": "s1r0",
    "{command}": "pause",
    "{group}": "s1",
    "{shard}": "s1",
    "{action}": "close",
    "{batch}": "spring",
    "{user}": "ann",
    "{country}": "DE",
    "{code}": "SPRING",
    "{sale}": "spring",
    "{slug}": "terms",
    "{document}": "1-0",
}
BODIES: dict[str, Any] = {
    "create_account": {"username": "ann", "password": PASSWORD},
    "login": {"username": "ann", "password": PASSWORD},
    "begin_totp": {"password": PASSWORD},
    "confirm_totp": {"code": "123456"},
    "disable_totp": {"password": PASSWORD, "code": "123456"},
    "require_totp": {"required": False},
    "discard_withdrawals": {"withdrawals": ["0" * 16]},
    "put_item": {"name": "Apple", "price": 1, "stock": 2},
    "change_item": {"price": 2},
    "change_items": {"items": [{"ids": ["A"], "price": 3}]},
    "rename_category": {"category": "Hats", "to": "Caps"},
    "preview_description": {"text": "Fine."},
    "add_to_cart": {"item": "A", "quantity": 1},
    "set_quantity": {"quantity": 2},
    "set_cart_texts": {"texts": []},
    "release_preorders": {"item": "A"},
    "announce_preorder_delay": {"item": "A"},
    "checkout": {},
    "quote": {},
    "send_test_mail": {},
    "change_settings": {"expected_version": 0},
    "resolve_unmatched_payment": {"order": "s1-1", "reference": "r"},
    "put_discount": {"percent": "10"},
    "put_sale": {"percent": "10"},
    "preview_sale": {"sale": "x", "percent": "10"},
    "put_webhook": {"url": "http://localhost:1/", "paused": True},
    "remove_webhook": {"webhook": 1},
    "put_page": {"title": "Terms", "text": "None."},
    "preview_mail": {"kind": "shipped", "text": "Enjoy."},
    "preview_page": {"text": "None."},
    "put_redirects": {"redirects": [{"source": "/a", "target": "/"}]},
    "submit_product_review": {"item": "A", "rating": 1},
    "list_own_product_reviews": {},
    "list_order_withdrawals": {},
    "get_product_ratings": {"items": ["A"]},
    "change_product_review": {"reply": "Thank you."},
    "remove_redirect": {"source": "/a"},
    "record_last_imports": {"items": [{"item": "A", "stock": 1}]},
    "add_delivery": {"batch": "b", "quantities": {"A": 1}},
    "find_delivered_lines": {"items": ["A"]},
    "find_picture_copies": {"urls": ["https://a.example/a"]},
    "use_picture_copy": {
        "url": "https://a.example/a",
        "picture": f"{'0' * 32}.jpg",
        "items": ["A"],
    },
    "set_next_order_number": {"number": 1000},
    "create_order": {"lines": [{"item": "A", "quantity": 1}]},
    "quote_order": {"lines": [{"item": "A", "quantity": 1}]},
    "quote_exchange": {
        "returned": [{"item": "A", "quantity": 1}],
        "lines": [{"item": "A", "quantity": 1}],
    },
    "move_payment": {"to": 2},
    "refund_order": {"amount": 1},
    "start_invoice_series": {"prefix": "R-", "first": 1},
    "correct_order": {"vat_id": "DE123456789"},
    "swap_items": {"swaps": [{"item": "A", "quantity": 1, "to": "B"}]},
    "note_order": {"internal_note": "Call first."},
    "keep_order": {"access_key": "a"},
    "export_account": {"user": "ann"},
    "export_guest": {"email": "ann@example.com"},
    "erase_guest": {"email": "ann@example.com"},
    "unsubscribe": {"unsubscribe_token": "a"},
    "unsubscribe_customer": {"email": "ann@example.com"},
    "withdraw": {"name": "Ann", "email": "ann@example.com", "contract": "1"},
    "extend_payment": {"pay_by": 1},
    "transfer": {"to": "s1r1"},
    "create_shard": {"name": "s2", "addresses": ["127.0.0.1:1"]},
    "mark_order": {"delivery": "packed"},
    "confirm_payment": {"amount": 1, "reference": "r1"},
    "create_app_key": {"name": "erp", "scope": "read"},
    "change_app": {"holds": False},
    "create_token": {"name": "parcels", "rights": ["orders"]},
    "put_staff": {"rights": ["orders"]},
    "stage_items": {"part": 0, "items": [{"item": "A", "price": 1}]},
    "import_items": {"parts": 1},
    "add_import_items": {"part": 0, "items": [{"item": "A", "price": 1}]},
    "commit_import": {"count": 1},
    "merge_cart": {"items": [{"item": "A", "quantity": 1}]},
    "change_password": {"password": PASSWORD, "new_password": PASSWORD},
    "change_account": {"email": "ann@example.com"},
    "request_reset": {"username": "ann"},
    "create_reset": {"user": "ann"},
    "reset_password": {
        "username": "ann",
        "reset_token": "none",
        "password": PASSWORD,
    },
}
TAKE_SESSION_OR_ACCESS_KEY = {
    *("start_payment", "check_payment", "get_document", "download_document"),
    *("get_transfer_qr", "submit_product_review", "list_own_product_reviews"),
    "list_order_withdrawals",
}
NOT_BY_HTTP = {
    *("watch_inventory", "watch_cart", "watch_cluster", "cancel", "get_log"),
    "get_history",
    *("stage_tax_rates", "switch_tax_table"),
    *("check_redirect_targets", "list_item_ids", "watch_items"),
    *("match_reviewed_products", "check_uploaded_reviews", "add_uploaded_reviews"),
    *("ping", "status", "heartbeat", "update_inventory", "watch_orders"),
}


def fill(path: str) -> str:
    """Replace a path's parameters with valid values."""
    path = path.replace("/withdrawals/{id}", f"/withdrawals/{'0' * 16}")
    return re.sub(r"{\w+}", lambda found: SAMPLES[found[0]], path)


class DocumentTests(SynchronousTestCase):
    """The contents of the OpenAPI document."""

    def setUp(self) -> None:
        library = PictureGroup(Path(self.mktemp())).library
        self.addCleanup(library.stop)
        self.console = ConsoleHarness(
            asset_folder(Path(self.mktemp())), pictures=library
        )
        self.addCleanup(self.console.stop)
        self.document: Any = self.console.api("GET", "/openapi.json").json
        self.operations = {
            (method.upper(), path): operation
            for path, item in self.document["paths"].items()
            for method, operation in item.items()
        }

    def test_every_route_is_described(self) -> None:
        """The document lists every route once, including file routes and itself."""
        routes = [(route.method, f"{PREFIX}{route.path}") for route in ROUTES]
        files = (
            "openapi.json",
            "orders.csv",
            "documents.zip",
            "orders/{id}/documents/{document}.pdf",
        )
        routes += [("GET", f"{PREFIX}/{name}") for name in files]
        routes += [(route.method.upper(), route.path) for route in FILE_ROUTES]

        self.assertEqual(sorted(self.operations), sorted(routes))
        names = [each["operationId"] for each in self.operations.values()]
        self.assertEqual(len(set(names)), len(names))

    def test_every_call_has_a_route(self) -> None:
        """Every call has a route, except those for WebSockets or replicas only."""
        definitions = [*CALLS.values(), *CONSOLE_CALLS.values()]
        calls = {
            each.name for each in definitions if each.access != "replica"
        } - NOT_BY_HTTP

        self.assertEqual(sorted(route.call.name for route in ROUTES), sorted(calls))

    def test_a_code_with_nul_is_invalid(self) -> None:
        """The API refuses NUL in any string, so the schema of a code must, too."""
        for path in ("/session", "/account/totp/disable"):
            body = self.operations["POST", f"{PREFIX}{path}"]["requestBody"]
            schema = body["content"]["application/json"]["schema"]
            code = schema["properties"]["code"]
            self.assertTrue(jsonschema_rs.is_valid(code, "123 456"))
            self.assertFalse(jsonschema_rs.is_valid(code, "123\0"))

    def test_every_operation_responds_as_documented(self) -> None:
        """Every operation responds with its documented status, headers and body.

        The ids are invented, so many of the responses are errors. See
        ``test_openapi_results.py`` for each operation's success.
        """
        contract = Contract(self.document)
        for (method, path), operation in self.operations.items():
            call = operation["operationId"]
            token = self.console.token()
            definition = CONSOLE_CALLS.get(call) or CALLS.get(call)
            if definition is not None and definition.access in ("staff", "operator"):
                token = self.console.operator()
            response = self.console.request(
                method, fill(path), BODIES.get(call), Authorization=f"Bearer {token}"
            )
            self.assertLess(response.status, 500, call)
            contract.check_response(call, response)

    def test_requests_are_described_as_they_are_checked(self) -> None:
        """An operation's fields and parameters match its call's arguments."""
        for route in ROUTES:
            operation = self.operations[route.method, f"{PREFIX}{route.path}"]
            named = {
                route.path_fields.get(each["name"], each["name"])
                for each in operation["parameters"]
                if each["in"] != "header" and each["name"] != "stale"
            }
            if "requestBody" in operation:
                content = operation["requestBody"]["content"]["application/json"]
                self.assertIs(content["schema"]["additionalProperties"], False)
                named |= content["schema"]["properties"].keys()
            arguments = (
                set(route.call.arguments.__struct_fields__) - route.call.trusted_fields
            )
            self.assertEqual(named, arguments, route.call.name)

    def test_an_expected_price_alone_is_no_change(self) -> None:
        body = self.operations["PATCH", f"{PREFIX}/inventory/{{item}}"]["requestBody"]
        schema = body["content"]["application/json"]["schema"]
        schema["components"] = self.document["components"]
        for unchanged in ({}, {"price": None}, {"expected_price": 1}):
            self.assertFalse(jsonschema_rs.is_valid(schema, unchanged))
        self.assertTrue(
            jsonschema_rs.is_valid(schema, {"expected_price": 1, "price": 2})
        )

    def test_sessions(self) -> None:
        """Only operations documented as needing a session return 401."""
        for (method, path), operation in self.operations.items():
            body = BODIES.get(operation["operationId"])
            response = self.console.request(method, fill(path), body)
            if needs_session(operation):
                self.assertEqual(
                    response.status_and_code, (401, "unauthenticated"), path
                )
                self.assertIn("401", operation["responses"])
            elif operation["operationId"] in TAKE_SESSION_OR_ACCESS_KEY:
                self.assertIn("401", operation["responses"])
            elif operation["operationId"] != "login":
                self.assertNotEqual(response.status, 401, path)

    def test_cookie(self) -> None:
        """The documented cookie name is the one in use, with and without TLS."""
        over_tls: Any = self.console.request(
            "GET", f"{PREFIX}/openapi.json", secure=True
        ).json
        for description, name in (
            (self.document, "cartnet_session"),
            (over_tls, "__Host-cartnet_session"),
        ):
            schemes = description["components"]["securitySchemes"]
            self.assertEqual(schemes["cookie"]["name"], name)

    def test_published_schema_names(self) -> None:
        """The two ``Contact`` schemas keep the names under which they were released."""
        schemas = self.document["components"]["schemas"]

        self.assertEqual(
            {name for name in schemas if "." in name},
            {"cartnet.shop.answers.Contact", "cartnet.wire.arguments.Contact"},
        )

    def test_patterns(self) -> None:
        """The document contains no Python regex anchors or docstring markup."""
        text = str(document(secure=False))

        self.assertNotIn("\\A", text)
        self.assertNotIn("\\Z", text)
        self.assertNotIn(":ivar", text)
