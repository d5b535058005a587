"""Compatibility tests: the previous release's code, and the data of all releases.

``VERSION.tar.xz`` is the output of ``git archive`` for that release's commit, limited
to the files that run it and the pages that list its interfaces. A shallow clone can
therefore run the release, too. The archive names its commit::

    xz -dc tests/released/VERSION.tar.xz | git get-tar-commit-id

The other archives hold data. They never change, and each release adds its own.
"""

import atexit
import shutil
import tarfile
from functools import cache
from pathlib import Path
from tempfile import mkdtemp
from typing import Final

from cartnet.base import versions
from tests.bytecode import compile_package

LATEST: Final = versions.RELEASES[versions.OLDEST_SERVED]
"""The previous release."""

FROZEN, FROZEN_RELEASE = max(
    (version, release)
    for version, release in versions.RELEASES.items()
    if Path(__file__).with_name(f"{release}.tar.xz").exists()
)
"""The newest archived release and its format version. It can be this very release."""


def open_archive(name: str) -> tarfile.TarFile:
    """Open the archive ``NAME.tar.xz`` of this package."""
    return tarfile.open(Path(__file__).with_name(f"{name}.tar.xz"))


def extract(name: str, folder: Path) -> None:
    """Unpack the archive ``NAME.tar.xz`` of this package into a folder."""
    with open_archive(name) as archive:
        archive.extractall(folder)


def source(release: str = LATEST) -> Path:
    """Return a folder with that release's code, to be put first on ``PYTHONPATH``."""
    return _install(release)


@cache
def _install(release: str) -> Path:
    folder = Path(mkdtemp(prefix=f"cartnet-{release}-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    extract(release, folder)
    # Precompile as pip does, or each process that starts would compile it.
    compile_package(folder / "cartnet")
    return folder
