"""Sets ``[cluster] expect_data`` once the shop is open, or else advises it."""

import os
import re
import shutil
from pathlib import Path
from tempfile import mkstemp
from typing import Final

from cartnet.replication.storage.folders import sync_folder

PLACEHOLDER: Final = """\
# cartnet init --start turns this on once the shop is open.
# expect_data = yes"""
"""The lines of a new file that may be replaced. Files without them are never edited."""

_SETTING: Final = """\
# The shop has data, so an empty data folder must not open a new one.
# See docs/operator/repair.md.
expect_data = yes"""

ADVICE: Final = (
    "Once the shop runs, set [cluster] expect_data = yes in {file}. Without it, an"
    " empty data folder starts a new shop in its place."
)


def turn_on(file: Path) -> bool:
    """Replace the placeholder with the setting, and return whether that was done."""
    try:
        old = file.read_bytes()
        new = old.replace(PLACEHOLDER.encode(), _SETTING.encode(), 1)
        if new == old or re.search(rb"(?mi)^\s*expect_data\b", old):
            return False
        _replace(file.resolve(), new)
    except OSError:
        return False
    return True


def _replace(file: Path, content: bytes) -> None:
    """Replace a file atomically, keeping its owner and permissions."""
    status = file.stat()
    descriptor, name = mkstemp(prefix=f"{file.name}.", dir=file.parent)
    draft = Path(name)
    try:
        with os.fdopen(descriptor, "wb") as opened:
            os.fchown(descriptor, status.st_uid, status.st_gid)
            shutil.copymode(file, draft)
            opened.write(content)
            opened.flush()
            os.fsync(descriptor)
        draft.replace(file)
    finally:
        draft.unlink(missing_ok=True)
    sync_folder(file.parent)
