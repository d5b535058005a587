"""The Klein application: routes for the API, pages, files and monitoring."""

import re
from collections.abc import Callable, Coroutine, Mapping
from functools import cache, partial
from typing import Any, Final
from urllib.parse import quote, unquote, unquote_to_bytes

import msgspec
from klein import Klein
from twisted.internet.defer import Deferred, DeferredLock, ensureDeferred, fail, succeed
from twisted.logger import Logger
from twisted.python.failure import Failure
from twisted.web.resource import IResource
from werkzeug.exceptions import HTTPException, MethodNotAllowed

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import SESSION_SECONDS_MAX
from cartnet.base.timeouts import with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.calls import LOGOUT
from cartnet.shop.accounts.results import Session
from cartnet.shop.api.identity import Whoami
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.payments.stripe.objects import STRIPE_WEBHOOK
from cartnet.shop.pictures.library import PictureLibrary
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.tally import VisitTally
from cartnet.web.feeds.build import Feed
from cartnet.web.feeds.routes import FEED_REPORT, FeedHandlers
from cartnet.web.files import books_export, shipment_export
from cartnet.web.files import upload_limits as uploads
from cartnet.web.files.catalogue import CatalogueFileHandlers
from cartnet.web.files.consent_export import CONSENTS, generate_consents
from cartnet.web.files.discounts import upload_discounts
from cartnet.web.files.document_pdf import DOCUMENT_PDF, PdfDownload
from cartnet.web.files.document_zip import DOCUMENTS_ZIP, ZipDownload
from cartnet.web.files.downloads import CsvDownload
from cartnet.web.files.order_export import FILTERS, generate_orders
from cartnet.web.files.order_totals import TOTALS_FILES
from cartnet.web.files.pictures import PictureHandlers
from cartnet.web.files.product_reviews import upload_reviews
from cartnet.web.files.redirects import RedirectFileHandlers
from cartnet.web.files.sample.handlers import SAMPLE, SampleHandlers
from cartnet.web.files.shipment_upload import ShipmentUpload
from cartnet.web.files.tax_table import TaxTableUpload
from cartnet.web.files.unsubscribe_export import UNSUBSCRIBES, generate_unsubscribes
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.connection_info import CONNECTION, describe_connection
from cartnet.web.http.cookies import Cookie, cookie_name, session_from_cookies
from cartnet.web.http.errors import HttpStatusError, body_of, headers_of, status_of
from cartnet.web.http.file_cache import FileCache
from cartnet.web.http.requests import (
    CallDispatcher,
    HttpCaller,
    header,
    read_call,
    visitor_address,
)
from cartnet.web.http.responses import respond
from cartnet.web.http.routes import PREFIX, ROUTES, HttpRoute
from cartnet.web.manual.handlers import ManualHandler
from cartnet.web.monitoring.health_routes import MonitoringEndpoints
from cartnet.web.pages.assets import AssetHandlers, redirect_to_operator
from cartnet.web.pages.catalogue import CatalogueReader, PageCaching
from cartnet.web.pages.redirects import find_redirect
from cartnet.web.pages.sitemap import Sitemap
from cartnet.web.pages.static_files import StaticFiles
from cartnet.web.pages.storefront import Storefront
from cartnet.web.pages.templates import Templates
from cartnet.web.site.request_queue import RequestKind, RequestQueue
from cartnet.web.site.unsubscribe import UnsubscribePage
from cartnet.web.woocommerce.api import WooCommerceApi
from cartnet.web.woocommerce.approval import APPROVE, AUTHORIZE, redirect_to_page
lazy from cartnet.web.site.openapi import document

HTTP_REQUESTS_MAX: Final = 4_096
"""The most HTTP requests in flight, including those whose clients have disconnected.
Further ones get ``overloaded``.
"""

DEVICE_COOKIE_SECONDS: Final = 365 * 24 * 3600
"""The lifetime of the device cookie, which marks a browser that has logged in before.
It holds the last session token, even after that session has ended.
"""

OLD_SESSION_SECONDS_MAX: Final = 0.5
"""The longest that a login waits while the client's previous session is logged out."""


type _Response = Deferred[bytes] | Coroutine[Any, Any, bytes]
type _Handler = Callable[[HttpRequest, Mapping[str, str]], _Response]


@cache
def _encode_openapi(*, secure: bool) -> bytes:
    return msgspec.json.encode(document(secure=secure))


class HttpApp:
    """Routes HTTP requests to their handlers."""

    def __init__(
        self,
        calls: CallDispatcher,
        monitors: MonitoringEndpoints,
        pages: StaticFiles,
        environment: Environment,
        logger: Logger,
        settings: SettingsCache,
        pictures: PictureLibrary | None,
        pdfs: PdfRenderer | None,
        caching: PageCaching | None,
        *,
        is_demo: bool,
        apps: WooCommerceApi | None,
        inventory: Client | None,
        visits: VisitTally | None,
    ) -> None:
        self._in_flight: set[Deferred[bytes]] = set()
        self._idle_waiters: list[Deferred[None]] = []
        self._call_queue = RequestQueue(environment.real_clock)
        # Selling out outdates every cached page just when the queue of calls is
        # longest. Unlike a head start, a second queue takes no place from a checkout.
        self._page_queue = RequestQueue(
            environment.real_clock, saturated_with=self._call_queue
        )
        self._calls = calls
        self._settings = settings
        self._files = FileCache()
        self._assets = assets = AssetHandlers(
            pages, self._files, settings, environment.in_thread
        )
        self._clock = environment.clock
        self._in_thread = environment.in_thread
        self._openapi_lock = DeferredLock()
        self._logger = logger
        self._literal_routes: dict[tuple[bytes, bytes], _Handler] = {}
        self._app = app = Klein()
        app.url_map.merge_slashes = False
        for route in ROUTES:
            self._add_route(
                route.method, f"{PREFIX}{route.path}", self._make_handler(route)
            )
        csv_download = partial(CsvDownload, calls, environment.clock, logger)
        orders = csv_download("orders", generate_orders, FILTERS)
        self._add_route("GET", f"{PREFIX}/orders.csv", orders.send)
        for stem, file in TOTALS_FILES.items():
            totals = csv_download(stem, file.generate)
            self._add_route("GET", f"{PREFIX}/{stem}.csv", totals.send)
        consents = csv_download("marketing-consents", generate_consents)
        self._add_route("GET", CONSENTS, consents.send)
        unsubscribes = csv_download("unsubscribes", generate_unsubscribes)
        self._add_route("GET", UNSUBSCRIBES, unsubscribes.send)
        journal = csv_download("documents", books_export.generate_journal)
        self._add_route("GET", books_export.JOURNAL, journal.send)
        tax_report = csv_download(
            "tax-report", books_export.generate_tax_report, ("by_place",)
        )
        self._add_route("GET", books_export.TAX_REPORT, tax_report.send)
        catalogue = CatalogueFileHandlers(calls, environment)
        self._add_route("POST", uploads.CATALOGUE, catalogue.import_file)
        self._add_route("GET", f"{uploads.CATALOGUE}.csv", catalogue.export_file)
        redirects = RedirectFileHandlers(calls, environment, settings.config)
        self._add_route("POST", uploads.REDIRECTS, redirects.upload)
        self._add_route("GET", uploads.REDIRECTS, redirects.download)
        tax_table = TaxTableUpload(calls, environment)
        self._add_route("POST", uploads.TAX_TABLE, tax_table.upload)
        discounts = partial(upload_discounts, calls, environment)
        self._add_route("POST", uploads.DISCOUNTS, discounts)
        reviews = partial(upload_reviews, calls, environment)
        self._add_route("POST", uploads.PRODUCT_REVIEWS, reviews)
        if inventory is not None:
            rows = partial(shipment_export.generate_shipments, inventory)
            labels = csv_download("shipments", rows, shipment_export.FILTERS, dates=())
            self._add_route("GET", uploads.SHIPMENTS, labels.send)
        shipments = ShipmentUpload(calls, environment)
        self._add_route("POST", uploads.SHIPMENTS, shipments.upload)
        self._pictures: PictureHandlers | None = None
        if pictures is not None:
            handlers = PictureHandlers(calls, environment, pictures, self._files)
            self._pictures = handlers
            self._add_route("POST", uploads.PICTURES, handlers.upload)
            self._add_route("GET", "/pictures/{name}", handlers.download)
            sample = SampleHandlers(calls, environment, catalogue, pictures)
            self._add_route("GET", SAMPLE, sample.count)
            self._add_route("POST", SAMPLE, sample.load)
            self._add_route("DELETE", SAMPLE, sample.remove)
        if pdfs is not None:
            pdf = PdfDownload(calls, pdfs, environment.clock, logger)
            self._add_route("GET", DOCUMENT_PDF, self._limit_in_flight(pdf.send))
            archive = ZipDownload(calls, pdfs, environment.clock, logger)
            self._add_route("GET", DOCUMENTS_ZIP, archive.send)
        self._add_route("GET", f"{PREFIX}/openapi.json", self._openapi_document)
        self._add_route("POST", STRIPE_WEBHOOK, self._stripe_webhook)
        if apps is not None:
            self._add_app_routes(apps)
        templates = Templates(pages, is_demo)
        storefront = Storefront(
            calls, templates, settings, environment, caching, visits
        )
        self._storefront = storefront
        unsubscribe = UnsubscribePage(calls, templates, settings, storefront)
        submit = self._limit_in_flight(unsubscribe.submit, "call")
        self._add_route("POST", "/unsubscribe", submit)
        sitemap = Sitemap(calls, settings, environment.clock)
        for path, handle in (
            ("/", storefront.home),
            ("/products", storefront.products),
            ("/offers", storefront.offers),
            ("/search", storefront.search),
            ("/categories", storefront.categories),
            ("/categories/{path:levels}", storefront.category),
            ("/items/{item}", storefront.item),
            ("/pages/{slug}", storefront.content),
            ("/withdraw", storefront.withdraw),
            ("/unsubscribe", unsubscribe.show),
            ("/sitemap.xml", sitemap.index),
            ("/sitemap-{name}.xml", sitemap.part),
        ):
            self._add_route("GET", path, self._limit_in_flight(handle))
        if inventory is not None:
            feed = FeedHandlers(calls, inventory, settings, environment, logger)
            self._add_route("GET", Feed.PATH, feed.download)
            self._add_route("GET", FEED_REPORT, feed.report)
        self._add_route("GET", "/robots.txt", sitemap.robots)
        self._add_route("GET", "/operator", assets.operator_page)
        self._add_route("GET", "/operator/", redirect_to_operator)
        manual = ManualHandler(environment, f"/static/{pages.version}")
        for path in ("", "/", "/{path:name}"):
            self._add_route("GET", f"/operator/manual{path}", manual.serve)
        self._add_route("GET", "/static/{version}/{path:name}", assets.download)
        self._add_route("GET", "/favicon.ico", assets.favicon)
        self._add_route("GET", "/healthz", monitors.healthz)
        self._add_route("GET", "/readyz", monitors.readyz)
        self._add_route("GET", "/metrics", monitors.metrics)
        server = environment.token_bytes(8).hex()
        self._add_route("GET", CONNECTION, partial(describe_connection, server))
        app.handle_errors(HTTPException)(self._no_route)
        self._klein_resource: IResource = app.resource()

    def send_cached(self, request: HttpRequest) -> bool:
        """Respond with a cached file or page, or return False if there is none."""
        return self._files.send_cached(request) or self._storefront.send_cached(request)

    def serve_literal(self, request: HttpRequest) -> bool:
        """Serve a route without placeholders, or return False if there is none.

        Such a route needs neither Twisted's tree of resources nor Klein's matching.
        """
        handle = self._literal_routes.get((request.method, request.path))
        if handle is not None:
            request.route = request.path.decode()
            self._run(request, handle(request, {}), request.finish_with)
        return handle is not None

    def resource_for(self, request: HttpRequest) -> IResource:
        """Prepare a request for Klein, and return Klein's resource."""
        # Re-encode the segments, so that Klein does not treat an encoded slash as a
        # separator or ignore an extra leading slash.
        path = request.path[1:]
        if path.startswith(b"/"):
            path = b"%2F" + path[1:]
        request.prepath = []
        request.postpath = [
            quote(unquote_to_bytes(segment), safe="").encode()
            for segment in path.split(b"/")
        ]
        return self._klein_resource

    def when_idle(self) -> Deferred[None]:
        """Return a Deferred that fires when no request is in flight."""
        if not self._in_flight:
            return succeed(None)
        idle: Deferred[None] = Deferred()
        self._idle_waiters.append(idle)
        return idle

    # --- Klein -----------------------------------------------------------------------

    def _add_route(self, method: str, path: str, handle: _Handler) -> None:
        rule = re.sub(r"{(\w+:)?(\w+)}", r"<\1\2>", path)

        def handler(request: HttpRequest, **path_params: str) -> Deferred[bytes]:
            request.route = path
            return self._run_uncancellable(request, handle(request, path_params))

        self._app.route(rule, methods=[method], endpoint=f"{method} {path}")(handler)
        if rule == path:
            self._literal_routes[method.encode(), path.encode()] = handle

    def _add_app_routes(self, apps: WooCommerceApi) -> None:
        handle = self._limit_in_flight(apps.handle, "call")
        for method in ("GET", "POST", "PUT", "PATCH", "DELETE"):
            for path in ("/wp-json", "/wp-json/", "/wp-json/{path:resource}"):
                self._add_route(method, path, handle)
        for path in (AUTHORIZE, f"{AUTHORIZE}/"):
            self._add_route("GET", path, redirect_to_page)
        self._add_route("POST", APPROVE, apps.approval.approve)

    def _limit_in_flight(
        self, handle: _Handler, kind: RequestKind = "page"
    ) -> _Handler:
        async def start(request: HttpRequest, params: Mapping[str, str]) -> bytes:
            # Skip the request if its client has disconnected. Nobody waits for the
            # response then, and Twisted has discarded the request's body.
            return await handle(request, params) if request.is_connected else b""

        def limited(request: HttpRequest, params: Mapping[str, str]) -> _Response:
            downloads = self._pictures.download_count if self._pictures else 0
            downloads += self._assets.download_count
            if len(self._in_flight) - downloads >= HTTP_REQUESTS_MAX:
                message = (
                    "too many requests in flight (the limit is "
                    f"{HTTP_REQUESTS_MAX}); try again later"
                )
                return fail(ApiError("overloaded", message))
            queue = self._page_queue if kind == "page" else self._call_queue
            return queue.run(partial(start, request, params), kind)

        return limited

    def _run_uncancellable(
        self, request: HttpRequest, handler: _Response
    ) -> Deferred[bytes]:
        """Run a handler to completion, even if Klein cancels the request.

        Klein cancels a handler when its client disconnects, possibly between a commit
        and the work that must follow it. Cancelling the returned Deferred does not
        affect the handler.
        """
        # Without a canceller, a cancelled Deferred ignores the late result.
        response: Deferred[bytes] = Deferred()
        self._run(request, handler, response.callback)
        return response

    def _run(
        self, request: HttpRequest, handler: _Response, send: Callable[[bytes], None]
    ) -> None:
        """Run a handler, and call ``send`` with its body or that of its error."""

        def on_done(result: bytes | Failure) -> None:
            self._in_flight.discard(task)
            if isinstance(result, Failure):
                result = self._respond_to_failure(request, result)
            try:
                send(result)
            finally:
                while self._idle_waiters and not self._in_flight:
                    self._idle_waiters.pop(0).callback(None)

        task = ensureDeferred(handler)
        self._in_flight.add(task)
        task.addBoth(on_done)

    def _no_route(self, request: Any, failure: Failure) -> bytes | Deferred[bytes]:
        error = failure.value
        path = quote_value(unquote(request.path.decode("latin-1")))
        api_error = ApiError("not_found", f"there is nothing at {path}")
        wants_html = "text/html" in (header(request, "Accept") or "")
        if isinstance(error, MethodNotAllowed):
            # A literal path may also match a pattern such as /inventory/{item}. Report
            # only the literal path's methods.
            methods = {m.decode() for m, p in self._literal_routes if p == request.path}
            if "GET" in methods:
                methods.add("HEAD")
            allowed = ", ".join(sorted(methods or error.valid_methods or ()))
            api_error = HttpStatusError(
                405,
                f"{path} accepts the methods {allowed}, not "
                f"{quote_value(request.method)}",
                {"Allow": allowed},
            )
        elif not request.path.startswith(b"/api/"):
            for_programs = partial(self._redirect_or_raise, api_error)
            not_found = self._limit_in_flight(
                self._storefront.not_found if wants_html else for_programs
            )
            return self._run_uncancellable(request, not_found(request, {}))
        return _respond_with_error(request, api_error)

    async def _redirect_or_raise(
        self, error: ApiError, request: HttpRequest, _: Mapping[str, str]
    ) -> bytes:
        """Redirect an old address for a client that has not asked for HTML."""
        catalogue = CatalogueReader(self._calls, HttpCaller(request), self._clock)
        if moved := await find_redirect(request, catalogue):
            return moved.send(request, self._settings)
        raise error

    def _respond_to_failure(self, request: HttpRequest, failure: Failure) -> bytes:
        """Respond with an error. The details of internal errors go only to the log."""
        error = failure.value
        if not isinstance(error, ApiError):
            self._logger.failure(
                "request {id} failed: {method} {route}",
                failure,
                id=request.id,
                method=quote_value(request.method),
                route=request.route,
            )
            error = ApiError(
                "internal",
                "internal error; search the console's log for the request id",
            )
        elif error.code == "internal":
            self._logger.error(
                "request {id}: {message}", id=request.id, message=error.message
            )
        return _respond_with_error(request, error)

    # --- The API ---------------------------------------------------------------------

    def _make_handler(self, route: HttpRoute) -> _Handler:
        special = {
            "login": self._login,
            "logout": self._logout,
            "whoami": self._whoami,
            "create_guest": self._create_guest,
        }.get(route.call.name)

        async def handle(request: HttpRequest, path_params: Mapping[str, str]) -> bytes:
            call_request = read_call(route, request, path_params)
            if special is not None:
                return await special(request, call_request)
            value = await self._calls.call(call_request, HttpCaller(request))
            body = b"" if route.call.response is None else msgspec.json.encode(value)
            return respond(request, body, route.status)

        is_for_staff = route.call.access in ("staff", "operator")
        is_urgent = is_for_staff or route.call.name == "checkout"
        return self._limit_in_flight(handle, "urgent call" if is_urgent else "call")

    async def _login(self, request: HttpRequest, call_request: Request) -> bytes:
        cookies, secure = header(request, "Cookie"), request.isSecure()
        previous_session = call_request.session or session_from_cookies(
            cookies, "device", secure=secure
        )
        attempt = msgspec.structs.replace(call_request, session=previous_session)
        caller = HttpCaller(request)
        # Do not limit by a shared address, or one guesser would lock out everyone.
        caller.address = visitor_address(request)
        value = await self._calls.call(attempt, caller)
        body = msgspec.json.encode(value)
        if call_request.session is not None:
            await self._end_session(request, call_request.session)
        token = msgspec.json.decode(body, type=Session).session
        self._set_cookie(request, token, DEVICE_COOKIE_SECONDS, "device")
        self._set_cookie(request, token, SESSION_SECONDS_MAX)
        return respond(request, body)

    async def _create_guest(self, request: HttpRequest, call_request: Request) -> bytes:
        body = msgspec.json.encode(
            await self._calls.call(call_request, HttpCaller(request))
        )
        token = msgspec.json.decode(body, type=Session).session
        self._set_cookie(request, token, SESSION_SECONDS_MAX)
        return respond(request, body, 201)

    async def _end_session(self, request: HttpRequest, session: str) -> None:
        """Log out the session that a new login replaces, giving up after a short
        timeout.
        """
        logout = self._calls.call(
            Request(id=0, call=LOGOUT.name, session=session), HttpCaller(request)
        )
        try:
            await with_timeout(
                self._clock, OLD_SESSION_SECONDS_MAX, logout, _timeout_error
            )
        except ApiError as error:
            self._logger.info(
                "request {id}: could not log out the previous session: {reason}",
                id=request.id,
                reason=error.message,
            )

    async def _logout(self, request: HttpRequest, call_request: Request) -> bytes:
        try:
            await self._calls.call(call_request, HttpCaller(request))
        except ApiError as error:
            if error.code == "unauthenticated":
                self._clear_cookie(request, call_request)
            raise
        self._clear_cookie(request, call_request)
        return respond(request, b"", 204)

    def _clear_cookie(self, request: HttpRequest, call_request: Request) -> None:
        """Clear the session cookie, unless the call used a different session."""
        cookie = session_from_cookies(
            header(request, "Cookie"), secure=request.isSecure()
        )
        if cookie in (None, call_request.session):
            self._set_cookie(request, "", 0)

    async def _whoami(self, request: HttpRequest, call_request: Request) -> bytes:
        value: object = Whoami(user=None)
        if call_request.session is not None:
            try:
                value = await self._calls.call(call_request, HttpCaller(request))
            except ApiError as error:
                if error.code != "unauthenticated":
                    raise
        return respond(request, msgspec.json.encode(value))

    def _set_cookie(
        self,
        request: HttpRequest,
        token: str,
        seconds: int,
        cookie: Cookie = "session",
    ) -> None:
        secure = request.isSecure()
        request.addCookie(
            cookie_name(cookie, secure=secure),
            token,
            path="/",
            max_age=str(seconds),
            secure=secure,
            httpOnly=True,
            sameSite="strict",
        )

    async def _stripe_webhook(
        self, request: HttpRequest, _: Mapping[str, str]
    ) -> bytes:
        """Handle a signed event from Stripe. Stripe resends the event if this fails."""
        assert request.content is not None, "the body has been received"
        body: bytes = request.content.read()
        signature = header(request, "Stripe-Signature")
        await self._calls.receive_stripe_event(body, signature)
        return respond(request, b"", 204)

    async def _openapi_document(
        self, request: HttpRequest, _: Mapping[str, str]
    ) -> bytes:
        encode = partial(_encode_openapi, secure=request.isSecure())
        # Without the lock, each request would build the document in a thread of its
        # own until the first one had finished.
        async with self._openapi_lock:
            return respond(request, await self._in_thread(encode))


def _timeout_error() -> ApiError:
    return ApiError("timeout", "the logout timed out")


def _respond_with_error(request: HttpRequest, error: ApiError) -> bytes:
    body = body_of(error, request.id)
    return respond(request, body, status_of(error), headers_of(error))
