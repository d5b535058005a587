"""A workload client that adds its orders as a guest to its account."""

from typing import Any, override

from cartnet.base.timeouts import gather_pair
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.choices import ADDRESSES
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME


def email_of(user: str) -> str:
    return f"{user}@example.org"


def is_alias(user: str) -> bool:
    return user.startswith("~~")


def _credentials(user: str) -> dict[str, str]:
    return {"username": user, "password": "a keeper's password"}


class Keeper(Clerk):
    """Adds guests' orders on any shard, while staff add to them and correct them."""

    role = "keeper"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile)
        self._sessions: dict[str, str] = {}

    @override
    async def _enter_order(self) -> None:
        if not self._has_seen_settings or not await self._sign_in(self.name):
            return
        is_own = self.random.random() < 0.7
        contact = {"email": email_of(self.name if is_own else self.new_key())}
        if (order := await self._buy_as_guest(contact)) is None:
            return
        added = {"copied_from": order["id"], "ships_with": order["id"]}
        kept, _ = await gather_pair(
            self._keep(self.name, order),
            self._enter({"contact": contact, **added}),
        )
        if kept is None:
            return
        await self._check_listed(kept)
        if kept.get("by_link"):
            await self._call_as(self.name, "drop_kept_order", {"order": order["id"]})
        elif self.random.random() < 0.5:
            await self._enter({"contact": contact, "user": self.name})
        else:
            stranger = {"order": order["id"], "contact": {"email": "eve@example.org"}}
            await self.call(NAME, "correct_order", stranger, key=self.new_key())

    async def _keep(self, user: str, order: dict[str, Any]) -> Any:
        """Log in on the guest's browser, and present the link, as the shop does."""
        login, guest = _credentials(user), self._sessions[order["user"]]
        done = await self.call(user, "login", login, session=guest)
        if done.outcome == "ok":
            self._sessions[user] = done.response["session"]
        link = {"order": order["id"], "access_key": order["access_key"]}
        return await self._call_as(user, "keep_order", link)

    async def _sign_in(self, user: str) -> bool:
        if user not in self._sessions:
            login = _credentials(user)
            for call, args, key in (
                ("create_account", {**login, "email": email_of(user)}, self.new_key()),
                ("login", login, None),
            ):
                done = await self.call(
                    user, call, args, key=key, anonymous=True, keep_retrying=True
                )
            if done.outcome == "ok":
                self._sessions[user] = done.response["session"]
        return user in self._sessions

    async def _buy_as_guest(self, contact: dict[str, str]) -> Any:
        guest = (await self.call("", "create_guest", anonymous=True)).response
        if guest is None:
            return None
        user, item = guest["user"], self.random.choice(self.scope.items[:3])
        self._sessions[user] = guest["session"]
        line = {"item": item, "quantity": 1}
        await self._call_as(user, "add_to_cart", line, self.new_key())
        address = {"name": "A", "line1": "1 Main St", **ADDRESSES[0]}
        checkout: dict[str, Any] = {"address": address, "contact": contact}
        if self._has_seen_settings:
            checkout |= {"shipping_method": "pickup", "payment_method": "bank_transfer"}
        return await self._call_as(user, "checkout", checkout, self.new_key())

    async def _enter(self, more: dict[str, Any]) -> None:
        args = self._draw_order() | more
        args.pop("handed_over", None)
        entered = await self.call(NAME, "create_order", args, key=self.new_key())
        is_owned = entered.outcome == "ok" and entered.response["user"] == self.name
        self.tally.reached["a staff order went to an account"] += is_owned

    async def _check_listed(self, kept: dict[str, Any]) -> None:
        """Check that the account lists an order, unless staff have taken it away."""
        page = await self._call_as(self.name, "list_orders", {"limit": 1000})
        now = (await self.call(NAME, "get_order", {"order": kept["id"]})).response
        if not (page and now) or "missing_shards" in page or page["next"]:
            return
        is_listed = any(order["id"] == kept["id"] for order in page["orders"])
        was_corrected = any(
            each["what"] == "corrected" for each in now.get("changes") or ()
        )
        self.tally.require(
            "O5 an account lists the orders that it has kept",
            is_listed or now["user"] != kept["user"] or was_corrected,
            *(kept, ", but the list is ", page),
        )
        self.tally.reached["an order joined on another shard"] += is_alias(kept["user"])
        self.tally.reached["an order was kept by its link"] += "by_link" in kept

    async def _call_as(
        self, user: str, call: str, args: dict[str, Any], key: str | None = None
    ) -> Any:
        session = self._sessions[user]
        return (await self.call(user, call, args, key=key, session=session)).response

    @override
    async def _random_operation(self, order: dict[str, Any]) -> None:
        """Leave other customers' orders to the other clerks."""

    @override
    def _session_of(self, user: str) -> str | None:
        return self._sessions.get(user, self.session)
