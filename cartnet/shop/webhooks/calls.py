"""API calls and their arguments for stored webhooks."""

from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, SingleLine, Total
from cartnet.shop.webhooks.commands import PutWebhook, RemoveWebhook
from cartnet.shop.webhooks.results import Webhook, Webhooks

WebhookUrl = Annotated[
    str,
    Meta(
        pattern=r"\Ahttps?://[A-Za-z0-9\[][!-~]*\Z",
        max_length=2000,
        description="a percent-encoded http or https URL of at most 2000 characters",
    ),
]
Topic = Annotated[
    Literal["order.created", "order.updated"],
    Meta(description="order.created or order.updated"),
]


class ListWebhooksArgs(Arguments, frozen=True):
    by: Trusted[SingleLine] | None = None


class PutWebhookArgs(Arguments, frozen=True):
    """The arguments of ``put_webhook``.

    :ivar webhook: The ``id`` of a webhook to change or resume.
    :ivar url: Required for a new webhook. It can be a private address only if
        ``[console] private_webhooks`` is set.
    :ivar topic: Selects WooCommerce's format for the deliveries.
    :ivar secret: Your own signing secret, which needs a ``topic``. Omit it to have one
        generated.
    :ivar paused: While this is true, the events wait.
    """

    webhook: Total | None = None
    url: WebhookUrl | None = None
    name: SingleLine | None = None
    topic: Logged[Topic] | None = None
    secret: SingleLine | None = None
    paused: Flag | None = None
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        if self.webhook is None and self.url is None:
            raise ValueError("a new webhook needs a URL")
        if self.secret is not None and self.topic is None:
            raise ValueError("a secret needs a topic; omit it to have one generated")


class RemoveWebhookArgs(Arguments, frozen=True):
    webhook: Total
    by: Trusted[SingleLine] | None = None


LIST_WEBHOOKS: Final = Call(
    "list_webhooks",
    ListWebhooksArgs,
    "staff",
    "List your stored webhooks. The operator sees everyone's",
    Webhooks,
    http="GET /webhooks",
    right="orders",
    group="inventory",
)

PUT_WEBHOOK: Final = Call(
    "put_webhook",
    PutWebhookArgs,
    "staff",
    "Add or change a webhook for order events. The response has its `id` and signing"
    " `secret`. Repeating the call adds no second webhook",
    Webhook,
    http="POST /webhooks",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="inventory",
    command=PutWebhook,
)

REMOVE_WEBHOOK: Final = Call(
    "remove_webhook",
    RemoveWebhookArgs,
    "staff",
    "Remove a stored webhook",
    Webhooks,
    http="POST /webhooks/remove",
    errors=("not_found", "conflict"),
    right="orders",
    group="inventory",
    command=RemoveWebhook,
)

CALLS: Final = (LIST_WEBHOOKS, PUT_WEBHOOK, REMOVE_WEBHOOK)
