"""Shrinks the off-site backup's limits, so that a short simulation reaches them."""

from dataclasses import dataclass
from random import Random
from typing import Any, Final, cast

from twisted.python.monkey import MonkeyPatcher

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite import chain, child, log_reader, uploader
from cartnet.replication.replica import backup_source, driver, log_source

BUCKET_URL: Final = "file:///simulated"
ENCRYPTION_KEY: Final = bytes(range(32))

FAULTS: Final = (
    "bucket outage",
    "slow bucket",
    "unreliable bucket",
    "killed uploader",
    "paused uploader",
    "uploader cut",
    "paused parent",
)
"""The kinds of fault that hit only the backup, or the uploader's parent process."""

_RETRY_SECONDS_MAX: Final = 2.0
_HOLD_SECONDS: Final = 6.0
_COPY_IDLE_SECONDS: Final = 4.0


@dataclass(frozen=True)
class OffsiteOptions:
    """The limits and faults of a run with an off-site backup.

    :ivar round_seconds: the interval between rounds (uploads of new log entries).
    :ivar chain_seconds: the interval between bases (full backups). Each base begins a
        new chain.
    :ivar kept_seconds: the age at which a chain is deleted.
    :ivar round_bytes: a larger round is uploaded as several objects.
    :ivar read_bytes: the most that a replica reads from its log at once.
    :ivar part_bytes: the size of each uploaded part of a full backup.
    :ivar heals_last: whether the bucket is down while the shop recovers from the
        faults.
    """

    round_seconds: float = 0.5
    chain_seconds: float = 1_000.0
    kept_seconds: float = 1_000.0
    round_bytes: int = 1_000_000
    read_bytes: int = 1_000_000
    part_bytes: int = 1_000_000
    faults: tuple[str, ...] = ()
    heals_last: bool = False

    @classmethod
    def draw(cls, random: Random) -> OffsiteOptions:
        return cls(
            round_seconds=random.choice((0.2, 0.5, 1.0)),
            chain_seconds=random.choice((4.0, 10.0, 1_000.0)),
            kept_seconds=random.choice((2.0, 10.0, 1_000.0)),
            round_bytes=random.choice((2_000, 1_000_000)),
            read_bytes=random.choice((2_000, 1_000_000)),
            part_bytes=random.choice((3_000, 1_000_000)),
            faults=tuple(kind for kind in FAULTS if random.random() < 0.4),
            heals_last=random.random() < 0.3,
        )

    @property
    def settings(self) -> Offsite:
        """The ``[backup]`` section, with fractional values that cartnet.ini forbids."""
        return cast("Any", Offsite)(  # type: ignore[no-any-return]
            BUCKET_URL,
            encryption_key=ENCRYPTION_KEY,
            hours=self.chain_seconds / 3_600,
            seconds=self.round_seconds,
            days=self.kept_seconds / 86_400,
        )

    def add_to(self, patches: MonkeyPatcher) -> None:
        """Add the patches that put these limits into the production code."""
        patches.addPatch(log_reader, "ROUND_BYTES", self.round_bytes)
        patches.addPatch(driver, "APPEND_BYTES_MAX", self.read_bytes)
        patches.addPatch(chain, "BASE_PART_BYTES", self.part_bytes)
        patches.addPatch(uploader, "CHAIN_CHECK_SECONDS", 2.0)
        patches.addPatch(chain, "BUCKET_RETRY_SECONDS_MAX", _RETRY_SECONDS_MAX)
        patches.addPatch(uploader, "CHAIN_RETRY_SECONDS_MAX", _RETRY_SECONDS_MAX)
        patches.addPatch(child, "UPLOADER_RESTART_SECONDS_MAX", _RETRY_SECONDS_MAX)
        patches.addPatch(log_source, "LOG_HOLD_SECONDS", _HOLD_SECONDS)
        patches.addPatch(log_reader, "_HOLD_INTERVAL_SECONDS", _HOLD_SECONDS / 6)
        patches.addPatch(backup_source, "COPY_IDLE_SECONDS_MAX", _COPY_IDLE_SECONDS)
        reset_expiry = backup_source.BackupSource._reset_expiry
        patches.addPatch(reset_expiry, "__defaults__", (_COPY_IDLE_SECONDS,))
        patches.addPatch(backup_source, "COPY_DONE_SECONDS", 0.5)
