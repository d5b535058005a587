"""``POST /api/v1/product-reviews.csv``: publishes the previous shop's reviews."""

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.web.files.catalogue import require_catalogue_permission
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.importer.uploads import review_upload
lazy from cartnet.importer.uploads.review_plan import plan_upload
lazy from cartnet.web.files.upload_reader import read_upload


class _ShopInfo(msgspec.Struct, frozen=True):
    timezone: str
    product_reviews: bool


async def upload_reviews(
    calls: CallDispatcher, environment: Environment, request: HttpRequest, _: object
) -> bytes:
    """Publish the file's new reviews unless ``check`` is set, and send a report."""
    reject_cross_origin(request)
    query = read_query(request, ("check", "encoding"))
    is_preview = parse_flag(query, "check")
    assert request.content is not None, "the body has been received"
    data = request.content.read()  # Twisted closes it if the client disconnects.
    shop = ShopClient(calls, environment.clock, request)
    await require_catalogue_permission(shop)
    info = await shop.send(GET_SHOP().decoded_as(_ShopInfo))
    context = info.timezone, environment.wall()
    await load_lazy_imports(__name__, environment)
    plan, encoding = await read_upload(
        environment, shop, plan_upload, data, *context, encoding=query.get("encoding")
    )
    plan.report.encoding = encoding
    reviews = await review_upload.select_new(shop, plan)
    if not info.product_reviews:
        plan.report.notices.append(
            "Product reviews are turned off, so customers see none until you turn them"
            " on."
        )
    if not is_preview:
        await review_upload.store(shop, reviews)
        plan.report.imported = True
    return respond(request, msgspec.json.encode(plan.report))
