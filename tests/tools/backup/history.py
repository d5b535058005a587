"""A shop in memory whose groups can be copied as of any earlier moment."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from cartnet.replication.objects.commands import Command
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import SetStock
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.results import Order
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from tests.shop.log_fixture import LogFixture, MachineFixture
from tests.verification.offline.cluster_files import topology
from tests.verification.offline.trade import Trade

USERS = {"ann": "s1", "cat": "s1", "bob": "s2"}
STOCK = 1_000
LIMITED_USES = 3


class History(Trade):
    """A shop in memory, whose groups can each be copied as of any earlier moment.

    :ivar moments: after each command, the length of every group's log.
    """

    def __init__(self, stock: int = STOCK) -> None:
        self.logs = {
            group.name: LogFixture(group.kind, f"id-of-{group.name}")
            for group in topology().groups
        }
        self.moments: list[dict[str, int]] = []
        super().__init__({name: partial(self._do, name) for name in self.logs})
        for user, shard in USERS.items():
            self.logs[shard].log_in(user)
        for item in "ABC":
            self.logs["it"].do(SetStock(item, stock))
        self.open_shop()
        del self.moments[:-1]

    def _do(self, name: str, command: Command) -> Any:
        result = self.logs[name].do(command)
        self.moments.append({name: log.index for name, log in self.logs.items()})
        return result

    @property
    def now(self) -> int:
        return len(self.moments) - 1

    def copy(self, **moments: int) -> ShopCopy:
        """Copy the named groups as of a moment, and the others as they are now."""
        shop = ShopCopy(topology(), Path())
        for group in topology().groups:
            index = self.moments[moments.get(group.name, self.now)][group.name]
            replica = MachineFixture(group.kind)
            for entry in self.logs[group.name].log[:index]:
                replica.apply(*entry)
            # This keeps the fixture alive, whose connection would close with it.
            shop.callback(lambda kept: kept.cursor.connection.close(), replica)
            shop.groups[group.name] = GroupCopy(group, replica.cursor, index)
        return shop

    def play(self, random: Random, steps: int) -> None:
        """Interleave the steps of checkouts, payments, refunds and cancellations."""
        self.put_code("FEW", LIMITED_USES)
        running: list[Iterator[None]] = []
        for step in range(steps):
            if step == steps // 3:
                self.put_code("LATE")
            if not running or random.random() < 0.15:
                running.append(self._life_of_order(random))
            chosen = random.choice(running)
            if next(chosen, "done") == "done":
                running.remove(chosen)

    def _life_of_order(self, random: Random) -> Iterator[None]:
        user, card = random.choice(sorted(USERS)), random.random() < 0.5
        units = {item: random.randint(1, 3) for item in random.sample("ABC", 2)}
        code = random.choice([None, "FEW", "FEW", "LATE"])
        method = "stripe" if card else "bank_transfer"
        begun = self.begin(USERS[user], user, units, code, method)
        if not isinstance(begun, CheckoutBegun):
            return
        yield
        decision = self.allocate(begun)
        yield
        order = self.finish(begun, decision)
        if not isinstance(order, Order):
            return
        yield
        is_refunded = False
        if random.random() < 0.8:
            self.pay(order, card=card)
            for _ in range(random.randrange(4)):
                yield
                line = {random.choice(sorted(units)): random.randint(1, 2)}
                result = self.refund(order.id, line, restock=random.random() < 0.8)
                is_refunded |= isinstance(result, Order | RestockBegun)
                yield from self._restock_in_steps(result)
        if random.random() < 0.5:
            yield
            restock = not is_refunded or random.random() < 0.7
            yield from self._restock_in_steps(self.cancel(order.id, restock=restock))

    def _restock_in_steps(self, result: object) -> Iterator[None]:
        if isinstance(result, RestockBegun):
            yield
            self.return_stock(result)
            yield
            self.finish_restock(result)


def stock(shop: ShopCopy) -> dict[str, int]:
    return {
        item.id: item.stock for item in catalogue.items(shop.inventory.objects).items
    }
