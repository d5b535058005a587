"""Tests of app keys, and of the behaviour that all WooCommerce resources share."""

from typing import Any

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.calls import GET_RIGHTS
from cartnet.web.woocommerce import api
from cartnet.web.woocommerce.wire import AppRequest, Route, run_batch
from tests.web.woocommerce.app_fixture import AppTestCase, basic

pytestmark = pytest.mark.standard


async def _list(request: AppRequest) -> object:
    return request.query.page([{"id": n, "name": "x"} for n in range(25)])


async def _echo(request: AppRequest) -> object:
    request.ignore_other_fields("things", {"size": 1, "tags": ()}, ("name", "fail"))
    if code := request.body.get("fail"):
        raise ApiError(code, "It failed.")
    return {**request.body, **request.path}


class ApiTests(AppTestCase):
    def setUp(self) -> None:
        super().setUp()
        routes = (
            Route("GET", "things", _list, ("colour",)),
            Route("POST", "things", _echo),
            Route("PUT", "things/{id}", _echo),
            Route("POST", "things/batch", lambda request: run_batch(request, _echo)),
            Route("GET", "rights", lambda request: request.send(GET_RIGHTS())),
        )
        self.patch(api, "ROUTES", routes)

    def app(self) -> Any:
        return self.staff("GET", "/apps").json["apps"][0]

    def test_a_key_has_payments_only_on_request(self) -> None:
        self.assertEqual(
            self.wc("GET", "rights").json["rights"], ["catalogue", "orders"]
        )
        key = self.create_key("till", payments=True)
        self.assertIn("payments", self.wc("GET", "rights", key=key).json["rights"])

    def test_scopes(self) -> None:
        for scope, expected in {"read": (200, 401), "write": (401, 201)}.items():
            key = self.create_key(scope, scope)
            read, written = (self.wc(m, "things", {}, key) for m in ("GET", "POST"))
            self.assertEqual((read.status, written.status), expected)

    def test_wrong_credentials_are_refused_and_not_recorded(self) -> None:
        wrong = [
            basic(self.key | {part: "é"})
            for part in ("consumer_key", "consumer_secret")
        ]
        for value in (
            *wrong,
            f"Bearer {self._session}",
            "Basic",
            "Basic !",
            "Basic eA==",
        ):
            response = self.console.request(
                "GET", "/wp-json/wc/v3/things", secure=True, Authorization=value
            )
            self.assertEqual(response.json["data"], {"status": 401}, value)
        self.assertIsNone(self.app()["used_at"])

    def test_a_key_is_useless_in_the_shops_own_api(self) -> None:
        secret = self.key["consumer_secret"]
        for value in (basic(self.key), f"Bearer {secret}", f"Bearer it.{secret}"):
            response = self.console.api("GET", "/session/rights", Authorization=value)
            self.assertEqual(response.status, 401)

    def test_only_a_listed_proxy_can_vouch_for_https(self) -> None:
        for address, status in {"10.0.0.2": 403, "10.0.0.1": 200}.items():
            response = self.console.request(
                "GET",
                "/wp-json/wc/v3/things",
                address=address,
                Authorization=basic(self.key),
                X_Forwarded_Proto="https",
                X_Forwarded_For="192.0.2.1",
            )
            self.assertEqual(response.status, status)
        self.assertIn("HTTPS", self.app()["refusals"][0]["message"])

    def test_keys_share_names_with_tokens_and_are_revoked_like_them(self) -> None:
        self.assertEqual(self.staff("GET", "/tokens").json, {"tokens": []})
        token = {"name": "erp", "rights": ["orders"]}
        self.assertEqual(self.staff("POST", "/tokens", token).status, 409)
        self.assertEqual(self.wc("GET", "things").status, 200)
        self.staff("DELETE", "/tokens/erp")
        self.create_key("erp")
        self.assertEqual(self.wc("GET", "things").status, 401)

    def test_a_retry_returns_the_same_key(self) -> None:
        headers = {"Authorization": f"Bearer {self._session}", "Idempotency_Key": "k"}
        body = {"name": "till", "scope": "read"}
        keys = [self.console.api("POST", "/apps", body, **headers).json for _ in "ab"]
        self.assertEqual(keys[0], keys[1])
        self.assertEqual(self.wc("GET", "things", key=keys[1]).status, 200)

    def test_pages(self) -> None:
        page = self.wc("GET", "things/?page=2&_fields=id&unknown=1")
        self.assertEqual(page.json, [{"id": n} for n in range(10, 20)])
        self.assertEqual(page.headers["x-wp-total"], "25")
        self.assertEqual(page.headers["x-wp-totalpages"], "3")
        self.assertIn('unknown=1&page=3>; rel="next"', page.headers["link"])
        self.assertNotIn("next", self.wc("GET", "things?offset=15").headers["link"])
        self.assertEqual(self.wc("GET", "things?page=4").json, [])
        for query in ("per_page=101", "per_page=0", "page=0", "page=x", "colour[]=red"):
            self.assertEqual(self.wc("GET", f"things?{query}").status, 400, query)

    def test_methods_and_bodies(self) -> None:
        for method in ("PUT", "POST", "PATCH"):
            self.assertEqual(self.wc(method, "things/7?a=b").json, {"id": 7, "a": "b"})
        for path in ("things/7?_method=DELETE", "things/{id}", "/wp-json/wc/store/v1"):
            self.assertEqual(self.wc("POST", path, {}).json["code"], "rest_no_route")
        self.assertEqual(self.wc("PUT", "things", {}).status, 404)
        for body in (b"[]", b"{", b'{"a":"\xff"}', b'{"a":' + b"[" * 9000):
            self.assertEqual(self.wc("PUT", "things/7", body).status, 400)

    def test_a_large_body_needs_a_key(self) -> None:
        body = {"text": "x" * 200_000}
        self.assertEqual(self.wc("POST", "things", body).json, body)
        wrong = self.key | {"consumer_secret": "x"}
        self.assertEqual(self.wc("POST", "things", body, wrong).status, 401)

    def test_a_batch_fails_entry_by_entry_except_in_an_outage(self) -> None:
        update = [{"id": 1, "fail": "conflict"}, None, {"id": "2"}]
        done = self.wc("PUT", "things/batch", {"update": update, "delete": [3]}).json
        self.assertEqual(
            ["error" in each for each in done["update"]], [True, True, False]
        )
        self.assertEqual(
            [each["status"] for each in self.app()["refusals"]], [409, 400, 400]
        )
        for entries, status in (
            ([{"id": 1, "fail": "timeout"}], 503),
            ([{}] * 101, 413),
        ):
            response = self.wc("POST", "things/batch", {"update": entries})
            self.assertEqual(response.status, status)

    def test_use_is_saved_once_a_minute_without_queries(self) -> None:
        for number in range(30):
            self.wc("GET", f"reports/{number}?search=ann")
        self.assertEqual(len(self.app()["refusals"]), 1)
        self.console.clock.advance(60)
        self.assertEqual(
            [each["request"] for each in self.app()["refusals"]],
            [f"GET /wp-json/wc/v3/reports/{number}" for number in range(10, 30)],
        )

    def test_ignored_fields_are_listed_once_and_displace_no_refusal(self) -> None:
        self.wc("PUT", "things/1", {"lost": 1, "fail": "conflict"})
        self.wc("PUT", "things/1", {"name": "x", "size": "1", "tags": [], "new": ""})
        update = [{"id": 1, "tags": [1]}, {"id": 2, "lost": 1, "fail": "conflict"}]
        self.wc("PUT", "things/batch", {"update": update})
        for number in range(60):
            self.console.clock.advance(2)
            self.assertEqual(
                self.wc("PUT", f"things/{number}", {"size": 0}).status, 200
            )
        self.console.clock.advance(60)
        self.assertEqual(
            [(each["request"][-6:], each["message"]) for each in self.app()["ignored"]],
            [
                ("/batch", "The field tags of things was ignored."),
                ("ngs/59", "The field size of things was ignored."),
            ],
        )
        self.assertEqual(len(self.app()["refusals"]), 2)

    def test_values_in_the_query_beside_a_body_are_listed(self) -> None:
        self.wc("PUT", "things/1?na%00me=x&_fields=id&consumer_key=k", {})
        (entry,) = self.app()["ignored"]
        self.assertIn("query's name was ignored", entry["message"])

    def with_keys(self, method: str, path: str, body: Any = None, **more: Any) -> Any:
        keys = f"consumer_key={self.key['consumer_key']}"
        keys += f"&consumer_secret={self.key['consumer_secret']}"
        return self.console.request(method, path.format(keys), body, **more)

    def test_keys_in_the_query_are_accepted_and_never_repeated(self) -> None:
        things = "/wp-json/wc/v3/things"
        page = self.with_keys("GET", things + "?{}&page=2&a=b", secure=True)
        self.assertIn('things?a=b&page=3>; rel="next"', page.headers["link"])
        self.assertNotIn("consumer", str(page.headers))
        written = self.with_keys("PUT", things + "/7?name=x&{}", secure=True)
        self.assertEqual(written.json, {"id": 7, "name": "x"})
        self.assertEqual(self.with_keys("GET", things + "?{}").status, 403)
        self.assertEqual(
            self.with_keys("GET", things + "?{}0", secure=True).status, 401
        )
        misplaced = self.with_keys(
            "GET", things + "&{}", secure=True, Authorization=basic(self.key)
        )
        self.assertEqual(misplaced.status, 404)
        self.console.clock.advance(60)
        self.assertEqual(
            [each["status"] for each in self.app()["refusals"]], [403, 404]
        )
        self.assertNotRegex(str(self.app()), "c[ks]_[0-9a-f]")

    def test_either_place_may_hold_the_right_key(self) -> None:
        wrong = basic(self.key | {"consumer_key": "proxy"})
        path = "/wp-json/wc/v3/things?{}"
        response = self.with_keys("GET", path, secure=True, Authorization=wrong)
        self.assertEqual(response.status, 200)
        response = self.wc("GET", "things?consumer_key=a&consumer_secret=b")
        self.assertEqual(response.status, 200)

    def test_a_shop_address_with_a_trailing_slash(self) -> None:
        path, body = "//wp-json/wc/v3/things?{}", {"name": "x" * 200_000}
        page = self.with_keys("GET", path, secure=True)
        self.assertNotIn("//wp-json", page.headers["link"])
        self.assertEqual(self.with_keys("POST", path, body, secure=True).json, body)
