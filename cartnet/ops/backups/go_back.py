"""Writes the script that undoes an upgrade, using the data copied before it.

The script runs the older release's ``backup`` and ``restore``. Simply starting that
release on the copied files would reuse the ids and numbers of the orders placed since
the upgrade.
"""

from __future__ import annotations

from pathlib import Path
from shlex import quote
from sysconfig import get_path
from typing import TYPE_CHECKING, Final

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.resources import resource
from cartnet.config.demo_defaults import FILE_NAME

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration

SCRIPT_NAME: Final = "go-back.sh"

_SCRIPT: Final = """\
#!/bin/sh
# Returns the shop to the data that cartnet {older} left. Everything that has happened
# since is then missing from the shop. Stop cartnet, install cartnet {older}, and run
# this script as the user who runs cartnet. If you have installed that release in
# another place, give the path of its cartnet command as the argument.
set -eu
cartnet={cartnet}
[ $# -eq 0 ] || cartnet=$(realpath "$1")
data={data}
copy={copy}
cd {working_folder}

fail() {{
    echo "$1" >&2
    exit 1
}}
[ -O "$copy" ] || fail "$copy belongs to another user. Run this script as that user."
installed=$("$cartnet" --version)
[ "$installed" != "cartnet {newer}" ] ||
    fail "$cartnet is still $installed. Install cartnet {older} there, or add \
the path of that release's cartnet command: sh $0 FOLDER/bin/cartnet"
for lock in "$data"/*.db.lock; do
    ! command -v flock >/dev/null || [ ! -e "$lock" ] || flock -n "$lock" true ||
        fail "cartnet is still running. Stop it first."
done

rm -f "$copy/shop.backup"
"$cartnet" backup{config} --data "$copy" --with-credentials "$copy/shop.backup"

# Set the upgraded files aside. They are put back if the restore fails.
aside=$(mktemp -d "$data/after-{newer}-XXXXXX")
trap 'mv "$aside"/* "$data"; rmdir "$aside"' EXIT
trap 'exit 1' HUP INT TERM
for file in "$data"/*.db "$data"/*.db-wal "$data"/*.db-shm "$data"/*.joined \\
    "$data"/*.has-data "$data/{password}"; do
    [ ! -e "$file" ] || mv "$file" "$aside"
done
"$cartnet" restore{config} --data "$data" "$copy/shop.backup"
trap - EXIT

rm "$copy/shop.backup"
if [ -e "$copy/{password}" ]; then
    cp -p "$copy/{password}" "$data"
    echo "The file {password} has been put back."
fi
echo "The files of cartnet {newer} are in $aside. You can now start $installed."
"""


def prepare(
    configuration: Configuration, draft: Path, copy: Path, release: str, version: int
) -> str:
    """Write ``go-back.sh``, and return a phrase that says how to undo the upgrade.

    The operator takes that step after installing the older release.

    :param draft: the folder to write to, which will be renamed to ``copy``.
    :param release: the release that wrote the copied files.
    :param version: their format version.
    """
    if version < versions.V6:  # Such a release may have no restore command.
        return f"start it with --data {quote(str(copy))}"
    # The packaged configuration is the default, and belongs to this installation.
    is_packaged = configuration.source == str(resource(FILE_NAME))
    script = _SCRIPT.format(
        older=release,
        newer=__version__,
        cartnet=quote(f"{get_path('scripts')}/cartnet"),
        data=quote(str(copy.parent)),
        copy=quote(str(copy)),
        working_folder=quote(str(Path.cwd())),
        config="" if is_packaged else f" --config {quote(configuration.source)}",
        password=configuration.operator_password_file.name,
    )
    (draft / SCRIPT_NAME).write_text(script, "utf-8", "surrogateescape")
    return f"run: sh {quote(str(copy / SCRIPT_NAME))}"
