"""Checks the off-site backup's bucket after each change, and the uploaders' reports."""

from collections.abc import Mapping

import msgspec

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.layout import BaseContents, Round
from cartnet.ops.backups.offsite.listing import BucketReader, StoredChain
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.ops.errors import ToolError
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.offsite.bucket import MemoryBucket
from cartnet.verification.simulator.offsite.options import ENCRYPTION_KEY
from cartnet.verification.workload.findings import Tally

Indexes = dict[str, int]
"""A log index for each group, by name."""


class BucketChecker:
    """Compares the bucket with the groups' committed logs.

    :ivar archive: reads every object that the bucket has ever had.
    :ivar chosen: the chain that a restore would use now, if there is one.
    :param pictures: the shop's pictures, by name.
    :param kept_seconds: the age at which a chain may be deleted.
    """

    def __init__(
        self,
        logs: Mapping[str, CommittedLog],
        bucket: MemoryBucket,
        pictures: Mapping[str, bytes],
        kept_seconds: float,
        tally: Tally,
    ) -> None:
        self.tally = tally
        self.chosen: StoredChain | None = None
        self._logs = logs
        self._bucket = bucket
        self._pictures = pictures
        self._kept_seconds = kept_seconds
        self._cipher = Cipher(ENCRYPTION_KEY)
        self._reader = BucketReader(bucket, self._cipher)
        self._archived = MemoryBucket(bucket.now)
        self.archive = BucketReader(self._archived, self._cipher)
        self._needed_objects: dict[str, set[str]] = {}
        self._ends: dict[str, Indexes] = {}
        self._complete: dict[str, None] = {}

    def acknowledged(self) -> Indexes:
        """Return each group's last log index whose write may have been acknowledged."""
        return {name: log.applied_index for name, log in self._logs.items()}

    # --- The uploaders ---------------------------------------------------------------

    def on_round_read(self, new: Round, acknowledged: Indexes) -> None:
        """Check that an upload round has every write acknowledged before it began."""
        self.tally.reached["a round was cut into parts"] += new.time is None
        self.tally.reached["a round marked a silent shard"] += bool(new.silent)
        for name, segment in new.groups.items() if new.time is not None else ():
            self.tally.require(
                "U2 a round has every write that was acknowledged before it began",
                segment.end >= acknowledged[name] or name in new.silent,
                f"{name} ends at {segment.end}, not {acknowledged[name]}",
            )

    def on_report(
        self,
        progress: UploadProgress,
        acknowledged: Mapping[float, Indexes],
        term: int,
    ) -> None:
        """Check an uploader's report.

        :param acknowledged: maps each reading of the uploader's wall clock to the log
            indexes that had been acknowledged by then.
        :param term: the Raft term in which the inventory's leader started the uploader.
        """
        if progress.uploaded_at is not None:
            missing = self.missing(acknowledged[progress.uploaded_at])
            self.tally.require(
                "U5 the bucket has every write up to the reported time",
                missing is None,
                missing,
            )
        has_rival = any("Another server" in each for each in progress.warnings)
        self.tally.require(
            "U5 the newest uploader never warns of a copy of the shop",
            not has_rival or term < self._logs["it"].led_term,
            progress.warnings,
        )
        self.tally.require(
            "U5 no chain is taken for lost", not progress.lost_writes, progress
        )

    def missing(self, indexes: Indexes) -> str | None:
        """Describe a write up to these indexes that a restore would lack, if any."""
        if self.chosen is None:
            return "no chain is complete"
        # Look only at the chain's own groups. `check_restores` checks that the chain
        # has every shard that has not been lost.
        contents, last = self.chosen.contents, self.chosen.last_round
        # A copy may lack a deposed uploader's last entries of a shard that is down.
        silent = last.silent if last and contents and contents.copy_of else ()
        for name, end in self._ends[self.chosen.path].items():
            if name in silent:
                continue
            committed = self._logs[name].committed
            for index in range(end + 1, indexes.get(name, 0) + 1):
                if committed[index][1] != NULL_COMMAND:
                    return f"{self.chosen.path} lacks entry {index} of {name}"
        return None

    # --- The bucket ------------------------------------------------------------------

    def on_change(self, name: str, data: bytes | None) -> None:
        """Check the bucket after an object has been written, or deleted."""
        if data is None:
            self._check_deletion(name)
        elif (earlier := self._archived.get(name)) is not None:
            self._check_repetition(name, earlier, data)
            self._archived.put(name, earlier)
        else:
            self._archived.put(name, data)
            if not _is_shared(name):
                self._record(name, self._cipher.decrypt(name, data))
        if self._complete:
            self._check_choice()

    def _check_repetition(self, name: str, earlier: bytes, data: bytes) -> None:
        # Two chains may both upload such an object, each with a salt of its own.
        if _is_shared(name):
            earlier, data = (self._cipher.decrypt(name, one) for one in (earlier, data))
        self.tally.require(
            "U4 no object is overwritten with different contents", earlier == data, name
        )

    def _check_deletion(self, name: str) -> None:
        path = _chain_of(name)
        contents = layout.contents_name(path)
        self.tally.reached["a chain was pruned"] += name == contents
        self.tally.require(
            "U3 a chain that is partly deleted has no contents",
            self._bucket.get(contents) is None,
            name,
        )
        newest = max(
            self._archived.stored[each][1]
            for each in (name, *(one.name for one in self._bucket.objects(path)))
        )
        self.tally.require(
            "U3 a backup chain is deleted only after its retention period",
            path in self._needed_objects
            and self._bucket.now() - newest >= self._kept_seconds,
            name,
        )

    def _record(self, name: str, data: bytes) -> None:
        """Check an object that was added to a backup chain.

        Also record which objects the chain needs, and where its logs end.
        """
        path = _chain_of(name)
        needed = self._needed_objects.setdefault(path, set())
        needed.add(name)
        if name == layout.contents_name(path):
            contents = msgspec.json.decode(data, type=BaseContents)
            self._complete[path] = None
            needed.update(layout.part_name(path, n + 1) for n in range(contents.parts))
            needed.update(
                layout.round_name(path, n + 1) for n in range(contents.rounds)
            )
            needed.update(map(self._cipher.picture_name, contents.pictures))
        elif number := layout.last_round_number(path, [name]):
            new = msgspec.json.decode(data, type=Round)
            self._check_committed(name, new)
            needed.add(layout.round_name(path, max(1, number - 1)))
            for command in map(bytes, new.groups["it"].commands):
                mentioned = [one for one in self._pictures if one.encode() in command]
                needed.update(map(self._cipher.picture_name, mentioned))
                self.tally.reached["a round mentioned a picture"] += len(mentioned)
            if new.time is not None:
                self._ends[path] = {group: one.end for group, one in new.groups.items()}

    def _check_committed(self, name: str, new: Round) -> None:
        for group, segment in new.groups.items():
            committed = self._logs[group].committed
            for index, command in enumerate(segment.commands, segment.after + 1):
                self.tally.require(
                    "U2 a round has only committed entries",
                    index in committed and committed[index][1] == bytes(command),
                    name,
                    " has another entry at ",
                    index,
                    " than ",
                    group,
                )

    def _check_choice(self) -> None:
        """Check the chain that ``cartnet restore`` would choose now."""
        refusal = None
        try:
            self.chosen = self._reader.choose()
        except ToolError as error:
            refusal = error
        self.tally.require(
            "U3 a restore never refuses the shop's own chains", not refusal, refusal
        )
        assert self.chosen is not None
        path = self.chosen.path
        lacking = sorted(self._needed_objects[path] - self._bucket.stored.keys())
        self.tally.require(
            "U3 the newest complete chain has all its objects and pictures",
            not lacking,
            path,
            " lacks ",
            lacking,
        )
        for other in self._complete:
            missing = self.missing(self._ends[other])
            self.tally.require(
                "U3 the newest complete chain has every write that another one had",
                missing is None,
                missing,
                ", which was in ",
                other,
            )


def _is_shared(name: str) -> bool:
    """Return whether an object is a picture or a shop's origin, and so in no chain."""
    folder = name.partition("/")[0]
    return folder == layout.PICTURES or name == layout.origin_name(folder)


def _chain_of(name: str) -> str:
    return "/".join(name.split("/")[:2])
