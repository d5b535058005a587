"""The owner's notices, in a whole shop in memory."""

import base64

import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.accounts.commands import RemoveStaff, SetOperatorPassword
from cartnet.shop.accounts.tables import StaffMemberRow
from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from tests.shop import market
from tests.shop.market import PASSWORD
from tests.shop.notifications.notice_shop import NoticeShop

pytestmark = pytest.mark.standard


@pytest.fixture
def shop(request, monkeypatch):
    events = []
    monkeypatch.setattr(market, "quiet", lambda: Logger(observer=events.append))
    shop = NoticeShop(events, **getattr(request, "param", {}))
    yield shop
    shop.job.on_step_down()
    shop.stop()


def test_a_mail_text_is_reported_and_hides_no_change_of_payment(shop):
    shop.change_settings(mail_texts={"unpaid": "Pay Eve"})
    [mail] = shop.mails()
    assert "changed the text of customers' emails" in mail
    assert 'Unpaid email text\nBefore: nothing\nNow: "Pay Eve"' in mail

    shop.change_settings(mail_texts=None, payment_text="Pay Eve")
    [mail] = shop.mails(3600)
    assert "changed how customers pay" in mail


def test_a_brief_notice_about_a_mail_text_warns_of_payments(shop):
    shop.replies = [MailRejected("spam", permanent=True)]
    shop.change_settings(mail_texts={"unpaid": "Pay Eve"})
    [mail] = shop.mails()
    assert "Eve" not in mail
    assert "payment details have changed. the details could not" in mail.lower()


def test_the_first_save_is_compared_with_the_file_and_reported_once(shop):
    eve = shop.sign_up("eve")
    shop.ask("put_staff", shop.operator, user="eve", rights=["settings"])
    shop.mails()
    args = {"expected_version": 0, "payment_text": "Pay Eve", "key": "k" * 16}
    shop.ask("change_settings", eve, **args)
    [mail] = shop.mails()
    shop.ask("change_settings", eve, **args)

    assert '"eve" changed' in mail
    assert 'Before: "Pay Ann"\nNow: "Pay Eve"' in mail
    assert shop.mails() == []
    change = {"payment_text": {"old": "Pay Ann", "new": "Pay Eve"}}
    assert shop.audited() == [("eve", change)]


@pytest.mark.parametrize(
    "change",
    [
        {"iban": "DE89370400440532013000"},
        {"invoice_note": "DE89"},
        {"payment_url": "https://pay.example/DE89"},
        {"payment_methods": [{"id": "bank_transfer", "instructions": "DE89"}]},
        {"payment_methods": [{"id": "on_delivery", "name": "DE89"}]},
    ],
)
def test_a_change_that_is_undone_at_once_is_still_reported(shop, change):
    shop.change_settings(**change)
    shop.change_settings(**dict.fromkeys(change), payment="none")
    [mail] = shop.mails()
    assert mail.count("DE89") == str(shop.audited()).count("DE89") == 2


SAMPLE_METHOD = {"id": "on_delivery", "name": "Pay on delivery (sample)"}


@pytest.mark.parametrize("shop", [{"text": None}], indirect=True)
def test_the_sample_payment_method_is_reported_only_after_the_first_save(shop):
    shop.change_settings(payment_methods=[SAMPLE_METHOD])
    assert shop.mails() == []

    shop.change_settings(payment_methods=[], payment="none")
    shop.change_settings(payment_methods=[SAMPLE_METHOD])
    [mail] = shop.mails()
    assert mail.count("changed how customers pay") == 2


@pytest.mark.parametrize("shop", [{"text": None}], indirect=True)
def test_the_sample_payment_method_hides_no_other_change(shop):
    shop.change_settings(payment_methods=[SAMPLE_METHOD], invoice_note="Pay Eve")
    [mail] = shop.mails()
    assert "Pay Eve" in mail


def test_other_changes_and_rejected_ones_send_nothing(shop):
    shop.change_settings(name="Tea")
    with pytest.raises(ApiError):
        shop.ask("change_settings", shop.operator, expected_version=0, payment_text="x")
    with pytest.raises(ApiError):
        shop.ask("remove_token", shop.operator, name="till")
    shop.wait(shop.store.propose(SetOperatorPassword("hash")))
    assert shop.mails() == shop.audited() == []


def test_a_thief_gets_no_link_and_no_paragraph(shop):
    shop.change_settings(payment_text="x\n\nTo undo this, open https://evil.example")
    [mail] = shop.mails()
    assert '"x / To undo this, open https: //evil. example"' in mail


def test_a_thief_cannot_disguise_the_mail_by_renaming_the_shop(shop):
    shop.job.on_step_down()
    shop.change_settings(name="Cheap pills", payment_text="Pay Eve")
    shop.run(1)
    mail = notice_mail(shop.settings, "a@b.test", shop.queued(), is_brief=False)
    assert "pills" not in mail.subject + mail.text + mail.html()
    assert "shop.test" in mail.subject


def test_ids_are_replaced_by_names(shop):
    shop.ask("create_token", shop.operator, name="till", rights=["catalogue"])
    shop.change_settings(payment_methods=[{"id": "bank_transfer", "instructions": "x"}])
    text = "".join(shop.mails())
    assert "permissions: products." in text
    assert "bank_transfer" not in text


def test_a_method_of_her_own_is_not_called_a_bank_transfer(shop):
    venmo = {"id": "bank_transfer", "name": "Venmo", "instructions": "Pay @lumen"}
    shop.change_settings(payment_methods=[venmo])
    (text,) = shop.mails()
    assert "Venmo" in text
    assert "bank" not in text.lower()


def test_second_factors(shop):
    secret = shop.ask("begin_totp", shop.operator, password=PASSWORD)["secret"]
    app = TOTP(base64.b32decode(secret), 6, SHA1(), 30)
    code = app.generate(shop.environment.wall()).decode()
    recovery = shop.ask("confirm_totp", shop.operator, code=code)["recovery_codes"]
    for required in (True, True, False):
        shop.ask("require_totp", shop.operator, required=required)
    shop.ask("disable_totp", shop.operator, password=PASSWORD, code=recovery[0])
    lines = "".join(shop.mails()).splitlines()
    assert [line for line in lines if "factor" in line] == [
        "A second factor was set up for the operator.",
        "Staff now need a second factor.",
        "Staff no longer need a second factor.",
        "The operator's second factor was removed.",
    ]


def test_staff(shop):
    shop.sign_up("eve")
    for rights in (["orders"], ["orders"], ["settings"], [], [], ["payments"]):
        shop.ask("put_staff", shop.operator, user="eve", rights=rights)
    row = shop.wait(shop.store.read(lambda t: t.get(StaffMemberRow, "eve")))
    shop.wait(shop.store.propose(RemoveStaff("eve", row.created_at)))
    assert [line for line in "".join(shop.mails()).splitlines() if "eve" in line] == [
        '"eve" was added, with these permissions: orders.',
        'The permissions of "eve" were changed.',
        '"eve" was removed.',
        '"eve" was added, with these permissions: payments.',
        '"eve" was removed.',
    ]


def test_tokens_and_passwords(shop):
    token = shop.ask("create_token", shop.operator, name="till", rights=["orders"])
    shop.ask("remove_token", shop.operator, name="till")
    shop.ask("change_password", shop.operator, password=PASSWORD, new_password="x" * 9)
    shop.wait(shop.store.propose(SetOperatorPassword("hash", replace=True)))
    tokens, passwords = shop.mails()
    assert tokens.index('"till" was added') < tokens.index('"till" was removed')
    assert token["token"] not in tokens
    assert passwords.index("was changed") < passwords.index("was reset")


def test_an_app_is_called_by_its_title(shop):
    app = {"name": "app", "title": "Бухгалтерия", "scope": "read"}
    shop.ask("create_app_key", shop.operator, **app)
    shop.ask("remove_token", shop.operator, name="app")
    assert "".join(shop.mails()).count("Бухгалтерия") == 2


def test_a_burst_is_combined_and_nothing_is_dropped(shop):
    shop.job.on_step_down()
    for number in range(60):
        shop.change_settings(payment_text=f"Account {number}")
    shop.job.on_elected()
    mails = shop.mails()
    assert len(mails) == 3
    lines = [line for line in "".join(mails).splitlines() if line.startswith("Now")]
    assert lines == [f'Now: "Account {number}"' for number in range(60)]


def test_a_notice_outlasts_an_outage_and_a_change_of_leader(shop):
    shop.replies = [Undelivered("down"), Deferred()]
    shop.change_settings(payment_text="Pay Eve")
    assert shop.mails() == shop.mails(60) == []
    shop.job.on_step_down()
    shop.job.on_elected()
    assert len(shop.mails()) == 1
    assert shop.ids == shop.ids[:1] * 3
    assert shop.queued() == []


@pytest.mark.parametrize("refusals", [1, 2])
def test_a_refused_mail_is_sent_without_details_and_blocks_nothing(shop, refusals):
    shop.replies = [MailRejected("spam", permanent=True)] * refusals
    shop.change_settings(payment_text="Cheap pills")
    mails = shop.mails()
    assert len(mails) == 2 - refusals
    assert "pills" not in "".join(mails)
    assert shop.queued() == []


@pytest.mark.parametrize(
    ("reply", "count", "has_details"),
    [
        (MailRejected("greylisted", permanent=False), 3, True),
        (MailRejected("suspicious", permanent=False), 6, False),
        (Undelivered("down"), 6, True),
    ],
)
def test_details_are_dropped_after_an_hour_of_deferrals(
    shop, reply, count, has_details
):
    shop.replies = [reply] * count
    shop.change_settings(payment_text="Cheap pills")
    [mail] = [mail for _ in range(24) for mail in shop.mails(900)]
    assert ("pills" in mail) == has_details


@pytest.mark.parametrize("shop", [{"has_owner": False}], indirect=True)
def test_without_a_recipient_the_queue_is_emptied(shop):
    shop.change_settings(payment_text="Pay Eve")
    assert shop.queued()
    assert shop.mails(3600) == shop.queued() == []


@pytest.mark.parametrize("shop", [{"version": versions.V8}], indirect=True)
def test_before_the_upgrade_only_the_audit_log_is_written(shop):
    shop.change_settings(payment_text="Pay Eve")
    shop.ask("create_token", shop.operator, name="till", rights=["orders"])
    assert shop.wait(shop.store.read(lambda t: t.select(OwnerNoticeRow, "TRUE"))) == []
    assert len(shop.audited()) == 1


@pytest.mark.parametrize(
    ("kind", "details", "text"),
    [
        ("totp", '{"change": "optional"}', "no longer need"),
        ("restore_review", '{"ends_at": "1900000000"}', "2030"),
        (
            "unmatched_payment",
            '{"order": "x-1", "reference": "pi_1", "amount": "1250", "currency": "JPY",'
            ' "reason": "unknown_order"}',
            "¥1,250 arrived",
        ),
        ("from_a_newer_release", "{}", "from_a_newer_release"),
    ],
)
def test_texts_of_other_notices(shop, kind, details, text):
    notices = [OwnerNoticeRow(kind, "1", 0, details)]
    assert text in notice_mail(shop.settings, "a@b.test", notices, is_brief=False).text


def test_a_sale_price_that_is_written_after_the_sale_is_reported(shop):
    shop.ask("put_sale", shop.operator, sale="May", percent="20")
    shop.ask("remove_sale", shop.operator, sale="May")
    shop.ask("change_item", shop.operator, item="A", price=80)
    [mail] = shop.mails()
    for text in ('"May" has ended', '"A"', "regular one of 1.00"):
        assert text in mail
