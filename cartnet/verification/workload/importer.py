"""A workload client that runs import jobs, and makes the catalogue grow and shrink."""

from typing import Any, Final, override

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import NAME, PRICES, InventoryOperator

EXTRA_ITEMS: Final = ("0", "F", "G")
"""Imported items that no shopper buys. Their ids are chosen so that some sort before
the shoppers' items, and some after.
"""

UNTRACKED_PROBABILITY: Final = 0.15
"""The probability that an imported item switches the tracking of its stock off."""


class Importer(InventoryOperator):
    """Commits, cancels and abandons import jobs, while the operator edits items."""

    def __init__(self, context: ClientContext, profile: LoadProfile) -> None:
        super().__init__(context, profile, None, name="importer")

    @override
    async def _random_operation(self) -> None:
        random = self.random
        match random.randrange(10):
            case 0 | 1:
                await self.put(random.choice(EXTRA_ITEMS), self._stock)
            case 2 | 3:
                await self.remove(random.choice(EXTRA_ITEMS))
            case 4:
                item, is_tracked = (
                    random.choice(self.scope.items),
                    random.random() < 0.6,
                )
                await self._change(
                    "change_item", {"item": item, "track_stock": is_tracked}
                )
            case 5 if random.random() < 0.5:
                await self.call(NAME, "reset_inventory", key=self.new_key())
            case _:
                await self._run_job()

    async def _run_job(self) -> None:
        random, batch = self.random, self.new_key()
        replaces = random.random() < 0.5
        begun = await self._call_job("begin_import", batch, replace=replaces)
        if begun.outcome != "ok":
            return
        changes = [self._random_change(item) for item in self._random_items(replaces)]
        is_staged = await self._stage(batch, changes)
        ending = random.random()
        if ending < 0.1:
            return  # The shop cancels an abandoned job.
        if (
            not is_staged
            or ending < 0.25
            or not await self._commit(batch, len(changes))
        ):
            await self._call_job("cancel_import", batch)

    def _random_items(self, replaces: bool) -> list[str]:
        """Choose the items of an import job.

        A job that replaces the catalogue usually keeps the items that shoppers buy.
        """
        random, extra_share = self.random, self.random.choice((0.0, 0.6))
        own_share = 0.85 if replaces else 0.6
        items = [item for item in self.scope.items if random.random() < own_share]
        items += [item for item in EXTRA_ITEMS if random.random() < extra_share]
        random.shuffle(items)
        return items

    def _random_change(self, item: str) -> dict[str, Any]:
        random = self.random
        change: dict[str, Any] = {"item": item}
        # A change without a name and a price is valid only if the item exists.
        if random.random() < 0.9:
            change |= {"name": item, "price": random.choice(PRICES)}
        if random.random() < 0.6:
            change["stock"] = random.randrange(self._stock)
        if random.random() < 0.5:
            change["track_stock"] = random.random() > 2 * UNTRACKED_PROBABILITY
        return change

    async def _stage(self, batch: str, changes: list[dict[str, Any]]) -> bool:
        """Send the parts in any order, some twice. Return whether all arrived."""
        parts = [*range(0, len(changes), 3)]
        parts += [part for part in parts if self.random.random() < 0.2]
        self.random.shuffle(parts)
        for part in parts:
            items = changes[part : part + 3]
            sent = await self._call_job(
                "add_import_items", batch, part=part, items=items
            )
            if sent.outcome != "ok":
                return False
            await self.pause(self.random.expovariate(3 / self._think_seconds))
        return True

    async def _commit(self, batch: str, count: int) -> bool:
        if self.random.random() < 0.1:
            miscounted = await self._call_job("commit_import", batch, count=count + 1)
            self.tally.require(
                "S7 an import with missing items is not committed",
                miscounted.outcome != "ok",
                miscounted,
            )
        done = await self._call_job("commit_import", batch, count=count)
        if done.outcome != "ok":
            return False
        found = await self._call_job("get_import", batch)
        self.tally.require(
            "S1 a committed import stays committed",
            found.outcome != "ok" or found.response["state"] in ("merging", "done"),
            found,
        )
        if self.random.random() < 0.2:
            await self.repeat_call(done)
        return True

    async def _call_job(self, call: str, batch: str, **args: object) -> Operation:
        """Make a call about an import job.

        It needs no idempotency key, because the batch id makes it safe to repeat.
        """
        return await self.call(NAME, call, {"batch": batch, **args})
