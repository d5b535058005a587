"""Checkouts are a problem only if they keep failing through the shop's own fault."""

from types import SimpleNamespace

import pytest
from twisted.internet.defer import CancelledError, Deferred, fail, succeed
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cartnet.base.errors import CODES, ApiError
from cartnet.base.stripe_api import StripeUnavailableError
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.checkout.failures import CheckoutFailures

LOCKED = ApiError("unavailable", "it is locked")
EMPTY = ApiError("empty_cart", "the cart is empty")
TEXT = (
    "Checkouts keep failing on shard s1 at the step checkout, most recently with the"
    ' error "it is locked".'
)
FAULTS = ["unavailable", "overloaded", "timeout", "internal"]


class Shop:
    def __init__(self):
        self.clock = Clock()
        self.failures = CheckoutFailures(self.clock)
        shards = {"s1", "s2"}
        steps = {"checkout": shards, "get_cart": shards, "login": None}
        self.routes = {
            call: self.failures.wrap(call, lambda context: context.result, among)
            for call, among in steps.items()
        }
        self.routes["view_order"] = self.failures.wrap(
            "view_order", lambda context: context.result, shards, needs_session=False
        )

    def begin(
        self, result, session="s1.ann", address="10.0.0.1", call="checkout", stale=False
    ):
        """Begin a call, and return the list that receives its outcome."""
        route, seen = self.routes[call], []
        context = SimpleNamespace(
            result=result,
            request=SimpleNamespace(session=session, stale=stale),
            caller=SimpleNamespace(address=address),
        )
        Deferred.fromCoroutine(route(context)).addBoth(seen.append)
        return seen

    def time_out_together(self, addresses):
        """Begin a checkout from each address, and fail them all three seconds later."""
        results = [Deferred() for _ in addresses]
        for result, address in zip(results, addresses, strict=True):
            self.begin(result, address=address)
        self.clock.advance(3)
        for result in results:
            result.errback(LOCKED)

    def check_out(self, outcome, session="s1.ann", **options):
        """Make one call, whose outcome must reach the caller unchanged."""
        result = fail(outcome) if isinstance(outcome, Exception) else succeed(outcome)
        seen = self.begin(result, session, **options)
        assert (seen[0].value if isinstance(seen[0], Failure) else seen[0]) is outcome

    def repeat(self, outcome, seconds, session="s1.ann", **options):
        for _ in range(seconds):
            self.check_out(outcome, session, **options)
            self.clock.advance(1)

    def wait(self, minutes):
        self.clock.advance(60 * minutes)
        return self.failures.describe()


@pytest.fixture
def shop():
    return Shop()


@pytest.mark.parametrize("error", [*(ApiError(c, "no") for c in FAULTS), KeyError("k")])
def test_a_minute_of_faults_is_a_problem_until_the_next_sale(shop, error):
    shop.repeat(error, 60)
    assert shop.wait(0) == ""
    shop.check_out(error)
    assert "keep failing on shard s1" in shop.wait(0)

    shop.check_out("an order")
    assert shop.wait(0) == ""


@pytest.mark.parametrize(
    "error",
    [
        *(ApiError(code, "no") for code in sorted(CODES - {*FAULTS})),
        still_upgrading("this shard", "omit the address"),
        CancelledError(),
        ApiError("unavailable", "create it again", {"reason": "account_lost"}),
        StripeUnavailableError("That is the problem `stripe`."),
    ],
)
def test_rejections_are_no_problem(shop, error):
    shop.repeat(error, 300)

    assert shop.wait(0) == ""


@pytest.mark.parametrize("session", [None, "s9.made-up", "nonsense"])
def test_made_up_sessions_are_no_problem(shop, session):
    shop.repeat(LOCKED, 300, session)

    assert shop.wait(0) == ""


def test_other_shards_sales_and_rejections_hide_nothing(shop):
    for _ in range(61):
        shop.check_out("an order", "s2.bob")
        shop.check_out(EMPTY, "s1.eve")
        shop.repeat(LOCKED, 1)

    assert shop.wait(0) == TEXT


def test_success_of_another_step_hides_nothing(shop):
    for _ in range(61):
        shop.check_out("a cart", call="get_cart")
        shop.repeat(LOCKED, 1)

    assert shop.wait(0) == TEXT


def test_failures_of_different_steps_do_not_add_up(shop):
    for call in shop.routes:
        shop.repeat(LOCKED, 30, call=call)

    assert shop.wait(0) == ""


def test_steps_of_one_shard_share_a_sentence(shop):
    shop.repeat(ApiError("timeout", "earlier"), 61, call="get_cart")
    shop.repeat(LOCKED, 61)

    assert shop.wait(0) == TEXT.replace("step checkout", "steps checkout, get_cart")


def test_step_without_a_shard_ignores_the_session(shop):
    for session in (None, "s1.ann", "s9.made-up"):
        shop.repeat(LOCKED, 21, session, call="login")
    assert "Checkouts keep failing at the step login," in shop.wait(0)

    shop.check_out("a session", "s2.bob", call="login")
    assert shop.wait(0) == ""


def test_private_links_are_watched_without_a_session(shop):
    shop.repeat(LOCKED, 61, None, call="view_order")

    assert "Checkouts keep failing at the step view_order," in shop.wait(0)


def test_stale_reads_of_a_shard_neither_begin_nor_end_a_problem(shop):
    shop.repeat(LOCKED, 300, call="get_cart", stale=True)
    assert shop.wait(0) == ""

    shop.repeat(LOCKED, 61, call="get_cart")
    shop.check_out("an old cart", call="get_cart", stale=True)
    assert "at the step get_cart" in shop.wait(0)


@pytest.mark.parametrize("minutes", [0.5, 5, 120])
def test_three_attempts_of_rare_customers_are_enough(shop, minutes):
    for _ in range(2):
        shop.check_out(LOCKED)
        assert shop.wait(minutes) == ""
    shop.check_out(LOCKED)

    assert shop.wait(0) == TEXT


def test_two_failovers_without_a_sale_are_no_problem(shop):
    for _ in range(2):
        shop.repeat(LOCKED, 10)
        assert shop.wait(5) == ""


def test_daily_failovers_are_no_problem(shop):
    for _ in range(10):
        shop.repeat(LOCKED, 50)
        assert shop.wait(0) == ""
        shop.wait(24 * 60)


def test_flood_that_times_out_is_no_problem_and_hides_none(shop):
    for _ in range(30):
        shop.time_out_together(["10.0.0.1"] * 101)
    assert shop.wait(0) == ""

    for _ in range(21):
        shop.time_out_together(["10.0.0.1"] * 101 + ["10.0.0.2"])
    assert shop.wait(0) == TEXT


def test_past_flood_hides_nothing_although_its_address_is_never_idle(shop):
    waiting = Deferred()
    shop.begin(waiting)
    shop.time_out_together(["10.0.0.1"] * 101)

    shop.repeat(LOCKED, 61)

    assert shop.wait(0) == TEXT
    waiting.callback("an order")


@pytest.mark.parametrize(
    "addresses", [["10.0.0.1"] * 100, [f"10.0.1.{n}" for n in range(200)]]
)
def test_outage_of_a_busy_shop_is_no_flood(shop, addresses):
    for _ in range(21):
        shop.time_out_together(addresses)

    assert shop.wait(0) == TEXT


def test_problem_ends_in_an_idle_shop_and_later_if_it_returns(shop):
    for minutes in (10, 20, 40):
        shop.repeat(LOCKED, 61)
        assert shop.wait(minutes - 1) == TEXT
        assert shop.wait(1) == ""

    shop.repeat(LOCKED, 10)  # A failover does not bring it back.
    assert shop.wait(0) == ""
    shop.check_out("an order")
    shop.repeat(LOCKED, 61)
    assert shop.wait(10) == ""
