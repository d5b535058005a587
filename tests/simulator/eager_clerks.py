"""Clerks who arrange in every run what the usual ones do only in many seeds.

Each still takes its usual steps, and so do all its colleagues.
"""

from typing import Any, override

import pytest

from cartnet.base.timeouts import gather, gather_pair
from cartnet.verification.workload import workload
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.clerks.copier import Copier
from cartnet.verification.workload.clerks.keeper import Keeper
from cartnet.verification.workload.clerks.maker import Maker
from cartnet.verification.workload.clerks.shipper import (
    WITHDRAWAL_LEAD_SECONDS,
    Shipper,
)
from cartnet.verification.workload.clerks.swapper import Swapper
from cartnet.verification.workload.offers import WELCOME_CODE
from cartnet.verification.workload.operator import NAME

_SOLD_OUT = "F"
"""An item without stock, which no other client uses."""

_Order = dict[str, Any]


def employ(monkeypatch: pytest.MonkeyPatch, clerk: type[Clerk]) -> None:
    """Replace the workload's clerk who has the same role, until the test ends."""
    monkeypatch.setattr(workload, clerk.role.title(), clerk)


class Eager(Clerk):
    """A clerk who keeps arranging rare situations while it takes its usual steps."""

    @override
    async def run(self) -> None:
        await gather_pair(super().run(), self._keep_arranging())

    async def _keep_arranging(self) -> None:
        while not self.stopping:
            await self.pause(self.random.expovariate(1 / self._think_seconds))
            if self.session is not None:
                await self._arrange()

    async def _arrange(self) -> None:
        raise NotImplementedError

    async def _sell(self, *, is_paid: bool = True, **more: object) -> _Order | None:
        """Enter an order for one unit, and return it unless it was refused."""
        line = {"item": self.random.choice(self.scope.items[:3]), "quantity": 1}
        args = {"lines": [line], "address": self._draw_order()["address"], **more}
        if is_paid and (quote := (await self.call(NAME, "quote_order", args)).response):
            args |= {"paid": {"by": "cash"}, "expected_total": quote["total"]}
        return (
            await self.call(NAME, "create_order", args, key=self.new_key())
        ).response


class EagerClerk(Eager):
    """Enters more orders, reuses once-only codes, erases buyers and moves payments."""

    @override
    async def _arrange(self) -> None:
        steps = self._enter_order, self._reuse_code, self._erase, self._replace_paid
        await gather(step() for step in (*steps, self._enter_order))

    async def _reuse_code(self) -> None:
        if self._has_seen_settings:
            contact = {"email": "user0@example.org"}
            await self._sell(is_paid=False, contact=contact, discount_code=WELCOME_CODE)

    async def _erase(self) -> None:
        """Erase the buyer of a finished order, while the buyers are being listed."""
        contact = {"email": f"{self.new_key()}@example.org"}
        if await self._sell(contact=contact, handed_over=True):
            _, done = await gather_pair(
                self.call(NAME, "find_buyers"), self.call(NAME, "erase_guest", contact)
            )
            self.tally.reached["a buyer was erased"] += done.response == {"erased": 1}

    async def _replace_paid(self) -> None:
        if order := await self._sell():
            own = {"order": order["id"]}
            await self.call(NAME, "cancel_order", own, key=self.new_key())
            await self._move_payment(order)


class EagerCopier(Eager, Copier):
    """Corrects, copies and exchanges orders of its own, which have discounts."""

    @override
    async def _arrange(self) -> None:
        await gather_pair(self._copy_own(), self._exchange_own())

    async def _copy_own(self) -> None:
        if order := await self._sell(discount_percent="10"):
            await self._correct_text(order, next(self._numbers))
            await self._random_operation(order)

    async def _exchange_own(self) -> None:
        if order := await self._sell(handed_over=True):
            await self._exchange(order)


class EagerMaker(Maker):
    """At each step, releases a batch, and then offers, sells and delays the next."""

    @override
    async def _enter_order(self) -> None:
        if self._date != self._released_date:
            await gather(self.receive() for _ in range(self.random.randrange(3)))
            await self.release()
        await self.offer()
        await gather(Clerk._enter_order(self) for _ in range(2))
        await self.offer()
        await gather(self.announce_delay() for _ in range(2))
        # The batch stays open meanwhile, for the shoppers and for the usual steps.
        await super()._enter_order()


class EagerShipper(Eager, Shipper):
    """Tries to ship paid orders that it has refunded or withdrawn."""

    @override
    async def _arrange(self) -> None:
        steps = self._enter_order, self._ship_refunded, self._ship_withdrawn
        await gather(step() for step in 2 * steps)

    async def _ship_refunded(self) -> None:
        # The model knows only the refunds of orders that have a seller.
        if (order := await self._sell()) and "seller" in order:
            line = {"item": order["lines"][0]["item"], "quantity": 1}
            refund = {"order": order["id"], "lines": [line]}
            await self.call(NAME, "refund_order", refund, key=self.new_key())
            await self._ship(order["id"])

    async def _ship_withdrawn(self) -> None:
        order = await self._sell(contact={"email": f"{self.new_key()}@example.org"})
        if order and "seller" in order and self._statements_left > 0:
            await self._withdraw(order)
            await self.pause(self.random.choice(WITHDRAWAL_LEAD_SECONDS))
            await self._ship(order["id"])


class EagerSwapper(EagerCopier, Swapper):
    """Changes further orders of its own, and exchanges the goods of others."""

    @override
    async def _arrange(self) -> None:
        swaps = self._swap_cancelled(), self._swap_to_sold_out()
        await gather((self._enter_order(), self._exchange_own(), *swaps))

    async def _swap_to_sold_out(self) -> None:
        item = {"item": _SOLD_OUT, "name": _SOLD_OUT, "price": 100, "stock": 0}
        order, _ = await gather_pair(
            self._sell(), self.call(NAME, "put_item", item, key=self.new_key())
        )
        if order:
            swap = {"item": order["lines"][0]["item"], "quantity": 1, "to": _SOLD_OUT}
            args = {"order": order["id"], "swaps": [swap], "any_price": True}
            await self.call(NAME, "swap_items", args, key=self.new_key())

    async def _swap_cancelled(self) -> None:
        if order := await self._sell():
            await gather_pair(self._cancel(order), self._swap(order))


class EagerKeeper(Eager, Keeper):
    """Keeps several orders at once."""

    @override
    async def _arrange(self) -> None:
        await gather(self._enter_order() for _ in range(2))
