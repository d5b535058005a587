"""The owner is mailed when a staff member's login changes, by whichever route."""

import base64

import msgspec
import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.login_changes import LoginChangeRow
from cartnet.shop.notifications.errors import Undelivered
from tests.shop.notifications.notice_shop import NoticeShop

OLD, NEW = "correct horse", "battery staple"
PASSWORD_CHANGED = 'The password of "ben" was changed.'
EMAIL_CHANGED = 'The email address of "ben" was changed.'
FACTOR_SET_UP = 'A second factor was set up for "ben".'


@pytest.fixture
def shop(request):
    """Return a shop with the staff member Ben, and the customer Eve."""
    shop = NoticeShop([], **getattr(request, "param", {}))
    shop.ben, shop.eve = shop.sign_up("ben"), shop.sign_up("eve")
    shop.ask("put_staff", shop.operator, user="ben", rights=["orders"])
    shop.mails()
    yield shop
    shop.job.on_step_down()
    shop.stop()


def told(shop, seconds=3):
    """Return the lines of the new mails that name an account."""
    return [
        line
        for line in "".join(shop.mails(seconds)).splitlines()
        if '"ben"' in line or '"eve"' in line
    ]


def queued(shop):
    shards = shop.groups["s1"], shop.groups["s2"]
    return [
        row
        for each in shards
        for row in each.query(lambda t: t.select(LoginChangeRow, "TRUE"))
    ]


def change_password(shop, session):
    shop.ask("change_password", session, password=OLD, new_password=NEW)


def set_up_factor(shop):
    """Give Ben a second factor, and return a recovery code."""
    secret = shop.ask("begin_totp", shop.ben, password=OLD)["secret"]
    app = TOTP(base64.b32decode(secret), 6, SHA1(), 30)
    code = app.generate(shop.environment.wall()).decode()
    return shop.ask("confirm_totp", shop.ben, code=code)["recovery_codes"][0]


def test_own_change_of_password_is_mailed_once_despite_a_retry(shop):
    change_password(shop, shop.ben)
    change_password(shop, shop.ben)

    assert told(shop) == [PASSWORD_CHANGED]
    assert (told(shop), queued(shop)) == ([], [])


def test_reset_link(shop):
    token = shop.ask("create_reset", shop.operator, user="ben")["token"]
    assert told(shop) == []

    shop.ask("reset_password", username="ben", reset_token=token, password=NEW)

    assert told(shop) == ['The password of "ben" was changed with a reset link.']


def test_own_change_of_email_address(shop):
    for _ in range(2):
        shop.ask("change_account", shop.ben, password=OLD, email="ben@shop.test")

    assert told(shop) == [EMAIL_CHANGED]


def test_owner_sets_and_removes_an_email_address(shop):
    for email in "ben@shop.test", "":
        shop.ask("change_account", shop.operator, user="ben", email=email)

    assert told(shop) == [EMAIL_CHANGED, 'The email address of "ben" was removed.']


def test_second_factor_is_set_up_and_turned_off(shop):
    shop.ask("disable_totp", shop.ben, password=OLD, code=set_up_factor(shop))

    assert told(shop) == [FACTOR_SET_UP, 'The second factor of "ben" was turned off.']


def test_second_factor_is_removed_on_the_server(shop):
    set_up_factor(shop)
    shard = shop.clients[shop.ben.partition(".")[0]]
    shop.wait(shard.call("remove_totp", {"username": "ben"}, resend=True))

    assert told(shop) == [
        FACTOR_SET_UP,
        'The second factor of "ben" was removed with a command on the server.',
    ]


def test_refused_change_is_not_mailed(shop):
    with pytest.raises(ApiError):
        shop.ask("reset_password", username="ben", reset_token="x" * 43, password=NEW)

    assert told(shop) == []


def test_customers_changes_are_dropped_and_hide_none_of_staff(shop):
    for number in range(30):
        shop.ask("change_account", shop.operator, user="eve", email=f"e{number}@x.test")
    change_password(shop, shop.eve)
    change_password(shop, shop.ben)

    assert (told(shop), queued(shop)) == ([PASSWORD_CHANGED], [])


def test_change_waits_for_the_mail_server(shop):
    shop.replies = [Undelivered("down")]
    change_password(shop, shop.ben)
    assert (told(shop), len(queued(shop))) == ([], 1)

    assert told(shop, 3600) == [PASSWORD_CHANGED]


def test_deleting_an_account_erases_its_waiting_changes(shop):
    shop.job.on_step_down()
    change_password(shop, shop.eve)
    assert len(queued(shop)) == 1

    shop.ask("delete_account", shop.eve, password=NEW)

    assert queued(shop) == []


def test_customers_changes_are_not_among_the_notices_to_mail(shop):
    shop.job.on_step_down()
    change_password(shop, shop.eve)

    shard = shop.clients[shop.eve.partition(".")[0]]
    listed = shop.wait(shard.call("list_shard_notices", {"limit": 9}, resend=True))
    assert msgspec.json.decode(listed) == []
