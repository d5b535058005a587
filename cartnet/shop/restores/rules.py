"""Begins and finishes the review of a restore, in the inventory and in the shards.

A review moves the payment deadlines, instead of ignoring them. An overdue order can
then still be paid.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.orders import deadlines
from cartnet.shop.orders.payment_sessions import SESSION_GRACE_SECONDS
from cartnet.shop.orders.tables import HoldRow, OrderRow, PaymentSessionRow
from cartnet.shop.restores.commands import FollowRestoreReview

REVIEW_DAYS: Final = 7
"""After a restore, unpaid orders do not expire for this many days, unless staff finish
the review sooner.
"""

_NOTICE: Final = "restore_review"


def is_supported(tables: Tables) -> bool:
    return old_rules.RESTORE_REVIEWS.is_available(group.version(tables))


def latest(tables: Tables) -> RestoreReviewRow | None:
    """Return a group's latest review, which may have ended."""
    return tables.get(RestoreReviewRow, 1) if is_supported(tables) else None


def new_review(wall_time: int, lost_since: int) -> RestoreReviewRow:
    """Return the review of a restore that takes place at ``wall_time``."""
    ends_at = wall_time + REVIEW_DAYS * 24 * 3600
    return RestoreReviewRow(1, wall_time, min(lost_since, wall_time), ends_at)


def _succeed(
    earlier: RestoreReviewRow | None, review: RestoreReviewRow
) -> RestoreReviewRow:
    """Return ``review`` with a later id than ``earlier``, and its unreviewed losses."""
    if earlier is None:
        return review
    if earlier.is_open(review.began_at):
        review = _add_losses(review, earlier)
    return replace(review, began_at=max(review.began_at, earlier.began_at + 1))


def _add_losses(review: RestoreReviewRow, other: RestoreReviewRow) -> RestoreReviewRow:
    return replace(
        review,
        lost_since=min(review.lost_since, other.lost_since),
        is_interruption=min(review.is_interruption, other.is_interruption),
    )


# --- The inventory -------------------------------------------------------------------


def begin(
    tables: Tables, review: RestoreReviewRow, *, is_certain: bool = True
) -> RestoreReviewRow:
    """Begin the shop's review, queue the owner's mail, and return the stored review.

    :param is_certain: False if PostgreSQL shows only signs of a restore.
    """
    if not is_supported(tables):
        return review
    now = group.time_at(tables, review.began_at)
    review = store(tables, review)
    for unsent in tables.select(owner_notices.OwnerNoticeRow, "kind = ?", _NOTICE):
        tables.remove(unsent)
    details = {"ends_at": str(review.ends_at)}
    if not is_certain or review.is_interruption:
        details["cause"] = "database"
    owner_notices.queue(tables, now, _NOTICE, str(review.began_at), details)
    return review


def store(tables: Tables, review: RestoreReviewRow) -> RestoreReviewRow:
    """Make a review the shop's latest, without a mail, and return it as stored."""
    earlier = latest(tables)
    review = _succeed(earlier, review)
    if earlier and earlier.next_number == (review.last_number or 0) + 1:
        # No order was placed between the two gaps, so they are one.
        review = replace(review, last_number=earlier.last_number)
    tables.put(review)
    return review


def report_recovery(
    tables: Tables, now: int, shard: RestoreReviewRow
) -> RestoreReviewRow:
    """Make the shop's review cover a recovered shard's, and return it."""
    review = latest(tables)
    if review is None or not review.is_open(group.to_wall_time(tables, now)):
        return begin(tables, replace(shard, last_order=0, is_unreported=0))
    review = replace(
        _add_losses(review, shard),
        began_at=max(review.began_at, shard.began_at),
        ends_at=max(review.ends_at, shard.ends_at),
    )
    tables.put(review)
    return review


def finish(tables: Tables) -> None:
    review = latest(tables)
    if review is not None and not review.is_finished:
        tables.put(replace(review, is_finished=1))


# --- A shard -------------------------------------------------------------------------


def begin_in_shard(tables: Tables, review: RestoreReviewRow, wall_time: int) -> None:
    """Keep a restored shard's unpaid orders from expiring during a review.

    Below format version 9, the earlier deadlines cannot be stored, so the new ones are
    final.
    """
    own = _succeed(latest(tables), review)
    is_unreported = review.is_unreported or own.began_at != review.began_at
    own = replace(
        own, last_order=_last_order(tables, "TRUE"), is_unreported=int(is_unreported)
    )
    if is_supported(tables):
        tables.put(own)
    until = group.time_at(tables, wall_time) + review.ends_at - wall_time
    _hold_orders(tables, own.last_order, until)


def is_behind(own: RestoreReviewRow | None, command: FollowRestoreReview) -> bool:
    """Return whether a command has news for a shard whose review is ``own``."""
    if own is None:
        return True
    if own.is_unreported:
        # Staff may have finished the inventory's review without knowing of this loss.
        return command.reported == own.began_at
    new = command.review
    return (own.began_at, own.is_finished) < (new.began_at, new.is_finished)


def has_unheld_orders(tables: Tables, wall_time: int) -> bool:
    """Return whether an order that is under review could still expire.

    A recovery can lose the end of a checkout, and the payment after it. That order has
    no deadline to move until it has been placed again.
    """
    own = latest(tables)
    if own is None or not own.is_open(wall_time):
        return False
    unheld = "ends_at > 0 AND held_until = 0 AND log_index <= ? LIMIT 1"
    return bool(tables.select(HoldRow, unheld, own.last_order))


def follow(tables: Tables, now: int, command: FollowRestoreReview) -> None:
    """Adopt the inventory's review in a shard, unless the command is outdated."""
    own, review = latest(tables), command.review
    wall_time = group.to_wall_time(tables, now)
    if not is_behind(own, command):
        if own and has_unheld_orders(tables, wall_time):
            _hold_orders(tables, own.last_order, now + own.ends_at - wall_time)
        return
    last = _last_order(tables, "placed_at < ?", review.began_at)
    last = max(last, own.last_order if own else 0)
    tables.put(replace(review, last_order=last))
    if review.is_open(wall_time):
        _hold_orders(tables, last, now + review.ends_at - wall_time)
    else:
        _release_orders(tables, now)


def _last_order(tables: Tables, condition: str, *parameters: int) -> int:
    newest = f"{condition} ORDER BY log_index DESC LIMIT 1"
    found = tables.select(OrderRow, newest, *parameters)
    return found[0].log_index if found else 0


def _hold_orders(tables: Tables, last_order: int, until: int) -> None:
    for hold, grace in _unpaid(tables, "log_index <= ?", last_order):
        deadline = deadlines.own(hold, grace)
        held = deadlines.move(replace(hold, held_until=until), deadline, grace)
        if not is_supported(tables):
            held = HoldRow(hold.log_index, held.ends_at)
        tables.put(held)


def _release_orders(tables: Tables, now: int) -> None:
    for hold, grace in _unpaid(tables, "held_until > 0"):
        # Give an open session its whole grace period: the customer may be paying.
        deadline = max(deadlines.own(hold, grace), now)
        tables.put(HoldRow(hold.log_index, deadline + grace))


def _unpaid(
    tables: Tables, condition: str, *parameters: int
) -> list[tuple[HoldRow, int]]:
    """Return some unpaid orders' holds, each with the grace period that it includes."""
    paying: set[int] = set()
    if old_rules.CARD_PAYMENTS.is_available(group.version(tables)):
        sessions = tables.select(PaymentSessionRow, "is_open = 1")
        paying = {each.log_index for each in sessions}
    condition = f"ends_at > 0 AND {condition} ORDER BY log_index"
    return [
        (hold, SESSION_GRACE_SECONDS if hold.log_index in paying else 0)
        for hold in tables.select(HoldRow, condition, *parameters)
    ]
