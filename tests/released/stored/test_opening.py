"""Today's code opens what earlier releases stored, and gives the same responses."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest

from cartnet.ops.backups.upgrade_copy import COPY_NAME
from cartnet.shop.notifications.mails import notice_mail
from tests.postgres.server import Server
from tests.released import LATEST, extract
from tests.released.logs.coverage import list_new_columns
from tests.released.stored.features import ONE_TEA
from tests.released.stored.migration import Migration
from tests.released.stored.record import Record, install
from tests.released.stored.releases import releases_since
from tests.released.stored.rows import lasting_rows, rows_in
from tests.released.stored.shop import Shop, shop_in
from tests.released.stored.version_9 import (
    APP,
    MUG_PRICE,
    POST,
    STAGED_BATCH,
    WEBHOOK_SECRET,
)
from tests.released.stored.version_10 import PHONE_ORDER, RAISED_NUMBER, WELCOME_CODE
from tests.released.stored.version_11 import EXPIRING_TOKEN, PREORDER_DATE, TEXT_IN_CART
from tests.released.stored.version_12 import (
    ACCEPTED,
    DELAYED_DATE,
    LATE_REFERENCE,
    SHIPPED_TEXT,
)
from tests.released.stored.version_13 import (
    CONSENTING_BUYER,
    REQUEST_DAYS,
    UPLOADED_REVIEW,
    WITHDRAWING_BUYER,
    is_announced_as_held,
)
from tests.released.stored.version_14 import LINK_RECIPIENT, SURCHARGE, UNSUBSCRIBED
from tests.released.stored.version_15 import (
    CARELESS,
    DELIVERY,
    GRINDS,
    KEEPER,
    MOVER,
    RETURNED_CODE,
    SALE_PRICE,
)
from tests.system.clusters import free_ports
from tests.system.conditions import eventually
from tests.system.webhooks import ScriptedWebhook

STORED_RELEASES = releases_since(3)
"""``../test_files.py`` opens the files of format version 2."""

LATEST_IS_STANDARD = pytest.mark.parametrize(
    "release",
    [*STORED_RELEASES[:-1], pytest.param(LATEST, marks=pytest.mark.standard)],
)

CHANGED_BY_OPENING = {"machine", "sessions", "receivers", "finished_orders"}
"""Tables with the version, the time of last use, or the progress of background jobs."""

FILLED_BY_OPENING = {"refunds": ["failure"], "tokens": ["used_at", "refusals"]}
"""Empty columns that today's code may fill: it records why a refund is not sent yet,
and when an API token was last used, with an empty list of refusals.
"""

UNUSED_COLUMNS = {
    "order_swaps.old_texts",
    "settings.awaits_opening",
    "settings.lost_payment",
    "settings.withdrawal_holds",
}
"""The latest release's columns that keep their defaults in a shop that is open, has
holds for withdrawals, and has no pending swap. The recorded logs use them.
"""


@pytest.fixture(params=STORED_RELEASES)
def release(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture
def stored(release: str, tmp_path: Path) -> Path:
    """The unpacked archive."""
    extract(f"shop-{release}", tmp_path / "stored")
    return tmp_path / "stored"


@pytest.fixture(params=["replicas", "postgresql"])
def empty_shop(
    request: pytest.FixtureRequest, release: str, tmp_path: Path
) -> Iterator[Shop]:
    """A shop on each engine that has not been started."""
    server = request.getfixturevalue("server") if request.param != "replicas" else None
    with shop_in(tmp_path / "shop", release, server, restored=True) as shop:
        yield shop


def test_archive_fills_every_table(release: str, stored: Path) -> None:
    """The other tests would prove nothing about a table without rows."""
    rows = rows_in(stored / "replicas" / "db")

    filled = {table for (_, table), found in rows.items() if found}
    # The shop of 0.3.0 has no webhook or mail server, whose progress this table keeps.
    unused = {"receivers"} if release == "0.3.0" else set()
    assert {table for _, table in rows} - filled == unused


@pytest.mark.parametrize("release", [LATEST])
def test_latest_archive_uses_every_new_column(stored: Path) -> None:
    rows = rows_in(stored / "replicas" / "db")
    unused = {
        f"{table}.{column.name}"
        for kind in ("balancer", "shard", "inventory")
        for table, column in list_new_columns(kind)
        if all(
            row[column.name] == column.default
            for (_, name), found in rows.items()
            if name == table
            for row in found
        )
    }
    assert unused == UNUSED_COLUMNS


@LATEST_IS_STANDARD
def test_replica_files(release: str, stored: Path, tmp_path: Path) -> None:
    """Old replica files open, and the shop can carry on trading.

    They include a replica that needs a snapshot. Since 0.5.0, they also have a replaced
    member, a recovered group and two interrupted checkouts, and since 0.6.0 a shard
    that is not in the configuration, and an import job that is not merged.
    """
    with shop_in(tmp_path / "shop", release) as shop:
        record = install(shop, stored / "replicas")
        shop.start()
        shop.cluster.wait_until_upgraded()

        verify_around_migration(shop, record)
        continue_trading(shop, record)

        for group in shop.cluster.groups:
            shop.cluster.wait_until_caught_up(group)
        shop.cluster.stop()
        assert shop.tool("check").endswith("clean\n")
        assert not list(shop.cluster.folder.glob("db/*.set-aside-*"))


def test_stored_withdrawals_and_exchanges_become_holds(tmp_path: Path) -> None:
    extract("shop-0.11.0", tmp_path / "stored")
    with shop_in(tmp_path / "shop", "0.11.0") as shop:
        record = install(shop, tmp_path / "stored" / "replicas")
        shop.runs_holds_job = True
        shop.start()
        shop.cluster.wait_until_upgraded()
        call = partial(record.call, shop, "operator")
        withdrawn, free = record.orders["by card"], record.orders["unsettled exchange"]
        call("mark_order", order=withdrawn, delivery="open")

        changes = eventually(
            lambda: call("get_order", order=free)["changes"], "an event"
        )
        assert [(each["what"], each["note"]) for each in changes] == [
            ("held", "exchange")
        ]
        # The upgrade has turned on withdrawal_holds.
        hold = {
            "kind": "withdrawal",
            "level": "manual",
            "order": withdrawn,
            "verified": True,
        }
        eventually(
            lambda: hold in call("get_order", order=withdrawn)["shipping_holds"],
            "the withdrawal's hold",
        )


@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_an_order_that_was_given_away_returns_to_a_guest(
    engine: str, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    """The account that kept it has no email address."""
    extract("shop-0.14.0", tmp_path / "stored")
    server = request.getfixturevalue("server") if engine == "postgresql" else None
    with shop_in(tmp_path / "shop", "0.14.0", server) as shop:
        record = install(shop, tmp_path / "stored" / engine)
        shop.start()
        shop.migrate_orders()
        read = partial(
            record.call, shop, KEEPER, "get_order", order=record.orders["kept"]
        )
        before = read()

        (shop.cluster.folder / "may-settle").touch()

        eventually(lambda: read().get("by_link"), "the order is settled")
        assert read()["access_key"] == before["access_key"]
        record.call(shop, "operator", "delete_account", user=KEEPER)
        left = record.call(shop, "operator", "get_order", order=before["id"])
        assert left["contact"] == before["contact"]
        shop.cluster.stop()


def test_replica_files_keep_their_rows(
    release: str, stored: Path, tmp_path: Path
) -> None:
    """Opening old files preserves every stored value, even those no response shows.

    The migration of orders makes only its intended changes. The copy that is kept for
    going back has exactly the stored rows.
    """
    with shop_in(tmp_path / "shop", release) as shop:
        record = install(shop, stored / "replicas")
        shop.start()
        shop.cluster.wait_until_upgraded()
        record.verify(shop)
        shop.migrate_orders()
        shop.cluster.stop()
        opened = rows_in(shop.cluster.folder / "db")

    before = rows_in(stored / "replicas" / "db")
    assert rows_in(shop.cluster.folder / "db" / COPY_NAME) == before
    migration = Migration(record.orders, record.answers)
    # Rows that opening changes have times and log indexes that differ from run to run.
    for place, untouched in lasting_rows(release, before).items():
        if shop.format < 15:
            orders = before.get((place[0], "orders"), [])
            migration.change_rows(place[1], untouched, orders)
        if place[1] not in CHANGED_BY_OPENING:
            today = [row.items() for row in opened[place]]
            for row in untouched:
                for column in FILLED_BY_OPENING.get(place[1], ()):
                    if column in row and row[column] is None:
                        del row[column]
                if place[1] == "owner_notices":  # A slow run lasts until it is mailed.
                    title = notice_mail._KINDS[row["kind"]].title
                    if any(title in m.message["Subject"] for m in shop.mail.received):
                        continue
                if place[1] == "recent_mails":
                    del row["sent_at"]  # A slow run lasts until a mail's next attempt.
                if place[1] == "alarms" and row["name"] == "problems":
                    del row["state"]  # A slow run lasts until a check for problems.
                if place[1] == "unsubscribes" and row["is_pending"]:
                    del row["is_pending"]  # A slow run lasts until the sweep.
                if place[1] == "catalogue_reload" and release == "0.8.0":
                    del row["revision"]  # New rules for prior prices cause a reload.
                assert any(row.items() <= each for each in today), (place, row)


def test_postgresql_database(
    release: str, stored: Path, tmp_path: Path, server: Server
) -> None:
    with shop_in(tmp_path / "shop", release, server) as shop:
        record = install(shop, stored / "postgresql")
        shop.start()

        verify_around_migration(shop, record)
        continue_trading(shop, record)

        shop.cluster.stop()


@pytest.mark.parametrize(
    ("release", "kind"),
    [
        *[(release, "backup") for release in releases_since(5)],
        *[(release, "offsite") for release in releases_since(8)],
    ],
)
def test_backup(kind: str, stored: Path, empty_shop: Shop) -> None:
    """An old backup restores into either engine with the release's own results.

    A bucket has most of the shop only as log entries. Today's code must apply them
    exactly as the release did, or the digests differ.
    """
    shop, record = empty_shop, Record.read(stored / kind)
    shop.set_clock(record.stopped_at)
    shop.restore(stored / kind)
    shop.start()
    record.log_in(shop)

    verify_around_migration(shop, record, restored=True)
    finish_orders(shop, record)

    shop.cluster.stop()


def verify_around_migration(
    shop: Shop, record: Record, *, restored: bool = False
) -> None:
    """Check the recorded responses before the orders are migrated, and afterwards."""
    record.verify(shop, restored=restored)
    shop.migrate_orders()
    record.verify(shop, restored=restored)


def continue_trading(shop: Shop, record: Record) -> None:
    """Complete the import, checkout, orders, webhook and reset that were left open."""
    if shop.format < 4:  # It had no payments or deliveries.
        check_out_stored_cart(shop, record)
        return
    if shop.format < 5:  # It had no imports, guests, webhooks or resets.
        finish_orders(shop, record)
        return
    imported = record.call(shop, "clerk", "import_items", batch="half", parts=1)
    assert imported["added"] == 1
    order = record.call(shop, "guest", "checkout", **record.terms)
    assert [line["item"] for line in order["lines"]] == ["shirt-m"]
    finish_orders(shop, record)
    resume_webhook(shop, record)
    if shop.format >= 9:
        switch = {"batch": STAGED_BATCH, "rows": 1}
        assert record.call(shop, "operator", "switch_tax_table", **switch)["rows"] == 1

    record.passwords["ann"] = password = "chosen after the upgrade"
    reset = {"username": "ann", "reset_token": record.reset_token, "password": password}
    record.call(shop, "", "reset_password", **reset)
    record.log_in(shop, "ann")


def check_out_stored_cart(shop: Shop, record: Record) -> None:
    """Buy a stored cart at its stored version, and ship a stored order."""
    (cart,) = [
        answer["ok"]
        for question, answer in zip(record.questions, record.answers, strict=True)
        if (question["as"], question["call"]) == ("ann", "get_cart")
    ]
    order = record.call(shop, "ann", "checkout", version=cart["version"])
    assert order["total"] == cart["total"]
    shipped = {"order": record.orders["as seen"], "delivery": "shipped"}
    marked = record.call(shop, "operator", "mark_order", **shipped)
    assert marked["delivery"] == "shipped"


def finish_orders(shop: Shop, record: Record) -> None:
    """Pay, ship, refund and cancel stored orders, and place a new one."""

    def call(user: str, name: str, state: str, **args: Any) -> dict[str, Any]:
        return record.call(shop, user, name, order=record.orders[state], **args)

    def stock() -> int:
        return int(record.call(shop, "", "get_item", item="tea")["stock"])

    total = call("provider", "get_order", "unpaid")["total"]
    paid = call("provider", "confirm_payment", "unpaid", amount=total, reference="new")
    assert paid["status"] == "placed"
    shipped = call("clerk", "mark_order", "packed", delivery="shipped")
    assert shipped["delivery"] == "shipped"
    refunded = call("provider", "confirm_refund", "refund due")
    assert refunded["payment"]["refund"] == "done"
    before = stock()
    call("clerk", "cancel_order", "placed")
    assert stock() == before + 2

    known = record.call(shop, "clerk", "find_orders")["orders"]
    record.call(shop, "ann", "add_to_cart", item="tea", quantity=1)
    new = record.call(shop, "ann", "checkout", **record.terms)
    assert new["number"] > max(order["number"] for order in known)
    assert new["id"] not in {order["id"] for order in known}
    if shop.format >= 7:
        finish_refunds(shop, record)
    if shop.format >= 13:
        end_holds(shop, record)  # The next step resolves every withdrawal.
    if shop.format >= 8:
        continue_books(shop, record)
    if shop.format >= 9:
        continue_selling(shop, record)
        continue_with_apps(shop, record)
    if shop.format >= 10:
        continue_staff_orders(shop, record)
    if shop.format >= 11:
        continue_preorders(shop, record)
        continue_follow_ups(shop, record)
    if shop.format >= 12:
        continue_delays(shop, record)
        continue_late_payments(shop, record)
        settle_exchanges(shop, record)
    if shop.format >= 13:
        continue_product_reviews(shop, record)
    if shop.format >= 14:
        continue_order_changes(shop, record)
        continue_shipping_classes(shop, record)
        use_unsubscribe_link(shop, record)
    if shop.format >= 15:
        continue_catalogue(shop, record)
        continue_accounts(shop, record)
    if shop.format >= 13:
        use_trial_link(shop, record)


def finish_refunds(shop: Shop, record: Record) -> None:
    """Pay the due refunds, refund the rest of an order, and save the settings."""

    def call(name: str, state: str, **args: Any) -> dict[str, Any]:
        return record.call(shop, "provider", name, order=record.orders[state], **args)

    for state in ("partly refunded", "by card"):
        refunds = call("get_order", state)["refunds"]
        (due,) = [each["id"] for each in refunds if each["status"] == "due"]
        refunds = call("confirm_refund", state, refund=due)["refunds"]
        assert "due" not in {each["status"] for each in refunds}
    order = call("cancel_order", "partly refunded")
    assert sum(each["amount"] for each in order["refunds"]) == order["total"]
    call("resolve_unmatched_payment", "partly refunded", reference="paid twice")

    settings = record.call(shop, "operator", "get_settings")
    change = {"expected_version": settings["version"], "headline": "Neu"}
    saved = record.call(shop, "operator", "change_settings", **change)
    assert saved["tax_rates"] == settings["tax_rates"]


def continue_books(shop: Shop, record: Record) -> None:
    """Credit a stored invoice, write a postponed one, and resolve the withdrawals."""

    def call(name: str, **args: Any) -> dict[str, Any]:
        return record.call(shop, "operator", name, **args)

    def last_document(order: str) -> dict[str, Any]:
        last = call("get_order", order=order)["documents"][-1]["id"]
        get = partial(call, "get_document", order=order, document=last)
        eventually(lambda: get().get("number"), "the document has a number")
        return get()

    returned, shipped = record.orders["corrected"], record.orders["not invoiced"]
    invoice = last_document(returned)
    call("cancel_order", order=returned, returned=True)
    assert last_document(returned)["invoice"]["number"] == invoice["number"]
    call("mark_order", order=shipped, delivery="shipped")
    assert last_document(shipped)["number"].startswith("R-")
    numbers = [each["number"] for each in call("list_documents")["documents"]]
    assert len(numbers) == len(set(numbers))

    for each in call("list_withdrawals", resolved=False)["withdrawals"]:
        call("resolve_withdrawal", withdrawal=each["id"])
    stored = 4 if "withdrawn" in record.orders else 3
    assert len(call("list_withdrawals", resolved=True)["withdrawals"]) == stored


def continue_selling(shop: Shop, record: Record) -> None:
    """End a sale and the review, log in with a code, and get the queued notices."""

    def call(name: str, **args: Any) -> dict[str, Any]:
        return record.call(shop, "operator", name, **args)

    call("remove_sale", sale="running")
    assert call("get_item", item="mug")["price"] == MUG_PRICE
    if "under review" in record.orders:
        unpaid = call("get_restore_review")["review"]["unpaid"]["orders"]
        assert record.orders["under review"] in [order["id"] for order in unpaid]
    call("finish_restore_review")
    assert call("get_restore_review")["review"] is None

    clerk = {"username": "clerk", "password": record.passwords["clerk"]}
    refused = shop.send({"call": "login", "args": clerk})
    assert refused["error"]["details"]["reason"] == "code_required"
    # The current code may be the one that turned the factor on. The next one is not
    # always accepted, because a process's clock lags by the time that it took to start.
    at = max(shop.now(), record.stopped_at + 30)
    record.call(shop, "", "login", **clerk, code=record.totp("clerk", at))

    mail = shop.mail
    assert mail is not None
    eventually(lambda: any(APP in str(each) for each in mail.received), "the notice")


def continue_with_apps(shop: Shop, record: Record) -> None:
    """Resume the stored webhook, which must then get an order with its products."""
    (port,) = free_ports(1)
    receiver = ScriptedWebhook(port)
    try:
        (webhook,) = record.call(shop, "operator", "list_webhooks")["webhooks"]
        change = {"url": f"http://127.0.0.1:{port}/", "paused": False}
        saved = record.call(
            shop, "operator", "put_webhook", webhook=webhook["id"], **change
        )
        assert saved["secret"] == WEBHOOK_SECRET
        eventually(lambda: receiver.taken, "the stored webhook's events")
    finally:
        receiver.end()
    line = receiver.taken[0]["line_items"][0]
    product = line["variation_id"] or line["product_id"]
    assert shop.get_as_app(f"products/{product}", record.app_key)["sku"] == line["sku"]


def continue_staff_orders(shop: Shop, record: Record) -> None:
    """Release a held order, and enter one whose code its buyer has already used."""

    def send(name: str, **args: Any) -> dict[str, Any]:
        request = {"as": "operator", "call": name, "args": args, "key": uuid4().hex}
        return record.send(shop, request)

    held = record.orders["held"]
    assert send("mark_order", order=held, delivery="packed")["error"]["details"] == {
        "reason": "held"
    }
    send("release_order", order=held, holder="provider")
    assert "ok" in send("mark_order", order=held, delivery="packed")

    refused = send("create_order", **PHONE_ORDER, discount_code=WELCOME_CODE)
    assert refused["error"]["details"]["reason"] == "code_already_used"
    assert send("create_order", **PHONE_ORDER)["ok"]["number"] > RAISED_NUMBER


def continue_preorders(shop: Shop, record: Record) -> None:
    """Release a pre-order, find a cart's text in its order, and get a token warning."""
    call = partial(record.call, shop, "operator")
    arrival = {"ids": ["bowl"], "expected_preorder_date": PREORDER_DATE}
    call("change_items", items=[{**arrival, "preorder_date": ""}])
    assert call("release_preorders", item="bowl")["released"] == 1
    call("mark_order", order=record.orders["pre-ordered"], delivery="packed")

    assert TEXT_IN_CART in str(record.call(shop, "ann", "list_orders"))
    mail = shop.mail
    assert mail is not None
    eventually(
        lambda: any(EXPIRING_TOKEN in str(each) for each in mail.received),
        "the token's warning",
    )


def continue_follow_ups(shop: Shop, record: Record) -> None:
    """Check that a stored successor and a stored exchange still limit new ones."""
    call = partial(record.call, shop, "operator")
    copy = call("get_order_copy", order=record.orders["replaced"])
    assert copy["cannot_replace"]["reason"] == "already_replaced"

    units = {"returned": ONE_TEA, "lines": ONE_TEA}
    quote = call("quote_exchange", order=record.orders["half exchanged"], **units)
    request = {"as": "operator", "call": "create_order", "args": quote["arguments"]}
    assert record.send(shop, {**request, "key": "second tea"})["ok"]["total"] == 0
    refused = record.send(shop, {**request, "key": "third tea"})
    assert refused["error"]["details"]["reason"] == "too_many_returned"


def continue_delays(shop: Shop, record: Record) -> None:
    """Announce only a date that is new, and ship with the owner's text in the mail."""
    call = partial(record.call, shop, "operator")
    order = record.orders["delayed"]
    assert call("announce_preorder_delay", item="vase")["announced"] == 0
    call("change_item", item="vase", preorder_date="2099-05-31")
    assert call("announce_preorder_delay", item="vase")["announced"] == 1
    changes = call("get_order", order=order)["changes"]
    dates = [each["preorder_date"] for each in changes if each["what"] == "delayed"]
    assert dates == [DELAYED_DATE, "2099-05-31"]

    call("mark_order", order=record.orders["released early"], delivery="shipped")
    mail = shop.mail
    assert mail is not None
    eventually(
        lambda: any(SHIPPED_TEXT in str(each) for each in mail.received),
        "the owner's text",
    )


def continue_late_payments(shop: Shop, record: Record) -> None:
    """Report a matched transfer again, and move one that matched only by amount."""
    call = partial(record.call, shop, "provider")
    matched = call("get_order", order=record.orders["matched by reference"])
    payment = {"amount": matched["total"], "reference": LATE_REFERENCE}
    repeated = call("confirm_payment", order=matched["id"], **payment)
    assert repeated["payment"] == matched["payment"]
    assert repeated["payment"]["matched_by"] == "reference"

    doubtful = call("get_order", order=record.orders["matched by amount"])
    assert doubtful["payment"]["refund"] == "due"
    successor = doubtful["payment"]["matched_order"]
    moved = call("move_payment", order=doubtful["id"], to=successor)
    assert moved["payment"]["refund"] == "done"


def settle_exchanges(shop: Shop, record: Record) -> None:
    """Ship an accepted exchange, and an unsettled one only once it is accepted too."""
    call = partial(record.call, shop, "operator")
    call("ship_order", order=record.orders["accepted exchange"])

    free = {"order": record.orders["unsettled exchange"]}
    refused = record.send(shop, {"as": "operator", "call": "ship_order", "args": free})
    assert refused["error"]["code"] == "conflict"
    call("annotate_order", **free, meta=ACCEPTED)
    assert call("ship_order", **free)["delivery"] == "shipped"
    assert call("find_orders", exchange_problem=True)["orders"] == []


def end_holds(shop: Shop, record: Record) -> None:
    """Check that stored holds stop programs, and that a withdrawal's hold can end."""
    call = partial(record.call, shop, "operator")
    for state in ("withdrawn", "goods refunded"):
        args = {"order": record.orders[state]}
        request = {"as": "provider", "call": "ship_order", "args": args}
        assert record.send(shop, request)["error"]["code"] == "conflict"

    statements = call("list_withdrawals")["withdrawals"]
    (own,) = [each for each in statements if each["email"] == WITHDRAWING_BUYER]
    call("resolve_withdrawal", withdrawal=own["id"])
    withdrawn = {"order": record.orders["withdrawn"]}
    eventually(
        lambda: not is_announced_as_held(call("get_order", **withdrawn)),
        "the hold is released",
    )
    assert call("ship_order", **withdrawn)["delivery"] == "shipped"


def save_settings(shop: Shop, record: Record, **settings: Any) -> None:
    call = partial(record.call, shop, "operator")
    version = call("get_settings")["version"]
    call("change_settings", expected_version=version, **settings)


def continue_product_reviews(shop: Shop, record: Record) -> None:
    """Publish the pending review, undo the upload, and send the queued request."""
    call = partial(record.call, shop, "operator")
    (pending,) = call("find_product_reviews", status="pending")["reviews"]
    call("change_product_review", review=pending["id"], status="published")
    call("add_uploaded_reviews", reviews=[UPLOADED_REVIEW])
    for product in ("shirt-m", "hat-m"):
        found = call("find_product_reviews", item=product, status="published")
        assert len(found["reviews"]) == 1

    assert call("remove_uploaded_reviews") == {"removed": 1, "more": False}
    assert not call("find_product_reviews", item="hat-m")["reviews"]
    call("add_uploaded_reviews", reviews=[{**UPLOADED_REVIEW, "item": "hat-m"}])
    rating = call("get_product_ratings", items=["hat-m"])["ratings"]["hat-m"]
    assert rating == {"count": 1, "average": 4.0, "imported": 1}

    args = {"order": record.orders["shipped"], "item": "tea", "rating": 1}
    request = {"as": "zoë", "call": "submit_product_review", "args": args}
    refused = record.send(shop, request)
    assert refused["error"]["details"]["reason"] == "already_reviewed"

    save_settings(shop, record, review_request_days=REQUEST_DAYS)
    mail = shop.mail
    assert mail is not None
    eventually(
        lambda: any(
            CONSENTING_BUYER in each.message["To"]
            and "review-request" in each.message["Message-ID"]
            for each in mail.received
        ),
        "the review request",
    )


def continue_order_changes(shop: Shop, record: Record) -> None:
    """Restock a swap's new item, and an exchange's returned unit only once."""
    call = partial(record.call, shop, "operator")

    def stock() -> list[int]:
        return [call("get_item", item=item)["stock"] for item in ("sock-s", "sock-l")]

    small, large = stock()
    call("cancel_order", order=record.orders["swapped"])
    assert stock() == [small + 1, large + 1]
    call("cancel_order", order=record.orders["restocked"], returned=True)
    assert stock() == [small + 2, large + 1]

    holds = call("get_order", order=record.orders["added to"])["shipping_holds"]
    assert [each["order"] for each in holds] == [record.orders["addition"]]


def continue_shipping_classes(shop: Shop, record: Record) -> None:
    """Sell with the stored surcharge and delivery time, and record the source."""
    record.call(shop, "ann", "add_to_cart", item="table", quantity=1)
    terms = {**record.terms, "arrival": {"query": "utm_source=news"}}
    placed = record.call(shop, "ann", "checkout", **terms)
    order = record.call(shop, "operator", "get_order", order=placed["id"])
    method = order["shipping_method"]
    assert (method["min_days"], method["max_days"]) == (12, 14)
    assert order["shipping"] == POST["price"] + SURCHARGE
    assert order["source"] == {"name": "news"}


def use_unsubscribe_link(shop: Shop, record: Record) -> None:
    """Check that a link from before the upgrade voids a stored consent."""
    call = partial(record.call, shop, "operator")
    get_order = partial(call, "get_order", order=record.orders["subscribed"])
    assert "marketing_consent" in get_order()
    record.call(shop, "", "unsubscribe", unsubscribe_token=record.unsubscribe_token)
    eventually(lambda: "marketing_consent" not in get_order(), "the consent is void")
    listed = {each["email"] for each in call("list_unsubscribes")["unsubscribes"]}
    assert listed == {*UNSUBSCRIBED, LINK_RECIPIENT}


def continue_catalogue(shop: Shop, record: Record) -> None:
    """Repeat a stored delivery, and buy a choice and a sale with a returned code."""
    call = partial(record.call, shop, "operator")
    stock = call("get_item", item="coffee")["stock"]
    call("add_delivery", **DELIVERY)
    again = {"as": "operator", "call": "add_delivery"}
    refused = record.send(shop, {**again, "args": {**DELIVERY, "batch": "another"}})
    assert refused["error"]["details"]["reason"] == "already_added"
    assert call("get_item", item="coffee")["stock"] == stock

    record.call(shop, KEEPER, "add_to_cart", item="coffee", quantity=1, text=GRINDS[0])
    record.call(shop, KEEPER, "add_to_cart", item="kettle", quantity=1)
    terms = {**record.terms, "discount_code": RETURNED_CODE}
    order = record.call(shop, KEEPER, "checkout", **terms)
    assert order["lines"][1]["price"] == SALE_PRICE


def continue_accounts(shop: Shop, record: Record) -> None:
    """Check a kept order, a debt on invoice, and the flag of a common password."""
    call = partial(record.call, shop, "operator")
    kept = record.call(shop, KEEPER, "list_orders")["orders"]
    assert record.orders["kept"] in [order["id"] for order in kept]

    shipped = call("ship_order", order=record.orders["to be invoiced"])
    assert shipped["due_at"] > shop.now() + 29 * 86_400
    deletion = {"as": "operator", "call": "delete_account", "args": {"user": MOVER}}
    assert record.send(shop, deletion)["error"]["code"] == "conflict"
    assert record.call(shop, CARELESS, "get_account")["common_password"]


def use_trial_link(shop: Shop, record: Record) -> None:
    """Close the shop, and check that the stored trial link places exactly one order."""

    def check_out() -> dict[str, Any]:
        record.call(shop, "ann", "add_to_cart", item="tea", quantity=1)
        args = {**record.terms, "trial": record.trial}
        request = {"as": "ann", "call": "checkout", "args": args, "key": uuid4().hex}
        return record.send(shop, request)

    save_settings(shop, record, closed=True)
    assert "ok" in check_out()
    assert check_out()["error"]["details"]["reason"] == "shop_closed"


def resume_webhook(shop: Shop, record: Record) -> None:
    """Check that a resumed webhook gets every event, and the other no duplicates."""
    books = ScriptedWebhook(shop.books_port)
    try:
        record.call(shop, "operator", "resume_receiver", name="webhook:books")
        eventually(lambda: len(books.taken) > record.events, "the events arrive")
    finally:
        books.end()
    cursors = [event["cursor"] for event in record.feed(shop)][: record.events]
    assert [event["cursor"] for event in books.taken[: record.events]] == cursors
    # The last one may belong to an order that was pending.
    assert not {event["cursor"] for event in shop.warehouse.taken} & {*cursors[:-1]}
