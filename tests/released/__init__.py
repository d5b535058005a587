"""The release that people have, held against today's code.

``0.1.0.tar.xz`` is that release's source as ``git archive`` makes it of its commit,
which the archive names::

    xz -dc tests/released/0.1.0.tar.xz | git get-tar-commit-id

So a shallow clone can run it, too. It is never changed: a later release adds its own.
"""

from __future__ import annotations

import atexit
import compileall
import shutil
import tarfile
from functools import cache
from pathlib import Path
from tempfile import mkdtemp

ARCHIVE = Path(__file__).with_name("0.1.0.tar.xz")


@cache
def source() -> Path:
    """Unpack and compile the release, once a process.

    As the first entry of ``PYTHONPATH`` the folder is that release, installed.
    """
    folder = Path(mkdtemp(prefix="cartnet-released-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    with tarfile.open(ARCHIVE) as archive:
        # Python has no filters before 3.11.4, and Debian 12 has 3.11.2.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder)
    # As pip does: processes that start at once would all compile it.
    compileall.compile_dir(folder / "cartnet", quiet=1)
    return folder
