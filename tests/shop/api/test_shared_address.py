"""Rate limits for a client address that many shoppers share."""

import msgspec
import pytest
from twisted.internet.defer import DeferredList
from twisted.internet.task import deferLater

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.routes import REGISTRATIONS_PER_MINUTE_MAX
from cartnet.shop.api.throttle import LOGIN_FAILURES_PER_MINUTE_MAX
from cartnet.shop.discounts.guess_limit import CODE_GUESSES_PER_MINUTE_MAX
from tests.shop.api.balancer_fixture import FakeCaller
from tests.shop.market import Market

ANN = {"username": "ann", "password": "correct horse"}


@pytest.fixture
def market(request):
    market = Market(ShopConfig(address_limit=getattr(request, "param", ())))
    market.caller = FakeCaller("192.0.2.7")
    yield market
    market.stop()


def outcome(market, *call, **args):
    try:
        market.ask(*call, **args)
    except ApiError as error:
        return error.code
    return "ok"


def test_quoted_code_survives_the_guesses_of_others(market):
    for code in ("REAL", "OTHER"):
        market.ask("put_discount", market.operator, code=code, amount=1)
    ann, eve = market.log_in("s1", "ann"), market.log_in("s2", "eve")
    market.ask("add_to_cart", ann, item="A", quantity=1)
    market.ask("quote", ann, discount_code="real")

    for number in range(CODE_GUESSES_PER_MINUTE_MAX):
        assert outcome(market, "quote", eve, discount_code=f"X{number}") == "not_found"

    assert outcome(market, "quote", eve, discount_code="REAL") == "rate_limited"
    assert outcome(market, "quote", ann, discount_code="OTHER") == "rate_limited"
    assert market.ask("quote", ann, discount_code="real")["total"] == 99
    assert market.ask("checkout", ann, discount_code="REAL")["total"] == 99


@pytest.mark.parametrize(
    ("market", "limit"),
    [
        ((), REGISTRATIONS_PER_MINUTE_MAX),
        ((("create_guest", 40), ("create_account", 40)), 40),
        ((("create_guest", 3), ("create_account", 3)), 3),
    ],
    indirect=["market"],
)
def test_limits_on_guests_and_accounts_are_configurable(market, limit):
    guests = [outcome(market, "create_guest") for _ in range(limit + 1)]
    accounts = [
        outcome(market, "create_account", **{**ANN, "username": f"user{number}"})
        for number in range(limit + 1)
    ]

    assert guests == accounts == [*["ok"] * limit, "rate_limited"]


def guesses(count):
    """Return wrong credentials, with names that are spread over both shards."""
    return [{"username": f"user{n}", "password": "wrong guess"} for n in range(count)]


def test_failed_logins_are_counted_across_shards(market):
    market.ask("create_account", **ANN)
    device = market.ask("login", **ANN)["session"]
    other = market.ask("create_guest")["session"]
    limit = LOGIN_FAILURES_PER_MINUTE_MAX

    outcomes = [outcome(market, "login", **each) for each in guesses(limit + 4)]

    assert outcomes == ["unauthenticated"] * limit + ["rate_limited"] * 4
    for session in (None, other, "s1.forged"):
        assert outcome(market, "login", session, **ANN) == "rate_limited"
    assert outcome(market, "login", device, **ANN) == "ok"
    market.caller, shared = FakeCaller("192.0.2.8"), market.caller
    assert outcome(market, "login", **ANN) == "ok"
    market.caller = shared
    market.run(61)
    assert outcome(market, "login", **ANN) == "ok"


def test_guesses_sent_at_once_get_no_more_answers(market, monkeypatch):
    """Even the right guess is not confirmed once the limit has been reached."""
    market.ask("create_account", **ANN)
    limit = LOGIN_FAILURES_PER_MINUTE_MAX
    for name in ("s1", "s2"):
        client = market.clients[name]

        def call_slowly(*args, call=client.call, **options):
            return deferLater(market.clock, 0.1, call, *args, **options)

        monkeypatch.setattr(client, "call", call_slowly)

    attempts = [
        market.router.call(
            Request(1, "login", msgspec.Raw(msgspec.json.encode(each))), market.caller
        )
        for each in (*guesses(limit + 4), ANN)
    ]
    results = market.wait(DeferredList(attempts, consumeErrors=True))

    outcomes = ["ok" if ok else result.value.code for ok, result in results]
    assert outcomes == ["unauthenticated"] * limit + ["rate_limited"] * 5
