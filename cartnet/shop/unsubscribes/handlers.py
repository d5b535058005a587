"""The inventory's and the shards' handlers for unsubscribing."""

from cartnet.base.errors import ApiError
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.order_index.buyer_orders import find_buyer_orders
from cartnet.shop.orders import contacts
from cartnet.shop.unsubscribes import calls, tokens
from cartnet.shop.unsubscribes.commands import RecordUnsubscribe, RemoveConsent
from cartnet.shop.unsubscribes.results import SweepResult, Unsubscribe


class RecordHandler:
    """Records an unsubscribed address in the inventory."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.RECORD_UNSUBSCRIBE, self._record)

    async def _record(self, context: RequestContext[calls.RecordArgs]) -> Unsubscribe:
        email = context.args.email or await self._decrypt(context)
        command = RecordUnsubscribe(contacts.fold_email(email), context.args.by)
        record = await self._dispatcher.propose(command, context.deadline)
        assert isinstance(record, Unsubscribe)
        return record

    async def _decrypt(self, context: RequestContext[calls.RecordArgs]) -> str:
        key = await self._dispatcher.read_linearizable(context, tokens.read_key)
        token = context.args.unsubscribe_token
        email = tokens.decrypt_token(key, token) if key and token else None
        if email is None:
            message = "This link is not valid. Ask the shop to unsubscribe you."
            raise ApiError("not_found", message)
        return email


class SweepHandler:
    """Removes the voided consents of an address from this shard's orders."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.REMOVE_CONSENTS, self._sweep)

    async def _sweep(
        self, context: RequestContext[calls.RemoveConsentsArgs]
    ) -> SweepResult:
        args = context.args
        # A command has no effect if its order has changed, so look until none is left.
        while True:
            orders = await find_buyer_orders(self._dispatcher, context, args.email)
            consenting = [
                order
                for order in orders
                if contacts.decode_stored(order.contact).marketing_consent is not None
            ]
            void = [o for o in consenting if o.number and o.number <= args.last_number]
            if not void:
                # The inventory may already have given a pending order its number.
                return SweepResult(all(o.placed_at is not None for o in consenting))
            for order in void:
                digest = contacts.digest(order.contact)
                command = RemoveConsent(order.order_id, digest, args.by)
                await self._dispatcher.propose(command, context.deadline)
