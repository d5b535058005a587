"""Handlers for ``checkout`` in a shard, and for its steps in the inventory group."""

from __future__ import annotations

from itertools import zip_longest
from typing import TYPE_CHECKING, Final, cast

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.contact import CONTACT_FIELDS, Contact
from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.api.errors import LeadershipLostError, read_timed_out, still_upgrading
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.results import Cart
from cartnet.shop.checkout import allocation, calls, clients, unpaid_limit
from cartnet.shop.checkout.calls import checkout_arguments
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    AllocateStock,
    BeginCheckout,
    Restock,
)
from cartnet.shop.checkout.machine import known_result
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.checkout.results import BatchDecided, CheckoutBegun
from cartnet.shop.checkout.saga import Superseded
from cartnet.shop.machines.idempotency import CONFLICT
from cartnet.shop.orders import contact_arguments, contacts
from cartnet.shop.orders.results import Order, PlacedOrder, as_placed
from cartnet.shop.orders.views import for_customer
from cartnet.shop.pricing.choices import choice_from
from cartnet.shop.pricing.quote import NO_CHOICE
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.settings.shop_currency import ShopCurrency, fetch_versions
from cartnet.shop.tax_table import lookup as tax_table

if TYPE_CHECKING:
    from collections.abc import Sequence

    from twisted.internet.defer import Deferred

    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.machine import CommandResult
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.carts.proposer import CartProposer
    from cartnet.shop.checkout.coordinator import Coordinator
    from cartnet.shop.checkout.saga import SagaOutcome
    from cartnet.shop.discounts.guess_limit import GuessLimit
    from cartnet.shop.pricing.results import Choice
    from cartnet.shop.settings.cache import SettingsCache

ANY_ITEM: Final = "A"
"""An item id that is looked up only to check that the inventory group's leader
responds. The item need not exist.
"""

_OUTDATED: Final = allocation.TAX_TABLE_CHANGED.message, allocation.CODE_CHANGED.message

_NOT_YET_ACCEPTED: Final = (
    "checkout does not accept {} until this shard's upgrade has finished: omit it for"
    " now"
)

_OMIT_CHOICES: Final = (
    "check out without address, shipping_method, discount_code and payment_method"
)


class CheckoutHandlers:
    """Handles ``checkout`` in a shard: begins the order, and waits for its saga."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        proposer: CartProposer,
        coordinator: Coordinator,
        inventory: Client,
        settings: SettingsCache,
        currency: ShopCurrency,
        guesses: GuessLimit,
    ) -> None:
        self._dispatcher = dispatcher
        self._store = dispatcher.store
        self._carts = proposer
        self._coordinator = coordinator
        self._inventory = inventory
        self._inventory_version = 0
        self._settings = settings
        self._currency = currency
        dispatcher.serve(calls.CHECKOUT, guesses.wrap(self._checkout))

    async def _checkout(
        self, context: RequestContext[calls.CheckoutArgs]
    ) -> PlacedOrder:
        try:
            return as_placed(await self._place_or_repeat(context))
        except ApiError as error:
            if (cart := error.details.get("cart")) is not None:
                # The client replaces its cart with this one, so it must be complete.
                accepted = checkout_arguments(self._store.version)
                current = msgspec.convert(cart, Cart)
                # A stored rejection only marks the lines that have personal texts.
                if any("texts" in line for line in cart["items"]):
                    user = self._dispatcher.user_query(context)
                    current = await self._dispatcher.read_linearizable(
                        context, lambda tables: carts.read(tables, user(tables))
                    )
                current = replace(current, checkout_takes=accepted)
                error.details["cart"] = msgspec.to_builtins(current)
            raise

    async def _place_or_repeat(
        self, context: RequestContext[calls.CheckoutArgs]
    ) -> Order:
        try:
            return await self._place_order(context, self._store.version)
        except ApiError as error:
            if error.message != CONFLICT.message or context.args.address is None:
                raise
        # The idempotency key may conflict only because the first attempt formatted the
        # address as format version 7 did. Try again with that format.
        return await self._place_order(context, versions.REGION_LABELS.since - 1)

    async def _build_command(
        self, context: RequestContext[calls.CheckoutArgs], label_version: int
    ) -> BeginCheckout:
        """Build ``BeginCheckout``, normalising the customer's address and choices."""
        session, args = self._dispatcher.session_hash(context), context.args
        recipient = contact_arguments.merge(contacts.NO_CONTACT, args, label_version)
        if (args.marketing_consent or "").strip() and args.has_email:
            # The wording is not compared with the setting, because a retry must send
            # the same arguments even if the setting has been edited since.
            recipient = replace(recipient, marketing_consent=args.marketing_consent)
        has_contact = args.contact is not None or recipient != contacts.NO_CONTACT
        choice = choice_from(args, args.payment_method)
        if args.trial is not None:
            choice = replace(choice, trial=hash_token(args.trial))
        command = BeginCheckout(
            session=session,
            key=context.request.key,
            expected_total=args.expected_total,
            cart_version=args.version,
            contact=contacts.encode(recipient) if has_contact else None,
            found_by=contacts.search_text(recipient) if has_contact else None,
            choice=None if choice == NO_CHOICE else choice,
        )
        if versions.PRIVATE_LINKS.is_available(self._store.version):
            currency = await self._currency.get(context.deadline)
            settings = self._settings.current
            command = replace(
                command,
                access_key=new_access_key(self._dispatcher.environment),
                currency=currency.code,
                decimals=currency.decimals,
                seller=None if settings.address is None else settings.seller,
            )
        if versions.UNPAID_LIMIT.is_available(self._store.version):
            command = replace(command, unpaid_max=self._unpaid_max())
        if args.has_email and versions.CLIENT_MAIL_LIMIT.is_available(
            self._store.version
        ):
            caller = context.caller
            client = (
                args.client if caller.trusted else clients.hash_address(caller.address)
            )
            command = replace(command, client=client)
        return command

    def _unpaid_max(self) -> int | None:
        settings = self._settings.current
        return settings.unpaid_pieces if settings.has_unpaid_orders else None

    async def _place_order(
        self, context: RequestContext[calls.CheckoutArgs], label_version: int
    ) -> Order:
        # The file's settings could name another seller, or require fewer fields. Leave
        # half of the time for looking up the outcome of a retry.
        now = self._dispatcher.environment.clock.seconds()
        await self._settings.get((now + context.deadline) / 2)
        command = await self._build_command(context, label_version)
        result: CommandResult | SagaOutcome | None = None
        inventory_is_up = (
            self._store.atomic_checkout or self._coordinator.has_recent_decision
        )
        error = self._validate(context, command)
        if error is None and command.unpaid_max is None:
            error = await self._check_unpaid_limit(context)
        if error is None and command.choice is not None:
            error = await self._check_inventory_version(context, command.choice)
        if not inventory_is_up or error is not None:
            # A retry gets its stored outcome, even if a new checkout would be rejected
            # now.
            result = await self._carts.known_result(context, command, known_result)
            if result is None:
                if error is not None:
                    raise error
                # Do not freeze the cart unless the inventory group responds (guarantee
                # L5).
                await self._carts.find_item(context, ANY_ITEM, _inventory_down)
        if result is None:
            result = await self._carts.propose(context, command)
        if isinstance(result, CheckoutBegun):
            saga = self._coordinator.run_saga(result)
            result = await wait_for_saga(self._dispatcher, saga, context.deadline)
        if isinstance(result, Superseded):
            result = await self._look_up_outcome(context, command)
        return for_customer(require_order(result))

    def _validate(
        self, context: RequestContext[calls.CheckoutArgs], command: BeginCheckout
    ) -> ApiError | None:
        """Check the arguments against the format version and the shop's settings."""
        if self._settings.is_loading:
            return _inventory_down()
        args, version, settings = (
            context.args,
            self._store.version,
            self._settings.current,
        )
        accepted = checkout_arguments(version)
        for name in calls.ADVERTISED:
            if getattr(args, name) is not None and name not in accepted:
                # A follower that runs an older release could not apply this argument.
                return ApiError("bad_request", _NOT_YET_ACCEPTED.format(name))
        if not versions.CORRECTIONS.is_available(version):
            for name in ("billing_address", "vat_id"):
                if getattr(args, name):
                    details = {"field": name, "reason": "not_yet"}
                    message = _NOT_YET_ACCEPTED.format(name)
                    return ApiError("bad_request", message, details)
        if command.choice is not None and not versions.CHECKOUT_CHOICES.is_available(
            version
        ):
            return still_upgrading("this shard", _OMIT_CHOICES)
        if not versions.FULFILMENT.is_available(version):
            flat_terms = settings.shipping, settings.shipping_free_from, settings.tax
            if settings.has_unpaid_orders or flat_terms != (None, None, None):
                return still_upgrading(
                    "this shard",
                    "it cannot apply shipping, tax or payment yet; try again later",
                )
            return None
        return _check_contact(command.contact, settings.required_fields, version)

    async def _check_inventory_version(
        self, context: RequestContext, choice: Choice
    ) -> ApiError | None:
        """Return an error if the inventory is too old for the customer's choices.

        Older format versions support no trial link. Still older ones support no
        address, shipping method, discount code or payment method.
        """
        needed = versions.CLOSING if choice.trial else versions.CHECKOUT_CHOICES
        if not needed.is_available(self._inventory_version):
            found = await fetch_versions(self._inventory, context.deadline)
            self._inventory_version = found.current
        if needed.is_available(self._inventory_version):
            return None
        advice = "check out without trial" if choice.trial else _OMIT_CHOICES
        return still_upgrading("the inventory", advice)

    async def _check_unpaid_limit(self, context: RequestContext) -> ApiError | None:
        """Before proposing a checkout, check the limit on units in unpaid orders.

        From format version 8, the shard's state machine enforces the limit. Before
        that, there is only this check, and the cart can still grow before the checkout
        begins.
        """
        limit = self._unpaid_max()
        if limit is None:
            return None
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> CommandRejected | None:
            return unpaid_limit.check(tables, carts.find(tables, user(tables)), limit)

        rejection = await self._dispatcher.read_linearizable(context, query)
        return None if rejection is None else rejection.to_error()

    async def _look_up_outcome(
        self, context: RequestContext, command: BeginCheckout
    ) -> CommandResult | None:
        """Look up, by its idempotency key, a checkout that another leader finished.

        The checkout has begun, so a failed lookup is reported as an unknown outcome.
        """
        try:
            result = await self._carts.known_result(context, command, known_result)
        except ApiError:
            raise _undecided() from None
        return None if result == UNAUTHENTICATED else result


async def wait_for_saga(
    dispatcher: Dispatcher, saga: Deferred[SagaOutcome], deadline: float
) -> SagaOutcome:
    """Wait for a checkout's saga, or raise ``timeout`` if its outcome is unknown."""
    try:
        return await dispatcher.wait_until(deadline, saga, _undecided)
    except LeadershipLostError:
        # The next leader finishes the checkout.
        raise _undecided() from None


def require_order(result: object) -> Order:
    """Return a checkout's order, or raise its rejection, or else ``timeout``."""
    if isinstance(result, CommandRejected):
        result.raise_()
    if not isinstance(result, Order):
        raise _undecided()
    return result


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
            (command,) = await self._build_commands(
                [args], [args.postcode], [args.email], deadline
            )
            try:
                return await self._dispatcher.propose(command, deadline)
            except ApiError as error:
                if error.message not in _OUTDATED:
                    raise
            self._has_tax_table = True

    async def _allocate_batch(
        self, context: RequestContext[calls.AllocateBatchArgs]
    ) -> BatchDecided:
        if self._dispatcher.store.version < AllocateBatch.since:
            # Answer `bad_request`, as an older release does, so that the shard sends
            # its allocations singly. After `unavailable`, it would retry the batch.
            raise ApiError(
                "bad_request",
                "the inventory accepts no batches until its upgrade has finished",
            )
        args, deadline = context.args, context.deadline
        takes = await self._build_commands(
            args.takes, args.postcodes, args.emails, deadline
        )
        result = await self._dispatcher.propose(AllocateBatch(tuple(takes)), deadline)
        decided = cast("BatchDecided", result)
        if None in decided.decisions:
            # The shard resends these orders one by one. They may have lacked rates.
            self._has_tax_table = True
        return decided

    async def _build_commands(
        self,
        takes: Sequence[calls.AllocateStockArgs],
        postcodes: Sequence[str | None],
        emails: Sequence[str | None],
        deadline: float,
    ) -> list[AllocateStock]:
        """Build allocations, with the lookups for their postcodes and addresses."""
        commands = list(map(self._build_command, takes))
        has_code = any(each.choice and each.choice.discount_code for each in commands)
        if not (self._has_tax_table or has_code):
            return commands

        def query(tables: Tables) -> tuple[list[AllocateStock], bool]:
            orders = zip_longest(commands, postcodes, emails)
            completed = [allocation.with_lookups(tables, *each) for each in orders]
            return completed, tax_table.current(tables) is not None

        # A stale read is enough, because the state machine rejects outdated lookups.
        reading = self._dispatcher.store.read(query, stale=True)
        commands, self._has_tax_table = await self._dispatcher.wait_until(
            deadline, reading, read_timed_out
        )
        return commands

    def _build_command(self, args: calls.AllocateStockArgs) -> AllocateStock:
        """Build an allocation from the arguments that the format version supports."""
        terms = {}
        if versions.FULFILMENT.is_available(self._dispatcher.store.version):
            names = ("numbered", "shipping", "shipping_free_from", "tax")
            terms = {name: getattr(args, name) for name in names}
        elif args.shipping:
            raise still_upgrading(
                "the inventory", "it cannot charge shipping yet; try again later"
            )
        if versions.CHECKOUT_CHOICES.is_available(self._dispatcher.store.version):
            terms |= {"itemised": args.itemised, "choice": args.choice}
        elif args.choice is not None:
            raise still_upgrading("the inventory", _OMIT_CHOICES)
        return AllocateStock(
            group_id=args.group_id,
            index=args.index,
            lines=args.lines,
            expected_total=args.expected_total,
            finished=args.finished,
            **terms,
        )

    async def _restock(self, context: RequestContext[calls.RestockArgs]) -> object:
        args = context.args
        if args.refund is not None and not versions.PARTIAL_REFUNDS.is_available(
            self._dispatcher.store.version
        ):
            raise still_upgrading("the inventory", "it cannot restock a refund yet")
        command = Restock(args.group_id, args.index, args.refund, args.lines)
        return await self._dispatcher.propose(command, context.deadline)


def _check_contact(
    encoded: str | None, required: tuple[str, ...], version: int
) -> ApiError | None:
    """Return an error if a contact field is unsupported, or is required but absent.

    A field is unsupported if it needs a newer format version than the shard has. Such a
    field is never required, even if the shop's settings ask for it.
    """
    if encoded is None and not required:
        return None
    contact = contacts.decode(encoded) or Contact()
    too_new = [name for name, field in CONTACT_FIELDS.items() if field.since > version]
    for name in too_new:
        if getattr(contact, name) is not None:
            path = f"contact.{name}"
            message = _NOT_YET_ACCEPTED.format(path)
            return ApiError("bad_request", message, {"field": path})
    for name in required:
        if name not in too_new and getattr(contact, name) is None:
            return ApiError(
                "bad_request", f"contact.{name} is missing: this shop requires it"
            )
    return None


def _inventory_down() -> ApiError:
    return ApiError(
        "unavailable",
        "the inventory is not responding: nothing was ordered, try again later",
    )


def _undecided() -> ApiError:
    return ApiError(
        "timeout",
        "the checkout is still pending and will finish automatically: retry "
        "with the same idempotency key to get the result",
    )
