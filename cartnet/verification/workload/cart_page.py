"""A subscription to one cart, like that of a shopper's open browser page."""

from typing import Any

import msgspec

from cartnet.replication.client.group import GroupClient
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory


class CartPage:
    """Watches one cart for as long as the session lasts.

    Each event is recorded as a stale read: after a reconnect the new replica may be
    behind, but it must never show a cart that did not exist.

    :ivar seen: the version and lines of the last cart received.
    """

    def __init__(self, user: str, history: OperationHistory, tally: Tally) -> None:
        self.user = user
        self.seen: tuple[int, list[tuple[str, int]]] | None = None
        self._history = history
        self._tally = tally

    def subscribe(self, shard: GroupClient, session: str) -> None:
        shard.watch("watch_cart", dict, self._on_event, session=session)

    def _on_event(self, raw: msgspec.Raw) -> None:
        event: dict[str, Any] = msgspec.json.decode(raw)
        self._tally.reached["a cart subscription delivered an event"] += 1
        if "version" not in event:
            return  # A keep-alive event.
        lines = [(each["item"], each["quantity"]) for each in event["items"]]
        self.seen = event["version"], lines
        shown = self._history.begin(self.user, "watch_cart", {}, None, "a page")
        shown.stale = True
        shown.response = {**event, "stale": True}
        self._history.end(shown, "ok")
