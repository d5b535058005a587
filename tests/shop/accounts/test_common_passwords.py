"""Common passwords are reported at login, and refused for staff on request."""

from __future__ import annotations

import sys

import pytest

from cartnet.shop.accounts.common_passwords import is_common
from tests.shop import market
from tests.shop.orders.cases import MarketCase

RARE = "a few plain words"
CHANGE = {"password": "password", "new_password": "iloveyou"}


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
        shop.ask("change_password", login["session"], **CHANGE)
        login = shop.ask("login", username="operator", password="iloveyou")
        assert login["common_password"]
    finally:
        shop.stop()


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

    def test_programs_may_use_one(self) -> None:
        self.assertEqual(self.ask("get_rights", self.jess), {"rights": ["orders"]})
        self.ask("change_password", self.jess, **CHANGE)
        self.ask("reset_password", **self.reset_args())

    def test_customers_may_use_one(self) -> None:
        self.ask("put_staff", self.operator, user="jess", rights=[])
        self.ask("change_password", self.jess, refuse_common=True, **CHANGE)
        self.ask("reset_password", refuse_common=True, **self.reset_args())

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

    def test_a_wrong_link_does_not_reveal_staff(self) -> None:
        args = self.reset_args() | {"refuse_common": True, "reset_token": "x" * 43}
        self.assertEqual(self.refused("reset_password", None, **args), "not_found")
