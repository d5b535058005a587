"""A workload client that offers and releases pre-orders, with texts or choices."""

from datetime import date, timedelta
from typing import Any, Final, override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import count_swaps

ITEM: Final = "C"

_LABEL: Final = "Name"
_CHOICES: Final = ("Whole", "Filter", "Fine")


class Maker(Clerk):
    """Sells one item in batches. Each has its own date, which identifies its orders."""

    role = "maker"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile)
        self._date = self._released_date = ""
        self.final_preorders: dict[str, Any] | None = None

    @override
    async def _enter_order(self) -> None:
        """Begin or delay a batch, sell from it, or let its goods arrive."""
        if self.random.random() < 0.3:
            await self._edit_choices()
        if self._date == self._released_date:
            await self.offer()
        elif self.random.random() < 0.2:
            await self.offer()
            await gather(self.announce_delay() for _ in range(2))
        elif self.random.random() < 0.1:
            await self.release_some()
        elif self.random.random() < 0.6:
            await super()._enter_order()
        else:
            await gather(self.receive() for _ in range(self.random.randrange(3)))
            await self.release()

    @override
    def _draw_order(self) -> dict[str, Any]:
        text = self.random.choice((f"{self._date} ♥", _CHOICES[0]))
        texts = [{"text": text, "quantity": 1}]
        line = {"item": ITEM, "quantity": 2, "texts": texts}
        return {**super()._draw_order(), "lines": [line]}

    async def offer(self) -> None:
        """Give the item a later pre-order date than it has ever had."""
        day = str(date(2030, 1, 1) + timedelta(next(self._numbers)))
        args = {"item": ITEM, "preorder_date": day, "text_field": {"label": _LABEL}}
        key = self.new_key()
        done = await self.call(NAME, "change_item", args, key=key, keep_retrying=True)
        if done.outcome == "ok":
            self._date = day

    async def _edit_choices(self) -> None:
        """Replace or clear the item's list, while shoppers have its values in carts."""
        choices = self.random.sample(_CHOICES, self.random.randrange(len(_CHOICES) + 1))
        args = {"item": ITEM, "text_field": {"label": _LABEL, "choices": choices}}
        await self.call(NAME, "change_item", args)

    async def announce_delay(self) -> None:
        args = {"item": ITEM, "note": "The kiln broke."}
        done = await self.call(NAME, "announce_preorder_delay", args)
        if done.outcome == "ok":
            self.tally.reached["a delay was announced"] += done.response["announced"]

    async def release_some(self) -> None:
        """Release the orders that a small delivery fills."""
        args = {"item": ITEM, "on_hand": self.random.randrange(12)}
        done = await self.call(NAME, "release_preorders", args)
        if done.outcome == "ok":
            self.tally.reached["a part of a batch arrived"] += done.response["released"]

    async def receive(self) -> None:
        """Record that one more unit has arrived than was expected."""
        change = {"ids": [ITEM], "quantity_change": 1, "preorder_date": ""}
        args = {"items": [{**change, "expected_preorder_date": self._date}]}
        await self.call(NAME, "change_items", args, key=self.new_key())

    async def release(self) -> None:
        done = await self.call(NAME, "release_preorders", {"item": ITEM})
        if done.outcome == "ok":
            self._released_date = self._date
            self.tally.reached["a pre-order was released"] += done.response["released"]
            read = await self.call(NAME, "get_item", {"item": ITEM})
            if read.outcome == "ok":
                has_arrived = read.response.get("preorder_date") != self._date
                check = "P11 no batch is released before its arrival"
                self.tally.require(check, has_arrived, read)

    async def fetch_final_preorders(self) -> None:
        """Store the waiting orders in ``final_preorders``, once the shop is idle."""
        args = {"item": ITEM}
        listed = await self.call(NAME, "list_preorders", args, keep_retrying=True)
        self.final_preorders = listed.response

    @override
    async def _random_operation(self, order: dict[str, Any]) -> None:
        """Try to pack an order that is waiting, and look for it in the list."""
        if not (promised := _awaited_date(order)):
            return
        check = "P11 a release leaves no order behind"
        self.tally.require(check, promised > self._released_date, order)
        await self.call(NAME, "release_order", {"order": order["id"]})
        await self._send("mark_order", order, delivery="packed")
        listed = (await self.call(NAME, "list_preorders", {"item": ITEM})).response
        read = await self.call(NAME, "get_order", {"order": order["id"]})
        if listed and read.response and _awaited_date(read.response):
            is_partial = bool(listed["missing_shards"]) or "next" in listed
            # Between two swaps, the order may not have waited.
            is_partial |= count_swaps(read.response) > count_swaps(order) + 1
            self.tally.require(
                "P11 every waiting order is listed",
                is_partial or any(e["id"] == order["id"] for e in listed["orders"]),
                *(read, " is not in ", listed),
            )


def _awaited_date(order: dict[str, Any]) -> str:
    return next((ln["preorder_date"] for ln in order["lines"] if "waiting" in ln), "")
