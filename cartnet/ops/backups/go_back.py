"""Writes the script that undoes an upgrade, using the data copied before it.

The script runs the older release's ``backup`` and ``restore``. Simply starting that
release on the copied files would reuse the ids and numbers of the orders placed since
the upgrade.
"""

import shutil
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from shlex import quote
from sysconfig import get_path
from typing import Final

from cartnet import __version__
from cartnet.base import versions
from cartnet.base.resources import resource
from cartnet.config.configuration import Configuration
from cartnet.config.demo_defaults import FILE_NAME
from cartnet.ops.backups import list_dropped_orders, raise_order_number

SCRIPT_NAME: Final = "go-back.sh"

_NEW_KEYS: Final = {
    "expect_data": versions.V9,
    "origins": versions.V9,
    "private_webhooks": versions.V9,
    "start_closed": versions.V15,
    "theme": versions.V9,
    "unpaid_per_client": versions.V9,
}
"""Configuration keys, each with the first format version whose release accepts it."""

_KEY_CHECK: Final = """\
keys=$(grep -Eios '^[[:space:]]*({keys})' {source} | xargs)
[ -z "$keys" ] ||
    fail "cartnet {older} rejects some keys. Remove these from "{source}": $keys"
"""

_REFUSAL: Final = b"""\
#!/bin/sh
echo "This script is outdated, because the shop has been upgraded again since. Use the \
go-back.sh of the latest upgrade, or restore a backup." >&2
echo "If you have switched the link /opt/cartnet, switch it back with ln -sfn to the \
installation that ran last." >&2
exit 1
"""

_SCRIPT: Final = """\
#!/bin/sh
# Returns the shop to the data that cartnet {older} left. Everything that has happened
# since is then missing from the shop. Stop cartnet, install cartnet {older}, and run
# this script as the user who runs cartnet. If you have installed that release in
# another place, give the path of its cartnet command as an argument. If any orders
# would be dropped, the script lists them and stops, unless you add --drop-changes.
# It lists only orders, and not the later stock, settings, items or accounts.
set -eu
cartnet={cartnet}
drop_changes=no
for argument; do
    case $argument in
        --drop-changes) drop_changes=yes ;;
        -*) echo "Usage: sh $0 [--drop-changes] [CARTNET]" >&2; exit 2 ;;
        /*) cartnet=$argument ;;
        *) cartnet=$PWD/$argument ;;
    esac
done
link=$(dirname "$(dirname "$cartnet")")
installation={installation}
data={data}
copy={copy}
cd {working_folder}

fail() {{
    echo "$1" >&2
    exit 1
}}
explain_link() {{
    [ -L "$link" ] && [ "$(realpath "$link")" != "$installation" ] || return 0
    [ -d "$installation" ] || installation=INSTALLATION_THAT_RAN_LAST
    echo "The shop's data is unchanged. To go on with it, switch the link back as \
root, and start cartnet: ln -sfn '$installation' '$link'" >&2
}}
trap explain_link EXIT
[ -d "$copy" ] || fail "This script is outdated, because $copy no longer exists."
[ -O "$copy" ] || fail "$copy belongs to another user. Run this script as that user."
installed=$("$cartnet" --version)
[ "$installed" != "cartnet {newer}" ] ||
    fail "$cartnet is still $installed. Install cartnet {older} there, or add \
the path of that release's cartnet command: sh $0 FOLDER/bin/cartnet"
[ "$installed" = "cartnet {older}" ] ||
    fail "This script returns to cartnet {older}, but $cartnet is $installed. \
Install cartnet {older}, or use the go-back.sh of the latest upgrade."
# Each database contains an id, which an upgrade keeps and a restore replaces.
set -- "$data"/*.db
[ ! -e "$1" ] || grep -qsF {file_ids} "$@" "$data"/*.db-wal "$data"/*.db.set-aside-* ||
    {{ installation=; fail "This script is outdated, because the shop has been \
restored or has gone back since the upgrade. To return to an earlier state, restore a \
backup."; }}
{key_check}\
for lock in "$data"/*.db.lock; do
    ! command -v flock >/dev/null || [ ! -e "$lock" ] || flock -n "$lock" true ||
        fail "cartnet is still running. Stop it first."
done

echo "Only orders and their changes are checked. Later stock, settings, items and \
accounts are dropped without being listed."
rm -f "$copy/shop.backup"
"$cartnet" backup{config} --data "$copy" --with-credentials "$copy/shop.backup"
python={python}
[ -x "$python" ] || python=python3
if ! "$python" -I "$copy/{lister}" "$copy/shop.backup" "$data" &&
    [ $drop_changes = no ]; then
    rm "$copy/shop.backup"
    fail "Nothing was changed. To go back anyway, and lose those changes, repeat the \
command with --drop-changes."
fi
numbers_raised=yes
"$python" -I "$copy/{helper}" "$copy/shop.backup" "$data"/it*.db ||
    numbers_raised=no

# Set the upgraded files aside. They are put back if the restore fails.
aside=$(mktemp -d "$data/after-{newer}-XXXXXX")
trap 'mv "$aside"/* "$data"; rmdir "$aside"; explain_link' EXIT
trap 'exit 1' HUP INT TERM
for file in "$data"/*.db "$data"/*.db-wal "$data"/*.db-shm "$data"/*.joined \\
    "$data"/*.has-data "$data/{password}"; do
    [ ! -e "$file" ] || mv "$file" "$aside"
done
report=$("$cartnet" restore{config} --data "$data" "$copy/shop.backup")
trap - EXIT

rm "$copy/shop.backup"
if [ -e "$copy/{password}" ]; then
    cp -p "$copy/{password}" "$data"
    # Leave out the advice to put that file back.
    report=$(printf '%s\\n' "$report" |
        sed -e '/password is unchanged, but its file/d' -e '/^back into the data/d')
fi
# The report was written for the restore of a backup.
printf '%s\\n' "$report" |
    sed -e '/^Once started, this copy acts as/d' -e '/^practise a restore, use/d' \\
        -e 's/as in the backup/as before the upgrade/' \\
        -e 's/after the backup was made/since the upgrade/'
[ $numbers_raised = yes ] ||
    echo "Warning: new orders may get the numbers of orders that were placed since the \
upgrade. Before customers can order, look up the highest number in your mail, and set \
a higher one under Settings > Checkout, which needs cartnet 0.9.0 or later." >&2
echo "The files of cartnet {newer} are in $aside. You can now start $installed."
"""


def prepare(
    configuration: Configuration,
    draft: Path,
    copy: Path,
    release: str,
    version: int,
    file_ids: Iterable[str],
) -> str:
    """Write ``go-back.sh``, and return a phrase that says how to undo the upgrade.

    The operator takes that step after installing the older release.

    :param draft: the folder to write to, which will be renamed to ``copy``.
    :param release: the release that wrote the copied files.
    :param version: their format version.
    :param file_ids: the ids in the copied databases.
    """
    if version < versions.V6:  # Such a release may have no restore command.
        return f"start it with --data {quote(str(copy))}"
    # The packaged configuration is the default, and belongs to this installation.
    is_packaged = configuration.source == str(resource(FILE_NAME))
    source = quote(configuration.source)
    keys = "|".join(key for key, since in _NEW_KEYS.items() if since > version)
    key_check = _KEY_CHECK.format(keys=keys, source=source, older=release)
    helper = Path(raise_order_number.__file__)
    lister = Path(list_dropped_orders.__file__)
    for file in (helper, lister):
        shutil.copyfile(file, draft / file.name)
    script = _SCRIPT.format(
        older=release,
        newer=__version__,
        cartnet=quote(f"{get_path('scripts')}/cartnet"),
        # The virtual environment may be gone by then, but not its interpreter.
        python=quote(str(Path(sys.executable).resolve())),
        helper=helper.name,
        lister=lister.name,
        installation=quote(str(Path(sys.prefix).resolve())),
        data=quote(str(copy.parent)),
        copy=quote(str(copy)),
        working_folder=quote(str(Path.cwd())),
        config="" if is_packaged else f" --config {source}",
        key_check=key_check if keys else "",
        file_ids=" ".join(f"-e {quote(each)}" for each in file_ids),
        password=configuration.operator_password_file.name,
    )
    (draft / SCRIPT_NAME).write_text(script, "utf-8", "surrogateescape")
    return f"run: sh {quote(str(copy / SCRIPT_NAME))}"


def disable_outdated(data: Path, current: Path | None) -> None:
    """Make the scripts of earlier upgrades refuse, as they would go back too far.

    :param current: the copy of the present upgrade, if it has one.
    """
    for script in data.glob(f"before-*/{SCRIPT_NAME}"):
        with suppress(OSError):  # Such a script is no reason to keep the shop closed.
            text = script.read_bytes()
            if script.parent != current and not text.startswith(_REFUSAL):
                script.write_bytes(_REFUSAL + text)
