"""Posts events to a stored webhook, in our own format or in WooCommerce's."""

import hmac
from base64 import b64decode, b64encode
from contextlib import suppress
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.private_networks import PublicOnlyReactor
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.api.identity import GET_ACCOUNT
from cartnet.shop.api.sender import send
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.errors import DeliveryHeld, Undelivered
from cartnet.shop.notifications.webhook import deliver, signature_headers
from cartnet.shop.orders.feed import FeedEvent, OrderFeed
from cartnet.shop.orders.results import CONFIRMATION_RESENT, NOTED, Order
from cartnet.shop.orders.statuses import status_of
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.webhooks.machine import find, subscriber_name
from cartnet.shop.webhooks.tables import WebhookRow

_decode_order: Final = msgspec.json.Decoder(Order | None).decode


class StoredSubscriber:
    """The order feed's subscriber for one stored webhook."""

    def __init__(self, context: JobContext, row: WebhookRow, feed: OrderFeed) -> None:
        self.name = subscriber_name(row.id)
        self._context = context
        self._row = row
        self._feed = feed
        self._owners_shards: list[Client] = []
        self._network = context.reactor
        if not context.configuration.private_webhooks:
            self._network = PublicOnlyReactor(context.reactor)

    async def send(self, event: FeedEvent) -> None:
        """Post an event, unless it does not belong to the webhook's topic."""
        context, row, wall = self._context, self._row, self._context.environment.wall
        if row.topic is None:
            body = msgspec.json.encode(event)
            key = b64decode(row.secret.removeprefix("whsec_"))
            headers = signature_headers(key, event.cursor, wall(), body)
        elif (order := _decode_order(event.order)) and row.topic in _topics_of(order):
            assert context.encode_for_app is not None, "the server supplies it"
            body = await context.encode_for_app(context, order)
            headers = self._woocommerce_headers(row.topic, event.cursor, body)
        else:
            return
        is_staff = row.token is None and row.owner != OPERATOR
        if is_staff and await context.store.read(totp.is_required, stale=True):
            await self._require_second_factor()
        # The job stops this delivery only at its next poll.
        if await context.store.read(partial(find, webhook=row.id), stale=True) != row:
            raise ApiError("unavailable", "the webhook has been changed or removed")
        if row.is_expired(context.store.now()):
            raise Undelivered(
                f"its API token {row.owner} has expired; create a token with that "
                "name, and repeat put_webhook with it"
            )
        await deliver(self._network, row.url, body, headers, wall)

    async def _require_second_factor(self) -> None:
        """Hold the event unless the owner's shard confirms a second factor."""
        context, owner = self._context, self._row.owner
        call = GET_ACCOUNT(user=owner, by=OPERATOR)
        deadline = context.clock.seconds() + context.timeout
        found: dict[Client, bool] = {}

        async def ask(shard: Client) -> None:
            with suppress(ApiError):
                account = await send(shard.call, call, resend=True, deadline=deadline)
                found[shard] = account.totp

        await gather(map(ask, self._owners_shards or context.shards.values()))
        self._owners_shards = list(found)
        if not found:
            raise DeliveryHeld(f"the account of {owner} cannot be checked")
        if not all(found.values()):
            raise DeliveryHeld(f"{owner} must first set up a second factor")

    def _woocommerce_headers(
        self, topic: str, cursor: str, body: bytes
    ) -> dict[str, str]:
        signature = hmac.digest(self._row.secret.encode(), body, "sha256")
        values = {
            "Source": f"{self._context.configuration.shop.url or ''}/",
            "Topic": topic,
            "Resource": "order",
            "Event": topic.removeprefix("order."),
            "Signature": b64encode(signature).decode(),
            "ID": str(self._row.id),
            "Delivery-ID": f"{cursor}-{self._row.id}",
        }
        return {f"X-WC-Webhook-{name}": value for name, value in values.items()}


def _topics_of(order: Order) -> tuple[str, ...]:
    """Return the WooCommerce topics of an order's latest event."""
    if order.number is None:
        return ()
    if order.changes:
        # A workflow that adds a note to each updated order would never end.
        is_update = order.changes[-1].what not in (NOTED, CONFIRMATION_RESENT)
        return ("order.updated",) if is_update else ()
    # Leave out the holds that have begun since, which may end again without an event.
    if status_of(replace(order, shipping_holds=None)) in ("processing", "completed"):
        # WooCommerce creates every order as pending, so apps wait for this update.
        return ("order.created", "order.updated")
    return ("order.created",)
