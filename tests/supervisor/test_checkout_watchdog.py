"""However many processes see failing checkouts, the owner gets one mail each way."""

from dataclasses import replace
from types import SimpleNamespace

import msgspec
import pytest
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent

from cartnet.base.environment import OutsideAccess
from cartnet.replication.replica.status import Status
from cartnet.shop.notifications.errors import Undelivered
from cartnet.supervisor.alerts.checkout_watchdog import CheckoutWatchdog
from cartnet.supervisor.alerts.job import CHECK_SECONDS
from cartnet.supervisor.checkout_reports import CheckoutReports
from tests.shop.memory import counting_bytes, memory_seams


class Host:
    """A process whose checkouts fail while ``text`` is set, as do its cards."""

    def __init__(self, shop, name):
        self.text, self.is_mail_down, self.log = "", False, []
        self._shop, self._name, self.cards = shop, name, ""
        self.health = SimpleNamespace(
            environment=replace(shop.environment, outside=OutsideAccess()),
            checkout_failures=SimpleNamespace(
                describe=lambda: self.text,
                cards=SimpleNamespace(describe=lambda: self.cards),
            ),
            checkout_problem="",
            database=None,
            cluster=shop,
        )
        logger = Logger(observer=lambda event: self.log.append(formatEvent(event)))
        self.watchdog = CheckoutWatchdog(self.health, self._send, logger)
        self.watchdog.start()

    async def _send(self, alerts, now):
        if self.is_mail_down:
            raise Undelivered("connection refused")
        [alert] = alerts
        self._shop.mails.append((self._name, "ended" if alert.ended_at else "begun"))


class Shop:
    """Three processes, and the balancer to which they report."""

    def __init__(self):
        self.clock, self.mails, self.report_count = Clock(), [], 0
        self.environment = memory_seams(self.clock, counting_bytes())
        self.balancer = CheckoutReports(self.clock)
        self.hosts = self.a, self.b, self.c = [Host(self, name) for name in "abc"]

    async def report_checkouts(self, report):
        self.report_count += 1
        return self.balancer and self.balancer.add(report)

    def run(self, minutes, *failing):
        """Let time pass while some hosts' checkouts fail, and return the new mails."""
        for host in self.hosts:
            host.text = "They fail." if host in failing else ""
        count = len(self.mails)
        self.clock.pump([CHECK_SECONDS] * round(minutes * 60 / CHECK_SECONDS))
        return self.mails[count:]


@pytest.fixture
def shop():
    shop = Shop()
    yield shop
    for host in shop.hosts:
        host.watchdog.stop()
        assert "the check for problems has failed" not in host.log
    assert shop.clock.getDelayedCalls() == []


def test_healthy_shop_sends_nothing(shop):
    assert shop.run(10) == []
    assert shop.report_count == 0
    assert b"checkout" not in msgspec.json.encode(Status("lb0", "a:1", "lb", "alive"))


def test_one_mail_each_way_and_the_end_waits_for_every_host(shop):
    assert shop.run(2.5, *shop.hosts) == []
    assert shop.run(0.5, *shop.hosts) == [("a", "begun")]
    assert shop.run(30, shop.c) == []
    assert shop.balancer.describe("checkouts") == "They fail."

    assert shop.run(4) == []
    assert shop.balancer.describe("checkouts") == ""
    assert shop.run(30) == [("a", "ended")]
    assert shop.c.log == [
        "a problem has begun: They fail.",
        "a problem has ended: They fail.",
    ]
    assert shop.run(3, shop.b) == [("b", "begun")]


def test_failing_cards_are_reported_and_left_to_the_leader_to_mail(shop):
    shop.a.cards = "Cards fail."
    assert shop.run(10) == []
    assert shop.balancer.describe("stripe") == "Cards fail."
    assert shop.balancer.describe("checkouts") == ""

    shop.a.cards = ""
    shop.run(0.2)
    assert shop.balancer.describe("stripe") == ""


def test_failing_cards_do_not_disturb_the_mails_about_checkouts(shop):
    shop.a.cards = shop.b.cards = "Cards fail."

    assert shop.run(10, shop.b, shop.c) == [("b", "begun")]
    assert shop.run(10) == [("b", "ended")]


def test_flapping_gives_one_mail(shop):
    for _ in range(10):
        shop.run(4, *shop.hosts)
        shop.run(4)

    assert shop.mails == [("a", "begun")]


def test_short_problem_is_only_logged(shop):
    shop.run(2, shop.a)
    shop.run(30)

    assert (shop.mails, len(shop.a.log)) == ([], 2)


def test_restarted_balancer_causes_no_second_mail(shop):
    assert shop.run(3, shop.c) == [("c", "begun")]
    shop.run(5, *shop.hosts)
    shop.balancer = CheckoutReports(shop.clock)
    shop.run(5, *shop.hosts)

    assert shop.mails == [("c", "begun")]


def test_another_host_mails_if_the_first_cannot(shop):
    shop.a.is_mail_down = True
    assert shop.run(4, *shop.hosts) == [("b", "begun")]
    assert "cannot mail the problems: connection refused" in shop.a.log

    shop.a.is_mail_down = False
    assert shop.run(10, *shop.hosts) == []


def test_failed_mail_is_sent_again(shop):
    shop.a.is_mail_down = True
    assert shop.run(5, shop.a) == []
    shop.a.is_mail_down = False

    assert shop.run(2, shop.a) == [("a", "begun")]


def test_another_host_mails_if_the_first_dies(shop):
    shop.run(2.5, *shop.hosts)
    shop.a.watchdog.stop()

    assert shop.run(2, *shop.hosts) == [("b", "begun")]


def test_each_host_mails_if_no_balancer_answers(shop):
    shop.balancer = None

    assert shop.run(30, shop.a, shop.b) == [("a", "begun"), ("b", "begun")]
    assert shop.run(5) == [("a", "ended"), ("b", "ended")]


def test_rehearsal_mails_nothing(shop):
    shop.a.health.environment.outside.decide(is_rehearsal=True)

    assert shop.run(10, shop.a) == []
    assert shop.a.health.checkout_problem == "They fail."
