"""Reads the order feed and checks that each event appears once, in a fixed order."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from cartnet.verification.workload.caller import Caller
from cartnet.verification.workload.operator import NAME

if TYPE_CHECKING:
    from cartnet.replication.client.interfaces import Following
    from cartnet.verification.workload.caller import Means
    from cartnet.verification.workload.load_profile import Demand

ATTENTION_SECONDS: Final = 3.0
"""The mean time that the reader stays subscribed before it disconnects."""

VARYING: Final = frozenset({"pay_by", "currency", "decimals", "access_key"})
"""Fields that may differ between two readings of an event. ``pay_by`` disappears once
the order is paid or cancelled; the others appear with the upgrade to version 7."""


class Bookkeeper(Caller):
    """Subscribes to the order feed, disconnects, pages through it and resubscribes.

    :ivar events: the order in each event, by feed offset.
    :ivar offset: the offset of the last event read.
    :ivar stopping: set this to make the reader stay subscribed from now on.
    """

    def __init__(self, means: Means, demand: Demand) -> None:
        super().__init__(f"{means.share.prefix}bookkeeper", means)
        self.events: dict[int, dict[str, Any]] = {}
        self.place = 0
        self.stopping = False
        self._cursors = {0: ""}
        self._password = demand.operator_password
        self._following: Following | None = None

    async def live(self) -> None:
        args = {"username": NAME, "password": self._password}
        login = await self.do(NAME, "login", args, anonymous=True, insist=True)
        if login.ending != "ok":
            return
        self.session = login.answer["session"]
        self._follow()
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / ATTENTION_SECONDS))
            assert self._following is not None
            self._following.stop()
            if self.random.random() < 0.5:
                # Rewind: reading again must return the same events.
                self.place = self.random.randrange(self.place + 1)
            for _ in range(self.random.randrange(4)):
                await self._read_page()
            self._follow()

    def _follow(self) -> None:
        self._following = self._client.watch(
            "watch_orders", self._resume, self._event, session=self.session
        )

    def _resume(self) -> dict[str, Any]:
        return {"after": self._cursors[self.place]} if self.place else {}

    async def _read_page(self) -> None:
        args = {**self._resume(), "limit": self.random.choice((1, 3, 100))}
        page = await self.do(NAME, "list_order_events", args)
        self.tally.require(
            "F2 the feed of orders knows the cursors that it has given",
            page.refused is None or page.refused.code != "not_found",
            page,
        )
        if page.ending == "ok":
            for event in page.answer["events"]:
                self._note(event)

    def _event(self, raw: msgspec.Raw) -> None:
        self.tally.reached["the feed of orders spoke"] += 1
        self._note(msgspec.json.decode(raw))

    def _note(self, event: dict[str, Any]) -> None:
        place = int(event["cursor"].rpartition("-")[2])
        self.tally.require(
            "F1 the feed of orders leaves out nothing, and repeats nothing",
            place == self.place + 1,
            event,
            " came after place ",
            self.place,
        )
        self.place = place
        self._cursors[place] = event["cursor"]
        order = {
            name: each for name, each in event["order"].items() if name not in VARYING
        }
        known = self.events.setdefault(place, order)
        self.tally.require(
            "F1 an event shows its order as it was, whenever it is read",
            known == order,
            event,
            ", but before ",
            known,
        )
