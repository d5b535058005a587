"""The clients that shop, register and restock during a storm."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from random import Random
from typing import Any, Final, override

from tests.system.clusters import ProcessCluster
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.shoppers import ClientThread, ShopperGroup, is_logged_out
from tests.system.storm.attempts import AttemptLog, RecordingClient
from tests.system.storm.imports import ImportClient

RESTOCKED_MAX: Final = 20
"""The most units that the operator adds or removes in one call."""

OPERATOR_PAUSE_SECONDS: Final = 0.1
GUEST_PAUSE_SECONDS: Final = 1.0
"""The pause between registrations. Each costs a password hash and some time in the
final check, and a non-loopback address is limited to 30 a minute.
"""

OFFER: Final = "offer"
OFFERED: Final = 1_000
"""``OFFER`` is an item whose price keeps changing. Each change resets its stock to
this.
"""


@dataclass(frozen=True)
class NewAccount:
    """A newly registered account, and the state in which its user left it.

    :ivar order: the acknowledged order. One more unit is in the cart.
    :ivar stays: whether the user stayed logged in.
    """

    user: str
    session: str
    order: dict[str, Any]
    stays: bool


class SignUpClient(ClientThread):
    """Registers accounts that each buy one unit and leave another in the cart.

    Every second account then logs out.

    :ivar guests: the accounts that have completed these steps.
    """

    def __init__(self, workload: StormWorkload) -> None:
        super().__init__(workload.customer("guest0"))
        self.guests: list[NewAccount] = []
        self._workload = workload

    @override
    def step(self, number: int) -> None:
        stays = number % 2 == 0
        with self._workload.customer(f"guest{number}") as guest:
            guest.sign_up()
            session = guest.session
            unit = {"item": OFFER, "quantity": 1}
            guest.call("add_to_cart", unit)
            order = guest.call("checkout")
            guest.call("add_to_cart", unit)
            if not stays:
                guest.log_out()
        self.guests.append(NewAccount(guest.user, session, order, stays))
        self.stop_requested.wait(GUEST_PAUSE_SECONDS)

    @override
    def progress(self) -> tuple[int, ...]:
        return (len(self.guests),)

    def verify(self, prices: set[int]) -> None:
        """Check that every account, session, order and cart is as it was left.

        :param prices: all prices that the item has had.
        """
        self.check()
        for guest in self.guests:
            with self._workload.customer(guest.user) as customer:
                if guest.stays:
                    customer.session = guest.session
                else:
                    assert is_logged_out(customer, guest.session), guest
                    customer.log_in()
                assert customer.call("whoami")["user"] == guest.user
                (order,) = customer.orders()
                # A newer release may add fields to an order.
                assert guest.order.items() <= order.items(), guest
                (line,) = customer.call("get_cart")["items"]
            assert (line["item"], line["quantity"]) == (OFFER, 1), (guest, line)
            assert guest.order["status"] == "placed", guest
            assert guest.order["total"] in prices, guest


class RestockClient(ClientThread):
    """Adds and removes stock, changes a price, and periodically logs in again.

    :ivar restocked: the net number of units added by acknowledged calls.
    :ivar prices: every price that was requested, in order.
    """

    SESSION_STEPS: Final = 100

    def __init__(self, customer: RetryingClient, random: Random) -> None:
        super().__init__(customer)
        self.restocked = 0
        self.changes = 0
        self.prices = [1]
        self._random = random

    @override
    def begin(self) -> None:
        self.customer.log_in()
        self._offer()

    @override
    def step(self, number: int) -> None:
        if number % self.SESSION_STEPS == 0:
            self.customer.log_out()
            self.customer.log_in()
        elif number % 2:
            self._restock()
        else:
            self._offer()
        self.stop_requested.wait(OPERATOR_PAUSE_SECONDS)

    def _restock(self) -> None:
        change = self._random.randint(1, RESTOCKED_MAX) * self._random.choice((-1, 1))
        args = {"item": ShopperGroup.ITEM, "quantity_change": change}
        self.customer.call("update_inventory", args)
        self.restocked += change
        self.changes += 1

    def _offer(self) -> None:
        self.prices.append(self.prices[-1] + 1)
        item = {"item": OFFER, "name": "Offer", "price": self.prices[-1]}
        self.customer.call("put_item", {**item, "stock": OFFERED})

    @override
    def progress(self) -> tuple[int, ...]:
        return self.changes, len(self.prices)


class StormWorkload(ShopperGroup):
    """Shoppers, new accounts and an operator, each using the balancers in random order.

    :param entrances: the balancers' names, by the address that clients connect to.
    """

    def __init__(
        self,
        cluster: ProcessCluster,
        entrances: Mapping[str, str],
        record: AttemptLog,
        random: Random,
    ) -> None:
        self._names = entrances
        super().__init__(list(self._names), cluster.operator_password())
        self._shards = frozenset(cluster.groups) - {"lb", "it"}
        self._record = record
        self._random = random
        manager = self.customer("operator", self._operator_password)
        self._manager = RestockClient(manager, Random(random.random()))
        self._guests = SignUpClient(self)
        self._importers: list[ImportClient] = []

    def add_importer(self, items: int) -> None:
        """Import a catalogue now, and add a client that keeps importing it.

        Its calls are not recorded, because the limits on waiting are for shoppers.
        """
        operator = RetryingClient("operator", [*self._names], self._operator_password)
        self._importers.append(ImportClient(operator, items))
        self._importers[-1].open()

    @property
    @override
    def clients(self) -> Sequence[ClientThread]:
        return [self._manager, *self.shoppers, self._guests, *self._importers]

    def summary(self) -> str:
        """Describe how much the clients have done."""
        return (
            f"{sum(shopper.units for shopper in self.shoppers)} units,"
            f" {sum(len(shopper.orders) for shopper in self.shoppers)} orders,"
            f" {len(self._guests.guests)} guests,"
            f" {sum(self._manager.progress())} changes by the operator"
            + "".join(f", {each.commits} imports" for each in self._importers)
        )

    @override
    def customer(self, user: str, password: str = PASSWORD) -> RetryingClient:
        names = list(self._names.items())
        self._random.shuffle(names)
        return RecordingClient(user, password, dict(names), self._shards, self._record)

    @override
    def open(self, count: int) -> None:
        with self.operator() as operator:
            item = {"item": OFFER, "name": "Offer", "price": 1}
            operator.call("put_item", {**item, "stock": OFFERED})
        super().open(count)

    @override
    def restocked(self) -> int:
        return self._manager.restocked

    @override
    def verify(self) -> None:
        super().verify()
        self._manager.check()
        self._guests.verify(set(self._manager.prices))
        with self.operator() as operator:
            price = operator.item(OFFER)["price"]
        assert price == self._manager.prices[-1], (price, "the last offer")
        for importer in self._importers:
            importer.verify()
