"""The gate shuts out older processes once, and only for staff who use a new feature."""

from dataclasses import replace
from typing import Any

import pytest
from twisted.internet.defer import Deferred, fail, succeed

from cartnet.base import versions
from cartnet.base.contact import CONTACT_FIELDS
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import minimum_version
from cartnet.replication.objects.store import ClientProcess, Versions
from cartnet.shop.catalogue import size
from cartnet.shop.discounts.calls import PUT_DISCOUNT
from cartnet.shop.machines.results import NEEDS_VERSION
from tests.shop.market import TIMEOUT, Market

CODE = {"code": "TEN", "percent": "10"}
ITEM = {"item": "A", "name": "Apple", "price": 1, "stock": 1}
PAGE = {"slug": "terms", "title": "Terms", "text": ""}

OLD, NEW = versions.OLDEST_SERVED, versions.OLDEST_SERVED + 1
OLD_CONSOLE = ClientProcess("console", "10.0.0.4", OLD)


@pytest.fixture(autouse=True)
def new_feature(monkeypatch) -> None:
    """Pretend that the previous release lacks discount codes."""
    monkeypatch.setattr(PUT_DISCOUNT, "since", NEW)


class GatedMarket(Market):
    """A shop whose groups record what the gate asks of them.

    :ivar reports: each group's answer about its versions.
    :ivar required: the groups that have logged a minimum version, in order.
    :ivar stalled: a group that does not confirm its minimum version.
    """

    def __init__(self) -> None:
        super().__init__()
        self.reports = dict.fromkeys(self.groups, Versions(NEW))
        self.questions = 0
        self.required: list[str] = []
        self.stalled: str | None = None
        for name, group in self.groups.items():
            member: Any = group.members[group.group.names[0]]
            member.versions = lambda name=name: self._report(name)
            member.require_version = lambda _, name=name: self._require(name)

    def _report(self, name: str) -> Versions:
        self.questions += 1
        return self.reports[name]

    def _require(self, name: str) -> Deferred[None]:
        if name == self.stalled:
            return fail(ApiError("timeout", "no majority"))
        self.required.append(name)
        return succeed(None)

    def attempt(self, call: str, args: Any, session: str | None = None) -> Any:
        """Return a call's response or its error."""
        try:
            return self.ask(call, session or self.operator, key=call, **args)
        except ApiError as error:
            return error


@pytest.mark.parametrize(
    ("call", "args", "is_gated"),
    [
        ("put_discount", CODE, True),
        ("put_page", PAGE, False),
        ("put_item", ITEM | {"requires_shipping": False}, False),
    ],
)
def test_calls(call: str, args: Any, is_gated: bool) -> None:
    market = GatedMarket()
    assert market.attempt(call, args, market.log_in("s1", "ann")).code == "forbidden"
    assert market.questions == 0

    market.attempt(call, args)

    assert market.required == (["lb", "s1", "s2", "it"] if is_gated else [])


def test_costs_nothing_once_passed() -> None:
    """After a restart, one question to the inventory is enough."""
    market = GatedMarket()
    market.reports["it"] = Versions(NEW, minimum=NEW)

    for call in ("put_discount", "put_discount"):
        assert market.attempt(call, CODE)["code"] == "TEN"

    assert (market.questions, market.required) == (1, [])


def test_only_a_new_feature_shuts_out_the_previous_release() -> None:
    market = Market()
    market.ask("put_page", market.operator, **PAGE)
    assert max(each.query(minimum_version) for each in market.groups.values()) <= OLD

    market.ask("put_discount", market.operator, **CODE)
    assert {each.query(minimum_version) for each in market.groups.values()} == {NEW}
    market.stop()


def test_waits_briefly() -> None:
    market = GatedMarket()
    market.reports["s2"] = Versions(NEW, OLD, (OLD_CONSOLE,))
    message = market.attempt("put_discount", CODE).message
    assert f"needs cartnet {versions.RELEASES[NEW]}" in message
    assert "10.0.0.4 (console)" in message
    market.reports["s2"] = Versions(OLD)
    assert "group s2" in market.attempt("put_discount", CODE).message
    assert market.required == []

    market.clock.callLater(1, market.reports.update, {"s2": Versions(NEW)})
    assert market.attempt("put_discount", CODE)["code"] == "TEN"


def test_interrupted_switch_is_repeated() -> None:
    """The caller learns that its own write has not happened."""
    market = GatedMarket()
    market.stalled = "s2"
    assert market.attempt("put_discount", CODE).code == "unavailable"
    assert market.required == ["lb", "s1"]
    assert market.attempt("list_discounts", {}) == {"discounts": []}

    market.stalled = None
    market.attempt("put_discount", CODE)
    assert market.required[2:] == ["lb", "s1", "s2", "it"]


def test_silent_members_leave_time_for_the_write() -> None:
    """A hung host has a member of every group."""
    market = GatedMarket()
    for client in market.clients.values():

        async def call_members(
            call: str, *, timeout: float, ask: Any = client.call_members
        ) -> list[Any]:
            outcomes = await ask(call, timeout=timeout)
            await pause(market.clock, timeout)
            return [*outcomes, ApiError("timeout", "no answer")]

        client.call_members = call_members
    started_at = market.clock.seconds()

    assert market.attempt("put_discount", CODE)["code"] == "TEN"
    assert market.clock.seconds() - started_at < TIMEOUT * 2 / 3
    assert market.questions == len(market.groups)


def test_a_group_can_demand_a_version(monkeypatch) -> None:
    """Only the inventory can tell the need, and its rejection is not remembered."""
    rejection = CommandRejected("too_large", "No room.", {NEEDS_VERSION: NEW})

    def check(tables: Any, *args: Any, **options: Any) -> CommandRejected | None:
        return rejection if minimum_version(tables) < NEW else None

    market = Market()
    monkeypatch.setattr(size, "check", check)

    added = market.ask("put_item", market.operator, key="k", **ITEM | {"item": "D"})
    assert added["items"][-1]["id"] == "D"
    assert market.groups["it"].query(minimum_version) == NEW
    market.stop()


def test_asking_for_a_new_contact_field_shuts_out_the_previous_release(
    monkeypatch,
) -> None:
    field = replace(CONTACT_FIELDS["phone"], since=NEW)
    monkeypatch.setitem(CONTACT_FIELDS, "phone", field)
    market = Market()

    market.ask("change_settings", market.operator, expected_version=0, ask=["name"])
    assert market.groups["it"].query(minimum_version) == OLD
    market.ask("change_settings", market.operator, expected_version=1, ask=["phone"])
    assert market.groups["it"].query(minimum_version) == NEW
    market.stop()


def test_version_of_a_later_release_is_left_to_that_release(monkeypatch) -> None:
    """A process must not shut itself out because a newer group asks for that."""
    later = versions.NEWEST + 1
    rejection = CommandRejected("too_large", "No room.", {NEEDS_VERSION: later})
    market = GatedMarket()
    market.reports = dict.fromkeys(market.groups, Versions(later))
    monkeypatch.setattr(size, "check", lambda *args, **options: rejection)

    assert market.attempt("put_item", ITEM | {"item": "D"}).message == "No room."
    assert market.questions == 0
