"""The folder in which releases up to 0.5.0 kept a web server's uploaded pictures."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from cartnet.shop.pictures.names import NAME, is_intact


class LegacyFolder:
    """A flat folder of pictures. Every method blocks."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def modified_at(self) -> int | None:
        """Return when a file was last added, or None if there is no folder."""
        try:
            return self.path.stat().st_mtime_ns
        except OSError:
            return None

    def names(self) -> Iterator[str]:
        """Yield the names of the pictures, in no particular order."""
        with suppress(FileNotFoundError), os.scandir(self.path) as entries:
            yield from (each.name for each in entries if NAME.fullmatch(each.name))

    def has(self, name: str) -> bool:
        return os.path.exists(self.path / name)

    def read(self, name: str) -> bytes | None:
        """Return a picture, or None if it is missing, unreadable or damaged."""
        try:
            data = (self.path / name).read_bytes()
        except OSError:
            return None
        return data if is_intact(name, data) else None
