"""The inventory group's handlers for the steps of a checkout or a restock."""

from collections.abc import Sequence
from itertools import zip_longest
from typing import Final, cast

from cartnet.base.errors import ApiError
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout import allocation, calls
from cartnet.shop.checkout.commands import AllocateBatch, AllocateStock, Restock
from cartnet.shop.checkout.results import BatchDecided
from cartnet.shop.pricing import vat_area
from cartnet.shop.tax_table import lookup as tax_table

_OUTDATED: Final = allocation.TAX_TABLE_CHANGED, allocation.CODE_CHANGED


class AllocationHandlers:
    """Handles the calls by which shards allocate and restock in the inventory group."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        # Assume that there is no tax table until the state machine objects. A shop
        # without one then reads nothing before it proposes an allocation.
        self._has_tax_table = False
        dispatcher.serve(calls.TAKE, self._allocate)
        dispatcher.serve(calls.TAKE_BATCH, self._allocate_batch)
        dispatcher.serve(calls.TAKE_BACK, self._restock)

    async def _allocate(
        self, context: RequestContext[calls.AllocateStockArgs]
    ) -> object:
        args, deadline = context.args, context.deadline
        while True:
            (command,) = await self._add_lookups(
                [self._build_command(args, args.postcode, args.expected_delivery)],
                [args.postcode],
                [args.email],
                [args.text_hashes],
                deadline,
            )
            try:
                return await self._dispatcher.propose(command, deadline)
            except ApiError as error:
                if not any(each.caused(error) for each in _OUTDATED):
                    raise
            self._has_tax_table = True

    async def _allocate_batch(
        self, context: RequestContext[calls.AllocateBatchArgs]
    ) -> BatchDecided:
        args, deadline = context.args, context.deadline
        orders = zip_longest(args.takes, args.postcodes, args.expected_deliveries)
        commands = [self._build_command(*each) for each in orders]
        takes = await self._add_lookups(
            commands, args.postcodes, args.emails, args.text_hashes, deadline
        )
        result = await self._dispatcher.propose(AllocateBatch(tuple(takes)), deadline)
        decided = cast("BatchDecided", result)
        if None in decided.decisions:
            # The shard resends these orders one by one. They may have lacked rates.
            self._has_tax_table = True
        return decided

    async def _add_lookups(
        self,
        commands: list[AllocateStock],
        postcodes: Sequence[str | None],
        emails: Sequence[str | None],
        text_hashes: Sequence[Sequence[str] | None],
        deadline: float,
    ) -> list[AllocateStock]:
        """Complete allocations with the lookups for their addresses and texts."""
        has_code = any(each.choice and each.choice.discount_code for each in commands)
        if not (self._has_tax_table or has_code or any(text_hashes)):
            return commands

        def query(tables: Tables) -> tuple[list[AllocateStock], bool]:
            orders = zip_longest(commands, postcodes, emails, text_hashes)
            completed = [allocation.with_lookups(tables, *each) for each in orders]
            return completed, tax_table.current(tables) is not None

        # A stale read is enough, because the state machine rejects outdated lookups.
        reading = self._dispatcher.store.read(query, stale=True)
        commands, self._has_tax_table = await self._dispatcher.wait_until(
            deadline, reading, read_timed_out
        )
        return commands

    def _build_command(
        self, args: calls.AllocateStockArgs, postcode: str | None, delivery: str | None
    ) -> AllocateStock:
        vat_place = None
        if args.choice is not None:
            vat_place = vat_area.locate(args.choice.country, postcode)
        return AllocateStock(
            group_id=args.group_id,
            index=args.index,
            lines=args.lines,
            expected_total=args.expected_total,
            finished=args.finished,
            numbered=args.numbered,
            shipping=args.shipping,
            shipping_free_from=args.shipping_free_from,
            tax=args.tax,
            itemised=args.itemised,
            choice=args.choice,
            vat_place=vat_place,
            expected_delivery=delivery,
        )

    async def _restock(self, context: RequestContext[calls.RestockArgs]) -> object:
        args = context.args
        command = Restock(
            args.group_id, args.index, args.refund, args.lines, args.returns_code
        )
        return await self._dispatcher.propose(command, context.deadline)
