"""On either engine, nothing of an erased customer outlives its retention period."""

import inspect
import re
from collections import defaultdict
from collections.abc import Mapping

from cartnet.shop.customers.personal_data import KEPT, MARKS, PERSONAL
from cartnet.shop.product_reviews.erasure_job import CHECK_SECONDS
from tests.shop.customers import marked_shop
from tests.shop.customers.marked_shop import EMAIL, MARKER, USER

FIELDS = {
    field: mark
    for column, marks in MARKS.items()
    for field, mark in (
        [(f"{column}.{key}", mark) for key, mark in marks.items()]
        if isinstance(marks, Mapping)
        else [(column, marks)]
    )
}
"""The mark of each column, or of each of its keys."""

GENERATED = {
    "accounts.alias",
    "accounts.password_hash",
    "code_uses.digest",
    "kept_orders.access_key",
    "kept_orders.alias",
    "one_time_codes.code_hash",
    "orders.access_key",
    "payment_sessions.action",
    "product_reviews.order_id",
    "remembered_keys.refusal",
    "resets.token",
    "sessions.session",
    "totp_factors.attempt",
    "totp_factors.secret",
    "withdrawals.access_key",
    "withdrawals.mailbox",
}
"""The personal fields whose values the shop makes. Any value counts as a marker."""

UNREACHED = {
    "documents.content.buyer": "The buyer is taken out, and stored in its own column.",
    "released_names.guest": "Only the return of a lost shard writes it.",
    "released_names.username": "Only the return of a lost shard writes it.",
}
"""The personal fields that no marker reaches, with the reasons."""

PERIODS = [
    (1, {PERSONAL.KEY_EXPIRY, PERSONAL.MAILING}),
    (30, {PERSONAL.SESSION, PERSONAL.MAIL_EXPIRY}),
    (3 * 365, {PERSONAL.WITHDRAWAL_EXPIRY}),
    (8 * 365, {PERSONAL.INVOICE_EXPIRY}),
]
"""The successive waits after the erasure in days, and what each must remove."""

TYPED_MARKERS = set(re.findall(r'"(zq[a-z]+)"', inspect.getsource(marked_shop)))
"""The markers that are spelt out. Each must be stored, or its call tests nothing."""


def find_markers(values):
    """Return the markers in some stored texts, by field."""
    found = defaultdict(set)
    for field, value in values:
        markers = [value] if value and field in GENERATED else MARKER.findall(value)
        if markers:
            found[field].update(markers)
    return found


def find_leaks(shop, others, removals):
    """Return the stored markers that one of some ``removals`` should have removed.

    :param others: The stored texts that are not the customer's.
    """
    found = find_markers(shop.read_all() - others)
    return {f: found[f] for f in found if FIELDS[f] is KEPT or FIELDS[f] in removals}


def wait(shop, days):
    """Let time pass, and give the jobs that run once an hour their turn."""
    shop.skip(days * 86_400)
    for _ in range(2):
        shop.skip(3601)
    # A Raft group deletes expired sessions and keys only when it next writes.
    for shard in shop.shards:
        shop.ask("logout", shop.create_guest(shard))


class Leaks:
    def test_an_erased_customer_leaves_only_what_the_marks_allow(self, shop):
        others = shop.read_all()
        shop.fill()
        reached = find_markers((shop.written | shop.read_all()) - others)
        personal = {field for field, mark in FIELDS.items() if mark is not KEPT}
        wrong = set(reached) ^ (personal - set(UNREACHED))
        assert not wrong, f"Unreached, or not marked as personal: {wrong}"
        missed = TYPED_MARKERS.difference(*reached.values())
        assert not missed, missed

        shop.staff("delete_account", user=USER)
        shop.staff("erase_guest", email=EMAIL)
        shop.staff("erase_order", order=shop.counter_sale)
        shop.staff("remove_discount", code="ONCE")
        shop.skip(CHECK_SECONDS)
        removals = {
            PERSONAL.ERASURE,
            PERSONAL.COMPLETION,
            PERSONAL.RESOLUTION,
            PERSONAL.STAFF_REMOVAL,
            PERSONAL.CODE_REMOVAL,
        }
        leaks = find_leaks(shop, others, removals)
        assert not leaks, leaks

        for days, expired in PERIODS:
            wait(shop, days)
            removals |= expired
            leaks = find_leaks(shop, others, removals)
            assert not leaks, f"After {days} more days: {leaks}"
        assert set(PERSONAL) - removals == {PERSONAL.NOTHING}

    def test_erasing_an_order_again_removes_what_was_typed_since(self, shop):
        others = shop.read_all()
        order = shop.buy(shop.create_guest("s1"))
        shop.staff("cancel_order", order=order)
        shop.staff("erase_guest", email=EMAIL)
        shop.transfer(order, "zqlate")
        shop.staff("confirm_refund", order=order, internal_note="zqrefundednote")
        shop.run(3)
        assert "payments.reference" in find_leaks(shop, others, {PERSONAL.ERASURE})

        shop.staff("erase_order", order=order)

        leaks = find_leaks(shop, others, {PERSONAL.ERASURE})
        assert not leaks, leaks
        assert ("orders.country", "DE") in shop.read_all()
