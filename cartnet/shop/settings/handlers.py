"""The inventory group's handlers for the shop's settings."""

from collections.abc import Callable
from hashlib import sha256
from itertools import product
from typing import Any, override

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.errors import ApiError
from cartnet.base.logs.audit import AuditRecord
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import read_minimum_version
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.settings import (
    calls,
    opening,
    payment_details,
    rules,
    upgrade,
)
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.feed import PickupRatesQuery, SettingsFeed
from cartnet.shop.settings.model import Settings, settings_from_file
from cartnet.shop.settings.shop_currency import ShopCurrency
from cartnet.shop.settings.validation import apply_changes, reject_mail_features

type DecimalsCheck = Callable[
    [Tables, Settings, Settings, dict[str, Any]], ApiError | None
]


class SettingsHandlers(Listener):
    """Reads and changes the settings. A balancer has checked the caller's rights.

    :param shop: The configuration file's settings, which apply until the owner first
        saves the settings.
    :param currency: Determines the decimals that the configuration file implies.
    :param pickup_rates: Reads the tax rates that the feed sends with the settings.
    :param decimals_check: Returns any reason to refuse a change of the decimals.
    :param has_stripe: Whether Stripe's keys are configured.
    :param has_mail: Whether a mail server is configured.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        shop: ShopConfig,
        currency: ShopCurrency,
        pickup_rates: PickupRatesQuery,
        decimals_check: DecimalsCheck,
        *,
        has_stripe: bool,
        has_mail: bool,
    ) -> None:
        self._dispatcher = dispatcher
        self._from_file = settings_from_file(shop)
        self._currency = currency
        self._find_refusal = decimals_check
        self._has_stripe = has_stripe
        self._has_mail = has_mail
        self._feed = SettingsFeed(dispatcher, pickup_rates)
        dispatcher.listeners.append(self)
        dispatcher.serve_unchecked(calls.GET_SETTINGS, self._get)
        dispatcher.serve_unchecked(calls.CHANGE_SETTINGS, self._change)
        dispatcher.serve(calls.WATCH_SETTINGS, self._watch)

    @override
    def on_applied(self) -> None:
        """Notify the feed that entries were applied."""
        self._feed.on_applied()

    @override
    def stop(self) -> None:
        """End all subscriptions."""
        self._feed.stop()

    async def _watch(self, _: RequestContext) -> object:
        return WatchResult(self._feed.subscribe)

    async def _get(self, context: RequestContext) -> dict[str, Any]:
        return upgrade.to_json_values(await self._current(context))

    async def _current(self, context: RequestContext) -> Settings:
        saved, is_closed = await self._dispatcher.read_linearizable(
            context, lambda tables: (rules.saved(tables), rules.awaits_opening(tables))
        )
        if saved is not None:
            return saved
        from_file = self._complete(self._from_file, is_closed=is_closed)
        return await self._currency.add_decimals(from_file, context.deadline)

    def _complete(self, from_file: Settings, *, is_closed: bool) -> Settings:
        """Add the settings that an unsaved shop does not take from the file."""
        return replace(from_file, closed=is_closed, withdrawal_holds=True)

    async def _change(
        self, context: RequestContext[calls.ChangeSettings]
    ) -> dict[str, Any]:
        changes = msgspec.to_builtins(context.args)
        expected, by = changes.pop("expected_version"), changes.pop("by", "")
        # Leave the file's settings out of the hash that is stored with the idempotency
        # key. A retry may come through a process that has a different file.
        changes.pop("from_file", None)
        settings = await self._current(context)
        if not settings.version and context.args.from_file:
            settings = self._complete(context.args.from_file, is_closed=settings.closed)
        if expected > settings.version:
            rules.version_conflict(settings.version).raise_()
        before, ends_payment = settings, False
        # If the caller expected an older version of the settings, the command saves
        # nothing. It is still proposed, because the call may be a retry whose
        # idempotency key has a stored outcome.
        if expected == settings.version:
            if not self._has_mail:
                reject_mail_features(settings, changes)
            settings = apply_changes(settings, changes, has_stripe=self._has_stripe)
            if changes.get("withdrawal_holds", False) is None:
                settings = replace(settings, withdrawal_holds=True)
            await self._check_ask(settings, context)
            await self._check_removed_methods(before, settings, context)
            await self._check_decimals(before, settings, changes, context)
            if before.closed and await self._dispatcher.read_linearizable(
                context, rules.needs_payment_choice
            ):
                opening.check_opening(settings, changes)
            opening.check_last_payment(before, settings, changes)
            ends_payment = opening.closes_without_payment(before, settings)
        # The rules keep `awaits_opening` in a column of its own.
        settings = replace(settings, version=expected + 1, awaits_opening=False)
        values = upgrade.to_json_values(settings)
        command = SaveSettings(
            None,
            context.request.key,
            expected,
            msgspec.json.encode(values).decode(),
            # Omit the defaults of newer settings, so that a retry gets the same hash
            # even from a leader that runs the previous release.
            sha256(
                msgspec.json.encode(upgrade.omit_newer_defaults(changes))
            ).hexdigest(),
            by,
            by_kind=context.by_kind,
            ends_payment=ends_payment,
        )
        changed = payment_details.compare(before, settings)
        if changed and not payment_details.adds_only_sample(before, changed):
            saved = await self._save_and_report(command, changed, context.deadline)
        else:
            saved = await self._dispatcher.propose(command, context.deadline)
        assert isinstance(saved, Settings)
        return upgrade.to_json_values(saved)

    async def _check_ask(self, settings: Settings, context: RequestContext) -> None:
        """Refuse to ask for a contact field that a running older release lacks.

        That release would require the field in every checkout, but never accept it. The
        balancer shuts it out on this error, and repeats the call.
        """
        needed = max((CONTACT_FIELDS[name].since for name in settings.ask), default=0)
        if needed <= versions.OLDEST_SERVED:
            return
        read = self._dispatcher.read_linearizable
        if needed > await read(context, read_minimum_version):
            raise ApiError(
                "conflict",
                f"These contact fields need cartnet {versions.RELEASES[needed]} on"
                " every host. Finish the upgrade, and save again.",
                {NEEDS_VERSION: needed},
            )

    async def _check_decimals(
        self,
        before: Settings,
        after: Settings,
        changes: dict[str, Any],
        context: RequestContext,
    ) -> None:
        """Refuse to move the decimal point of the shop's own prices."""
        if before.decimals != after.decimals:
            refusal = await self._dispatcher.read_linearizable(
                context, lambda t: self._find_refusal(t, before, after, changes)
            )
            if refusal is not None:
                raise refusal

    async def _check_removed_methods(
        self, before: Settings, after: Settings, context: RequestContext
    ) -> None:
        """Refuse to remove a shipping method that a discount code names."""
        kept = {each.id for each in after.shipping_methods}
        removed = [each for each in before.shipping_methods if each.id not in kept]
        if not removed:
            return
        listed = await self._dispatcher.read_linearizable(context, discounts.list_all)
        for method, discount in product(removed, listed.discounts):
            if method.id in (discount.shipping_methods or ()):
                raise ApiError(
                    "bad_request",
                    f"The discount code {discount.code} uses the shipping method"
                    f' "{method.name}". Change or remove that code first.',
                    {"field": "shipping_methods"},
                )

    async def _save_and_report(
        self,
        command: SaveSettings,
        changed: tuple[payment_details.DetailChange, ...],
        deadline: float,
    ) -> object:
        """Save new payment details, and tell the owner and the audit log."""
        command = replace(command, payment_changes=changed)
        outcome = "timeout"
        try:
            saved = await self._dispatcher.propose(command, deadline)
            outcome = "ok"
            return saved
        except ApiError as error:
            outcome = error.code
            raise
        finally:
            args = {each.name: {"old": each.old, "new": each.new} for each in changed}
            act = AuditRecord(command.by, None, "payment_details", outcome, args)
            self._dispatcher.logger.debug("{audit.what}: {audit.outcome}", audit=act)
