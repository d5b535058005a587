"""Collects the facts that a restore needs from a shop's other data.

That data is the files that the restore replaces, the bucket's later entries, and the
later backups in the restored file's folder.
"""

from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from cartnet.tools.backup.carry_over import LaterGroup, read_later_groups
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.dropped_report import STOCK_DIFFERENCE, Loss, describe_losses
from cartnet.tools.backup.order_numbers import find_highest_in_backup
from cartnet.tools.backup.timelines import Timeline


class _Source(NamedTuple):
    """Later data, with its name for messages and the changes that only it has."""

    name: str
    groups: list[LaterGroup]
    timeline: Timeline


@dataclass
class LaterData:
    """The facts from the shop's other data, which has been read so far.

    In each method, ``kept`` is the backup that is restored. A clone's order numbers
    are skipped. But none of its changes is carried over, because a test copy may have
    other passwords, and may have erased the real customers.

    :ivar losses: the changes that the restore drops.
    :ivar highest_number: the highest order number, or 0.
    :ivar warnings: lines about the data that could not be compared.
    """

    losses: set[Loss] = field(default_factory=set)
    highest_number: int = 0
    warnings: list[str] = field(default_factory=list)
    _sources: list[_Source] = field(default_factory=list)
    _kept: Timeline | None = None

    @property
    def groups(self) -> list[LaterGroup]:
        """The revocations, erasures and unsubscribes to carry over."""
        return [group for source in self._sources for group in source.groups]

    def read(self, kept: Path, file: Path, name: str) -> None:
        """Read a backup of the same shop or of a clone, without listing its orders."""
        source, is_clone = self._read(kept, file, name)
        if is_clone:
            self._warn_of_clone(name)
        else:
            self._sources.append(source)

    def read_replaced(self, kept: Path, file: Path) -> None:
        """Read a backup of the replaced files. Call this after all other data is read.

        These files are the shop's, so they can expose a clone that is newer than
        ``kept``.
        """
        present, is_other_server = self._read(kept, file, "the present files")
        for source in [] if is_other_server else list(self._sources):
            if source.timeline.ran_beside(present.timeline):
                self._sources.remove(source)
                self._warn_of_clone(source.name)
        self._sources.append(present)

    def _read(self, kept: Path, file: Path, name: str) -> tuple[_Source, bool]:
        """Return a backup's changes, and whether it ran beside the restored shop."""
        self.highest_number = max(self.highest_number, find_highest_in_backup(file))
        self._kept = self._kept or Timeline.read(kept)
        timeline = Timeline.read(file)
        source = _Source(name, read_later_groups(file), timeline.without(self._kept))
        return source, timeline.ran_beside(self._kept)

    def compare(self, kept: Path, file: Path, address: str, *, is_copy: bool) -> None:
        """Read a chain of the same shop, and list the changes that ``kept`` lacks.

        :param address: the chain in the bucket, which ``file`` was saved from.
        :param is_copy: whether ``file`` may lack some of the changes in ``kept``.
        """
        self.losses |= find_losses(kept, file, is_copy=is_copy)
        self.read(kept, file, address)

    def compare_with_clone(self, kept: Path, file: Path, address: str) -> None:
        """Like :meth:`compare`, for a chain that is recorded as a second server's."""
        self.losses |= find_losses(kept, file, is_copy=True)
        self.highest_number = max(self.highest_number, find_highest_in_backup(file))
        self._warn_of_clone(address)

    def _warn_of_clone(self, name: str) -> None:
        self.warnings.append(
            f"Warning: {name} is a second server's backup, so its revocations,"
            " erasures and unsubscribes are not carried over. Repeat any real ones."
        )

    def drops_changes(self) -> bool:
        return any(loss.kind != STOCK_DIFFERENCE for loss in self.losses)

    def describe(self, *, even_if_empty: bool = False) -> list[str]:
        """Return the report's lines about the losses."""
        is_listed = self.losses or (even_if_empty and not self.warnings)
        return (describe_losses(self.losses) if is_listed else []) + self.warnings
