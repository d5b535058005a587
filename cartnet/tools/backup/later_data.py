"""Collects the facts that a restore needs from a shop's other data.

That data is the files that the restore replaces, the bucket's later entries, and the
later backups in the restored file's folder.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from cartnet.tools.backup.carry_over import LaterGroup, read_later_groups
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.dropped_report import Loss, describe_losses
from cartnet.tools.backup.order_numbers import find_highest_in_backup

if TYPE_CHECKING:
    from pathlib import Path


@dataclass
class LaterData:
    """The facts from the shop's other data, which has been read so far.

    :ivar losses: the changes of money and goods that the restore drops.
    :ivar highest_number: the highest order number, or 0.
    :ivar groups: the revocations, erasures and unsubscribes to carry over.
    :ivar warnings: lines about the data that could not be compared.
    """

    losses: set[Loss] = field(default_factory=set)
    highest_number: int = 0
    groups: list[LaterGroup] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    def read(self, file: Path) -> None:
        """Read a backup of the same shop, without listing its orders."""
        self.highest_number = max(self.highest_number, find_highest_in_backup(file))
        self.groups += read_later_groups(file)

    def compare(self, kept: Path, file: Path, *, is_copy: bool) -> None:
        """Read a backup of the same shop, and list the changes that ``kept`` lacks.

        :param is_copy: whether ``file`` may lack some of the changes in ``kept``.
        """
        self.losses |= find_losses(kept, file, is_copy=is_copy)
        self.read(file)

    def compare_with_clone(self, kept: Path, file: Path, address: str) -> None:
        """List the changes that only a clone has made, but carry none of them over.

        A test copy may have other passwords, and may have erased the real customers.

        :param address: the clone's chain in the bucket, which ``file`` was saved from.
        """
        self.losses |= find_losses(kept, file, is_copy=True)
        self.highest_number = max(self.highest_number, find_highest_in_backup(file))
        self.warnings.append(
            f"Warning: {address} is a second server's backup, so its revocations,"
            " erasures and unsubscribes are not carried over. Repeat any real ones."
        )

    def drops_orders(self) -> bool:
        """Return whether an order, a payment or a change of an order is dropped.

        The other losses have no time, and may only be differences from older data.
        """
        return any(loss.at is not None for loss in self.losses)

    def describe(self, *, even_if_empty: bool = False) -> list[str]:
        """Return the report's lines about the losses."""
        is_listed = self.losses or (even_if_empty and not self.warnings)
        return (describe_losses(self.losses) if is_listed else []) + self.warnings
