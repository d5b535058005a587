"""``login`` takes an account's email address, and does not reveal who has one."""

from base64 import b32decode

import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.api.throttle import LOGIN_FAILURES_BEFORE_DELAY
from cartnet.shop.shards.clients import ShardClients
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of, reason_of

pytestmark = pytest.mark.standard

EMAIL = "kim@example.com"


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()


def password_of(username):
    return f"the password of {username}"


def register(shop, username, email=EMAIL, password=None):
    password = password or password_of(username)
    shop.ask("create_account", username=username, password=password, email=email)
    shop.run(2)  # Creation times are in whole seconds.


def log_in(shop, name, owner, **args):
    return shop.ask("login", username=name, password=password_of(owner), **args)


@pytest.mark.parametrize(
    "email", [EMAIL, "o'brien@example.com", f"{'k' * 60}@example.com", "jörg@müller.de"]
)
def test_the_address_logs_in_whatever_its_case(shop, email):
    register(shop, "kim", email)

    login = log_in(shop, email.upper(), "kim")

    assert login["user"] == shop.ask("whoami", login["session"])["user"] == "kim"
    assert code_of(log_in, shop, email, "eve") == "unauthenticated"


def test_a_real_username_wins_until_its_account_is_deleted(shop):
    register(shop, "kim")
    register(shop, EMAIL, "other@example.com")

    assert log_in(shop, EMAIL, EMAIL)["user"] == EMAIL
    assert code_of(log_in, shop, EMAIL, "kim") == "unauthenticated"
    shop.staff("delete_account", user=EMAIL)
    assert log_in(shop, EMAIL, "kim")["user"] == "kim"


def test_three_accounts_are_tried_and_buyers_come_first(shop):
    names = ["one", "two", "three", "four", "buyer"]
    for name in names:
        register(shop, name)
    shop.pay(shop.buy(log_in(shop, "buyer", "buyer")["session"]))

    for name in "buyer", "one", "two":
        assert log_in(shop, EMAIL, name)["user"] == name
    assert code_of(log_in, shop, EMAIL, "three") == "unauthenticated"


def test_two_matches_ask_for_the_username_and_open_no_session(shop):
    for name in "kim", "kimberley":
        register(shop, name, password=password_of("both"))

    assert reason_of(log_in, shop, EMAIL, "both") == "several_accounts"
    assert shop.staff("get_account", user="kim")["sessions"] == 0


def test_the_second_factor_is_still_needed(shop):
    register(shop, "kim")
    shop.staff("put_staff", user="kim", rights=["orders"])
    session = log_in(shop, "kim", "kim")["session"]
    secret = shop.ask("begin_totp", session, password=password_of("kim"))["secret"]
    app = TOTP(b32decode(secret), 6, SHA1(), 30)
    code = app.generate(shop.environment.wall()).decode()
    spare = shop.ask("confirm_totp", session, code=code)["recovery_codes"][0]

    assert reason_of(log_in, shop, EMAIL, "kim") == "code_required"
    assert log_in(shop, EMAIL, "kim", code=spare)["user"] == "kim"


def test_the_address_is_no_way_round_the_accounts_limit(shop):
    register(shop, "kim")
    for _ in range(LOGIN_FAILURES_BEFORE_DELAY):
        code_of(log_in, shop, "kim", "eve")

    assert code_of(log_in, shop, EMAIL, "kim") == "unauthenticated"


def test_failures_look_alike_however_many_accounts_have_the_address(shop, monkeypatch):
    addresses = [f"{count}@example.com" for count in range(4)]
    for count, address in enumerate(addresses):
        for number in range(count):
            register(shop, f"kim{count}{number}", address)
    register(shop, "named@example.com")
    verify = Passwords.verify

    async def verify_slowly(*args):
        is_correct = await verify(*args)
        await pause(shop.clock, 0.1)
        return is_correct

    monkeypatch.setattr(Passwords, "verify", verify_slowly)

    def guess(address):
        started_at = shop.clock.seconds()
        with pytest.raises(ApiError) as caught:
            log_in(shop, address, "eve")
        seconds = round(shop.clock.seconds() - started_at, 1)
        return caught.value.code, caught.value.message, seconds

    def guess_until_limited(address):
        shop.run(60)  # The client's own limit is per minute.
        return [guess(address) for _ in range(LOGIN_FAILURES_BEFORE_DELAY + 1)]

    first, *others = map(guess_until_limited, (*addresses, "named@example.com"))
    assert (first[0][0], first[-1][0]) == ("unauthenticated", "rate_limited")
    assert others == [first] * 4


def test_a_shard_that_is_down_hides_only_its_own_accounts(shop, monkeypatch):
    register(shop, "kim")
    home = shop.ask("whoami", log_in(shop, "kim", "kim")["session"])["shard"]
    assigned = ShardClients.assigned

    async def unless_down(self, name, deadline):
        if name != home:
            raise ApiError("unavailable", "down")
        return await assigned(self, name, deadline)

    monkeypatch.setattr(ShardClients, "assigned", unless_down)

    assert log_in(shop, EMAIL, "kim")["user"] == "kim"
    for address in EMAIL, "nobody@example.com":
        assert reason_of(log_in, shop, address, "eve") == "accounts_unreachable"
