"""Health checks for a whole process, shown in replica statuses and on the web."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final, Protocol

import msgspec
from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.logs.loggers import Logs
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.replica.status import (
    BackupStatus,
    CertificateStatus,
    DeliveryFailure,
    OffsiteStatus,
    Status,
)
from cartnet.shop.api.leader_tasks import LeaderTask
from cartnet.shop.checkout.failures import CheckoutFailures
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.payments.stripe.problems import stops_sales
from cartnet.shop.settings.calls import FileDifferences
from cartnet.shop.shards.follower import ShardMap
from cartnet.supervisor.certificate_expiry import Expiry
from cartnet.supervisor.checkout_reports import CheckoutReports
from cartnet.supervisor.cluster import Cluster
from cartnet.supervisor.disk_space import DiskMonitor
from cartnet.supervisor.shop_section_check import ShopSectionCheck
from cartnet.supervisor.stalls import StallLog

CERTIFICATES_CACHED_SECONDS: Final = 10.0
"""The time for which certificate expiry dates are cached.

Without the cache, the files would be read for each status, four times a second.
"""


class DueBackups(msgspec.Struct, frozen=True):
    """The Unix times at which the backups that are still missing became due."""

    upload: float | None = None
    first_scheduled: float | None = None


class Schedule(Protocol):
    """The backups that a process makes while it leads the inventory group."""

    def start(self, inventory: Client) -> None: ...

    def stop(self) -> None: ...

    def leader_task(self) -> LeaderTask: ...

    def status(self, due_at: float | None = None) -> BackupStatus | None: ...


class OffsiteBackup(Protocol):
    """The uploads that a process runs while it leads the inventory group."""

    def leader_task(self, context: JobContext) -> LeaderTask: ...

    def status(self, due_at: float | None = None) -> OffsiteStatus | None: ...

    def upload_now(self) -> None: ...


class DatabaseCheck(Protocol):
    """The results of :class:`cartnet.postgres.heartbeat.DatabaseHeartbeat`."""

    refused: tuple[ClientProcess, ...]

    @property
    def not_ready_reason(self) -> str | None: ...

    async def describe_blockers(self) -> list[str]: ...


@dataclass
class ProcessHealth:
    """This process's checks of its shards, backups, certificates, disks and logs.

    :ivar shard_map: this process's copy of the shard map, which also detects missing
        shards. None on PostgreSQL, which has its own check.
    :ivar schedule: the backup schedule, or None if this process never makes backups.
    :ivar uploads: the off-site backup, or None if this process never uploads it.
    :ivar read_expiries: reads the expiry dates of this process's certificate files.
    :ivar stalls: the recent stalls of this process.
    :ivar database: the check of PostgreSQL, or None on replicas.
    :ivar shop_section: compares this process's ``[shop]`` section with the others'.
    :ivar cluster: this process's view of all replicas.
    :ivar deliveries: the webhook and mail deliveries that are failing. Only the process
        that sends webhooks and mails has any.
    :ivar committed_indexes: the log index up to which the off-site backup has each
        group whose local files are behind it, by the group's original id.
    :ivar url_failure: why ``[shop] url`` fails, if this process sends the pings.
    :ivar mail_waiting_since: the field of the same name in ``Status``.
    :ivar checkout_failures: the failures of the purchases that this process routes.
    :ivar checkout_problem: their description at the last check, if they keep failing.
    :ivar checkout_reports: the reports that processes send to this one's balancer.
    """

    environment: Environment
    shard_map: ShardMap | None
    schedule: Schedule | None
    uploads: OffsiteBackup | None
    read_expiries: Callable[[], Sequence[Expiry]]
    disks: DiskMonitor
    logs: Logs | None = None
    stalls: StallLog | None = None
    database: DatabaseCheck | None = None
    shop_section: ShopSectionCheck | None = None
    cluster: Cluster | None = None
    deliveries: tuple[DeliveryFailure, ...] = ()
    committed_indexes: dict[str, int] = field(default_factory=dict)
    url_failure: str | None = None
    due_backups: DueBackups = field(default_factory=DueBackups)
    mail_waiting_since: int | None = None
    checkout_failures: CheckoutFailures = field(init=False)
    checkout_problem: str = ""
    checkout_reports: CheckoutReports = field(init=False)
    _certificates: tuple[CertificateStatus, ...] = ()
    _read_at: float = float("-inf")

    def __post_init__(self) -> None:
        self.checkout_failures = CheckoutFailures(self.environment.real_clock)
        self.checkout_reports = CheckoutReports(self.environment.real_clock)

    def not_ready(self) -> str | None:
        """Return why this process should get no traffic, or None."""
        if self.database is not None:
            return self.database.not_ready_reason
        return None if self.shard_map is None else self.shard_map.reason()

    def minimum_version(self) -> int:
        """Return the format version that all processes must support; 0 if unknown."""
        return 0 if self.cluster is None else self.cluster.upgrade.minimum_version

    def leader_tasks(self, context: JobContext) -> list[LeaderTask]:
        """Return the backup tasks to run while this process leads the inventory."""
        tasks = [self.schedule.leader_task()] if self.schedule else []
        if self.uploads:
            tasks.append(self.uploads.leader_task(context))
        return tasks

    def upload_now(self) -> float:
        """Start the next off-site upload at once, and return the wall clock's time."""
        now = self.environment.wall()
        if self.uploads is not None:
            self.uploads.upload_now()
        return now

    def shop_differences(self) -> FileDifferences | None:
        """Return how other processes' ``[shop]`` sections differ from this one's.

        Return None if they agree, or if saved settings override them.
        """
        return None if self.shop_section is None else self.shop_section.differences

    def certificates(self) -> tuple[CertificateStatus, ...]:
        """Return the expiry of each certificate that this process uses."""
        now = self.environment.clock.seconds()
        if now - self._read_at >= CERTIFICATES_CACHED_SECONDS:
            self._read_at = now
            # Start from the previous results, so that a certificate whose file has
            # become unreadable keeps its old expiry date and its warning.
            found = {
                (each.kind, each.name): each
                for each in self._certificates
                # Do not carry authorities over. A replacement has another name, so it
                # would never overwrite the old authority's entry.
                if each.kind != "authority"
            }
            for each in self.read_expiries():
                found[each.kind, each.name] = CertificateStatus(
                    each.kind,
                    each.name,
                    int(each.expires_at.timestamp()),
                    each.is_near(self.environment.wall()),
                )
            self._certificates = tuple(found.values())
        return self._certificates

    def add_to_status(self, status: Status) -> Status:
        """Return a replica's status with the process's health added.

        The certificates of other replicas in the process are left out.
        """
        if status.state != "alive":
            return status
        due, reports = self.due_backups, self.checkout_reports
        uploads = None if self.environment.outside.is_rehearsal else self.uploads
        refused = self.database.refused if self.database else ()
        checkout_problem = self.checkout_problem or reports.describe("checkouts")
        return replace(
            status,
            refused=(*(status.refused or ()), *refused) or msgspec.UNSET,
            not_ready=status.not_ready or self.not_ready(),
            backups=self.schedule.status(due.first_scheduled)
            if self.schedule
            else None,
            offsite=None if uploads is None else uploads.status(due.upload),
            certificates=tuple(
                each
                for each in self.certificates()
                if each.kind != "replica" or each.name in (status.name, "console")
            ),
            disks=self.disks.statuses(),
            logs=(self.logs and self.logs.status()) or msgspec.UNSET,
            deliveries=self.deliveries,
            url_failure=self.url_failure,
            mail_waiting_since=self.mail_waiting_since,
            stripe_refusals=self._list_stripe_refusals(),
            setup_problems=dict(self.environment.setup_problems) or msgspec.UNSET,
            checkout_problem=checkout_problem or msgspec.UNSET,
            stalls=(self.stalls and self.stalls.describe_problem()) or msgspec.UNSET,
        )

    def _list_stripe_refusals(self) -> tuple[str, ...] | None:
        """Return the status field ``stripe_refusals``.

        Failing payments share that field with the refusals of the key, so that older
        releases list and mail them too.
        """
        stripe = self.environment.stripe
        refusals = () if stripe is None else stripe.list_key_refusals()
        own = self.checkout_failures.cards.describe()
        failure = own or self.checkout_reports.describe("stripe")
        # A refused key explains the failures, and its text has the better advice.
        if not failure or any(map(stops_sales, refusals or ())):
            return refusals
        return (failure, *(refusals or ()))

    def own_status(self) -> Status:
        """Return this process's health, as the status of a pseudo-replica ``console``.

        Replicas normally report their process's health, but a process may have no live
        replica.
        """
        assert self.cluster is not None
        # Name the same host as the replicas do, so that no problem is listed twice.
        topology, names = self.cluster.topology, self.cluster.local_names
        addresses = (topology.member(n).address for n in names if n in topology.names)
        status = self.add_to_status(Status("console", next(addresses, ""), "", "alive"))
        return replace(status, certificates=self.certificates())
