"""The features' jobs, as the inventory's leader creates and starts them."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from twisted.internet.testing import MemoryReactorClock

from cartnet.config.configuration import Configuration
from cartnet.config.notifications import Mail
from cartnet.config.shop import ShopConfig
from cartnet.server import background_jobs
from cartnet.server.background_jobs import make_job_context, make_leader_jobs
from cartnet.shop.jobs.base import Job
from cartnet.shop.notifications.subscribers import NotificationJob
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import Market
from tests.shop.memory import quiet

MAIL = Mail("127.0.0.1", 1, "none", None, None, "shop@shop.test", "ann@shop.test")
INSIDE = {
    "BooksJob",
    "TaxCleanupJob",
    "TokenExpiryJob",
    "OrderIndexJob",
    "OrderMigrationJob",
    "PaymentMoveJob",
    "ProductIndexJob",
    "SalesJob",
    "SettlementJob",
    "DocumentMailJob",
    "RestoreReviewJob",
    "ReviewErasureJob",
    "HoldsJob",
    "UnsubscribeJob",
    "WithdrawalsJob",
}
OUTSIDE = {
    "DailyMailJob",
    "NoticeJob",
    "NotificationJob",
    "ReviewRequestJob",
    "StripeJob",
    "WebhooksJob",
}


@pytest.mark.parametrize(
    ("is_rehearsal", "expected"), [(False, INSIDE | OUTSIDE), (True, INSIDE)]
)
def test_only_a_real_shop_starts_the_outside_jobs(monkeypatch, is_rehearsal, expected):
    started = []
    for kind in (Job, NotificationJob):
        monkeypatch.setattr(
            kind, "on_elected", lambda job: started.append(type(job).__name__)
        )
    shop = ShopConfig(url="https://shop.test")
    market = Market(shop)
    market.environment.outside.decide(is_rehearsal=is_rehearsal)
    context = make_job_context(
        Configuration(market.topology, shop=shop, mail=MAIL),
        market.settings,
        None,
        MemoryReactorClock(),
        replace(market.environment, stripe=object()),
        market.clients,
        market.groups["it"].members["it0"],
        quiet(),
        market.broken.append,
    )
    jobs = make_leader_jobs(context, None)
    jobs.on_elected()
    jobs.on_step_down()
    market.stop()
    # Each kind of daily mail has a job of its own.
    second = expected & {"DailyMailJob"}
    assert sorted(started) == sorted([*expected, *second])


def test_a_stored_webhook_starts_the_alerts(monkeypatch):
    alerts, shop = Mock(), Bookshop()
    monkeypatch.setattr(background_jobs, "make_alert_job", lambda *_: alerts)
    shop.environment.outside.decide(is_rehearsal=False)
    context = make_job_context(
        Configuration(shop.topology),
        shop.settings,
        None,
        MemoryReactorClock(),
        shop.environment,
        shop.clients,
        shop.groups["it"].members["it0"],
        quiet(),
        shop.broken.append,
    )
    jobs = make_leader_jobs(context, Mock(leader_tasks=lambda context: []))
    jobs.on_elected()
    shop.run(3)
    assert not alerts.on_elected.called
    shop.staff("put_webhook", url="http://localhost:1/")
    for term in (1, 2):
        shop.run(3)
        jobs.on_step_down()
        assert alerts.on_elected.call_count == alerts.on_step_down.call_count == term
        jobs.on_elected()
    jobs.on_step_down()
    shop.stop()
