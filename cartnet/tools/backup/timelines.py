"""Recognises a clone by changes that it made while the shop was making others.

A clone has the shop's ids, and so has a snapshot that was put back. Each of them lacks
some of the shop's changes, and has others. But a snapshot starts only after the shop
has stopped. So two copies whose own changes alternate in time ran on two servers.

A clone that ran only while the shop made no such changes looks just like a snapshot.
"""

import zipfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from cartnet.ops.backups.archive import open_backup
from cartnet.ops.backups.format import read_group_ids
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.machines.revocations import RevocationRow
from cartnet.shop.orders.tables import OrderEventRow

OVERLAP_SECONDS: Final = 60
"""The least overlap that counts, because hosts' clocks differ, and a backup reads its
groups one after another.
"""

_Times = dict[tuple[object, ...], int]


@dataclass(frozen=True)
class Timeline:
    """The times of a backup's order events and revocations.

    :ivar origin: the inventory's id and the epoch. A restore or a recovery changes it.
    :ivar times: the time of each event, and of each subject's latest revocation.
    """

    origin: tuple[str | None, int]
    times: _Times

    @classmethod
    def read(cls, path: Path) -> Timeline:
        """Read a backup's timeline, or raise ToolError if the file is damaged."""
        times: _Times = {}
        with open_backup(path) as backup:
            epoch = backup.contents.epoch
            for name in (part.name for part in backup.contents.groups):
                for event in backup.read(OrderEventRow, name):
                    times[name, event.order_index, event.what, event.at] = event.at
                for row in backup.read(RevocationRow, name):
                    times[name, row.subject, row.created_at] = row.at
        with zipfile.ZipFile(path) as archive:
            return cls((read_group_ids(archive).get(INVENTORY), epoch), times)

    def without(self, other: Timeline) -> Timeline:
        """Return the changes that only this timeline has."""
        return Timeline(self.origin, _subtract(self.times, other.times))

    def ran_beside(self, other: Timeline) -> bool:
        """Return whether each of two copies changed while the other one was running."""
        ours = _subtract(self.times, other.times).values()
        theirs = _subtract(other.times, self.times).values()
        if self.origin != other.origin or not (ours and theirs):
            return False
        return min(max(ours) - min(theirs), max(theirs) - min(ours)) >= OVERLAP_SECONDS


def _subtract(times: _Times, known: Mapping[tuple[object, ...], int]) -> _Times:
    return {key: at for key, at in times.items() if at > known.get(key, -1)}
