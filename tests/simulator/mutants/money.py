"""Mutants of prices, discount codes, refunds and card payments."""

from contextlib import suppress
from itertools import count
from typing import Any

import msgspec

from cartnet.base import versions
from cartnet.base.stripe_api import StripeRefusedError
from cartnet.shop.checkout import allocation, restocks
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.machines.results import NoResult
from cartnet.shop.payments import unmatched
from cartnet.shop.payments.stripe import refunds as stripe_refunds
from cartnet.shop.payments.stripe import tasks
from cartnet.shop.payments.stripe.refunds import StripeRefunds
from cartnet.shop.payments.stripe.service import StripeService
from cartnet.shop.pricing import quote
from cartnet.shop.pricing.tax import LocalRates
from cartnet.shop.refunds import dispute_reports, disputes, history
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.settings import rules as settings
from tests.simulator.mutants.mutant import Replace, mutant

changed = msgspec.structs.replace


@mutant("M130", "the total leaves out the tax on its last charge")
def _(replace: Replace) -> None:
    def apply_tax(charges: Any, *, is_included: bool) -> Any:
        taxed, taxes = original(charges, is_included=is_included)
        return [*taxed[:-1], charges[-1]] if charges else taxed, taxes

    original = replace(quote, "apply_tax", apply_tax)


@mutant("M131", "a discount code can be used once more than its limit")
def _(replace: Replace) -> None:
    def find_valid(tables: Any, now: int, code: str) -> Any:
        found = discounts.find(tables, code)
        if found is not None and found.used == found.uses:
            return found
        return original(tables, now, code)

    original = replace(discounts, "find_valid", find_valid)


@mutant("M132", "a cancellation keeps the use of its discount code")
def _(replace: Replace) -> None:
    replace(restocks, "_return_code", lambda tables, allocation: None)


@mutant("M133", "a refund ignores the order's earlier refunds")
def _(replace: Replace) -> None:
    original = replace(history, "refundable", lambda order, rows: original(order, []))


@mutant("M134", "a refund's lines stay out of stock")
def _(replace: Replace) -> None:
    def restock(tables: Any, index: int, now: int, command: Any) -> Any:
        if command.refund is not None:
            return NoResult()
        return original(tables, index, now, command)

    original = replace(restocks, "restock", restock)


@mutant("M135", "a payment that cannot pay for its order leaves no trace")
def _(replace: Replace) -> None:
    replace(unmatched, "record", lambda tables, now, command: NoResult())


@mutant("M136", "a checkout with choices ignores the quoted total")
def _(replace: Replace) -> None:
    def evaluate(tables: Any, now: int, command: Any) -> Any:
        if command.choice is not None:
            command = changed(command, expected_total=None)
        return original(tables, now, command)

    original = replace(allocation, "_evaluate", evaluate)


@mutant("M137", "orders keep the settings that were saved first")
def _(replace: Replace) -> None:
    def save(tables: Any, now: int, command: Any) -> Any:
        if (first := settings.saved(tables)) is not None:
            command = changed(command, settings=msgspec.json.encode(first).decode())
        return original(tables, now, command)

    original = replace(settings, "save", save)


@mutant("M138", "a cancellation after a refund does not refund the remainder")
def _(replace: Replace) -> None:
    replace(refunds, "refund_remainder", lambda _, __, ___, order, **options: order)


@mutant("M139", "each attempt to pay gets a Stripe session of its own")
def _(replace: Replace) -> None:
    async def start_payment(self: Any, order_id: str) -> Any:
        state = await self._records.find_state(order_id)
        if state.session is None or not self._is_payable(state):
            return await original(self, order_id)
        new = self._describe_session(state.order)
        return (await self.api.create_session(new)).url

    original = replace(StripeService, "start_payment", start_payment)


@mutant("M140", "a session is closed without asking whether it was paid")
def _(replace: Replace) -> None:
    async def follow_session(self: Any, state: Any, *, expire: bool) -> None:
        if expire and state.session is not None:
            await self._close(state.order.id, state.session.session_id)

    replace(StripeService, "_follow_session", follow_session)


@mutant("M141", "a refund is sent to Stripe again under a new idempotency key")
def _(replace: Replace) -> None:
    keys = map(str, count())

    async def send_refund(self: Any, order: Any, payment: str, refund: Any) -> None:
        with suppress(StripeRefusedError):
            await self._api.create_refund(payment, refund.amount, refund.id, next(keys))
        await original(self, order, payment, refund)

    original = replace(StripeRefunds, "_send_refund", send_refund)


@mutant("M142", "a partial refund is sent to Stripe during an inquiry")
def _(replace: Replace) -> None:
    replace(tasks, "_is_held", lambda tables, order, row: False)
    replace(stripe_refunds, "holds_stripe_refunds", lambda *_: False)


@mutant("M143", "a lost dispute does not count towards the order's refunds")
def _(replace: Replace) -> None:
    replace(disputes, "unsettled_amount", lambda known, refunds: 0)


@mutant("M144", "a refund stays due when its payment is disputed")
def _(replace: Replace) -> None:
    replace(dispute_reports, "hold_due_refunds", lambda tables, order: False)


@mutant("M145", "a payment that is still clearing counts as failed")
def _(replace: Replace) -> None:
    async def follow_clearing(self: Any, order_id: str, session: Any, _: str) -> None:
        await self._close(order_id, session.session_id)

    replace(StripeService, "_follow_clearing", follow_clearing)


@mutant("M350", "an inquiry holds up the full refund that would end it")
def _(replace: Replace) -> None:
    replace(disputes, "_goes_through_stripe", lambda refund: False)


@mutant("M149", "shipping is taxed by the rules of format version 7")
def _(replace: Replace) -> None:
    def split_shipping(self: Any, cost: int, goods: Any, version: int) -> Any:
        return original(self, cost, goods, versions.V7)

    original = replace(LocalRates, "split_shipping", split_shipping)
