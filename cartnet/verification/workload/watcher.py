"""Subscribers to the catalogue, which rebuild the items at each revision."""

from random import Random
from typing import Any

import msgspec
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import deferLater

from cartnet.base.environment import Environment
from cartnet.base.limits import WATCH_KEEPALIVE_SECONDS
from cartnet.replication.client.group import GroupClient
from cartnet.replication.client.watch import Watch
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.item_reads import ItemRead, Table
from cartnet.verification.workload.scope import Scope

SILENCE_SECONDS_MAX = 2 * WATCH_KEEPALIVE_SECONDS + 2
"""The longest gap between events on a healthy subscription, including failover to
another replica.
"""

SUBSCRIPTION_SECONDS = 3.0
"""The mean time for which :meth:`InventoryWatcher.roam` stays subscribed, and also the
mean time for which it stays unsubscribed.
"""


class Watcher:
    """The state that every subscriber to the catalogue keeps.

    :ivar states: the items in scope after each change.
    :ivar events: the number of events received.
    """

    def __init__(
        self, name: str, environment: Environment, tally: Tally, scope: Scope
    ) -> None:
        self.name = name
        self.scope = scope
        self.events = 0
        self.states: list[ItemRead] = []
        self._tally = tally
        self._clock: IReactorTime = environment.clock
        self._last_event_at = 0.0
        self._table: Table = {}

    @property
    def silent_seconds(self) -> float:
        return self._clock.seconds() - self._last_event_at

    def _decode(self, raw: msgspec.Raw) -> Any:
        self.events += 1
        self._last_event_at = self._clock.seconds()
        return msgspec.json.decode(raw)

    def _apply(self, event: Any) -> None:
        for item in event["items"]:
            if self.scope.has_item(item["id"]):
                self._table[item["id"]] = item["price"], item["stock"]
        for item in event["removed"]:
            self._table.pop(item, None)


class InventoryWatcher(Watcher):
    """Watches the whole inventory through the balancers, resuming after disconnects.

    While the catalogue is too large to watch as a whole, this client gets no events and
    keeps subscribing again.

    :ivar stopping: set this to make :meth:`roam` stay subscribed from now on.
    """

    def __init__(
        self, name: str, environment: Environment, tally: Tally, scope: Scope
    ) -> None:
        super().__init__(name, environment, tally, scope)
        self._revision: int | None = None
        self._client: GroupClient | None = None
        self._watch: Watch | None = None
        self._resume_reason: str | None = None
        self.stopping = False

    def subscribe(self, client: GroupClient) -> None:
        self._client = client
        self._watch = client.watch(
            "watch_inventory", self._resume_arguments, self._on_event
        )

    async def roam(self, random: Random) -> None:
        """Keep unsubscribing and resuming, sometimes from a future revision."""
        assert self._client is not None
        while not self.stopping:
            await deferLater(self._clock, random.expovariate(1 / SUBSCRIPTION_SECONDS))
            if self._revision is None:
                continue
            assert self._watch is not None
            self._watch.stop()
            await deferLater(self._clock, random.uniform(0, 2 * SUBSCRIPTION_SECONDS))
            self._resume_reason = "a disconnect"
            if random.random() < 0.3:
                self._revision += 1_000_000
                self._resume_reason = "a future revision"
            self.subscribe(self._client)

    def _resume_arguments(self) -> dict[str, Any]:
        return {} if self._revision is None else {"from_revision": self._revision}

    def _on_event(self, raw: msgspec.Raw) -> None:
        event = self._decode(raw)
        revision = event["revision"]
        changed = bool(event["items"] or event["removed"])
        before = -1 if self._revision is None else self._revision
        if self._resume_reason is not None:
            behaviour = "restarts" if event["full"] else "resumes"
            self._tally.reached[
                f"F2 a feed {behaviour} after {self._resume_reason}"
            ] += 1
            self._resume_reason = None
        if event["full"]:
            self._table = {}
        else:
            self._tally.require(
                "F1 a new feed starts with all items",
                self._revision is not None,
                self.name,
                " got ",
                event,
                " at first",
            )
            self._tally.require(
                "F1 a feed's revisions are in order",
                revision > before or (revision == before and not changed),
                self.name,
                " got ",
                event,
                " after ",
                before,
            )
        self._apply(event)
        self._revision = revision
        if changed or event["full"]:
            self.states.append(ItemRead(revision, dict(self._table)))


class ItemWatcher(Watcher):
    """Watches the workload's own items by id, which works even in a large catalogue."""

    def subscribe(self, client: GroupClient) -> None:
        args = {"ids": [*self.scope.items]}
        client.watch("watch_items", lambda: args, self._on_event, self._on_connection)

    def _on_connection(self, is_connected: bool) -> None:
        self._table = {}  # The first event from each balancer has all values.

    def _on_event(self, raw: msgspec.Raw) -> None:
        event = self._decode(raw)
        self._apply(event)
        ids = frozenset(self.scope.items)
        read = ItemRead(event["revision"], dict(self._table), ids, is_exact=False)
        if self.states[-1:] != [read]:
            self.states.append(read)
