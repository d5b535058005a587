"""Prometheus metrics: request counters, and gauges taken from a cluster report.

For the manual:

The backup metrics exist only for the kinds of backup (scheduled or off-site) that a
running process makes. ``cartnet_backup_overdue`` and ``cartnet_backup_failing`` each
cause the problem ``backup``, and ``cartnet_backup_warnings`` causes ``backup_warning``.
``cartnet_mail_backlog_seconds`` is absent while the inventory has no leader.
"""

from collections.abc import Callable, Collection, Iterable
from functools import cache
from typing import Any, Final, get_args

from prometheus_client import (
    CollectorRegistry,
    Counter,
    Histogram,
    ProcessCollector,
    disable_created_metrics,
    generate_latest,
)
from prometheus_client.core import GaugeMetricFamily, Metric

from cartnet.base.errors import Code
from cartnet.shop.assembly.definitions import CALLS
from cartnet.supervisor.shard_admin import ShardState
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.routes import OTHER_LABEL
from cartnet.web.report import ClusterReport, OutageCause

CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"

_METHODS: Final = frozenset({"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"})
_LATENCY_BUCKETS: Final = (
    *(0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1),
    *(0.25, 0.5, 1.0, 2.5, 5.0),
)


class ConsoleMetrics:
    """Counts HTTP requests and calls, and renders all metrics."""

    def __init__(self) -> None:
        disable_created_metrics()  # The _created series would double the output.
        self._registry = registry = CollectorRegistry()
        ProcessCollector(registry=registry)
        self._requests = Counter(
            "cartnet_http_requests",
            "HTTP requests handled.",
            ("route", "method", "status"),
            registry=registry,
        )
        self._request_seconds = Histogram(
            "cartnet_http_request_seconds",
            "Time from the first byte of an HTTP request to its response.",
            ("route", "method"),
            buckets=_LATENCY_BUCKETS,
            registry=registry,
        )
        self._calls = Counter(
            "cartnet_calls",
            "Calls handled over HTTP and WebSocket; code is ok or the error code.",
            ("call", "code"),
            registry=registry,
        )
        self._call_seconds = Histogram(
            "cartnet_call_seconds",
            "Time taken to handle a call.",
            ("call",),
            buckets=_LATENCY_BUCKETS,
            registry=registry,
        )
        self._elections = Counter(
            "cartnet_elections",
            "Leader changes observed by this console.",
            ("group",),
            registry=registry,
        )
        self._counted_elections: Collection[int] = ()
        # Looking up a metric's labels takes longer than recording a value.
        self._labelled: Callable[..., Any] = cache(
            lambda metric, *labels: metric.labels(*labels)
        )

    def record_request(
        self, route: str, method: str, status: int, seconds: float
    ) -> None:
        """Record a finished HTTP request. ``route`` is its path pattern."""
        method = method if method in _METHODS else OTHER_LABEL
        self._labelled(self._requests, route, method, status).inc()
        self._labelled(self._request_seconds, route, method).observe(seconds)

    def record_call(self, call: str, seconds: float, code: Code | None) -> None:
        """Record a finished call. ``code`` is None if it succeeded."""
        label = call if call in CALLS or call in CONSOLE_CALLS else OTHER_LABEL
        self._labelled(self._calls, label, code or "ok").inc()
        self._labelled(self._call_seconds, label).observe(seconds)

    def exposition(self, report: ClusterReport) -> bytes:
        """Render all metrics in Prometheus' text format."""
        elections = {each.id: each for each in report.timeline if each.kind == "leader"}
        for event in elections.values():
            if event.id not in self._counted_elections:
                self._elections.labels(event.group).inc()
        # Remember the ids of the counted events rather than a position in the timeline,
        # because an older event can later be recognised as an election. The timeline's
        # size bounds this set.
        self._counted_elections = elections.keys()
        report_registry = CollectorRegistry()
        report_registry.register(_ReportCollector(report))
        return generate_latest(self._registry) + generate_latest(report_registry)


class _ReportCollector:
    """A Prometheus collector for the gauges derived from a cluster report."""

    def __init__(self, report: ClusterReport) -> None:
        self._report = report

    def collect(self) -> Iterable[Metric]:
        yield self._problem_gauge()
        yield from self._group_gauges()
        yield from self._shard_gauges()
        yield from self._replica_gauges()
        yield from self._console_gauges()
        yield from self._backup_gauges()
        yield from self._certificate_gauges()
        if (age := self._report.mail_backlog_seconds) is not None:
            text = "The age of the oldest mail that waits to be sent; 0 if none waits."
            yield GaugeMetricFamily("cartnet_mail_backlog_seconds", text, age)
        if self._report.upgrade_unfinished:
            text = "1 until the admin command finish-upgrade has run; then absent."
            yield GaugeMetricFamily("cartnet_upgrade_unfinished", text, 1)

    def _problem_gauge(self) -> Metric:
        gauge = GaugeMetricFamily(
            "cartnet_problem",
            "1 for each current problem; absent while there is none.",
            labels=["kind", "subject"],
        )
        for problem in self._report.problems:
            gauge.add_metric([problem.kind, problem.subject], 1)
        return gauge

    def _group_gauges(self) -> Iterable[Metric]:
        groups = self._report.groups
        for name, text, field in (
            ("commit_index", "The group's highest committed log index.", "commit"),
            ("term", "The group's Raft term.", "term"),
            ("alive", "The number of live voting members.", "alive"),
            (
                "writes_per_second",
                "The recent rate of committed log entries.",
                "writes_per_second",
            ),
            ("version", "The group's format version.", "version"),
        ):
            gauge = GaugeMetricFamily(f"cartnet_group_{name}", text, labels=["group"])
            for group in groups:
                value = getattr(group, field)
                if value is not None:
                    gauge.add_metric([group.name], value)
            yield gauge
        leads = GaugeMetricFamily(
            "cartnet_group_has_leader", "1 if the group has a leader.", labels=["group"]
        )
        for group in groups:
            leads.add_metric([group.name], group.leader is not None)
        yield leads
        silent = GaugeMetricFamily(
            "cartnet_group_silent",
            "1 if the group cannot serve this web server's calls; a label "
            "gives the cause.",
            labels=["group", "cause"],
        )
        for group in groups:
            for cause in get_args(OutageCause):
                silent.add_metric([group.name, cause], group.silence == cause)
        yield silent

    def _shard_gauges(self) -> Iterable[Metric]:
        states = GaugeMetricFamily(
            "cartnet_shard_state",
            "1 for the state that the shard is in.",
            labels=["group", "state"],
        )
        users = GaugeMetricFamily(
            "cartnet_shard_users", "The shard's accounts and guests.", labels=["group"]
        )
        for shard in self._report.shards:
            for state in get_args(ShardState):
                states.add_metric([shard.name, state], shard.state == state)
            if shard.users is not None:
                users.add_metric([shard.name], shard.users)
        yield states
        yield users

    def _replica_gauges(self) -> Iterable[Metric]:
        replicas = self._report.replicas
        up = GaugeMetricFamily(
            "cartnet_replica_alive",
            "1 if the replica responds.",
            labels=["group", "replica"],
        )
        leads = GaugeMetricFamily(
            "cartnet_replica_leads",
            "1 if the replica is its group's leader.",
            labels=["group", "replica"],
        )
        ready = GaugeMetricFamily(
            "cartnet_replica_ready",
            "1 if the replica responds and is ready.",
            labels=["group", "replica"],
        )
        for replica in replicas:
            labels = [replica.group, replica.name]
            up.add_metric(labels, replica.state == "alive")
            leads.add_metric(labels, replica.role == "leader")
            ready.add_metric(labels, replica.state == "alive" and not replica.not_ready)
        yield up
        yield ready
        yield leads
        for name, text, field in (
            ("term", "The replica's Raft term.", "term"),
            ("commit_index", "The replica's commit index.", "commit"),
            (
                "applied_index",
                "The last log index that the replica has applied.",
                "applied",
            ),
            (
                "lag_entries",
                "Committed entries that the replica has not applied yet.",
                "lag",
            ),
            (
                "queue_depth",
                "Reads and proposals waiting at the replica.",
                "queue_depth",
            ),
            ("connections", "The replica's open connections.", "connections"),
            ("database_bytes", "The size of the replica's database.", "database_bytes"),
        ):
            gauge = GaugeMetricFamily(
                f"cartnet_replica_{name}", text, labels=["group", "replica"]
            )
            for replica in replicas:
                value = getattr(replica, field)
                if replica.state == "alive" and value is not None:
                    gauge.add_metric([replica.group, replica.name], value)
            yield gauge

    def _console_gauges(self) -> Iterable[Metric]:
        load = self._report.load
        yield GaugeMetricFamily(
            "cartnet_websockets", "Open WebSockets.", value=load.websockets
        )
        yield GaugeMetricFamily(
            "cartnet_event_loop_delay_seconds",
            "The longest recent delay of the event loop.",
            value=load.loop_delay_ms / 1000,
        )
        conserved = GaugeMetricFamily(
            "cartnet_stock_conserved", "1 if the stock of every item adds up."
        )
        if self._report.conservation.conserved is not None:
            conserved.add_metric([], self._report.conservation.conserved)
        yield conserved

    def _backup_gauges(self) -> Iterable[Metric]:
        if (offsite := self._report.offsite) is not None:
            yield GaugeMetricFamily(
                "cartnet_backup_lag_seconds",
                "The time since the bucket was last known to have every write; +Inf"
                " until the current leader's first upload is complete.",
                float("inf") if offsite.lag_seconds is None else offsite.lag_seconds,
            )
        backups = self._report.backups
        if backups is None:
            return
        for name, text, value in (
            (
                "age_seconds",
                "The age of the newest good scheduled backup; +Inf if there is none.",
                float("inf") if backups.age_seconds is None else backups.age_seconds,
            ),
            (
                "overdue",
                "1 if a successful scheduled backup is overdue.",
                backups.overdue,
            ),
            ("failing", "1 if the last backup attempt failed.", bool(backups.failures)),
            (
                "warnings",
                "Warnings about damaged, future-dated or other shops' backups.",
                len(backups.warnings),
            ),
        ):
            yield GaugeMetricFamily(f"cartnet_backup_{name}", text, value=value)

    def _certificate_gauges(self) -> Iterable[Metric]:
        expiry = GaugeMetricFamily(
            "cartnet_certificate_expiry_timestamp_seconds",
            "When the certificate expires, in Unix seconds; kind is replica,"
            " authority, console or admin.",
            labels=["kind", "name"],
        )
        expiring = GaugeMetricFamily(
            "cartnet_certificate_expiring",
            "1 if the certificate expires soon or has expired.",
            labels=["kind", "name"],
        )
        for each in self._report.certificates:
            expiry.add_metric([each.kind, each.name], each.expires_at)
            expiring.add_metric([each.kind, each.name], each.expiring)
        yield expiry
        yield expiring
