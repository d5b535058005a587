"""An account's open orders follow its email address."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.customers import email_rules
from cartnet.shop.customers.commands import ChangeOrderEmail
from cartnet.shop.customers.deletion import OPEN_ORDERS_LISTED_MAX
from cartnet.shop.customers.email_rules import EMAIL_CHANGES_MAILED_MAX
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.notifications.samples import latest

pytestmark = pytest.mark.standard

OLD, NEW = "ada@old.example", "ada@new.example"


class Shop(Bookshop):
    def __init__(self, **options):
        super().__init__(shop=ShopConfig(url="https://shop.example"), **options)
        self.change(OLD)

    def change(self, email, password="correct horse"):
        return self.ask("change_account", self.ada, email=email, password=password)

    def change_on_shard(self, args, session=None):
        call = self.clients["s1"].call
        return self.wait(call("change_account", args, session=session, resend=False))

    def order(self, email=OLD, session=None):
        session = session or self.ada
        self.ask("add_to_cart", session, item="mug", quantity=1)
        return self.ask("checkout", session, address=ADDRESS, contact={"email": email})

    def email_of(self, order):
        return self.staff("get_order", order=order["id"])["contact"]["email"]

    def before_command(self, count, action):
        """Call ``action`` when the shard is about to change the ``count``-th order."""
        dispatcher, seen = self.calls["s1"]._dispatcher, []
        propose = dispatcher.propose

        async def intercept(command, deadline):
            if isinstance(command, ChangeOrderEmail):
                seen.append(command)
                if len(seen) == count:
                    action()
            return await propose(command, deadline)

        dispatcher.propose = intercept


@pytest.fixture
def shop():
    shop = Shop()
    yield shop
    shop.stop()


def lose_leader():
    raise ApiError("timeout", "the replica is stopping")


def test_only_open_orders_with_the_old_address_change(shop):
    unpaid, paid = shop.order(), shop.pay(shop.order(OLD.upper()))
    shipped, gift = shop.pay(shop.order()), shop.order("friend@example.org")
    shop.staff("mark_order", order=shipped["id"], delivery="shipped")
    strangers = shop.order(session=shop.log_in("s1", "eve"))

    shop.change(NEW)

    emails = [shop.email_of(e) for e in (unpaid, paid, shipped, gift, strangers)]
    assert emails == [NEW, NEW, OLD, "friend@example.org", OLD]
    found = shop.staff("find_orders", text=NEW)["orders"]
    assert {each["id"] for each in found} == {unpaid["id"], paid["id"]}


def test_the_new_mailbox_gets_a_new_link(shop):
    order = shop.order()

    shop.change(NEW)

    with pytest.raises(ApiError, match="no such order"):
        shop.ask("view_order", order=order["id"], access_key=order["access_key"])
    changed = shop.ask("get_order", shop.ada, order=order["id"])
    mail = customer_mail(shop.settings, latest(shop, order))
    assert (mail.to, changed["changes"][-1]["by"]) == (NEW, "ada")
    assert changed["access_key"] in mail.text


def test_orders_beyond_the_first_page_change(shop):
    for _ in range(OPEN_ORDERS_LISTED_MAX):
        shop.pay(shop.order("friend@example.org"))
    last = shop.order()

    shop.change(NEW)

    assert shop.email_of(last) == NEW


def test_a_wrong_password_or_a_removal_changes_no_order(shop):
    order = shop.order()
    with pytest.raises(ApiError):
        shop.change(NEW, "wrong words")
    shop.change("")
    assert shop.email_of(order) == OLD


@pytest.mark.parametrize("retried", [NEW, "ada@third.example", OLD])
def test_an_interrupted_change_is_finished_by_the_next(shop, retried):
    orders = [shop.order(), shop.order()]
    shop.before_command(2, lose_leader)
    args = {"email": NEW, "password": "correct horse"}
    with pytest.raises(ApiError):
        shop.change_on_shard(args, shop.ada)
    assert [*map(shop.email_of, orders)] == [NEW, OLD]
    assert shop.ask("get_account", shop.ada)["email"] == OLD

    shop.change(retried)

    assert [*map(shop.email_of, orders)] == [retried, retried]


def test_a_correction_by_staff_at_the_same_time_is_kept(shop):
    order = shop.order()
    phone = {"order": order["id"], "contact": {"phone": "030 123"}}
    shop.before_command(1, lambda: shop.staff("correct_order", **phone))

    shop.change(NEW)

    contact = shop.staff("get_order", order=order["id"])["contact"]
    assert (contact["email"], contact["phone"]) == (NEW, "030 123")


@pytest.mark.parametrize("by_staff", [False, True])
def test_orders_get_the_later_of_two_simultaneous_addresses(shop, by_staff):
    orders = [shop.order(), shop.order()]
    own = {"password": "correct horse"}, shop.ada
    args, session = ({"user": "ada", "by": "operator"}, None) if by_staff else own
    other = {**args, "email": "ada@third.example"}
    shop.before_command(2, lambda: shop.change_on_shard(other, session))

    shop.change_on_shard({**args, "email": NEW}, session)

    assert shop.ask("get_account", shop.ada)["email"] == NEW
    assert [*map(shop.email_of, orders)] == [NEW, NEW]


def test_only_repeated_changes_leave_a_much_changed_order_alone(shop, monkeypatch):
    monkeypatch.setattr(email_rules, "APP_CHANGES_MAX", 1)
    order = shop.pay(shop.order())

    for number in range(EMAIL_CHANGES_MAILED_MAX + 1):
        shop.change(f"{number}@example.org")

    assert shop.email_of(order) == f"{EMAIL_CHANGES_MAILED_MAX - 1}@example.org"


def test_repeated_changes_stop_causing_mails(shop):
    order, mails = shop.pay(shop.order()), []
    for number in range(EMAIL_CHANGES_MAILED_MAX + 2):
        shop.change(f"{number}@example.org")
        assert shop.email_of(order) == f"{number}@example.org"
        mails.append(customer_mail(shop.settings, latest(shop, order)))
    assert len([*filter(None, mails)]) == EMAIL_CHANGES_MAILED_MAX

    by_staff = {"user": "ada", "email": NEW, "by": "operator"}
    shop.change_on_shard(by_staff)

    assert customer_mail(shop.settings, latest(shop, order)).to == NEW
