"""A reference model of import jobs, in which a commit changes every item at once.

The production code merges a committed job's rows into the catalogue in the background,
and rejects new jobs meanwhile. The model has no such merge, so it reads the production
tables to learn when the merge has ended.
"""

from dataclasses import dataclass, field
from typing import Any

from cartnet.verification.workload.item_reads import Table


@dataclass
class JobModel:
    """One import job.

    :ivar changes: the staged change of each item.
    :ivar renames: the old and new path, if it renames a category.
    """

    batch: str
    replaces: bool
    active_at: int
    state: str = "staging"
    changes: dict[str, dict[str, Any]] = field(default_factory=dict)
    renames: tuple[str, str] | None = None


class ImportModel:
    """The expected state of all import jobs.

    :ivar latest: the job that began last.
    :ivar event: what the last entry did to a job, for the simulator's summary.
    """

    def __init__(self, idle_seconds: int) -> None:
        self.jobs: dict[str, JobModel] = {}
        self.latest: JobModel | None = None
        self.event: str | None = None
        self._idle_seconds = idle_seconds

    @property
    def state(self) -> str | None:
        """The state of the latest job."""
        return None if self.latest is None else self.latest.state

    def apply(
        self, kind: str, command: dict[str, Any], table: Table, now: int
    ) -> JobModel | None:
        """Apply a client's command. Return the job that it has committed, if any."""
        job = self.jobs.get(command["batch"])
        if job is None:
            if kind == "begin_import" and self.state not in ("staging", "merging"):
                self._begin(command["batch"], command.get("replace", False), now)
        elif job.state != "staging":
            pass
        elif kind == "begin_import":
            job.active_at = now
        elif kind == "cancel_import":
            job.state, self.event = "cancelled", "an import was cancelled"
        elif kind == "add_import_items":
            new = [each for each in command["items"] if each["item"] not in job.changes]
            if _can_apply(new, table):
                job.changes |= {each["item"]: each for each in new}
                job.active_at = now
        elif command["count"] == len(job.changes):
            changes = [*job.changes.values()]
            if _can_apply(changes, table):
                job.state, self.event = "merging", "an import was committed"
                return job
            job.state, self.event = "cancelled", "an import lost an item that it needs"
        return None

    def begin_rename(self, batch: str, command: dict[str, Any], now: int) -> None:
        self._begin(batch, False, now).renames = command["category"], command["to"]

    def follow_rename(self, cursor: Any) -> tuple[str, str] | None:
        """Read how a renaming's scan has ended. Return its paths if it took effect."""
        job = self.latest
        if job is None or job.renames is None or job.state != "staging":
            return None
        sql = "SELECT state FROM import_jobs WHERE batch = ?"
        (job.state,) = cursor.execute(sql, (job.batch,)).fetchone()
        self.event = f"a renaming was {job.state}"
        return job.renames if job.state == "merging" else None

    def step(self, cursor: Any, now: int) -> None:
        """Apply a background log entry, which may expire a job or end its merge."""
        job = self.latest
        if job is None:
            return
        is_idle = not job.renames and now - job.active_at > self._idle_seconds
        if job.state == "staging" and is_idle:
            job.state, self.event = "cancelled", "an abandoned import expired"
        elif job.state == "merging":
            sql = "SELECT merged_until IS NULL FROM catalogue"
            job.state = "done" if cursor.execute(sql).fetchone()[0] else "merging"

    def reset(self, index: int, now: int) -> bool:
        """Start the job that resets a large catalogue. Return whether it may start."""
        if self.state == "merging":
            return False
        if self.latest is not None and self.state == "staging":
            self.latest.state = "cancelled"
        self._begin(f"reset:{index}", True, now).state = "merging"
        self.event = "a large catalogue was reset"
        return True

    def _begin(self, batch: str, replaces: bool, now: int) -> JobModel:
        self.latest = self.jobs[batch] = JobModel(batch, replaces, now)
        return self.latest


def _can_apply(changes: list[dict[str, Any]], table: Table) -> bool:
    return all(each["item"] in table or "price" in each for each in changes)
