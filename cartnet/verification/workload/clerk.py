"""A workload client that corrects and holds orders, and adds notes and parcels."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING, Any, Final

from typing_extensions import override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import WorkloadClient
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.operator import NAME

if TYPE_CHECKING:
    from cartnet.verification.workload.caller import ClientContext
    from cartnet.verification.workload.history import Operation
    from cartnet.verification.workload.load_profile import LoadProfile

THINK_TIME_FACTOR: Final = 4
"""The mean pause between the clerk's steps, as a multiple of a shopper's."""

TRACKING_NUMBERS: Final = ("T0", "T1", "T2", "T3")
"""The tracking numbers that the clerk gives to parcels.

The workload's merchant client uses some of them too, so an order may already have the
number that the clerk picks.
"""


class Clerk(WorkloadClient):
    """Changes orders after the sale. Never use it in a real shop.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(f"{context.scope.prefix}clerk", context)
        self.stopping = False
        self._think_seconds = THINK_TIME_FACTOR * profile.think_seconds
        self._password = profile.operator_password
        self._numbers = count(1)
        self._uncertain_orders: set[str] = set()

    async def run(self) -> None:
        """Log in, then change orders until ``stopping`` is set."""
        args = {"username": NAME, "password": self._password}
        login = await self.call(NAME, "login", args, anonymous=True, keep_retrying=True)
        if login.outcome != "ok":
            return
        self.session = login.response["session"]
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            search = self.random.choice(({}, {"status": "placed"})) | {"limit": 10}
            found = await self.call(NAME, "find_orders", search)
            if found.outcome == "ok" and found.response["orders"]:
                await self._random_operation(
                    self.random.choice(found.response["orders"])
                )

    async def _random_operation(self, order: dict[str, Any]) -> None:
        random, number = self.random, next(self._numbers)
        match random.randrange(5):
            case 0 if order["status"] == "placed":
                args = {"delivery": "shipped", "another_parcel": True}
                for tracking in random.sample(TRACKING_NUMBERS, 2):
                    await self._send("mark_order", order, tracking=tracking, **args)
            case 1:
                await self._send("note_order", order, internal_note=f"Note {number}")
            case 2:
                # The new address may be in another country than the order's. The shop
                # then refuses the correction.
                address = {"name": "A", "line1": f"{number} Side St"}
                field = random.choice(("address", "billing_address"))
                correction = {field: {**address, **random.choice(ADDRESSES)}}
                await self._send("correct_order", order, **correction)
            case 3:
                own = {"order": order["id"]}
                held = await self.call(NAME, "hold_order", own, key=self.new_key())
                self.tally.reached["an order was put on hold"] += held.outcome == "ok"
                await self._send("mark_order", order, delivery="packed")
                await self.call(NAME, "release_order", own, key=self.new_key())
            case _:
                await self._correct_concurrently(order, number)

    async def _correct_concurrently(self, order: dict[str, Any], number: int) -> None:
        """Correct two fields in separate calls, and check that neither is lost."""
        contact = {"email": f"{number}@example.org", "phone": f"030 {number}"}
        corrections = await gather(
            self._send("correct_order", order, contact={name: value})
            for name, value in contact.items()
        )
        read = await self.call(NAME, "get_order", {"order": order["id"]})
        if order["id"] in self._uncertain_orders:
            return  # An earlier correction may still take effect.
        if all(each.outcome == "ok" for each in (*corrections, read)):
            self.tally.reached["an order was corrected twice at once"] += 1
            self.tally.require(
                "O2 no correction undoes another",
                contact.items() <= read.response["contact"].items(),
                read,
                " lacks ",
                contact,
            )

    async def _send(self, call: str, order: dict[str, Any], **args: Any) -> Operation:
        """Make a call on an order, and sometimes reuse its idempotency key."""
        args = {"order": order["id"], **args}
        done = await self.call(NAME, call, args, key=self.new_key())
        if done.outcome == "unknown":
            self._uncertain_orders.add(order["id"])
        elif done.outcome == "ok":
            has_parcels = "tracking_numbers" in done.response
            self.tally.reached["an order had several parcels"] += has_parcels
            await self.maybe_reuse_key(done)
        return done

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        if operation.call == "correct_order":
            return {**operation.args, "vat_id": "DE123456789"}
        return {**operation.args, "internal_note": "Another"}
