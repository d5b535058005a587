"""A workload client that calls ``ship_order`` while shipping holds come and go."""

from typing import Any, Final, override

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.clerks.copier import Copier
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME

_STATEMENTS_MAX: Final = 40
"""The most withdrawals that it submits. Many more would meet the shop's rate limit."""

WITHDRAWAL_LEAD_SECONDS: Final = (0.5, 1.5, 1.5)
"""The possible pauses between a withdrawal and the shipment. Without faults, the order
has its flag after the longest.
"""

_Order = dict[str, Any]


class Shipper(Copier):
    """Exchanges, replaces, refunds, holds or withdraws an order, and then ships it."""

    role = "shipper"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile)
        self._statements_left = _STATEMENTS_MAX if profile.withdrawal else 0
        self._app_token: str | None = None

    @override
    async def _enter_order(self) -> None:
        contact = {"email": f"{self.new_key()}@example.org"}
        if order := await self._enter({**self._draw_order(), "contact": contact}):
            await self._random_operation(order)

    @override
    async def _random_operation(self, order: _Order) -> None:
        if self.stopping:
            return
        random, own = self.random, {"order": order["id"]}
        if order["status"] == "unpaid" and random.random() < 0.7:
            await self._pay(order)
        is_withdrawn = self._statements_left > 0 and random.random() < 0.6
        if is_withdrawn:
            await self._withdraw(order)
        action = random.choice(("replace", "refund", "hold", None, None))
        if order["delivery"] == "shipped":
            await self._exchange(order)
        elif action == "replace":
            await self._cancel(order)
            if draft := (await self.call(NAME, "get_order_copy", own)).response:
                await self._enter(draft["arguments"])
        elif action == "hold":
            await self.call(NAME, "hold_order", own, key=self.new_key())
        # The model knows only the refunds of orders that have a seller.
        if action == "refund" and "seller" in order:
            lines = [{n: ln[n] for n in ("item", "quantity")} for ln in order["lines"]]
            refund = {**own, "lines": lines}
            await self.call(NAME, "refund_order", refund, key=self.new_key())
        if is_withdrawn:
            await self.pause(random.choice(WITHDRAWAL_LEAD_SECONDS))
        read = (await self.call(NAME, "get_order", own)).response or {}
        for each in (order, *read.get("copies", ())):
            await self._ship(each["id"])
        if not self.stopping and random.random() < 0.5:
            await self._close_statement()

    async def _ship(self, order: str) -> None:
        """Ship as the operator, who may hold the order, or as an app or a packer."""
        if self._app_token is None:
            right = self.random.choice(("orders", "packing"))
            token = {"name": self.new_key(), "rights": [right]}
            created = await self.call(NAME, "create_token", token, key=self.new_key())
            self._app_token = (created.response or {}).get("token")
        args: dict[str, Any] = {"order": order, "complete": self.random.random() < 0.8}
        if self.random.random() < 0.5:
            args["tracking"] = f"S{next(self._numbers)}"
        session = self.random.choice((self.session, self._app_token))
        await self.call(NAME, "ship_order", args, session=session)

    async def _withdraw(self, order: _Order) -> None:
        """Withdraw from a purchase as its buyer, or sometimes as a stranger."""
        self._statements_left -= 1
        email = order.get("contact", {}).get("email")
        if email is None or self.random.random() < 0.2:
            email = f"{self.new_key()}@example.org"
        args = {"name": self.name, "email": email, "order": order["id"]}
        await self.call("", "withdraw", {**args, "contract": "All"}, anonymous=True)

    async def _close_statement(self) -> None:
        """Resolve or discard one of this client's open withdrawals."""
        listed = await self.call(NAME, "list_withdrawals", {"resolved": False})
        found = (listed.response or {}).get("withdrawals", ())
        if own := [each["id"] for each in found if each["name"] == self.name]:
            chosen = self.random.choice(own)
            if self.random.random() < 0.6:
                await self.call(NAME, "resolve_withdrawal", {"withdrawal": chosen})
            else:
                await self.call(NAME, "discard_withdrawals", {"withdrawals": [chosen]})
