"""The mail about a delay gives the order's day, and in the US what silence means."""

import msgspec
import pytest

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders.results import Order
from cartnet.shop.preorders import routes
from cartnet.shop.preorders.notices import Notice, OrderDates, plan_notice
from tests.shop.preorders.workshop import DATE, LATER

JULY, AUGUST = "2099-07-01", "2099-08-02"
CONSENT = "we will assume that you agree"


def announce(shop, date, item="vase"):
    shop.change(item, preorder_date=date)
    return shop.staff("announce_preorder_delay", item=item)


def delay_mails(shop):
    """Return the text of each delay's mail, or None where a delay has no mail."""
    shop.run(2)
    events = shop.staff("list_order_events")["events"]
    orders = [msgspec.convert(each["order"], Order) for each in events]
    delayed = [it for it in orders if it.changes and it.changes[-1].what == "delayed"]
    mails = [customer_mail(shop.settings, each) for each in delayed]
    return [mail and mail.text for mail in mails]


def listed(shop):
    [order] = shop.staff("list_preorders", item="vase")["orders"]
    return order.get("announced_date"), order.get("agree_by")


def test_only_programs_hear_of_a_date_that_leaves_the_orders_day_unchanged(shop):
    shop.put("jug", preorder_date=JULY)
    order = shop.enter(vase=1, jug=1)

    assert announce(shop, LATER) == {"announced": 0, "unreachable": 0}

    assert delay_mails(shop) == [None]
    [change] = shop.staff("get_order", order=order)["changes"]
    assert (change["preorder_date"], change["ships_on"]) == (LATER, JULY)
    assert listed(shop) == (None, None)


def test_mail_has_the_day_of_the_whole_order(shop):
    shop.put("jug", preorder_date=JULY)
    shop.enter(vase=1, jug=1)

    assert announce(shop, AUGUST)["announced"] == 1
    assert announce(shop, LATER)["announced"] == 1

    later, earlier = delay_mails(shop)
    assert "ship your order on August 2, 2099" in later
    assert "ship your order on July 1, 2099" in earlier
    assert later.count("originally") == 1
    assert "originally expected on March 1" in later
    assert "Pre-order: expected on August" not in later  # The jug is due in July.
    assert CONSENT not in later
    assert listed(shop) == (JULY, None)


def test_day_includes_a_date_that_was_saved_but_not_yet_announced(shop):
    shop.put("jug", preorder_date=DATE)
    shop.enter(vase=1, jug=1)
    shop.change("jug", preorder_date=JULY)

    announce(shop, LATER)
    announce(shop, JULY, "jug")

    mail, none = delay_mails(shop)
    assert "ship your order on July 1, 2099" in mail
    assert none is None


def test_variant_that_was_delayed_with_another_still_decides_the_day(shop):
    shop.put("jug", preorder_date=DATE)
    shop.enter(vase=1, jug=1)
    for date, item in (JULY, "vase"), (JULY, "jug"), (LATER, "vase"):
        announce(shop, date, item)

    mail, none = delay_mails(shop)
    assert "Pre-order: your whole order is expected on July 1, 2099" in mail
    assert none is None


def test_simultaneous_announcements_of_two_items_mail_once(shop):
    shop.put("jug", preorder_date=DATE)
    shop.enter(vase=1, jug=1)
    shop.change("vase", preorder_date=LATER)
    shop.change("jug", preorder_date=JULY)
    shards = [shop.groups[name] for name in ("s1", "s2")]
    for shard in shards:
        shard.holds = True
    calls = [
        shop.begin("announce_preorder_delay", shop.operator, item=item)
        for item in ("vase", "jug")
    ]
    for shard in shards:
        shard.holds = False
        shard.commit()
    for call in calls:
        shop.wait(call)

    assert [bool(mail) for mail in delay_mails(shop)] == [True, False]


def test_date_that_moves_back_is_not_called_original(shop):
    shop.enter(vase=1)
    announce(shop, LATER)
    announce(shop, DATE)

    mail = delay_mails(shop)[-1]
    assert "ship your order on March 1, 2099" in mail
    assert "originally" not in mail


def test_delay_without_a_recorded_day_is_mailed_with_the_latest_date(shop, monkeypatch):
    # Releases before 0.12.0 recorded no shipping day.
    without_day = Notice(None, None, is_mailed=True, is_postponed=False)
    monkeypatch.setattr(routes, "plan_notice", lambda *_, **__: without_day)
    shop.put("jug", preorder_date=JULY)
    shop.enter(vase=1, jug=1)

    assert announce(shop, LATER)["announced"] == 1

    [mail] = delay_mails(shop)
    assert "ship your order on July 1, 2099" in mail


def test_us_mail_says_what_silence_means(shop):
    shop.change_settings(country="US")
    shop.enter(vase=1)

    assert "need_consent" not in announce(shop, "2099-03-10")
    assert listed(shop) == ("2099-03-10", None)
    assert announce(shop, "2099-03-20")["need_consent"] == 1
    assert listed(shop) == ("2099-03-20", "2099-03-10")

    first, second = delay_mails(shop)
    assert CONSENT in first
    assert "will be cancelled" not in first
    assert "reply by March 10, 2099 that you agree" in second
    assert "will be cancelled and refunded" in second
    assert CONSENT not in second


def test_late_us_mail_names_no_deadline_in_the_past(shop):
    shop.change_settings(country="US")
    shop.put("jug", preorder_date="2023-11-01")
    shop.enter(jug=1)

    announce(shop, LATER, "jug")

    [mail] = delay_mails(shop)
    assert "reply straight away" in mail


@pytest.mark.parametrize(
    ("today", "told", "earlier_deadline", "new_day", "deadline"),
    [
        pytest.param("03-01", "03-01", None, "03-31", None, id="30 days"),
        pytest.param("03-01", "03-01", None, "04-01", "03-31", id="31 days"),
        pytest.param("03-02", "03-01", None, "03-05", "03-01", id="late notice"),
        pytest.param("02-01", "02-20", None, "03-31", None, id="was brought forward"),
        pytest.param("03-05", "03-10", None, "03-11", "03-10", id="second delay"),
        pytest.param("03-05", "03-10", None, "03-09", None, id="shorter delay"),
        pytest.param("03-31", "05-01", "03-31", "04-20", "03-31", id="unanswered"),
        pytest.param("03-05", "05-01", "03-31", "03-31", None, id="now in time"),
        pytest.param("04-01", "05-01", "03-31", "06-01", "03-31", id="later still"),
        pytest.param("04-01", "06-01", "03-31", "05-01", "03-31", id="never agreed"),
    ],
)
def test_deadline_for_consent(today, told, earlier_deadline, new_day, deadline):
    def day(month_and_day):
        return month_and_day and f"2099-{month_and_day}"

    order = OrderDates({"vase": DATE}, DATE, day(told), day(earlier_deadline), False)
    current = {"vase": day(new_day)}

    assert plan_notice(order, current, day(today), is_us=True).agree_by == day(deadline)
    assert plan_notice(order, current, day(today), is_us=False).agree_by is None
