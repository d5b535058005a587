"""The releases whose data is archived."""

import tarfile
from pathlib import Path
from typing import Final

from tests import released

FORMATS: Final = {
    "0.1.0": 2,
    "0.2.0": 3,
    "0.3.0": 4,
    "0.4.0": 5,
    "0.5.0": 6,
    "0.6.0": 7,
    "0.7.0": 8,
    "0.8.0": 9,
    "0.9.0": 10,
    "0.10.0": 11,
    "0.11.0": 12,
    "0.12.0": 13,
    "0.13.0": 14,
    "0.14.0": 15,
}
"""The format version of each release, oldest first."""

_FIRST_PORT: Final = 10_000
_PORTS_PER_RELEASE: Final = 15


def releases_since(version: int) -> list[str]:
    """Return the releases that have at least this format version."""
    return [release for release, own in FORMATS.items() if own >= version]


def fixed_ports(release: str) -> range:
    """Return a port that serves as a lock, followed by the ports of a release's shop.

    Files below format version 6 open only at the addresses that they record. The ports
    lie below those of other tests.
    """
    first = _FIRST_PORT + FORMATS[release] * _PORTS_PER_RELEASE
    return range(first, first + _PORTS_PER_RELEASE)


def archive_path(name: str) -> Path:
    return Path(released.__file__).with_name(f"{name}.tar.xz")


def write_archive(name: str, folder: Path) -> None:
    """Pack a folder's contents into ``../NAME.tar.xz``, which must not exist yet."""
    path = archive_path(name)
    with tarfile.open(path, "x:xz", preset=9) as archive:
        for each in sorted(folder.iterdir()):
            archive.add(each, each.name, filter=_without_owner)
    print(f"{path}: {path.stat().st_size:,} bytes")


def _without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry
