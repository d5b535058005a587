"""The files in a data folder that show that a replica once had its group's data.

A replica whose database is gone would otherwise be indistinguishable from a new one.
The *data marker* is an empty file that outlives the database. To let the group start
without data despite these files, the operator creates another empty file, the
*start-empty file*.
"""

from pathlib import Path
from typing import Final

from cartnet.base.environment import Disk
from cartnet.replication.storage.owner import Owner

START_EMPTY_SUFFIX: Final = ".start-empty"

QUARANTINE_INFIX: Final = ".set-aside-"
"""The text between the original file name and a number, in the name of a database that
has been quarantined (set aside).
"""


class Traces:
    """Finds and writes the files that show that a replica once had data.

    :ivar start_empty_file: the file with which the operator allows the group to start
        again without data.
    """

    def __init__(self, database: Path, owner: Owner, disk: Disk) -> None:
        self.group = owner.group
        self._database = database
        self._disk = disk
        self._marker = database.with_name(f"{owner.replica}.has-data")
        self.start_empty_file = database.with_name(owner.group + START_EMPTY_SUFFIX)

    def find(self) -> Path | None:
        """Return a quarantined copy of the database, or else the marker, or None."""
        if (quarantined := self.find_quarantined()) is not None:
            return quarantined
        return self._marker if self._disk.exists(self._marker) else None

    def find_quarantined(self) -> Path | None:
        """Return the first file of a quarantined copy of the database, or None."""
        prefix = self._database.name + QUARANTINE_INFIX
        for name in self._disk.list_folder(self._database.parent):
            if name.startswith(prefix):
                return self._database.with_name(name)
        return None

    @property
    def may_start_empty(self) -> bool:
        """Whether the operator has allowed the group to begin again without data."""
        return self._disk.exists(self.start_empty_file)

    def write_marker(self) -> None:
        """Durably create the data marker. Call this in a worker thread."""
        if not self._disk.exists(self._marker):
            self._disk.create_marker(self._marker)
