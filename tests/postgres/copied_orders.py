"""Places orders in a shop that is copied between the engines, and reads their feed."""

import msgspec

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.checkout import messages
from cartnet.shop.checkout.commands import FinishRestock
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.commands import AssignOffsets, CancelOrder
from tests.postgres.copied_shop import CopiedShop
from tests.system.customers import RetryingClient


def events(operator: RetryingClient, after: str = "") -> list[tuple[str, str]]:
    """Return the cursor and the order id of each event after a cursor."""
    found: list[tuple[str, str]] = []
    while True:
        args = {"limit": 1_000, **({"after": after} if after else {})}
        page = operator.call("list_order_events", args)["events"]
        if not page:
            return found
        found += [(event["cursor"], event["order"]["id"]) for event in page]
        after = found[-1][0]


class OrderDriver:
    """Drives a shop's orders through numbering, payment, shipping and cancellation."""

    def __init__(self, shop: CopiedShop) -> None:
        self.shop, self.files = shop, shop.files
        for group in self.files.groups.values():
            group.append(msgspec.json.encode(Upgrade(versions.NEWEST)))

    def order(self, user: str, shard: str, seconds: int = 0) -> CheckoutBegun:
        """Order two of A and two of B, with payment due within ``seconds``."""
        terms, begun = Terms(seconds), self.files.begin(user, shard, None)
        taking = messages.allocate_command(f"id-of-{shard}", begun, 0, terms)
        decision = self.files.groups["it"].propose(taking)
        finishing = messages.finish_command(begun, decision, terms)
        self.files.groups[shard].propose(finishing)
        return begun

    def cancel(self, shard: str, begun: CheckoutBegun, steps: int) -> None:
        """Run the first ``steps`` of a cancellation: begin, restock and finish."""
        log = self.files.groups[shard]
        command = CancelOrder(None, None, begun.order, by="operator")
        returning = log.propose(command)
        assert isinstance(returning, RestockBegun)
        if steps > 1:
            self.files.groups["it"].propose(messages.restock_command(returning))
        if steps > 2:
            log.propose(FinishRestock(begun.order))

    def report(self, shard: str, events: int) -> None:
        command = AssignOffsets(f"id-of-{shard}", events)
        self.files.groups["it"].propose(command)

    def stock(self) -> int:
        """Return the remaining stock of A, which started at 100."""
        ((stock,),) = self.shop.sql("SELECT stock FROM it.items WHERE item = 'A'")
        return int(stock)

    def feed(self) -> list[tuple[str, int]]:
        """Return the feed as (shard, event) pairs, and check that it is complete."""
        rows = self.shop.sql("SELECT * FROM it.places ORDER BY place")
        found = []
        for place, shard, event, count in rows:
            assert place == len(found) + count
            found += [(shard, event - count + n) for n in range(1, count + 1)]
        events = self.shop.sql(
            "SELECT 'id-of-s1', number FROM s1.order_events"
            " UNION ALL SELECT 'id-of-s2', number FROM s2.order_events"
        )
        assert sorted(found) == sorted(events)
        assert self.shop.sql("SELECT places FROM it.order_counts") == [(len(found),)]
        return found
