"""The list of problems, and what is known about their end."""

import os
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from twisted.internet.defer import Deferred, execute
from twisted.internet.task import Clock

from cartnet.base.log_status import LogStatus
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.replica.status import (
    BackupStatus,
    CertificateStatus,
    DeliveryFailure,
    DiskStatus,
    OffsiteStatus,
)
from cartnet.replication.storage.set_aside import Recovery, SetAsideLog
from cartnet.supervisor.disk_space import DiskMonitor, DiskSpace, measure_disk
from cartnet.supervisor.problems import KINDS, find_problems
from cartnet.supervisor.shard_admin import ShardSummary
from tests.supervisor.statuses import cluster

DAY, GB = 86_400, 10**9
NOW = 100 * DAY
UPLOADING = OffsiteStatus("s3://shop", 5, NOW - DAY, NOW - 3)


def find(**changes):
    return find_problems(cluster(**changes), (), NOW)


def disk(free_gb):
    return {"disks": (DiskStatus("/db", int(free_gb * GB), 100 * GB),)}


# Processes of release 0.7.0 report this text too.
NO_DISPUTES = (
    "Stripe's secret key may not read disputes. Give the key that permission in"
    " Stripe's dashboard."
)

EXAMPLES = {
    "group": ({"stopped": "no data"}, "The inventory has stopped: no data."),
    "checkouts": ({"checkout_problem": "They fail."}, "They fail."),
    "address": ({"url_failure": "It is down."}, "It is down."),
    "replica": ({"state": "dead"}, "The replica it1 at 10.0.0.1:5000 is dead."),
    "older_release": (
        {"refused": (ClientProcess("console", "10.0.0.9", 11),)},
        "The shop refuses a process on 10.0.0.9 that runs 0.10.0.",
    ),
    "recovery_warning": (
        {
            "recovery": Recovery(7, 100, 2),
            "set_aside": SetAsideLog(7, 125, ((1, 2),), "it1.db.set-aside-1"),
        },
        "The recovery of the inventory made it1 at 10.0.0.1:5000 set aside 25"
        " committed log entries that the group now lacks, in the file"
        " it1.db.set-aside-1.",
    ),
    "disk": (disk(9), "The disk of /db on 10.0.0.1 has only 9.0 GB of 100.0 GB free."),
    "log": (
        {"logs": LogStatus("/log", "Permission denied")},
        "The logs in /log on 10.0.0.1 cannot be written: Permission denied.",
    ),
    "log_warning": (
        {"logs": LogStatus("/log", None, 30, 2)},
        "The logs in /log on 10.0.0.1 have gaps. Lost audit events: at least 30. Other"
        " lost entries: at least 2.",
    ),
    "numbers_warning": (
        {"setup_problems": {"numbers_warning": "It has skipped some."}},
        "It has skipped some.",
    ),
    "encoding_warning": (
        {"setup_problems": {"encoding_warning": "It is LATIN1.", "of_0.99": "New."}},
        "It is LATIN1.",
    ),
    "stripe": ({"stripe_refusals": ("It has expired.",)}, "It has expired."),
    "stripe_warning": ({"stripe_refusals": (NO_DISPUTES,)}, NO_DISPUTES),
    "mail": (
        {"deliveries": (DeliveryFailure("mail to customers", "refused"),)},
        "Mail to customers is not being delivered: refused.",
    ),
    "stall_warning": (
        {"stalls": "Stalls in the last hour: 5."},
        "A process on 10.0.0.1 keeps stalling. Stalls in the last hour: 5.",
    ),
    "mail_backlog": (
        {"mail_waiting_since": NOW - 300},
        "The oldest unsent mail has been waiting for 5 minutes.",
    ),
    "template_warning": (
        {"setup_problems": {"template_warning": "It has failed."}},
        "It has failed.",
    ),
    "webhook": (
        {"deliveries": (DeliveryFailure("webhook:ERP", "refused"),)},
        "The webhook ERP is not being delivered: refused.",
    ),
    "suspended": (
        {"deliveries": (DeliveryFailure("webhook:ERP", "gone", suspended=True),)},
        "The webhook ERP is suspended: gone.",
    ),
    "backup": (
        {"backups": BackupStatus(DAY, NOW - 3 * DAY)},
        "A backup is overdue: the last good one is 3 days old.",
    ),
    "backup_warning": (
        {"backups": BackupStatus(DAY, NOW, warnings=("x is damaged",))},
        "x is damaged (host of it1).",
    ),
    "offsite": (
        {"offsite": replace(UPLOADING, uploaded_at=NOW - 600)},
        "The off-site backup in s3://shop is not up to date. It is 10 minutes behind.",
    ),
    "backup_ahead": (
        {"offsite": replace(UPLOADING, lost_writes="The backup has more.")},
        "The backup has more.",
    ),
    "offsite_warning": (
        {"offsite": replace(UPLOADING, warnings=("No pruning.",))},
        "Off-site backup in s3://shop: No pruning.",
    ),
    "certificate": (
        {"certificates": (CertificateStatus("replica", "it1", NOW - 1, True),)},
        "The certificate of it1 has expired.",
    ),
}


@pytest.mark.parametrize("kind", KINDS)
def test_each_kind_is_found(kind):
    fields, text = EXAMPLES[kind]

    [problem] = find(it1=fields).problems

    assert (problem.kind, problem.text) == (kind, text)
    assert find().rules_out((kind, problem.subject), problem.reporter)


@pytest.mark.parametrize(
    ("commit", "term_runs", "lost"),
    [
        (100, ((1, 2),), 0),
        (90, ((1, 1),), 0),
        (101, ((1, 2),), 1),
        (99, ((1, 2), (96, 3)), 4),  # A later leader replaced the entries from 96.
        (130, ((1, 2), (111, 3)), 30),
        (10**15 + 9, ((10**15, 2**20),), 10),  # It had been recovered before.
    ],
)
def test_entries_that_a_recovery_lost(commit, term_runs, lost):
    assert SetAsideLog(7, commit, term_runs).count_lost(Recovery(7, 100, 2)) == lost


def test_lost_entries_outlast_an_outage_of_the_recovered_replica():
    it1 = {"set_aside": SetAsideLog(7, 125, (), "it1.db.set-aside-1")}
    key = ("recovery_warning", "it1.db.set-aside-1")

    assert key in find(it0={"recovery": Recovery(7, 100, 2)}, it1=it1).present
    assert not find(it0={"state": "dead"}, it1=it1).rules_out(key, "it1")
    assert find(it0={"recovery": Recovery(7, 125, 2)}, it1=it1).rules_out(key, "it1")


def test_group_without_leader():
    lost = {name: {"leader": None} for name in ("it0", "it1", "it2")}

    assert list(find(**lost).present) == [("group", "it")]


def test_unused_shard_has_no_problems():
    statuses = cluster(s1r0={"state": "dead"})
    lost = ShardSummary("s1", "lost", (), in_use=False)

    assert not find_problems(statuses, [lost], NOW).problems


def test_replicas_of_one_host_share_a_disk():
    findings = find(it1=disk(1), s1r1=disk(1), it2=disk(1))

    assert [p.subject for p in findings.problems] == ["10.0.0.1:/db", "10.0.0.2:/db"]


def test_process_that_lost_no_audit_events_hides_no_others_loss():
    [problem] = find(
        it1={"logs": LogStatus("/log", None, 0, 900)},
        s1r1={"logs": LogStatus("/log", None, 30, 2)},
    ).problems

    assert re.search(r"audit events: \D*30\. .*: \D*900\.", problem.text)


@pytest.mark.parametrize(
    ("kind", "later"),
    [
        ("disk", {"state": "unreachable"}),
        ("disk", disk(11)),
        ("certificate", {"state": "dead"}),
        ("backup_warning", {"state": "dead"}),
        ("offsite", {"offsite": OffsiteStatus("s3://shop", 5, started_at=NOW)}),
        ("webhook", EXAMPLES["suspended"][0]),
    ],
)
def test_unknown_is_not_over(kind, later):
    [problem] = find(it1=EXAMPLES[kind][0]).problems
    key = kind, problem.subject

    findings = find(it1=later)

    assert key not in findings.present
    assert not findings.rules_out(key, problem.reporter)


def test_stripe_key_is_unknown_until_it_is_accepted():
    restarted = [replace(each, stripe_refusals=None) for each in cluster()]
    assert not find_problems(restarted, (), NOW).rules_out(("stripe", ""), "it0")

    restarted[1] = replace(restarted[1], stripe_refusals=())
    assert find_problems(restarted, (), NOW).rules_out(("stripe", ""), "it0")


def test_key_that_only_cannot_read_disputes_is_no_outage():
    statuses = [replace(s, stripe_refusals=(NO_DISPUTES,)) for s in cluster()]
    assert find_problems(statuses, (), NOW).rules_out(("stripe", ""), "it0")


@pytest.mark.parametrize("verb", ["read", "write"])
def test_key_without_checkout_sessions_is_an_outage(verb):
    refusal = NO_DISPUTES.replace("read disputes", f"{verb} Checkout Sessions")
    statuses = [replace(s, stripe_refusals=(NO_DISPUTES, refusal)) for s in cluster()]

    findings = find_problems(statuses, (), NOW)

    assert not findings.rules_out(("stripe", ""), "it0")
    assert not findings.rules_out(("stripe_warning", ""), "it0")


def test_large_disk_needs_no_tenth():
    assert not DiskSpace(100 * GB, 4000 * GB).is_low()
    assert DiskSpace(20 * GB, 4000 * GB).is_low()


def test_disk_is_low_on_inodes():
    def find_with(free_inodes, total_inodes):
        status = DiskStatus("/db", GB, GB, free_inodes, total_inodes)
        return find(it1={"disks": (status,)})

    [problem] = find_with(99, 1000).problems
    key = problem.kind, problem.subject

    assert "has only 99 of 1,000 inodes free" in problem.text
    assert not find_with(110, 1000).problems
    assert not find_with(110, 1000).rules_out(key, "it1")
    assert find_with(125, 1000).rules_out(key, "it1")
    assert find_with(200_000, 100_000_000).rules_out(key, "it1")


@pytest.mark.parametrize(("total", "free"), [(0, 0), (-1, -1), (1000, -1)])
def test_file_system_may_report_no_inodes(monkeypatch, total, free):
    disk = os.statvfs_result((4096, 4096, 100, 50, 50, total, free, free, 0, 255))
    monkeypatch.setattr(os, "statvfs", lambda _: disk)

    assert measure_disk(Path()) == DiskSpace(50 * 4096, 100 * 4096)
    assert not measure_disk(Path()).is_low()


def test_folder_need_not_exist(tmp_path):
    assert measure_disk(tmp_path / "new" / "daily").total_bytes > 0


@pytest.mark.parametrize(("logs", "disks"), [("logs", 1), ("/dev/logs", 2)])
def test_logs_are_listed_only_on_a_disk_of_their_own(tmp_path, logs, disks):
    environment = SimpleNamespace(clock=Clock(), in_thread=execute)

    monitor = DiskMonitor([tmp_path / "db"], environment, tmp_path / logs)

    assert len(monitor.statuses()) == disks


def test_hanging_disk_takes_one_thread():
    clock, threads = Clock(), []

    def in_thread(*_):
        threads.append(Deferred())
        return threads[-1]

    environment = SimpleNamespace(clock=clock, in_thread=in_thread)
    monitor, measured = DiskMonitor([Path("db")], environment), DiskStatus("db", 1, 2)
    assert monitor.statuses() == ()
    threads[0].callback(measured)

    for _ in range(3):
        clock.advance(60)
        assert monitor.statuses() == (measured,)

    assert len(threads) == 2
