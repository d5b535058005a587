"""Makes the groups agree after data was lost, and avoids reusing lost ids.

A restored or recovered group may lack data that other groups refer to. The shards are
then authoritative, because they hold the customers' data. The inventory and the
username-to-shard directory are adjusted to match the shards.

The rules for the stock are beside their features: see
:mod:`cartnet.shop.checkout.stock_corrections`.
"""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.limits import (
    ENTRIES_LOST_MAX,
    ENTRIES_PER_SECOND_MAX,
    ORDER_NUMBERS_SKIPPED_MIN,
)
from cartnet.base.manual import cite_manual
from cartnet.config.shop import Terms
from cartnet.replication.objects import group as groups
from cartnet.replication.objects.group import GroupRow, group_id
from cartnet.replication.storage.recovery import index_after_gap
from cartnet.shop.accounts import directory
from cartnet.shop.accounts.erasure import on_session_ended
from cartnet.shop.accounts.tables import AccountRow, ShardAssignmentRow
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.books import series
from cartnet.shop.books.skipped_numbers import gap_after_restore
from cartnet.shop.catalogue.tables import ReloadRow
from cartnet.shop.checkout import reconciliation as checkouts
from cartnet.shop.checkout.stock_corrections import Deduction, shard_id_of
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.notifications.tables import SubscriberRow
from cartnet.shop.orders.tables import (
    InventoryCountersRow,
)
from cartnet.shop.refunds import reconciliation as refunds
from cartnet.shop.restores import rules as reviews
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.tables import SettingsRow
from cartnet.shop.staff_orders.machine import BeginStaffOrder
from cartnet.shop.unsubscribes.tables import UnsubscribeRow
from cartnet.tools.backup.pending_orders import rebuild_counters, settle_orders
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy

INVOICED_TWICE: Final = (
    "Recent sales may be invoiced twice: see"
    f" {cite_manual('operator/restoring', 'Invoices')}"
)

REVIEW_NOTE: Final = (
    f"Unpaid orders do not expire for {reviews.REVIEW_DAYS} days, or until you finish"
    " the review on the operator's page: see"
    f" {cite_manual('operator/restoring', 'After a restore')}"
)

UNSUBSCRIBES_NOTE: Final = (
    "Warning: customers who unsubscribed after this backup count as consenting again."
    " Remove their consent before you finish the review or export the consents."
)


def after_restore(
    shop: ShopCopy,
    terms: Terms,
    *,
    now: int,
    made_at: int,
    feed_name: str,
    highest_number: int = 0,
) -> list[str]:
    """Reconcile a shop that was read from a backup, and return notes on its orders.

    :param terms: the shop's terms of sale, for orders that are not yet decided.
    :param now: the current time in Unix seconds.
    :param made_at: the time of the backup in Unix seconds.
    :param feed_name: a new name for the order feed, which invalidates its cursors.
    :param highest_number: the highest order number known to have been used since.
    """
    inventory = shop.inventory
    _reconcile_directory(shop.shards, shop.directory)
    notes, deductions = _reconcile_orders(shop.shards, inventory)
    rebuild_counters(shop)
    review = _skip_order_numbers(
        inventory, reviews.new_review(now, made_at), highest_number
    )
    notes += settle_orders(shop, terms, deductions)
    review = reviews.begin(inventory.objects, review)
    for shard in shop.shards:
        reviews.begin_in_shard(shard.objects, review, now)
    _repeat_unsubscribes(inventory)
    notes.append(REVIEW_NOTE)
    notes += interrupt_invoice_series(inventory, now)
    # End the guests' sessions properly. A backup has no sessions, and a guest has no
    # password with which to log in again.
    for shard in shop.shards:
        for guest in shard.objects.select(AccountRow, "username LIKE '~%'"):
            on_session_ended(shard.objects, guest.username)
    # Give all groups the same minimum format version. The backup may have been made
    # while that minimum was being raised, one group after another.
    minimums = [groups.minimum_version(copy.objects) for copy in shop.groups.values()]
    minimum = max(versions.OLDEST_SERVED, *minimums)
    for copy in shop.groups.values():
        groups.require_version(copy.objects, minimum)
        copy.index = _skip_log_indexes(copy.index, now, made_at)
    groups.rename(inventory.objects, feed_name)
    _skip_settings_versions(inventory)
    _request_reload(inventory)
    shop.flush()
    return notes


def warn_of_lost_unsubscribes(inventory: GroupCopy) -> list[str]:
    """Return a warning if the shop asks its customers for marketing consent."""
    saved = settings.saved(inventory.objects)
    return [UNSUBSCRIBES_NOTE] if saved and saved.marketing_consent_text else []


def _skip_log_indexes(last: int, now: int, made_at: int) -> int:
    """Return a restored group's log index, which differs for each restore."""
    index = index_after_gap(last, now)
    # For some hours after a restore, the gap reaches past the clock's index. Every
    # restore of a backup from those hours would then continue with the same order ids.
    if index > now * ENTRIES_PER_SECOND_MAX:
        index += max(0, now - made_at) * ENTRIES_PER_SECOND_MAX
    return index


def after_recovery(
    inventory: GroupCopy, now: int, highest_number: int = 0
) -> list[str]:
    """Advance a recovered inventory group's counters past any values that were lost.

    This prevents the reuse of order feed offsets, order and invoice numbers, item
    revisions and versions of the settings. It also begins the shop's review.

    :param now: the current time in Unix seconds.
    :param highest_number: the highest order number that other files have.
    :return: notes for the user.
    """
    notes = interrupt_invoice_series(inventory, now)
    _skip_feed_offsets(inventory)
    _skip_settings_versions(inventory)
    review = _skip_order_numbers(
        inventory, _review_of_recovery(inventory, now), highest_number
    )
    reviews.begin(inventory.objects, review)
    _request_reload(inventory)
    return [REVIEW_NOTE, *notes] if reviews.is_supported(inventory.objects) else notes


def after_shard_recovery(shard: GroupCopy, now: int) -> list[str]:
    """Keep a recovered shard's unpaid orders from expiring, and return notes."""
    review = replace(_review_of_recovery(shard, now), is_unreported=1)
    reviews.begin_in_shard(shard.objects, review, now)
    shard.objects.flush()
    return [
        REVIEW_NOTE
        if reviews.is_supported(shard.objects)
        else f"This shard's unpaid orders do not expire for {reviews.REVIEW_DAYS} days:"
        " check whether they were paid or shipped.",
        f"Warning: this shard may have lost invoices. {INVOICED_TWICE}",
    ]


def _review_of_recovery(copy: GroupCopy, now: int) -> RestoreReviewRow:
    """Return a review of the time since a recovered group's last command."""
    group = copy.objects.get(GroupRow, 1)
    assert group is not None, "every group has this row from the start"
    return reviews.new_review(now, (group.log_time - group.ahead) or now)


def interrupt_invoice_series(inventory: GroupCopy, now: int) -> list[str]:
    """Start a new series of invoice numbers, and return a warning about it.

    Customers may hold invoices that this copy lacks, so their numbers must not be
    reused. Skipping ahead, as is done for order numbers, would leave a gap that looks
    like missing invoices. A rehearsal gets no warning, because it invoices nobody.
    """
    objects = inventory.objects
    if group_id(objects) is None or not keeps_books(objects):
        return []
    series.interrupt(objects, now)
    objects.flush()
    if groups.rehearsal(objects) is not None:
        return []
    return [
        "Warning: so that no invoice number is used again, the next one is"
        f" {series.list_series(objects).next_number}. {INVOICED_TWICE}"
    ]


def _skip_feed_offsets(inventory: GroupCopy) -> None:
    """Skip the order feed offsets that lost log entries may have used.

    Readers' cursors stay valid after a recovery. If offsets were reused, a reader whose
    cursor is already past them would miss new events.
    """
    objects = inventory.objects
    counts = objects.get(InventoryCountersRow, 1) or InventoryCountersRow()
    next_offset = counts.places + ENTRIES_LOST_MAX
    objects.put(replace(counts, places=next_offset))
    for subscriber in objects.select(SubscriberRow, "place = ?", counts.places):
        objects.put(replace(subscriber, place=next_offset))


def _skip_settings_versions(inventory: GroupCopy) -> None:
    """Make the surviving settings newer than any that a running process has cached."""
    objects = inventory.objects
    if settings.saved(objects) is not None:
        for row in objects.select(SettingsRow, "TRUE"):
            objects.put(replace(row, version=row.version + ENTRIES_LOST_MAX))


def _skip_order_numbers(
    inventory: GroupCopy, review: RestoreReviewRow, highest_known: int
) -> RestoreReviewRow:
    """Skip the numbers that lost orders may have used. Add that gap to the review.

    Orders may have followed ``highest_known`` too, so a margin is skipped above it.
    """
    objects = inventory.objects
    seconds = review.began_at - review.lost_since
    counts = objects.get(InventoryCountersRow, 1) or InventoryCountersRow()
    known_gap = max(0, highest_known - counts.numbers)
    gap = max(known_gap, counts.numbers - ORDER_NUMBERS_SKIPPED_MIN)
    gap += gap_after_restore(seconds)
    objects.put(replace(counts, numbers=counts.numbers + gap))
    last = counts.numbers
    return replace(review, last_number=last, next_number=last + gap + 1)


def _repeat_unsubscribes(inventory: GroupCopy) -> None:
    """Mark unsubscribes as pending, since restored orders may hold void consents."""
    objects = inventory.objects
    for row in objects.select(UnsubscribeRow, "is_pending = 0"):
        objects.put(replace(row, is_pending=1))


def _request_reload(inventory: GroupCopy) -> None:
    """Make all caches and subscribers reload the catalogue."""
    objects = inventory.objects
    objects.put(ReloadRow(1, inventory.index))
    objects.flush()


def _reconcile_directory(shards: Iterable[GroupCopy], homes: GroupCopy) -> None:
    """Add every missing account to the username-to-shard directory.

    Also add the guests of staff's recent orders, so that a retry finds its order.
    """
    for shard in shards:
        users = [each.username for each in shard.objects.select(AccountRow, "TRUE")]
        names = [directory_key(user) for user in users if not is_guest(user)]
        keys = shard.objects.select(IdempotencyKeyRow, "call = ?", BeginStaffOrder.call)
        for name in names + [key.username for key in keys]:
            if directory.locate(homes.objects, name) is None:
                # AssignShard would choose another shard if this one is not open.
                homes.objects.put(ShardAssignmentRow(name, shard.group.name))


def _reconcile_orders(
    shards: Iterable[GroupCopy], inventory: GroupCopy
) -> tuple[list[str], list[Deduction]]:
    """Make the stock allocations match the shards' orders exactly.

    :return: a note on each order that the shards have lost, and the units taken from
        stock for each placed order whose allocation the inventory had lost.
    """
    notes: list[str] = []
    deductions: list[Deduction] = []
    for shard in shards:
        shard_id = shard_id_of(shard)
        notes += checkouts.undo_lost_orders(shard, shard_id, inventory)
        deductions += checkouts.repeat_lost_allocations(shard, shard_id, inventory)
        notes += refunds.repeat_lost_restocks(shard, shard_id, inventory)
    return notes, deductions
