"""The stages of an order's life, for both its stored row and its response."""

from typing import TYPE_CHECKING, Literal, cast

Stage = Literal[
    "pending", "unpaid", "open", "packed", "shipped", "returned", "cancelled"
]


class Staged:
    """Derives an order's stage from its ``status``, ``delivery`` and ``placed_at``.

    Rules read these properties, so changing one needs a gate in ``old_rules.py``.
    """

    __slots__ = ()

    if TYPE_CHECKING:

        @property
        def status(self) -> str | None: ...
        @property
        def delivery(self) -> str | None: ...
        @property
        def placed_at(self) -> int | None: ...

    @property
    def stage(self) -> Stage:
        """The order's stage. Cancellation wins over any progress of the delivery."""
        if self.status in ("unpaid", "cancelled"):
            return cast("Stage", self.status)
        if self.placed_at is None:
            return "pending"
        return cast("Stage", self.delivery or "open")

    @property
    def is_placed(self) -> bool:
        """True if the order is confirmed, and not cancelled. It need not be paid."""
        return self.stage not in ("pending", "unpaid", "cancelled")

    @property
    def has_left(self) -> bool:
        """True if the goods have been shipped or handed over, even if they are back."""
        return self.delivery in ("shipped", "returned")

    @property
    def is_returned(self) -> bool:
        """True if the goods have come back. Cancelling a shipped order means that."""
        return self.delivery == "returned"

    @property
    def is_unshipped(self) -> bool:
        """True if the goods have not left, and the order is not cancelled."""
        return not self.has_left and self.stage != "cancelled"

    @property
    def is_in_packing(self) -> bool:
        """True if the order is placed and unshipped. A hold may still stop it."""
        return self.stage in ("open", "packed")
