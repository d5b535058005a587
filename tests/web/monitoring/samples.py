"""Builds the reports that the history of metrics records."""

from cartnet.web.report import ClusterReport, Conservation, LoadReport


def report(at: float, value: float) -> ClusterReport:
    load = LoadReport(requests_per_second=value, p99_ms=value)
    return ClusterReport(at, False, "test", (), (), Conservation(), load, ())
