"""``cartnet restore``: restores a backup."""

import argparse
import os
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.ops.option_types import unix_time
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers, is_bucket
lazy from cartnet.ops.backups.format import UNREADABLE
lazy from cartnet.ops.rehearsal import NOTICE
lazy from cartnet.shop.search.sqlite_index import is_index
lazy from cartnet.tools.audit import audited
lazy from cartnet.tools.backup import live_shop, restore
lazy from cartnet.tools.backup.data_folder import back_up_folder, compare_with_files
lazy from cartnet.tools.backup.file_writer import require_no_replica_files
lazy from cartnet.tools.backup.later_data import LaterData
lazy from cartnet.tools.backup.offsite import compare_with_bucket, download
lazy from cartnet.tools.backup.order_numbers import list_later_backups
lazy from cartnet.tools.backup.ownership import keeping_owners
lazy from cartnet.tools.backup.replacement import replacing_files
lazy from cartnet.tools.backup.watched_folder import HungFolderError

DESCRIPTION: Final = """\
Create the files of all replicas from a backup, in a data folder that has no replica
files yet. If [cluster] engine names a database, fill that empty database instead.

The configuration may have other addresses, other numbers of replicas and more shards
than the backup. If it has other addresses, it must list every shard in the backup. Copy
the files to their replicas' hosts before you start any replica. First stop all replicas
of the former cluster, including removed ones, or use another [cluster] name or secret.
With --rehearsal, the real shop can keep running.

FILE may be the address of the off-site backup, such as s3://NAME/PREFIX. The keys to
access and decrypt that backup come from [backup] in the configuration. FILE may also be
a stopped shop's data folder, such as a snapshot, with a majority of each group's files.

Revocations, changed logins, erasures and unsubscribes are carried over from the shop's
later data: the replaced files, the bucket, and the files *.backup beside FILE.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "restore",
        parents=[CONFIG, DATA],
        help="restore a backup into new replica files or an empty PostgreSQL database",
        description=DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("file", metavar="FILE")
    parser.add_argument(
        "--until",
        type=unix_time,
        metavar="TIME",
        help="when restoring from a bucket, restore the shop as it was at TIME."
        " Include a time zone, as in 2026-12-31T17:59+01:00",
    )
    target = parser.add_mutually_exclusive_group()
    target.add_argument(
        "--replace",
        action="store_true",
        help="replace the stopped shop in the data folder, and move its files into a"
        " new folder there, such as replaced-1",
    )
    target.add_argument(
        "--rehearsal",
        action="store_true",
        help="make a copy for practice, which uses no mail, Stripe, webhooks, pings,"
        " uploads or scheduled backups, and can never become the real shop",
    )
    parser.add_argument(
        "--drop-changes",
        action="store_true",
        help="with --replace: go on even if later orders, payments, stock, settings,"
        " items or accounts are dropped. Without it, they are listed, and nothing is"
        " changed",
    )
    parser.add_argument(
        "--no-carry-over",
        action="store_true",
        help="do not repeat the later revocations, changed logins, erasures and"
        " unsubscribes. Use this to undo one that was an accident",
    )


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if parsed.until is not None and not is_bucket(parsed.file):
        parsed.misused(
            "--until needs a bucket, because a backup file holds the shop"
            " at only one point in time"
        )
    if parsed.drop_changes and not parsed.replace:
        parsed.misused("--drop-changes needs --replace")
    if parsed.replace and configuration.engine is not None:
        parsed.misused(
            "--replace works only on replica files. On PostgreSQL, restore into an"
            " empty database"
        )
    with (
        progress.cleared(),
        keeping_owners(configuration.data, configuration.logs),
        audited(
            configuration.logs, "restore", file=parsed.file, rehearsal=parsed.rehearsal
        ),
        ExitStack() as stack,
    ):
        target, aside = configuration, None
        if parsed.replace:
            target, aside = stack.enter_context(replacing_files(configuration))
        path, notes, later = stack.enter_context(_backup_file(parsed, target))
        # If the folder has replica files, the restore fails with a clearer error.
        is_empty = all(map(is_index, configuration.data.glob("*.db")))
        if parsed.replace or (is_empty and not (parsed.rehearsal or parsed.data)):
            live_shop.refuse_if_running(configuration, path)
        if parsed.replace:
            _check_replaced_files(parsed, configuration, path, later)
        notes += later.describe(even_if_empty=parsed.until is not None)
        restored = restore.restore(
            target,
            path,
            progress.show,
            os.urandom,  # noqa: TID251 (commands use the real system)
            int(time.time()),
            as_rehearsal=parsed.rehearsal,
            highest_number=later.highest_number,
            later=() if parsed.no_carry_over else later.groups,
        )
        is_real = NOTICE not in restored.splitlines()
        if is_real and live_shop.is_running(configuration, path):
            notes.append(live_shop.WARNING)
    if aside is not None:
        notes.append(f"The replaced files are in {aside}. You can now start cartnet.")
        if configuration.operator_password_file.exists():
            restored = restored.replace(restore.PASSWORD_FILE_NOTE, "")
    print(f"restored: {restored}", *notes, sep="\n")
    return 0


def _check_replaced_files(
    parsed: argparse.Namespace,
    configuration: Configuration,
    kept: Path,
    later: LaterData,
) -> None:
    """Add the present files to ``later``. Drop nothing without ``--drop-changes``."""
    data, is_unreadable = configuration.data, False
    is_kept = os.path.isdir(parsed.file) and data.samefile(parsed.file)
    if not (is_kept or all(map(is_index, data.glob("*.db")))):
        try:
            compare_with_files(configuration, kept, progress.show, later)
        except ToolError as error:
            is_unreadable = True
            later.warnings.append(
                "Warning: The present files cannot be read, so their orders cannot be"
                f" listed. {error}"
            )
    if (is_unreadable or later.drops_changes()) and not parsed.drop_changes:
        advice = (
            "Nothing was changed. To restore anyway, and lose those changes, repeat"
            " the command with --drop-changes."
        )
        raise ToolError("\n".join([*later.describe(), advice]))


@contextmanager
def _backup_file(
    parsed: argparse.Namespace, configuration: Configuration
) -> Iterator[tuple[Path, list[str], LaterData]]:
    """Yield the file to restore, notes on it, and the facts from later data.

    A rehearsal contacts nothing outside, so it reads only a bucket that it is given.
    """
    later, path = LaterData(), Path(parsed.file)
    if os.path.isdir(parsed.file):
        with back_up_folder(configuration, path, progress.show, progress.warn) as file:
            if not parsed.rehearsal:
                _read_bucket(configuration, file, later)
            yield file, [], later
        return
    if not is_bucket(parsed.file):
        for other in list_later_backups(path):
            with suppress(ToolError):
                later.read(path, other, str(other))
        if not parsed.rehearsal:
            _read_bucket(configuration, path, later)
        yield path, [], later
        return
    workspace = None
    if configuration.engine is None:
        require_no_replica_files(configuration)  # The download may take long.
        workspace = configuration.data
    with download(
        configuration, parsed.file, parsed.until, progress.show, workspace
    ) as found:
        yield found.file, found.notes(), found.later


def _read_bucket(configuration: Configuration, kept: Path, later: LaterData) -> None:
    """Add the later entries of the configured bucket, if any, to ``later``."""
    if configuration.offsite is None:
        return
    try:
        with suppress(*UNREADABLE):  # The restore itself reports a damaged backup.
            compare_with_bucket(configuration, kept, progress.show, later)
    except HungFolderError as error:
        raise ToolError(
            f"{error} Nothing was changed. To restore without the later revocations and"
            " order numbers in that folder, remove [backup] bucket from"
            f" {configuration.source} until the restore is done."
        ) from None
    except ToolError as error:
        later.warnings.append(f"Warning: The lost orders cannot be listed. {error}")
