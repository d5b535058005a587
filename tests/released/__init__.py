"""Compatibility tests that compare today's code with the released versions.

Each ``VERSION.tar.xz`` is the output of ``git archive`` for that release's commit,
limited to the files that run it and the pages that list its interfaces. The archive
names its commit::

    xz -dc tests/released/0.5.0.tar.xz | git get-tar-commit-id

A shallow clone can therefore run the releases, too. An archive never changes: a later
release adds its own.
"""

from __future__ import annotations

import atexit
import shutil
import tarfile
from functools import cache
from pathlib import Path
from tempfile import mkdtemp
from typing import Final

from cartnet import __version__
from cartnet.base import versions
from tests.bytecode import compile_package

FIRST: Final = "0.1.0"
BEFORE_V7: Final = "0.5.0"
"""The last release without the features of format version 7, such as saved settings."""

BEFORE_V8: Final = "0.6.0"
"""The last release without the features of format version 8, such as the books."""

BEFORE_V9: Final = "0.7.0"
"""The last release without the features of format version 9, such as dated sales."""

BEFORE_V10: Final = "0.8.0"
"""The last release without the features of format version 10, such as staff orders."""

BEFORE_V11: Final = "0.9.0"
"""The last release without the features of format version 11."""

BEFORE_V12: Final = "0.10.0"
"""The last release without the features of format version 12."""

BEFORE_V13: Final = "0.11.0"
"""The last release without the features of format version 13."""

BEFORE_V14: Final = "0.12.0"
"""The last release without the features of format version 14."""

BEFORE_V15: Final = "0.13.0"
"""The last release without the features of format version 15."""

FORMATS: Final = {FIRST: versions.FIRST, BEFORE_V7: versions.V6} | {
    release: version
    for version, release in versions.RELEASES.items()
    if release != __version__ and Path(__file__).with_name(f"{release}.tar.xz").exists()
}
"""The newest format version of each archived release before this one."""

RELEASES: Final = tuple(FORMATS)
"""Those releases, oldest first. As text, "0.10.0" would sort before "0.9.0"."""

LATEST: Final = RELEASES[-1]
"""The previous release, which changes whenever ``cartnet.__version__`` is raised.

Use it only where any previous release will do. A test that needs a release without some
feature uses one of the ``BEFORE_`` names, even while that name is the same release.
"""

FROZEN, FROZEN_RELEASE = max(
    (version, release)
    for version, release in versions.RELEASES.items()
    if Path(__file__).with_name(f"{release}.tar.xz").exists()
)
"""The newest archived release and its format version. It can be this very release."""


def releases_from(oldest: str) -> tuple[str, ...]:
    """Return a release and all later ones."""
    return RELEASES[RELEASES.index(oldest) :]


def open_archive(name: str) -> tarfile.TarFile:
    """Open the archive ``NAME.tar.xz`` of this package."""
    return tarfile.open(Path(__file__).with_name(f"{name}.tar.xz"))


def extract(name: str, folder: Path) -> None:
    """Unpack the archive ``NAME.tar.xz`` of this package into a folder."""
    with open_archive(name) as archive:
        # Extraction filters need Python 3.11.4, and Debian 12 has 3.11.2.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder)


def source(release: str = FIRST) -> Path:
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
