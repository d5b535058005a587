"""A common password withholds staff rights, and is refused for staff on request."""

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack
from unittest import mock

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.accounts import logins, operator, rules
from cartnet.shop.accounts.common_passwords import is_common
from cartnet.shop.sessions.users import RIGHTS
from tests.shop import market
from tests.shop.orders.cases import MarketCase
from tests.shop.refusals import code_of

RARE = "a few plain words"
CHANGE = {"password": "password", "new_password": "iloveyou"}
STAFF_CALLS: dict[str, dict[str, object]] = {
    "change_item": {"item": "A", "price": 1},
    "list_items": {},
    "get_account": {"user": "ann"},
    "create_reset": {"user": "ann"},
    "list_order_events": {},
    "watch_orders": {},
}
OPERATOR_CALLS: dict[str, dict[str, object]] = {
    "create_token": {"name": "spare", "rights": ["orders"]},
    "put_staff": {"user": "nobody", "rights": ["orders"]},
    "list_staff": {},
    "require_totp": {"required": False},
}


def test_the_lists() -> None:
    for each in ("password", "12345678", "QWERTYUIOP", "admin123", "Summer2026!"):
        assert is_common(each), each
    for each in ("00000000", "87654321", "abcdefgh", "testtest", "Admin@123"):
        assert is_common(each), each
    for each in (RARE, "password tree mill", "k3x9vq2m", "\n" * 8, "пароль дня"):
        assert not is_common(each), each
    assert "zxcvbn" not in sys.modules


def test_only_the_configured_password_is_exempt(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(market, "PASSWORD", "password")
    shop = market.Market()
    try:
        login = shop.ask("login", username="operator", password="password")
        assert "common_password" not in login
        assert shop.ask("get_rights", login["session"]) == {"rights": list(RIGHTS)}
        shop.ask("change_password", login["session"], **CHANGE)
        login = shop.ask("login", username="operator", password="iloveyou")
        assert login["common_password"]
    finally:
        shop.stop()


class OldShop(market.Market):
    """A shop that checks no password until it is upgraded, as in release 0.13.0."""

    def __init__(self) -> None:
        self.unchecked = ExitStack()
        self.unchecked.enter_context(without_list())
        for module in rules, operator:
            self.unchecked.enter_context(
                mock.patch.object(module, "may_have_old_sessions", return_value=False)
            )
        super().__init__(version=versions.V14)


@pytest.fixture
def old_shop() -> Iterator[OldShop]:
    shop = OldShop()
    yield shop
    shop.stop()
    shop.unchecked.close()


def without_list() -> AbstractContextManager[object]:
    return mock.patch.object(logins, "is_common", return_value=False)


def upgrade(shop: OldShop) -> None:
    for group in shop.groups.values():
        group.upgrade(versions.NEWEST)
    shop.unchecked.close()
    shop.calls["it"].on_step_down()
    shop.calls["it"].on_elected()
    shop.run(2)


def log_in(shop: market.Market, username: str, password: str) -> str:
    return str(shop.ask("login", username=username, password=password)["session"])


@pytest.mark.parametrize(("password", "rights"), [("password", []), (RARE, ["orders"])])
def test_staff_log_in_once_after_the_upgrade(
    old_shop: OldShop, password: str, rights: list[str]
) -> None:
    shop = old_shop
    shop.ask("create_account", username="kim", password=password)
    shop.ask("put_staff", shop.operator, user="kim", rights=["orders"])
    older = log_in(shop, "kim", password)
    shop.ask("find_orders", older)

    upgrade(shop)
    assert code_of(shop.ask, "find_orders", older) == "unauthenticated"
    newer = log_in(shop, "kim", password)

    for session in older, newer:
        assert shop.ask("get_rights", session)["rights"] == rights


def test_the_upgrade_logs_out_nobody_else(old_shop: OldShop) -> None:
    shop = old_shop
    shop.ask("create_account", username="ann", password="password")
    customer = log_in(shop, "ann", "password")
    token = shop.ask("create_token", shop.operator, name="till", rights=["orders"])

    upgrade(shop)

    assert shop.ask("get_rights", customer) == {"rights": []}
    assert shop.order(customer)["user"] == "ann"
    shop.ask("find_orders", token["token"])
    shop.ask("list_staff", shop.operator)  # It has the configured password.


def test_an_operator_who_chose_a_password_is_logged_out_once(
    old_shop: OldShop,
) -> None:
    shop, older = old_shop, old_shop.operator
    shop.ask("change_password", older, password=market.PASSWORD, new_password=RARE)
    shop.run(2)
    shop.ask("list_staff", older)

    upgrade(shop)
    assert code_of(shop.ask, "list_staff", older) == "unauthenticated"
    newer = log_in(shop, "operator", RARE)
    shop.calls["it"].on_step_down()
    shop.calls["it"].on_elected()
    shop.run(2)

    shop.ask("list_staff", newer)


class CommonPasswordTests(MarketCase):
    def setUp(self) -> None:
        super().setUp()
        self.ask = ask = self.market.ask
        ask("create_account", username="jess", password="password")
        ask("put_staff", self.operator, user="jess", rights=["orders"])
        self.jess = ask("login", username="jess", password="password")["session"]

    def reset_args(self) -> dict[str, object]:
        token = self.ask("create_reset", self.operator, user="jess")["token"]
        return {"username": "Jess", "reset_token": token, "password": "football"}

    def assert_withheld(self, session: str, rights: list[str]) -> None:
        expected = {"rights": [], "withheld": rights, "common_password": True}
        self.assertEqual(self.ask("get_rights", session), expected)
        with self.assertRaises(ApiError) as caught:
            self.ask("find_orders", session)
        self.assertEqual(caught.exception.code, "forbidden")
        self.assertEqual(caught.exception.details, {"reason": "common_password"})

    def test_staff_have_no_rights(self) -> None:
        self.ask("put_staff", self.operator, user="jess", rights=list(RIGHTS))
        self.assert_withheld(self.jess, list(RIGHTS))
        order = self.market.order(self.ann)["id"]
        for call in ("get_order", "cancel_order"):
            self.assertEqual(self.refused(call, self.jess, order=order), "not_found")
        for call, args in STAFF_CALLS.items():
            self.assertEqual(self.refused(call, self.jess, **args), "forbidden", call)
        self.assertEqual(self.market.order(self.jess)["user"], "jess")

    def test_only_a_rare_password_gives_the_rights(self) -> None:
        self.ask("change_password", self.jess, **CHANGE)
        self.assert_withheld(self.jess, ["orders"])
        self.ask("change_password", self.jess, password="iloveyou", new_password=RARE)
        self.assertEqual(self.ask("get_rights", self.jess), {"rights": ["orders"]})
        self.ask("find_orders", self.jess)
        self.ask("change_password", self.jess, password=RARE, new_password="football")
        self.assert_withheld(self.jess, ["orders"])

    def test_a_reset_to_a_common_password_gives_no_rights(self) -> None:
        self.ask("reset_password", **self.reset_args())
        login = self.ask("login", username="jess", password="football")
        self.assert_withheld(login["session"], ["orders"])

    def test_the_operator_has_no_rights(self) -> None:
        operator, rare = self.operator, market.PASSWORD
        self.ask("change_password", operator, password=rare, new_password="football")
        self.assert_withheld(operator, list(RIGHTS))
        for call, args in (STAFF_CALLS | OPERATOR_CALLS).items():
            self.assertEqual(self.refused(call, operator, **args), "forbidden", call)
        self.ask("change_password", operator, password="football", new_password=RARE)
        self.ask("list_staff", operator)
        self.ask("find_orders", operator)

    def test_colleagues_are_not_told(self) -> None:
        account = self.ask("get_account", self.operator, user="jess")
        self.assertNotIn("common_password", account)

    def test_older_sessions_lose_their_rights_at_the_next_login(self) -> None:
        self.ask("create_account", username="kim", password="password")
        self.ask("put_staff", self.operator, user="kim", rights=["orders"])
        with without_list():
            older = self.ask("login", username="kim", password="password")["session"]
        self.ask("find_orders", older)
        self.ask("login", username="kim", password="password")
        self.assert_withheld(older, ["orders"])

    def test_programs_may_set_one(self) -> None:
        self.ask("change_password", self.jess, **CHANGE)
        self.ask("reset_password", **self.reset_args())

    def test_the_storefront_refuses_one_to_customers_too(self) -> None:
        self.ask("put_staff", self.operator, user="jess", rights=[])
        for call, session, args in (
            ("change_password", self.jess, CHANGE),
            ("reset_password", None, self.reset_args()),
            ("create_account", None, {"username": "lou", "password": "password"}),
        ):
            code = self.refused(call, session, refuse_common=True, **args)
            self.assertEqual(code, "bad_request")
        self.ask("create_account", username="lou", password=RARE, refuse_common=True)

    def test_staff_cannot_change_to_one(self) -> None:
        args = CHANGE | {"refuse_common": True}
        for required in (False, True):
            self.ask("require_totp", self.operator, required=required)
            for session in (self.jess, self.operator):
                code = self.refused("change_password", session, **args)
                self.assertEqual(code, "bad_request")

    def test_a_refused_reset_keeps_its_link(self) -> None:
        args = self.reset_args() | {"refuse_common": True}
        self.assertEqual(self.refused("reset_password", None, **args), "bad_request")
        self.ask("reset_password", **args | {"password": RARE})
        login = self.ask("login", username="jess", password=RARE)
        self.assertEqual(set(login), {"session", "user"})
