"""``cartnet restore --replace``: puts a restored shop in place of the present one."""

import shutil
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Final, NamedTuple

from cartnet.base.escapes import one_line
from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.replica_files import is_whole_shop_here
from cartnet.replication.storage.folders import make_folder, sync_folder
from cartnet.replication.storage.lock import FileLock, LockHeldError
from cartnet.tools.backup.file_writer import writing_to
from cartnet.tools.backup.ownership import keeping_owners
from cartnet.tools.backup.workspace import workspace
from cartnet.verification.offline.files import PARTS

_SHOP_FILES: Final = (
    *(f"*.db{part}" for part in PARTS),
    "*.db-shm",
    "*.joined",
    "*.pictures",
)
"""The patterns of a shop's files. A database moves before its write-ahead log, because
it would pass for complete without it.
"""


class Replacement(NamedTuple):
    """The folders for the restored files and for the replaced ones.

    :ivar draft: the configuration with an empty data folder, to restore into.
    :ivar aside: the folder that the present files are moved to.
    """

    draft: Configuration
    aside: Path


@contextmanager
def replacing_files(configuration: Configuration) -> Iterator[Replacement]:
    """Yield a draft folder, whose files replace the shop's when the block ends.

    No replica can start meanwhile, even if a service manager keeps trying. If the block
    fails, nothing is changed.

    :raises ToolError: if the shop is running or has several hosts, or a write fails.
    """
    data = configuration.data
    if not is_whole_shop_here(configuration):
        raise ToolError(
            "--replace works only for a shop on one server. Restore into an empty"
            " folder with --data, and distribute its files: see"
            f" {cite_manual('operator/restoring', 'Restoring three hosts')}."
        )
    with ExitStack() as stack:
        with writing_to(data):
            make_folder(data)
            _lock_replicas(configuration, stack)
            stack.enter_context(keeping_owners(data))  # Before the locks are released.
            draft = stack.enter_context(workspace("replacing-", data))
            # The new epoch must be higher than those in the join markers.
            for marker in data.glob("*.joined"):
                shutil.copy(marker, draft)
        names = (data / f"replaced-{number}" for number in count(1))
        aside = next(name for name in names if not name.exists())
        yield Replacement(replace(configuration, data=draft), aside)
        with writing_to(data):
            _swap(data, draft, aside)


def _lock_replicas(configuration: Configuration, stack: ExitStack) -> None:
    data = configuration.data
    paths = {data / f"{name}.db.lock" for name in configuration.topology.names}
    for path in sorted(paths.union(data.glob("*.db.lock"))):
        lock = FileLock(path)
        try:
            lock.acquire("cartnet restore")
        except LockHeldError as holder:
            raise ToolError(
                f"{path.with_suffix('')} is in use ({one_line(str(holder))}). Stop"
                " cartnet, and run this command again."
            ) from None
        stack.callback(lock.release)


def _swap(data: Path, draft: Path, aside: Path) -> None:
    """Move all old files out before any new one moves in, so that they never mix."""
    with ExitStack() as undo:
        aside.mkdir(mode=0o700)
        undo.callback(aside.rmdir)
        for source, target in (data, aside), (draft, data):
            for file in [path for each in _SHOP_FILES for path in source.glob(each)]:
                moved = file.rename(target / file.name)
                undo.callback(moved.rename, file)
            sync_folder(target)
            sync_folder(source)
        undo.pop_all()
