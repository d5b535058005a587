"""The inventory group's handlers for discount codes."""

from collections.abc import Callable
from typing import cast

from msgspec.structs import replace

from cartnet.base.arithmetic import normalise_percent
from cartnet.base.errors import ApiError
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.discounts import calls, once
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.calls import normalise_code
from cartnet.shop.discounts.commands import ForgetCodeUses, RemoveDiscount
from cartnet.shop.discounts.results import Discount


class DiscountHandlers:
    """Handles staff calls about discount codes, which a balancer has authorised.

    :param method_ids: Reads the ids of the shop's shipping methods.
    """

    def __init__(
        self, dispatcher: Dispatcher, method_ids: Callable[[Tables], set[str]]
    ) -> None:
        self._dispatcher = dispatcher
        self._method_ids = method_ids
        dispatcher.serve(calls.PUT_DISCOUNT, self._put)
        dispatcher.serve(calls.REMOVE_DISCOUNT, self._remove)

    async def _put(self, context: RequestContext[calls.PutDiscountArgs]) -> Discount:
        args = context.args
        if args.shipping_methods:
            known = await self._dispatcher.read_linearizable(context, self._method_ids)
            if unknown := set(args.shipping_methods) - known:
                raise ApiError(
                    "bad_request",
                    f'No shipping method has the id "{min(unknown)}". Choose a method'
                    " from the settings.",
                    {"field": "shipping_methods"},
                )
        command = replace(
            self._dispatcher.build_command(context, None),
            code=normalise_code(args.code),
            percent=args.percent and normalise_percent(args.percent),
        )
        if args.once_per_customer:
            salt = self._dispatcher.environment.token_bytes(16).hex()
            command = replace(command, salt=salt)
        result = await self._dispatcher.propose(command, context.deadline)
        return cast("Discount", result)

    async def _remove(
        self, context: RequestContext[calls.RemoveDiscountArgs]
    ) -> object:
        # Look for the code exactly as given first. Release 0.6.0 stored some codes that
        # change if they are normalised again.
        code = context.args.code
        exact = await self._dispatcher.read_linearizable(
            context, lambda tables: discounts.find(tables, code)
        )
        command = cast("RemoveDiscount", self._dispatcher.build_command(context, None))
        if exact is None:
            command = replace(command, code=normalise_code(code))
        result = await self._dispatcher.propose(command, context.deadline)
        while await self._dispatcher.read_linearizable(
            context, lambda tables: once.find_obsolete(tables, command.code)
        ):
            await self._dispatcher.propose(
                ForgetCodeUses(command.code), context.deadline
            )
        return result
