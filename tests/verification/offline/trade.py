"""Sells, pays and refunds orders with settings and codes, one log entry at a time."""

from collections.abc import Callable, Mapping
from itertools import count
from pathlib import Path
from typing import Any, Final

import msgspec

from cartnet.base import versions
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.commands import Command
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import ChangeItem
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import BeginCheckout, FinishRestock, RequestedLine
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    MarkOrder,
    ShipOrder,
)
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.pages.commands import PutPage
from cartnet.shop.payments.commands import OpenPaymentSession, RecordUnmatchedPayment
from cartnet.shop.pricing.results import Choice, StaffChoice
from cartnet.shop.refunds.commands import RefundOrder
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.settings.entries import PaymentMethod, ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings
from cartnet.shop.staff_orders.machine import BeginAddition, BeginFollowUp
from cartnet.shop.swaps import messages as swaps
from cartnet.shop.swaps.commands import BeginSwap, RequestedSwap, SwapBegun
from tests.verification.offline.cluster_files import ClusterFiles

TERMS: Final = ShopConfig().terms

SETTINGS: Final = Settings(
    currency="EUR",
    prices_include_tax=False,
    tax_rates=(
        TaxRate(country="DE", tax_class="standard", rate="19"),
        TaxRate(country="DE", tax_class="reduced", rate="7"),
    ),
    shipping_methods=(
        ShippingMethod("post", "Post", 490, ("DE",)),
        ShippingMethod("express", "Express", 990, ("DE",)),
    ),
    payment_methods=(PaymentMethod("stripe"), PaymentMethod("bank_transfer", days=7)),
)


class Trade:
    """Drives the state machines of the shards and the inventory ``it``.

    :param groups: for each group's name, the function that applies a command to it.
        The group's id must be ``id-of-NAME``.
    """

    def __init__(self, groups: Mapping[str, Callable[[Command], Any]]) -> None:
        self.groups = groups
        self.inventory = groups["it"]
        self._keys = (f"key{number}" for number in count())

    def shard_of(self, order: str) -> Callable[[Command], Any]:
        return self.groups[order.split("-")[2]]

    def open_shop(self) -> None:
        """Save the settings, and tax item B at the reduced rate."""
        encoded = msgspec.json.encode(SETTINGS).decode()
        self.inventory(SaveSettings(None, None, 0, encoded, "hash", "boss"))
        self.inventory(
            ChangeItem(None, None, "B", None, None, None, tax_class="reduced")
        )

    def put_code(self, code: str, uses: int | None = None) -> None:
        self.inventory(PutDiscount(None, None, code, "10", uses=uses, by="boss"))

    def begin(
        self,
        shard: str,
        user: str,
        units: Mapping[str, int],
        code: str | None = None,
        payment: str = "bank_transfer",
    ) -> Any:
        session = f"session-of-{user}"
        for item, quantity in units.items():
            self.groups[shard](AddToCart(session, None, item, quantity))
        choice = Choice("DE", None, "express", code, payment)
        return self.groups[shard](
            BeginCheckout(session, None, None, decimals=2, choice=choice)
        )

    def allocate(self, begun: CheckoutBegun) -> Any:
        shard_id = begun.order.rpartition("-")[0]
        return self.inventory(messages.allocate_command(shard_id, begun, 0, TERMS))

    def finish(self, begun: CheckoutBegun, decision: Any) -> Any:
        command = messages.finish_command(begun, decision, TERMS)
        return self.shard_of(begun.order)(command)

    def buy(
        self, units: Mapping[str, int], code: str | None = None, *, card: bool = False
    ) -> Any:
        """Place an unpaid order for Ann on s1, and return it."""
        begun = self.begin(
            "s1", "ann", units, code, "stripe" if card else "bank_transfer"
        )
        return self.finish(begun, self.allocate(begun))

    def pay(self, order: Any, *, card: bool = False) -> str:
        """Confirm an order's payment, and return the order's id."""
        provider = "stripe" if card else None
        self.shard_of(order.id)(
            ConfirmPayment(None, None, order.id, order.total, "paid", "boss", provider)
        )
        return str(order.id)

    def refund(
        self, order: str, units: Mapping[str, int], *, restock: bool = True
    ) -> Any:
        lines = tuple(RequestedLine(*line) for line in units.items())
        return self.shard_of(order)(
            RefundOrder(None, None, order, lines, restock=restock, by="boss")
        )

    def cancel(self, order: str, *, restock: bool = True) -> Any:
        return self.shard_of(order)(CancelOrder(None, None, order, restock, by="boss"))

    def return_stock(self, begun: RestockBegun) -> None:
        self.inventory(messages.restock_command(begun))

    def finish_restock(self, begun: RestockBegun) -> None:
        self.shard_of(begun.order)(FinishRestock(begun.order, begun.refund))

    def restock(self, begun: RestockBegun) -> None:
        self.return_stock(begun)
        self.finish_restock(begun)

    def begin_swap(self, order: str, item: str, quantity: int, to: str) -> Any:
        swaps = (RequestedSwap(item, quantity, to),)
        return self.shard_of(order)(
            BeginSwap(None, next(self._keys), order, "", swaps, (None,), "boss", True)
        )

    def move_stock(self, begun: SwapBegun) -> Any:
        return self.inventory(swaps.stock_command(begun))

    def finish_swap(self, begun: SwapBegun, decision: Any) -> Any:
        return self.shard_of(begun.order)(swaps.finish_command(begun, decision))

    def swap(self, order: str, item: str, quantity: int, to: str) -> Any:
        begun = self.begin_swap(order, item, quantity, to)
        return self.finish_swap(begun, self.move_stock(begun))

    def ship(self, order: str) -> Any:
        return self.shard_of(order)(ShipOrder(None, None, order, by="boss"))

    def begin_exchange(self, order: str, item: str, quantity: int, to: str) -> Any:
        """Begin a free exchange that restocks the returned units."""
        key = next(self._keys)
        entry = StaffEntry(
            "boss",
            handed_over=True,
            prices={to: 0},
            copied_from=order,
            returned=(RequestedLine(item, quantity),),
            restock_returned=True,
        )
        command = BeginFollowUp(
            session=None,
            key=key,
            expected_total=None,
            decimals=2,
            choice=Choice(staff=StaffChoice((0,), None, False, "Handed over", False)),
            username=f"~{key}",
            lines=(RequestedLine(to, quantity),),
            entry=entry,
            arguments="",
        )
        return self.shard_of(order)(command)

    def exchange(self, order: str, item: str, quantity: int, to: str) -> Any:
        begun = self.begin_exchange(order, item, quantity, to)
        return self.finish(begun, self.allocate(begun))

    def add_to(self, order: str, item: str) -> Any:
        """Add one free unit to an order, in an order of its own."""
        key = next(self._keys)
        command = BeginAddition(
            session=None,
            key=key,
            expected_total=None,
            decimals=2,
            choice=Choice(staff=StaffChoice((0,), None, False, "Handed over", False)),
            username=f"~{key}",
            lines=(RequestedLine(item, 1),),
            entry=StaffEntry("boss", copied_from=order, ships_with=True),
            arguments="",
        )
        begun = self.shard_of(order)(command)
        return self.finish(begun, self.allocate(begun))

    def leave_step(self, order: str, delivery: str) -> str:
        """Return the id of a new addition that has yet to follow a tracking number."""
        addition, shard = self.add_to(order, "B").id, self.shard_of(order)
        for each, tracking in (addition, "OLD"), (order, "OLD"), (order, "NEW"):
            shard(MarkOrder(None, None, each, delivery, tracking, by="boss"))
        return str(addition)


def add_trade(files: ClusterFiles) -> None:
    """Upgrade a cluster, and give Ann four orders that fill the newest tables.

    Each has 3 x A and 2 x B. With the code TEN: one with 1 x A refunded and restocked;
    one that was cancelled after a refund; and one unpaid with a Stripe session. Without
    a code: one paid by card, with a refund of 1 x B that is not restocked yet.
    """
    for group in files.groups.values():
        group.append(msgspec.json.encode(Upgrade(versions.V7)))
    trade = Trade({name: group.propose for name, group in files.groups.items()})
    trade.open_shop()
    trade.put_code("TEN")
    trade.inventory(PutPage(None, None, "terms", "Terms", "# § 1\nNone.", "boss"))
    units = {"A": 3, "B": 2}
    trade.restock(trade.refund(trade.pay(trade.buy(units, "TEN")), {"A": 1}))
    cancelled = trade.pay(trade.buy(units, "TEN"))
    trade.restock(trade.refund(cancelled, {"B": 2}))
    trade.restock(trade.cancel(cancelled))
    unpaid = trade.buy(units, "TEN", card=True).id
    trade.groups["s1"](OpenPaymentSession(unpaid, 1, "cs_1", "https://pay.test", 9_000))
    trade.inventory(RecordUnmatchedPayment(unpaid, "too-little", 1, "wrong_amount"))
    trade.refund(trade.pay(trade.buy(units, card=True), card=True), {"B": 1})


def write_trade_files(data: Path) -> None:
    files = ClusterFiles(data)
    add_trade(files)
    files.close()
