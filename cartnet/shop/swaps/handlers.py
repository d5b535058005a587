"""Handles ``swap_items`` in a shard, and its second step in the inventory group."""

from collections.abc import Iterable
from hashlib import sha256

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.carts.proposer import CartProposer
from cartnet.shop.carts.texts import LineText, encode_texts
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.handlers import ANY_ITEM
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order, PlacedOrder, as_placed
from cartnet.shop.orders.steps.runner import StepRunner
from cartnet.shop.orders.views import for_staff
from cartnet.shop.swaps import shipping
from cartnet.shop.swaps.calls import (
    SWAP_ITEMS,
    SWAP_STOCK,
    SwapArgs,
    SwapItemsArgs,
    SwappedUnitsArgs,
    SwapStockArgs,
)
from cartnet.shop.swaps.commands import BeginSwap, RequestedSwap, SwapBegun, SwapStock
from cartnet.shop.swaps.machine import known_result


class SwapHandlers:
    """Begins a swap whose caller a balancer has checked, and runs its saga."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        proposer: CartProposer,
        coordinator: Coordinator,
        inventory: Client,
    ) -> None:
        self._inventory = inventory
        self._dispatcher = dispatcher
        self._proposer = proposer
        self._coordinator = coordinator
        self._steps = StepRunner(dispatcher, coordinator)
        dispatcher.serve(SWAP_ITEMS, self._swap)

    async def _swap(self, context: RequestContext[SwapItemsArgs]) -> PlacedOrder:
        result: object = await self._begin(context, _build_command(context))
        if isinstance(result, SwapBegun):
            result = await self._run_saga(result, context.deadline)
        if isinstance(result, CommandRejected):
            result.raise_()
        if not isinstance(result, Order):
            raise _undecided()
        return as_placed(for_staff(result))

    async def _run_saga(self, begun: SwapBegun, deadline: float) -> object:
        saga = self._coordinator.run_saga(begun)
        try:
            return await self._dispatcher.wait_until(deadline, saga, _undecided)
        except LeadershipLostError:
            raise _undecided() from None  # The next leader finishes the swap.

    async def _begin(
        self, context: RequestContext[SwapItemsArgs], command: BeginSwap
    ) -> CommandResult:
        """Propose a swap. It freezes its order, so the inventory must be responding."""
        store = self._dispatcher.store
        # A retry gets its stored outcome, even while the inventory is down.
        known = await self._proposer.known_result(context, command, known_result)
        if known is not None:
            return known
        if not store.atomic_checkout:
            await self._proposer.find_item(context, ANY_ITEM, _inventory_down)
        if not context.args.any_shipping:
            refusal = await self._check_shipping(context, command)
            # An earlier attempt with this key may have changed the order meanwhile.
            if refusal and not await self._proposer.known_result(
                context, command, known_result
            ):
                raise refusal
        return await self._steps.propose(context, command)

    async def _check_shipping(
        self, context: RequestContext, command: BeginSwap
    ) -> ApiError | None:
        order = await self._dispatcher.read_linearizable(
            context, lambda tables: orders.find(tables, None, command.order)
        )
        if order is None:
            return None
        try:
            return await shipping.find_refusal(
                self._inventory, order, command.swaps, context.deadline
            )
        except ApiError:
            raise _inventory_down() from None


def serve_stock(dispatcher: Dispatcher) -> None:
    """Register the inventory's handler of ``swap_stock``."""

    async def handle(context: RequestContext[SwapStockArgs]) -> object:
        args = context.args
        swaps = _to_requested(args.swaps)
        command = SwapStock(args.group_id, args.index, args.swap, swaps, args.any_price)
        return await dispatcher.propose(command, context.deadline)

    dispatcher.serve(SWAP_STOCK, handle)


def require_key(context: RequestContext) -> str:
    """Return the idempotency key of a ``swap_items`` request, or refuse the request."""
    if context.request.key is None:
        raise ApiError(
            "bad_request",
            "swap_items requires an idempotency key, so that a retry cannot swap twice:"
            " send key, or the header Idempotency-Key",
        )
    return context.request.key


def _build_command(context: RequestContext[SwapItemsArgs]) -> BeginSwap:
    # The hash that is stored with the idempotency key leaves out `any_shipping`.
    args = replace(context.args, any_shipping=None)
    old_texts = tuple(map(_encode_old_texts, args.swaps))
    return BeginSwap(
        session=None,
        key=require_key(context),
        order=args.order,
        arguments=sha256(msgspec.json.encode(args)).hexdigest(),
        swaps=_to_requested(args.swaps),
        texts=tuple(map(_encode_given_texts, args.swaps)),
        by=args.by or "",
        by_kind=context.by_kind,
        any_price=args.any_price,
        note=args.note,
        old_texts=old_texts if any(old_texts) else (),
    )


def _to_requested(swaps: Iterable[SwappedUnitsArgs]) -> tuple[RequestedSwap, ...]:
    return tuple([RequestedSwap(each.item, each.quantity, each.to) for each in swaps])


def _encode_given_texts(swap: SwapArgs) -> str | None:
    """Encode a swap's entry of ``BeginSwap.texts``, where ``[]`` differs from null."""
    if swap.texts is None:
        return None
    return encode_texts(swap.texts, swap.quantity) or "[]"


def _encode_old_texts(swap: SwapArgs) -> str | None:
    """Encode a swap's entry of ``BeginSwap.old_texts``."""
    if not swap.old_texts:
        return None
    texts = [LineText(each.text, each.quantity) for each in swap.old_texts if each.text]
    return encode_texts(texts, swap.quantity) or "[]"


def _inventory_down() -> ApiError:
    return ApiError(
        "unavailable",
        "The inventory is not responding, so nothing was swapped. Try again later.",
    )


def _undecided() -> ApiError:
    return ApiError(
        "timeout",
        "The swap is still pending, and will finish automatically. Retry with the same"
        " idempotency key to get the result.",
    )
