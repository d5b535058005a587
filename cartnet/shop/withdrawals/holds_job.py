"""The background job that flags the orders which open withdrawals name."""

from collections.abc import Awaitable
from typing import Final, override

from msgspec.structs import replace
from twisted.internet.defer import CancelledError

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import Job
from cartnet.shop.orders.holds.calls import LIST_FLAGS, SYNC_HOLDS
from cartnet.shop.orders.holds.flags import Withdrawal
from cartnet.shop.orders.holds.sync import FlagsPage
from cartnet.shop.withdrawals.calls import LIST_NAMED_ORDERS

PASS_SECONDS: Final = 5.0
"""The pause between two comparisons of the statements with the flags."""


class HoldsJob(Job):
    """Compares all shards' statements of withdrawal with their orders' flags.

    It corrects the flags, and has the shards announce the holds that have begun or
    ended. Each pass starts afresh, so nothing needs repair after a failover or a
    restore.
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
            self._attempt(name, self._correct_flags(shard, named, is_complete))
            for name, shard in shards.items()
        )
        if is_complete and None not in counts:
            self._last_problems.clear()

    async def _attempt[T](self, shard: str, work: Awaitable[T]) -> T | None:
        """Return the result of some work on a shard, or None if the shard fails."""
        try:
            return await work
        except ApiError as error:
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

    async def _correct_flags(
        self, shard: Client, named: dict[str, bool], is_complete: bool
    ) -> int:
        """Make a shard's flags match the statements, and return how many were wrong.

        :param named: For each order that a statement names, on any shard, whether one
            of its statements is verified.
        :param is_complete: Whether every shard has listed its statements.
        """
        stored = await self._list_flags(shard)
        flags = stored.withdrawals
        is_verified = {
            order: verified
            for order, verified in named.items()
            if order.startswith(f"{stored.group_id}-")
        }
        if not is_complete:
            # Remove or weaken no flag: its statement may be on a shard that is down.
            for order, flag in flags.items():
                was_verified = flag != "unverified"
                is_verified[order] = was_verified or is_verified.get(order, False)
        wanted = {order: self._to_flag(each) for order, each in is_verified.items()}
        wrong = [
            order for order in wanted | flags if wanted.get(order) != flags.get(order)
        ]
        # Verified statements come first, so that a stranger's cannot delay them.
        wrong.sort(key=lambda order: not is_verified.get(order))
        # The same call also announces the holds of an order that have begun or ended.
        for order in dict.fromkeys([*stored.unannounced, *wrong]):
            await self.send(shard, SYNC_HOLDS(order, wanted.get(order)))
        return len(wrong)

    async def _list_flags(self, shard: Client) -> FlagsPage:
        """Return the last page of a shard's flags, with the flags of all pages."""
        page = await self.send(shard, LIST_FLAGS())
        flags = page.withdrawals
        while page.next is not None:
            page = await self.send(shard, LIST_FLAGS(after=page.next))
            flags |= page.withdrawals
        return replace(page, withdrawals=flags)

    def _to_flag(self, is_verified: bool) -> Withdrawal:
        if not is_verified:
            return "unverified"
        return "manual" if self._settings.current.withdrawal_holds else "verified"
