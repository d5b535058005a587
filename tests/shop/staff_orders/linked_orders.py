"""The tests of orders that follow each other, which run on both engines."""

from contextlib import contextmanager
from unittest import mock

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.results import Recipient
from cartnet.shop.orders.results import EventOrders
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.runner import StepRunner
from cartnet.shop.staff_orders.job import PAYMENT_MOVE_SECONDS, PaymentMoveJob
from tests.shop.books.bookshop import ADDRESS
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import (
    MUG,
    PHONE_ORDER,
    cancel,
    draft,
    enter,
    link,
    reread,
)

OLD, NEW = "ada@example.com", "lovelace@example.com"
MOVED = ADDRESS | {"line1": "Ringstr. 9"}


def add_to(shop, order, **changes):
    ids = {"copied_from": order["id"], "ships_with": order["id"]}
    return enter(shop, PHONE_ORDER | ids | {"contact": {"email": OLD}}, **changes)


def correct(shop, order, **changes):
    return shop.staff("correct_order", order=order["id"], **changes)


def mark(shop, order, delivery="shipped", **more):
    return shop.staff("mark_order", order=order["id"], delivery=delivery, **more)


def replace(shop, order, **changes):
    return enter(shop, draft(shop, order)["arguments"], **changes)


def read_all(shop, orders, *path):
    values = [reread(shop, order) for order in orders]
    for name in path:
        values = [each.get(name) for each in values]
    return values


def additions_of(shop, order):
    return [each["id"] for each in reread(shop, order).get("additions", ())]


def partners(shop, order):
    holds = reread(shop, order)["shipping_holds"]
    return [hold["order"] for hold in holds if hold["kind"] == "ships_with"]


def read_for_mail(shop, order):
    """Return the orders at a shard's events, as the mail sender gets them."""
    shop.run(3)
    args = {
        "group_id": order["id"].rpartition("-")[0],
        "after": 0,
        "through": 2**40,
        "with_access_keys": True,
    }
    response = shop.wait(shop.shards["s1"].call("list_events", args, resend=True))
    return msgspec.json.decode(response, type=EventOrders).orders


def mails(shop, order):
    """Return the mails that the shard of an order would send about all its events."""
    found = read_for_mail(shop, order)
    return [mail for each in found if (mail := customer_mail(shop.settings, each))]


def error_of(function, *args, **kwargs):
    with pytest.raises(ApiError) as raised:
        function(*args, **kwargs)
    return raised.value


def stored_steps(shop):
    return shop.groups["s1"].query(steps.find_all)


@contextmanager
def interrupted_after(count):
    """Let ``count`` steps be applied, and fail all others as a dying leader would."""
    apply, allowed = StepRunner._apply, iter(range(count))

    async def apply_or_fail(*arguments):
        if next(allowed, None) is None:
            raise ApiError("timeout", "The leader has died.")
        await apply(*arguments)

    with mock.patch.object(StepRunner, "_apply", apply_or_fail):
        yield


def run_job(shop):
    job = PaymentMoveJob(shop.job_context(shop.logged))
    job.on_elected()
    shop.run(PAYMENT_MOVE_SECONDS + 1)
    job.on_step_down()


class Following:
    """A subclass provides the fixture ``shop``."""

    @pytest.fixture
    def family(self, shop):
        """A paid order and its two paid additions, with the same contact."""
        first = shop.pay(shop.buy())
        return [first, *[shop.pay(add_to(shop, first)) for _ in range(2)]]

    # --- Corrections -----------------------------------------------------------------

    @pytest.mark.parametrize("source", [0, 2])
    def test_correction_reaches_each_order_with_its_own_event(
        self, shop, family, source
    ):
        before = len(mails(shop, family[0]))

        correct(shop, family[source], address=MOVED)

        assert read_all(shop, family, "address", "line1") == ["Ringstr. 9"] * 3
        assert len(mails(shop, family[0])) == before + 1
        latest = [e["order"] for e in shop.staff("list_order_events")["events"][-3:]]
        assert {each["id"] for each in latest} == {each["id"] for each in family}
        changes = [each["changes"][-1] for each in latest]
        assert [(c["what"], c["by"], c.get("followed")) for c in changes] == [
            ("corrected", "operator", None),
            *[("corrected", "operator", True)] * 2,
        ]
        assert len(shop.staff("find_orders", text="ringstr")["orders"]) == 3

    def test_correction_reaches_the_exchanges_of_the_family(self, shop, family):
        def exchange(order, **changes):
            mark(shop, order)
            units = {"order": order["id"], "returned": [MUG], "lines": [MUG]}
            quote = shop.staff("quote_exchange", **units)
            return enter(shop, quote["arguments"], **changes)

        free = exchange(family[1])
        again = exchange(free)
        gift = exchange(family[0], contact={"email": "bob@example.com"})
        old_link = link(shop, again)

        with interrupted_after(0):
            error_of(correct, shop, family[0], contact={"email": "typo@example.com"})
        correct(shop, family[0], contact={"email": NEW})

        emails = read_all(shop, [free, again, gift], "contact", "email")
        assert emails == [NEW, NEW, "bob@example.com"]
        assert code_of(shop.ask, "view_order", **old_link) == "not_found"

    def test_only_equal_fields_follow(self, shop):
        first = shop.buy()
        gift = add_to(shop, first, address=ADDRESS | {"name": "Grace Hopper"})
        other = add_to(shop, first, contact={"email": "eve@example.com"})

        correct(shop, first, address=MOVED, contact={"email": NEW})

        assert read_all(shop, [gift, other], "address", "line1") == [
            "Hauptstr. 1",
            "Ringstr. 9",
        ]
        emails = read_all(shop, [gift, other], "contact", "email")
        assert emails == [NEW, "eve@example.com"]

    def test_shipped_order_keeps_only_its_postal_address(self, shop, family):
        mark(shop, family[1])

        correct(shop, family[0], address=MOVED, billing_address=MOVED)

        shipped = reread(shop, family[1])
        assert shipped["address"]["line1"] == "Hauptstr. 1"
        assert "Hauptstr. 1" in shipped["contact"]["address"]
        assert shipped["billing_address"]["line1"] == "Ringstr. 9"
        assert "Ringstr. 9" in shipped["billing_label"]

    def test_old_mailbox_gets_nothing_more_and_its_links_end(self, shop, family):
        cancel(shop, family[1])  # Its refund is still due, and will cause a mail.
        family.append(add_to(shop, family[0]))
        old_links = [link(shop, order) for order in family]
        before = len(mails(shop, family[0]))

        correct(shop, family[0], contact={"email": NEW})
        shop.staff("confirm_refund", order=family[1]["id"])

        assert read_all(shop, family, "contact", "email") == [NEW] * 4
        assert len(mails(shop, family[0])) == before + 5
        assert len({link(shop, order)["access_key"] for order in family}) == 4
        for old in old_links:
            assert code_of(shop.ask, "view_order", **old) == "not_found"

    def test_followed_email_address_takes_an_assigned_order_from_its_account(
        self, shop
    ):
        login = {"username": "kim", "password": "correct horse"}
        shop.ask("create_account", **login)
        first = enter(shop, PHONE_ORDER, contact={"email": OLD}, user="kim")
        addition = add_to(shop, first)
        assert addition["user"] == "kim"

        correct(shop, first, contact={"email": NEW})

        session = shop.ask("login", **login)["session"]
        assert shop.ask("list_orders", session)["orders"] == []

    def test_order_follows_beyond_its_limit_of_changes(self, shop, family):
        for number in range(ORDER_CHANGES_MAX - 1):
            mark(shop, family[1], "packed", note=str(number))

        correct(shop, family[0], address=MOVED)

        assert reread(shop, family[1])["address"]["line1"] == "Ringstr. 9"

    # --- Tracking numbers ------------------------------------------------------------

    def test_tracking_number_changes_in_the_whole_parcel(self, shop, family):
        for order, tracking in zip(family, "AAB", strict=True):
            mark(shop, order, tracking=tracking)
        before = len(mails(shop, family[0]))

        mark(shop, family[1], tracking="C")
        assert read_all(shop, family, "tracking") == ["C", "C", "B"]
        assert len(mails(shop, family[0])) == before + 1

        mark(shop, family[0], tracking="")
        assert read_all(shop, family, "tracking") == [None, None, "B"]

    def test_shipping_and_further_parcels_do_not_follow(self, shop, family):
        for order in family:
            mark(shop, order, "packed", tracking="A")

        mark(shop, family[0], tracking="B")
        mark(shop, family[1])
        mark(shop, family[1], tracking="C", another_parcel=True)

        assert read_all(shop, family, "tracking") == ["B", "C", "A"]
        assert read_all(shop, family, "delivery") == ["shipped", "shipped", "packed"]

    # --- Interruptions ---------------------------------------------------------------

    @pytest.mark.parametrize("done", [0, 1])
    @pytest.mark.parametrize("finisher", ["job", "retry", "blocked call"])
    def test_interrupted_correction_is_finished(self, shop, family, done, finisher):
        call = {"key": "k", "address": MOVED}
        with interrupted_after(done):
            assert code_of(correct, shop, family[0], **call) == "timeout"
        assert len(stored_steps(shop)) == 2 - done

        if finisher == "job":
            run_job(shop)
        elif finisher == "retry":
            correct(shop, family[0], **call)
        else:
            assert mark(shop, family[2])["address"]["line1"] == "Ringstr. 9"

        assert read_all(shop, family, "address", "line1") == ["Ringstr. 9"] * 3
        assert [len(each) for each in read_all(shop, family, "changes")] == [
            2,
            2,
            3 if finisher == "blocked call" else 2,
        ]
        assert stored_steps(shop) == []

    def test_only_payments_pass_an_unfinished_step(self, shop):
        first = shop.buy()
        addition = add_to(shop, first)
        own = {"order": addition["id"]}
        swaps = [{**MUG, "to": "book"}]

        with interrupted_after(0):
            error_of(correct, shop, first, address=MOVED)
            assert shop.pay(addition)["status"] == "placed"
            errors = [
                error_of(shop.staff, "ship_order", **own),
                error_of(shop.staff, "refund_order", **own, key="r", amount=1),
                error_of(shop.staff, "swap_items", **own, key="s", swaps=swaps),
                error_of(cancel, shop, addition),
                error_of(mark, shop, addition, "packed"),
                error_of(correct, shop, addition, address=ADDRESS),
                error_of(correct, shop, first, address=ADDRESS),
                error_of(add_to, shop, first),
            ]

        assert {(e.code, e.message) for e in errors} == {
            ("unavailable", steps.FOLLOWING.message)
        }

    def test_mails_wait_for_a_new_email_address(self, shop):
        first = shop.buy()
        addition = add_to(shop, first)

        def find_addressees():
            found = read_for_mail(shop, first)
            return [each.contact.email for each in found if each.id == addition["id"]]

        def find_invoice_addressee():
            args = {"order": addition["id"]}
            asking = shop.shards["s1"].call("read_recipient", args, resend=True)
            return msgspec.json.decode(shop.wait(asking), type=Recipient).email

        with interrupted_after(0):
            error_of(correct, shop, first, contact={"email": NEW})
            shop.pay(addition)
            assert find_addressees() == []
            assert code_of(find_invoice_addressee) == "unavailable"
        run_job(shop)

        assert find_addressees() == [NEW] * 3
        assert find_invoice_addressee() == NEW

    def test_resent_confirmation_finishes_a_step_first(self, shop, family):
        with interrupted_after(0):
            error_of(correct, shop, family[0], contact={"email": NEW})
        args = {"order": family[1]["id"], "by": "operator"}

        shop.wait(
            shop.shards["s1"].call("resend_confirmation", args, key="k", resend=True)
        )

        changes = [each["what"] for each in reread(shop, family[1])["changes"]]
        assert changes[-2:] == ["corrected", "confirmation_resent"]

    def test_erasure_waits_for_a_step(self, shop, family):
        for order in family:
            mark(shop, order)
        delete = {"password": "correct horse"}

        with interrupted_after(1):
            error_of(correct, shop, family[0], contact={"phone": "030 1"})
        error = error_of(shop.ask, "delete_account", shop.ada, **delete)

        assert error.details["orders"] == [family[0]["id"], family[2]["id"]]
        run_job(shop)
        shop.ask("delete_account", shop.ada, **delete)

    # --- Successors ------------------------------------------------------------------

    @pytest.fixture
    def unpaid(self, shop):
        """An unpaid order and its two unpaid additions."""
        first = shop.buy()
        return [first, add_to(shop, first), add_to(shop, first)]

    def test_successor_adopts_the_additions_that_remain(self, shop, unpaid):
        first, cancelled, kept = unpaid
        cancel(shop, first)
        assert reread(shop, kept)["status"] == "unpaid"
        cancel(shop, cancelled)

        successor = replace(shop, first)

        assert (
            partners(shop, successor) == additions_of(shop, successor) == [kept["id"]]
        )
        assert partners(shop, kept) == [successor["id"]]
        assert additions_of(shop, first) == []
        adopted = reread(shop, kept)
        assert adopted["added_to"] == successor["id"]
        assert adopted["changes"][-1]["what"] == "adopted"
        correct(shop, kept, address=MOVED)
        streets = read_all(shop, [successor, first], "address", "line1")
        assert streets == ["Ringstr. 9", "Hauptstr. 1"]

    def test_second_successor_adopts_from_the_first(self, shop, unpaid):
        cancel(shop, replace(shop, cancel(shop, unpaid[0])))

        successor = replace(shop, unpaid[0])

        assert read_all(shop, unpaid[1:], "added_to") == [successor["id"]] * 2

    def test_rejected_successor_adopts_nothing(self, shop, unpaid):
        first = cancel(shop, unpaid[0])

        assert code_of(replace, shop, first, expected_total=1) == "price_changed"
        run_job(shop)

        assert stored_steps(shop) == []
        assert read_all(shop, unpaid[1:], "added_to") == [first["id"]] * 2

    @pytest.mark.parametrize("done", [0, 1])
    def test_interrupted_adoption_is_finished(self, shop, unpaid, done):
        with interrupted_after(done):
            successor = replace(shop, cancel(shop, unpaid[0]))

        correct(shop, successor, address=MOVED)

        assert read_all(shop, unpaid[1:], "added_to") == [successor["id"]] * 2
        assert read_all(shop, unpaid[1:], "address", "line1") == ["Ringstr. 9"] * 2

    def test_successor_of_an_addition_is_an_addition(self, shop, unpaid):
        first, old, other = unpaid

        new = replace(shop, cancel(shop, old))

        assert partners(shop, first) == [other["id"], new["id"]]
        assert partners(shop, new) == [first["id"]]
        assert f"an addition to order {first['number']}." in mails(shop, first)[-1].text

    def test_successors_of_both_orders_are_linked(self, shop, unpaid):
        first, old = cancel(shop, unpaid[0]), cancel(shop, unpaid[1])

        successor = replace(shop, first)

        assert reread(shop, replace(shop, old))["added_to"] == successor["id"]

    def test_successor_ships_alone_once_the_first_order_has_left(self, shop, unpaid):
        mark(shop, shop.pay(unpaid[0]))

        new = replace(shop, cancel(shop, unpaid[1]))

        assert "added_to" not in reread(shop, new)
        assert additions_of(shop, unpaid[0]) == [unpaid[2]["id"]]

    # --- The customer ----------------------------------------------------------------

    def test_customer_gets_the_keys_of_additions_with_her_address(self, shop):
        first = shop.buy()
        own = add_to(shop, first, contact={"email": OLD.upper()})
        other = add_to(shop, first, contact={"email": "eve@example.com"})
        cancel(shop, add_to(shop, first))

        viewed = shop.ask("view_order", **link(shop, first))
        got = shop.ask("get_order", shop.ada, order=first["id"])

        names = [{"id": e["id"], "number": e["number"]} for e in (own, other)]
        key = {"access_key": link(shop, own)["access_key"]}
        assert viewed["additions"] == got["additions"] == [names[0] | key, names[1]]
        [found] = shop.staff("find_orders", numbers=[first["number"]])["orders"]
        assert found["additions"] == reread(shop, first)["additions"] == names

    def test_orders_without_an_email_address_share_no_key(self, shop):
        first = enter(shop, {"lines": [MUG], "address": ADDRESS})
        add_to(shop, first, contact=None)

        [listed] = shop.ask("view_order", **link(shop, first))["additions"]

        assert "access_key" not in listed

    def test_each_mail_of_an_addition_names_the_first_order(self, shop):
        first = shop.buy()
        add_to(shop, first)
        mark(shop, shop.pay(add_to(shop, first)))

        sentence = f"This order is an addition to order {first['number']}."
        named = [sentence in mail.text for mail in mails(shop, first)]
        assert named == [False, True, True, True]
