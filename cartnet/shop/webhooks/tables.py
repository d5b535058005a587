"""Tables for stored webhooks."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("webhooks", "id", kept=True)
class WebhookRow(msgspec.Struct, frozen=True, gc=False):
    """A stored webhook. Its progress is in a ``SubscriberRow``.

    :ivar owner: The name of the staff member, API token or app that added it.
    :ivar token: The key of the owner's ``ApiTokenRow``, if the owner has one.
    :ivar ends_at: When that token expires. Its row may be deleted after that.
    :ivar has_successor: 1 if a later webhook has taken over its waiting events.
    """

    id: int
    owner: str
    token: str | None
    url: str
    secret: str
    created_at: int
    modified_at: int = 0
    name: str | None = None
    topic: str | None = None
    paused: int = 0
    ends_at: int | None = None
    has_successor: Annotated[int, Since(versions.V10)] = 0

    def is_expired(self, now: int) -> bool:
        return self.ends_at is not None and self.ends_at <= now


@stored("webhook_list", "id", kept=True, caches_absence=True)
class WebhookListRow(msgspec.Struct, frozen=True, gc=False):
    """The ids of all webhooks, separated by spaces, so that polls need no search.

    :ivar bookmarks: The progress of webhooks that were removed with their owners, as
        JSON. See :mod:`cartnet.shop.webhooks.succession`.
    """

    id: int = 1
    last_id: int = 0
    ids: str = ""
    bookmarks: Annotated[str | None, Since(versions.V10)] = None
