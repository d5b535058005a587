"""A shard's handler for ``create_order``."""

from contextlib import suppress
from hashlib import sha256

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.i18n import _, use_language
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.handlers import require_order, wait_for_saga
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.orders import contact_arguments, contacts
from cartnet.shop.orders.results import PlacedOrder, StaffEntry, as_placed
from cartnet.shop.orders.steps.runner import StepRunner
from cartnet.shop.orders.views import for_staff
from cartnet.shop.pricing.choices import choice_from
from cartnet.shop.pricing.handlers import bind_price_lines
from cartnet.shop.pricing.results import Choice, StaffChoice
from cartnet.shop.refunds import moves
from cartnet.shop.sessions.users import GUEST_PREFIX
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency
from cartnet.shop.staff_orders import shipping
from cartnet.shop.staff_orders.calls import (
    CREATE_ORDER,
    FINISH_PAYMENT_MOVES,
    StaffOrderArgs,
    to_requested,
)
from cartnet.shop.staff_orders.machine import (
    BeginAddition,
    BeginFollowUp,
    BeginStaffOrder,
    can_begin,
)


def guest_name(caller: CallerId, key: str | None) -> str:
    """Derive the name of an order's guest, which is the same for every retry."""
    if key is None:
        raise ApiError(
            "bad_request",
            "create_order requires an idempotency key, so that a retry cannot order"
            " twice: send key, or the header Idempotency-Key",
        )
    digest = sha256(msgspec.json.encode([str(caller), key])).hexdigest()
    return GUEST_PREFIX + digest[:32]


def staff_choice_from(args: StaffOrderArgs, language: str, *, mail: bool) -> Choice:
    """Return everything but the lines that the inventory needs to price an order.

    :param mail: Whether the shop can mail links to its pages.
    """
    with use_language(language):
        staff = StaffChoice(
            tuple([line.price for line in args.lines]) if args.prices else (),
            args.shipping_price,
            is_paid=args.paid is not None,
            handed_over=_("Handed over") if args.handed_over else None,
            is_mailed=bool(
                mail and args.notify and args.contact and args.contact.email
            ),
        )
    choice = choice_from(args, args.payment_method)
    return replace(choice, staff=staff, staff_discount=args.staff_discount)


def _restocks_returned(args: StaffOrderArgs) -> bool:
    if args.restock_returned is None:
        return bool(args.returned)
    return args.restock_returned


def _choose_command(args: StaffOrderArgs) -> type[BeginStaffOrder]:
    if args.ships_with is not None:
        return BeginAddition
    return BeginFollowUp if args.is_follow_up else BeginStaffOrder


class StaffOrderHandlers:
    """Begins an order whose arguments a balancer has checked, and runs its saga."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        coordinator: Coordinator,
        settings: SettingsCache,
        currency: ShopCurrency,
        inventory: Client,
        *,
        mail: bool,
    ) -> None:
        self._mail = mail
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        self._steps = StepRunner(dispatcher, coordinator)
        self._settings = settings
        self._currency = currency
        self._inventory = inventory
        dispatcher.serve(CREATE_ORDER, self._create)
        dispatcher.serve(FINISH_PAYMENT_MOVES, self._finish_moves)

    async def _create(self, context: RequestContext[StaffOrderArgs]) -> PlacedOrder:
        args, command = context.args, await self._build_command(context)
        if not args.any_shipping and (args.returned or args.ships_with):
            await self._check_shipping(context, command)
        result: object = await self._steps.propose(context, command)
        if isinstance(result, CheckoutBegun):
            saga = self._coordinator.run_saga(result)
            result = await wait_for_saga(self._dispatcher, saga, context.deadline)
        # If another leader finished the order, the balancer's retry gets the outcome.
        order = require_order(result)
        if args.replaces:
            with suppress(ApiError):  # The order stands, and the job will try again.
                await self._finish_moves(context)
        return as_placed(for_staff(order))

    async def _check_shipping(
        self, context: RequestContext[StaffOrderArgs], command: BeginStaffOrder
    ) -> None:
        """Refuse a new exchange or addition that does not suit its shipping method."""
        args, dispatcher = context.args, self._dispatcher

        def find_parcel(tables: Tables) -> shipping.Parcel | None:
            # A retry gets its stored outcome, and the rule reports an unfit original.
            is_new = can_begin(tables, time_at(tables, now), command)
            return shipping.find_parcel(tables, args) if is_new else None

        now = dispatcher.store.now()
        if not (parcel := await dispatcher.read_linearizable(context, find_parcel)):
            return
        try:
            if parcel.method is None and not args.handed_over:
                method = await self._find_default_method(context, command)
                parcel = parcel._replace(method=method)
            refusal = await shipping.find_refusal(
                self._inventory, args, parcel, context.deadline
            )
        except ApiError:
            raise ApiError(
                "unavailable",
                "The inventory is not responding, so the order was not created. Try"
                " again later.",
            ) from None
        if refusal is None:
            return
        # An earlier attempt with this key may have begun the order meanwhile.
        if await dispatcher.read_linearizable(context, find_parcel):
            raise refusal

    async def _find_default_method(
        self, context: RequestContext[StaffOrderArgs], command: BeginStaffOrder
    ) -> str | None:
        args, terms = context.args, self._settings.config.terms
        assert command.choice is not None, "every order of staff has a choice"
        lines = [(line.item, line.quantity) for line in args.lines]
        pricing = bind_price_lines(0, lines, command.choice, args.address, terms)
        return await shipping.find_default_method(
            self._inventory, pricing, context.deadline
        )

    async def _finish_moves(self, context: RequestContext) -> object:
        dispatcher = self._dispatcher
        await self._steps.finish_all(context)
        found = await dispatcher.read_linearizable(context, moves.find_unfinished)
        for command in found:
            await dispatcher.propose(command, context.deadline)
        return {}

    async def _build_command(
        self, context: RequestContext[StaffOrderArgs]
    ) -> BeginStaffOrder:
        # The hash that is stored with the idempotency key leaves out `any_shipping`,
        # and does not tell a false `restock_returned` from none.
        restock = context.args.restock_returned or None
        args = replace(context.args, any_shipping=None, restock_returned=restock)
        key = context.request.key
        caller = CallerId(args.by or "", context.by_kind)
        contact = contact_arguments.merge(contacts.NO_CONTACT, args)
        has_contact = contact != contacts.NO_CONTACT
        settings = await self._settings.get(context.deadline)
        currency = await self._currency.of_settings(settings, context.deadline)
        choice = staff_choice_from(args, settings.language, mail=self._mail)
        return _choose_command(args)(
            session=None,
            key=key,
            expected_total=args.expected_total,
            contact=contacts.encode(contact) if has_contact else None,
            found_by=contacts.search_text(contact) if has_contact else None,
            access_key=new_access_key(self._dispatcher.environment),
            currency=currency.code,
            decimals=currency.decimals,
            seller=None if settings.address is None else settings.seller,
            choice=replace(choice, on_invoice=args.invoice_days is not None),
            username=guest_name(caller, key),
            lines=tuple([RequestedLine(ln.item, ln.quantity) for ln in args.lines]),
            entry=StaffEntry(
                caller.name,
                args.paid.by if args.paid else None,
                args.handed_over,
                args.notify,
                args.prices or None,
                args.shipping_price,
                args.copied_from,
                args.paid.reference if args.paid else None,
                args.replaces,
                to_requested(args.returned),
                ships_with=args.ships_with is not None,
                restock_returned=_restocks_returned(context.args),
                invoice_days=args.invoice_days,
            ),
            arguments=sha256(msgspec.json.encode(args)).hexdigest(),
            texts=args.stored_texts,
            user=args.user,
        )
