"""Today's rules give the results and digests that each release has recorded."""

from pathlib import Path

import msgspec
import pytest

from cartnet.base import versions
from tests.released.logs import coverage, recording
from tests.released.logs.recording import Difference, Entry, Log, read, replay

FILES = sorted(recording.FOLDER.rglob("*.jsonl*"))

NEVER_LOGGED = {"StaffEntry.account", "StaffEntry.returned_sold"}
"""Fields of commands that only the rules set, before they store an order."""

OLDER_TABLES = {"epoch"}
"""The older tables that the random logs leave empty."""

UNRELEASED_TABLES = {"kept_orders"}


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.name.partition(".")[0])
def test_every_log_gives_its_recorded_digests(path: Path) -> None:
    logs = read(path)
    assert logs
    for log in logs:
        replay(log)


@pytest.mark.standard
@pytest.mark.parametrize(
    "version", [versions.FIRST, versions.V7, versions.OLDEST_SERVED]
)
def test_one_log_of_each_group_gives_its_recorded_digests(version: int) -> None:
    logs = {log.header.kind: log for log in read(recording.random_logs_path(version))}
    assert logs.keys() == {"balancer", "shard", "inventory"}
    for log in logs.values():
        replay(log)


@pytest.mark.quick
def test_every_released_format_has_random_logs() -> None:
    """``python -m tests.released.logs`` records those of the previous release."""
    for version in range(versions.FIRST, versions.OLDEST_SERVED + 1):
        assert recording.random_logs_path(version) in FILES


def test_latest_logs_use_every_addition() -> None:
    logs = read(recording.random_logs_path(versions.OLDEST_SERVED))
    additions = set().union(*[coverage.list_additions(log.header.kind) for log in logs])
    used = set().union(*map(coverage.list_uses, logs))
    assert additions - used == NEVER_LOGGED | OLDER_TABLES | UNRELEASED_TABLES


@pytest.mark.standard
@pytest.mark.parametrize("field", ["result", "digest"])
def test_replay_names_the_first_entry_that_differs(field: str) -> None:
    header, steps = read(recording.random_logs_path(versions.FIRST))[0]
    for place in (4, 9):
        assert isinstance(steps[place], Entry)
        steps[place] = msgspec.structs.replace(steps[place], **{field: "other"})
    with pytest.raises(Difference, match=r"^entry 5 of "):
        replay(Log(header, steps))
