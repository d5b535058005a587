"""A workload client that changes stock, prices and items while customers shop."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from typing_extensions import override

from cartnet.verification.workload.caller import AGAIN_SHARE, Caller

if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any

    from cartnet.verification.workload.caller import Means
    from cartnet.verification.workload.history import Operation
    from cartnet.verification.workload.load_profile import Demand

NAME: Final = "operator"
PRICES: Final = (100, 250, 999)

THOUGHT: Final = 3
"""The operator's think time, as a multiple of a shopper's."""


class Operator(Caller):
    """Logs in as the operator and makes random changes to the inventory.

    :ivar stopping: set this to stop after the current operation.
    """

    def __init__(self, means: Means, demand: Demand, wanted: str | None) -> None:
        """:param sale_item: the item in the flash sale, if there is one."""
        # Prefix the keys, because other users of the operator account share the key
        # space.
        super().__init__(f"{means.share.prefix}{NAME}", means)
        if not means.share.whole:
            self.patience = 1.0  # An abandoned call could not safely be retried later.
        self.stopping = False
        self._think_seconds = THOUGHT * demand.think_seconds
        self._stock = demand.stock
        self._password = demand.operator_password
        self._sale = (wanted, demand.sale) if wanted is not None else None

    async def live(self) -> None:
        if self.session is None:
            operation = await self.log_in(insist=True)
            self.tally.require(
                "S1 the operator can log in",
                operation.ending == "ok",
                operation,
            )
        if self._sale is not None:
            await self.put(*self._sale, insist=True)
        while not self.stopping:
            await self._something()
            await self.pause(self.random.expovariate(1 / self._think_seconds))

    @override
    def _is_remembered(self, operation: Operation) -> bool:
        """Return False in a shared shop, where others may have evicted the key."""
        return self.share.whole and super()._is_remembered(operation)

    async def log_in(self, *, insist: bool) -> Operation:
        args = {"username": NAME, "password": self._password}
        operation = await self.do(NAME, "login", args, anonymous=True, insist=insist)
        if operation.ending == "ok":
            self.session = operation.answer["session"]
        return operation

    async def _something(self) -> None:
        random = self.random
        item = random.choice(self.share.items)
        sale = self._sale is not None
        match random.randrange(10):
            case _ if self._sale is not None and item == self._sale[0]:
                pass  # Leave the sale item's stock alone.
            case 0 | 1 | 2 if item not in self.share.counted:
                await self.put(item, random.randrange(self._stock))
            case 3 if not sale:
                await self.reprice(item)
            case 3 | 4 | 5 | 6:
                change = random.randrange(-self._stock // 4, self._stock // 2)
                await self.change_stock(item, change)
            case 7:
                await self.remove(self.share.items[-1])
            case 8 if self.share.whole and not sale and random.random() < 0.2:
                await self.do(NAME, "reset_inventory", key=self.key())
            case 8 if self.share.whole and not sale:
                await self.bring_in(random.sample(self.share.items, 3))
            case 9 if self.share.whole and random.random() < 0.3:
                await self._log_in_anew()
            case 9 if self.ended:
                args = {"item": item, "quantity_change": 1}
                await self.come_back(NAME, "update_inventory", args, None)
            case _:
                await self.do("", "get_inventory", anonymous=True)

    async def _log_in_anew(self) -> None:
        former = self.session
        login = await self.log_in(insist=False)
        if login.ending == "ok" and former is not None:
            await self.end(NAME, former)

    async def bring_in(self, items: Sequence[str]) -> None:
        """Import several items atomically, staging each as a separate part."""
        batch = self.key()
        for part, item in enumerate(items):
            price = self.random.choice(PRICES)
            staged = {"item": item, "name": item, "price": price}
            if self.random.random() < 0.5:
                staged["stock"] = self.random.randrange(self._stock)
            args = {"batch": batch, "part": part, "items": [staged]}
            sent = await self.do(NAME, "stage_items", args, key=self.key())
            if sent.ending != "ok":
                return
        args = {"batch": batch, "parts": len(items)}
        done = await self.do(NAME, "import_items", args, key=self.key())
        if done.ending == "ok" and self.random.random() < AGAIN_SHARE:
            again = await self.ask_again(done)
            self.tally.require(
                "S6 a catalogue that came in as a whole counts once",
                again.ending != "ok" or again.answer == done.answer,
                done,
                " but then ",
                again,
            )

    async def put(self, item: str, stock: int, *, insist: bool = False) -> Operation:
        """Create or replace an item, with the given stock and a random price."""
        price = self.random.choice(PRICES)
        args = {"item": item, "name": item, "price": price, "stock": stock}
        return await self._change("put_item", args, insist=insist)

    async def reprice(self, item: str) -> Operation:
        """Give an item a random price without changing its stock."""
        args = {"item": item, "price": self.random.choice(PRICES)}
        return await self._change("change_item", args)

    async def change_stock(
        self, item: str, change: int, *, insist: bool = False
    ) -> Operation:
        args = {"item": item, "quantity_change": change}
        return await self._change("update_inventory", args, insist=insist)

    async def remove(self, item: str, *, insist: bool = False) -> Operation:
        return await self._change("remove_item", {"item": item}, insist=insist)

    async def _change(
        self, call: str, args: dict[str, Any], *, insist: bool = False
    ) -> Operation:
        operation = await self.do(NAME, call, args, key=self.key(), insist=insist)
        # In a shared shop, other clients' keys may have evicted this one.
        if self.share.whole:
            await self.under_key_of(operation)
        return operation
