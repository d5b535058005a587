"""A web server's tally limits invented sources, and has each visit stored once."""

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.base.limits import PROPOSAL_BYTES_MAX
from cartnet.shop.visits.rules import SOURCES_PER_DAY_MAX
from cartnet.shop.visits.sources import SOURCE_CHARACTERS_MAX, Source
from cartnet.shop.visits.tally import (
    NEW_SOURCES_PER_DAY_MAX,
    NEW_SOURCES_PER_HOUR_MAX,
    STOP_SECONDS,
)
from tests.shop.memory import EPOCH
from tests.shop.visits.counting_shop import CountingShop, WebServer

DAY_SECONDS = 86_400


def campaign(name: object) -> Source:
    return Source("google", "cpc", str(name))


@pytest.fixture
def shop() -> CountingShop:
    shop = CountingShop()
    shop.market.clock.advance(-EPOCH % DAY_SECONDS)  # Start at midnight.
    return shop


@pytest.fixture
def web(shop: CountingShop) -> WebServer:
    return WebServer(shop)


def test_visits_of_a_minute_need_one_call(shop, web) -> None:
    for _ in range(50):
        web.visit()

    shop.flush(5)

    assert (shop.visits(), len(web.sent)) == ({"direct": 50}, 1)


def test_tally_without_visits_writes_nothing(shop, web) -> None:
    shop.flush(5)
    stopped = Deferred.fromCoroutine(web.tally.stop())

    assert (stopped.called, web.sent) == (True, [])


@pytest.mark.parametrize("fault", ["lost reply", "unavailable"])
def test_batch_is_resent_unchanged_while_new_visits_wait(shop, web, fault) -> None:
    web.faults = [fault] * 2
    web.visit()
    shop.flush()
    web.visit()

    shop.flush(2)

    assert shop.visits() == {"direct": 2}
    assert web.sent[:3] == [web.sent[0]] * 3


def test_refused_batch_does_not_block_later_ones(shop, web) -> None:
    web.faults = ["bad_request"]
    web.visit(campaign("refused"))
    shop.flush()
    web.visit()

    shop.flush()

    assert shop.visits() == {"direct": 1}


def test_days_that_closed_during_an_outage_are_not_sent(shop, web) -> None:
    web.faults = ["unavailable"] * 6
    for _ in range(6):
        web.visit()
        shop.market.clock.advance(DAY_SECONDS)

    shop.flush()

    assert shop.visits() == {"direct": 2}
    assert len({batch.day for batch in web.sent}) == 1 + 2


def test_stopping_sends_the_unanswered_batch_and_the_rest(shop, web) -> None:
    web.faults = ["unavailable"]
    web.visit()
    shop.flush()
    web.visit()

    stopped = Deferred.fromCoroutine(web.tally.stop())
    shop.market.clock.pump([0] * 5)

    assert (stopped.called, shop.visits()) == (True, {"direct": 2})


@pytest.mark.parametrize("flushes", [0, 1])
def test_stopping_gives_up_on_a_silent_inventory(shop, web, flushes) -> None:
    web.faults = ["silence"]
    web.visit()
    shop.flush(flushes)
    outcomes: list[object] = []

    Deferred.fromCoroutine(web.tally.stop()).addBoth(outcomes.append)
    shop.market.clock.advance(STOP_SECONDS)

    assert outcomes == [None]


def test_failed_stop_leaves_no_timer(shop, web) -> None:
    web.faults = ["unavailable"]
    web.visit()

    Deferred.fromCoroutine(web.tally.stop())
    shop.flush(2)

    assert len(web.sent) == 1


def test_invented_campaigns_leave_a_real_one_its_row(shop, web) -> None:
    for number in range(100_000):
        web.visit(campaign(number))
    shop.flush()

    web.visit(campaign("spring"), "192.0.2.2")
    shop.flush()

    invented = {str(number): 1 for number in range(NEW_SOURCES_PER_HOUR_MAX)}
    assert shop.visits() == {**invented, "other": 100_000 - len(invented), "spring": 1}


def test_one_address_has_a_daily_limit(shop, web) -> None:
    for hour in range(23):
        for number in range(10):
            web.visit(campaign((hour, number)))
        shop.market.clock.advance(3600)

    assert len(shop.visits().keys() - {"other"}) == NEW_SOURCES_PER_DAY_MAX


def test_limited_address_still_counts_for_known_and_built_in_sources(shop, web) -> None:
    for number in range(10):
        web.visit(campaign(number))
    shop.flush()

    web.visit(campaign(0))
    web.visit(Source("google"))
    shop.flush()

    assert (shop.visits()["0"], shop.visits()["google"]) == (2, 1)


def test_largest_batch_is_bounded_and_accepted(shop, web) -> None:
    text = "\N{GRINNING FACE}" * (SOURCE_CHARACTERS_MAX - 4)
    for number in range(1_000):
        web.visit(Source(text, text, f"{text}{number}"), address="")

    shop.flush()

    assert len(msgspec.json.encode(web.sent[0])) < PROPOSAL_BYTES_MAX * 3 // 4
    assert shop.visits()["other"] == 1_000 - SOURCES_PER_DAY_MAX
