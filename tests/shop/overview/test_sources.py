"""The overview's table of sources: its rows, its sums, and its faults."""

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest
from twisted.internet.defer import ensureDeferred

from cartnet.base.errors import ApiError
from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.shop.overview import queries, takings
from cartnet.shop.overview.routes import OverviewRoutes
from cartnet.shop.visits.sources import SOURCE_CHARACTERS_MAX, Source
from tests.shop.market import TIMEOUT
from tests.shop.overview.counting_shop import (
    CountingShop,
    check_table_adds_up,
)
from tests.shop.refusals import code_of

pytestmark = pytest.mark.standard

NEWSLETTER = "utm_source=news&utm_medium=email&utm_campaign=spring"
NOTHING = {"visits": 0, "orders": 0, "revenue": []}


@pytest.fixture
def shop(true_wall_clock: None) -> Iterator[CountingShop]:
    started = CountingShop()
    yield started
    started.stop()


def euros(amount: int) -> list[dict[str, Any]]:
    return [{"amount": amount, "currency": "EUR", "decimals": 2}]


def test_rows_join_visits_and_orders(shop: CountingShop) -> None:
    shop.visit(9, "news", "email", "spring")
    shop.visit(40, "google")
    shop.visit(3, "other")
    shop.order_from(NEWSLETTER, shop.ann)
    refunded = shop.order_from(NEWSLETTER, shop.bob)
    shop.staff("refund_order", order=refunded["id"], amount=150)
    shop.order_from("")
    shop.order(shop.bob)
    shop.enter_order()

    newsletter = {"name": "news", "medium": "email", "campaign": "spring"}
    assert shop.table(2) == {
        "days": [
            {"date": "2023-11-13", "visits": 0},
            {"date": "2023-11-14", "visits": 52},
        ],
        "sources": [
            newsletter | {"visits": 9, "orders": 2, "revenue": euros(1850)},
            {"name": "direct", "visits": 0, "orders": 1, "revenue": euros(1000)},
            {"name": "google", "visits": 40, "orders": 0, "revenue": []},
        ],
        "other": NOTHING | {"visits": 3},
        "unknown": {"visits": 0, "orders": 1, "revenue": euros(1000)},
        "staff": {"visits": 0, "orders": 1, "revenue": euros(1000)},
    }


@pytest.mark.parametrize("seed", range(5))
def test_table_adds_up(
    shop: CountingShop, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    check_table_adds_up(shop, monkeypatch, seed)


def test_orders_are_read_once(shop: CountingShop) -> None:
    shop.order_from(NEWSLETTER)
    shard = shop.groups["s1"].members["s1r0"]

    def reads(**args: int) -> int:
        before = shard.reads
        shop.staff("get_overview", **args)
        return shard.reads - before

    assert reads(source_days=7) == reads()


def test_part_of_longest_sources_fits_a_line(shop: CountingShop) -> None:
    shard = shop.groups["s1"].members["s1r0"]
    for n in range(1, queries.ORDERS_PER_PART + 1):
        text = chr(0x20000 + n) * SOURCE_CHARACTERS_MAX
        shard.cursor.execute(
            "INSERT INTO orders (log_index, order_id, username, total, placed_at,"
            " currency, decimals, source) VALUES (?, ?, 'ann', 999999, 5, 'EUR', 2, ?)",
            (1000 + n, str(n), msgspec.json.encode(Source(text, text, text)).decode()),
        )

    part = shop.wait(shard.read(lambda t: queries.sum_sales(t, (0, 9), None, 0)))

    assert len(msgspec.json.encode(part)) < 0.9 * LINE_BYTES_MAX


def test_no_table_unless_asked_for(shop: CountingShop) -> None:
    assert shop.staff("get_overview")["sources"] is None


def test_no_table_with_statistics_off(shop: CountingShop) -> None:
    shop.configure(statistics="off")

    assert shop.table() is None


def test_overview_survives_unreadable_visits(
    shop: CountingShop, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object) -> None:
        raise ApiError("unavailable", "the read timed out")

    shop.order_from(NEWSLETTER)
    shop.staff("get_overview")
    monkeypatch.setattr(OverviewRoutes, "_read_visits", refuse)

    overview = shop.staff("get_overview", source_days=7)

    assert (len(overview["sales"]), overview["sources"]) == (1, None)
    assert code_of(shop.staff, "get_sources") == "unavailable"


def test_customers_are_refused(shop: CountingShop) -> None:
    assert code_of(shop.ask, "get_sources", shop.ann) == "forbidden"


def test_sources_lie_within_the_period(shop: CountingShop) -> None:
    assert code_of(shop.staff, "get_overview", days=7, source_days=8) == "bad_request"


def fail_shard(
    shop: CountingShop,
    patch: pytest.MonkeyPatch,
    answers_after: list[float],
    fails_after: float,
) -> None:
    """Let a shard answer some calls and fail the next, each after some seconds."""
    call, delays = shop.clients["s1"].call, list(answers_after)

    async def answer(*args: Any, **options: Any) -> Any:
        response = await call(*args, **options)
        shop.clock.advance(delays.pop(0))
        return response

    def call_or_fail(*args: Any, **options: Any) -> Any:
        if delays:
            return ensureDeferred(answer(*args, **options))
        shop.clock.advance(fails_after)
        raise ApiError("unavailable", "s1 has no reachable leader")

    patch.setattr(shop.clients["s1"], "call", call_or_fail)


@pytest.mark.parametrize("call", ["get_overview", "get_sources", "get_takings"])
def test_sum_that_runs_out_of_time(
    shop: CountingShop, monkeypatch: pytest.MonkeyPatch, call: str
) -> None:
    shop.order(shop.ann)
    monkeypatch.setattr(queries, "ORDERS_PER_PART", 1)
    monkeypatch.setattr(takings, "EVENTS_PER_PART", 1)
    fail_shard(shop, monkeypatch, answers_after=[TIMEOUT - 0.5], fails_after=0.5)

    with pytest.raises(
        ApiError, match=r"^Adding up the orders took too long"
    ) as raised:
        shop.staff(call)

    assert raised.value.code == "unavailable"
    assert raised.value.details == {"reason": "too_slow"}


@pytest.mark.parametrize(
    ("answers_after", "fails_after"),
    [([], TIMEOUT), ([0.1], 0), ([0.1], TIMEOUT)],
    ids=["from the start", "refusing during the sum", "silent during the sum"],
)
def test_shard_that_is_down_is_named(
    shop: CountingShop,
    monkeypatch: pytest.MonkeyPatch,
    answers_after: list[float],
    fails_after: float,
) -> None:
    fail_shard(shop, monkeypatch, answers_after, fails_after)

    with pytest.raises(ApiError, match="s1 has no reachable leader"):
        shop.staff("get_overview")
