"""Reads all pictures of a stopped cluster or a database, for backups and copies."""

from collections.abc import Callable, Iterable, Iterator
from typing import Protocol

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.shop.pictures.folder import PictureFolder, folder_beside
from cartnet.shop.pictures.legacy_folder import LegacyFolder


class PictureSource(Protocol):
    """A folder or database that holds pictures."""

    def names(self) -> Iterable[str]: ...

    def read(self, name: str) -> bytes | None:
        """Return a picture, or None if it is damaged."""


def replica_folders(configuration: Configuration) -> list[PictureFolder]:
    """Return the picture folder of each inventory replica in the data folder."""
    return [
        PictureFolder(folder_beside(configuration.data / f"{name}.db"))
        for name in configuration.topology.inventory.names
    ]


def read_pictures(
    configuration: Configuration,
    sources: Iterable[PictureSource],
    is_wanted: Callable[[str], bool] = lambda _: True,
) -> Iterator[tuple[str, bytes]]:
    """Yield one intact copy of each picture, with its name.

    The folder in which earlier releases kept pictures is read too, since its files may
    not be replicated yet.

    :raises ToolError: if a folder cannot be listed.
    """
    done: set[str] = set()
    try:
        for source in (*sources, LegacyFolder(configuration.picture_folder)):
            for name in source.names():
                if name not in done and is_wanted(name) and (data := source.read(name)):
                    done.add(name)
                    yield name, data
    except OSError as error:
        raise ToolError(f"cannot read {error.filename}: {error.strerror}") from None
