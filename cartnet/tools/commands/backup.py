"""``cartnet backup``: writes, verifies and lists backups."""

import argparse
import os
import sys
import time  # noqa: TID251 (commands use the real system)
from contextlib import ExitStack
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.errors import ToolError
from cartnet.tools import progress
from cartnet.tools.commands.options import CONFIG, DATA, Subparsers, is_bucket
lazy from cartnet.ops.rehearsal import with_rehearsal
lazy from cartnet.tools.audit import audited
lazy from cartnet.tools.backup import backup, upload
lazy from cartnet.tools.backup.offsite import download, list_chains
lazy from cartnet.tools.backup.verification import verify
lazy from cartnet.tools.rehearsal import refuse_in_rehearsal

DESCRIPTION: Final = """\
Write the shop's users, carts, orders, items and other data to one file, while the shop
keeps running. The file has password hashes and API tokens, so only its owner can read
it. Sessions are never included.

With --data, read the files of a stopped shop instead. That folder must hold a majority
of each group's files.

With --verify, write no backup, but test the existing FILE by restoring it into a
temporary folder (TMPDIR). That needs room for twice the shop's data.

With --list or --verify, FILE may be the address of the off-site backup, such as
s3://NAME/PREFIX. The server uploads that backup by itself.
"""


def add_parser(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "backup",
        parents=[CONFIG, DATA],
        help="back up the whole shop to one file",
        description=DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("file", nargs="?", metavar="FILE")
    credentials = parser.add_mutually_exclusive_group()
    credentials.add_argument(
        "--with-credentials",
        action="store_true",
        help="include password hashes, second factors, API tokens, app keys and "
        "stored webhooks, which is the default",
    )
    credentials.add_argument(
        "--without-credentials",
        action="store_true",
        help="leave the credentials out, and replace the orders' private links. After "
        "a restore, every user needs a new password, and the mailed links do not work",
    )
    parser.add_argument(
        "--running",
        action="store_true",
        help="with --data: back up from the running replicas instead of reading "
        "their database files",
    )
    parser.add_argument(
        "--share-pictures",
        action="store_true",
        help="store the pictures in the folder 'pictures' beside FILE, and copy only "
        "those that are not there yet",
    )
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument(
        "--verify",
        action="store_true",
        help="check that the existing backup FILE can be restored, instead of "
        "creating a backup",
    )
    instead.add_argument(
        "--list",
        action="store_true",
        help="list the shops in a bucket, and the times to which each can be restored",
    )
    # The server runs this as a child process.
    instead.add_argument("--upload", action="store_true", help=argparse.SUPPRESS)


def run(parsed: argparse.Namespace, configuration: Configuration) -> int:
    configuration = with_rehearsal(configuration)
    if parsed.upload:
        refuse_in_rehearsal(configuration, "upload backups")
        upload.run(configuration)
        return 0
    if parsed.file is None and parsed.list and configuration.offsite is not None:
        parsed.file = configuration.offsite.bucket
    if parsed.file is None:
        parsed.misused("the following arguments are required: FILE")
    if parsed.verify:
        return _verify_backup(parsed.file, configuration)
    if parsed.list:
        print(*list_chains(configuration, parsed.file), sep="\n")
        return 0
    if is_bucket(parsed.file):
        parsed.misused(
            "this command cannot back up to a bucket: give a file name instead. The"
            " running shop uploads to [backup] bucket automatically"
        )
    path = Path(parsed.file)
    credentials = not parsed.without_credentials
    with (
        progress.cleared(),
        audited(configuration.logs, "backup", file=str(path), credentials=credentials),
    ):
        written = backup.run(
            configuration,
            path,
            progress.show,
            progress.warn,
            credentials=credentials,
            files=parsed.data is not None and not parsed.running,
            share_pictures=parsed.share_pictures,
        )
    sys.stdout.write(f"{path}: {written}\n")
    if not credentials:
        sys.stdout.write(
            "The backup has no passwords, so every user needs a new one after "
            "a restore.\nIt has other private links for the orders, so restoring it "
            "ends the mailed ones.\n"
        )
    return 0


def _verify_backup(backup: str, configuration: Configuration) -> int:
    with progress.cleared(), ExitStack() as stack:
        path, name = Path(backup), None
        if is_bucket(backup):
            found = stack.enter_context(
                download(configuration, backup, None, progress.show, latest_shop=True)
            )
            path, name = found.file, found.address
            if warnings := found.outcome.warnings():
                raise ToolError("\n".join(warnings))
        lines = verify(
            path,
            progress.show,
            progress.warn,
            os.urandom,  # noqa: TID251 (commands use the real system)
            int(time.time()),
            name=name,
        )
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0
