"""A balancer's routes for orders that staff enter."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Final, NoReturn

from msgspec import Raw
from msgspec.structs import replace
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.calls import ASSIGN_GUEST
from cartnet.shop.accounts.rules import UNKNOWN_ACCOUNT
from cartnet.shop.accounts.shard_locator import ShardLocator
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.carts.texts import TOO_MUCH_TEXT, exceeds_limit
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.pricing.handlers import bind_price_lines
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.shards.probe import PROBE_SECONDS_MAX
from cartnet.shop.staff_orders import calls
from cartnet.shop.staff_orders.calls import StaffOrderArgs
from cartnet.shop.staff_orders.handlers import guest_name, staff_choice_from

_NO_TRANSFER: Final = (
    "An invoice is paid by bank transfer, which this shop does not offer. Add that"
    " payment method in the settings."
)


class StaffOrderRoutes:
    """Sends a new order to its guest's shard, or prices it."""

    def __init__(
        self,
        routes: Routes,
        ids: ShardIds,
        settings: SettingsCache,
        clock: IReactorTime,
        *,
        mail: bool,
    ) -> None:
        self._routes = routes
        self._ids = ids
        forwarder = routes.forwarder
        self._locator = ShardLocator(forwarder.balancers, forwarder.shards)
        self._clock = clock
        self._settings = settings
        self._mail = mail
        routes.add(calls.CREATE_ORDER, self._create)
        routes.add(calls.QUOTE_ORDER, self._quote)

    async def _create(self, context: RequestContext[StaffOrderArgs]) -> Raw:
        forwarder, deadline = self._routes.forwarder, context.deadline
        by = await self._check(context)
        if context.args.paid and context.args.expected_total is None:
            _refuse("expected_total", "is missing: send the amount that was paid")
        guest = guest_name(forwarder.identify(context.request, by), context.request.key)
        # Send false for shards without `versions.IMPLIED_ORDER_CHECKS`.
        args = replace(context.args, any_shipping=bool(context.args.any_shipping))
        preferred: str | None
        if args.user is None:
            preferred = await self._shard_of_original(args, deadline)
        else:
            user, preferred = await self._locate_account(args.user, deadline)
            args = replace(args, user=user)
        call = ASSIGN_GUEST(guest=guest, preferred_shard=preferred)
        directory = forwarder.balancers
        home = await send(directory.call, call, resend=True, deadline=deadline)
        shard = await forwarder.shards.assigned(home.shard, deadline)
        context = replace(context, args=args)
        try:
            return await forwarder.forward_as_staff(context, shard, by)
        except ApiError as error:
            reason = error.details.get("reason")
            if args.invoice_days and reason == "payment_method_unavailable":
                raise ApiError(error.code, _NO_TRANSFER, error.details) from None
            raise

    async def _locate_account(self, user: str, deadline: float) -> tuple[str, str]:
        """Return a username's canonical form, and the name of its shard.

        A silent shard is refused before the order's guest is assigned to it for good.
        The same idempotency key can then still enter the order without the account.
        """
        try:
            username = canonical_username(user)
        except ValueError:
            raise UNKNOWN_ACCOUNT.to_error() from None
        name = await self._locator.locate(username, deadline)
        if name is None:
            UNKNOWN_ACCOUNT.raise_()
        forwarder = self._routes.forwarder
        await forwarder.shards.assigned(name, deadline)
        if forwarder.probe and not await forwarder.probe.responds(name, deadline):
            raise ApiError(
                "unavailable",
                "The shard of this account is not responding. Try again later, or enter"
                " the order without the account.",
                {"reason": "account_unavailable"},
            )
        return username, name

    async def _shard_of_original(
        self, args: StaffOrderArgs, deadline: float
    ) -> str | None:
        """Return the name of the shard that a copy belongs on, or None for any shard.

        A plain copy does not wait for a shard that is silent.
        """
        if args.copied_from is None:
            return None
        if args.is_follow_up or args.ships_with:
            return (await self._ids.of_order(args.copied_from, deadline)).group.name
        now, probe = self._clock.seconds(), self._routes.forwarder.probe
        soon = now + min(PROBE_SECONDS_MAX, (deadline - now) / 3)
        with suppress(ApiError):
            name = (await self._ids.of_order(args.copied_from, soon)).group.name
            if probe is None or await probe.responds(name, deadline):
                return name
        return None

    async def _quote(self, context: RequestContext[StaffOrderArgs]) -> Raw:
        await self._check(context)
        args, inventory = context.args, self._routes.forwarder.inventory
        language = (await self._settings.get()).language
        choice = staff_choice_from(args, language, mail=self._mail)
        lines = [(line.item, line.quantity) for line in args.lines]
        terms = self._settings.config.terms
        call = bind_price_lines(0, lines, choice, args.address, terms)
        return await send_raw(
            inventory.call, call, resend=True, deadline=context.deadline
        )

    async def _check(self, context: RequestContext[StaffOrderArgs]) -> str:
        """Check the rights and the combination of arguments. Return the caller."""
        args, staff = context.args, await self._routes.require_right(context)
        sets_prices = args.prices or args.shipping_price is not None
        sets_money = sets_prices or args.staff_discount or args.paid
        if sets_money and "payments" not in staff.rights:
            raise ApiError(
                "forbidden",
                "Changing a price, giving a discount or recording a payment needs the"
                " right `payments`.",
            )
        if args.invoice_days is not None and "payments" not in staff.rights:
            raise ApiError(
                "forbidden", "Entering an order on invoice needs the right `payments`."
            )
        if args.user is not None and "customers" not in staff.rights:
            raise ApiError(
                "forbidden",
                "Entering an order for an account needs the right `customers`.",
            )
        refuse_repeats("lines", args.lines)
        refuse_repeats("returned", args.returned)
        _refuse_contradictions(args)
        _refuse_bad_link(args)
        if exceeds_limit(args.stored_texts.values()):
            TOO_MUCH_TEXT.raise_()
        return staff.user


def refuse_repeats(name: str, lines: Sequence[calls.Line]) -> None:
    if len({line.item for line in lines}) != len(lines):
        _refuse(name, "must not repeat an item: add up its quantities")


def _refuse_contradictions(args: StaffOrderArgs) -> None:
    if args.paid and args.payment_method:
        _refuse("payment_method", "is for a later payment: omit it, or omit paid")
    if args.invoice_days and args.paid:
        _refuse("invoice_days", "is for a later payment: omit it, or omit paid")
    if args.invoice_days and args.payment_method not in (None, "bank_transfer"):
        _refuse("payment_method", "must be bank_transfer for an invoice: omit it")
    for name in ("shipping_method", "shipping_price") if args.handed_over else ():
        if getattr(args, name) is not None:
            _refuse(name, "is for a shipment: omit it, or omit handed_over")
    if (discount := args.staff_discount) is not None:
        if args.discount_code is not None:
            _refuse("discount_code", "cannot be added to another discount: omit one")
        if discount.amounts and discount.percent:
            _refuse("discount_percent", "cannot be added to another discount: omit one")


def _refuse_bad_link(args: StaffOrderArgs) -> None:
    """Check the arguments that tie the new order to its original."""
    if (args.is_follow_up or args.ships_with) and args.copied_from is None:
        _refuse("copied_from", "is missing: send the id of the original order")
    if (args.is_follow_up or args.ships_with) and args.user is not None:
        _refuse("user", "is decided by the original order: omit it")
    if args.replaces and args.returned:
        _refuse("returned", "is for an exchange: omit it, or omit replaces")
    if args.restock_returned and not args.returned:
        _refuse("restock_returned", "is for an exchange: omit it, or send returned")
    if args.ships_with not in (None, args.copied_from):
        _refuse("ships_with", "differs from copied_from: send the same id in both")
    for name in ("replaces", "returned", "handed_over"):
        if args.ships_with and getattr(args, name):
            _refuse(name, "is not for an addition: omit it, or omit ships_with")


def _refuse(field: str, problem: str) -> NoReturn:
    raise ApiError("bad_request", f"{field} {problem}", {"field": field})
