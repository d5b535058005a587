"""``request_reset`` finds accounts by their email address, on every shard."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.accounts.email_lookup import RESET_ACCOUNTS_MAX
from cartnet.shop.accounts.handlers import RESET_MAILS_PER_HOUR_MAX
from tests.shop.market import Market

EMAIL = "ann@example.org"


class Shop(Market):
    def __init__(self, **options):
        self.mails, self.links = [], {}
        config = ShopConfig(url="https://shop.example")
        super().__init__(config, mail_link=self._record, **options)

    def _record(self, address, username, link, *, has_bought):
        self.mails.append((username, address))
        self.links[username] = link

    def sign_up(self, shard, username, email):
        session = self.log_in(shard, username)
        self.ask("change_account", session, email=email, password="correct horse")
        return session

    def request(self, email=EMAIL):
        response = self.ask("request_reset", email=email)
        self.run(1)
        return response


@pytest.fixture
def shop():
    shop = Shop()
    yield shop
    shop.stop()


def test_each_account_with_the_address_or_name_gets_a_link(shop):
    shop.sign_up("s1", "ann", "Ann@Example.org")
    shop.sign_up("s2", "annie", EMAIL)
    shop.sign_up("s2", EMAIL, "moved@example.org")
    shop.sign_up("s1", "bob", "bob@example.org")
    shop.ask("change_account", shop.ask("create_guest")["session"], email=EMAIL)

    assert shop.request("ANN@example.org") == shop.request("nobody@example.org") == {}

    assert sorted(shop.mails) == [
        ("ann", "Ann@Example.org"),
        (EMAIL, "moved@example.org"),
        ("annie", EMAIL),
    ]
    assert "@" not in repr(shop.acts[-2:])


def test_the_link_sets_the_password(shop):
    shop.ask("create_account", username="ann", password="lost words", email=EMAIL)
    shop.request()

    login = {"username": "ann", "password": "some new words"}
    shop.ask("reset_password", reset_token=shop.links["ann"].split("/")[-1], **login)

    assert shop.ask("login", **login)["session"]


def test_the_response_waits_for_no_commit(shop, monkeypatch):
    shop.sign_up("s1", "ann", EMAIL)
    store = shop.groups["s1"].members["s1r0"]
    monkeypatch.setattr(store, "propose", lambda _: Deferred())
    before = shop.clock.seconds()

    shop.ask("request_reset", email=EMAIL)

    assert shop.clock.seconds() - before < 1


def test_an_account_has_one_limit_for_its_name_and_its_address(shop):
    shop.ask("create_account", username="ann", password="lost words", email=EMAIL)
    for _ in range(RESET_MAILS_PER_HOUR_MAX):
        shop.request()
        shop.ask("request_reset", username="ann")
    assert len(shop.mails) == RESET_MAILS_PER_HOUR_MAX


def test_older_accounts_of_strangers_do_not_crowd_out_a_buyer(shop):
    for number in range(RESET_ACCOUNTS_MAX):
        shop.sign_up("s1", f"eve{number}", EMAIL)
    zoe = shop.sign_up("s1", "zoe", EMAIL)
    shop.ask("add_to_cart", zoe, item="A", quantity=1)
    order = shop.ask("checkout", zoe)["id"]
    shop.ask("mark_order", shop.operator, order=order, delivery="shipped")

    shop.request()

    assert (shop.mails[0][0], len(shop.mails)) == ("zoe", RESET_ACCOUNTS_MAX)


def test_a_silent_shard_makes_the_call_unavailable(shop, monkeypatch):
    store = shop.groups["s2"].members["s2r0"]
    monkeypatch.setattr(store, "read", lambda *_, **__: Deferred())
    with pytest.raises(ApiError) as caught:
        shop.request()
    assert caught.value.code == "unavailable"


@pytest.mark.parametrize("args", [{}, {"username": "ann", "email": EMAIL}])
def test_exactly_one_argument_is_needed(shop, args):
    with pytest.raises(ApiError, match="either username or email"):
        shop.ask("request_reset", **args)
