"""``/api/v1/catalogue/sample``: loads and removes the sample catalogue."""

from collections.abc import Mapping
from io import BytesIO
from typing import Final

import msgspec
from msgspec import UNSET, UnsetType

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.i18n import use_language
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.base.resources import resource
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.catalogue.calls import CHANGE_ITEM, GET_ITEMS, REMOVE_ITEM
from cartnet.shop.catalogue.results import DescribedItems
from cartnet.shop.pictures.names import is_intact
from cartnet.web.files.catalogue import (
    CatalogueFileHandlers,
    require_catalogue_permission,
)
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.sample import trial_shop
from cartnet.web.files.sample.items import sample_extras, sample_home_page, sample_items
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.importer.writer import CsvExport
lazy from cartnet.shop.pictures.library import PictureLibrary

SAMPLE: Final = "/api/v1/catalogue/sample"


class SampleStatus(msgspec.Struct, frozen=True):
    """The number of sample items in the shop, and the changes that a request made.

    :ivar removed: The number of items that the request removed. Loading the sample can
        remove the demo items A, B and C.
    :ivar shop: True if the request also set up the sample settings, otherwise absent.
    :ivar sale_ended: True if the request ended the sample sale, otherwise absent.
    :ivar closed: True if the request closed the shop, because it removed the last
        shipping method, tax rate or payment method. Otherwise absent.
    """

    items: int
    added: int = 0
    removed: int = 0
    shop: bool | UnsetType = UNSET
    sale_ended: bool | UnsetType = UNSET
    closed: bool | UnsetType = UNSET


class SampleHandlers:
    """The HTTP handlers for the sample catalogue. Only staff may use them.

    An item counts as a sample while it has a sample's id and picture. Any other item is
    the owner's, and is left alone.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        environment: Environment,
        catalogue: CatalogueFileHandlers,
        pictures: PictureLibrary,
    ) -> None:
        self._calls = calls
        self._environment = environment
        self._catalogue = catalogue
        self._pictures = pictures

    async def count(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Respond with the number of sample items in the shop."""
        _taken, samples = await self._look_up(await self._authorize(request))
        return respond(request, msgspec.json.encode(SampleStatus(len(samples))))

    async def load(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Import the sample items in the shop's language, skipping ids in use.

        With ``?shop=true``, also save the sample settings and start a sale. A request
        that was interrupted can be repeated.
        """
        shop = await self._authorize(request)
        if sets_up_shop := parse_flag(read_query(request, ("shop",)), "shop"):
            await trial_shop.require_new_shop(shop)
        status, loaded = await self.add_items(shop)
        if sets_up_shop:
            await self.save_settings(shop)
            await trial_shop.start_sale(shop, loaded)
            await trial_shop.arrange(shop, loaded)
            status = msgspec.structs.replace(status, shop=True)
        return respond(request, msgspec.json.encode(status))

    async def add_items(self, shop: ShopClient) -> tuple[SampleStatus, list[str]]:
        """Import the missing sample items, and return the changes and all their ids."""
        taken, samples = await self._look_up(shop)
        info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
        with use_language(info.language):
            missing = [item for item in sample_items() if item.id not in taken]
            extras = sample_extras(missing)
        added = removed = 0
        if missing:
            items = []
            for item in missing:
                picture = await self._upload(item.picture)
                items.append(msgspec.structs.replace(item, picture=picture))
            await load_lazy_imports(__name__, self._environment)
            file = CsvExport(info.decimals).format(DescribedItems(tuple(items), None))
            report = await self._catalogue.import_own_file(shop, BytesIO(file))
            added, removed = report.added, report.removed
            await shop.send_all([CHANGE_ITEM(**each) for each in extras])
        loaded = samples + [item.id for item in missing]
        return SampleStatus(len(samples) + added, added, removed), loaded

    async def save_settings(self, shop: ShopClient) -> None:
        """Upload the logo and the home page's picture, and save the sample settings."""
        info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
        with use_language(info.language):
            look = sample_home_page()
        look["logo"] = await self._upload("logo.webp")
        look["home_picture"] = await self._upload("shelf.webp")
        await trial_shop.save_settings(shop, look)

    async def remove(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Remove the sample items and sale, and the unedited sample settings."""
        shop = await self._authorize(request)
        _taken, samples = await self._look_up(shop)
        closed = await trial_shop.clear_settings(shop)
        sale_ended = await trial_shop.end_sale(shop)
        for item in samples:
            try:
                await shop.send_raw(REMOVE_ITEM(item=item))
            except ApiError as error:
                if error.code != "not_found":  # A retry finds the item gone.
                    raise
        status = SampleStatus(
            0,
            removed=len(samples),
            sale_ended=sale_ended or UNSET,
            closed=closed or UNSET,
        )
        return respond(request, msgspec.json.encode(status))

    async def _authorize(self, request: HttpRequest) -> ShopClient:
        """Check the user's permission, and return a client with the user's session."""
        reject_cross_origin(request)
        shop = ShopClient(self._calls, self._environment.clock, request)
        await require_catalogue_permission(shop)
        return shop

    async def _look_up(self, shop: ShopClient) -> tuple[set[str], list[str]]:
        """Find the sample's ids in the shop.

        :return: the sample's ids that exist in the shop, and those among them whose
            items are still samples, not the owner's.
        """
        originals = {item.id: item for item in sample_items()}
        found = await shop.send(GET_ITEMS(ids=tuple(originals), all=True))
        if found.stale:
            raise ApiError("unavailable", "the inventory has no leader; try again")
        samples = [
            item.id
            for item in found.items
            if is_intact(
                item.picture or "", await self._read_picture(originals[item.id].picture)
            )
        ]
        return {item.id for item in found.items}, samples

    async def _upload(self, file: str | None) -> str:
        return (await self._pictures.add(await self._read_picture(file))).picture

    async def _read_picture(self, file: str | None) -> bytes:
        path = resource("web_console") / f"sample/{file}"
        data: bytes = await self._environment.in_thread(path.read_bytes)
        return data
