"""An app's webhooks, and the bodies that they receive."""

from operator import itemgetter
from typing import Any, Final

import msgspec

from cartnet.shop.api.sender import send
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.orders.results import Order
from cartnet.shop.product_ids.calls import GET_PRODUCT_IDS
from cartnet.shop.webhooks.calls import LIST_WEBHOOKS, PUT_WEBHOOK, REMOVE_WEBHOOK
from cartnet.shop.webhooks.machine import UNKNOWN
from cartnet.shop.webhooks.results import Webhook
from cartnet.web.woocommerce.order_body import order_body
from cartnet.web.woocommerce.wire import (
    AppRequest,
    Page,
    Route,
    Site,
    dates,
    invalid,
    links,
)

_STATUSES: Final = ("active", "paused", "disabled")
_KNOWN_FIELDS: Final = (
    *("name", "status", "topic", "delivery_url", "secret", "resource", "event"),
    *("date_created", "date_created_gmt", "date_modified", "date_modified_gmt"),
)
_SORT_FIELDS: Final = {"date": "id", "id": "id", "title": "name"}


async def encode_order(context: JobContext, order: Order) -> bytes:
    """Return the body of a delivery. This runs in the inventory's leader."""
    call = GET_PRODUCT_IDS(items=tuple(line.item for line in order.lines))
    deadline = context.clock.seconds() + context.timeout
    ids = await send(context.inventory.call, call, resend=True, deadline=deadline)
    site = Site(context.configuration.shop.url or "", context.settings.current)
    return msgspec.json.encode(order_body(order, ids, site))


def _body(webhook: Webhook, site: Site) -> dict[str, Any]:
    resource, _, event = (webhook.topic or "").partition(".")
    status = "paused" if webhook.paused else "active"
    return {
        "id": webhook.id,
        "name": webhook.name or "",
        "status": "disabled" if webhook.stopped else status,
        "topic": webhook.topic,
        "resource": resource,
        "event": event,
        "hooks": [],
        "delivery_url": webhook.url,
        **({"secret": webhook.secret} if webhook.secret else {}),
        **dates("date_created", webhook.created_at, site),
        **dates("date_modified", webhook.modified_at, site),
        **links(site, "webhooks", webhook.id),
    }


async def _list(request: AppRequest) -> Page:
    query, listed = request.query, await request.send(LIST_WEBHOOKS())
    status = query.choice("status", ("all", *_STATUSES), "all")
    bodies = sorted(
        (_body(each, request.site) for each in listed.webhooks),
        key=itemgetter(_SORT_FIELDS[query.choice("orderby", _SORT_FIELDS, "date")]),
        reverse=query.choice("order", ("asc", "desc"), "desc") == "desc",
    )
    return query.page([each for each in bodies if status in ("all", each["status"])])


async def _get(request: AppRequest) -> dict[str, Any]:
    for each in (await request.send(LIST_WEBHOOKS())).webhooks:
        if each.id == request.path["id"]:
            return _body(each, request.site)
    raise UNKNOWN.to_error()


async def _put(request: AppRequest) -> dict[str, Any]:
    old = await _get(request) if "id" in request.path else {"status": "active"}
    fields: dict[str, Any] = old | {k: v for k, v in request.body.items() if v}
    if "topic" not in fields or "delivery_url" not in fields:
        raise invalid("A webhook needs a topic and a delivery_url.")
    if fields["status"] not in _STATUSES:
        raise invalid(f"status must be one of: {', '.join(_STATUSES)}.")
    request.ignore_other_fields("webhooks", {"api_version": "wp_api_v3"}, _KNOWN_FIELDS)
    keeps_status = "id" in request.path and not request.body.get("status")
    call = PUT_WEBHOOK(
        webhook=request.path.get("id"),
        url=fields["delivery_url"],
        name=fields.get("name") or None,
        topic=fields["topic"],
        secret=fields.get("secret"),
        paused=None if keeps_status else fields["status"] != "active",
    )
    return _body(await request.send(call), request.site)


async def _delete(request: AppRequest) -> dict[str, Any]:
    body = await _get(request)
    await request.send(REMOVE_WEBHOOK(webhook=request.path["id"]))
    return body


ROUTES: Final = (
    Route(
        "GET", "webhooks", _list, ("search", "after", "before", "include", "exclude")
    ),
    Route("POST", "webhooks", _put),
    Route("GET", "webhooks/{id}", _get),
    Route("PUT", "webhooks/{id}", _put),
    Route("DELETE", "webhooks/{id}", _delete),
)
