"""Log commands for stored webhooks."""

from hashlib import sha256
from typing import Any, override

import msgspec

from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class PutWebhook(KeyedCommand, frozen=True, tag="put_webhook"):
    """Add or change a webhook. Null fields keep their values.

    :ivar default_secret: A random secret, for a new webhook that is given none.
    """

    call = "put_webhook"
    key_fields = ("webhook", "url", "name", "topic", "secret", "paused")
    locks = (Lock.OPERATOR_ACCOUNT, Lock.ALL_SUBSCRIBERS)

    by: str | None
    webhook: int | None = None
    url: str | None = None
    name: str | None = None
    topic: str | None = None
    secret: str | None = None
    paused: bool | None = None
    default_secret: str = ""

    @override
    def key_arguments(self) -> list[Any]:
        """Hash the arguments, so that an idempotency key stores no secret."""
        return [sha256(msgspec.json.encode(super().key_arguments())).hexdigest()]


class RemoveWebhook(KeyedCommand, frozen=True, tag="remove_webhook"):
    """Remove a webhook and its progress."""

    call = "remove_webhook"
    key_fields = ("webhook",)
    locks = (Lock.OPERATOR_ACCOUNT, Lock.ALL_SUBSCRIBERS)

    by: str | None
    webhook: int
