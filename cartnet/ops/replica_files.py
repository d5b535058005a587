"""Finds the replicas' database files in the data folder."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.ops.errors import ToolError

if TYPE_CHECKING:
    from pathlib import Path

    from cartnet.config.configuration import Configuration


def find_replica_files(configuration: Configuration) -> dict[str, Path]:
    """Return the path of each replica file that exists, by replica name.

    :raises ToolError: if there are no files, or the folder cannot be read.
    """
    if configuration.engine is not None:
        raise ToolError(
            f"{configuration.source}: this shop keeps its data in PostgreSQL "
            "([cluster] engine is set), so there are no replica files"
        )
    files: dict[str, Path] = {}
    for name in configuration.topology.names:
        path = configuration.data / f"{name}.db"
        try:
            path.stat()
        except (FileNotFoundError, NotADirectoryError):
            continue
        except OSError as error:
            raise ToolError(
                f"{path} cannot be accessed: {error.strerror}; run this as the "
                "cluster's user, or name another folder with --data"
            ) from None
        files[name] = path
    if not files:
        raise no_files_error(configuration.data)
    return files


def no_files_error(data: Path) -> ToolError:
    """Return the error for a data folder in which no replica has stored anything."""
    return ToolError(f"no replica has a file in {data}: has the cluster ever run here?")
