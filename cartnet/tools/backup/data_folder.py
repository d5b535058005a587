"""Reads a stopped shop's data folder for ``cartnet restore``."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import open_backup
from cartnet.ops.output import Progress
from cartnet.tools.backup import backup
from cartnet.tools.backup.dropped import find_losses
from cartnet.tools.backup.file_writer import temporary_folder
from cartnet.tools.backup.later_data import LaterData
from cartnet.tools.backup.order_numbers import is_same_shop


@contextmanager
def back_up_folder(
    configuration: Configuration, folder: Path, progress: Progress, warn: Progress
) -> Iterator[Path]:
    """Back up the files in ``folder``, and yield the backup's path."""
    source = replace(configuration, data=folder, engine=None)
    with temporary_folder(configuration) as temporary:
        file = temporary / "backup"
        backup.run(source, file, progress, warn, credentials=True, files=True)
        yield file


def compare_with_files(
    configuration: Configuration, kept: Path, progress: Progress, later: LaterData
) -> None:
    """Add the shop in the data folder, which a backup will replace, to ``later``.

    :raises ToolError: if its files cannot be read.
    """
    with temporary_folder(configuration) as temporary:
        file = temporary / "backup"
        backup.save_tables(configuration, file, progress)
        with open_backup(kept) as old, open_backup(file) as present:
            is_later = present.contents.made_at >= old.contents.made_at
        losses = find_losses(kept, file)
        is_same = is_same_shop(kept, file)
        # The losses without a time are differences, which mean nothing in other data.
        later.losses |= {
            each for each in losses if each.at is not None or (is_later and is_same)
        }
        if is_same:
            later.read_replaced(kept, file)
