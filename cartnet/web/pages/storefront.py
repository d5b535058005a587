"""The HTTP handlers of the shop's pages, including their error pages."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.i18n import _, use_language
from cartnet.base.path_segments import decode_segment
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.catalogue.page_revision import PageCaller
from cartnet.shop.documents.days import date_at
from cartnet.shop.pages.routes import MarkdownCache
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.model import Settings
from cartnet.shop.visits.tally import VisitTally
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.cookies import session_from_cookies
from cartnet.web.http.errors import headers_of
from cartnet.web.http.lru import SegmentedLru
from cartnet.web.http.requests import CallDispatcher, HttpCaller, bearer, header
from cartnet.web.http.responses import respond
from cartnet.web.http.static_file import StaticFile
from cartnet.web.pages import urls
from cartnet.web.pages.arrivals.counter import ArrivalCounter, is_reload
from cartnet.web.pages.catalogue import (
    RECENT_RESULT_WAIT_SECONDS,
    CatalogueReader,
    PageCaching,
    RecentResults,
)
from cartnet.web.pages.content_page import content_page
from cartnet.web.pages.item_page import item_page
from cartnet.web.pages.lease import Generation
from cartnet.web.pages.lists.listings import (
    category_index,
    category_page,
    home_page,
    offers_page,
    search_page,
)
from cartnet.web.pages.menu import MenuEntry, read_menu
from cartnet.web.pages.redirects import Moved, find_redirect, or_redirect, send_redirect
from cartnet.web.pages.rendered import (
    RENDERED_PAGES_BYTES_MAX,
    PageInputs,
    RenderedPage,
    address_of,
)
from cartnet.web.pages.templates import Page, Templates

PAGE_RETRY_AFTER_SECONDS: Final = 30
"""The ``Retry-After`` of a shop page or sitemap during an outage."""

PAGE_SETTINGS_BYTES_MAX: Final = 8 * 1024
"""Pages include the public settings up to this size. Browsers fetch larger ones."""

DESCRIPTIONS_CACHED_MAX: Final = 128
"""The most formatted descriptions whose HTML a web server keeps."""


@dataclass
class Visit:
    """One request for a page.

    :ivar base_url: the prefix of absolute addresses, or "" if it is not known.
    :ivar knows_decimals: whether ``shop.decimals`` is the shop's real number of
        decimals, and not just a default.
    :ivar generation: the page cache's generation (a period in which the data on pages
        does not change) that the page belongs to; None if the cache has no lease.
    :ivar settings_json: the public settings for the page's script, or "" if the script
        must fetch them.
    :ivar menu: the header's menu, which is read after the page's content; None
        during an outage.
    """

    catalogue: CatalogueReader
    shop: Settings
    query: Mapping[str, str]
    base_url: str
    knows_decimals: bool
    markdown: MarkdownCache
    generation: Generation | None = None
    settings_json: str = ""
    menu: Sequence[MenuEntry] | None = None

    def preview(self, kind: str, title: str, description: str) -> dict[str, str]:
        """Return the Open Graph properties that all pages' link previews have."""
        return {
            "og:type": kind,
            "og:title": title,
            "og:site_name": self.shop.name,
            "og:description": description,
        }

    def preview_url(self, path: str) -> dict[str, str]:
        """Return ``og:url``, which must be absolute."""
        return {"og:url": self.base_url + path} if self.base_url else {}


class Storefront:
    """Serves the pages that show the catalogue.

    Each of them, even an error page, also loads the scripts that show the cart, the
    checkout and the customer's account.

    :param caching: whether to cache rendered pages. If False, every request for a page
        reads the catalogue.
    :param visits: the tally of arrivals. Without it, none are counted.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        templates: Templates,
        settings: SettingsCache,
        environment: Environment,
        caching: PageCaching | None = None,
        visits: VisitTally | None = None,
    ) -> None:
        self._calls = calls
        self._templates = templates
        self._settings = settings
        self._clock = environment.clock
        self._wall = environment.wall
        self._descriptions = MarkdownCache(environment, DESCRIPTIONS_CACHED_MAX)
        self._caching = caching
        self._arrivals = ArrivalCounter(visits, settings)
        self._recent = RecentResults(environment.real_clock)
        self._encoded_settings: tuple[Settings | None, str] = None, ""
        self._rendered: SegmentedLru[RenderedPage] = SegmentedLru(
            RENDERED_PAGES_BYTES_MAX
        )

    def send_cached(self, request: HttpRequest) -> bool:
        """Respond with a current cached page, or return False if there is none."""
        caching = self._caching
        if (
            caching is None
            or request.method not in (b"GET", b"HEAD")
            or request.path.startswith((b"/api/", b"/static/", b"/pictures/"))
            or request.path == b"/offers"  # A redirect may have been added since.
        ):
            return False
        base_url = urls.base_url(request, self._settings.config)
        page = self._rendered.get(address_of(request, base_url))
        if page is None or _wants_fresh_page(request):
            return False
        if not self._admit(request, page, caching.lease.current()):
            return False
        self._arrivals.count(request, page.inputs.today)
        page.send(request)
        return True

    def _admit(
        self, request: HttpRequest, page: RenderedPage, generation: Generation | None
    ) -> bool:
        """Return whether a cached page is current and the rate limits allow it."""
        if not (self._caching and generation and page.generation == generation.number):
            return False
        if page.inputs.today != self._today(page.inputs.shop):
            return False
        try:
            self._caching.rate_limits.admit(page.calls, HttpCaller(request))
        except ApiError:
            # Bypass the cache. Rendering the page hits the same rate limit, and reports
            # the error to the visitor.
            return False
        return True

    def _today(self, shop: Settings) -> str:
        return date_at(int(self._wall()), shop.timezone)

    async def home(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        return await self._serve(request, home_page)

    async def products(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        return await self._serve(request, lambda visit: category_page(visit, ()))

    async def offers(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        """Serve the offers, unless the owner redirects their address.

        The lookup has a reader of its own, because its response would keep the page
        out of the cache. If it fails, the page is served.
        """
        caller = FollowUpCaller(HttpCaller(request))
        reader = CatalogueReader(self._calls, caller, self._clock, self._recent)
        with suppress(ApiError):
            if moved := await find_redirect(
                request, reader, RECENT_RESULT_WAIT_SECONDS
            ):
                return moved.send(request, self._settings)
        return await self._serve(request, offers_page)

    async def search(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        return await self._serve(request, search_page)

    async def categories(
        self, request: HttpRequest, _params: Mapping[str, str]
    ) -> bytes:
        missing = "category" if urls.query_of(request).get("parent") else None
        return await self._serve(request, category_index, missing)

    async def category(self, request: HttpRequest, params: Mapping[str, str]) -> bytes:
        segments = params["levels"].split("/")
        levels = [decode_segment(each) for each in segments if each]
        return await self._serve(
            request, lambda visit: category_page(visit, levels), "category"
        )

    async def item(self, request: HttpRequest, params: Mapping[str, str]) -> bytes:
        item = decode_segment(params["item"])
        return await self._serve(request, lambda visit: item_page(visit, item), "item")

    async def content(self, request: HttpRequest, params: Mapping[str, str]) -> bytes:
        slug = params["slug"]
        return await self._serve(request, lambda v: content_page(v, slug), "page")

    async def withdraw(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        """Serve the withdrawal page. A script draws the form in it."""

        async def build(visit: Visit) -> Page:
            if not (visit.shop.withdrawal or self._settings.is_loading):
                raise ApiError("not_found", "the shop has no withdrawal form")
            return Page("withdraw.html", _("Withdraw from a contract"))

        return await self._serve(request, build, "page")

    async def not_found(
        self, request: HttpRequest, _params: Mapping[str, str]
    ) -> bytes:
        """Respond to a browser that asks for an unknown address."""

        async def build(_visit: Visit) -> Page:
            raise ApiError("not_found", "there is no such page")

        return await self._serve(request, build, "page")

    async def _serve(
        self,
        request: HttpRequest,
        build: Callable[[Visit], Awaitable[Page | str]],
        missing: str | None = None,
    ) -> bytes:
        """Respond with a page, or with a redirect if ``build`` returns a path.

        :param missing: the kind of thing that the address names, for the 404 page.
        """
        await self._settings.get()
        catalogue = CatalogueReader(
            self._calls, HttpCaller(request), self._clock, self._recent
        )
        generation = None
        if self._caching and not self._settings.is_loading:
            generation = await self._caching.lease.acquire(
                fresh=_wants_fresh_page(request)
            )
        if self._caching:
            catalogue.use_cache(self._caching, generation)
        shop, config = self._settings.current, self._settings.config
        visit = Visit(
            catalogue,
            shop,
            urls.query_of(request),
            urls.base_url(request, config),
            knows_decimals=bool(shop.version) or config.decimals is not None,
            markdown=self._descriptions,
            generation=generation,
        )
        with use_language(shop.language):
            return await self._serve_visit(request, visit, build, missing)

    async def _serve_visit(
        self,
        request: HttpRequest,
        visit: Visit,
        build: Callable[[Visit], Awaitable[Page | str]],
        missing: str | None,
    ) -> bytes:
        address = address_of(request, visit.base_url)
        cached = self._rendered.get(address)
        if cached and self._admit(request, cached, visit.generation):
            self._arrivals.count(request, cached.inputs.today)
            return _respond_with_page(request, cached.file)
        status = 200
        headers: dict[str, str] = {}
        try:
            if not visit.knows_decimals:
                currency = await visit.catalogue.read(GET_SHOP().decoded_as(ShopLocale))
                visit.shop = msgspec.structs.replace(
                    visit.shop, decimals=currency.decimals
                )
                visit.knows_decimals = True
            visit.settings_json = await self._encode_settings()
            page = await (
                or_redirect(build(visit), request, visit.catalogue)
                if missing
                else build(visit)
            )
        except ApiError as error:
            if error.code == "bad_request" and visit.query.get("after"):
                # The cursor is damaged or from another release: start again.
                first = {k: v for k, v in visit.query.items() if k != "after"}
                page = urls.with_query(request.path.decode("latin-1"), **first)
            elif missing and error.code in ("not_found", "bad_request"):
                status, page = 404, _missing_page(missing)
            else:
                status, headers = outage_response(error)
                page = Page("unavailable.html", _("Temporarily unavailable"))
        if isinstance(page, Moved):
            return page.send(request, self._settings)
        if isinstance(page, str):
            return send_redirect(request, page, 302, self._settings)
        if status == 200:
            status = page.status
        if status in (200, 400, 404):
            visit.menu = await read_menu(visit.shop, visit.catalogue)
        if status == 200 and not visit.catalogue.is_stale:
            file = self._render_cached(address, request.route, page, visit)
        else:
            file = self._render(page, visit, is_stale=status == 200)
        if status == 200:
            self._arrivals.count(request, self._today(visit.shop))
        return _respond_with_page(request, file, status, headers)

    async def _encode_settings(self) -> str:
        """Return the response of ``get_shop``, escaped for a ``<script>`` element.

        Once the decimals are known, this process answers the call from its memory.
        """
        if self._settings.is_loading:
            return ""
        shop = self._settings.current
        if self._encoded_settings[0] is not shop:
            request = Request(id=0, call=GET_SHOP.name)
            response = await self._calls.call(request, PageCaller())
            body = msgspec.json.encode(response).replace(b"<", rb"\u003c")
            fits = len(body) <= PAGE_SETTINGS_BYTES_MAX
            self._encoded_settings = shop, body.decode() if fits else ""
        return self._encoded_settings[1]

    def _render_cached(
        self, address: bytes, route: str, page: Page, visit: Visit
    ) -> StaticFile:
        catalogue, generation = visit.catalogue, visit.generation
        responses = [*catalogue.responses, visit.settings_json.encode()]
        inputs = PageInputs.of(visit.shop, self._today(visit.shop), responses)
        rendered = self._rendered.get(address)
        if rendered is None or rendered.inputs != inputs:
            file = self._render(page, visit, is_stale=False)
            if (
                rendered
                and generation
                and rendered.generation >= generation.number
                and rendered.inputs.today == inputs.today
            ):
                # The cached page is at least as new as this visit's data. A late or
                # rate-limited visit must not replace it.
                return file
            rendered = RenderedPage(inputs, file, route, tuple(catalogue.call_names))
            self._rendered.put(address, rendered, rendered.size)
        if generation and catalogue.is_current:
            rendered.generation = max(rendered.generation, generation.number)
        return rendered.file

    def _render(self, page: Page, visit: Visit, *, is_stale: bool) -> StaticFile:
        body = self._templates.render(
            page,
            visit.shop,
            self._today(visit.shop),
            base_url=visit.base_url,
            knows_decimals=visit.knows_decimals,
            settings_json=visit.settings_json,
            is_stale=is_stale,
            menu=visit.menu,
        )
        return StaticFile.rendered(body)


def _wants_fresh_page(request: HttpRequest) -> bool:
    """Return whether a visitor reloads the page, or has logged in and so may be staff.

    A login is recognised by the device cookie, because guests have a session too.
    """
    if bearer(request) or is_reload(request):
        return True
    cookies = header(request, "Cookie") or ""
    if "cartnet_device" not in cookies:
        return False
    return session_from_cookies(cookies, secure=request.isSecure()) is not None


def _respond_with_page(
    request: HttpRequest,
    file: StaticFile,
    status: int = 200,
    headers: Mapping[str, str] | None = None,
) -> bytes:
    cached_tags = header(request, "If-None-Match") if status == 200 else None
    found, file_headers, body = file.render(
        header(request, "Accept-Encoding") or "", cached_tags or ""
    )
    if status != 200:
        found = status
        file_headers |= {**(headers or {}), "Cache-Control": "no-store"}
    return respond(request, body, found, file_headers)


def outage_response(error: ApiError) -> tuple[int, dict[str, str]]:
    """Return the status and headers that tell a crawler to come back later."""
    if error.code == "rate_limited":
        return 429, headers_of(error)
    return 503, {"Retry-After": str(PAGE_RETRY_AFTER_SECONDS)}


def _missing_page(kind: str) -> Page:
    titles = {
        "item": _("Product not found"),
        "category": _("Category not found"),
        "page": _("Page not found"),
    }
    return Page("missing.html", titles[kind], {"missing": kind})
