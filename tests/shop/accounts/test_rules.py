"""Tests for the state machine rules of accounts and sessions."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import SESSION_SECONDS_MAX
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import (
    CloseSession,
    CreateAccount,
    OpenSession,
    SetOperatorPassword,
)
from cartnet.shop.accounts.results import (
    AccountCreated,
    AccountExists,
    SessionClosed,
    SessionOpened,
)
from cartnet.shop.accounts.rules import SESSIONS_PER_USER_MAX, WRONG_CREDENTIALS
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.carts.commands import RemoveFromCart
from cartnet.shop.sessions import rules as sessions
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests.shop.log_fixture import LogFixture, inventory, shard


def session_user(group: LogFixture, session: str) -> str | None:
    return group.read(lambda c: sessions.session_user(c, session, group.time))


class AccountTests(SynchronousTestCase):
    def test_created_once(self) -> None:
        """The first creation wins, and later ones get its hash to verify against."""
        group = shard()

        first = group.do(CreateAccount("ada", "hash-1", "key-1"))
        again = group.do(CreateAccount("ada", "hash-2", "key-1"))
        another = group.do(CreateAccount("ada", "hash-3", "key-2"))
        keyless = group.do(CreateAccount("ada", "hash-3", None))

        self.assertEqual(first, AccountCreated("ada"))
        self.assertEqual(again, AccountExists("ada", "hash-1", same_key=True))
        self.assertEqual(another, AccountExists("ada", "hash-1", same_key=False))
        self.assertEqual(keyless, AccountExists("ada", "hash-1", same_key=False))
        self.assertEqual(
            group.read(lambda c: accounts.find(c, "ada")),
            AccountRow("ada", "hash-1", "key-1", group.time),
        )

    def test_no_key_is_not_the_same_key(self) -> None:
        """Two creations without an idempotency key are not treated as a retry."""
        group = shard()
        group.do(CreateAccount("ada", "hash-1", None))

        again = group.do(CreateAccount("ada", "hash-2", None))

        self.assertEqual(again, AccountExists("ada", "hash-1", same_key=False))

    def test_operator_password_is_set_only_once(self) -> None:
        """Only a replacement changes the operator's password, and it ends sessions."""
        group = inventory()

        created = group.do(SetOperatorPassword("hash-1"))
        repeated = group.do(SetOperatorPassword("hash-2"))
        group.do(OpenSession("operator", "hash-1", "session"))
        self.assertEqual(session_user(group, "session"), "operator")
        replaced = group.do(SetOperatorPassword("hash-3", replace=True))

        self.assertEqual(created, AccountCreated("operator"))
        self.assertEqual(repeated, AccountExists("operator", "hash-1", same_key=False))
        self.assertEqual(replaced, AccountCreated("operator"))
        self.assertIsNone(session_user(group, "session"))
        self.assertEqual(
            group.do(OpenSession("operator", "hash-1", "next")), WRONG_CREDENTIALS
        )


class SessionTests(SynchronousTestCase):
    def test_opens_and_closes(self) -> None:
        """A session is valid from login until logout."""
        group = shard()
        group.do(CreateAccount("ada", "hash", None))

        opened = group.do(OpenSession("ada", "hash", "session"))
        self.assertEqual(session_user(group, "session"), "ada")
        closed = group.do(CloseSession("session"))

        self.assertEqual(opened, SessionOpened("ada"))
        self.assertEqual(closed, SessionClosed())
        self.assertIsNone(session_user(group, "session"))
        self.assertEqual(group.do(CloseSession("session")), UNAUTHENTICATED)

    def test_password_changed_meanwhile(self) -> None:
        """A login fails if the hash that it was verified against has since changed."""
        group = shard()
        group.do(CreateAccount("ada", "hash", None))

        self.assertEqual(
            group.do(OpenSession("ada", "former", "session")), WRONG_CREDENTIALS
        )
        self.assertEqual(
            group.do(OpenSession("bob", "hash", "session")), WRONG_CREDENTIALS
        )
        self.assertIsNone(session_user(group, "session"))

    def test_repeated_login(self) -> None:
        """The same login proposed twice opens one session."""
        group = shard()
        session = group.log_in("ada")

        again = group.do(OpenSession("ada", "hash-of-ada", session))

        self.assertEqual(again, SessionOpened("ada"))
        self.assertEqual(len(group.replica.rows("sessions")), 1)

    def test_expires_by_log_time(self) -> None:
        """An expired session is rejected by commands and reads, and is then deleted."""
        group = shard()
        session = group.log_in("ada")

        group.time += SESSION_SECONDS_MAX - 1
        self.assertNotEqual(
            group.do(RemoveFromCart(session, None, "A")), UNAUTHENTICATED
        )
        group.time += 1

        self.assertIsNone(session_user(group, session))
        self.assertEqual(group.do(RemoveFromCart(session, None, "A")), UNAUTHENTICATED)
        self.assertEqual(group.replica.rows("sessions"), [])

    def test_oldest_session_ends_at_the_limit(self) -> None:
        """A login beyond the limit ends that user's oldest session, and no other."""
        group = shard()
        others = group.log_in("bob")
        for number in range(SESSIONS_PER_USER_MAX):
            group.log_in("ada", f"session-{number}")
        self.assertEqual(session_user(group, "session-0"), "ada")

        group.log_in("ada", "one-more")

        self.assertIsNone(session_user(group, "session-0"))
        self.assertEqual(session_user(group, "session-1"), "ada")
        self.assertEqual(session_user(group, "one-more"), "ada")
        self.assertEqual(session_user(group, others), "bob")


class ExtendedSessionTests(SynchronousTestCase):
    """Sessions with an idle timeout, which expire unless they are extended."""

    def test_maximum_lifetime_still_applies(self) -> None:
        """An extension neither exceeds the maximum lifetime nor revives a session."""
        group = inventory()
        session = group.log_in_operator()
        for _ in range(4):
            self.assertEqual(session_user(group, session), "operator")
            group.do(ExtendSession(session, SESSION_SECONDS_MAX // 2))
            group.time += SESSION_SECONDS_MAX // 4
        group.do(ExtendSession(session, 60))

        self.assertIsNone(session_user(group, session))

    def test_idle_session_is_deleted_on_time(self) -> None:
        """A shortened session is deleted on time, despite a later cached expiry."""
        group = shard()
        group.do(ExtendSession(group.log_in("ada"), 60))
        group.do(OpenSession("ada", "hash-of-ada", "another", seconds=30))
        for remaining in (1, 0):
            group.time += 30
            group.do(CloseSession("nobody's"))
            self.assertEqual(len(group.replica.rows("sessions")), remaining)
