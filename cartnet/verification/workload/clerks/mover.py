"""A workload client that changes its email address while staff handle its orders."""

from typing import Any, override

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.load_profile import LoadProfile


class Mover(Clerk):
    """Orders as a guest, who needs no password to change the address of its account."""

    role = "mover"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile)
        self._guests: dict[str, str] = {}

    @override
    async def _enter_order(self) -> None:
        guest = (await self.call("", "create_guest", anonymous=True)).response
        if guest is None or not self._has_seen_settings:
            return
        self._guests[guest["user"]] = guest["session"]

        async def send(call: str, **args: object) -> Any:
            key = self.new_key() if call in ("add_to_cart", "checkout") else None
            done = await self.call(
                guest["user"], call, args, key=key, session=guest["session"]
            )
            return done.response

        email = f"{self.new_key()}@example.org"
        await send("change_account", email=email)
        address = {"name": "A", "line1": "1 Main St", **ADDRESSES[0]}
        order = None
        for item in self.random.sample(self.scope.items[:3], 2):
            await send("add_to_cart", item=item, quantity=1)
            order = await send(
                "checkout",
                address=address,
                contact={"email": email},
                shipping_method="pickup",
                payment_method="bank_transfer",
            )
        await send("change_account", email=f"new.{email}")
        if order and (read := await send("get_order", order=order["id"])):
            has_followed = read.get("contact", {}).get("email") == f"new.{email}"
            self.tally.reached["an order got its account's address"] += has_followed
            await send("list_order_withdrawals", order=order["id"])

    @override
    async def _random_operation(self, order: dict[str, Any]) -> None:
        """Leave other customers' orders to the other clerks."""

    @override
    def _session_of(self, user: str) -> str | None:
        return self._guests.get(user, self.session)
