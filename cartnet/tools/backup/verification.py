"""``cartnet backup --verify``: tests a backup by restoring it to a temporary folder."""

from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import NEWER_SHOP_WARNING, open_backup
from cartnet.ops.backups.format import MISSING_PICTURES, Contents
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress, count
from cartnet.ops.rehearsal import NOTICE
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.tools.backup.restore import restore
from cartnet.tools.backup.workspace import workspace


def verify(
    path: Path,
    progress: Progress,
    warn: Progress,
    token_bytes: Callable[[int], bytes],
    now: int,
    *,
    name: str | None = None,
) -> list[str]:
    """Check that a backup can be restored, and return lines that describe it.

    The shop itself is not touched.

    :param now: the current time in Unix seconds.
    :param name: what to call the backup, if not by its path.
    :raises ToolError: if the backup is damaged or incomplete.
    """
    with open_backup(path) as backup:
        progress("reading the groups")
        contents, coverage = backup.contents, backup.coverage(backup.contents.groups)
        progress("reading the pictures")
        for _ in backup.pictures():
            pass
        if backup.lost_pictures:
            raise ToolError(backup.describe_lost_pictures())
    for warning in coverage.check():
        warn(warning)
    with workspace("cartnet-verify-") as folder:
        trial = Configuration(_topology(contents), data=folder)
        report = restore(trial, path, progress, token_bytes, now, with_pictures=False)
    summary, *notes = report.splitlines()
    for note in notes:
        if note.startswith(f"Warning: {MISSING_PICTURES}"):
            warn(note.removeprefix("Warning: "))
    if NEWER_SHOP_WARNING in report:
        warn(NEWER_SHOP_WARNING)
    if NOTICE in notes:
        warn("This is the backup of a rehearsal. It cannot bring back the real shop.")
    made_at = datetime.fromtimestamp(contents.made_at, UTC)
    return [
        f"{name or path} can be restored: {summary},"
        f" {count(contents.picture_count, 'uploaded picture')}",
        f"made {made_at:%Y-%m-%d %H:%M:%S} UTC by cartnet {contents.release},"
        f" {'with' if contents.credentials else 'without'} credentials;"
        f" cluster {contents.cluster},"
        f" groups {' '.join(group.name for group in contents.groups)}",
    ]


def _topology(contents: Contents) -> Topology:
    """Return the backup's groups with one replica each, at placeholder addresses."""
    groups = (
        group_of_addresses(group.name, group.kind, (f"127.0.0.1:{port}",))
        for port, group in enumerate(contents.groups, start=1)
    )
    return Topology(contents.cluster, tuple(groups))
