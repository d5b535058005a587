"""The HTTP API: each route's behaviour, its errors, and what it must not reveal."""

from pathlib import Path
from typing import Any
from unittest.mock import ANY

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import HTTP_BODY_BYTES_MAX
from cartnet.web.site.app import OLD_SESSION_SECONDS_MAX
from cartnet.web.site.request_queue import RequestQueue
from tests.web.http_harness import (
    HOST,
    OPERATOR_PASSWORD,
    PASSWORD,
    ConsoleHarness,
    HttpResponse,
    asset_folder,
)

pytestmark = pytest.mark.standard

ANN = {"username": "ann", "password": PASSWORD}


class ApiTestCase(SynchronousTestCase):
    """A base class with an in-memory console and shop."""

    def setUp(self) -> None:
        self.console = ConsoleHarness(asset_folder(Path(self.mktemp())), "let-me-see")
        self.addCleanup(self.console.stop)
        self.api = self.console.api

    def as_user(
        self, token: str, method: str, path: str, body: Any = None
    ) -> HttpResponse:
        return self.api(method, path, body, Authorization=f"Bearer {token}")


class AccountTests(ApiTestCase):
    """Accounts and sessions."""

    def test_account(self) -> None:
        """Creating an account works once, and a taken username is a conflict."""
        created = self.api("POST", "/accounts", ANN)
        again = self.api("POST", "/accounts", {**ANN, "password": "another one"})

        self.assertEqual(created.status, 201)
        self.assertEqual(created.json, {"user": "ann", "shard": "s1"})
        self.assertEqual(again.status_and_code, (409, "username_taken"))

    def test_login(self) -> None:
        """A login returns the token and sets it as a cookie that no script can read."""
        self.api("POST", "/accounts", ANN)

        response = self.api("POST", "/session", ANN)

        token = response.json["session"]
        self.assertEqual(response.status, 200)
        self.assertEqual(response.json["user"], "ann")
        self.assertEqual(
            response.headers["set-cookie"].lower(),
            f"cartnet_session={token}; path=/; max-age=2592000; httponly;"
            " samesite=strict".lower(),
        )

    def test_login_over_tls(self) -> None:
        """Over TLS the cookie has the ``__Host-`` prefix and the Secure flag."""
        self.api("POST", "/accounts", ANN)

        response = self.console.request("POST", "/api/v1/session", ANN, secure=True)

        cookie = response.headers["set-cookie"]
        self.assertTrue(cookie.startswith("__Host-cartnet_session=s1."), cookie)
        self.assertIn("; Secure", cookie)
        self.assertIn("max-age", response.headers["strict-transport-security"])

    def test_wrong_password(self) -> None:
        """A wrong password and an unknown username get the same response."""
        self.api("POST", "/accounts", ANN)

        wrong = self.api("POST", "/session", {**ANN, "password": "not her own"})
        unknown = self.api("POST", "/session", {**ANN, "username": "bob"})

        self.assertEqual(wrong.status_and_code, (401, "unauthenticated"))
        self.assertEqual(wrong.body, unknown.body)
        self.assertEqual(wrong.headers["www-authenticate"], "Bearer")
        self.assertNotIn("set-cookie", wrong.headers)

    def test_too_many_failures(self) -> None:
        """Repeated failed logins are rate-limited with a Retry-After header."""
        self.api("POST", "/accounts", ANN)
        for _ in range(6):
            response = self.api("POST", "/session", {**ANN, "password": "not her own"})

        self.assertEqual(response.status_and_code, (429, "rate_limited"))
        self.assertGreaterEqual(int(response.headers["retry-after"]), 1)

    def test_device_that_has_logged_in_before(self) -> None:
        """A device cookie lets its user log in despite a password guesser."""
        self.api("POST", "/accounts", ANN)
        wire = self.console.connect()
        wire.send("POST", "/api/v1/session", ANN)
        raw_response = wire.transport.value().decode()
        token = wire.read_response().json["session"]
        self.assertIn(
            f"Set-Cookie: cartnet_device={token}; Path=/; Max-Age=31536000; HttpOnly;"
            " SameSite=strict\r\n",
            raw_response,
        )
        self.api("DELETE", "/session", Cookie=f"cartnet_session={token}")
        for _ in range(6):
            self.api("POST", "/session", {**ANN, "password": "not her own"})

        stranger = self.api("POST", "/session", ANN)
        ann = self.api("POST", "/session", ANN, Cookie=f"cartnet_device={token}")

        self.assertEqual(stranger.status_and_code, (429, "rate_limited"))
        self.assertEqual(ann.status, 200)

    def test_guessing_through_a_proxy(self) -> None:
        """Guessing is limited by address, except behind an untrusted local proxy."""
        self.api("POST", "/accounts", ANN)
        guess, proxied = "not her own", {"X-Forwarded-For": "192.0.2.7"}

        def statuses(address: str, **headers: str) -> set[int]:
            names = [f"user{number}" for number in range(30)]
            return {
                self.console.request(
                    "POST",
                    "/api/v1/session",
                    {"username": name, "password": guess},
                    address=address,
                    **headers,
                ).status
                for name in names
            }

        self.assertEqual(statuses("127.0.0.1", **proxied), {401})
        self.assertEqual(self.api("POST", "/session", ANN, **proxied).status, 200)
        self.assertEqual(statuses("127.0.0.1"), {401, 429})
        self.assertEqual(statuses("192.0.2.8", **proxied), {401, 429})

    def test_whoami(self) -> None:
        """GET /session returns the user of a cookie or token, or else null."""
        token = self.console.token()

        by_cookie = self.api("GET", "/session", Cookie=f"cartnet_session={token}")
        by_token = self.as_user(token, "GET", "/session")
        nobody = self.api("GET", "/session")
        dead = self.as_user("s1.dead", "GET", "/session")
        garbled = self.api("GET", "/session", Cookie="cartnet_session=\xe9 ")

        twice = f"cartnet_session={token}; cartnet_session=s1.other"
        first = self.api("GET", "/session", Cookie=twice)

        self.assertEqual(by_cookie.json, {"user": "ann", "shard": "s1"})
        # The first cookie wins, as for WebSockets: browsers send the most specific one
        # first.
        self.assertEqual(first.json, by_cookie.json)
        self.assertEqual(by_token.json, by_cookie.json)
        for each in (nobody, dead, garbled):
            self.assertEqual((each.status, each.json), (200, {"user": None}))

    def test_logout(self) -> None:
        """A logout ends the session and clears the cookie."""
        token = self.console.token()

        cookie = f"cartnet_session={token}"

        out = self.api("DELETE", "/session", Cookie=cookie)
        after = self.as_user(token, "GET", "/cart")
        again = self.api("DELETE", "/session", Cookie=cookie)

        self.assertEqual((out.status, out.body), (204, b""))
        self.assertIn("cartnet_session=; ", out.headers["set-cookie"])
        self.assertIn("Max-Age=0", out.headers["set-cookie"])
        self.assertEqual(after.status_and_code, (401, "unauthenticated"))
        self.assertEqual(again.status_and_code, (401, "unauthenticated"))
        self.assertIn("Max-Age=0", again.headers["set-cookie"])

    def test_logout_by_token(self) -> None:
        """A logout by token clears the cookie only if it holds the same session."""
        one, other = self.console.token(), self.console.token()

        kept = self.api(
            "DELETE",
            "/session",
            Authorization=f"Bearer {one}",
            Cookie=f"cartnet_session={other}",
        )
        dead = self.api(
            "DELETE",
            "/session",
            Authorization=f"Bearer {one}",
            Cookie=f"cartnet_session={other}",
        )
        own = self.api(
            "DELETE",
            "/session",
            Authorization=f"Bearer {other}",
            Cookie=f"cartnet_session={other}",
        )

        self.assertEqual((kept.status, dead.status, own.status), (204, 401, 204))
        self.assertNotIn("set-cookie", kept.headers)
        self.assertNotIn("set-cookie", dead.headers)
        self.assertIn("Max-Age=0", own.headers["set-cookie"])

    def test_login_ends_the_session_it_came_with(self) -> None:
        """Logging in again ends the old session and issues a new token."""
        old = self.console.token()

        new = self.api("POST", "/session", ANN, Cookie=f"cartnet_session={old}")

        self.assertNotEqual(new.json["session"], old)
        self.assertEqual(self.as_user(old, "GET", "/cart").status, 401)
        self.assertEqual(self.as_user(new.json["session"], "GET", "/cart").status, 200)

    def test_login_does_not_wait_for_old_logout(self) -> None:
        """A login succeeds even if ending the old session hangs."""
        old = self.console.token()
        self.console.calls.holds = "logout"
        wire = self.console.connect()

        wire.send("POST", "/api/v1/session", ANN, Cookie=f"cartnet_session={old}")
        self.assertFalse(wire.has_response)
        self.console.clock.advance(OLD_SESSION_SECONDS_MAX)

        self.assertEqual(wire.read_response().status, 200)

    def test_dead_cookie_at_login(self) -> None:
        """An invalid session cookie does not prevent a login."""
        self.api("POST", "/accounts", ANN)
        for cookie in ("s1.dead", "nonsense", "\xff", "x" * 300):
            given = f"cartnet_session={cookie}"
            response = self.api("POST", "/session", ANN, Cookie=given)
            self.assertEqual(response.status, 200, cookie)

    def test_names_are_folded(self) -> None:
        """Usernames are compared after Unicode normalisation and case folding."""
        self.api("POST", "/accounts", ANN)

        response = self.api("POST", "/session", {**ANN, "username": "\uff21NN"})

        self.assertEqual(response.json["user"], "ann")

    def test_account_deletion(self) -> None:
        """Deleting an account requires its password and ends the session."""
        bearer = f"Bearer {self.console.token()}"
        codes = []
        for password in ("not this one", PASSWORD, PASSWORD):
            response = self.console.api(
                "DELETE", "/account", {"password": password}, Authorization=bearer
            )
            codes.append(response.status)

        self.assertEqual(codes, [403, 204, 401])

    def test_staff_by_any_spelling(self) -> None:
        """Permissions are granted and revoked under the normalised username."""
        self.console.token("ann")
        bearer = f"Bearer {self.console.operator()}"
        for rights in (["orders"], []):
            response = self.console.api(
                "PUT", "/staff/Ann", {"rights": rights}, Authorization=bearer
            )
            member = {"user": "ann", "rights": rights, "version": ANY}
            staff = [member] if rights else []
            self.assertEqual(response.json, {"staff": staff})


class CartTests(ApiTestCase):
    """Carts and orders."""

    def setUp(self) -> None:
        super().setUp()
        self.token = self.console.token()

    def request(
        self, method: str, path: str, body: Any = None, **headers: str
    ) -> HttpResponse:
        headers["Authorization"] = f"Bearer {self.token}"
        return self.api(method, path, body, **headers)

    def test_cart(self) -> None:
        """Every cart change responds with the updated cart."""
        empty = self.request("GET", "/cart")
        added = self.request("POST", "/cart/items", {"item": "A", "quantity": 2})
        more = self.request("POST", "/cart/items", {"item": "A", "quantity": 1})
        changed = self.request("PUT", "/cart/items/A", {"quantity": 5})
        removed = self.request("DELETE", "/cart/items/A")

        self.assertEqual((empty.status, empty.json["items"]), (200, []))
        line = {"item": "A", "name": "Item A", "quantity": 2, "price": 100}
        self.assertEqual((added.status, added.json["items"]), (200, [line]))
        self.assertEqual(more.json["total"], 300)
        self.assertEqual(changed.json["total"], 500)
        self.assertEqual((removed.status, removed.json["items"]), (200, []))

    def test_whole_numbers(self) -> None:
        """A whole-number float is accepted as an integer in nested objects too."""
        bearer = f"Bearer {self.console.token()}"
        items = {"items": [{"item": "A", "quantity": 2.0}]}
        cart = self.console.api("POST", "/cart/merge", items, Authorization=bearer)

        self.assertEqual(cart.json["items"][0]["quantity"], 2)

    def test_checkout(self) -> None:
        """A checkout creates an order that can be listed and fetched."""
        self.request("POST", "/cart/items", {"item": "A", "quantity": 2})

        order = self.request("POST", "/checkout", {"expected_total": 200})
        orders = self.request("GET", "/orders")
        one = self.request("GET", f"/orders/{order.json['id']}")

        self.assertEqual((order.status, order.json["status"]), (201, "placed"))
        self.assertEqual(orders.json, {"orders": [order.json], "next": None})
        self.assertEqual(one.json, order.json)

    def test_checkout_needs_no_body(self) -> None:
        self.request("POST", "/cart/items", {"item": "A", "quantity": 1})

        self.assertEqual(self.request("POST", "/checkout").status, 201)

    def test_idempotency_key(self) -> None:
        """A retry gets the same result; another call with its key conflicts."""
        self.request("POST", "/cart/items", {"item": "A", "quantity": 1})

        first = self.request("POST", "/checkout", {}, Idempotency_Key="my order 1")
        again = self.request("POST", "/checkout", {}, Idempotency_Key="my order 1")
        other = self.request("DELETE", "/cart/items/A", Idempotency_Key="my order 1")

        self.assertEqual(again.json, first.json)
        self.assertEqual(other.status_and_code, (409, "conflict"))

    def test_key_of_an_item_that_is_gone(self) -> None:
        """A retry gets its stored result even after the item was removed."""
        added = {"item": "C", "quantity": 1}
        missing = {"item": "Z", "quantity": 1}
        self.request("POST", "/cart/items", added, Idempotency_Key="added")
        self.request("PUT", "/cart/items/C", {"quantity": 2}, Idempotency_Key="set")
        self.request("POST", "/cart/items", missing, Idempotency_Key="missing")
        operator = self.console.operator()
        self.assertEqual(self.as_user(operator, "DELETE", "/inventory/C").status, 200)
        self.console.refresh_catalogue()
        self.console.shop.inventory.elect(None)

        first = self.request("POST", "/cart/items", added, Idempotency_Key="added")
        then = self.request(
            "PUT", "/cart/items/C", {"quantity": 2}, Idempotency_Key="set"
        )
        third = self.request("POST", "/cart/items", missing, Idempotency_Key="missing")
        other = self.request("POST", "/cart/items", missing, Idempotency_Key="added")
        new = self.request("POST", "/cart/items", added, Idempotency_Key="new")

        line = {"item": "C", "name": None, "quantity": 2, "price": None}
        self.assertEqual((first.status, first.json["items"]), (200, [line]))
        self.assertEqual(then.json, first.json)
        self.assertEqual(third.status_and_code, (404, "not_found"))
        self.assertEqual(other.status_and_code, (409, "conflict"))
        self.assertEqual(new.status_and_code, (503, "unavailable"))

    def test_bad_keys(self) -> None:
        """A malformed idempotency key is rejected, except on reads and logins."""
        for key in ("", "x" * 65, "caf\xe9", "a\tb"):
            response = self.request("POST", "/checkout", {}, Idempotency_Key=key)
            self.assertEqual(response.status_and_code, (400, "bad_request"), key)
            self.assertEqual(
                self.request("GET", "/cart", Idempotency_Key=key).status, 200
            )
            login = self.api("POST", "/session", ANN, Idempotency_Key=key)
            self.assertEqual(login.status, 200)

    def test_business_errors(self) -> None:
        """A failed checkout has status 409 and the details that a page needs."""
        empty = self.request("POST", "/checkout")
        self.request("POST", "/cart/items", {"item": "A", "quantity": 101})
        short = self.request("POST", "/checkout")
        self.request("PUT", "/cart/items/A", {"quantity": 1})
        price_changed = self.request("POST", "/checkout", {"expected_total": 99})
        unknown = self.request("POST", "/cart/items", {"item": "Z", "quantity": 1})

        self.assertEqual(empty.status_and_code, (409, "empty_cart"))
        self.assertEqual(short.status_and_code, (409, "out_of_stock"))
        shortage = {"item": "A", "wanted": 101, "stock": 100}
        self.assertEqual(short.json["error"]["details"], {"shortages": [shortage]})
        self.assertEqual(price_changed.status_and_code, (409, "price_changed"))
        self.assertEqual(price_changed.json["error"]["details"]["total"], 100)
        self.assertEqual(unknown.status_and_code, (404, "not_found"))

    def test_pages_of_orders(self) -> None:
        """Orders are paginated with ``limit`` and ``before``."""
        for _ in range(3):
            self.request("POST", "/cart/items", {"item": "A", "quantity": 1})
            self.request("POST", "/checkout")

        first = self.request("GET", "/orders?limit=2").json
        rest = self.request("GET", f"/orders?limit=2&before={first['next']}").json

        self.assertEqual((len(first["orders"]), len(rest["orders"])), (2, 1))
        self.assertIsNone(rest["next"])

    def test_someone_elses_order(self) -> None:
        """Another user's order is reported as not found."""
        self.request("POST", "/cart/items", {"item": "A", "quantity": 1})
        order = self.request("POST", "/checkout").json["id"]

        bob = self.console.token("bob")

        response = self.as_user(bob, "GET", f"/orders/{order}")
        self.assertEqual(response.status_and_code, (404, "not_found"))

    def test_stale(self) -> None:
        """A stale read needs no majority and is marked as stale."""
        self.console.shop.shard.elect(None)

        fresh = self.request("GET", "/cart")
        stale = self.request("GET", "/inventory?stale=true")

        self.assertEqual(fresh.status_and_code, (503, "unavailable"))
        self.assertEqual(fresh.headers["retry-after"], "1")
        self.assertIs(stale.json["stale"], True)

    def test_bad_queries(self) -> None:
        """Unknown, malformed or repeated query parameters are rejected."""
        for query in (
            "stale=yes",
            "stale=true&stale=true",
            "limit=0",
            "limit=1001",
            "limit=ten",
            "limit=",
            "limit=1.0",
            f"limit={'9' * 400}",
            "before=",
            "before=%FF",
            "colour=red",
            "%00",
            "limit",
        ):
            response = self.request("GET", f"/orders?{query}")
            self.assertEqual(response.status_and_code, (400, "bad_request"), query)

    def test_session_of_the_operator(self) -> None:
        """The operator has no cart."""
        response = self.as_user(self.console.operator(), "GET", "/cart")

        self.assertEqual(response.status_and_code, (403, "forbidden"))


class OperatorTests(ApiTestCase):
    """The routes that need staff permissions."""

    def setUp(self) -> None:
        super().setUp()
        self.token = self.console.operator()

    def request(self, method: str, path: str, body: Any = None) -> HttpResponse:
        return self.as_user(self.token, method, path, body)

    def test_inventory(self) -> None:
        """The operator can put, remove and reset items, and anyone can read them."""
        item = {"name": "Müsli <b>", "price": 5, "stock": 6}
        put = self.request("PUT", "/inventory/new.one", item)
        gone = self.request("DELETE", "/inventory/A")
        seen = self.api("GET", "/inventory")
        reset = self.request("POST", "/inventory/reset")

        self.assertEqual(put.status, 200)
        self.assertIn({"id": "new.one", **item}, put.json["items"])
        self.assertEqual(seen.json, gone.json)
        self.assertEqual([each["id"] for each in seen.json["items"]][:2], ["B", "C"])
        self.assertEqual([each["id"] for each in reset.json["items"]], ["A", "B", "C"])

    def test_cluster(self) -> None:
        """The operator can read the cluster report and control replicas."""
        report = self.request("GET", "/cluster")
        killed = self.request("POST", "/cluster/replicas/s1r0/kill")
        moved = self.request("POST", "/cluster/groups/s1/transfer", {"to": "s1r1"})
        unknown = self.request("POST", "/cluster/replicas/s9r9/kill")
        nonsense = self.request("POST", "/cluster/replicas/s1r0/hug")

        self.assertEqual((report.status, report.json["cluster"]), (200, "test"))
        self.assertEqual(killed.json, {"done": "killed s1r0"})
        self.assertEqual(moved.json, {"done": "transferred s1 to s1r1"})
        self.assertEqual(
            self.console.cluster.commands, [("kill", "s1r0"), ("transfer s1", "s1r1")]
        )
        self.assertEqual(unknown.status_and_code, (404, "not_found"))
        self.assertEqual(nonsense.status_and_code, (400, "bad_request"))

    def test_customers_are_forbidden(self) -> None:
        """Customers and anonymous users cannot use these routes."""
        ann = self.console.token()
        item = {"name": "A", "price": 1, "stock": 1}
        for method, path, body in (
            ("PUT", "/inventory/A", item),
            ("DELETE", "/inventory/A", None),
            ("POST", "/inventory/reset", None),
            ("GET", "/cluster", None),
            ("POST", "/cluster/replicas/s1r0/kill", None),
            ("POST", "/cluster/groups/s1/transfer", {"to": "s1r1"}),
        ):
            shopper = self.as_user(ann, method, path, body)
            stranger = self.api(method, path, body)
            self.assertEqual(shopper.status_and_code, (403, "forbidden"), path)
            self.assertEqual(stranger.status_and_code, (401, "unauthenticated"), path)
        self.assertEqual(self.console.cluster.commands, [])

    def test_without_an_inventory_leader(self) -> None:
        """A recently confirmed session can still operate the cluster."""
        self.request("GET", "/cluster")
        self.console.shop.inventory.elect(None)

        self.assertEqual(self.request("GET", "/cluster").status, 200)

    def test_item_in_the_path(self) -> None:
        """An item id in a path is percent-decoded and validated."""
        item = {"name": "A", "price": 1, "stock": 1}
        good = self.request("PUT", "/inventory/%41%2D1", item)
        for path in ("%00", "%FF", "%20b", "a%0A", "x" * 65):
            response = self.request("PUT", f"/inventory/{path}", item)
            self.assertEqual(response.status_and_code, (400, "bad_request"), path)
        twice = self.request("PUT", "/inventory/A", {"item": "B", **item})

        slash = self.request("PUT", "/inventory/CH%201042%2Fb", item)

        self.assertIn("A-1", [each["id"] for each in good.json["items"]])
        self.assertIn("CH 1042/b", [each["id"] for each in slash.json["items"]])
        self.assertEqual(twice.status_and_code, (400, "bad_request"))


class BadRequestTests(ApiTestCase):
    """Invalid requests get the documented errors and have no effect."""

    def setUp(self) -> None:
        super().setUp()
        self.token = self.console.token()
        self.console.calls.requests.clear()

    def post(self, body: Any, **headers: Any) -> HttpResponse:
        headers.setdefault("Authorization", f"Bearer {self.token}")
        return self.console.connect().request(
            "POST", "/api/v1/cart/items", body, **headers
        )

    def test_bodies(self) -> None:
        """Malformed JSON, wrong types and unknown fields are rejected."""
        for body in (
            b"{",
            b"[]",
            b"null",
            b'"item"',
            b"\xff",
            b'{"item":"A","quantity":NaN}',
            b'{"item":"A","item":"B","quantity":1}',
            b'{"item":"A","quantity":1,"price":0}',
            b'{"item":"A","quantity":1,"unchecked":true}',
            b'{"item":"A","quantity":"1"}',
            b'{"item":"A","quantity":true}',
            b'{"item":"A","quantity":1.5}',
            b'{"item":"A","quantity":0}',
            b'{"item":"A","quantity":1e300}',
            b'{"item":"A"}',
            b'{"item":"\\ud800","quantity":1}',
            b"[" * 40 + b"]" * 40,
            b'{"item":' * 30_000,
        ):
            response = self.post(body)
            expected = (413, "too_large") if len(body) > 65536 else (400, "bad_request")
            self.assertEqual(response.status_and_code, expected, body[:40])
        cart = self.as_user(self.token, "GET", "/cart")
        self.assertEqual(cart.json["version"], 0)

    def test_whole_numbers(self) -> None:
        """A whole number is accepted in any JSON notation."""
        for quantity in (b"2.0", b"20e-1", b"2"):
            response = self.post(b'{"item":"A","quantity":%s}' % quantity)
            self.assertEqual(response.status, 200)
        self.assertEqual(response.json["items"][0]["quantity"], 6)

    def test_content_types(self) -> None:
        """A body needs the JSON content type, which an HTML form cannot send."""
        good = b'{"item":"A","quantity":1}'
        for wrong in (
            None,
            "",
            "text/plain",
            "application/x-www-form-urlencoded",
            "multipart/form-data; boundary=x",
            "application/json; charset=latin-1",
            "application/jsonp",
        ):
            response = self.post(good, Content_Type=wrong)
            self.assertEqual(response.status_and_code, (415, "bad_request"), wrong)
        self.assertEqual(self.console.calls.requests, [])
        for right in ("application/json; charset=utf-8", "Application/JSON"):
            self.assertEqual(self.post(good, Content_Type=right).status, 200)

    def test_origins(self) -> None:
        """Requests from other origins, including ``null``, are forbidden."""
        good = {"item": "A", "quantity": 1}
        for foreign in (
            "http://evil.example",
            "null",
            f"https://{HOST}",
            "http://shop.example",
            f"http://{HOST}.evil.example",
            "",
        ):
            response = self.post(good, Origin=foreign)
            self.assertEqual(response.status_and_code, (403, "forbidden"), foreign)
        self.assertEqual(self.console.calls.requests, [])
        self.assertEqual(self.post(good, Origin=f"http://{HOST}").status, 200)

    def test_forwarded(self) -> None:
        """Forwarding headers from an untrusted peer are ignored."""
        response = self.post(
            {"item": "A", "quantity": 1},
            Origin="https://evil.example",
            X_Forwarded_Host="evil.example",
            X_Forwarded_Proto="https",
        )

        self.assertEqual(response.status_and_code, (403, "forbidden"))

    def test_sessions(self) -> None:
        """A missing, malformed or unknown session token gets 401."""
        good = {"item": "A", "quantity": 1}
        for authorization in (
            None,
            "Bearer",
            "Bearer s1.dead",
            "Bearer s9.dead",
            "Bearer \xff",
            "Basic YTpi",
            f"Bearer {self.token} more",
            "Bearer " + "x" * 300,
        ):
            response = self.post(good, Authorization=authorization)
            self.assertEqual(
                response.status_and_code, (401, "unauthenticated"), authorization
            )
            self.assertEqual(response.headers["www-authenticate"], "Bearer")

    def test_token_in_the_url(self) -> None:
        """A token in the URL is rejected, because logs would record it."""
        response = self.api("GET", f"/cart?session={self.token}")

        self.assertEqual(response.status_and_code, (400, "bad_request"))

    def test_body_of_a_read(self) -> None:
        """An unexpected body is rejected rather than ignored."""
        response = self.as_user(self.token, "GET", "/cart", {"item": "A"})
        logout = self.as_user(self.token, "DELETE", "/session", {"all": True})

        self.assertEqual(response.status_and_code, (400, "bad_request"))
        self.assertEqual(logout.status_and_code, (400, "bad_request"))

    def test_passwords_are_not_repeated(self) -> None:
        """Passwords appear in neither error messages nor the log."""
        secret = "tiny\x01"
        response = self.api("POST", "/accounts", {**ANN, "password": secret})

        self.assertEqual(response.status_and_code, (400, "bad_request"))
        self.assertNotIn(b"tiny", response.body)
        self.assertNotIn("tiny", self.console.logged())
        self.assertNotIn(OPERATOR_PASSWORD, self.console.logged())

    def test_internal_error_before_the_handler_starts(self) -> None:
        self.patch(RequestQueue, "run", lambda *_: 1 / 0)

        response = self.post({"item": "A", "quantity": 1})

        self.assertEqual(response.status_and_code, (500, "internal"))
        self.assertIn("ZeroDivisionError", self.console.logged())

    def test_internal_error(self) -> None:
        """An internal error reveals only a request id, and the log has the details."""
        self.console.calls.broken = True

        response = self.post({"item": "A", "quantity": 1})

        self.assertEqual(response.status_and_code, (500, "internal"))
        details = response.json["error"]["details"]
        self.assertEqual(details, {"request_id": response.headers["x-request-id"]})
        self.assertNotIn(b"passwd", response.body)
        self.assertIn(details["request_id"], self.console.logged())
        self.assertIn("passwd", self.console.logged())

    def test_large_body(self) -> None:
        """A body at the size limit is read, and one more byte gets 413."""
        fits = b" " * (HTTP_BODY_BYTES_MAX - 2) + b"{}"

        self.assertEqual(self.post(fits).status_and_code, (400, "bad_request"))
        self.assertEqual(self.post(fits + b" ").status_and_code, (413, "too_large"))
