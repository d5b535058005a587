"""Reads the order feed and checks that each event appears once, in a fixed order."""

from typing import Any, Final

import msgspec

from cartnet.replication.client.interfaces import WatchHandle
from cartnet.verification.workload.caller import ClientContext, WorkloadClient
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import ERASED_USER

SUBSCRIPTION_SECONDS: Final = 3.0
"""The mean time that the reader stays subscribed before it disconnects."""

VARYING_FIELDS: Final = frozenset({"pay_by", "payment_action", "shipping_holds"})
"""Order fields that may differ when the same event is read twice. ``pay_by`` and
``payment_action`` disappear once the order is paid or cancelled. ``shipping_holds`` has
the current holds of exchanges and withdrawals.
"""

CONTACT_FIELDS: Final = frozenset(
    {"contact", "address", "billing_address", "billing_label", "vat_id"}
    | {"marketing_consent"}
)
"""The order fields that staff can correct.

Every event shows their current values, and not those at the time of the event.
"""

TEXT_FIELDS: Final = frozenset({"texts"})
"""The fields of a line that staff can correct. Events show their current values too."""

VARYING_REFUND_FIELDS: Final = frozenset(
    {"reference", "failure", "disputed", "waiting_reason"}
)
"""Refund fields that an event shows only until the refund's status changes again."""

VARYING_DISPUTE_FIELDS: Final = frozenset({"due_by", "inquiry"})
"""Dispute fields that every event shows with their current values."""


class OrderFeedReader(WorkloadClient):
    """Subscribes to the order feed, disconnects, pages through it and resubscribes.

    :ivar events: the customer order that each event carried, by feed offset.
    :ivar offset: the offset of the last event read.
    :ivar stopping: set this to make the reader stay subscribed from now on.
    """

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}bookkeeper", context)
        self.events: dict[int, dict[str, Any]] = {}
        self.offset = 0
        self.stopping = False
        self._cursors = {0: ""}
        self._password = profile.operator_password
        self._subscription: WatchHandle | None = None

    async def run(self) -> None:
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        self._subscribe()
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / SUBSCRIPTION_SECONDS))
            assert self._subscription is not None
            self._subscription.stop()
            if self.random.random() < 0.5:
                # Rewind: reading again must return the same events.
                self.offset = self.random.randrange(self.offset + 1)
            for _ in range(self.random.randrange(4)):
                await self._read_page()
            self._subscribe()

    def _subscribe(self) -> None:
        self._subscription = self._client.watch(
            "watch_orders", self._resume_arguments, self._on_event, session=self.session
        )

    def _resume_arguments(self) -> dict[str, Any]:
        return {"after": self._cursors[self.offset]} if self.offset else {}

    async def _read_page(self) -> None:
        args = {**self._resume_arguments(), "limit": self.random.choice((1, 3, 100))}
        page = await self.call(NAME, "list_order_events", args)
        self.tally.require(
            "F2 the order feed accepts the cursors that it issued",
            page.error is None or page.error.code != "not_found",
            page,
        )
        if page.outcome == "ok":
            for event in page.response["events"]:
                self._record(event)

    def _on_event(self, raw: msgspec.Raw) -> None:
        self.tally.reached["the order feed delivered an event"] += 1
        self._record(msgspec.json.decode(raw))

    def _record(self, event: dict[str, Any]) -> None:
        offset = int(event["cursor"].rpartition("-")[2])
        self.tally.require(
            "F1 the order feed has no gaps or duplicates",
            offset == self.offset + 1,
            event,
            " came after offset ",
            self.offset,
        )
        self.tally.require(
            "S11 F1 no event loses its order", event["order"] is not None, event
        )
        self.offset = offset
        self._cursors[offset] = event["cursor"]
        order = _without(event["order"] or {}, VARYING_FIELDS | CONTACT_FIELDS)
        order["lines"] = [
            _without(each, TEXT_FIELDS) for each in order.get("lines", ())
        ]
        order["refunds"] = [
            _without(each, VARYING_REFUND_FIELDS) for each in order.get("refunds", ())
        ]
        order["disputes"] = [
            _without(each, VARYING_DISPUTE_FIELDS) for each in order.get("disputes", ())
        ]
        # An order from an older release lacks "documents" until it is added to the
        # books. The field then appears as an empty list.
        order.setdefault("documents", [])
        # An order can pass to another user, who is then named in its history too.
        user = order.pop("user", None)
        order["changes"] = [
            each | {"by": "customer"} if each.get("by") == user else each
            for each in order.get("changes", ())
        ]
        if "state" in order:  # The actions follow the current holds.
            order["state"] = _without(order["state"], frozenset({"actions"}))
        known = self.events.setdefault(offset, order)
        # A process without versions.ORDER_STATE leaves the state out.
        if state := known.get("state") or order.get("state"):
            known.setdefault("state", state)
            order.setdefault("state", state)
        # An order from before the settings were saved may have no currency. It then
        # gets the first one that the shop names, though a stale replica still omits it.
        currency = known.get("currency") or order.get("currency")
        if currency and "seller" not in order:
            known.setdefault("currency", currency)
            order.setdefault("currency", currency)
        self.tally.require(
            "F1 an order event is the same whenever it is read",
            known == order or user == ERASED_USER,
            event,
            ", but earlier it was ",
            known,
        )


def _without(fields: dict[str, Any], names: frozenset[str]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if name not in names}
