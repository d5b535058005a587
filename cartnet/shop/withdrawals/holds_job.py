"""The background job that flags the orders which open withdrawals name."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeVar

from twisted.internet.defer import CancelledError
from typing_extensions import override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.shop.jobs.base import Job
from cartnet.shop.orders.holds.calls import LIST_FLAGS, SYNC_HOLDS
from cartnet.shop.withdrawals.calls import LIST_NAMED_ORDERS

if TYPE_CHECKING:
    from collections.abc import Awaitable

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.orders.holds.flags import Withdrawal

PASS_SECONDS: Final = 5.0
"""The pause between two comparisons of the statements with the flags."""

T = TypeVar("T")


class HoldsJob(Job):
    """Compares all shards' statements with all shards' flags, and mends the flags.

    It also has the shards announce the holds that have begun or ended. Each pass starts
    afresh, so nothing needs repair after a failover or a restore.
    """

    action = "flag the withdrawn orders"

    @override
    async def run(self) -> None:
        # The configuration file's settings would end every manual hold.
        await self._settings.when_loaded()
        while True:
            await pause(self._clock, PASS_SECONDS)
            try:
                await self.run_pass()
            except CancelledError:
                raise
            except ApiError:
                continue  # A group without a leader is reported elsewhere.
            except Exception:
                self._logger.failure("cannot {task}", task=self.action)

    async def run_pass(self) -> None:
        await self._shards.all(self._deadline())  # Discovers new shards.
        shards = dict(self._shards)
        answers = await gather(
            self._attempt(name, self._list_named_orders(shard))
            for name, shard in shards.items()
        )
        named: dict[str, bool] = {}
        for answer in answers:
            for order, is_verified in (answer or {}).items():
                named[order] = is_verified or named.get(order, False)
        is_complete = None not in answers
        counts = await gather(
            self._attempt(name, self._mend(shard, named, is_complete))
            for name, shard in shards.items()
        )
        if is_complete and None not in counts:
            self._last_problems.clear()

    async def _attempt(self, shard: str, work: Awaitable[T]) -> T | None:
        """Return the result of some work on a shard, or None if the shard fails."""
        try:
            return await work
        except ApiError as error:
            if not error.needs_upgrade:
                self._report(shard, error)
            return None

    async def _list_named_orders(self, shard: Client) -> dict[str, bool]:
        """Return whether each order that a statement names has a verified one."""
        page = await self.send(shard, LIST_NAMED_ORDERS())
        named = page.orders
        while page.next is not None:
            page = await self.send(shard, LIST_NAMED_ORDERS(after=page.next))
            named |= page.orders
        return named

    async def _mend(
        self, shard: Client, named: dict[str, bool], is_complete: bool
    ) -> int:
        """Mend one shard's flags, and return how many of them were wrong.

        :param is_complete: Whether every shard has listed its statements.
        """
        page = await self.send(shard, LIST_FLAGS())
        flags = page.withdrawals
        while page.next is not None:
            page = await self.send(shard, LIST_FLAGS(after=page.next))
            flags |= page.withdrawals
        own = {o: v for o, v in named.items() if o.startswith(f"{page.group_id}-")}
        if not is_complete:  # A flag's statement may be on the silent shard.
            for order, flag in flags.items():
                own[order] = own.get(order, False) or flag != "unverified"
        wanted = {order: self._to_flag(each) for order, each in own.items()}
        changed = [o for o in wanted | flags if wanted.get(o) != flags.get(o)]
        # Verified statements come first, so that a stranger's cannot delay them.
        changed.sort(key=lambda order: not own.get(order))
        for order in dict.fromkeys([*page.unannounced, *changed]):
            await self.send(shard, SYNC_HOLDS(order, wanted.get(order)))
        return len(changed)

    def _to_flag(self, is_verified: bool) -> Withdrawal:
        if not is_verified:
            return "unverified"
        return "manual" if self._settings.current.withdrawal_holds else "verified"
