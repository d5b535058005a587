"""Checks that every group accepts writes after all faults are healed."""

from collections.abc import Sequence
from itertools import islice
from typing import Final

from cartnet.base.timeouts import gather
from cartnet.verification.workload.caller import WorkloadClient
from cartnet.verification.workload.operator import InventoryOperator

COMMITTED_ERROR_CODES: Final = frozenset({"conflict", "not_found"})
"""Errors that the state machine returns, which prove that the write was committed."""

RETRY_SECONDS: Final = 0.1
"""The pause after a round of sign-ups that reached no new shard.

Balancers avoid a shard for some seconds after it has been silent. Without the pause,
the prober would use up its usernames during that time.
"""


class Prober(WorkloadClient):
    """Tests that every group accepts writes.

    It creates accounts until every shard has one, and then changes an item's stock.

    :ivar unproven: the groups that have not accepted a write yet.
    :ivar done: whether probing has finished.
    """

    unproven: tuple[str, ...] = ()
    done = False

    async def probe(self, shards: Sequence[str], operator: InventoryOperator) -> None:
        self.unproven = ("lb", *shards, "it")
        await self._prove(len(shards), operator)
        self.done = True

    async def _prove(self, shard_count: int, operator: InventoryOperator) -> None:
        most = self.scope.probes * shard_count
        names = (f"{self.name}{n}" for n in range(1, most + 1))
        # Create several accounts at once. Balancers choose a shard at random, so
        # creating one at a time would often fail to reach all of five shards before the
        # deadline.
        while len(self.unproven) > 1 and (batch := [*islice(names, shard_count)]):
            before = self.unproven
            if not all(await gather(map(self._prove_any_shard, batch))):
                return
            if self.unproven == before:
                await self.pause(RETRY_SECONDS)
        if operator.session is None:
            await operator.log_in(keep_retrying=True)
        item = self.scope.items[0]
        changed = await operator.change_stock(item, 1, keep_retrying=True)
        error = changed.error if changed.outcome == "refused" else None
        if changed.outcome == "ok" or (error and error.code in COMMITTED_ERROR_CODES):
            self._mark_proven("it")

    async def _prove_any_shard(self, name: str) -> bool:
        shard = await self.create_account(name, name)
        if shard is not None:
            self._mark_proven("lb", shard)
        return shard is not None

    async def create_account(self, name: str, owner: str) -> str | None:
        """Create an account with the password of ``owner``, and return its shard."""
        args = {"username": name, "password": self.scope.password(owner)}
        created = await self.call(
            name,
            "create_account",
            args,
            key=self.new_key(),
            anonymous=True,
            keep_retrying=True,
        )
        return created.response["shard"] if created.outcome == "ok" else None

    def _mark_proven(self, *groups: str) -> None:
        self.unproven = tuple(each for each in self.unproven if each not in groups)
