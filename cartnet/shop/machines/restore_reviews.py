"""The table that records the latest restore, in the inventory and in every shard."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("restore_review", "id", kept=True)
class RestoreReviewRow(msgspec.Struct, frozen=True, gc=False):
    """The review of the latest restore. The row stays after the review has ended.

    All times are wall-clock times in Unix seconds.

    :ivar began_at: The time of the restore. It identifies the review, and is greater
        for a later review even if a clock was wrong.
    :ivar lost_since: The time after which changes may have been lost.
    :ivar ends_at: The time at which the review ends unless staff finish it.
    :ivar last_number: In the inventory, the last order number before the gap that the
        restore left. It and ``next_number`` are null if there is no gap.
    :ivar last_order: In a shard, the log index of the last order to review.
    :ivar is_unreported: 1 in a shard that was recovered alone, until the inventory
        knows of that.
    :ivar is_interruption: 1 if the shop was only off for long, and may have lost
        nothing. Such a review does not keep apps from shipping.
    """

    id: int = 1
    began_at: int = 0
    lost_since: int = 0
    ends_at: int = 0
    is_finished: int = 0
    last_number: int | None = None
    next_number: int | None = None
    last_order: int = 0
    is_unreported: int = 0
    is_interruption: Annotated[int, Since(versions.V16)] = 0

    def is_open(self, wall_time: int) -> bool:
        return not self.is_finished and wall_time < self.ends_at
