"""The inventory group's handlers for ``list_webhooks`` and ``put_webhook``."""

from base64 import b64encode
from functools import partial
from ipaddress import ip_address
from typing import cast
from urllib.parse import urlsplit

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.private_networks import is_public
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.webhooks.calls import (
    LIST_WEBHOOKS,
    PUT_WEBHOOK,
    ListWebhooksArgs,
    PutWebhookArgs,
)
from cartnet.shop.webhooks.machine import list_webhooks
from cartnet.shop.webhooks.results import Webhook, Webhooks


def serve_webhooks(dispatcher: Dispatcher, *, allow_private: bool) -> None:
    """Register the handlers. ``put`` checks the URL, and generates a secret."""

    async def list_own(context: RequestContext[ListWebhooksArgs]) -> Webhooks:
        by = CallerId(context.args.by or "", context.by_kind)
        return await dispatcher.read_linearizable(
            context, partial(list_webhooks, by=by)
        )

    async def put(context: RequestContext[PutWebhookArgs]) -> Webhook:
        if not allow_private and _has_private_ip(context.args.url or ""):
            raise ApiError(
                "bad_request",
                "The webhook's address is private. Use a public one, or set "
                "[console] private_webhooks = yes.",
            )
        secret = "whsec_" + b64encode(dispatcher.environment.token_bytes(32)).decode()
        command = replace(
            dispatcher.build_command(context, None), default_secret=secret
        )
        return cast("Webhook", await dispatcher.propose(command, context.deadline))

    dispatcher.serve(LIST_WEBHOOKS, list_own)
    dispatcher.serve(PUT_WEBHOOK, put)


def _has_private_ip(url: str) -> bool:
    try:
        return not is_public(str(ip_address(urlsplit(url).hostname or "")))
    except ValueError:
        return False  # A host name is checked at each delivery, once it is resolved.
