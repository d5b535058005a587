"""Merges the backup and certificate statuses that all processes report."""

from collections.abc import Iterable
from typing import Final

import msgspec

from cartnet.replication.replica.status import (
    BackupStatus,
    CertificateStatus,
    OffsiteStatus,
)

BACKUP_GRACE_SECONDS: Final = 3600
"""The grace period before a due backup counts as overdue, since making one takes time.
"""

OFFSITE_GRACE_SECONDS: Final = 300
"""The off-site backup counts as overdue if an upload of changes is this late. A shop on
PostgreSQL uploads only full backups, to which ``BACKUP_GRACE_SECONDS`` applies.
"""


class BackupReport(msgspec.Struct, frozen=True):
    """The state of scheduled backups on all reachable hosts.

    :ivar last_good_at: when the newest good backup was made, in Unix seconds. It and
        the next three fields are None if there is none.
    :ivar last_good_by: a replica on the host that has the file, or ``console``.
    :ivar overdue: whether a good backup should have been made by now, but has not.
    :ivar failures: why the last attempt failed, for each host where it did.
    :ivar warnings: messages about files that are not good backups of this shop.
    """

    last_good_at: float | None
    last_good_file: str | None
    last_good_by: str | None
    age_seconds: int | None
    overdue: bool
    failures: tuple[str, ...]
    warnings: tuple[str, ...]


class OffsiteReport(msgspec.Struct, frozen=True):
    """The state of the off-site backup.

    :ivar lag_seconds: the time since the bucket was last known to have every write;
        None until the inventory's current leader has completed its first upload.
    :ivar overdue: whether the next upload is late by more than its grace period.
    :ivar chain: the path in the bucket of the current chain (a full backup and the
        changes that follow it), or None.
    :ivar failure: why an upload is failing, or None.
    """

    bucket: str
    lag_seconds: int | None
    overdue: bool
    chain: str | None
    failure: str | None
    warnings: tuple[str, ...]


def merge_backups(
    reported: Iterable[tuple[str, BackupStatus | None]], now: float
) -> BackupReport | None:
    """Return the newest good backup of any host, and every host's problems.

    :param reported: pairs of a reporter's name (a replica or ``console``) and its
        status.
    :param now: the time in Unix seconds.
    """
    # The replicas of one process all report the same: name only the first.
    reporters: dict[BackupStatus, str] = {}
    for name, status in reported:
        if status is not None:
            reporters.setdefault(status, name)
    if not reporters:
        return None
    newest = max(reporters, key=lambda each: each.last_good_at or 0)
    age = None if newest.last_good_at is None else max(0, now - newest.last_good_at)
    if age is None:
        overdue = not all(status.is_starting for status in reporters)
    else:
        overdue = age > newest.interval_seconds + BACKUP_GRACE_SECONDS
    warnings: dict[str, str] = {}
    for status, name in reporters.items():
        for warning in status.warnings:
            warnings.setdefault(warning, name)
    return BackupReport(
        last_good_at=newest.last_good_at,
        last_good_file=newest.last_good_file,
        last_good_by=None if age is None else reporters[newest],
        age_seconds=None if age is None else int(age),
        overdue=overdue,
        failures=tuple(
            f"{status.failure} (host of {name})"
            for status, name in reporters.items()
            if status.failure is not None
        ),
        warnings=tuple(f"{text} (host of {name})" for text, name in warnings.items()),
    )


def merge_offsite(
    reported: Iterable[OffsiteStatus | None], now: float
) -> OffsiteReport | None:
    """Return the state of the off-site backup, as its latest uploader reports it."""
    status = max(filter(None, reported), key=lambda each: each.started_at, default=None)
    if status is None:
        return None
    interval = status.interval_seconds
    grace = OFFSITE_GRACE_SECONDS if interval < 3600 else BACKUP_GRACE_SECONDS
    if status.uploaded_at is None:
        lag, overdue = None, now - (status.due_at or status.started_at) > grace
    else:
        lag = max(0, int(now - status.uploaded_at))
        overdue = lag > interval + grace
    return OffsiteReport(
        status.bucket, lag, overdue, status.chain, status.failure, status.warnings
    )


def merge_certificates(
    reported: Iterable[CertificateStatus],
) -> tuple[CertificateStatus, ...]:
    """Return the certificates without duplicates, ordered by expiry date.

    If hosts have different certificates under one name, the earlier expiry counts.
    """
    merged: dict[tuple[str, str], CertificateStatus] = {}
    for each in sorted(reported, key=lambda each: (each.expires_at, each.name)):
        merged.setdefault((each.kind, each.name), each)
    return tuple(merged.values())
