"""Stages and finishes import jobs, and measures their work."""

from functools import partial
from typing import Any

from cartnet.base import versions
from cartnet.replication.objects import group as groups
from cartnet.shop.catalogue import import_jobs
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    ContinueImport,
    StagedItem,
)
from tests.shop.log_fixture import LogFixture


def shut_out_older_releases(group: LogFixture) -> LogFixture:
    groups.require_version(group.replica._tables, versions.V7)
    group.replica._tables.flush()
    return group


def stage(group: LogFixture, count: int, batch: str = "b", **options: Any) -> Any:
    status = group.do(BeginImport(None, None, batch, **options))
    items = [StagedItem(f"i{n:06}", "Cup", 5, 9) for n in range(count)]
    for start in range(0, count, 500):
        part = tuple(items[start : start + 500])
        status = group.do(AddImportItems(None, None, batch, start, part))
    return status


def finish_work(group: LogFixture) -> None:
    next_work = partial(import_jobs.next_work, now=group.time)
    while group.read(next_work) not in (None, "wait"):
        group.do(ContinueImport())


def sqlite_steps(group: LogFixture, action: Any) -> int:
    """Return the work that SQLite does for an action, in tens of instructions."""
    steps: list[None] = []
    connection = group.replica.cursor.connection
    connection.set_progress_handler(lambda: steps.append(None), 10)
    action()
    connection.set_progress_handler(None, 0)
    return len(steps)
