"""An order records the wording that its customer ticked, and nothing passes it on."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.orders import corrections
from tests.shop.books.bookshop import ADDRESS
from tests.shop.consent.consent_shop import WORDING, ConsentShop
from tests.shop.notifications.samples import latest
from tests.shop.refusals import refusal
from tests.shop.staff_orders.entries import CASH_SALE, MUG, draft, enter, token

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    shop = ConsentShop()
    yield shop
    shop.stop()


def test_order_shows_the_wording_to_its_customer_and_to_staff(shop):
    order = shop.place()
    link = {"order": order["id"], "access_key": order["access_key"]}

    assert order["marketing_consent"] == shop.consent_of(order) == WORDING
    assert shop.ask("view_order", **link)["marketing_consent"] == WORDING
    assert "marketing_consent" not in order["contact"]
    assert shop.staff("find_orders", text="ask me")["orders"] == []
    bank = token(shop, "bank", "payments")
    payment = {"order": order["id"], "amount": order["total"], "reference": "r"}
    assert "marketing_consent" not in shop.ask("confirm_payment", bank, **payment)


def test_consent_needs_a_tick_and_an_email_address(shop):
    shop.change_settings(ask=[], marketing_consent_text=WORDING)
    shop.place(session=shop.ada)

    assert "marketing_consent" not in shop.place(session=shop.ada, consent=None)
    assert "marketing_consent" not in shop.place(session=shop.ada, consent=" ")
    assert "marketing_consent" not in shop.place(session=shop.ada, contact={})
    for wording in ("", "x" * 501, "a\x07", True):
        with pytest.raises(ApiError, match="marketing_consent must be text"):
            shop.place(consent=wording)


def test_retry_succeeds_after_the_wording_was_edited(shop):
    shop.change_settings(marketing_consent_text=WORDING)
    order = shop.place(session=shop.ada, key="k")
    shop.change_settings(marketing_consent_text="Other")

    assert shop.place(session=shop.ada, key="k")["id"] == order["id"]
    assert refusal(shop.place, session=shop.ada, key="k", consent=None)[0] == "conflict"


@pytest.mark.parametrize(
    ("correction", "left"),
    [
        ({"contact": {"phone": "030 1", "email": "ada@example.com"}}, WORDING),
        ({"address": {**ADDRESS, "line1": "Nebenweg 2"}}, WORDING),
        ({"remove": ["phone", "note", "billing_address", "vat_id"]}, WORDING),
        ({"contact": {"email": "eve@example.com"}}, None),
        ({"remove": ["email"]}, None),
        ({"remove": ["marketing_consent"], "contact": {"phone": "030 1"}}, None),
    ],
)
def test_correction(shop, correction, left):
    order = shop.place()

    shop.staff("correct_order", order=order["id"], **correction)

    assert shop.consent_of(order) == left
    assert not any(change.unmailed for change in latest(shop, order).changes)


def test_objection_is_recorded_without_a_mail_and_keeps_the_link(shop, monkeypatch):
    order = shop.place()
    monkeypatch.setattr(corrections, "ORDER_CHANGES_MAX", 0)

    removed = shop.remove_consent(order)

    assert "marketing_consent" not in removed
    assert [(c["what"], c["by"]) for c in removed["changes"]] == [
        ("corrected", "operator")
    ]
    assert customer_mail(shop.settings, latest(shop, order)) is None
    assert latest(shop, order).access_key == order["access_key"]
    assert shop.remove_consent(order) == removed


def test_erasure_clears_it(shop):
    guests, members = shop.sell("guest@example.com"), shop.sell(session=shop.ada)

    shop.staff("erase_guest", email="guest@example.com")
    shop.ask("delete_account", shop.ada, password="correct horse")

    assert shop.consent_of(guests) is shop.consent_of(members) is None


def test_staff_can_neither_give_nor_copy_it(shop):
    shipped, cancelled = shop.sell(), shop.pay(shop.place())
    shop.staff("cancel_order", order=cancelled["id"])
    exchange = shop.staff(
        "quote_exchange", order=shipped["id"], returned=[MUG], lines=[MUG]
    )
    drafts = [draft(shop, shipped), draft(shop, cancelled), exchange]

    for arguments in (CASH_SALE, *(each["arguments"] for each in drafts)):
        assert shop.consent_of(enter(shop, arguments)) is None
    assert shop.consent_of(shipped) == shop.consent_of(cancelled) == WORDING
    given = {"marketing_consent": WORDING}
    assert refusal(enter, shop, CASH_SALE, **given)[0] == "bad_request"
    correction = {"order": shipped["id"], **given}
    assert refusal(shop.staff, "correct_order", **correction)[0] == "bad_request"
