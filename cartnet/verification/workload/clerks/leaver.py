"""A workload client that adds guests' orders while staff delete its account."""

from typing import Any, Final, override

from cartnet.base.timeouts import gather, gather_pair
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.clerks.keeper import Keeper, email_of, is_alias
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME
from cartnet.verification.workload.orders import ERASED_USER

DELAY_SECONDS: Final = 0.03
"""The mean time by which a login starts after the deletion that it races."""

ORDERS_PER_ACCOUNT: Final = 3


class Leaver(Keeper):
    """Creates accounts, and checks that their deletion leaves no order behind."""

    role = "leaver"

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile)
        self._usual_think_seconds = self._think_seconds
        # The race takes many calls to set up, and most simulations last for seconds.
        self._think_seconds = profile.think_seconds / 2

    @override
    async def _enter_order(self) -> None:
        user = self.new_key()
        is_signed_in, bought = await gather_pair(
            self._sign_in(user),
            gather(self._buy_and_cancel(user) for _ in range(ORDERS_PER_ACCOUNT)),
        )
        orders = [order for order in bought if order is not None]
        if not (is_signed_in and orders):
            return
        # The first order may give the account another shard, which the deletion fences.
        first = await self._keep(user, orders[0])
        kept, is_deleted = await gather_pair(
            gather(self._keep_late(user, order) for order in orders[1:]),
            self._delete(user),
        )
        # Pause as long as other clerks from now on, to keep simulations fast.
        self._think_seconds = self._usual_think_seconds
        if is_deleted:
            for order, response in zip(orders, [first, *kept], strict=True):
                await self._check_not_orphaned(user, order, response)

    async def _buy_and_cancel(self, user: str) -> Any:
        """Return a guest's order that is finished, so that it prevents no deletion."""
        order = await self._buy_as_guest({"email": email_of(user)})
        if order is not None:
            await self.call(NAME, "cancel_order", {"order": order["id"]})
        return order

    async def _keep_late(self, user: str, order: dict[str, Any]) -> Any:
        await self.pause(self.random.expovariate(1 / DELAY_SECONDS))
        return await self._keep(user, order)

    async def _delete(self, user: str) -> bool:
        return (await self.call(NAME, "delete_account", {"user": user})).outcome == "ok"

    async def _check_not_orphaned(
        self, user: str, order: dict[str, Any], kept: dict[str, Any] | None
    ) -> None:
        """Check an order's owner after ``keep_order`` raced with an account's deletion.

        :param kept: The response of ``keep_order``, if that has succeeded.
        """
        read = await self.call(NAME, "get_order", {"order": order["id"]})
        if read.outcome != "ok":
            return
        owner, reached = read.response["user"], self.tally.reached
        self.tally.require(
            "O5 a deleted account owns no order",
            owner != user and not is_alias(owner),
            *(read, " after the deletion of ", user),
        )
        is_elsewhere = kept is not None and is_alias(kept["user"])
        is_erased = owner == ERASED_USER
        reached["a deletion erased an order on another shard"] += (
            is_elsewhere and is_erased
        )
        reached["a deletion overtook a join"] += owner == order["user"]
