"""``POST /api/v1/discounts.csv``: creates the discount codes of an uploaded file."""

from contextlib import suppress

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.shop.discounts.calls import LIST_DISCOUNTS, PUT_DISCOUNT
from cartnet.shop.search.calls import FIND_ITEMS
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.importer.uploads.discount_plan import plan_upload, to_arguments
lazy from cartnet.web.files.upload_reader import read_upload


async def upload_discounts(
    calls: CallDispatcher, environment: Environment, request: HttpRequest, _: object
) -> bytes:
    """Create the codes one by one unless ``check`` is set, and send a report."""
    reject_cross_origin(request)
    query = read_query(request, ("check", "encoding", "trust_minimums"))
    assert request.content is not None, "the body has been received"
    data = request.content.read()  # Twisted closes it if the client disconnects.
    shop = ShopClient(calls, environment.clock, request)
    settings = await shop.send(GET_SETTINGS(), first=True)
    stored = {each.code for each in (await shop.send(LIST_DISCOUNTS())).discounts}
    dearest = None
    with suppress(ApiError):  # The search index may not be ready.
        dearest = await shop.send_once(
            FIND_ITEMS(sort="-price", ungrouped=True, limit=1)
        )
    highest_price = dearest.items[0].price if dearest and dearest.items else None
    trusts_minimums = parse_flag(query, "trust_minimums")
    context = settings, stored, environment.wall(), trusts_minimums, highest_price
    await load_lazy_imports(__name__, environment)
    report, encoding = await read_upload(
        environment, shop, plan_upload, data, *context, encoding=query.get("encoding")
    )
    report.encoding = encoding
    if dearest is None and any(each.amount for each in report.discounts):
        report.notices.append(
            "The amounts could not be compared with the shop's prices. If the file"
            " counts cents, divide its amounts by 100."
        )
    if not parse_flag(query, "check"):
        planned, report.discounts, report.imported = report.discounts, [], True
        for discount in planned:
            call = PUT_DISCOUNT(**to_arguments(discount))
            try:
                report.discounts.append(await shop.send(call))
            except ApiError as error:
                if error.code not in ("conflict", "too_large"):
                    message = f"the upload is incomplete: {error.message}"
                    raise ApiError(error.code, message, error.details) from None
                report.skip(discount.code, error.message)
    return respond(request, msgspec.json.encode(report))
