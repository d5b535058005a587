# ruff: noqa: RUF001 (these tests use confusable letters)
"""Checks accounts, sessions and their erasure against a simple model."""

from __future__ import annotations

from dataclasses import dataclass, field

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import RESET_SECONDS_MAX, SESSION_SECONDS_MAX
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.usernames import skeleton
from cartnet.shop.machines.commands import (
    AddToCart,
    AllowReset,
    BeginCheckout,
    ChangeAccount,
    CloseSession,
    CreateAccount,
    DeleteAccount,
    EndSessions,
    FinishCheckout,
    MarkOrder,
    OpenGuest,
    OpenSession,
    OrderLine,
    OutOfStock,
    SetPassword,
    Shortage,
    Taken,
)
from cartnet.shop.machines.results import (
    AccountCreated,
    AccountDeleted,
    AccountExists,
    Answer,
    CheckoutBegun,
    Contact,
    Refusal,
)
from cartnet.shop.orders import contacts
from tests import examples
from tests.shop.feeding import shard

NAMES = st.sampled_from(("copa", "сора", "zoë", "ada@example.com"))
CHOICES = st.integers(0, 1000)
CONTACT = contacts.stored(Contact("Ann", "ann@example.com"))


@dataclass
class Person:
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
        self.people: dict[str, Person] = {}
        self.drawn = 0
        self.pending: list[tuple[str, CheckoutBegun]] = []

    def draw(self, what: str) -> str:
        self.drawn += 1
        return f"{what}-{self.drawn}"

    def answers(self, answer: Answer, *expected: Answer | str) -> None:
        """Assert that a result, or its rejection code, is one of ``expected``."""
        found = answer.code if isinstance(answer, Refusal) else answer
        assert found in expected, (answer, expected)

    def chosen(self, choice: int) -> str:
        return sorted(self.people)[choice % len(self.people)]

    @rule(name=NAMES)
    def create(self, name: str) -> None:
        """Among confusable names, only the first gets an account."""
        looks = skeleton(name)
        command = CreateAccount(name, self.draw("hash"), None, f"{name}@x", looks)
        alike = [each for each in self.people if skeleton(each) == looks]
        answer = self.group.do(command)
        if alike:
            assert isinstance(answer, AccountExists)
            assert answer.user == alike[0]
        else:
            self.answers(answer, AccountCreated(name))
            self.people[name] = Person(command.password_hash, f"{name}@x")

    @rule(name=NAMES, is_right=st.booleans())
    def log_in(self, name: str, is_right: bool) -> None:
        person, session = self.people.get(name), self.draw("session")
        known = person.password if person and is_right else "another"
        answer = self.group.do(OpenSession(name, known, session))
        if person is None or not is_right:
            self.answers(answer, "unauthenticated")
        else:
            person.sessions[session] = self.group.time + SESSION_SECONDS_MAX

    @rule()
    def come_as_guest(self) -> None:
        name, session = self.draw("~guest"), self.draw("session")
        self.group.do(OpenGuest(name, session))
        ends_at = self.group.time + SESSION_SECONDS_MAX
        self.people[name] = Person("", None, {session: ends_at})

    @rule(name=NAMES, knows=st.booleans(), again=st.booleans(), choice=CHOICES)
    def set_password(self, name: str, knows: bool, again: bool, choice: int) -> None:
        """A change needs the old password, and ends all sessions but the caller's."""
        person = self.people.get(name)
        was = person.password if person and knows else "another"
        mine = (
            sorted(person.sessions)[choice % len(person.sessions)]
            if (person and person.sessions)
            else None
        )
        command = SetPassword(name, self.draw("hash"), was=was, session=mine)
        answer = self.group.do(command)
        if person is None or not knows:
            self.answers(answer, "not_found" if person is None else "conflict")
            return
        assert not isinstance(answer, Refusal)
        self._has_password(person, command.password_hash, mine)
        if again:
            assert self.group.do(command) == answer

    def _has_password(self, person: Person, password: str, but: str | None) -> None:
        person.password = password
        person.sessions = {s: at for s, at in person.sessions.items() if s == but}
        person.resets = {}

    @rule(name=NAMES)
    def allow_reset(self, name: str) -> None:
        token = self.draw("token")
        self.group.do(AllowReset(name, token))
        if name in self.people:
            ends_at = self.group.time + RESET_SECONDS_MAX
            self.people[name].resets[token] = ends_at

    @rule(name=NAMES, owner=NAMES, choice=CHOICES)
    def reset(self, name: str, owner: str, choice: int) -> None:
        """A reset token works once, for its own account, until it expires."""
        tokens = sorted(self.people[owner].resets) if owner in self.people else []
        token = tokens[choice % len(tokens)] if tokens else "none"
        command = SetPassword(name, self.draw("hash"), reset=token)
        answer = self.group.do(command)
        person = self.people.get(name)
        if person is None or person.resets.get(token, 0) <= self.group.time:
            self.answers(answer, "not_found")
        else:
            assert not isinstance(answer, Refusal)
            self._has_password(person, command.password_hash, None)

    @rule(name=NAMES)
    def change(self, name: str) -> None:
        answer = self.group.do(ChangeAccount(name, None))
        if name in self.people:
            self.people[name].email = None
        else:
            self.answers(answer, "not_found")

    @rule(seconds=st.sampled_from((1, RESET_SECONDS_MAX, SESSION_SECONDS_MAX // 2)))
    def wait(self, seconds: int) -> None:
        self.group.time += seconds
        self.group.do(EndSessions("nobody"))
        for name, person in list(self.people.items()):
            for session, ends_at in list(person.sessions.items()):
                if ends_at <= self.group.time:
                    self._ended(name, session)

    def _ended(self, name: str, session: str) -> None:
        del self.people[name].sessions[session]
        if name.startswith("~"):
            self._gone(name)

    def _gone(self, name: str) -> None:
        """Erase a guest from the model, keeping only their orders."""
        person = self.people[name]
        person.password = "gone"
        if not person.orders:
            del self.people[name]

    @precondition(lambda self: self.people)
    @rule(choice=CHOICES, everywhere=st.booleans())
    def log_out(self, choice: int, everywhere: bool) -> None:
        name = self.chosen(choice)
        sessions = sorted(self.people[name].sessions)
        if everywhere:
            self.group.do(EndSessions(name))
        else:
            del sessions[1:]
            for session in sessions:
                self.group.do(CloseSession(session))
        for session in sessions:
            self._ended(name, session)

    @precondition(lambda self: self.people)
    @rule(choice=CHOICES, knows_contact=st.booleans())
    def check_out(self, choice: int, knows_contact: bool) -> None:
        """A guest must give contact details to check out."""
        name = self.chosen(choice)
        if not self.people[name].sessions:
            return
        session = min(self.people[name].sessions)
        self.group.do(AddToCart(session, self.draw("key"), "A", 1))
        contact = CONTACT if knows_contact else None
        begin = BeginCheckout(session, self.draw("key"), None, None, contact, contact)
        answer = self.group.do(begin)
        if isinstance(answer, CheckoutBegun):
            assert knows_contact or not name.startswith("~")
            self.pending.append((name, answer))
            self.people[name].orders[answer.order] = "pending"
        elif name.startswith("~") and not knows_contact:
            self.answers(answer, "bad_request") if not self._is_frozen(name) else None

    def _is_frozen(self, name: str) -> bool:
        return "pending" in self.people[name].orders.values()

    @precondition(lambda self: self.pending)
    @rule(is_taken=st.booleans(), is_shipped=st.booleans())
    def decide(self, is_taken: bool, is_shipped: bool) -> None:
        name, begun = self.pending.pop(0)
        orders = self.people[name].orders
        if is_taken:
            lines = tuple(
                OrderLine(line.item, "Apple", line.quantity, 7) for line in begun.lines
            )
            total = sum(line.quantity * line.price for line in lines)
            taken = Taken(lines, total, self.group.time)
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
        if self.people[name].password == "gone" and not orders:
            del self.people[name]

    @precondition(lambda self: self.people)
    @rule(choice=CHOICES)
    def delete(self, choice: int) -> None:
        """An account with open orders cannot be deleted."""
        name = self.chosen(choice)
        answer = self.group.do(DeleteAccount(name))
        if set(self.people[name].orders.values()) <= {"shipped"}:
            self.answers(answer, AccountDeleted(done=True))
            del self.people[name]
        else:
            self.answers(answer, "conflict")

    @invariant()
    def sessions_are_the_models(self) -> None:
        time = self.group.time
        for name, person in self.people.items():
            for session in person.sessions:
                found = self.group.read(
                    lambda t, s=session: accounts.session_user(t, s, time)
                )
                assert found == name
        rows = self.group.replica.rows("sessions")
        known = {s for person in self.people.values() for s in person.sessions}
        assert {row[0] for row in rows} == known

    @invariant()
    def nothing_else_is_left(self) -> None:
        """No table contains data of erased users."""
        rows = self.group.replica.rows
        frozen = {name for name, _ in self.pending}
        there = {n for n, each in self.people.items() if each.password != "gone"}
        passwords = {row[0]: row[1] for row in rows("accounts")}
        assert there <= set(passwords) <= there | frozen
        assert all(passwords[n] == self.people[n].password for n in there)
        assert {row[0] for row in rows("carts")} <= there | frozen
        assert {row[1] for row in rows("remembered_keys")} <= there | frozen
        assert {row[1] for row in rows("resets")} <= there
        assert {row[1] for row in rows("look_alikes")} <= there
        text = repr(self.group.replica.tables())
        for name, order in (
            (n, o) for n, each in self.people.items() for o in each.orders
        ):
            assert name in text
            assert order in text
        if not self.people:
            assert "ann@example.com" not in text

    def teardown(self) -> None:
        assert self.group.replay().tables() == self.group.replica.tables()


class AccountModelTests(SynchronousTestCase):
    def test_model(self) -> None:
        """Sessions and stored data match the model, and all replicas agree."""
        run_state_machine_as_test(
            AccountModel, settings=examples(60, stateful_step_count=40)
        )
