"""The throughput benchmarks, run on each system in turn."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from typing import Final

from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import Load, Timing, quantile
from tests.benchmark.shop import BenchmarkShop
from tests.benchmark.work import System, Work


@dataclass(frozen=True)
class Row:
    """One load in the results table, and its goals.

    :ivar name: the name for ``--only``, which also accepts the part before the dash.
    :ivar share: for an open loop, the fraction of each system's measured rate to offer.
    :ivar costs: whether to report CPU time and memory.
    """

    name: str
    title: str
    work: Work
    goal: str = ""
    p99_goal: str = ""
    checkout_goal: str = ""
    share: float = 0
    costs: bool = False

    @property
    def names(self) -> tuple[str, str]:
        return self.name.partition("-")[0], self.name


ROWS: Final = (
    Row("http-add", "adds, 64 connections, over HTTP", Work("add", 64, http=True)),
    Row(
        "http-order",
        "whole orders, 32 connections, over HTTP",
        Work("order", 32, http=True),
    ),
    Row("http-page", "item pages, 32 connections", Work("page", 32, http=True)),
    Row(
        "add-leader",
        "adds, 64 connections, at the leader",
        Work("add", 64),
        ">= 2 x etcd, >= 1.2 x PostgreSQL",
        p99_goal="no worse",
    ),
    Row(
        "add-balancer",
        "adds, 64 connections, at a balancer",
        Work("add", 64, balancer=True),
        ">= 1 x PostgreSQL",
        costs=True,
    ),
    Row("add-alone", "adds, 1 connection", Work("add", 1), ">= 1 x etcd"),
    Row("open", "adds, open loop at 70 % of its own rate", Work("add", 64), share=0.7),
    Row(
        "order-many",
        "whole orders, 32 connections",
        Work("order", 32, balancer=True),
        ">= 1 x PostgreSQL",
        costs=True,
    ),
    Row(
        "order-alone",
        "whole orders, 1 connection",
        Work("order", 1, balancer=True),
        checkout_goal="<= 4",
    ),
    Row("read", "carts read, 64 connections", Work("read", 64), ">= 0.7 x PostgreSQL"),
    Row("sale", "sales of one item, 200 connections", Work("sale", 200, balancer=True)),
)


def chosen(names: Collection[str]) -> list[Row]:
    return [row for row in ROWS if any(name in names for name in row.names)]


def run_round(
    rows: Sequence[Row], systems: Sequence[System], timing: Timing, table: Table
) -> None:
    """Measure each row once, on all systems back to back."""

    @cache
    def measured(system: System, work: Work) -> Load:
        return system.measure(work, timing)

    for row in rows:
        for system in systems:
            work = row.work
            if work.kind not in system.workloads:
                continue
            if not isinstance(system, BenchmarkShop):
                # These rows share one measurement.
                work = replace(work, balancer=False, http=False)
            if row.share:
                work = replace(work, rate=row.share * measured(system, work).rate)
            table.add(row.title, system.name, figures(row, measured(system, work)))


def figures(row: Row, load: Load) -> Iterator[Figure]:
    yield Figure("a second", load.rate, row.goal)
    yield Figure("p50 ms", quantile(load.took, 0.5))
    yield Figure("p99 ms", quantile(load.took, 0.99), row.p99_goal)
    if row.checkout_goal and load.last_took:
        yield Figure(
            "its checkout, p50 ms", quantile(load.last_took, 0.5), row.checkout_goal
        )
    if row.costs:
        yield from (Figure(*each) for each in load.costs.items())
