"""Unsubscribing voids the earlier consents of one address, on every shard."""

from base64 import urlsafe_b64decode

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.machines.daily_notices import UNSUBSCRIBED
from cartnet.shop.notifications.daily_job import DailyMailJob
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.unsubscribes_mail import unsubscribes_mail
from cartnet.shop.notifications.owner import Owner
from cartnet.shop.orders import corrections
from cartnet.shop.unsubscribes import queries
from tests.shop.books.bookshop import ADDRESS
from tests.shop.consent.consent_shop import WORDING
from tests.shop.consent.unsubscribe_shop import ADA, BO, CHECKS, UnsubscribingShop
from tests.shop.notifications.samples import latest
from tests.shop.refusals import code_of, error_of
from tests.shop.staff_orders.entries import draft, enter, reread, token

pytestmark = [pytest.mark.standard, pytest.mark.usefixtures("true_wall_clock")]


@pytest.fixture
def shop():
    shop = UnsubscribingShop()
    yield shop
    shop.stop()


@pytest.mark.parametrize("check", CHECKS)
def test_on_replicas(shop, check):
    check(shop)


def test_repeating_changes_nothing(shop):
    link = {"unsubscribe_token": shop.receive_token()}
    order = shop.sell()
    shop.ask("unsubscribe", **link)
    before = shop.unsubscribed(), reread(shop, order)["changes"]
    shop.run(2)

    shop.ask("unsubscribe", **link)

    assert (shop.unsubscribed(), reread(shop, order)["changes"]) == before


def test_old_link_also_voids_a_later_consent(shop):
    link = {"unsubscribe_token": shop.receive_token()}
    shop.ask("unsubscribe", **link)
    later = shop.sell()

    shop.ask("unsubscribe", **link)

    assert shop.consent_of(later) is None


def test_token_does_not_show_the_address(shop):
    assert b"example" not in urlsafe_b64decode(shop.receive_token() + "==")


def test_no_token_is_valid_before_the_first_link(shop):
    assert code_of(shop.ask, "unsubscribe", unsubscribe_token="no key") == "not_found"


def test_wrong_token_unsubscribes_nobody(shop):
    valid, order = shop.receive_token(), shop.sell()

    for wrong in ("", "A", "é", valid[:-4], valid.swapcase(), order["access_key"]):
        assert code_of(shop.ask, "unsubscribe", unsubscribe_token=wrong) == "not_found"

    assert shop.unsubscribed() == []


def test_error_does_not_repeat_a_token(shop):
    error = error_of(shop, "unsubscribe", unsubscribe_token="secret" * 400)

    assert error.code == "bad_request"
    assert "secret" not in f"{error} {error.details}"


def test_unsubscribing_needs_the_right_for_orders(shop):
    for session in (token(shop, "bank", "payments"), shop.ada):
        code = code_of(shop.ask, "unsubscribe_customer", session, email=ADA)
        assert code == "forbidden"

    assert shop.unsubscribed() == []


def test_right_for_orders_is_enough_to_unsubscribe(shop):
    shop.ask("unsubscribe_customer", token(shop, "office", "orders"), email=ADA)

    assert len(shop.unsubscribed()) == 1


def test_right_for_orders_is_not_enough_to_list(shop):
    office = token(shop, "office", "orders")

    assert code_of(shop.ask, "list_unsubscribes", office) == "forbidden"


def test_order_records_who_did_it_and_sends_no_mail(shop, monkeypatch):
    order = shop.place(session=shop.ada)
    monkeypatch.setattr(corrections, "ORDER_CHANGES_MAX", 0)

    shop.unsubscribe()

    changes = reread(shop, order)["changes"]
    assert [(c["what"], c["by"]) for c in changes] == [("corrected", "operator")]
    assert customer_mail(shop.settings, latest(shop, order)) is None


def test_address_that_only_contains_it_keeps_its_consent(shop):
    order = shop.place(f"nev{ADA}")

    shop.unsubscribe()

    assert shop.consent_of(order) == WORDING


def test_addition_does_not_revive_consent(shop):
    original = shop.pay(shop.place())
    arguments = draft(shop, original)["arguments"]
    shop.unsubscribe()

    addition = enter(shop, arguments, ships_with=original["id"])

    assert shop.consent_of(addition) is None


def test_checkout_that_has_its_number_but_is_not_placed_yet(shop):
    shard = shop.groups["s1"]
    shop.ask("add_to_cart", shop.ada, item="mug", quantity=1)
    args = {"address": ADDRESS, "contact": {"email": ADA}, "marketing_consent": WORDING}
    shard.holds = True
    shop.begin("checkout", shop.ada, **args).addErrback(lambda _timeout: None)
    shop.run(0.1)
    shard.commit(1)
    shop.run(0.1)

    shop.click()
    assert shop.pending_after_sweeps() == [ADA]
    shard.holds = False
    shard.commit()

    assert shop.pending_after_sweeps() == []
    [order] = shop.staff("find_orders")["orders"]
    assert shop.consent_of(order) is None


def test_correction_during_the_sweep_is_kept(shop):
    order, shard = shop.place(session=shop.ada), shop.groups["s1"]
    shop.run(2)
    shard.holds = True
    correction = {"order": order["id"], "contact": {"phone": "030 1"}}
    call = shop.begin("correct_order", shop.operator, **correction)
    shop.run(0.2)
    unsubscribing = shop.begin("unsubscribe_customer", shop.operator, email=ADA)
    shop.run(0.2)
    assert len(shard.waiting) == 2

    shard.holds = False
    shard.commit()
    shop.wait(call)
    shop.wait(unsubscribing)

    assert reread(shop, order)["contact"]["phone"] == "030 1"
    assert shop.consent_of(order) is None


def test_list_has_pages(shop, monkeypatch):
    monkeypatch.setattr(queries, "UNSUBSCRIBES_PER_PAGE", 2)
    for email in ("Cy@example.com", ADA, BO):
        shop.unsubscribe(email)

    first = shop.staff("list_unsubscribes")
    last = shop.staff("list_unsubscribes", after=first["next"])

    listed = [each["email"] for each in first["unsubscribes"] + last["unsubscribes"]]
    assert (listed, last["next"]) == ([ADA, BO, "cy@example.com"], None)


def test_owner_gets_each_address_once_in_one_mail_a_day(shop):
    mails = []

    async def send(message, _id):
        mails.append([email for email in (ADA, BO) if email in message.text])

    owner = Owner("owner@shop.example", send)
    context = shop.job_context(shop.logged)
    shop.jobs.append(DailyMailJob(context, UNSUBSCRIBED, unsubscribes_mail, owner))
    shop.jobs[-1].on_elected()
    shop.unsubscribe(ADA)
    shop.asked_after(0)
    shop.unsubscribe(ADA)
    shop.unsubscribe(BO)
    shop.asked_after(0)
    assert mails == [[ADA]]

    shop.asked_after(1)
    shop.asked_after(1)

    assert mails == [[ADA], [BO]]


@pytest.mark.parametrize("way", ["unsubscribe", "dead shard", "correction"])
def test_objection_stops_a_request_that_a_slow_server_has_not_taken_yet(shop, way):
    shop.greeting = Deferred()
    order = shop.sell(ADA, shop.bob)
    assert shop.asked_after(3) == shop.queued() == []

    if way == "unsubscribe":
        shop.click()
    elif way == "correction":
        shop.remove_consent(order)
    else:
        with shop.dead_shard("s2"):
            shop.click()
            shop.run(10)
            assert shop.greeting.called
    shop.run(2)
    greeting, shop.greeting = shop.greeting, None
    greeting.callback(None)
    shop.sell(BO, shop.bob)

    assert shop.asked_after(3) == [BO]


def test_slow_server_gets_a_request_although_the_shard_has_died(shop):
    shop.greeting = Deferred()
    shop.sell(ADA, shop.bob)
    assert shop.asked_after(3) == []

    with shop.dead_shard("s2"):
        shop.run(2)
        shop.greeting.callback(None)

    assert shop.asked_after(1) == [ADA]
