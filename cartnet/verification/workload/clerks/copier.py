"""A workload client that copies, replaces and exchanges orders."""

from typing import Any, Final, override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import ERASED_USER

_Order = dict[str, Any]
_UNFIT_SHIPPING: Final = ("not_shippable", "surcharge_differs")
_TRANSFER: Final = {"by": "transfer", "reference": "late"}


class Copier(Clerk):
    """A second clerk, who enters the server's drafts and races against them."""

    role = "copier"
    _bank_token: str | None = None
    """The API token of a program that reports transfers."""

    @override
    async def _enter_order(self) -> None:
        """Leave new orders to the first clerk."""

    @override
    async def _random_operation(self, order: _Order) -> None:
        random, family = self.random, [order]
        if order["delivery"] == "shipped" and random.random() < 0.7:
            await gather(self._exchange(order) for _ in range(2))
            return
        while order["total"] is not None and not self.stopping:
            if random.random() < 0.8:
                await self._cancel(order)
            if "payment" not in order and random.random() < 0.5:
                await self._pay(order)
            draft = await self.call(NAME, "get_order_copy", {"order": order["id"]})
            if draft.outcome != "ok":
                return
            args = draft.response["arguments"]
            racers = [self._enter(args) for _ in range(random.randint(1, 2))]
            family += filter(None, await gather([*racers, self._interfere(order)]))
            if "payment" not in order and random.random() < 0.5:
                await self._report_transfer(order)
            if random.random() < 0.5:
                return
            order = random.choice(family)

    async def _exchange(self, order: _Order) -> None:
        old = self.random.choice(order["lines"])["item"]
        new = self.random.choice((old, old, self.random.choice(self.scope.items)))
        returned, lines = ([{"item": item, "quantity": 1}] for item in (old, new))
        args = {"order": order["id"], "returned": returned, "lines": lines}
        if self.random.random() < 0.3:
            args["lines"] = [{**lines[0], "texts": [{"text": "New", "quantity": 1}]}]
        quote = await self.call(NAME, "quote_exchange", args)
        if quote.outcome != "ok":
            return
        restock = self.random.choice((None, True, False))
        choice = {} if restock is None else {"restock_returned": restock}
        if entered := await self._enter(quote.response["arguments"] | choice):
            is_restocked = "restock_returned" in entered["staff_entry"]
            self.tally.reached["an exchange restocked its returned units"] += (
                is_restocked
            )
            self.tally.reached["an exchange was even"] += quote.response["is_even"]
            if quote.response["is_even"] and self.random.random() < 0.3:
                await self._cancel_original(order, entered)
            # The model knows only the refunds of orders that have a seller.
            elif quote.response["is_even"] and "seller" in order:
                await self._refund_returned(order, entered)

    async def _refund_returned(self, original: _Order, free: _Order) -> None:
        """Perhaps refund an exchange's returned units, before or after undoing it."""
        args = {"order": original["id"], "lines": free["staff_entry"]["returned"]}
        match self.random.randrange(3):
            case 0:
                args["exchange"] = free["id"]
            case 1:
                await self._cancel(free)
            case _:
                return
        done = await self.call(NAME, "refund_order", args, key=self.new_key())
        is_named = done.outcome == "ok" and "exchange" in args
        self.tally.reached["a refund named an exchange"] += is_named

    async def _cancel_original(self, original: _Order, free: _Order) -> None:
        """Cancel an exchange's original, and look for the free order's problem."""
        await self._cancel(original)
        paid = (await self.call(NAME, "get_order", {"order": original["id"]})).response
        await self.call(NAME, "find_orders", {"exchange_problem": True})
        read = (await self.call(NAME, "get_order", {"order": free["id"]})).response
        if not (paid and read and paid["status"] == "cancelled"):
            return
        is_undone = read["status"] == "cancelled" or read["delivery"] == "returned"
        if "refunds" not in read and read["user"] != ERASED_USER:
            self.tally.require(
                "P9 a free order is marked while it outlives its original",
                ("exchange_problem" in read) != is_undone,
                read,
            )

    async def _enter(self, args: dict[str, Any]) -> _Order | None:
        """Enter a draft, often as paid. Return the new order, if there is one."""
        quote = await self.call(NAME, "quote_order", args)
        if quote.outcome == "ok" and self.random.random() < 0.5:
            total = quote.response["total"]
            paid = self.random.choice(({"by": "cash"}, _TRANSFER, _TRANSFER))
            args = {"paid": paid, "expected_total": total, **args}
            args.pop("invoice_days", None)
        if "copied_from" not in args:
            args = self._maybe_put_on_invoice(args, quote)
        done = await self.call(NAME, "create_order", args, key=self.new_key())
        reason = done.error.details.get("reason") if done.error else None
        if reason:
            self.tally.reached[f"a copy was refused with {reason}"] += 1
        if done.error and done.error.code == "conflict" and reason in _UNFIT_SHIPPING:
            accepted = {**args, "any_shipping": True}
            done = await self.call(NAME, "create_order", accepted, key=self.new_key())
        await self.maybe_reuse_key(done)
        return dict(done.response) if done.outcome == "ok" else None

    async def _interfere(self, order: _Order) -> None:
        """Act as a colleague who does not know that the order is being copied."""
        own = {"order": order["id"]}
        await self.pause(self.random.expovariate(self.random.choice((20, 200))))
        match self.random.randrange(5):
            case 0 | 1 if "payment" not in order and self.random.random() < 0.5:
                await self._pay(order)
            case 0 | 1:
                await self.call(NAME, "confirm_refund", own, key=self.new_key())
            case 2:
                await self.call(NAME, "move_payment", {**own, "to": 999_999})
            case _:
                read = await self.call(NAME, "get_order", own)
                await gather(map(self._cancel, (read.response or {}).get("copies", ())))

    async def _cancel(self, order: _Order) -> None:
        args = {"order": order["id"], "restock": self.random.random() < 0.7}
        if order.get("delivery") == "shipped":
            args["returned"] = True
        await self.call(NAME, "cancel_order", args, key=self.new_key())

    async def _pay(self, order: _Order) -> None:
        args = {"order": order["id"], "amount": order["total"], "reference": "late"}
        if self.random.random() < 0.2:
            args["another_payment"] = True
        await self.call(NAME, "confirm_payment", args, key=self.new_key())

    async def _report_transfer(self, order: _Order) -> None:
        """Act as a program that does not know that the order has been replaced."""
        if self._bank_token is None:
            args = {"name": self.new_key(), "rights": ["payments"]}
            created = await self.call(NAME, "create_token", args, key=self.new_key())
            if created.outcome != "ok":
                return
            self._bank_token = created.response["token"]
        args = {"order": order["id"], "amount": order["total"], "reference": "late"}
        done = await self.call(NAME, "confirm_payment", args, session=self._bank_token)
        if done.outcome == "ok" and (by := done.response["payment"].get("matched_by")):
            self.tally.reached[f"a late payment was matched by its {by}"] += 1
