"""Generates ``metrics.md`` from the metrics' help."""

from collections.abc import Iterator
from typing import Any, Final
from unittest.mock import MagicMock

from prometheus_client.metrics import MetricWrapperBase

from cartnet.web.monitoring import metrics
from tests.reference import format_table
from tests.reference.passages import format_page, read_passage

_INTRODUCTION: Final = """\
Each web server offers these metrics at `/metrics`, besides Prometheus' usual `process_`
metrics. [Monitoring](../operator/monitoring.md#health-checks-and-metrics) shows how to
scrape them, and [Problems](problems.md) lists the kinds in `cartnet_problem`."""


def generate() -> str:
    rows = []
    for family, labels in _list_families():
        name = family.name + ("_total" if family.type == "counter" else "")
        if labels:
            name += "{" + ",".join(labels) + "}"
        rows.append((f"`{name}`", family.type, family.documentation))
    table = format_table(("metric", "type", "description"), sorted(rows))
    notes = read_passage(metrics).to_markdown()
    return format_page("Metrics", _INTRODUCTION, table, notes)


def _list_families() -> Iterator[tuple[Any, tuple[str, ...]]]:
    """Yield each family of metrics, with the names of its labels."""
    for metric in vars(metrics.ConsoleMetrics()).values():
        if isinstance(metric, MetricWrapperBase):
            yield from ((each, tuple(metric._labelnames)) for each in metric.describe())
    # A mock has every optional part of a report, so no gauge is left out.
    for family in metrics._ReportCollector(MagicMock()).collect():
        yield family, vars(family)["_labelnames"]
