"""A shop that counts visits, and the check that its table of sources adds up."""

from collections import Counter
from datetime import datetime, timedelta
from random import Random
from typing import Any

import pytest

from cartnet.shop.overview import queries, sources
from tests.shop.overview.berlin_shop import BERLIN, BerlinShop

UNLISTED = ("other", "unknown", "staff")


class CountingShop(BerlinShop):
    """A shop that records visits and the sources of orders."""

    def __init__(self) -> None:
        super().__init__()
        self.configure(statistics="all")

    @property
    def now(self) -> datetime:
        return datetime.fromtimestamp(self.environment.wall(), BERLIN)

    def visit(self, visits: int, name: str, medium="", campaign="") -> None:
        args = {
            "writer": "a",
            "sequence": next(self._keys) + 1,
            "day": self.now.date().isoformat(),
            "counts": [[name, medium, campaign, visits, False]],
        }
        self.wait(self.clients["it"].call("record_visits", args, resend=True))

    def order_from(self, query: str, session: str | None = None, **args: Any) -> Any:
        return self.order(session or self.ann, arrival={"query": query}, **args)

    def enter_order(self) -> Any:
        sale = {"lines": [{"item": "A", "quantity": 1}], "paid": {"by": "cash"}}
        return self.staff("create_order", **sale, expected_total=1000)

    def table(self, days: int = 30) -> Any:
        return self.staff("get_overview", source_days=days)["sources"]


def trade_at_random(shop: CountingShop, random: Random) -> Counter[str]:
    """Trade for four days, in two currencies. Return the visits by date."""
    methods = [{"id": "bank_transfer", "days": 14}]
    shop.configure(payment_methods=methods)
    visits: Counter[str] = Counter()
    for _ in range(4):
        shop.move_to(shop.now + timedelta(days=1))
        for _ in range(10):
            name, campaign = random.choice(["a", "b", "other"]), random.choice("xy ")
            count = random.randint(1, 9)
            shop.visit(count, name, campaign=campaign.strip())
            visits[shop.now.date().isoformat()] += count
            if random.random() < 0.1:
                shop.change_currency(random.choice(["EUR", "JPY"]))
            if random.random() < 0.15:
                shop.enter_order()
            arrival = {"query": f"utm_source={name}&utm_campaign={campaign}"}
            order = shop.order(
                random.choice([shop.ann, shop.bob]),
                payment_method="bank_transfer",
                **({"arrival": arrival} if random.random() < 0.8 else {}),
            )
            if random.random() < 0.2:
                continue
            shop.pay(order)
            if random.random() < 0.3:
                amount = random.randint(1, 999)
                shop.staff("refund_order", order=order["id"], amount=amount)
            elif random.random() < 0.2:
                shop.staff("cancel_order", order=order["id"])
    return visits


def check_table_adds_up(
    shop: CountingShop, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    random = Random(seed)
    visits = trade_at_random(shop, random)
    sales = shop.staff("get_overview")["sales"]
    # These limits are so low that parts end early, and sources overflow into "other".
    monkeypatch.setattr(queries, "ORDERS_PER_PART", random.randint(4, 12))
    monkeypatch.setattr(queries, "SOURCES_PER_PART", random.randint(1, 3))
    monkeypatch.setattr(sources, "SOURCES_LISTED_MAX", random.randint(1, 5))
    monkeypatch.setattr(sources, "VISITED_SOURCES_MAX", random.randint(1, 7))

    for days in (1, 3, 30):
        overview = shop.staff("get_overview", source_days=days)
        assert overview["sales"] == sales
        table = overview["sources"]
        assert table == shop.staff("get_sources", days=days)
        rows = [*table["sources"], *(table[name] for name in UNLISTED)]
        sold = [(each, day) for each in sales for day in each["days"][-days:]]
        difference: Counter[str] = Counter()
        for each, day in sold:
            difference[each["currency"]] += day["amount"]
        for each in (each for row in rows for each in row["revenue"]):
            difference[each["currency"]] -= each["amount"]
        assert set(difference.values()) == {0}
        assert sum(row["orders"] for row in rows) == sum(d["orders"] for _, d in sold)
        counted = [visits[day["date"]] for day in table["days"]]
        assert [day["visits"] for day in table["days"]] == counted
        assert sum(row["visits"] for row in rows) == sum(counted) > 0
