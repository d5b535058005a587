"""Each waiting customer gets one mail for each new date."""

import pytest

from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.preorders import delays, queries
from tests.shop.notifications.samples import latest
from tests.shop.preorders.workshop import DATE, LATER, refusal

LATEST = "2099-05-07"


def announce(shop, date=None, item="vase", **args):
    if date:
        shop.change(item, preorder_date=date)
    return shop.staff("announce_preorder_delay", item=item, **args)["announced"]


def told(shop, order):
    changes = shop.staff("get_order", order=order).get("changes", [])
    return [each["preorder_date"] for each in changes if each["what"] == "delayed"]


def test_mail_has_both_dates_and_the_way_to_a_refund(shop):
    shop.change_settings(footer_contact="Call 030 1234")
    order = shop.enter(vase=2)
    announce(shop, LATER, note="The <b>kiln</b> broke, 100%(x)s.")

    changed = latest(shop, {"id": order})
    mail = customer_mail(shop.settings, changed)
    assert (mail.to, mail.title) == ("ann@example.org", "A new date for your order 1")
    for text in (
        "April 6, 2099",
        "originally expected on March 1, 2099",
        "The <b>kiln</b> broke, 100%(x)s.",
        "reply to this email",
        "refund everything",
        "Call 030 1234",
    ):
        assert text in " ".join(mail.text.split())
    assert "<b>kiln" not in mail.html()
    assert owner_mail(shop.settings, "o@example.org", changed) is None
    [listed] = shop.staff("list_preorders", item="vase")["orders"]
    assert (listed["preorder_date"], listed["announced_date"]) == (DATE, LATER)
    assert shop.holders(order) == ["preorder:vase"]


def test_later_mail_has_the_date_that_was_last_announced(shop):
    shop.put("jug", preorder_date=DATE)
    order = shop.enter(vase=1, jug=1)
    announce(shop, LATER)
    announce(shop, LATEST)
    shop.staff("correct_order", order=order, contact={"email": "new@example.org"})

    mail = customer_mail(shop.settings, latest(shop, {"id": order}))

    assert mail.text.count("Pre-order: expected on May 7, 2099") == 1
    assert mail.text.count("your whole order is expected on May 7, 2099") == 1
    assert "originally" not in mail.text


def test_customer_sees_the_new_date_but_not_who_announced_it(shop):
    shop.add("", item="vase")
    order = shop.ask("checkout", shop.ann, contact={"email": "a@example.org"})["id"]
    announce(shop, LATER)
    seen = shop.ask("get_order", shop.ann, order=order)
    assert seen["lines"][0]["preorder_date"] == DATE
    assert seen["changes"][0].items() >= {"by": "staff", "preorder_date": LATER}.items()


def test_one_mail_for_each_order_and_new_date(shop, monkeypatch):
    monkeypatch.setattr(queries, "PREORDERS_PER_PAGE_MAX", 2)
    early = [shop.enter(f"{n}@example.org", vase=1) for n in range(5)]
    assert announce(shop) == 0
    shop.change("vase", preorder_date=LATER)
    late = shop.enter(vase=1)
    assert (announce(shop), announce(shop, note="Again")) == (5, 0)
    assert (announce(shop, LATEST), announce(shop, LATER)) == (6, 6)
    assert told(shop, late) == [LATEST, LATER]
    assert [told(shop, each) for each in early] == [[LATER, LATEST, LATER]] * 5


def test_variants_that_are_delayed_together_cause_one_mail(shop):
    shop.put("jug", preorder_date=DATE)
    order = shop.enter(vase=1, jug=1)
    for date, items in (LATER, ("vase", "jug")), (LATEST, ("jug", "vase")):
        assert [announce(shop, date, item) for item in items] == [1, 0]
    assert told(shop, order) == [LATER, LATEST]


def test_a_date_that_was_brought_forward_is_news_again(shop):
    shop.put("jug", preorder_date=DATE)
    order = shop.enter(vase=1, jug=1)
    for date, item in (LATEST, "vase"), (LATER, "vase"), (LATEST, "jug"):
        announce(shop, date, item)
    assert told(shop, order) == [LATEST, LATER, LATEST]


def test_simultaneous_calls_mail_once(shop):
    order = shop.enter(vase=1)
    shop.change("vase", preorder_date=LATER)
    shards = [shop.groups[name] for name in ("s1", "s2")]
    for shard in shards:
        shard.holds = True
    calls = [shop.begin("announce_preorder_delay", shop.operator, item="vase")]
    calls.append(shop.begin("announce_preorder_delay", shop.operator, item="vase"))
    assert sum(len(shard.waiting) for shard in shards) == 2
    for shard in shards:
        shard.holds = False
        shard.commit()
    for call in calls:
        shop.wait(call)
    assert told(shop, order) == [LATER]


def test_only_waiting_orders_with_an_address_are_told(shop, monkeypatch):
    released, cancelled, busy = (shop.enter(vase=1) for _ in range(3))
    nameless = shop.enter(None, vase=1)
    shop.staff("release_order", order=released, holder="preorder:vase")
    shop.staff("cancel_order", order=cancelled)
    shop.staff("note_order", order=busy, internal_note="Once")
    monkeypatch.setattr(delays, "APP_CHANGES_MAX", 1)
    shop.change("vase", preorder_date=LATER)
    result = shop.staff("announce_preorder_delay", item="vase")
    assert result == {"announced": 0, "unreachable": 2}
    shop.staff("correct_order", order=nameless, contact={"email": "n@example.org"})
    monkeypatch.undo()
    assert announce(shop) == 2
    assert told(shop, released) == told(shop, cancelled) == []


@pytest.mark.parametrize("date", ["", "2000-01-01"])
def test_needs_a_date_in_the_future(shop, date):
    order = shop.enter(vase=1)
    shop.change("vase", preorder_date=date)
    assert refusal(announce, shop) == ("conflict", "no_new_date")
    assert told(shop, order) == []


def test_audit_log_names_the_item_but_not_the_note(shop):
    announce(shop, LATER, note="Private")
    act = shop.acts[-1]
    assert act.what == "announce_preorder_delay"
    assert "vase" in str(act)
    assert "Private" not in str(act)
