"""Serves an account's API and payment page, and sends its webhooks."""

from __future__ import annotations

import hmac
import html
import http.client
import json
import re
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import urlsplit

from stripe import params
from stripe.params import checkout

from cartnet.base.currencies import Currency, iso_decimals
from cartnet.shop.payments.stripe.amounts import from_stripe
from tests.fake_stripe import parameters
from tests.fake_stripe.account import DAY, Account, Json, RequestError

SECRET_KEY = "sk_test_fake"
WEBHOOK_SECRET = "whsec_fake"

PAGE = """<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width"><title>Fake Stripe</title>
<body style="font: 1.2rem sans-serif; max-width: 24rem; margin: 4rem auto">
<p>This page imitates Stripe. No money is moved.</p><h1>{title}</h1><p>{amount}</p>
{action}<p><a href="{back}">Back</a></p></body></html>"""
PAY = '<form method="post"><button style="font: inherit">Pay</button></form>'


def sign(body: bytes, secret: str = WEBHOOK_SECRET, age: int = 0) -> str:
    """Return the header ``Stripe-Signature`` for a body."""
    at = int(time.time()) - age
    digest = hmac.digest(secret.encode(), b"%d.%b" % (at, body), "sha256")
    return f"t={at},v1={digest.hex()}"


class FakeStripe:
    """A running server. Use it as a context manager.

    :ivar shop_url: The shop that receives every event until it accepts it. While this
        is None, events are lost, and a test may send them with :meth:`post_event`.
    :ivar is_down: Whether the API answers 503 without doing anything.
    :ivar lost_responses: The number of further POST requests that are carried out, but
        answered with 503.
    :ivar requests: The method and path of each API request so far.
    :ivar violations: The requests that did not fit the library's parameter types.
    """

    def __init__(self, port: int = 0, now: Callable[[], float] = time.time) -> None:
        self._server = ThreadingHTTPServer(("127.0.0.1", port), _Handler)
        self._server.stripe = self  # type: ignore[attr-defined]
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        self.account = Account(f"{self.url}/pay", now)
        self.shop_url: str | None = None
        self.is_down = False
        self.lost_responses = 0
        self.page_size_max = 100
        self.requests: list[str] = []
        self.violations: list[str] = []
        self._keys: dict[str, tuple[float, str, int, str]] = {}
        self._stopping = threading.Event()
        self._threads = [
            threading.Thread(target=self._server.serve_forever, args=(0.01,)),
            threading.Thread(target=self._send_webhooks),
        ]

    @property
    def ini(self) -> str:
        """The section that connects a shop to this server."""
        return (
            f"[stripe]\nsecret_key = {SECRET_KEY}\nwebhook_secret = {WEBHOOK_SECRET}\n"
            f"api_base = {self.url}\n"
        )

    def __enter__(self) -> FakeStripe:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._server.shutdown()
        self._server.server_close()
        for thread in self._threads:
            thread.join()
        assert not self.violations, self.violations

    # --- Webhooks ---

    def post_event(self, shop_url: str, event: Json, **signing: Any) -> int | None:
        """Send a webhook request, and return its status, or None without a response."""
        body = json.dumps(event, indent=2).encode()
        headers = {
            "Content-Type": "application/json; charset=utf-8",
            "Stripe-Signature": sign(body, **signing),
        }
        connection = http.client.HTTPConnection(urlsplit(shop_url).netloc, timeout=30)
        try:
            connection.request("POST", "/webhooks/stripe", body, headers)
            return connection.getresponse().status
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def _send_webhooks(self) -> None:
        seen, outbox = 0, []
        while not self._stopping.wait(0.5 if outbox else 0.05):
            new = self.account.events[seen:]
            seen += len(new)
            url = self.shop_url
            outbox = [
                event
                for event in outbox + new
                if url is not None and self.post_event(url, event) not in (200, 204)
            ]

    # --- The API ---

    def respond(self, request: str, form: str, key: str | None) -> tuple[int, str]:
        """Return the status and the body of the response to an API request."""
        with self.account.lock:
            self.requests.append(request)
            if self.is_down:
                return _UNAVAILABLE
            if not request.startswith("POST"):
                return self._execute(request, form)
            now, fingerprint = self.account.now(), f"{request} {form}"
            assert key is not None, "the library sends a key with every POST"
            if key not in self._keys or self._keys[key][0] + DAY <= now:
                self._keys[key] = now, fingerprint, *self._execute(request, form)
            _, first, status, body = self._keys[key]
            if first != fingerprint:
                self.violations.append(f"the key {key} was used for two requests")
                return _encode(RequestError("Key reused.", kind="idempotency_error"))
            if self.lost_responses:
                self.lost_responses -= 1
                return _UNAVAILABLE
            return status, body

    def _execute(self, request: str, form: str) -> tuple[int, str]:
        try:
            return 200, json.dumps(self._route(request, form))
        except RequestError as error:
            return _encode(error)
        except ValueError as error:
            self.violations.append(f"{request}: {error}")
            return _encode(RequestError(str(error)))

    def _route(self, request: str, form: str) -> Json:
        account = self.account

        def given(kind: type) -> Json:
            return parameters.decode(form, kind)

        match re.split("[ /]+", request):
            case ["POST", "v1", "checkout", "sessions"]:
                return account.create_session(given(checkout.SessionCreateParams))
            case ["GET", "v1", "checkout", "sessions"]:
                query = given(checkout.SessionListParams)
                account.refunds_of(query["payment_intent"])  # It must exist.
                found = account.sessions_of(query["payment_intent"])
            case ["GET", "v1", "checkout", "sessions", session]:
                given(checkout.SessionRetrieveParams)
                return account.session(session)
            case ["POST", "v1", "checkout", "sessions", session, "expire"]:
                given(checkout.SessionExpireParams)
                return account.expire(session)
            case ["POST", "v1", "refunds"]:
                new = given(params.RefundCreateParams)
                payment, amount = new["payment_intent"], new["amount"]
                return account.refund(payment, amount, new.get("metadata"))
            case ["GET", "v1", "refunds"]:
                query = given(params.RefundListParams)
                found = account.refunds_of(query["payment_intent"])
            case ["GET", "v1", "events"]:
                query = given(params.EventListParams)
                found = [
                    event
                    for event in account.events
                    if event["type"] in query["types"]
                    and event["created"] >= query["created"]["gte"]
                ]
            case _:
                raise ValueError("Unrecognised request URL")
        return self._page(request.split()[1], found[::-1], query)

    def _page(self, path: str, found: list[Json], query: Json) -> Json:
        if after := query.get("starting_after"):
            found = found[[each["id"] for each in found].index(after) + 1 :]
        size = min(query.get("limit", 10), self.page_size_max)
        has_more = len(found) > size
        return {
            "object": "list",
            "url": path,
            "data": found[:size],
            "has_more": has_more,
        }


def _encode(error: RequestError) -> tuple[int, str]:
    return error.status, json.dumps(error.body)


_UNAVAILABLE = _encode(RequestError("Try again later.", None, 503, "api_error"))


class _Handler(BaseHTTPRequestHandler):
    server: Any

    def do_GET(self) -> None:
        self._serve(urlsplit(self.path).query)

    def do_POST(self) -> None:
        self._serve(self.rfile.read(int(self.headers["Content-Length"] or 0)).decode())

    def log_message(self, *_: Any) -> None:
        pass

    def _serve(self, form: str) -> None:
        stripe, path = self.server.stripe, urlsplit(self.path).path
        if not path.startswith("/v1/"):
            try:
                self._serve_page(stripe.account, stripe.account.session(path))
            except RequestError as error:
                self._send(error.status, str(error), {"Content-Type": "text/plain"})
            return
        if self.headers["Authorization"] == f"Bearer {SECRET_KEY}":
            key = self.headers["Idempotency-Key"]
            status, body = stripe.respond(f"{self.command} {path}", form, key)
        else:
            status, body = _encode(RequestError("Invalid API Key provided", None, 401))
        # Without the second header, the library would sleep and retry by itself.
        headers = {"Content-Type": "application/json", "Stripe-Should-Retry": "false"}
        self._send(status, body, headers)

    def _serve_page(self, account: Account, session: Json) -> None:
        if self.command == "POST":
            account.pay(session["id"])
            self._send(303, "", {"Location": session["success_url"]})
            return
        code, status = session["currency"].upper(), session["status"]
        currency = Currency(code, iso_decimals(code))
        product = session["line_items"][0]["price_data"]["product_data"]
        page = PAGE.format(
            title=html.escape(product["name"]),
            amount=currency.format(from_stripe(session["amount_total"], currency)),
            action=PAY if status == "open" else f"<p>This session is {status}.</p>",
            back=html.escape(session["cancel_url"]),
        )
        self._send(200, page, {"Content-Type": "text/html; charset=utf-8"})

    def _send(self, status: int, body: str, headers: dict[str, str]) -> None:
        content = body.encode()
        try:
            self.send_response(status)
            for name, value in {**headers, "Content-Length": len(content)}.items():
                self.send_header(name, str(value))
            self.end_headers()
            self.wfile.write(content)
        except ConnectionError:
            pass  # A test has killed the client.
