"""Finds out whether the service can read files, even if root runs the doctor."""

import os
import pwd
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.tools.init.service import FOLDER

UNIT: Final = Path("/etc/systemd/system/cartnet.service")

_HIDDEN: Final = {
    "ProtectHome=yes": ("/home", "/root", "/run/user"),
    "PrivateTmp=yes": ("/tmp", "/var/tmp"),  # noqa: S108 (nothing is written)
}
_PRINT_UNREADABLE: Final = 'for p; do [ -r "$p" ] || { printf %s "$p"; break; }; done'


def explain_unreadable(configuration: Configuration, paths: list[Path]) -> str | None:
    """Return advice about the first path that the service cannot read, if any.

    The service's user is the owner of the data folder or, before the first start, the
    user of the systemd service.
    """
    unit = []
    with suppress(OSError):
        if Path(configuration.source).resolve().parent == FOLDER.resolve():
            unit = UNIT.read_text(errors="replace").splitlines()
    for hidden in (each for line in unit for each in _HIDDEN.get(line, ())):
        if any(path.resolve().is_relative_to(hidden) for path in paths):
            return f"The service cannot see {hidden}. Move {paths[0]} into {FOLDER}."
    try:
        if unit and not configuration.data.exists():
            user = pwd.getpwnam("cartnet")
        else:
            user = pwd.getpwuid(configuration.data.stat().st_uid)
    except OSError, KeyError:
        return None
    if os.geteuid() != 0 or user.pw_uid == 0:
        return None
    path = subprocess.check_output(
        ["/bin/sh", "-c", _PRINT_UNREADABLE, "sh", *map(os.path.abspath, paths)],
        user=user.pw_uid,
        group=user.pw_gid,
        extra_groups=os.getgrouplist(user.pw_name, user.pw_gid),
    )
    if not path:
        return None
    return (
        f"The shop's user, {user.pw_name}, cannot read {os.fsdecode(path)}. Check its"
        " permissions, and those of the folders above it."
    )
