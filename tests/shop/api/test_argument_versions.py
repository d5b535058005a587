"""New calls and arguments shut out older releases without a rule of their own."""

from types import SimpleNamespace
from typing import Annotated, Literal

import msgspec
import pytest
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.configuration import load
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.annotations import Needs, Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.assembly import definitions
from cartnet.shop.shards.release_gate import ReleaseGate
from tests.shop.memory import memory_seams, quiet

OLD, NEW = versions.OLDEST_SERVED, versions.OLDEST_SERVED + 1


class Line(Arguments, frozen=True):
    item: str
    gift: Annotated[str, Since(NEW)] | None = None


class Parcel(Arguments, frozen=True):
    lines: tuple[Line, ...] = ()
    by_room: dict[str, Line] | None = None
    note: Annotated[str, Since(OLD)] = ""
    copies: Annotated[int, Since(NEW)] = 1
    sizes: Annotated[tuple[str, ...], Since(NEW)] = ("M",)
    labels: Annotated[tuple[str, ...], Since(NEW)] | msgspec.UnsetType = msgspec.UNSET
    ways: tuple[Literal["post"] | Annotated[Literal["drone"], Since(NEW)], ...] = ()
    route: Annotated[Trusted[str], Since(NEW)] | None = None


def define(access="staff", **options):
    defaults = {"group": "inventory", "right": "orders", "audit": "staff"}
    return Call("send", Parcel, access, **defaults | options)


WRITE = define()

UNUSED = [
    ({}, {}),
    ({"note": "older"}, {"note": "older"}),
    ({"copies": 1, "sizes": ["M"], "labels": []}, {}),
    ({"lines": [{"item": "A", "gift": ""}]}, {"lines": [{"item": "A"}]}),
    (
        {"by_room": {"a": {"item": "A", "gift": None}}},
        {"by_room": {"a": {"item": "A"}}},
    ),
    ({"ways": ["post"]}, {"ways": ["post"]}),
]
"""Requests that use nothing new, each with the form that an older process gets."""

USED = [
    {"copies": 0},
    {"sizes": []},  # Dropping this would bring back the default.
    {"labels": ["fragile"]},
    {"lines": [{"item": "A"}, {"item": "B", "gift": "For Ann"}]},
    {"by_room": {"a": {"item": "A", "gift": "For Ann"}}},
    {"ways": ["post", "drone"]},
]


def result_of(work):
    outcome = []
    Deferred.fromCoroutine(work).addBoth(outcome.append)
    return outcome[0]


def shut_out_by(call, given, *, is_staff=True):
    """Send a request through the gate, and return the version that it has required."""
    topology, required = load().topology, []
    gate = ReleaseGate(
        topology, dict.fromkeys(g.name for g in topology.groups), Clock()
    )

    async def require(version, deadline):
        required.append(version)

    async def handle(context):
        return list(required)

    async def check(context):
        return is_staff

    gate.require = require
    args = msgspec.convert(given, call.arguments)
    route = gate.wrap(call, handle, check)
    return result_of(route(RequestContext(None, None, call, args, 3.0)))


@pytest.mark.parametrize("given", USED)
def test_a_new_value_shuts_out_older_releases_before_the_write(given):
    assert shut_out_by(WRITE, given) == [NEW]


@pytest.mark.parametrize("given", [*(each for each, _ in UNUSED), {"route": "north"}])
def test_default_empty_and_internal_values_shut_nobody_out(given):
    assert shut_out_by(WRITE, given) == []


@pytest.mark.parametrize("access", ["staff", "operator", "user"])
def test_a_new_write_shuts_out_the_releases_that_lack_it(access):
    assert shut_out_by(define(access, since=NEW), {}) == [NEW]
    assert shut_out_by(define(access, since=OLD), {}) == []


@pytest.mark.parametrize(
    "call",
    [
        define(since=NEW, audit=None),
        define(since=NEW, http="GET /parcels"),
        define(since=NEW, is_export=True),
        define("shopper", since=NEW, right=None),
    ],
)
def test_reads_and_customers_calls_shut_nobody_out(call):
    assert shut_out_by(call, USED[0]) == []


def test_a_customer_shuts_nobody_out_with_a_call_that_staff_share():
    assert shut_out_by(define("user", since=NEW), USED[0], is_staff=False) == []


@pytest.mark.parametrize(
    ("given", "older"), [*UNUSED, *((each, each) for each in USED)]
)
def test_an_older_process_gets_only_the_new_values_that_matter(
    given, older, monkeypatch
):
    monkeypatch.setitem(definitions.CALLS, WRITE.name, WRITE)
    encoded = msgspec.Raw(msgspec.json.encode(given))

    assert definitions.downgrade_arguments(OLD, WRITE.name, encoded) == older
    assert definitions.downgrade_arguments(NEW, WRITE.name, encoded) is encoded


def dispatch(version, given, call=WRITE):
    """Return the arguments that a group's handler sees, or the failure."""
    group = SimpleNamespace(name="it", kind="inventory")
    store = SimpleNamespace(version=version, group=group)
    dispatcher = Dispatcher(
        store, memory_seams(Clock(), bytes), 3.0, quiet(), pytest.fail
    )

    async def handle(context):
        return msgspec.json.decode(msgspec.json.encode(context.args))

    dispatcher.serve(call, handle)
    request = Request(id=1, call="send", args=msgspec.Raw(msgspec.json.encode(given)))
    outcome = []
    dispatcher.dispatch(request, SimpleNamespace(trusted=True)).addBoth(outcome.append)
    return outcome[0]


@pytest.mark.parametrize(("given", "older"), UNUSED)
def test_a_group_with_an_older_follower_drops_unused_arguments(given, older):
    assert dispatch(OLD, given) == older


@pytest.mark.parametrize("given", USED)
def test_a_group_with_an_older_follower_refuses_new_values(given):
    error = dispatch(OLD, given).value

    assert isinstance(error, ApiError)
    assert (error.code, error.details) == ("unavailable", {"upgrading": True})
    assert dispatch(NEW, given) == given


def test_a_group_with_an_older_follower_refuses_a_new_call():
    call = define(since=NEW)

    assert dispatch(OLD, {}, call).value.details == {"upgrading": True}
    assert isinstance(dispatch(NEW, {}, call), dict)


class Conditional(Arguments, frozen=True):
    if_empty: Annotated[bool | None, Needs(NEW, "the condition")] = None


@pytest.mark.parametrize("value", [False, True])
def test_an_argument_that_needs_a_format_waits_for_it_and_shuts_nobody_out(value):
    options = {"group": "inventory", "right": "orders", "audit": "staff"}
    call, given = Call("send", Conditional, "staff", **options), {"if_empty": value}

    error = dispatch(OLD, given, call).value

    assert error.code == "unavailable"
    assert error.details == {"upgrading": True, "argument": "if_empty"}
    assert "omit the condition" in error.message
    assert dispatch(OLD, {}, call).get("if_empty") is None
    assert dispatch(NEW, given, call) == given
    assert shut_out_by(call, given) == []


def test_a_capability_is_available_from_its_version_on():
    capability = versions.Capability(NEW)

    assert [capability.is_available(each) for each in (OLD, NEW)] == [False, True]
