"""The list of problems, derived from the statuses of all replicas.

The operator's page, ``/metrics`` and the alerts all get this list from
:func:`find_problems`.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

import msgspec

from cartnet.base import versions
from cartnet.base.manual import cite_manual
from cartnet.config.notifications import PREFIX
from cartnet.replication.cluster.address import split
from cartnet.replication.cluster.topology import describe_group
from cartnet.replication.replica.status import CertificateStatus, DiskStatus, Status
from cartnet.shop.notifications.backlog import MAIL_BACKLOG_SECONDS
from cartnet.shop.payments.stripe.problems import stops_sales
from cartnet.supervisor.disk_space import DiskSpace
from cartnet.supervisor.maintenance import merge_backups, merge_offsite
from cartnet.supervisor.shard_admin import ShardSummary

DISK_RECOVERED_FACTOR: Final = 1.25
"""A low-disk problem ends once the free space is this many times the minimum."""


class Kind(NamedTuple):
    """The texts that all problems of one kind share.

    :ivar title: the phrase that names the problem in the subject of an alert mail.
    :ivar is_notice: whether such a problem may last for ever, as after the loss of a
        shard. It does not stop the pings to the monitoring URL, so that missing pings
        can still reveal an outage.
    """

    title: str
    advice: str
    is_notice: bool = False


KINDS: Final = {
    "group": Kind(
        "a part of the shop is down",
        "Start the group's replicas, and check the network between them. If it has "
        f"stopped, see {cite_manual('operator/repair', 'Repairing a stopped group')}.",
    ),
    "checkouts": Kind(
        "checkouts are failing",
        "Read the log, and see"
        f" {cite_manual('operator/monitoring', 'Failing checkouts')}.",
    ),
    "stripe": Kind("card payments are failing", ""),
    "address": Kind(
        "customers cannot reach the shop",
        "Check that the web server, such as Caddy, is running. Then run cartnet "
        "doctor to test the domain and its certificate.",
    ),
    "replica": Kind(
        "a replica is not working",
        "If it was killed or paused on purpose, start or resume it under Cluster. "
        "Otherwise check the host, and read the replica's log.",
    ),
    "older_release": Kind(
        "a process of an older release is shut out",
        "It cannot serve customers. Start it with the new release, or stop it.",
    ),
    "recovery_warning": Kind(
        "a recovery has discarded writes",
        "They may include orders. See"
        f" {cite_manual('operator/recovery', 'Writes that were set aside')}."
        " This problem ends when you move the file out of the data folder.",
        is_notice=True,
    ),
    "backup_ahead": Kind(
        "the off-site backup has orders that the shop lacks",
        f"See {cite_manual('operator/restoring', 'After a snapshot was put back')},"
        f" or {cite_manual('operator/repair', 'A second server')}.",
    ),
    "numbers_warning": Kind(
        "order and invoice numbers have changed after an interruption",
        "Tell the accountant. This problem ends when staff finish the review.",
        is_notice=True,
    ),
    "disk": Kind(
        "a disk is filling up",
        "Delete files or enlarge the disk. A replica stops when the disk of its data "
        f"is full. See {cite_manual('operator/monitoring', 'A full disk')}.",
    ),
    "log": Kind(
        "the logs cannot be written",
        "Check the free space and the permissions of the log folder. New entries, "
        "including audit events, wait in memory, and are lost if too many are waiting.",
    ),
    "log_warning": Kind(
        "log entries were lost",
        "The log marks each gap. This problem ends when you restart cartnet.",
        is_notice=True,
    ),
    "stall_warning": Kind(
        "a server keeps stalling",
        "Customers have to wait each time. Check whether the host is swapping, or is "
        "short of CPU time because of a quota or of other programs.",
        is_notice=True,
    ),
    "encoding_warning": Kind(
        "the database cannot store every name", "", is_notice=True
    ),
    "stripe_warning": Kind("Stripe's key lacks a permission", "", is_notice=True),
    "mail": Kind(
        "mail is not being delivered",
        "Check [mail] in cartnet.ini, and your account at the mail provider.",
    ),
    "mail_backlog": Kind(
        "mail is delayed",
        "Nothing is lost. If this lasts, ask your mail provider about its limits.",
        is_notice=True,
    ),
    "template_warning": Kind(
        "mail is sent as plain text only",
        "Correct the template, or replace it with this release's. Then install and "
        "restart cartnet.",
        is_notice=True,
    ),
    "webhook": Kind(
        "a webhook is failing",
        "Check the program that receives it. Its events are kept and sent again.",
    ),
    "suspended": Kind(
        "deliveries are suspended",
        "Nothing is lost. Once the recipient works again, resume it under Settings, "
        "API tokens on the operator's page.",
    ),
    "backup": Kind(
        "backups are failing", "Check the backup folder, and read the host's log."
    ),
    "backup_warning": Kind("there is a warning about backups", "", is_notice=True),
    "offsite": Kind(
        "the off-site backup is failing",
        "Run cartnet doctor to test the bucket. Until the uploads continue, the "
        "newest orders exist only on your servers.",
    ),
    "offsite_warning": Kind(
        "there is a warning about the off-site backup", "", is_notice=True
    ),
    "certificate": Kind(
        "a certificate expires",
        f"Renew it: see {cite_manual('operator/certificates', 'Renewing')}.",
    ),
}
"""The kinds of problem, most urgent first. Their names are labels in ``/metrics``.

For the manual:

:kind group: A Raft group has no leader or has stopped, or no balancer reaches
    PostgreSQL.
:kind checkouts: For at least a minute, one step of a purchase has failed with
    ``unavailable``, ``overloaded``, ``timeout`` or ``internal``, and has not succeeded.
    In a quiet shop, three failovers within hours can be enough. If the process that
    mailed the alert restarts, nobody mails the end of the problem.
:kind stripe: For at least a minute, Stripe has started no payment for a process, and
    three different customers have tried. Orders whose amount Stripe refuses do not
    count. Or Stripe refuses the secret key, or the key may not use Checkout Sessions.
    An idle shop notices a refused key within ten minutes, and each process remembers it
    until the same request succeeds, or until it restarts.
:kind address: Before each ping to the outside monitor, cartnet requests ``[shop] url``.
    That request has worked before, but now fails.
:kind replica: A replica is dead, paused, unreachable or not ready. Replicas of shards
    that were declared lost or have not opened yet do not count.
:kind older_release: A process of an older release, which the shop has shut out, keeps
    trying to connect. The subject is its host. On PostgreSQL 13 or behind a pooler, an
    older process with its own balancer is not reported, but its ``/readyz`` fails.
:kind recovery_warning: The data folder has a file with committed writes that
    ``cartnet recover`` has discarded.
:kind backup_ahead: The off-site backup has writes that the shop lacks, as after a
    provider's snapshot was put back, or a second server has run a copy of the shop.
    That backup is never deleted. This problem ends when you restore the shop, or delete
    that backup.
:kind numbers_warning: A single server has skipped order numbers, and begun a new series
    of invoices, because it was off for over an hour without a clean stop, or was
    started again after ``cartnet copy``. If ``[mail] owner`` is set, the owner gets a
    mail instead. The problem ends with the review in the console.
:kind disk: The disk of a host's data, log or backup folder has less than 10% and less
    than 20 GiB free. Or less than 10% and fewer than 100,000 of its inodes are free.
    PostgreSQL's own disk is not measured.
:kind log: A log cannot be written. Its entries wait in memory.
:kind log_warning: A process has lost audit events or other log entries since it
    started.
:kind stall_warning: Five times within an hour, a process could not run for over a
    second. The subject is its host. This problem ends after an hour without such a
    stall.
:kind encoding_warning: PostgreSQL's database has an encoding that cannot store every
    name.
:kind stripe_warning: Stripe's key lacks a permission, such as reading disputes.
    Customers can still pay.
:kind mail: The mail server accepts nothing, or has been deferring mail for an hour.
    Deferrals count if they affect one mail to the owner, or customers' mails for three
    orders. A wrong address is reported only with its order.
:kind mail_backlog: A mail has waited for five minutes. This problem is not mailed, and
    never stops the ping.
:kind template_warning: A process has sent a mail without its HTML since it started,
    because an edited template has failed.
:kind webhook: A webhook does not accept its next event.
:kind suspended: Deliveries to a webhook or by mail have stopped until you resume them.
:kind backup: A scheduled backup has failed, or the newest good backup is older than
    ``[backup] hours`` plus one hour. A shop with no backup yet has ten minutes from its
    first start to make one.
:kind backup_warning: The last backup is incomplete, or the backup folder has files that
    are not good backups of this shop.
:kind offsite: An upload of the off-site backup fails, the inventory leader's host lacks
    ``[backup] bucket``, or an upload is more than five minutes overdue (an hour on
    PostgreSQL).
:kind offsite_warning: The off-site backup is incomplete, old backups cannot be deleted,
    the encryption key has changed, the shop started empty, or another server writes to
    the bucket.
:kind certificate: A replica's certificate expires within 30 days, the certificate
    authority's within 90 days, or an ``ssl:`` web or admin port's within 14 days. A
    proxy's certificate gets no advance warning.
"""

Key = tuple[str, str]
"""The kind and subject that identify a problem for as long as it lasts."""


class ShopProblem(msgspec.Struct, frozen=True):
    """Something that needs the operator's attention.

    :ivar subject: what has the problem, such as a replica's name. It is empty if the
        shop has only one such thing.
    :ivar text: sentences that say what is wrong.
    :ivar advice: what to do about any problem of this kind; empty if ``text`` already
        includes the advice.
    :ivar reporter: the replica that reported the problem. It is set if only that
        replica's host can tell when the problem has ended.
    :ivar kind: the kind of problem, such as ``disk`` or ``backup``.
    """

    kind: str
    subject: str
    text: str
    advice: str
    reporter: str | None = None


class Findings:
    """The problems that one check has found, and those that it could not rule out."""

    def __init__(self) -> None:
        self.present: dict[Key, ShopProblem] = {}
        self.undecided: set[Key] = set()
        self.silent_replicas: set[str] = set()

    @property
    def problems(self) -> tuple[ShopProblem, ...]:
        """The problems, most urgent first."""
        kinds = list(KINDS)
        return tuple(sorted(self.present.values(), key=lambda p: kinds.index(p.kind)))

    def add(
        self, kind: str, subject: str, text: str, reporter: str | None = None
    ) -> None:
        """Add a problem, unless another replica has reported it already."""
        problem = ShopProblem(kind, subject, text, KINDS[kind].advice, reporter)
        self.present.setdefault((kind, subject), problem)

    def rules_out(self, key: Key, reporter: str | None) -> bool:
        """Return whether a problem is known to be absent, and not just unreported."""
        return not (
            key in self.present
            or key in self.undecided
            or reporter in self.silent_replicas
        )


def find_problems(
    statuses: Sequence[Status], shards: Iterable[ShardSummary], now: float
) -> Findings:
    """Return the problems at the Unix time ``now``.

    :param statuses: the statuses of all replicas, and that of the calling process.
    """
    unused = {shard.name for shard in shards if not shard.in_use}
    members = [each for each in statuses if each.group and each.group not in unused]
    findings = Findings()
    _check_groups(findings, members)
    _check_replicas(findings, members)
    _check_refused(findings, statuses)
    _check_set_aside(findings, members)
    _check_backups(findings, statuses, now)
    _check_offsite(findings, statuses, now)
    for status in statuses:
        if status.checkout_problem is not msgspec.UNSET:
            findings.add("checkouts", "", status.checkout_problem)
        if status.url_failure:
            findings.add("address", "", status.url_failure)
        check_disks(findings, status.disks, status.address, status.name)
        _check_certificates(findings, status, now)
        _check_deliveries(findings, status)
        if status.stalls is not msgspec.UNSET:
            host = _describe_host(status.address)
            text = f"A process on {host} keeps stalling. {status.stalls}"
            findings.add("stall_warning", host, text, status.name)
        for kind, text in (status.setup_problems or {}).items():
            if kind in KINDS:  # A newer release may report other kinds.
                findings.add(kind, "", text, status.name)
    _check_logs(findings, statuses)
    _check_stripe(findings, statuses)
    if (age := mail_backlog_seconds(statuses, now) or 0) >= MAIL_BACKLOG_SECONDS:
        text = f"The oldest unsent mail has been waiting for {_format_duration(age)}."
        findings.add("mail_backlog", "", text)
    return findings


def mail_backlog_seconds(statuses: Iterable[Status], now: float) -> float | None:
    """Return the age of the oldest waiting mail, or None if no process reports it."""
    times = [s.mail_waiting_since for s in statuses if s.mail_waiting_since is not None]
    return max((max(now - since, 0) if since else 0 for since in times), default=None)


def _check_groups(findings: Findings, members: Iterable[Status]) -> None:
    groups: dict[str, list[Status]] = defaultdict(list)
    for status in members:
        groups[status.group].append(status)
    for name, statuses in groups.items():
        group = describe_group(name, "the group ").capitalize()
        if reason := next((each.stopped for each in statuses if each.stopped), None):
            findings.add("group", name, f"{group} has stopped: {reason}.")
        elif any(each.role == "leader" or each.leader for each in statuses):
            continue
        elif len(groups) > 1:
            findings.add("group", name, f"{group} has no leader.")
        else:  # A shop on PostgreSQL has only balancers.
            findings.add("group", name, "No balancer can reach the database.")


def _check_replicas(findings: Findings, members: Iterable[Status]) -> None:
    for status in members:
        replica = f"The replica {status.name} at {status.address}"
        if status.state != "alive":
            findings.silent_replicas.add(status.name)
            detail = f" and waits for its disk: {status.waits}" if status.waits else ""
            text = f"{replica} is {status.state}{detail}."
            findings.add("replica", status.name, text)
        elif status.not_ready:
            text = f"{replica} is not ready: {status.not_ready}."
            findings.add("replica", status.name, text)


def _check_refused(findings: Findings, statuses: Iterable[Status]) -> None:
    for status in statuses:
        for process in status.refused or ():
            release = versions.RELEASES.get(process.speaks, "0.5.0 or earlier")
            text = f"The shop refuses a process on {process.host} that runs {release}."
            findings.add("older_release", process.host, text)


def _check_set_aside(findings: Findings, members: Sequence[Status]) -> None:
    recoveries = {
        (s.group, s.recovery.epoch): s.recovery for s in members if s.recovery
    }
    for status in members:
        if (log := status.set_aside) is None:
            continue
        recovery = recoveries.get((status.group, log.epoch))
        if recovery is None:  # The recovered replica may be down.
            findings.undecided.add(("recovery_warning", log.file))
        elif lost := log.count_lost(recovery):
            group = describe_group(status.group, "the group ")
            text = (
                f"The recovery of {group} made {status.name} at"
                f" {status.address} set aside {lost} committed log"
                f" {'entry' if lost == 1 else 'entries'} that the group now lacks, in"
                f" the file {log.file}."
            )
            findings.add("recovery_warning", log.file, text, status.name)


def _check_backups(findings: Findings, statuses: Sequence[Status], now: float) -> None:
    reported = {each.name: each.backups for each in statuses if each.backups}
    report = merge_backups(reported.items(), now)
    if report is None:
        return
    sentences = [f"Scheduled backups are failing: {why}." for why in report.failures]
    if report.age_seconds is None:
        if report.overdue or report.failures:
            sentences.append("There is no good backup yet.")
        else:  # The first attempt has not ended.
            findings.undecided.add(("backup", ""))
    elif report.overdue:
        age = _format_duration(report.age_seconds)
        sentences.append(f"A backup is overdue: the last good one is {age} old.")
    if sentences:
        failing = next((name for name in reported if reported[name].failure), None)
        findings.add("backup", "", " ".join(sentences), failing)
    if report.warnings:
        warning = next(name for name in reported if reported[name].warnings)
        findings.add("backup_warning", "", f"{'. '.join(report.warnings)}.", warning)


def _check_offsite(findings: Findings, statuses: Sequence[Status], now: float) -> None:
    report = merge_offsite([each.offsite for each in statuses], now)
    if report is None:
        return
    if report.lag_seconds is None:  # A new leader has not completed its first upload.
        kinds = "offsite", "offsite_warning", "backup_ahead"
        findings.undecided |= {(kind, "") for kind in kinds}
    for status in statuses:
        if status.offsite and status.offsite.lost_writes:
            findings.add("backup_ahead", "", status.offsite.lost_writes)
    if report.overdue or report.failure:
        text = f"The off-site backup in {report.bucket} is not up to date."
        due = [s.offsite.due_at for s in statuses if s.offsite and s.offsite.due_at]
        if report.overdue and report.lag_seconds is not None:
            text += f" It is {_format_duration(report.lag_seconds)} behind."
        elif report.overdue and due:
            text += f" An upload has been due for {_format_duration(now - min(due))}."
        findings.add("offsite", "", f"{text} {report.failure or ''}".strip())
    if report.warnings:
        text = f"Off-site backup in {report.bucket}: {' '.join(report.warnings)}"
        findings.add("offsite_warning", "", text)


def check_disks(
    findings: Findings,
    disks: Iterable[DiskStatus],
    address: str,
    reporter: str | None = None,
) -> None:
    """Add the problems of the disks on the host of ``address``."""
    host = _describe_host(address)
    for disk in disks:
        subject = f"{host}:{disk.folder}"
        space = DiskSpace(
            disk.free_bytes, disk.total_bytes, disk.free_inodes, disk.total_inodes
        )
        if space.is_low():
            text = f"The disk of {disk.folder} on {host} has only {space.describe()}."
            findings.add("disk", subject, text, reporter)
        elif space.is_low(DISK_RECOVERED_FACTOR):
            findings.undecided.add(("disk", subject))


def _check_logs(findings: Findings, statuses: Iterable[Status]) -> None:
    reports = defaultdict(list)
    for status in statuses:
        if (logs := status.logs) is not msgspec.UNSET:
            reports[_describe_host(status.address), logs.folder].append((status, logs))
    for (host, folder), shared in reports.items():
        subject, name = f"{host}:{folder}", f"The logs in {folder} on {host}"
        # The replicas of one process repeat its counts, so a sum could be too high.
        audit_events = max(logs.lost_audit_events for _, logs in shared)
        messages = max(logs.lost_messages for _, logs in shared)
        gaps = (
            f"{name} have gaps. Lost audit events: at least {audit_events:,}. Other"
            f" lost entries: at least {messages:,}."
        )
        for status, logs in shared:
            if logs.failure:
                text = f"{name} cannot be written: {logs.failure}."
                findings.add("log", subject, text, status.name)
            if logs.lost_audit_events or logs.lost_messages:
                findings.add("log_warning", subject, gaps, status.name)


def _describe_host(address: str) -> str:
    return split(address)[0] if address else "the web server"


def _check_certificates(findings: Findings, status: Status, now: float) -> None:
    for each in status.certificates:
        if each.expiring:
            subject, text = f"{each.kind} {each.name}", _describe_expiry(each, now)
            findings.add("certificate", subject, text, status.name)


def _describe_expiry(certificate: CertificateStatus, now: float) -> str:
    what = {
        "replica": "The certificate of",
        "authority": "The certificate authority",
        "console": "The web server's certificate",
        "admin": "The admin port's certificate",
    }.get(certificate.kind, "The certificate")
    left = certificate.expires_at - now
    when = f"expires in {_format_duration(left)}" if left > 0 else "has expired"
    return f"{what} {certificate.name} {when}."


def _check_deliveries(findings: Findings, status: Status) -> None:
    for each in status.deliveries:
        is_webhook = each.name.startswith(PREFIX)
        kind, subject = "webhook" if is_webhook else "mail", each.name
        name = f"The webhook {subject.removeprefix(PREFIX)}"
        name = name if is_webhook else subject.capitalize()
        reason = each.reason.removesuffix(".")
        if each.suspended:
            findings.add("suspended", subject, f"{name} is suspended: {reason}.")
            findings.undecided.add((kind, subject))
        else:
            findings.add(kind, subject, f"{name} is not being delivered: {reason}.")


def _check_stripe(findings: Findings, statuses: Sequence[Status]) -> None:
    for status in statuses:
        for kind, is_outage in (("stripe", True), ("stripe_warning", False)):
            refusals = status.stripe_refusals or ()
            if texts := [each for each in refusals if stops_sales(each) == is_outage]:
                findings.add(kind, "", " ".join(texts), status.name)
    # Most processes never call Stripe. The state of the key is unknown only if no live
    # process has had an answer from Stripe.
    if all(each.stripe_refusals is None for each in statuses if each.state == "alive"):
        findings.undecided |= {("stripe", ""), ("stripe_warning", "")}


def _format_duration(seconds: float) -> str:
    for unit, length in (("days", 86_400), ("hours", 3600), ("minutes", 60)):
        if seconds >= 2 * length:
            return f"{int(seconds // length)} {unit}"
    return f"{int(seconds)} seconds"
