"""A workload client that changes stock, prices and items while customers shop."""

from collections.abc import Sequence
from itertools import count
from typing import Any, Final, override

from cartnet.verification.workload.caller import (
    REPEAT_PROBABILITY,
    ClientContext,
    WorkloadClient,
)
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile

NAME: Final = "operator"
PRICES: Final = (100, 250, 999)

THINK_TIME_FACTOR: Final = 3
"""The mean pause between inventory changes, as a multiple of a shopper's think time."""


class InventoryOperator(WorkloadClient):
    """Logs in to the operator (administrator) account and changes items at random.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(
        self,
        context: ClientContext,
        profile: LoadProfile,
        sale_item: str | None,
        *,
        name: str = NAME,
    ) -> None:
        """:param sale_item: the item in the flash sale, if there is one."""
        # Prefix the keys, because other users of the operator account share the key
        # space.
        super().__init__(f"{context.scope.prefix}{name}", context)
        if not context.scope.exclusive:
            self.retry_probability = (
                1.0  # An abandoned call could not safely be retried later.
            )
        self.stopping = False
        self._think_seconds = THINK_TIME_FACTOR * profile.think_seconds
        self._stock = profile.stock
        self._bulk_edits = profile.bulk_edits
        self._deliveries = profile.deliveries
        self._consents = count(1)
        self._password = profile.operator_password
        self._sale = (sale_item, profile.sale) if sale_item is not None else None

    async def run(self) -> None:
        if self.session is None:
            operation = await self.log_in(keep_retrying=True)
            self.tally.require(
                "S1 the operator can log in",
                operation.outcome == "ok",
                operation,
            )
        if self._sale is not None:
            await self.put(*self._sale, keep_retrying=True)
        while not self.stopping:
            await self._random_operation()
            await self.pause(self.random.expovariate(1 / self._think_seconds))

    @override
    def _is_remembered(self, operation: Operation) -> bool:
        """Return whether the shop is sure to remember the operation's idempotency key.

        This is false if the workload shares the shop with other clients: other users of
        the operator account may have evicted the key.
        """
        return self.scope.exclusive and super()._is_remembered(operation)

    async def log_in(self, *, keep_retrying: bool) -> Operation:
        args = {"username": NAME, "password": self._password}
        operation = await self.call(
            NAME, "login", args, anonymous=True, keep_retrying=keep_retrying
        )
        if operation.outcome == "ok":
            self.session = operation.response["session"]
        return operation

    async def _random_operation(self) -> None:
        random = self.random
        item = random.choice(self.scope.items)
        sale = self._sale is not None
        match random.randrange(10):
            case _ if self._sale is not None and item == self._sale[0]:
                pass  # Leave the sale item's stock alone.
            case 2 | 4 if self._bulk_edits:
                await self._edit_together()
            case 0 | 1 | 2 if item not in self.scope.counted:
                await self.put(item, random.randrange(self._stock))
            case 3 if not sale:
                await self.reprice(item)
            case 3 | 4 | 5 | 6:
                change = random.randrange(-self._stock // 4, self._stock // 2)
                if self._deliveries and change > 0 and change % 2:
                    await self._deliver(item, change)
                else:
                    await self.change_stock(item, change)
            case 7:
                await self.remove(self.scope.items[-1])
            case 8 if self.scope.exclusive and not sale and random.random() < 0.2:
                await self.call(NAME, "reset_inventory", key=self.new_key())
            case 8 if self.scope.exclusive and not sale:
                await self.import_items(random.sample(self.scope.items, 3))
            case 9 if self.scope.exclusive and random.random() < 0.3:
                await self._log_in_again()
            case 9 if self.closed_sessions:
                args = {"item": item, "quantity_change": 1}
                await self.use_closed_session(NAME, "update_inventory", args, None)
            case _:
                await self.read_items()

    async def _edit_together(self) -> None:
        """Reprice two items and set the stock of a third, all or nothing."""
        *repriced, counted = self.random.sample(self.scope.items, 3)
        changes = [
            {"ids": repriced, "price": self.random.choice(PRICES)},
            {"ids": [counted], "stock": self.random.randrange(self._stock)},
        ]
        done = await self._change("change_items", {"items": changes})
        self.tally.reached["a bulk edit was applied"] += done.outcome == "ok"
        self.tally.reached["a bulk edit was refused"] += done.outcome == "refused"

    async def _deliver(self, item: str, quantity: int) -> None:
        """Add a delivery. For a single unit, do not confirm that it may be a repeat."""
        add_again = next(self._consents) if quantity > 1 else 0
        args = {
            "batch": self.new_key(),
            "quantities": {item: quantity},
            "add_again": add_again,
        }
        done = await self.call(NAME, "add_delivery", args)
        self.tally.reached["a delivery was added"] += done.outcome == "ok"

    async def _log_in_again(self) -> None:
        old_session = self.session
        login = await self.log_in(keep_retrying=False)
        if login.outcome == "ok" and old_session is not None:
            await self.close_session(NAME, old_session)

    async def import_items(self, items: Sequence[str]) -> None:
        """Import several items atomically, staging each as a separate part."""
        batch = self.new_key()
        for part, item in enumerate(items):
            price = self.random.choice(PRICES)
            staged = {"item": item, "name": item, "price": price}
            if self.random.random() < 0.5:
                staged["stock"] = self.random.randrange(self._stock)
            args = {"batch": batch, "part": part, "items": [staged]}
            sent = await self.call(NAME, "stage_items", args, key=self.new_key())
            if sent.outcome != "ok":
                return
        args = {"batch": batch, "parts": len(items)}
        done = await self.call(NAME, "import_items", args, key=self.new_key())
        if done.outcome == "ok" and self.random.random() < REPEAT_PROBABILITY:
            repeated = await self.repeat_call(done)
            self.tally.require(
                "S6 a repeated catalogue import is applied once",
                repeated.outcome != "ok" or repeated.response == done.response,
                done,
                " but then ",
                repeated,
            )

    async def put(
        self, item: str, stock: int, *, keep_retrying: bool = False
    ) -> Operation:
        """Create or replace an item, with the given stock and a random price."""
        price = self.random.choice(PRICES)
        args = {"item": item, "name": item, "price": price, "stock": stock}
        return await self._change("put_item", args, keep_retrying=keep_retrying)

    async def reprice(self, item: str) -> Operation:
        """Give an item a random price without changing its stock."""
        args = {"item": item, "price": self.random.choice(PRICES)}
        return await self._change("change_item", args)

    async def change_stock(
        self, item: str, change: int, *, keep_retrying: bool = False
    ) -> Operation:
        args = {"item": item, "quantity_change": change}
        return await self._change("update_inventory", args, keep_retrying=keep_retrying)

    async def remove(self, item: str, *, keep_retrying: bool = False) -> Operation:
        return await self._change(
            "remove_item", {"item": item}, keep_retrying=keep_retrying
        )

    async def _change(
        self, call: str, args: dict[str, Any], *, keep_retrying: bool = False
    ) -> Operation:
        operation = await self.call(
            NAME, call, args, key=self.new_key(), keep_retrying=keep_retrying
        )
        # In a shared shop, other clients' keys may have evicted this one.
        if self.scope.exclusive:
            await self.maybe_reuse_key(operation)
        return operation
