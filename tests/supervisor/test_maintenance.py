"""The backups and certificates of several hosts are merged into one report."""

from msgspec.structs import replace

from cartnet.replication.replica.status import BackupStatus, CertificateStatus
from cartnet.supervisor.maintenance import merge_backups, merge_certificates

DAY = 86_400
NOW = 100 * DAY


def test_newest_of_any_host() -> None:
    """The former leader's backup counts while the new leader fails to make one."""
    former = BackupStatus(DAY, NOW - 60, "daily/new.backup")
    leader = BackupStatus(DAY, NOW - 9 * DAY, "daily/old.backup", "disk full")

    report = merge_backups([("lb0", None), ("it0", leader), ("it1", former)], NOW)

    assert report is not None
    assert (report.last_good_by, report.age_seconds) == ("it1", 60)
    assert (report.overdue, report.failures) == (False, ("disk full (host of it0)",))


def test_overdue() -> None:
    """A backup is overdue an hour after it was due, or if there is none."""
    for made_at, overdue in (
        (NOW - DAY - 60, False),
        (NOW - 2 * DAY, True),
        (None, True),
    ):
        report = merge_backups([("it0", BackupStatus(DAY, made_at))], NOW)
        assert report is not None
        assert report.overdue is overdue


def test_no_schedule() -> None:
    assert merge_backups([("it0", None), ("console", None)], NOW) is None


def test_host_without_the_renewed_certificate() -> None:
    """A renewal on one host does not hide another host's old certificate."""
    old = CertificateStatus("console", "fullchain.pem", NOW + DAY, expiring=True)
    renewed = replace(old, expires_at=NOW + 90 * DAY, expiring=False)

    assert merge_certificates([renewed, old, renewed]) == (old,)
