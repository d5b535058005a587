"""Makes a temporary backup of a stopped shop's data folder, for ``cartnet restore``."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from dataclasses import replace
from tempfile import gettempdir
from typing import TYPE_CHECKING

from cartnet.ops.errors import ToolError
from cartnet.tools.backup import backup
from cartnet.tools.backup.file_writer import writing_to
from cartnet.tools.backup.offsite import compare_with_bucket
from cartnet.tools.backup.workspace import workspace

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from cartnet.config.configuration import Configuration
    from cartnet.ops.output import Progress


@contextmanager
def back_up_folder(
    configuration: Configuration, folder: Path, progress: Progress, warn: Progress
) -> Iterator[tuple[Path, list[str], int]]:
    """Back up the files in ``folder``, and compare them with the bucket, if any.

    Yield the backup's path, lines about the changes that only the bucket has, and the
    bucket's highest order number.
    """
    source = replace(configuration, data=folder, engine=None)
    with ExitStack() as stack:
        # The system's temporary folder may be in memory, and too small for pictures.
        parent = configuration.data if configuration.data.is_dir() else None
        with writing_to(parent or gettempdir()):
            file = stack.enter_context(workspace("cartnet-folder-", parent)) / "backup"
        backup.run(source, file, progress, warn, credentials=True, files=True)
        notes: list[str] = []
        highest_number = 0
        try:
            if configuration.offsite is not None:
                notes, highest_number = compare_with_bucket(source, file, progress)
        except ToolError as error:
            notes = [f"Warning: The lost orders cannot be listed. {error}"]
        yield file, notes, highest_number
