"""API responses about stored webhooks."""

import msgspec


class Webhook(msgspec.Struct, frozen=True, omit_defaults=True):
    """A stored webhook. In ``list_receivers``, its name is ``webhook:#`` and its id.

    :ivar owner: The staff member, API token or app that added it.
    :ivar topic: The WooCommerce topic whose events it receives, in that format. If it
        is null, the webhook receives every event of the order feed.
    :ivar paused: Whether its owner has paused it. Its events wait.
    :ivar stopped: Whether it is suspended because deliveries have failed.
    :ivar secret: The key of its signatures. Only ``put_webhook`` returns it.
    """

    id: int
    owner: str
    url: str
    name: str | None
    topic: str | None
    paused: bool
    stopped: bool
    created_at: int
    modified_at: int
    secret: str | None = None


class Webhooks(msgspec.Struct, frozen=True):
    """The stored webhooks that the caller may manage, oldest first."""

    webhooks: tuple[Webhook, ...]
