"""A scripted customer who retries each call until its outcome is known."""

from random import Random
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import deferLater

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.group import GroupClient

RETRYABLE_CODES = frozenset({"unavailable", "timeout", "internal", "overloaded"})


class Shopper:
    """One customer, who uses a new idempotency key for each call."""

    def __init__(
        self, name: str, client: GroupClient, environment: Environment
    ) -> None:
        self.name = name
        self._client = client
        self._environment = environment
        self._random: Random = environment.random
        self._keys = 0
        self.session: str | None = None

    async def log_in(self) -> None:
        answer = await self.call_with_retry(
            "login", {"username": self.name, "password": "password1"}
        )
        self.session = answer["session"]

    async def call_with_retry(self, call: str, args: dict[str, Any]) -> Any:
        """Retry a call under one key until it succeeds or fails permanently."""
        self._keys += 1
        key = f"{self.name} {self._keys}"
        session = self.session if call not in ("create_account", "login") else None
        while True:
            try:
                raw = await self._client.call(
                    call, args, session=session, key=key, resend=True
                )
            except ApiError as refused:
                if refused.code not in RETRYABLE_CODES:
                    raise
                await self._pause(0.1 + self._random.random() / 5)
            else:
                return msgspec.json.decode(raw)

    def _pause(self, seconds: float) -> Deferred[None]:
        return deferLater(self._environment.clock, seconds, lambda: None)
