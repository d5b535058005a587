"""Checks the folders on this machine, and PostgreSQL."""

import os
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryFile

from cartnet.config.configuration import Configuration
from cartnet.supervisor.disk_space import measure_disk
from cartnet.tools.doctor.findings import Finding, failed, ok, sentence, warning
from cartnet.tools.doctor.http import describe
from cartnet.tools.doctor.runner import Check
lazy from cartnet.postgres import encoding
lazy from cartnet.postgres.inspection import DatabaseUnusable, inspect_database
lazy from cartnet.postgres.schema import UNEXPECTEDLY_EMPTY


def folder_checks(configuration: Configuration) -> list[Check]:
    folders = {"data": configuration.data, "logs": configuration.logs}
    if configuration.backups is not None:
        folders["backups"] = configuration.backups.folder
    return [
        Check("disk", partial(check_folder, use, path), f"Check the disk of {path}.")
        for use, path in folders.items()
    ]


def check_folder(use: str, folder: Path) -> Iterator[Finding]:
    """Check a folder by writing and syncing a temporary file in it.

    If the folder does not exist yet, its nearest existing parent is checked.
    """
    folder = folder.absolute()
    name = f"The {use} folder {folder}"
    existing = next(each for each in (folder, *folder.parents) if os.path.lexists(each))
    try:
        space = measure_disk(existing)
        if space.is_low():
            advice = "Delete files, or enlarge the disk."
            yield failed("disk", f"{name} has only {space.describe()}. {advice}")
            return
        with TemporaryFile(dir=existing, buffering=0) as file:
            file.write(bytes(4096))
            os.fsync(file.fileno())
    except PermissionError:
        if existing != folder and os.access(existing, os.X_OK):
            advice = (
                "Create it, and make the shop's user its owner. The systemd service"
                " creates its own folder when it starts."
            )
            yield warning("disk", f"{name} does not exist yet. {advice}")
        else:
            advice = "Run this check as the shop's user, who must own the folder."
            yield failed("disk", f"This user may not write to {name}. {advice}")
    except OSError as error:
        advice = "Check its path, and how its disk is mounted."
        yield failed("disk", f"{name} cannot be written: {describe(error)}. {advice}")
    else:
        state = "is writable" if existing == folder else "can be created"
        yield ok("disk", f"{name} {state}, with {space.describe()}.")


def check_database(configuration: Configuration) -> Iterator[Finding]:
    if configuration.engine is None:
        return
    try:
        state = inspect_database(configuration.engine, configuration.topology)
    except ImportError as error:
        yield failed(
            "database",
            f"PostgreSQL needs a driver ({error}). Run pip install '.[postgresql]' in"
            " cartnet's source directory.",
        )
        return
    except DatabaseUnusable as error:
        yield failed("database", sentence(error))
        return
    if problem := encoding.describe_problem(state.encoding):
        yield failed("database", problem)
    elif state.encoding == encoding.UNCHECKED:
        yield warning(
            "database",
            f"The database has the encoding {state.encoding}, so search misses misspelt"
            f" words in alphabets other than Latin. {encoding.REMEDY}",
        )
    if configuration.expect_data and not state.has_shop:
        yield failed("database", sentence(UNEXPECTEDLY_EMPTY))
        return
    contents = "has the shop's tables" if state.has_shop else "is ready for a new shop"
    if not problem:
        yield ok("database", f"PostgreSQL {state.version} is writable, and {contents}.")
    for setting in state.unsafe_settings:
        yield warning(
            "database",
            f"PostgreSQL has {setting} = off, so a power cut can lose orders. Turn"
            " it on.",
        )
