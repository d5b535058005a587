"""Tests for the state machine rules of API tokens and staff rights."""

from unittest.mock import ANY

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts import staff_rules
from cartnet.shop.accounts.commands import (
    CreateToken,
    EndSessions,
    OpenSession,
    PutStaff,
    RemoveToken,
    SetPassword,
)
from cartnet.shop.accounts.results import Staff, StaffMember, Tokens
from cartnet.shop.accounts.staff_rules import STAFF_MAX, TOKENS_MAX
from cartnet.shop.catalogue import rules as shop
from cartnet.shop.catalogue.commands import PutItem
from cartnet.shop.catalogue.results import InventoryChanged
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from tests.shop.log_fixture import inventory

DAY = 24 * 3_600


class TokenTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.group = inventory()
        self.operator = self.group.log_in_operator()

    def create(
        self, name: str, *rights: str, token: str | None = None
    ) -> CommandResult:
        return self.group.do(
            CreateToken(self.operator, None, name, rights, 2, token or f"hash-{name}")
        )

    def put(self, session: str, key: str | None = None) -> CommandResult:
        return self.group.do(PutItem(session, key, "D", "Dates", 5, 7))

    def code(self, answer: CommandResult) -> str:
        assert isinstance(answer, CommandRejected), answer
        return answer.code

    def test_token_has_only_its_rights(self) -> None:
        self.create("prices", "catalogue")
        self.create("parcels", "orders")

        self.assertIsInstance(self.put("hash-prices"), InventoryChanged)
        self.assertEqual(self.code(self.put("hash-parcels")), "forbidden")
        self.assertEqual(self.code(self.put("hash-other")), "unauthenticated")
        another = CreateToken("hash-prices", None, "x", ("orders",), 2, "hash-x")
        self.assertEqual(self.code(self.group.do(another)), "forbidden")

    def test_idempotency_keys_are_per_token(self) -> None:
        """Two API clients that use the same key get their own responses."""
        self.create("a", "catalogue")
        self.create("b", "catalogue")
        self.put("hash-a", "k")

        answer = self.group.do(PutItem("hash-b", "k", "E", "Eggs", 5, 7))

        self.assertIsInstance(answer, InventoryChanged)
        self.assertIsNotNone(self.group.read(lambda tables: shop.find(tables, "E")))

    def test_token_expires_or_is_removed(self) -> None:
        """An expired or removed token is invalid, and its name can be reused."""
        self.create("a", "orders")
        self.create("b", "orders")
        self.assertEqual(self.code(self.create("a", "orders", token="new")), "conflict")
        self.group.do(RemoveToken(self.operator, None, "a"))
        self.assertIsNone(self.find("hash-a"))
        self.assertIsNotNone(self.find("hash-b"))
        self.assertIsInstance(self.create("a", "orders", token="new"), Tokens)

        self.group.time += 2 * DAY

        self.assertIsNone(self.find("hash-b"))
        gone = RemoveToken(self.operator, None, "c")
        self.assertEqual(self.code(self.group.do(gone)), "not_found")

    def test_creation_is_idempotent(self) -> None:
        """Repeating the command, as after a lost response, returns the same result."""
        first = self.create("a", "orders")

        self.assertEqual(self.create("a", "orders"), first)

    def test_token_limit(self) -> None:
        """The number of tokens is limited, but expired ones do not count."""
        for number in range(TOKENS_MAX):
            self.create(f"t{number}", "orders")
        self.assertEqual(self.code(self.create("more", "orders")), "too_large")
        self.group.time += 2 * DAY

        self.operator = self.group.log_in_operator()
        self.assertIsInstance(self.create("more", "orders"), Tokens)

    def find(self, session: str) -> staff_rules.Principal | None:
        time = self.group.time
        return self.group.read(lambda tables: staff_rules.find(tables, session, time))


class StaffTests(SynchronousTestCase):
    """Customer accounts with staff rights."""

    def setUp(self) -> None:
        self.group = inventory()
        self.operator = self.group.log_in_operator()

    def put(self, user: str, *rights: str, created_at: int = 7) -> CommandResult:
        return self.group.do(PutStaff(self.operator, None, user, rights, created_at))

    def rights(self, user: str, created_at: int) -> tuple[str, ...]:
        return self.group.read(lambda t: staff_rules.rights_of(t, user, created_at))

    def test_rights_are_tied_to_the_account(self) -> None:
        """Rights belong to one account, not to a later account with the same name."""
        self.put("ann", "orders")
        members = self.put("ann", "orders", "customers")

        ann = StaffMember("ann", ("orders", "customers"), ANY)
        self.assertEqual(members, Staff((ann,)))
        self.assertEqual(self.rights("ann", 7), ("orders", "customers"))
        self.assertEqual(self.rights("ann", 8), ())
        self.assertEqual(self.put("ann"), Staff(()))
        self.assertEqual(self.rights("ann", 7), ())

    def test_staff_limit(self) -> None:
        """The number of staff is limited, but existing members can still be changed."""
        for number in range(STAFF_MAX):
            self.put(f"u{number}", "orders")

        self.assertEqual(self.put("one more", "orders"), staff_rules.TOO_MANY_STAFF)
        self.assertIsInstance(self.put("u0", "payments"), Staff)

    def test_operator_sessions_can_be_ended(self) -> None:
        """A new password ends the other sessions, and ``EndSessions`` ends all."""
        self.group.do(OpenSession("operator", "hash-of-operator", "another"))
        change = SetPassword(
            "operator", "new", was="hash-of-operator", session=self.operator
        )
        self.group.do(change)
        results = [
            self.group.do(PutItem(each, None, "D", "Dates", 5, 7))
            for each in (self.operator, "another")
        ]
        self.assertIsInstance(results[0], InventoryChanged)
        self.assertEqual(results[1], UNAUTHENTICATED)
        self.group.do(EndSessions("operator"))
        self.assertEqual(self.put("ann", "orders"), UNAUTHENTICATED)
