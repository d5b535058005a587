"""A restore repeats the later revocations and erasures that are recorded, no others."""

from contextlib import closing

import msgspec
import pytest

from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.shop.accounts.commands import (
    ChangeAccount,
    CreateAccount,
    CreateToken,
    DeleteAccount,
    OpenSession,
    PutStaff,
    RemoveToken,
    SetOperatorPassword,
    SetPassword,
)
from cartnet.shop.accounts.totp.commands import BeginTotp
from cartnet.shop.checkout.commands import BeginCheckout, FinishCheckout
from cartnet.shop.orders import contacts
from cartnet.shop.orders.commands import MarkOrder
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.unsubscribes.commands import (
    EraseUnsubscribe,
    FinishUnsubscribe,
    RecordUnsubscribe,
    RemoveConsent,
)
from cartnet.shop.webhooks.commands import PutWebhook, RemoveWebhook
from tests.replication.storage.doubles import sqlite
from tests.tools.backup.stopped_shop import StoppedShop
from tests.verification.offline.cluster_files import HASH

pytestmark = pytest.mark.full

CARRIED = "were carried over"
EMAIL = "ada@example.com"
CONSENTING = contacts.encode(
    contacts.StoredContact(email=EMAIL, marketing_consent="Email me.")
)


class Shop(StoppedShop):
    """Has the tokens erp and crm, and the staff members Ann and Bob."""

    def __init__(self, folder):
        super().__init__(folder)
        self.restored = folder / "restored"
        self.it, self.s1, self.s2 = (
            self.files.groups[name].propose for name in ("it", "s1", "s2")
        )
        self.it(SetOperatorPassword(HASH))
        self.it(OpenSession(OPERATOR, HASH, "boss"))
        for name in ("erp", "crm"):
            self.it(CreateToken("boss", None, name, ("orders",), 30, f"hash-of-{name}"))
        for name in ("ann", "bob"):
            self.put_staff(name, "catalogue", "orders")

    def put_staff(self, name, *rights):
        self.it(PutStaff("boss", None, name, rights, 1_002))

    def ship_orders_of_bob(self):
        for index in (7, 11, 15):
            command = MarkOrder(None, None, f"id-of-s2-{index}", "shipped", by="boss")
            assert self.s2(command).delivery == "shipped"

    def order_with_consent(self, name):
        self.files.add(name, "s2", "B", None)
        begun = self.s2(
            BeginCheckout(f"session-of-{name}", None, None, contact=CONSENTING)
        )
        self.s2(FinishCheckout(begun.order, self.files.take("s2", begun)))
        return begun.order

    def list_consents(self):
        """Return the restored orders that have a marketing consent."""
        query = "SELECT order_id FROM orders WHERE contact LIKE '%marketing_consent%'"
        return [order for (order,) in self.query("s2r0", query)]

    def delete(self, name):
        assert self.s2(DeleteAccount(name)).done

    def restore_elsewhere(self, file, *options):
        return self.restore(file, self.restored, *options)

    def query(self, replica, query, data=None):
        with closing(sqlite.connect((data or self.restored) / f"{replica}.db")) as file:
            return sorted(file.execute(query))


@pytest.fixture
def shop(tmp_path):
    with closing(Shop(tmp_path / "shop")) as shop:
        yield shop


@pytest.mark.standard
def test_access_is_revoked_again_from_the_replaced_files(shop):
    shop.it(PutWebhook(None, None, OPERATOR, url="https://a.test", default_secret="s"))
    file = shop.back_up("shop.backup")
    shop.it(RemoveWebhook(None, None, OPERATOR, webhook=1))
    shop.it(RemoveToken("boss", None, "erp"))
    shop.put_staff("ann")
    shop.put_staff("bob", "orders", "payments")
    shop.it(SetOperatorPassword("operators-new", replace=True))
    shop.s1(SetPassword("ann", "anns-new", HASH, session="session-of-ann"))
    shop.s1(ChangeAccount("ann", EMAIL))
    shop.s1(BeginTotp("ann", "session-of-ann", "secret"))
    shop.it(RecordUnsubscribe(EMAIL))

    report = shop.replace(file)

    shop.restored = shop.data
    assert shop.query("it0", "SELECT name FROM tokens") == [("crm",)]
    assert shop.query("it0", "SELECT id FROM webhooks") == []
    assert shop.query("it0", "SELECT username, rights FROM staff") == [
        ("bob", "orders")
    ]
    assert shop.query("it0", "SELECT password_hash FROM accounts") == [
        ("operators-new",)
    ]
    assert shop.query(
        "s1r0", "SELECT username, password_hash, email FROM accounts"
    ) == [
        ("ann", "anns-new", EMAIL),
        ("cat", HASH, None),
    ]
    assert shop.query("s1r0", "SELECT username FROM totp_factors") == [("ann",)]
    assert shop.query("it0", "SELECT email, is_pending FROM unsubscribes") == [
        (EMAIL, 1)
    ]
    for line in (
        "revoked token erp",
        "removed ann from the staff",
        "reduced the rights of bob to orders",
        "changed the password of ann",
        f"unsubscribed {EMAIL}",
    ):
        assert f"\n  {line}\n" in report


def test_promoted_packer_stays_a_packer(shop):
    shop.put_staff("ann", "packing", "catalogue")
    file = shop.back_up("shop.backup")
    shop.put_staff("ann", "orders")

    shop.replace(file)

    shop.restored = shop.data
    assert ("ann", "packing") in shop.query("it0", "SELECT username, rights FROM staff")


@pytest.mark.standard
def test_customer_is_erased_again_from_a_later_backup(shop):
    shop.ship_orders_of_bob()
    file = shop.back_up("earlier.backup")
    shop.delete("bob")
    shop.back_up("later.backup")
    shop.back_up("latest.backup")

    report = shop.restore_elsewhere(file)

    assert report.count("deleted the account bob") == 1
    assert report.count("erased the customer's data") == 3
    assert shop.query("s2r0", "SELECT username FROM orders") == [("~",)] * 3
    assert shop.query("s2r0", "SELECT username FROM accounts") == []
    assert shop.query("s1r0", "SELECT DISTINCT username FROM orders") == [
        ("ann",),
        ("cat",),
    ]


def test_open_orders_are_reported_and_kept(shop):
    file = shop.back_up("earlier.backup")
    shop.ship_orders_of_bob()
    shop.delete("bob")
    shop.back_up("later.backup")

    report = shop.restore_elsewhere(file)

    assert report.count("but the order is open") == 3
    assert "The account bob was deleted later" in report
    assert shop.query("s2r0", "SELECT username FROM orders") == [("bob",)] * 3
    assert shop.query("s2r0", "SELECT password_hash FROM accounts") == [("",)]
    assert shop.query("it0", "SELECT username FROM staff") == [("ann",)]


def test_accident_is_undone_and_stays_undone(shop):
    shop.ship_orders_of_bob()
    file = shop.back_up("earlier.backup")
    shop.delete("bob")
    shop.it(RecordUnsubscribe(EMAIL))
    accident = shop.back_up("accident.backup")

    assert CARRIED not in shop.replace(file, "--no-carry-over")
    undone = shop.back_up("undone.backup")

    # The files of the accident are put back, and are then replaced again.
    shop.restore_elsewhere(accident, "--no-carry-over")
    assert CARRIED not in shop.restore_elsewhere(undone, "--replace", "--drop-changes")
    assert shop.query("s2r0", "SELECT username FROM orders") == [("bob",)] * 3


def test_older_files_undo_nothing(shop, tmp_path):
    """They lack rows, and have an older password and an address that was erased."""
    with closing(Shop(tmp_path / "later")) as later:
        for each in (shop, later):
            each.s1(SetPassword("ann", "second", HASH))
            each.it(RecordUnsubscribe(EMAIL))
            each.it(RemoveToken("boss", None, "erp"))
            each.put_staff("ann")
        later.s1(SetPassword("ann", "third", "second"))
        later.it(EraseUnsubscribe(EMAIL, 0))
        later.it(CreateToken("boss", None, "erp", ("orders",), 30, "another-hash"))
        later.put_staff("ann", "orders")
        later.files.register("eve", "s2")
        file = later.back_up("later.backup")

    assert CARRIED not in shop.replace(file)

    shop.restored = shop.data
    assert shop.query("it0", "SELECT name FROM tokens") == [("crm",), ("erp",)]
    assert shop.query("it0", "SELECT username FROM staff") == [("ann",), ("bob",)]
    assert shop.query("it0", "SELECT email FROM unsubscribes") == []
    assert shop.query("s2r0", "SELECT username FROM accounts") == [("bob",), ("eve",)]
    assert ("third",) in shop.query("s1r0", "SELECT password_hash FROM accounts")


def test_erased_address_leaves_the_list_of_unsubscribes(shop):
    shop.it(RecordUnsubscribe(EMAIL))
    shop.it(FinishUnsubscribe(EMAIL, 0))
    file = shop.back_up("earlier.backup")
    shop.it(EraseUnsubscribe(EMAIL, 0))
    shop.back_up("later.backup")

    assert EMAIL not in shop.restore_elsewhere(file)
    assert shop.query("it0", "SELECT email FROM unsubscribes") == []


def test_consent_stays_removed_after_the_unsubscribe_was_erased(shop):
    order, other = (shop.order_with_consent("bob") for _ in range(2))
    file = shop.back_up("earlier.backup")
    shop.it(RecordUnsubscribe(EMAIL))
    shop.s2(RemoveConsent(order, contacts.digest(CONSENTING)))
    shop.it(EraseUnsubscribe(EMAIL, 0))
    shop.back_up("later.backup")

    report = shop.restore_elsewhere(file)

    assert shop.list_consents() == [other]
    assert f"removed the marketing consent from order - ({order})" in report
    assert shop.query("it0", "SELECT email FROM unsubscribes") == []


def test_open_order_of_an_erased_customer_loses_its_consent(shop):
    shop.files.register("eve", "s2")
    order = shop.order_with_consent("eve")
    file = shop.back_up("earlier.backup")
    shop.s2(MarkOrder(None, None, order, "shipped", by="boss"))
    shop.delete("eve")
    shop.back_up("later.backup")

    assert "but the order is open" in shop.restore_elsewhere(file)

    assert shop.list_consents() == []
    query = "SELECT username FROM orders WHERE contact LIKE '%ada@example.com%'"
    assert shop.query("s2r0", query) == [("eve",)]


def test_clones_namesake_and_order_are_not_mistaken(shop, tmp_path):
    """Both have an Eve, and her orders have the same id. Only the clone erases her."""
    with closing(Shop(tmp_path / "clone")) as clone:
        clone.files.checkout("ann", "s1", None)
        orders = set()
        for each, delay in ((shop, 0), (clone, 1)):
            for _ in range(delay):
                each.files.add("bob", "s2", "C", None)
            each.files.register("eve", "s2")
            for _ in range(1 - delay):
                each.files.add("bob", "s2", "C", None)
            orders.add(order := each.files.checkout("eve", "s2", None))
            each.s2(MarkOrder(None, None, order, "shipped", by="boss"))
        assert len(orders) == 1
        clone.delete("eve")
        file = shop.back_up("shop.backup")
        clone.back_up("clone.backup").rename(shop.backups / "clone.backup")

    report = shop.restore_elsewhere(file)

    assert "were taken from the shop's later data" in report
    assert CARRIED not in report
    assert ("eve",) in shop.query("s2r0", "SELECT username FROM orders")
    assert ("eve", HASH) in shop.query(
        "s2r0", "SELECT username, password_hash FROM accounts"
    )


def test_later_account_with_the_same_name_gives_no_password(shop):
    shop.files.register("eve", "s2")
    file = shop.back_up("earlier.backup")
    shop.delete("eve")
    shop.s2(CreateAccount("eve", "strangers", None))
    shop.s2(SetPassword("eve", "strangers-new", "strangers"))
    shop.back_up("later.backup")

    shop.restore_elsewhere(file)

    assert shop.query("s2r0", "SELECT username FROM accounts") == [("bob",)]


def test_later_backup_without_credentials_removes_none(shop):
    file = shop.back_up("earlier.backup")
    shop.s1(SetPassword("ann", "anns-new", HASH))
    shop.back_up("later.backup", "--without-credentials")

    assert "The login of ann was changed later" in shop.restore_elsewhere(file)

    assert shop.query("it0", "SELECT name FROM tokens") == [("crm",), ("erp",)]
    assert shop.query("s1r0", "SELECT password_hash FROM accounts") == [(HASH,)] * 2


def test_rehearsal_is_no_source(shop):
    file = shop.back_up("earlier.backup")
    shop.it(RemoveToken("boss", None, "erp"))
    later = shop.back_up("later.backup")
    drill = shop.backups.with_name("drill")
    shop.restore(later, drill, "--rehearsal")
    later.unlink()
    shop.data = drill
    shop.back_up("drill.backup")

    assert CARRIED not in shop.restore_elsewhere(file)
    assert shop.query("it0", "SELECT name FROM tokens") == [("crm",), ("erp",)]


def act_at(shop, group, minutes, command):
    stamped = TimestampedCommand(2_000 + 60 * minutes, command)
    shop.files.groups[group].append(msgspec.json.encode(stamped))


def ship_at(shop, minutes, index):
    command = MarkOrder(None, None, f"id-of-s2-{index}", "shipped", by="boss")
    act_at(shop, "s2", minutes, command)


def save_copy_that_revokes(shop, folder, minutes):
    """Back up a copy of the shop that has revoked the token erp, beside its backups."""
    with closing(Shop(folder)) as copy:
        act_at(copy, "it", minutes, RemoveToken("boss", None, "erp"))
        # A restore reads only the backups that are later than its own.
        act_at(copy, "it", 60, PutStaff("boss", None, "cat", ("orders",), 1_002))
        copy.back_up("copy.backup").rename(shop.backups / "copy.backup")


@pytest.mark.parametrize("is_restored_older", [False, True])
def test_nothing_is_carried_over_from_a_copy_that_ran_at_the_same_time(
    shop, tmp_path, is_restored_older
):
    older = shop.back_up("older.backup")
    ship_at(shop, 10, 7)
    ship_at(shop, 30, 11)
    act_at(shop, "it", 31, RemoveToken("boss", None, "crm"))
    file = older if is_restored_older else shop.back_up("shop.backup")
    save_copy_that_revokes(shop, tmp_path / "clone", 20)

    report = shop.replace(file, "--drop-changes")

    assert shop.query("it0", "SELECT name FROM tokens", shop.data) == [("erp",)]
    assert "copy.backup is a second server's backup" in report


@pytest.mark.parametrize("minutes", [5, 40], ids=["before", "after"])
def test_a_snapshot_that_was_put_back_is_the_same_shop(shop, tmp_path, minutes):
    ship_at(shop, 10, 7)
    ship_at(shop, 30, 11)
    file = shop.back_up("shop.backup")
    save_copy_that_revokes(shop, tmp_path / "snapshot", minutes)

    assert "revoked token erp" in shop.replace(file)
