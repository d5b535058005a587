"""Serves an account's API and pages, and sends its webhooks."""

import hmac
import http.client
import json
import re
import secrets
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qs, urlsplit

from stripe import params
from stripe.params import checkout

from tests.fake_stripe import errors, pages, parameters, responses
from tests.fake_stripe.account import DAY, Account, Json, to_answer
from tests.fake_stripe.errors import RequestError

LIVE_KEY = "sk_live_fake"
TEST_KEY = "sk_test_fake"
WEBHOOK_SECRET = "whsec_fake"


def sign(body: bytes, secret: str = WEBHOOK_SECRET, age: int = 0) -> str:
    """Return the header ``Stripe-Signature`` for a body."""
    at = int(time.time()) - age
    digest = hmac.digest(secret.encode(), b"%d.%b" % (at, body), "sha256")
    return f"t={at},v1={digest.hex()}"


class Response(NamedTuple):
    status: int
    body: str
    headers: dict[str, str]


class FakeStripe:
    """A running server. Use it as a context manager.

    :ivar accounts: The live mode and the test mode, by their secret keys. Neither sees
        the other's objects.
    :ivar secret_key: The key that :attr:`account` and :attr:`ini` refer to.
    :ivar shop_url: The shop that receives every event until it accepts it. While this
        is None, events are lost, and a test may send them with :meth:`post_event`.
    :ivar is_down: Whether the API answers 503 without doing anything.
    :ivar is_unreachable: Whether the API closes each connection without an answer.
    :ivar is_paused: Whether every new session is refused with the status 400.
    :ivar lost_responses: The number of further POST requests that are carried out, but
        answered with 503.
    :ivar conflicts: The number of further POST requests that are answered with 409,
        while an earlier copy of them is carried out.
    :ivar server_errors: The number of further POST requests that fail with 500, which
        is saved under their idempotency key. See :meth:`reconcile`.
    :ivar rejections: The responses to the next requests, which are not carried out.
    :ivar expired_keys: The secret keys that get 401.
    :ivar forbidden: The beginnings of requests that get 403, as ``POST /v1/refunds``.
    :ivar requests: The method and path of each API request so far.
    :ivar violations: The requests that did not fit the library's parameter types.
    """

    def __init__(self, port: int = 0, now: Callable[[], float] = time.time) -> None:
        self._server = ThreadingHTTPServer(("127.0.0.1", port), _Handler)
        self._server.stripe = self  # type: ignore[attr-defined]
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        self.accounts = {
            key: Account(f"{self.url}/pay", now, livemode=key == LIVE_KEY)
            for key in (LIVE_KEY, TEST_KEY)
        }
        self.secret_key = LIVE_KEY
        self.shop_url: str | None = None
        self.is_down = False
        self.is_unreachable = False
        self.is_paused = False
        self.lost_responses = 0
        self.conflicts = 0
        self.server_errors = 0
        self.rejections: list[RequestError] = []
        self.expired_keys: set[str] = set()
        self.forbidden: set[str] = set()
        self.page_size_max = 100
        self.requests: list[str] = []
        self.violations: list[str] = []
        self._saved: dict[tuple[Account, str], tuple[float, str, Response]] = {}
        self._failed: list[tuple[Account, str, str]] = []
        self._stopping = threading.Event()
        self._threads = [
            threading.Thread(target=self._server.serve_forever, args=(0.01,)),
            *[
                threading.Thread(target=self._send_webhooks, args=(account,))
                for account in self.accounts.values()
            ],
        ]

    @property
    def account(self) -> Account:
        return self.accounts[self.secret_key]

    @property
    def ini(self) -> str:
        """The section that connects a shop to this server."""
        return (
            f"[stripe]\nsecret_key = {self.secret_key}\n"
            f"webhook_secret = {WEBHOOK_SECRET}\napi_base = {self.url}\n"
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
        for account in self.accounts.values():
            self.violations += responses.find_faults(
                {"object": "list", "data": account.events}
            )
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
        except OSError, http.client.HTTPException:
            return None
        finally:
            connection.close()

    def _send_webhooks(self, account: Account) -> None:
        seen, outbox = 0, []
        while not self._stopping.wait(0.5 if outbox else 0.05):
            new = account.events[seen:]
            seen += len(new)
            url = self.shop_url
            outbox = [
                event
                for event in outbox + new
                if url is not None and self.post_event(url, event) not in (200, 204)
            ]

    # --- The API ---

    def respond(
        self, secret_key: str, request: str, form: str, key: str | None
    ) -> Response:
        """Return the response to an API request with the idempotency key ``key``."""
        account = self.accounts.get(secret_key)
        if account is None:
            return _encode(errors.invalid_key(secret_key))
        with account.lock:
            self.requests.append(request)
            if error := self._reject(secret_key, request):
                return _encode(error)
            if key is None or not request.startswith("POST"):
                return self._execute(account, request, form)
            response = self._execute_once(account, request, form, key)
            if self.lost_responses:
                self.lost_responses -= 1
                return _encode(errors.UNAVAILABLE)
            if self.conflicts:
                self.conflicts -= 1
                return _encode(errors.KEY_IN_USE)
            return response

    def reconcile(self) -> None:
        """Carry out the requests that failed with 500, as Stripe may after an incident.

        Their saved responses stay as they are.
        """
        while self._failed:
            self._execute(*self._failed.pop(0))

    def _reject(self, secret_key: str, request: str) -> RequestError | None:
        """Return any error that comes before the idempotency key is looked up."""
        if self.is_down:
            return errors.UNAVAILABLE
        if secret_key in self.expired_keys:
            return errors.expired_key(secret_key)
        if request.startswith(tuple(self.forbidden)):
            return errors.missing_permission(secret_key)
        if self.is_paused and request == "POST /v1/checkout/sessions":
            return errors.PAUSED
        return self.rejections.pop(0) if self.rejections else None

    def _execute_once(
        self, account: Account, request: str, form: str, key: str
    ) -> Response:
        """Carry out a request, or replay the response that is saved under its key."""
        now, fingerprint = account.now(), f"{request} {form}"
        saved = self._saved.get((account, key))
        if saved is not None and now < saved[0] + DAY:
            _, first, response = saved
            if first != fingerprint:
                self.violations.append(f"the key {key} was used for two requests")
                return _encode(errors.KEY_REUSED)
            headers = {**response.headers, "Idempotent-Replayed": "true"}
            return response._replace(headers=headers)
        if self.server_errors:
            self.server_errors -= 1
            self._failed.append((account, request, form))
            response = _encode(errors.SERVER_ERROR)
        else:
            response = self._execute(account, request, form)
        self._saved[account, key] = now, fingerprint, response
        return response

    def _execute(self, account: Account, request: str, form: str) -> Response:
        try:
            answer = to_answer(self._route(account, request, form))
            self.violations += responses.find_faults(answer)
            return Response(200, json.dumps(answer), {})
        except RequestError as error:
            return _encode(error)
        except ValueError as error:
            self.violations.append(f"{request}: {error}")
            return _encode(RequestError(str(error)))

    def _route(self, account: Account, request: str, form: str) -> Json:
        def given(kind: type) -> Json:
            return parameters.decode(form, kind)

        match re.split("[ /]+", request):
            case ["POST", "v1", "checkout", "sessions"]:
                return account.create_session(given(checkout.SessionCreateParams))
            case ["GET", "v1", "checkout", "sessions"]:
                query = given(checkout.SessionListParams)
                account.payment(query["payment_intent"])  # It must exist.
                found = account.sessions_of(query["payment_intent"])
            case ["GET", "v1", "checkout", "sessions", session]:
                given(checkout.SessionRetrieveParams)
                return account.session(session)
            case ["POST", "v1", "checkout", "sessions", session, "expire"]:
                given(checkout.SessionExpireParams)
                return account.expire(session)
            case ["POST", "v1", "refunds"]:
                new = given(params.RefundCreateParams)
                if "payment_intent" not in new:
                    raise RequestError("Missing required param: payment_intent.")
                payment, amount = new["payment_intent"], new.get("amount")
                return account.refund(payment, amount, new.get("metadata"))
            case ["GET", "v1", "refunds"]:
                query = given(params.RefundListParams)
                found = account.refunds_of(query["payment_intent"])
            case ["GET", "v1", "payment_intents"]:
                query = given(params.PaymentIntentListParams)
                found = list(account.payments.values())
            case ["GET", "v1", "payment_intents", payment]:
                given(params.PaymentIntentRetrieveParams)
                return account.payment(payment)
            case ["GET", "v1", "disputes"]:
                query = given(params.DisputeListParams)
                found = list(account.disputes.values())
                if "payment_intent" in query:
                    found = account.disputes_of(query["payment_intent"])
            case ["GET", "v1", "events"]:
                query = given(params.EventListParams)
                found = [
                    event
                    for event in account.events
                    if event["type"] in query.get("types", [event["type"]])
                    and event["created"] >= query.get("created", {}).get("gte", 0)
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


def _encode(error: RequestError) -> Response:
    headers = {"Request-Id": f"req_{secrets.token_hex(7)}"}
    if error.should_retry is not None:
        headers["Stripe-Should-Retry"] = json.dumps(error.should_retry)
    return Response(error.status, json.dumps(error.body), headers)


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
                self._serve_page(path, form)
            except RequestError as error:
                self._send(error.status, str(error), {"Content-Type": "text/plain"})
            return
        if stripe.is_unreachable:
            return
        status, body, headers = stripe.respond(
            self.headers.get("Authorization", "").removeprefix("Bearer "),
            f"{self.command} {path}",
            form,
            self.headers["Idempotency-Key"],
        )
        self._send(status, body, {"Content-Type": "application/json", **headers})

    def _serve_page(self, path: str, form: str) -> None:
        """Serve a session's page under /pay, and the dashboard under any other path."""
        stripe = self.server.stripe
        fields = {name: values[0] for name, values in parse_qs(form).items()}
        account, session = stripe.account, None
        if path.startswith("/pay/"):
            account = stripe.accounts[LIVE_KEY if "/cs_live_" in path else TEST_KEY]
            session = account.session(path)
        if self.command == "GET":
            page = pages.checkout(session) if session else pages.dashboard(account)
            self._send(200, page, {"Content-Type": "text/html; charset=utf-8"})
        elif session is not None:
            account.pay(session["id"], fields.get("method", "card"))
            self._send(303, "", {"Location": session["success_url"]})
        else:
            pages.act(account, fields.get("session", ""), fields.get("action", ""))
            self._send(303, "", {"Location": "/"})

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
