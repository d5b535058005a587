"""A balancer's routes for drafts. They read everything that the drafts depend on."""

from collections import deque
from collections.abc import Sequence
from typing import Any, Final, NamedTuple

from cartnet.base.errors import ApiError
from cartnet.base.limits import ADDITIONS_MAX
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.identity import GET_ACCOUNT, AccountArgs, OwnAccount
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.discounts.calls import LIST_DISCOUNTS
from cartnet.shop.orders.calls import FIND_ORDERS, GET_ORDER, FindOrders
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.fulfilment import PENDING
from cartnet.shop.orders.links import is_addition, link_of
from cartnet.shop.orders.owners import has_account
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.shop.settings.shop_currency import ShopCurrency
from cartnet.shop.staff_orders import calls
from cartnet.shop.staff_orders.calls import DraftArgs, Line, to_requested
from cartnet.shop.staff_orders.draft_customers import draft_customer, list_address_sets
from cartnet.shop.staff_orders.draft_discounts import find_discount
from cartnet.shop.staff_orders.draft_terms import Terms
from cartnet.shop.staff_orders.drafts import CopyDrafter, draft_addition, to_arguments
from cartnet.shop.staff_orders.exchange_drafts import ExchangeDrafter
from cartnet.shop.staff_orders.results import ExchangeQuote, OrderCopy, OrderDraft
from cartnet.shop.staff_orders.routes import refuse_repeats

DRAFT_ORDERS_READ_MAX: Final = 500
"""The most of a customer's latest orders that a draft reads. If she has more, it names
her account, but does not choose it.
"""

_ACCOUNTS_READ_MAX: Final = 10
_ORIGINALS_READ_MAX: Final = 20


class _History(NamedTuple):
    """A customer's latest orders, and whether these are all."""

    orders: list[Order]
    is_complete: bool


class DraftRoutes:
    """Drafts copies, additions, exchanges and the orders of returning customers."""

    def __init__(
        self,
        routes: Routes,
        ids: ShardIds,
        settings: SettingsCache,
        currency: ShopCurrency,
    ) -> None:
        self._routes = routes
        self._ids = ids
        self._settings = settings
        self._currency = currency
        self._inventory = routes.forwarder.inventory
        routes.add(calls.DRAFT_ORDER, self._draft)
        routes.add(calls.GET_ORDER_COPY, self._get_copy)
        routes.add(calls.QUOTE_EXCHANGE, self._quote_exchange)

    async def _draft(self, context: RequestContext[DraftArgs]) -> OrderDraft:
        args, rights = context.args, (await self._routes.require_right(context)).rights
        refuse_repeats("lines", args.lines or ())
        if args.names_customer and "customers" not in rights:
            raise ApiError(
                "forbidden", "A draft for a customer needs the right `customers`."
            )
        if args.copy is not None:
            drafter = await self._load_copy(context, args.copy, args)
            terms, draft = drafter.terms, drafter.draft()
            drafter.state_percentage(draft.arguments)
        elif args.add_to is not None:
            first = await self._get_original(context, args.add_to)
            if (link := link_of(first)) and link.first:
                first = await self._get_original(context, link.first)
            terms = await self._load_terms(context, args.lines or ())
            draft = draft_addition(first, terms, args)
        else:
            terms = await self._load_terms(context, args.lines or ())
            draft = await self._draft_for_customer(context)
            draft.arguments["lines"] = to_arguments(args.lines or ())
            terms.choose_delivery(draft.arguments, args)
        terms.keep_address_on_invoice(draft.arguments)
        return draft

    async def _get_copy(
        self, context: RequestContext[calls.OrderCopyArgs]
    ) -> OrderCopy:
        await self._routes.require_right(context)
        draft = (
            await self._load_copy(context, context.args.order, DraftArgs())
        ).draft()
        return OrderCopy(
            *[getattr(draft, name) for name in OrderCopy.__struct_fields__]
        )

    async def _quote_exchange(
        self, context: RequestContext[calls.ExchangeArgs]
    ) -> ExchangeQuote:
        await self._routes.require_right(context)
        args = context.args
        original = await self._get_original(context, args.order)
        refuse_repeats("lines", args.lines)
        refuse_repeats("returned", args.returned)
        terms = await self._read_terms(context, [*args.lines, *original.lines])
        drafter = ExchangeDrafter(original, terms)
        return drafter.quote(to_requested(args.returned), args.lines)

    async def _load_copy(
        self, context: RequestContext, order: str, chosen: DraftArgs
    ) -> CopyDrafter:
        original = await self._get_original(context, order)
        terms = await self._load_terms(context, chosen.lines or (), original.lines)
        first = await self._find_open_parcel(context, original)
        discount = find_discount(original, await self._find_percent(context, original))
        return CopyDrafter(original, discount, terms, chosen, first)

    async def _find_percent(self, context: RequestContext, order: Order) -> str | None:
        """Return the percentage that an order's discount may be, if there is any.

        A copy that has the discount only on its lines got it from its own original.
        """
        for _ in range(_ORIGINALS_READ_MAX):
            if not order.discount:
                break
            if order.staff_entry and order.staff_entry.discount_percent:
                return order.staff_entry.discount_percent
            if order.discount_code:
                codes = await _send(self._inventory, LIST_DISCOUNTS(), context)
                percents = {each.code: each.percent for each in codes.discounts}
                return percents.get(order.discount_code)
            if (link := link_of(order)) is None:
                break
            try:
                order = await self._get_order(context, link.original)
            except ApiError as error:
                if error.code != "not_found":
                    raise
                break
        return None

    async def _find_open_parcel(
        self, context: RequestContext, original: Order
    ) -> Order | None:
        """Return the order that a cancelled addition's replacement would ship with.

        This foresees what :mod:`cartnet.shop.staff_orders.adoption` will decide.
        """
        link = link_of(original)
        if original.stage != "cancelled" or link is None or link.first is None:
            return None
        candidates = deque([link.first])
        while candidates:
            first = await self._get_order(context, candidates.popleft())
            has_room = len(first.additions) < ADDITIONS_MAX and not is_addition(first)
            if first.is_unshipped and has_room:
                return first
            candidates += [copy.id for copy in first.copies if copy.replaces]
        return None

    async def _draft_for_customer(
        self, context: RequestContext[DraftArgs]
    ) -> OrderDraft:
        args = context.args
        offered: str | None
        if args.user is not None:
            # Take an account's own orders only, since it can give any email address.
            account = await self._routes.fetch(
                GET_ACCOUNT, AccountArgs(args.user), context
            )
            history = await self._read_history(context, user=account.user)
            email, offered, is_certain = account.email, account.user, True
        elif (email := args.email) is not None:
            history = await self._read_history(context, buyer=email)
            offered, is_certain = await self._find_account(context, email, history)
        else:
            return OrderDraft({}, None, (), (), None)
        arguments = draft_customer(history.orders, email)
        if is_certain:
            arguments["user"] = offered
        sets = list_address_sets(history.orders)
        return OrderDraft(
            arguments, None, (), (), None, account=offered, addresses=sets
        )

    async def _read_history(self, context: RequestContext, **filters: Any) -> _History:
        orders: list[Order] = []
        before = None
        while len(orders) < DRAFT_ORDERS_READ_MAX:
            search = FindOrders(before=before, **filters)
            page = await self._routes.fetch(FIND_ORDERS, search, context)
            orders += page.orders
            if (before := page.next) is None:
                break
        return _History(orders, is_complete=before is None)

    async def _find_account(
        self, context: RequestContext, email: str, history: _History
    ) -> tuple[str | None, bool]:
        """Return an account that owns some of the orders, and whether it is hers.

        Anybody can order with any email address. So the account may be a stranger's,
        unless it has that address, and owns all the orders.
        """
        owners = dict.fromkeys(order.user or "" for order in history.orders)
        accounts: list[OwnAccount] = []
        for name in [*filter(has_account, owners)][:_ACCOUNTS_READ_MAX]:
            try:
                accounts.append(
                    await self._routes.fetch(GET_ACCOUNT, AccountArgs(name), context)
                )
            except ApiError as error:
                if error.code != "not_found":
                    raise
        for each in accounts:
            if fold_email(each.email or "") == fold_email(email):
                owns_all = owners.keys() <= {each.user, each.alias}
                return each.user, owns_all and history.is_complete
        return (accounts[0].user if accounts else None), False

    async def _get_original(self, context: RequestContext, order: str) -> Order:
        original = await self._get_order(context, order)
        return PENDING.raise_() if original.stage == "pending" else original

    async def _get_order(self, context: RequestContext, order: str) -> Order:
        shard = await self._ids.of_order(order, context.deadline)
        return await _send(shard, GET_ORDER(order=order), context)

    async def _load_terms(
        self, context: RequestContext, chosen: Sequence[Line], old: Sequence[Line] = ()
    ) -> Terms:
        """Read the terms for some lines. Those that staff have chosen must exist."""
        terms = await self._read_terms(context, [*chosen, *old])
        terms.require_items([line.item for line in chosen])
        return terms

    async def _read_terms(
        self, context: RequestContext, lines: Sequence[Line]
    ) -> Terms:
        staff = await self._routes.require_right(context)
        items = {}
        if ids := tuple(sorted({line.item for line in lines})):
            found = await _send(self._inventory, GET_ITEMS(ids=ids, all=True), context)
            items = {item.id: item for item in found.items}
        # The cached settings may be older than the original.
        saved = await _send(self._inventory, GET_SETTINGS(), context)
        settings = saved if saved.version else self._settings.from_file
        currency = await self._currency.of_settings(settings, context.deadline)
        return Terms(items, settings, currency, may_charge="payments" in staff.rights)


async def _send[T](group: Client, call: BoundCall[T], context: RequestContext) -> T:
    return await send(group.call, call, resend=True, deadline=context.deadline)
