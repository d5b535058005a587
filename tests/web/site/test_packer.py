"""Tries every call, feed and route with the right ``packing`` alone.

The lists come from the registries, so a new entry is tried without being added here. It
must treat a packer like a caller who has no right to orders, unless it is in ``OPEN``.
"""

import csv
import json
import re
from contextlib import ExitStack
from itertools import count, product
from urllib.parse import urlencode

import msgspec
import pytest
from twisted.internet.defer import maybeDeferred

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.arguments import struct_fields
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.orders.packing import ABSENT
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.routes import ROUTES
from cartnet.web.woocommerce import api as woocommerce
from cartnet.web.woocommerce.wire import PREFIX as WOOCOMMERCE
from tests.fake_stripe.server import FakeStripe
from tests.shop.accounts.staff_arguments import ARGUMENTS
from tests.shop.api.groups_fixture import STRANGER
from tests.shop.books.bookshop import ADDRESS
from tests.shop.order_table.kinds import TWO_MUGS
from tests.shop.order_table.shop import BUYER, REFERENCE
from tests.shop.order_table.steps import STEPS
from tests.shop.orders.packing_shop import PIA, PackingShop
from tests.shop.pictures.replicas import PictureGroup
from tests.shop.staff_orders.entries import token
from tests.web.http_harness import MarketConsole, asset_folder
from tests.web.websocket_harness import WebSocketTestClient

pytestmark = pytest.mark.full

EVERY_CALL = CALLS | CONSOLE_CALLS
PUBLIC = {name: call for name, call in EVERY_CALL.items() if call.access != "replica"}
API_ROUTES = {f"{each.method} /api/v1{each.path}": each for each in ROUTES}

OPEN = {
    *("find_orders", "get_order", "get_order_counts", "mark_order", "ship_order"),
    *("GET /api/v1/shipments.csv", "POST /api/v1/shipments.csv"),
}

FOR_ALL_STAFF = {"begin_totp", "confirm_totp"}
"""The calls by which any staff member, but no customer, secures her own login."""

SECRET = "hidden-from-her"
"""Part of each hidden field, and of each order that she may not read."""

VALUES = {
    "access_key": 32 * "a",
    "country": "DE",
    "addresses": ["127.0.0.1:1"],
    "command": "kill",
    "email": f"{SECRET}@example.org",
    "ids": ["mug"],
    "item": "mug",
    "items": ["mug"],
    "name": "s3",
    "new_password": PIA["password"],
    "part": 0,
    "password": PIA["password"],
    "path": "/a",
    "quantity": 1,
    "rating": 5,
    "seconds": 1,
    "texts": [],
    "user": "carl",
    "username": "carl",
}
"""A valid value for each argument that ``ARGUMENTS`` lacks."""

MORE_ARGUMENTS = {
    "merge_cart": {"items": [{"item": "mug", "quantity": 1}]},
    "request_reset": {"username": "nobody"},
    "control_shard": {"command": "close"},
}

KINDS = ("account", "token")


class Desk:
    """A shop's web server, with one order to pack and one that she may not read."""

    def __init__(self, shop, console):
        self.shop, self.console, self._ids = shop, console, count(1)
        self.order = shop.paid()
        shop.staff("note_order", order=self.order, internal_note=SECRET)
        [invoice] = shop.staff("issue_invoice", order=self.order)["documents"]
        self.invoice = invoice["id"]
        hidden = {"address": ADDRESS | {"name": SECRET}}
        shop.enter(TWO_MUGS | hidden, contact={"email": VALUES["email"]})
        shop.staff("put_item", item="x", name=SECRET, price=1, stock=1, hidden=True)
        shop.ask(
            "create_account", **PIA | {"username": "carl", "email": VALUES["email"]}
        )
        shop.ask("create_account", **PIA | {"username": "cleo"})
        self._other_token = token(shop, "monitor", "cluster")

    def sessions(self, kind):
        """Return a packer's session, and that of a caller with whom to compare her."""
        if kind == "token":
            return self.shop.token, self._other_token
        logins = PIA, PIA | {"username": "cleo"}
        return [self.shop.ask("login", **each)["session"] for each in logins]

    def arguments(self, call):
        """Return valid arguments, which name a real order and another's account."""
        fields = {each.encode_name: each for each in struct_fields(call.arguments)}
        given = ARGUMENTS.get(call.name, {}) | MORE_ARGUMENTS.get(call.name, {})
        values = VALUES | {"order": self.order, "document": self.invoice}
        for name, field in fields.items():
            is_wanted = field.required or (
                name in ("order", "user") and call.name not in OPEN
            )
            if is_wanted and name not in call.trusted_fields:
                given = {name: values.get(name, "x")} | given
        given |= {"order": self.order} if "order" in given else {}
        call.decode(json.dumps(given).encode(), trusted=False)
        return given

    def check(self, body):
        assert SECRET not in body
        assert REFERENCE not in body

    def send_over_socket(self, call, args, session):
        """Return the outcome of a call. A feed gets some time to send its events."""
        client = WebSocketTestClient(self.console, "127.0.0.1", {})
        assert client.status() == 101
        key = {"key": f"k{next(self._ids)}"} if call.command else {}
        client.request(1, call.name, args=args, session=session, **key)
        self.shop.run(0.3)
        messages = client.received()
        client.disconnect()
        self.check(json.dumps(messages))
        return messages[0].get("error", {}).get("code", "ok")

    def request(self, method, path, session, body=None):
        connection = self.console.connect(secure=True)
        connection.send(method, path, body, Authorization=f"Bearer {session}")
        for _ in range(100):
            if not connection.has_response:
                self.shop.run(0.05)
        self.shop.run(0.1)
        response = connection.open_response()
        body = response.read().decode(errors="replace")
        self.check(body)
        return response.status, body

    def try_route(self, endpoint, session):
        """Return the status of a request to a route."""
        method, path = endpoint.split()
        values, body = {"id": self.order, "document": self.invoice}, None
        if route := API_ROUTES.get(endpoint):
            args = self.arguments(route.call)
            values = {at: args.pop(name) for at, name in route.path_fields.items()}
            if route.is_write:
                body = args
            else:
                path += f"?{urlencode(args, doseq=True)}"
        elif method != "GET":
            body = b"Order ID,Tracking Number\n999,T-1\n"
        path = re.sub(r"{(\w+:)?(\w+)}", lambda m: str(values.get(m[2], 1)), path)
        return self.request(method, path, session, body)[0]

    def events(self):
        self.shop.run(1)
        return self.shop.staff("list_order_events")["events"]


@pytest.fixture
def desk(tmp_path):
    with FakeStripe() as stripe, ExitStack() as stack:
        pictures = PictureGroup(tmp_path / "pictures").library
        stack.callback(pictures.stop)
        shop = PackingShop(stripe)
        console = MarketConsole(shop, asset_folder(tmp_path), pictures=pictures)
        stack.callback(console.stop)
        yield Desk(shop, console)


def is_for_staff(call):
    return call.access in ("staff", "operator")


@pytest.mark.parametrize("kind", KINDS)
def test_calls_and_feeds(desk, kind):
    before = desk.events()
    for name, call in PUBLIC.items():
        if name in OPEN | FOR_ALL_STAFF:
            continue
        args = desk.arguments(call)
        hers, other = desk.sessions(kind)
        expected = "forbidden"
        if not is_for_staff(call):
            expected = desk.send_over_socket(call, args, other)
            assert expected != "internal", name
        assert desk.send_over_socket(call, args, hers) == expected, name
    assert desk.events() == before

    for name in sorted(OPEN & PUBLIC.keys()):
        call, (hers, _) = PUBLIC[name], desk.sessions(kind)
        assert desk.send_over_socket(call, desk.arguments(call), hers) == "ok", name


@pytest.mark.parametrize("kind", KINDS)
def test_http_routes(desk, kind):
    rules = desk.console.site._api._app.url_map.iter_rules()
    endpoints = [rule.endpoint for rule in rules]
    assert {*API_ROUTES} <= {*endpoints}
    before, later = desk.events(), []
    for endpoint in endpoints:
        call = API_ROUTES[endpoint].call if endpoint in API_ROUTES else None
        if (call.name if call else endpoint) in OPEN:
            later.append(endpoint)
            continue
        if call and call.name in FOR_ALL_STAFF:
            continue
        hers, other = desk.sessions(kind)
        expected = 403
        if not (call and is_for_staff(call)):
            expected = desk.try_route(endpoint, other)
        assert desk.try_route(endpoint, hers) == expected, endpoint
    assert desk.events() == before

    assert len(later) == len(OPEN)
    for endpoint in later:
        assert desk.try_route(endpoint, desk.sessions(kind)[0]) == 200, endpoint


def test_woocommerce_routes(desk):
    for route in woocommerce.ROUTES:
        path = re.sub(r"{\w+}", "1", route.pattern)
        path = path if path.startswith("/") else f"{WOOCOMMERCE}/{path}"
        query = f"consumer_key=printer&consumer_secret={desk.shop.token}"
        for url in (path, f"{path}?{query}"):
            assert desk.request(route.method, url, desk.shop.token)[0] == 401, url


def test_calls_straight_to_a_group(desk):
    """A group does not know her rights, and accepts ``as_packer`` from no client."""
    shop, before = desk.shop, desk.events()

    def outcome(group, call, args, session):
        request = Request(1, call.name, msgspec.Raw(msgspec.json.encode(args)), session)
        try:
            response = shop.wait(maybeDeferred(group.call, request, STRANGER))
        except ApiError as error:
            return error.code
        desk.check(repr(response))
        return "ok"

    for call in CALLS.values():
        if call.right is None and call.access not in ("operator", "replica"):
            continue
        attempts = [{}] if call.access == "replica" else [desk.arguments(call)]
        if "as_packer" in call.trusted_fields:
            attempts.append(attempts[0] | {"as_packer": True})
        for group, args in product(shop.calls.values(), attempts):
            for session in (shop.pia, shop.token):
                is_served = outcome(group, call, args, session) == "ok"
                # Any other call is about her own account.
                assert not is_served or call.group in ("account", "session"), call.name
    assert desk.events() == before


def test_her_label_file_is_the_operators(desk):
    shop = desk.shop
    waiting, refunded = shop.paid(), shop.paid()
    STEPS["adding"].take(shop, waiting)
    shop.staff("refund_order", order=refunded, lines=[{"item": "mug", "quantity": 1}])
    shop.enter(TWO_MUGS | BUYER, invoice_days=14, discount_percent="10")
    shop.method = "on_delivery"
    STEPS["adding"].take(shop, shop.check_out("mug"))
    shop.paid()

    for query, rows in (("", 5), ("skip_warnings=false", 6)):
        path = f"/api/v1/shipments.csv?{query}"
        hers = desk.request("GET", path, shop.token)
        assert hers == desk.request("GET", path, shop.operator)
        assert hers[1].count("\n") == 1 + rows


def test_her_files_reach_only_her_orders(desk):
    shop, path = desk.shop, "/api/v1/shipments.csv"
    rows = b"Order ID,Tracking Number\n1,T-1\n2,T-2\n"
    report = json.loads(desk.request("POST", path, shop.token, rows)[1])

    outcomes = [row["reason"] or row["outcome"] for row in report["rows"]]
    assert outcomes == ["ship", ABSENT]
    assert shop.get(desk.order)["tracking"] == "T-1"
    assert desk.request("GET", f"{path}?orders=2", shop.token)[0] == 404
    status, shipped = desk.request("GET", f"{path}?orders=1", shop.token)
    assert status == 200
    assert [row["Value"] for row in csv.DictReader(shipped.splitlines())] == [""]
