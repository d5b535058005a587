"""Checks that features are declared completely, and that mistakes fail early."""

from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest

import cartnet.shop
from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Omittable
from cartnet.shop.api.call import Call
from cartnet.shop.assembly import definitions, machines
from cartnet.shop.assembly.definitions import CALLS, downgrade_arguments
from cartnet.shop.machines.machine import RuleTable
from cartnet.shop.pages import calls as pages
from cartnet.shop.pages import machine as pages_machine
from cartnet.shop.routing.routes import Routes
from tests.shop.market import Market

CALL_MODULES = sorted(
    f"cartnet.shop.{path.parent.name}.calls"
    for path in Path(cartnet.shop.__path__[0]).glob("*/calls.py")
)


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


@pytest.mark.parametrize("module", CALL_MODULES)
def test_every_defined_call_is_registered(module):
    defined = [v for v in vars(import_module(module)).values() if isinstance(v, Call)]
    assert defined
    assert [call.name for call in defined if CALLS.get(call.name) is not call] == []


def test_every_call_is_served_by_its_group(market):
    served = {
        "shard": market.calls["s1"]._dispatcher.serves,
        "inventory": market.calls["it"]._dispatcher.serves,
        "balancer": market.directory._dispatcher.serves,
    }
    # The market stores no pictures.
    missing = [
        name
        for name, call in CALLS.items()
        if "picture" not in name and not all(served[kind](name) for kind in call.kinds)
    ]
    assert missing == []


def test_command_without_a_rule_fails_at_import():
    class Forgotten(Command, frozen=True, tag="forgotten"):
        __module__ = "cartnet.shop.pages.commands"

    try:
        with pytest.raises(AssertionError, match="Forgotten is in no Part"):
            machines.check_completeness()
    finally:
        Forgotten.__module__ = __name__
    machines.check_completeness()


def test_command_with_two_rules_is_refused():
    with pytest.raises(AssertionError, match="PutPage has two rules"):
        RuleTable([pages_machine.INVENTORY, pages_machine.INVENTORY])


def test_clients_can_never_name_the_staff_member():
    class Unmarked(Arguments, frozen=True):
        by: str | None = None

    with pytest.raises(AssertionError, match="must annotate by as Trusted"):
        Call("act", Unmarked, "staff", group="inventory", right="orders")


def test_query_cannot_pretend_to_check_a_session():
    with pytest.raises(AssertionError, match="needs a handler"):
        replace(pages.LIST_PAGES, group="session", access="shopper")


@pytest.mark.parametrize(
    ("group", "access"),
    [("session", "staff"), ("inventory", "shopper"), ("order", "user")],
)
def test_no_default_route_skips_a_check(market, group, access):
    call = replace(pages.PREVIEW_PAGE, group=group, access=access)
    with pytest.raises(AssertionError, match="needs a route of its own"):
        Routes(market.router._forwarder).find(call)


def test_argument_is_omitted_only_from_the_call_that_marks_it(monkeypatch):
    """An older inventory must reject an item's tax, not store the item without it."""
    old, new = versions.OLDEST_SERVED, versions.OLDEST_SERVED + 1
    monkeypatch.setitem(definitions._OMITTABLE, "take", {"tax": Omittable(new)})

    assert downgrade_arguments(old, "take", {"index": 1, "tax": 5}) == {"index": 1}
    assert downgrade_arguments(new, "take", {"tax": 5}) == {"tax": 5}
    assert downgrade_arguments(old, "put_item", {"tax": "5"}) == {"tax": "5"}
