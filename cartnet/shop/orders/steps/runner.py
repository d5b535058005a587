"""Proposes the commands that apply orders' steps."""

from contextlib import suppress
from functools import partial

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.orders import contacts
from cartnet.shop.orders.corrections import OUTDATED_CONTACT
from cartnet.shop.orders.rules import parse_log_index
from cartnet.shop.orders.steps import planner
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.commands import CopiedContact, FollowOrder
from cartnet.shop.orders.steps.machine import is_ready
from cartnet.shop.orders.steps.tables import FOLLOWING, CopyContact, OrderStepRow
from cartnet.shop.orders.tables import OrderRow


class StepRunner:
    """Applies a shard's steps. Any number of runners may do so at once.

    It always reads the steps from their table, because a command that is retried
    returns its stored outcome without running its rule.
    """

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Restocks the orders that steps cancel."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator

    async def propose(self, context: RequestContext, command: Command) -> CommandResult:
        """Propose any command. If an interrupted step blocks it, finish that first."""
        try:
            return await self._dispatcher.propose(command, context.deadline)
        except ApiError as error:
            if not FOLLOWING.caused(error):
                raise
        await self.finish_all(context)
        return await self._dispatcher.propose(command, context.deadline)

    async def finish(self, context: RequestContext, order: str) -> None:
        """Apply the ready steps that an order has caused.

        :raises ApiError: ``timeout`` if that fails, because the order has changed.
        """
        source = parse_log_index(order)
        try:
            for step in await self._find_ready(context):
                if step.source_index == source:
                    await self._apply(context, step)
        except ApiError:
            raise _unfinished() from None

    async def finish_all(self, context: RequestContext) -> None:
        """Try each ready step. One that fails is left for later, and stops no other."""
        for step in await self._find_ready(context):
            with suppress(ApiError):
                await self._apply(context, step)

    async def _find_ready(self, context: RequestContext) -> list[OrderStepRow]:
        return await self._dispatcher.read_linearizable(
            context,
            lambda tables: [s for s in steps.find_all(tables) if is_ready(tables, s)],
        )

    async def _apply(self, context: RequestContext, step: OrderStepRow) -> None:
        dispatcher = self._dispatcher
        while True:
            access_key = new_access_key(dispatcher.environment)
            build = partial(_build_command, step=step, access_key=access_key)
            command = await dispatcher.read_linearizable(context, build)
            try:
                result = await dispatcher.propose(command, context.deadline)
            except ApiError as error:
                if not OUTDATED_CONTACT.caused(error):
                    raise
            else:
                break
        if isinstance(result, RestockBegun):
            saga = self._coordinator.run_saga(result)
            try:
                await dispatcher.wait_until(context.deadline, saga, _unfinished)
            except LeadershipLostError:
                raise _unfinished() from None


def _build_command(tables: Tables, step: OrderStepRow, access_key: str) -> FollowOrder:
    command = FollowOrder(f"{group_id(tables)}-{step.log_index}", step.step)
    action = step.decode_action()
    target = tables.get(OrderRow, step.log_index)
    source = tables.get(OrderRow, step.source_index)
    if target is None or source is None:
        return command
    command = replace(command, order=target.order_id)
    if not isinstance(action, CopyContact):
        return command
    fields = planner.select_copyable(target, action.fields)
    own, other = map(contacts.decode_stored, (target.contact, source.contact))
    contact = replace(own, **{name: getattr(other, name) for name in fields})
    if contact.email != own.email:
        contact = replace(contact, marketing_consent=None)
    copied = CopiedContact(
        fields,
        contacts.digest(target.contact),
        contacts.encode(contact),
        contacts.search_text(contact),
        access_key,
    )
    return replace(command, copied=copied)


def _unfinished() -> ApiError:
    return ApiError(
        "timeout",
        "The change is recorded, and the linked orders will follow it automatically."
        " Retry with the same idempotency key to get the result.",
    )
