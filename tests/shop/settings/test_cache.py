"""Tests of a process's copy of the settings, and of the feed that it follows."""

import msgspec
import pytest
from msgspec.structs import replace
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS, WATCH_KEEPALIVE_SECONDS
from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.settings.cache import SETTINGS_WAIT_SECONDS, SettingsCache
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.feed import SettingsEvent
from cartnet.shop.settings.file_warning import FileWarning
from cartnet.shop.settings.model import Settings
from tests.shop.market import Sink

FILE = ShopConfig(name="File")


def encode(value):
    return msgspec.Raw(msgspec.json.encode(value))


def saved(version, name=None):
    return Settings(version=version, name=name or f"Version {version}")


class ScriptedInventory:
    """A started cache, and the inventory that it follows.

    :ivar reads: The cache's unanswered reads at the leader.
    """

    def __init__(self, config=FILE):
        self.clock = Clock()
        self.reads = []
        self.failovers = 0
        self.cache = SettingsCache(config)
        self.cache.start(self, self.clock)

    def call(self, call, args, *, resend):
        self.reads.append(Deferred())
        return self.reads[-1]

    def watch(self, call, resume, on_event):
        self._on_event = on_event
        return self

    def fail_over(self):
        self.failovers += 1

    def push(self, settings, *, stale=False):
        self._on_event(encode(SettingsEvent(settings, stale, versions.NEWEST)))

    def answer(self, settings):
        self.reads.pop().callback(encode(settings))

    def refuse(self, code):
        self.reads.pop().errback(ApiError(code, "refused"))

    def request(self):
        """Return a list that gets the shop's name once a request may go on."""
        names = []
        waiting = Deferred.fromCoroutine(self.cache.get())
        waiting.addCallback(lambda settings: names.append(settings.name))
        return names


@pytest.fixture
def inventory():
    return ScriptedInventory()


def test_start_waits_for_the_leader_if_a_replica_has_no_settings(inventory):
    names = inventory.request()
    inventory.push(None)
    assert names == []

    inventory.answer(saved(1))

    assert names == ["Version 1"]
    assert not inventory.clock.getDelayedCalls()


def test_start_needs_no_leader_if_a_replica_has_settings(inventory):
    names = inventory.request()
    inventory.push(saved(3), stale=True)
    assert names == ["Version 3"]


def test_own_file_applies_until_the_first_save(inventory):
    inventory.answer(Settings(name="The leader's file"))
    assert inventory.request() == ["File"]


def test_file_stands_in_while_the_inventory_is_down(inventory):
    names = inventory.request()
    inventory.refuse("unavailable")
    assert names == []

    inventory.clock.advance(SETTINGS_WAIT_SECONDS)

    assert names == inventory.request() == ["File"]
    inventory.push(saved(1))
    assert inventory.request() == ["Version 1"]


def test_lagging_replica_does_not_undo_a_change(inventory):
    inventory.answer(saved(2))

    for lagging in (saved(1), None):
        inventory.push(lagging)
        assert inventory.cache.current == saved(2)
        inventory.answer(saved(2))

    assert inventory.cache.current == saved(2)


@pytest.mark.parametrize("restored", [None, saved(1), saved(2, "Saved again")])
def test_restored_settings_replace_newer_ones(inventory, restored):
    inventory.answer(saved(2))
    inventory.push(restored)
    inventory.refuse("timeout")

    inventory.push(restored)
    inventory.answer(restored or Settings())

    assert inventory.cache.current == (restored or inventory.cache.from_file)


def test_slow_read_does_not_undo_a_change(inventory):
    inventory.cache.advance(encode(saved(2)))
    inventory.answer(saved(1))
    assert inventory.cache.current == saved(2)


def test_cache_leaves_a_replica_that_keeps_having_no_leader(inventory):
    for stale in (True, False, True):
        inventory.push(saved(1), stale=stale)
    assert inventory.failovers == 0
    inventory.push(saved(1), stale=True)
    assert inventory.failovers == 1


def test_other_processes_follow_a_change(market):
    other = SettingsCache(FILE)
    other.start(market.clients["it"], market.clock)

    market.change_settings(name="Saved")
    market.run(0.1)

    assert other.current.name == "Saved"


def test_forwarding_process_needs_no_feed_to_see_its_change(market):
    market.settings.stop()
    market.change_settings(name="Saved")
    assert market.ask("get_shop")["name"] == "Saved"


def test_feed_catches_up_after_failed_reads_and_a_full_connection(market):
    sink, replica = Sink(), market.groups["it"].members["it0"]
    replica.read_error = ApiError("unavailable", "the database is down")
    watch = market.wait(market.clients["it"].dispatch("watch_settings", {}))
    subscription = watch.subscribe(sink)
    market.run(0.1)
    replica.read_error = None
    market.run(FEED_RETRY_SECONDS)
    assert [(each["saved"], each["stale"]) for each in sink.events] == [(None, False)]

    sink.room = 0
    market.change_settings(name="First")
    market.change_settings(name="Second")
    market.run(0.1)
    sink.room = 10
    subscription.wake()
    market.run(0.1)
    assert [event["saved"]["name"] for event in sink.events[1:]] == ["Second"]

    market.groups["it"].elect(None)
    market.run(WATCH_KEEPALIVE_SECONDS)
    assert sink.events[-1]["stale"]


def test_process_warns_once_about_the_keys_that_its_file_sets_in_vain():
    config = ShopConfig(name="File", currency="JPY", decimals=0, terms=Terms(tax=810))
    events = []
    warning = FileWarning("shop.ini")
    replicas = [ScriptedInventory(config), ScriptedInventory(config)]
    for replica in replicas:
        warning.follow(replica.cache, Logger(observer=events.append))
    same = replace(replicas[0].cache.from_file, version=1, timezone="Asia/Tokyo")

    for replica in replicas:
        replica.push(same)
    assert events == []
    for replica in replicas:
        replica.push(replace(same, version=2, currency="EUR", decimals=2, tax=None))

    (event,) = events
    assert formatEvent(event).startswith("shop.ini: [shop] currency, tax: ignored")


@pytest.mark.parametrize("has_stripe", [False, True])
def test_process_warns_once_if_cards_are_on_without_keys(has_stripe):
    replica, events = ScriptedInventory(ShopConfig()), []
    warning = FileWarning("shop.ini", has_stripe=has_stripe)
    warning.follow(replica.cache, Logger(observer=events.append))

    for version, method in enumerate(["on_delivery", "stripe", "stripe"], 1):
        methods = (PaymentMethod(method),)
        replica.push(Settings(version=version, payment_methods=methods))
        assert len(events) == (method == "stripe" and not has_stripe)

    assert all("no [stripe] section" in formatEvent(each) for each in events)


def test_earlier_orders_get_the_first_currency_that_is_saved(market):
    session = market.log_in("s1", "ann")
    order = market.order(session)["id"]

    for currency in ("EUR", "USD"):
        market.change_settings(currency=currency)
        market.run(2)
        assert market.ask("get_order", session, order=order)["currency"] == "EUR"
