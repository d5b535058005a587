"""Keeps what an alarm has counted in the inventory, to outlast leaders and restarts."""

from contextlib import suppress

import msgspec
from twisted.internet.defer import Deferred, succeed

from cartnet.base.errors import ApiError
from cartnet.replication.objects.store import Store
from cartnet.shop.notifications.alert_rules import alarm_state
from cartnet.shop.notifications.commands import SaveAlarm


class AlarmState[T: msgspec.Struct]:
    """One leader's access to an alarm's state, whose fields all have defaults."""

    def __init__(self, store: Store, name: str, kind: type[T]) -> None:
        self._store, self._name, self._kind = store, name, kind
        self._stored: T | None = None
        self._saving: Deferred[None] = succeed(None)

    async def load(self) -> T:
        """Return the stored state, or raise ApiError."""
        _, text = await self._store.read(lambda t: alarm_state(t, self._name))
        self._stored = msgspec.json.decode(text, type=self._kind)
        return self._stored

    def save(self, state: T) -> None:
        """Store a changed state in the background. The next call retries a failure."""
        if self._saving.called and state != self._stored:
            self._saving = Deferred.fromCoroutine(self._save(state))

    async def _save(self, state: T) -> None:
        self._stored = None  # A proposal that fails may still be applied.
        with suppress(ApiError):
            shop, _ = await self._store.read(lambda t: alarm_state(t, self._name))
            if shop is not None:
                text = msgspec.json.encode(state).decode()
                await self._store.propose(SaveAlarm(self._name, shop, text))
                self._stored = state
