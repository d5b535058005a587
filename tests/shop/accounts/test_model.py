# ruff: noqa: RUF001 (these tests use confusable letters)
"""Checks accounts, sessions and their erasure against a simple model."""

from dataclasses import dataclass, field

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.contact import Contact
from cartnet.base.limits import SESSION_SECONDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts.commands import (
    ChangeAccount,
    CloseSession,
    CreateAccount,
    CreateGuest,
    CreateResetToken,
    DeleteAccount,
    EndSessions,
    OpenSession,
    SetPassword,
)
from cartnet.shop.accounts.results import AccountCreated, AccountDeleted, AccountExists
from cartnet.shop.accounts.shard_rules import RESET_SECONDS_MAX
from cartnet.shop.accounts.usernames import skeleton
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    Shortage,
)
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.orders import contacts
from cartnet.shop.orders.commands import MarkOrder
from cartnet.shop.sessions.rules import session_user
from tests import examples
from tests.shop.log_fixture import shard

pytestmark = pytest.mark.standard

NAMES = st.sampled_from(("copa", "сора", "zoë", "ada@example.com"))
CHOICES = st.integers(0, 1000)
CONTACT = contacts.encode(Contact("Ann", "ann@example.com"))


@dataclass
class ModelAccount:
    """The model of an account. ``password`` is its hash, which is empty for a guest."""

    password: str
    email: str | None = None
    sessions: dict[str, int] = field(default_factory=dict)
    resets: dict[str, int] = field(default_factory=dict)
    orders: dict[str, str] = field(default_factory=dict)


class AccountModel(RuleBasedStateMachine):
    """Applies random account commands to both a shard and the model."""

    def __init__(self) -> None:
        super().__init__()
        self.group = shard()
        self.users: dict[str, ModelAccount] = {}
        self.counter = 0
        self.pending: list[tuple[str, CheckoutBegun]] = []

    def unique(self, prefix: str) -> str:
        self.counter += 1
        return f"{prefix}-{self.counter}"

    def assert_result(
        self, answer: CommandResult, *expected: CommandResult | str
    ) -> None:
        """Assert that a result, or its rejection code, is one of ``expected``."""
        found = answer.code if isinstance(answer, CommandRejected) else answer
        assert found in expected, (answer, expected)

    def chosen(self, choice: int) -> str:
        return sorted(self.users)[choice % len(self.users)]

    @rule(name=NAMES)
    def create(self, name: str) -> None:
        """Among confusable names, only the first gets an account."""
        looks = skeleton(name)
        command = CreateAccount(name, self.unique("hash"), None, f"{name}@x", looks)
        alike = [each for each in self.users if skeleton(each) == looks]
        answer = self.group.do(command)
        if alike:
            assert isinstance(answer, AccountExists)
            assert answer.user == alike[0]
        else:
            self.assert_result(answer, AccountCreated(name))
            self.users[name] = ModelAccount(command.password_hash, f"{name}@x")

    @rule(name=NAMES, is_right=st.booleans())
    def log_in(self, name: str, is_right: bool) -> None:
        user, session = self.users.get(name), self.unique("session")
        known = user.password if user and is_right else "another"
        answer = self.group.do(OpenSession(name, known, session))
        if user is None or not is_right:
            self.assert_result(answer, "unauthenticated")
        else:
            user.sessions[session] = self.group.time + SESSION_SECONDS_MAX

    @rule(is_fresh=st.booleans())
    def come_as_guest(self, is_fresh: bool) -> None:
        name, session = self.unique("~guest"), self.unique("session")
        self.group.do(CreateGuest(name, session, is_fresh))
        ends_at = self.group.time + SESSION_SECONDS_MAX
        self.users[name] = ModelAccount("", None, {session: ends_at})

    @rule(name=NAMES, knows=st.booleans(), again=st.booleans(), choice=CHOICES)
    def set_password(self, name: str, knows: bool, again: bool, choice: int) -> None:
        """A change needs the old password, and ends all sessions but the caller's."""
        user = self.users.get(name)
        was = user.password if user and knows else "another"
        own_session = (
            sorted(user.sessions)[choice % len(user.sessions)]
            if (user and user.sessions)
            else None
        )
        command = SetPassword(name, self.unique("hash"), was=was, session=own_session)
        answer = self.group.do(command)
        if user is None or not knows:
            self.assert_result(answer, "not_found" if user is None else "conflict")
            return
        assert not isinstance(answer, CommandRejected)
        self._set_model_password(user, command.password_hash, own_session)
        if again:
            assert self.group.do(command) == answer

    def _set_model_password(
        self, user: ModelAccount, password: str, keep: str | None
    ) -> None:
        user.password = password
        user.sessions = {s: at for s, at in user.sessions.items() if s == keep}
        user.resets = {}

    @rule(name=NAMES)
    def allow_reset(self, name: str) -> None:
        token = self.unique("token")
        self.group.do(CreateResetToken(name, token))
        if name in self.users:
            ends_at = self.group.time + RESET_SECONDS_MAX
            self.users[name].resets[token] = ends_at

    @rule(name=NAMES, owner=NAMES, choice=CHOICES)
    def reset(self, name: str, owner: str, choice: int) -> None:
        """A reset token works once, for its own account, until it expires."""
        tokens = sorted(self.users[owner].resets) if owner in self.users else []
        token = tokens[choice % len(tokens)] if tokens else "none"
        command = SetPassword(name, self.unique("hash"), reset=token)
        answer = self.group.do(command)
        user = self.users.get(name)
        if user is None or user.resets.get(token, 0) <= self.group.time:
            self.assert_result(answer, "not_found")
        else:
            assert not isinstance(answer, CommandRejected)
            self._set_model_password(user, command.password_hash, None)

    @rule(name=NAMES)
    def change(self, name: str) -> None:
        answer = self.group.do(ChangeAccount(name, None))
        if name in self.users:
            self.users[name].email = None
        else:
            self.assert_result(answer, "not_found")

    @rule(seconds=st.sampled_from((1, RESET_SECONDS_MAX, SESSION_SECONDS_MAX // 2)))
    def wait(self, seconds: int) -> None:
        self.group.time += seconds
        self.group.do(EndSessions("nobody"))
        for name, user in list(self.users.items()):
            for session, ends_at in list(user.sessions.items()):
                if ends_at <= self.group.time:
                    self._end_session(name, session)

    def _end_session(self, name: str, session: str) -> None:
        del self.users[name].sessions[session]
        if name.startswith("~"):
            self._erase_guest(name)

    def _erase_guest(self, name: str) -> None:
        """Erase a guest from the model, keeping only their orders."""
        user = self.users[name]
        user.password = "gone"
        if not user.orders:
            del self.users[name]

    @precondition(lambda self: self.users)
    @rule(choice=CHOICES, everywhere=st.booleans())
    def log_out(self, choice: int, everywhere: bool) -> None:
        name = self.chosen(choice)
        sessions = sorted(self.users[name].sessions)
        if everywhere:
            self.group.do(EndSessions(name))
        else:
            del sessions[1:]
            for session in sessions:
                self.group.do(CloseSession(session))
        for session in sessions:
            self._end_session(name, session)

    @precondition(lambda self: self.users)
    @rule(choice=CHOICES, knows_contact=st.booleans())
    def check_out(self, choice: int, knows_contact: bool) -> None:
        """A guest must give contact details to check out."""
        name = self.chosen(choice)
        if not self.users[name].sessions:
            return
        session = min(self.users[name].sessions)
        self.group.do(AddToCart(session, self.unique("key"), "A", 1))
        contact = CONTACT if knows_contact else None
        begin = BeginCheckout(session, self.unique("key"), None, None, contact, contact)
        answer = self.group.do(begin)
        if isinstance(answer, CheckoutBegun):
            assert knows_contact or not name.startswith("~")
            self.pending.append((name, answer))
            self.users[name].orders[answer.order] = "pending"
        elif name.startswith("~") and not knows_contact:
            self.assert_result(answer, "bad_request") if not self._is_frozen(
                name
            ) else None

    def _is_frozen(self, name: str) -> bool:
        return "pending" in self.users[name].orders.values()

    @precondition(lambda self: self.pending)
    @rule(is_taken=st.booleans(), is_shipped=st.booleans())
    def decide(self, is_taken: bool, is_shipped: bool) -> None:
        name, begun = self.pending.pop(0)
        orders = self.users[name].orders
        if is_taken:
            lines = tuple(
                AllocatedLine(line.item, "Apple", line.quantity, 7)
                for line in begun.lines
            )
            total = sum(line.quantity * line.price for line in lines)
            taken = Allocated(lines, total, self.group.time)
            self.group.do(FinishCheckout(begun.order, taken))
            orders[begun.order] = "open"
            if is_shipped:
                mark = MarkOrder(None, None, begun.order, "shipped", by="staff")
                self.group.do(mark)
                orders[begun.order] = "shipped"
            return
        refused = OutOfStock((Shortage("A", 1, 0),))
        self.group.do(FinishCheckout(begun.order, refused))
        del orders[begun.order]
        if self.users[name].password == "gone" and not orders:
            del self.users[name]

    @precondition(lambda self: self.users)
    @rule(choice=CHOICES)
    def delete(self, choice: int) -> None:
        """An account with open orders cannot be deleted."""
        name = self.chosen(choice)
        answer = self.group.do(DeleteAccount(name))
        if set(self.users[name].orders.values()) <= {"shipped"}:
            self.assert_result(answer, AccountDeleted(done=True))
            del self.users[name]
        else:
            self.assert_result(answer, "conflict")

    @invariant()
    def sessions_match_the_model(self) -> None:
        time = self.group.time
        for name, user in self.users.items():
            for session in user.sessions:
                found = self.group.read(lambda t, s=session: session_user(t, s, time))
                assert found == name
        rows = self.group.replica.rows("sessions")
        known = {s for user in self.users.values() for s in user.sessions}
        assert {row[0] for row in rows} == known

    @invariant()
    def erased_users_leave_no_data(self) -> None:
        """No table contains data of erased users."""
        rows = self.group.replica.rows
        frozen = {name for name, _ in self.pending}
        present = {n for n, each in self.users.items() if each.password != "gone"}
        passwords = {row[0]: row[1] for row in rows("accounts")}
        assert present <= set(passwords) <= present | frozen
        assert all(passwords[n] == self.users[n].password for n in present)
        assert {row[0] for row in rows("carts")} <= present | frozen
        assert {row[1] for row in rows("remembered_keys")} <= present | frozen
        assert {row[1] for row in rows("resets")} <= present
        assert {row[1] for row in rows("look_alikes")} <= present
        text = repr(self.group.replica.tables())
        for name, order in (
            (n, o) for n, each in self.users.items() for o in each.orders
        ):
            assert name in text
            assert order in text
        if not self.users:
            assert "ann@example.com" not in text

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


class AccountModelTests(SynchronousTestCase):
    def test_accounts_match_the_model(self) -> None:
        """Sessions and stored data match the model, and all replicas agree."""
        run_state_machine_as_test(
            AccountModel, settings=examples(60, stateful_step_count=40)
        )
