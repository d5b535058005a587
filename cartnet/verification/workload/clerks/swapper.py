"""A workload client that swaps items, adds to orders and resends confirmations."""

from typing import Any, Final, override

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import CHECKOUT_REPEAT_PROBABILITY
from cartnet.verification.workload.clerks.copier import Copier
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import count_swaps

_TOO_MANY_UNITS: Final = 4
"""More units than most lines have."""

_Order = dict[str, Any]


class Swapper(Copier):
    """Changes unshipped orders, while a colleague ships, refunds or cancels them."""

    role = "swapper"

    @override
    async def _enter_order(self) -> None:
        """Enter an order to change. Its lines often have one price, and can merge."""
        args = {**self._draw_order(), "contact": {"email": "Bea@example.org"}}
        args.pop("handed_over", None)
        if self.random.random() < 0.6:
            args["lines"] = [{**line, "price": 333} for line in args["lines"]]
        if order := await self._enter(args):
            await self._random_operation(order)

    @override
    async def _random_operation(self, order: _Order) -> None:
        if order["status"] == "pending":
            return  # It may be rejected, and no key is stored for an unknown order.
        random, own = self.random, {"order": order["id"]}
        while not self.stopping:
            change = random.choice([self._swap] * 4 + [self._add, self._resend])
            colleague = [self._race(order)] if random.random() < 0.4 else []
            await gather([change(order), *colleague])
            read = await self.call(NAME, "get_order", own)
            if read.outcome != "ok" or random.random() < 0.3:
                return
            order = read.response
            if order["status"] == "cancelled" or order["delivery"] == "shipped":
                return

    async def _swap(self, order: _Order) -> None:
        swaps = self._draw_swaps(order)
        args = {"order": order["id"], "swaps": swaps}
        if self.random.random() < 0.85:
            args["any_price"] = True
        if self.random.random() < 0.3:
            args["note"] = "As you wished."
        done = await self.call(NAME, "swap_items", args, key=self.new_key())
        reason = done.error.details.get("reason") if done.error else None
        if reason in ("not_shippable", "surcharge_differs"):
            accepted = {**args, "any_shipping": True}
            done = await self.call(NAME, "swap_items", accepted, key=self.new_key())
        if reason in ("tax_differs", "shipping_differs") and self.random.random() < 0.7:
            items = [swap[side] for swap in swaps for side in ("item", "to")]
            await gather(map(self._reset_terms, dict.fromkeys(items)))
            done = await self.call(NAME, "swap_items", args, key=self.new_key())
        await self.maybe_reuse_key(done, CHECKOUT_REPEAT_PROBABILITY)
        if done.outcome == "ok":
            self.tally.require(
                "O12 an acknowledged swap is in its order's history",
                count_swaps(done.response) > count_swaps(order),
                *(done, ", but earlier it was ", order),
            )

    async def _reset_terms(self, item: str) -> None:
        """Undo the owner's changes to how an item is taxed and shipped."""
        terms = {"tax": "", "tax_class": "standard", "requires_shipping": True}
        await self.call(
            NAME, "change_item", {"item": item, **terms}, key=self.new_key()
        )

    def _draw_swaps(self, order: _Order) -> list[dict[str, Any]]:
        """Swap one or two parts of a line, or a part of each of two lines."""
        random, swaps = self.random, []
        lines = random.choices(order["lines"], k=random.choice((1, 1, 2)))
        leaving = [line["item"] for line in lines]
        others = [item for item in self.scope.items if item not in leaving]
        random.shuffle(others)
        if random.random() < 0.7:  # The later items are often not in the catalogue.
            others.sort(key=lambda item: item not in self.scope.items[:3])
        for line, to in zip(lines, others, strict=False):
            units = random.choice((line["quantity"], 1))
            if random.random() < 0.05:
                units = _TOO_MANY_UNITS
            swaps.append({"item": line["item"], "quantity": units, "to": to})
            if random.random() < 0.2:
                swaps[-1]["texts"] = []
            if units == 1 and line.get("choice_label") and line.get("texts"):
                text = random.choice(line["texts"])["text"]
                swaps[-1]["old_texts"] = [{"text": text, "quantity": 1}]
        return swaps

    async def _add(self, order: _Order) -> None:
        lines = [{"item": self.random.choice(self.scope.items), "quantity": 1}]
        args = {**self._draw_order(), "lines": lines}
        args.pop("handed_over", None)
        if self.random.random() < 0.7:
            args["contact"] = {"email": "bea@example.org"}
        ids = {"copied_from": order["id"], "ships_with": order["id"]}
        if addition := await self._enter(args | ids):
            await self._change_linked([order, addition])

    async def _change_linked(self, pair: list[_Order]) -> None:
        """Change an order, its addition or both, so that the other one follows."""
        random = self.random
        match random.randrange(4):
            case 0:
                await gather(map(self._correct_note, pair))
            case 1:
                for order in pair:
                    await self._send(
                        "mark_order", order, delivery="packed", tracking="J"
                    )
                await gather(map(self._replace_tracking, pair[random.randrange(2) :]))
            case 2:
                await self._replace(random.choice(pair))
                await self._correct_note(random.choice(pair))

    async def _correct_note(self, order: _Order) -> None:
        note = f"Ring {next(self._numbers)} times"
        await self._send("correct_order", order, contact={"note": note})

    async def _replace_tracking(self, order: _Order) -> None:
        tracking = self.random.choice(("", f"J{next(self._numbers)}"))
        await self._send("mark_order", order, delivery="packed", tracking=tracking)

    async def _replace(self, order: _Order) -> None:
        await self._cancel(order)
        draft = await self.call(NAME, "get_order_copy", {"order": order["id"]})
        if draft.outcome == "ok":
            await self._enter(draft.response["arguments"])

    async def _resend(self, order: _Order) -> None:
        own = {"order": order["id"]}
        done = await self.call(NAME, "resend_confirmation", own, key=self.new_key())
        if done.outcome == "ok" and self.random.random() < 0.3:
            await self.repeat_call(done)

    async def _race(self, order: _Order) -> None:
        """Act as a colleague who does not know that the order is being changed."""
        await self.pause(self.random.expovariate(self.random.choice((50, 500))))
        own = {"order": order["id"]}
        match self.random.randrange(6):
            case 0:
                await self._swap(order)
            case 1:
                await self.call(NAME, "ship_order", own, key=self.new_key())
            case 2 if order["status"] == "unpaid":
                await self._pay(order)
            # The model knows only the refunds of orders that have a seller.
            case 2 | 3 if "seller" in order:
                line = {"item": self.random.choice(self.scope.items), "quantity": 1}
                refund = {**own, "lines": [line], "restock": True}
                await self.call(NAME, "refund_order", refund, key=self.new_key())
            case _:
                await self._cancel(order)

    @override
    def _different_arguments(self, operation: Operation) -> dict[str, Any]:
        if operation.call == "swap_items":
            return {**operation.args, "note": "Another"}
        return super()._different_arguments(operation)
