"""``/api/v1/redirects.csv``: uploads and downloads the redirects as a table."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

import msgspec
from msgspec.structs import replace

from cartnet.base.categories import parse_category_url
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.config.shop import ShopConfig
from cartnet.importer.uploads.parts import split_into_parts
from cartnet.shop.redirects.calls import (
    CHECK_REDIRECT_TARGETS,
    LIST_REDIRECTS,
    PUT_REDIRECTS,
    RedirectArgs,
)
from cartnet.shop.redirects.listings import ListingIndex, match_listing
from cartnet.shop.redirects.results import Redirect
from cartnet.shop.redirects.rules import REDIRECTS_MAX, REDIRECTS_PER_CALL_MAX, TOO_MANY
from cartnet.shop.search.calls import list_categories
from cartnet.web.files.csv_format import CSV_TYPE, CsvFormat, parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import (
    CallDispatcher,
    header,
    read_query,
    reject_cross_origin,
)
from cartnet.web.http.responses import respond
lazy from cartnet.importer.uploads.redirect_plan import plan_upload
lazy from cartnet.web.files.upload_reader import read_upload

_TITLES: Final = ("Redirect from", "Redirect to")
_STORED_IN_PROCESS_MAX: Final = 2_000


class RedirectFileHandlers:
    """The HTTP handlers for the file of redirects. Only staff may use them."""

    def __init__(
        self, calls: CallDispatcher, environment: Environment, config: ShopConfig
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._config = config

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Add the file's redirects unless ``check`` is set, and send a report."""
        reject_cross_origin(request)
        query = read_query(request, ("check", "encoding", "other_sites"))
        only_checks = parse_flag(query, "check")
        other_sites = parse_flag(query, "other_sites")
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        shop = ShopClient(self._calls, self._environment.clock, request)
        stored = await self._list(shop)
        hosts = [header(request, "Host") or "", urlsplit(self._config.url or "").netloc]
        await load_lazy_imports(__name__, self._environment)
        plan, encoding = await read_upload(
            self._environment,
            shop,
            plan_upload,
            data,
            hosts,
            stored,
            other_sites,
            encoding=query.get("encoding"),
            is_costly=len(stored) > _STORED_IN_PROCESS_MAX,
        )
        if len(stored) + plan.report.added > REDIRECTS_MAX:
            TOO_MANY.raise_()
        if not only_checks:
            await _store(shop, plan.changes)
        report = plan.complete_report(await self._find_missing(shop, plan.targets))
        report = replace(report, imported=not only_checks, encoding=encoding)
        return respond(request, msgspec.json.encode(report))

    async def download(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Respond with all redirects, in a CSV file that can be uploaded again."""
        reject_cross_origin(request)
        read_query(request, ())
        shop = ShopClient(self._calls, self._environment.clock, request)
        # Every cell starts with a slash or "http", so none is taken for a formula.
        rows = [(each.source, each.target) for each in await self._list(shop)]
        encode = CsvFormat(",", ".").encode
        headers = {
            "Content-Type": CSV_TYPE,
            "Content-Disposition": 'attachment; filename="redirects.csv"',
        }
        body = await self._environment.in_thread(encode, rows, _TITLES)
        return respond(request, body, headers=headers)

    async def _find_missing(self, shop: ShopClient, targets: list[str]) -> set[str]:
        """Return the targets whose product, page or category does not exist."""
        missing: set[str] = set()
        # The redirects may be stored, so the upload succeeds even if the inventory
        # cannot check them.
        with suppress(ApiError):
            for part in split_into_parts(targets, REDIRECTS_PER_CALL_MAX):
                check = CHECK_REDIRECT_TARGETS(targets=part)
                missing.update((await shop.send(check)).missing)
            known = await list_categories(shop.send)
            lists = _missing_lists(targets, set(known))
            await self._environment.in_thread(missing.update, lists)
        return missing

    async def _list(self, shop: ShopClient) -> list[Redirect]:
        page = await shop.send(LIST_REDIRECTS(), first=True)
        redirects = list(page.redirects)
        while page.next is not None:
            page = await shop.send(LIST_REDIRECTS(after=page.next))
            redirects += page.redirects
        return redirects


async def _store(shop: ShopClient, changes: list[Redirect]) -> None:
    for number, part in enumerate(split_into_parts(changes, REDIRECTS_PER_CALL_MAX)):
        redirects = tuple(RedirectArgs(each.source, each.target) for each in part)
        try:
            await shop.send_raw(PUT_REDIRECTS(redirects=redirects))
        except ApiError as error:
            if not number:
                raise
            message = f"only a part of the file was stored ({error.message})"
            raise ApiError(error.code, f"{message}: upload it again") from None


def _missing_lists(targets: list[str], categories: set[str]) -> Iterator[str]:
    """Yield the targets that name a missing category, by its new or old address."""
    index = ListingIndex(categories)
    for target in targets:
        path, listing = parse_category_url(target)[0], match_listing(target)
        if (path and path not in categories) or (listing and not index.find(listing)):
            yield target
