"""Each problem is mailed once at its start and its end, whoever leads."""

from types import SimpleNamespace

import pytest
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.commands import InitGroup
from cartnet.replication.replica.status import DiskStatus, OffsiteStatus, Status
from cartnet.shop.notifications.alert_rules import all_alerts
from cartnet.shop.notifications.commands import RecordMailFailure, UpdateSubscriber
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.settings.cache import SettingsCache
from cartnet.supervisor.alerts.disk_watchdog import DiskWatchdog
from cartnet.supervisor.alerts.job import ALERT_MAIL, CHECK_SECONDS, AlertJob
from cartnet.supervisor.alerts.mail import AlertMailer
from cartnet.supervisor.alerts.shop_url import ShopUrlCheck
from cartnet.supervisor.problems import find_problems
from tests.shop.memory import MemoryGroup, counting_bytes, memory_seams

BEGUN, ENDED = "Problem: a replica is not working", "Resolved: a replica is not working"


class AlertingShop:
    """An inventory in memory, a scripted cluster, and the mails and pings sent."""

    def __init__(self, version=versions.NEWEST, url=None):
        self.url, self.url_failure, self.requests = url, None, []
        self.clock = Clock()
        self.group = MemoryGroup("it", "inventory", self.clock, 3, version=version)
        self.dead, self.free_percent = set(), 50
        self.mails, self.attempts, self.pings, self.log = [], [], [], []
        self.mail_outcome = "sent"
        cluster = SimpleNamespace(
            statuses=self.statuses,
            topology=SimpleNamespace(names=("s1r0", "s1r1", "s1r2")),
            shards=SimpleNamespace(known=tuple),
        )
        self.health = health = SimpleNamespace(
            cluster=cluster, deliveries=(), url_failure=None, mail_waiting_since=None
        )
        health.own_status = lambda: Status(
            "console",
            "",
            "",
            "alive",
            deliveries=health.deliveries,
            url_failure=health.url_failure,
            mail_waiting_since=health.mail_waiting_since,
        )
        self.job = None
        self.elect("it0")
        self.store.propose(InitGroup(group_id="ab"))

    def elect(self, name, has_mail=True):
        if self.job is not None:
            self.job.on_step_down()
        self.group.elect(name)
        self.store = self.group.members[name]
        mailer = AlertMailer(self, "me@shop.test", SettingsCache(ShopConfig()))
        logger = Logger(observer=self.log.append)
        check = ShopUrlCheck(self.url, self.request, self.store, self.clock, 3, logger)
        self.job = AlertJob(
            self.health,
            self.store,
            mailer.send if has_mail else None,
            self.ping,
            memory_seams(self.clock, counting_bytes()),
            3.0,
            logger,
            check.run if self.url else None,
        )
        self.job.on_elected()

    async def statuses(self, names):
        disks = (DiskStatus("/db", self.free_percent, 100),)
        return [
            Status(name, f"{name}:1", "s1", "dead")
            if name in self.dead
            else Status(name, f"{name}:1", "s1", "alive", "leader", disks=disks)
            for name in names
        ]

    async def send(self, message, message_id):
        self.attempts.append(message_id)
        if self.mail_outcome == "refused":
            raise Undelivered("connection refused")
        if self.mail_outcome == "hangs":
            await Deferred()
        self.mails.append(message)

    async def request(self):
        self.requests.append(self.clock.seconds())
        return self.url_failure

    async def ping(self):
        self.pings.append(self.clock.seconds())

    def run(self, minutes):
        """Let time pass; return the new mails' titles and the number of pings."""
        mails, pings = len(self.mails), len(self.pings)
        self.clock.pump([CHECK_SECONDS] * round(minutes * 60 / CHECK_SECONDS))
        assert not [each for each in self.log if "log_failure" in each]
        return [mail.title for mail in self.mails[mails:]], len(self.pings) - pings


@pytest.fixture
def shop():
    shop = AlertingShop()
    yield shop
    shop.job.on_step_down()
    assert shop.clock.getDelayedCalls() == []


def test_healthy_shop_pings_each_minute_and_writes_nothing(shop):
    entries = len(shop.group.entries)

    assert shop.run(5) == ([], 5)
    assert len(shop.group.entries) == entries


def test_one_mail_each_way_across_failovers(shop):
    shop.dead = {"s1r1"}
    shop.run(0.2)
    shop.dead.add("s1r2")
    assert shop.run(3) == ([BEGUN], 0)
    assert "s1r1 at s1r1:1 is dead" in shop.mails[0].text
    assert "s1r2 at s1r2:1 is dead" in shop.mails[0].text

    shop.elect("it1")
    assert shop.run(6) == ([], 0)
    shop.dead = set()
    shop.elect("it2")
    assert shop.run(5) == ([ENDED], 1)

    shop.elect("it0")
    assert shop.run(6) == ([], 6)
    assert shop.group.query(all_alerts) == []


def test_frequent_elections_delay_no_mail(shop):
    def run(minutes):
        titles = []
        for minute in range(minutes):
            shop.elect(f"it{minute % 3}")
            titles += shop.run(1)[0]
        return titles

    shop.dead = {"s1r1"}
    assert run(3) == [BEGUN]
    shop.dead = set()
    assert run(4) == []
    assert run(1) == [ENDED]


def test_lasting_warning_is_mailed_once_and_lets_the_pings_continue(shop):
    def own_status():
        offsite = OffsiteStatus("s3://b", 5, 1, 1e10, warnings=("It lacks shard s2.",))
        return Status("console", "", "", "alive", offsite=offsite)

    shop.health.own_status = own_status

    assert shop.run(9) == (["Problem: there is a warning about the off-site backup"], 9)


def test_backlog_survives_elections_and_never_stops_the_ping(shop):
    def problems():
        status, now = shop.health.own_status(), shop.store.now()
        return [each.kind for each in find_problems([status], (), now).problems]

    shop.mail_outcome = "hangs"
    shop.store.propose(UpdateSubscriber(OWNER))
    now = shop.store.now()
    shop.store.propose(RecordMailFailure(OWNER, 1, "o", 1, "placed", now, "450", 0, 0))
    assert (shop.run(4), problems()) == (([], 4), [])
    shop.elect("it1")
    assert (shop.run(1), problems()) == (([], 1), ["mail_backlog"])
    shop.elect("it2")
    assert problems() == ["mail_backlog"]
    assert shop.run(9) == ([], 9)


def test_rolling_restart_is_not_mailed(shop):
    for name in ("s1r0", "s1r1", "s1r2") * 2:
        shop.dead = {name}
        shop.run(2)
        shop.dead = set()
        shop.run(0.5)

    assert shop.mails == []


def test_replica_that_keeps_crashing_is_mailed_once(shop):
    for _ in range(12):
        shop.dead = {"s1r1"}
        shop.run(1)
        shop.dead = set()
        shop.run(1 / 3)

    assert [mail.title for mail in shop.mails] == [BEGUN]


def test_hovering_disk_is_mailed_once(shop):
    for shop.free_percent in (9, 11, 9, 11):
        shop.run(6)
    assert [mail.title for mail in shop.mails] == ["Problem: a disk is filling up"]

    shop.free_percent = 13
    assert shop.run(5) == (["Resolved: a disk is filling up"], 1)


def test_broken_mail_stops_the_pings_until_the_owner_is_told(shop):
    shop.mail_outcome, shop.dead = "refused", {"s1r1"}
    assert shop.run(4) == ([], 0)
    assert [each.name for each in shop.health.deliveries] == [ALERT_MAIL]
    shop.dead = set()
    assert shop.run(8) == ([], 0)
    assert len(shop.attempts) <= 9

    shop.mail_outcome = "sent"
    mails, pings = shop.run(7)

    assert (mails, shop.health.deliveries) == ([ENDED], ())
    assert pings >= 6


def test_interrupted_mail_is_repeated_with_its_id(shop):
    shop.mail_outcome, shop.dead = "hangs", {"s1r1"}
    shop.run(4)

    shop.mail_outcome = "sent"
    shop.elect("it1")

    assert shop.run(1) == ([BEGUN], 0)
    assert shop.attempts == [shop.attempts[0]] * 2


def test_store_that_takes_no_writes(shop):
    """The mail goes out once, and is recorded as soon as that is possible."""
    shop.group.holds, shop.dead = True, {"s1r1"}
    assert shop.run(8) == ([BEGUN], 0)

    shop.group.holds = False
    shop.group.commit()
    shop.run(1)
    shop.elect("it1")

    assert shop.run(4) == ([], 0)


def test_store_that_cannot_be_read_stops_the_pings(shop):
    shop.store.read_error = ApiError("unavailable", "no majority")
    assert shop.run(4) == ([], 0)

    shop.store.read_error = None
    assert shop.run(2) == ([], 2)


def test_shop_without_mail_logs_and_pings(shop):
    shop.elect("it1", has_mail=False)
    shop.dead = {"s1r1"}
    assert shop.run(4) == ([], 0)
    shop.dead = set()

    assert shop.run(5) == ([], 1)
    assert [formatEvent(each).partition(":")[0] for each in shop.log] == [
        "a problem has begun",
        "a problem has ended",
    ]


@pytest.mark.parametrize(
    ("name", "orders", "age", "failed", "is_problem"),
    [
        (CUSTOMERS, "aabb", 3600, 0, False),  # Two full mailboxes.
        (CUSTOMERS, "abc", 600, 0, False),  # Greylisting.
        (CUSTOMERS, "abc", 3600, 1, False),  # Mistyped addresses.
        (CUSTOMERS, "abc", 3600, 0, True),
        (OWNER, "a", 3600, 0, True),
    ],
)
def test_late_mails(shop, name, orders, age, failed, is_problem):
    shop.store.propose(UpdateSubscriber(name))
    since = shop.store.now() - age
    for place, order in enumerate(orders):
        shop.store.propose(
            RecordMailFailure(name, place, order, 1, "placed", since, "no", 0, failed)
        )

    shop.run(1 / 6)

    assert [each.name for each in shop.health.deliveries] == [name] * is_problem


UNREACHABLE, DISK = "customers cannot reach the shop", "a disk is filling up"


def test_url_is_a_problem_once_it_has_worked_under_any_leader():
    shop = AlertingShop(url="https://127.0.0.1:1")
    shop.url_failure = "connection refused"
    assert shop.run(5) == ([], 5)
    shop.url_failure, entries = None, len(shop.group.entries)
    assert shop.run(3) == ([], 3)
    assert len(shop.group.entries) == entries + 1

    shop.url_failure = "connection refused"
    shop.elect("it1")
    assert shop.run(5) == ([f"Problem: {UNREACHABLE}"], 0)

    shop.url = "https://127.0.0.1:2"  # This one has never worked.
    shop.elect("it2")
    assert shop.run(6) == ([f"Resolved: {UNREACHABLE}"], 2)
    assert set(shop.pings) <= set(shop.requests)


@pytest.mark.parametrize(
    ("term_at", "is_rehearsal", "is_mailed"),
    [
        (lambda seconds: 0, False, True),
        (lambda seconds: 1 + seconds // 170, False, True),
        (lambda seconds: 1 + (seconds > 300), False, False),
        (lambda seconds: 0, True, False),
    ],
    ids=["no leader", "leaders that crash", "one failover", "rehearsal"],
)
def test_watchdog_mails_what_no_leader_can(shop, term_at, is_rehearsal, is_mailed):
    async def group_statuses(group):
        term = term_at(shop.clock.seconds())
        return [Status("it0", "a:1", group, "alive", "leader" if term else "-", term)]

    shop.job.on_step_down()
    health, disks = shop.health, [DiskStatus("/db", 0, 100)]
    health.cluster.group_statuses = group_statuses
    health.disks = SimpleNamespace(statuses=lambda: disks)
    health.environment = memory_seams(shop.clock, counting_bytes())
    health.environment.outside.decide(is_rehearsal=is_rehearsal)
    send = AlertMailer(shop, "me@shop.test", SettingsCache(ShopConfig())).send
    watchdog = DiskWatchdog(health, "it", "a:1", send, Logger(observer=shop.log.append))
    watchdog.start()

    shop.mail_outcome = "refused"
    shop.run(4)
    shop.mail_outcome = "sent"
    assert shop.run(20)[0] == [f"Problem: {DISK}"] * is_mailed
    disks[0] = DiskStatus("/db", 50, 100)
    assert shop.run(20)[0] == [f"Resolved: {DISK}"] * is_mailed
    watchdog.stop()
