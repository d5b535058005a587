"""Tests for changing a customer's password, and for rehashing it at login."""

from typing import Any
from unittest import mock

from argon2 import PasswordHasher

from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import CreateAccount
from cartnet.shop.accounts.passwords import Argon2Hasher, is_weak
from cartnet.shop.api.throttle import LOGIN_FAILURES_BEFORE_DELAY
from tests.shop.api.shard_case import ADA, LEADER, ShardTestCase

NEW = "another password"


class ChangePasswordTests(ShardTestCase):
    """A user changes their own password."""

    def change(self, session: str, password: str = ADA["password"]) -> str:
        """Try to change the password, and return the username or the error code."""
        change = {"password": password, "new_password": NEW}
        if password != ADA["password"]:
            return self.error_of("change_password", change, session=session).code
        return str(self.ok("change_password", change, session=session)["user"])

    def test_change_requires_the_old_password(self) -> None:
        """A change needs the old password, and ends all other sessions."""
        current, other = self.login(), self.ok("login", ADA)["session"]
        self.assertEqual(self.change(current, "wrong password"), "forbidden")

        self.assertEqual(self.change(current), "ada")

        self.assertEqual(self.ok("whoami", session=current)["user"], "ada")
        self.assertEqual(self.error_of("whoami", session=other).code, "unauthenticated")
        self.assertEqual(self.error_of("login", ADA).code, "unauthenticated")
        self.ok("login", {**ADA, "password": NEW})

    def test_guessing_is_slowed_down(self) -> None:
        """A stolen session cannot guess passwords faster than a login can."""
        session = self.login()
        codes = [
            self.change(session, "wrong password")
            for _ in range(LOGIN_FAILURES_BEFORE_DELAY + 1)
        ]

        self.assertEqual(
            codes, ["forbidden"] * LOGIN_FAILURES_BEFORE_DELAY + ["rate_limited"]
        )


class RehashTests(ShardTestCase):
    """A weak hash is replaced at login, the only time that the password is known."""

    def setUp(self) -> None:
        super().setUp()
        # The fake hasher does not produce Argon2 hashes.
        double: Any = self.shop.hasher
        double.hash, double.verify = Argon2Hasher().hash, Argon2Hasher().verify
        hasher = PasswordHasher(time_cost=1, memory_cost=8, parallelism=1)
        self.weak = hasher.hash(ADA["password"])
        command = CreateAccount("ada", self.weak, None)
        self.successResultOf(self.shop.shard.members[LEADER].propose(command))

    def stored_hash(self) -> str:
        account = self.shop.shard.query(lambda tables: accounts.find(tables, "ada"))
        assert account is not None
        return account.password_hash

    def test_login_rehashes_a_weak_password(self) -> None:
        """A login rehashes the password once, and ends no other session."""
        with mock.patch("cartnet.shop.accounts.logins.is_weak", return_value=False):
            before = self.ok("login", ADA)["session"]
        self.assertEqual(self.stored_hash(), self.weak)

        after = self.ok("login", ADA)["session"]

        renewed = self.stored_hash()
        self.assertFalse(is_weak(renewed))
        for session in (before, after):
            self.assertEqual(self.ok("whoami", session=session)["user"], "ada")
        self.ok("login", ADA)
        self.assertEqual(self.stored_hash(), renewed)

    def test_concurrent_rehashing_logins_both_succeed(self) -> None:
        self.shop.shard.holds = True
        logins = [self.shop.send(LEADER, "login", ADA) for _ in range(2)]
        self.shop.shard.commit()
        self.shop.shard.commit()

        for login in logins:
            session = self.successResultOf(login)["session"]
            self.assertEqual(self.ok("whoami", session=session)["user"], "ada")
