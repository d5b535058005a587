"""The argument parser and help texts of the ``cartnet`` command."""

from __future__ import annotations

import argparse
from pathlib import Path

from cartnet import __version__
from cartnet.ops.option_types import integer_between, unix_time
from cartnet.tools import catalogue_options, simulate_options, subcommands
from cartnet.tools.copy_pictures import options as picture_options
from cartnet.tools.init import options as init_options
from cartnet.verification.live import options as live_options
from cartnet.verification.offline.help import CHECK_DESCRIPTION, CHECK_EPILOG

ROWS_MAX = 1_000_000

COPY_DESCRIPTION = """\
Copy every user, cart, order and item, with sessions, passwords and idempotency keys.

  cartnet copy --to postgresql://USER@HOST/DATABASE    from the replicas' files
  cartnet copy --from postgresql://USER@HOST/DATABASE  into new files for all replicas

In both directions, use the replicas' configuration. If the files are on several
machines, first collect a majority of each group's files in one folder. Stop the shop
before you move it, because changes made during the copy are not included. Nothing is
overwritten, and each table is read back and verified. If a copy fails or is
interrupted, run it again.
"""

BACKUP_DESCRIPTION = """\
Write the shop's users, carts, orders, items and other data to one file, while the shop
keeps running. Sessions are never included. Passwords are included only with
--with-credentials; without them, every user needs a new password after a restore.

With --data, read the files of a stopped shop instead. That folder must hold a majority
of each group's files.

With --verify, write no backup, but test the existing FILE by restoring it into a
temporary folder (TMPDIR). That needs room for twice the shop's data.

With --list or --verify, FILE may be the address of the off-site backup, such as
s3://NAME/PREFIX. The server uploads that backup by itself.
"""

RESTORE_DESCRIPTION = """\
Create the files of all replicas from a backup, in a data folder that has no replica
files yet. If [cluster] engine names a database, fill that empty database instead.

The configuration may have other addresses, other numbers of replicas and more shards
than the backup. If it has other addresses, it must list every shard in the backup. Copy
the files to their replicas' hosts before you start any replica. First stop all replicas
of the former cluster, including removed ones, or use another [cluster] name or secret.
With --rehearsal, the real shop can keep running.

FILE may be the address of the off-site backup, such as s3://NAME/PREFIX. The keys to
access and decrypt that backup come from [backup] in the configuration.
"""

RECOVER_DESCRIPTION = """\
Recover a group that has permanently lost most of its replicas. Stop the surviving
replicas first, and collect their files in one folder. This command describes each file
and what would be lost, asks for confirmation, and makes one replica the group's only
voter. The other replicas rebuild their files when they connect to it.
"""


def make_parser() -> argparse.ArgumentParser:
    """Return the parser. Each subcommand sets ``run`` to its function."""
    parser = argparse.ArgumentParser(
        prog="cartnet",
        description="Manage a cartnet shop and its servers. To start the shop, run: "
        "twistd cartnet",
    )
    parser.add_argument("--version", action="version", version=f"cartnet {__version__}")
    common, data, console = _shared_options()
    tools = parser.add_subparsers(required=True, metavar="TOOL")

    tool = tools.add_parser(
        "init",
        help="set up a server for a public shop",
        description=init_options.DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    init_options.add_options(tool)
    tool.set_defaults(run=subcommands.run_init, misused=tool.error)

    tool = tools.add_parser(
        "ctl",
        parents=[common, data, console],
        help="run one admin command, such as: list, kill s1r0",
    )
    tool.add_argument(
        "--admin",
        metavar="ENDPOINT",
        help="the admin port to connect to, such as tcp:8023:interface=127.0.0.1 "
        "[default: [admin] listen in the configuration]",
    )
    tool.add_argument("command", nargs=argparse.REMAINDER, metavar="COMMAND")
    tool.set_defaults(run=subcommands.run_ctl)

    tool = tools.add_parser(
        "talk",
        parents=[common],
        help="type JSON requests to a running shop and see its replies",
    )
    tool.add_argument(
        "address",
        nargs="?",
        metavar="HOST:PORT",
        help="the replica to connect to [default: the first balancer that answers]",
    )
    tool.set_defaults(run=subcommands.run_talk)

    tool = tools.add_parser(
        "databases",
        parents=[common, data],
        help="show the tables in each replica's database file",
    )
    tool.add_argument(
        "--rows",
        type=integer_between(0, ROWS_MAX),
        default=3,
        metavar="N",
        help="the number of rows to show per table [default: 3]",
    )
    tool.set_defaults(run=subcommands.run_databases)

    tool = tools.add_parser(
        "check",
        parents=[common, data],
        help="check that the shop's data is consistent, in a stopped cluster's "
        "database files or on a running cluster",
        description=CHECK_DESCRIPTION + live_options.DESCRIPTION,
        epilog=CHECK_EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    live_options.add_options(tool)
    tool.set_defaults(run=subcommands.run_check, misused=tool.error)

    tool = tools.add_parser(
        "copy",
        parents=[common, data],
        help="copy a whole shop from replica files to PostgreSQL, or back",
        description=COPY_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    direction = tool.add_mutually_exclusive_group(required=True)
    direction.add_argument(
        "--to",
        metavar="URL",
        help="copy the shop from the replicas' files into the empty PostgreSQL "
        "database at URL",
    )
    direction.add_argument(
        "--from",
        dest="source",
        metavar="URL",
        help="copy the shop from the PostgreSQL database at URL into new replica files",
    )
    tool.set_defaults(run=subcommands.run_copy)

    tool = tools.add_parser(
        "backup",
        parents=[common, data],
        help="back up the whole shop to one file",
        description=BACKUP_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    tool.add_argument("file", nargs="?", metavar="FILE")
    tool.add_argument(
        "--with-credentials",
        action="store_true",
        help="include password hashes, second factors and API tokens; the backup must "
        "then be kept secret",
    )
    tool.add_argument(
        "--running",
        action="store_true",
        help="with --data: back up from the running replicas instead of reading "
        "their database files",
    )
    tool.add_argument(
        "--share-pictures",
        action="store_true",
        help="store the pictures in the folder 'pictures' beside FILE, and copy only "
        "those that are not there yet",
    )
    instead = tool.add_mutually_exclusive_group()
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
    tool.set_defaults(run=subcommands.run_backup, misused=tool.error)

    tool = tools.add_parser(
        "restore",
        parents=[common, data],
        help="restore a backup into new replica files or an empty PostgreSQL database",
        description=RESTORE_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    tool.add_argument("file", metavar="FILE")
    tool.add_argument(
        "--until",
        type=unix_time,
        metavar="TIME",
        help="when restoring from a bucket, restore the shop as it was at TIME."
        " Include a time zone, as in 2026-12-31T17:59+01:00",
    )
    tool.add_argument(
        "--rehearsal",
        action="store_true",
        help="make a copy for practice, which uses no mail, Stripe, webhooks, pings,"
        " uploads or scheduled backups, and can never become the real shop",
    )
    tool.set_defaults(run=subcommands.run_restore, misused=tool.error)

    tool = tools.add_parser(
        "recover",
        parents=[common, data],
        help="rebuild a group that has lost most of its replicas, using one "
        "surviving database file",
        description=RECOVER_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    tool.add_argument(
        "group",
        metavar="GROUP",
        help="the group to recover: lb (the balancers), a shard such as s1, or it "
        "(the inventory)",
    )
    tool.add_argument(
        "--from",
        dest="source",
        metavar="NAME",
        help="the replica or file to recover from [default: the intact file with "
        "the newest log]",
    )
    tool.add_argument("--yes", action="store_true", help="do not ask for confirmation")
    tool.set_defaults(run=subcommands.run_recover)

    tool = tools.add_parser(
        "config",
        parents=[common],
        help="print the configuration, with all default values filled in",
    )
    tool.set_defaults(run=subcommands.run_config)

    tool = tools.add_parser(
        "doctor",
        parents=[common, data],
        help="test the public address, mail, Stripe, the bucket and the disks",
        description="Test the services and folders that the configuration names, and"
        " say what to do about each failure. Run it in the shop's folder,"
        " as the shop's user. It sends one test mail. The exit status is 1"
        " if a check has failed, and 0 if there are only warnings.",
    )
    mail = tool.add_mutually_exclusive_group()
    mail.add_argument(
        "--mail-to",
        metavar="ADDRESS",
        help="the recipient of the test mail [default: [mail] owner, or else [mail]"
        " from]",
    )
    mail.add_argument("--no-mail", action="store_true", help="send no test mail")
    tool.set_defaults(run=subcommands.run_doctor)

    tool = tools.add_parser(
        "import-catalog",
        parents=[common, data, console],
        help="import items from a CSV file (id,name,price,stock), a spreadsheet or "
        "another shop's export",
        description=catalogue_options.DESCRIPTION,
    )
    catalogue_options.add_import_options(tool)
    tool.set_defaults(run=subcommands.run_import_catalog)

    tool = tools.add_parser(
        "copy-pictures",
        parents=[common, data, console],
        help="download the pictures that items link to, and store them in the shop",
        description=picture_options.DESCRIPTION,
    )
    picture_options.add_options(tool)
    tool.set_defaults(run=subcommands.run_copy_pictures)

    tool = tools.add_parser(
        "certs",
        parents=[common],
        help="create TLS certificates for the cluster's processes",
        description="Create a certificate authority, a certificate for each replica and"
        " one for the consoles. Existing files are kept. Give each host "
        "authority.pem, the files of its own replicas and the console's "
        "files. Keep authority-key.pem secret.",
    )
    tool.add_argument(
        "--days",
        type=integer_between(1, 3650),
        default=730,
        metavar="N",
        help="the number of days for which new certificates are valid [default: 730]",
    )
    tool.add_argument(
        "--renew",
        action="store_true",
        help="replace the existing certificates, including those of shards added"
        " later; the authority's certificate is kept",
    )
    tool.add_argument("folder", type=Path, metavar="FOLDER")
    tool.set_defaults(run=subcommands.run_certs)

    tool = tools.add_parser(
        "export-catalog",
        parents=[common, data, console],
        help="export the catalogue as a CSV file that can be imported again",
    )
    catalogue_options.add_export_options(tool)
    tool.set_defaults(run=subcommands.run_export_catalog)

    tool = tools.add_parser(
        "sample",
        parents=[common, data, console],
        help="load a sample catalogue with pictures",
        description="Load a sample catalogue through the shop's web server. Your own "
        "products stay as they are. In a new shop, the sample replaces the demo "
        "items A, B and C.",
    )
    tool.add_argument(
        "--remove", action="store_true", help="remove the sample catalogue instead"
    )
    tool.set_defaults(run=subcommands.run_sample)

    tool = tools.add_parser(
        "translations",
        help="create, update and check the .po file of a language",
        description="Add the shop's current texts to each FILE, remove the texts that "
        "are no longer used, and check the translations.",
    )
    tool.add_argument(
        "files", nargs="+", type=Path, metavar="FILE", help="such as locales/it.po"
    )
    tool.set_defaults(run=subcommands.run_translations)

    tool = tools.add_parser(
        "simulate",
        help="simulate a whole cluster under injected faults",
        description=simulate_options.DESCRIPTION,
        epilog=simulate_options.EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    simulate_options.add_options(tool)
    tool.set_defaults(run=subcommands.run_simulate)
    return parser


def _shared_options() -> tuple[
    argparse.ArgumentParser, argparse.ArgumentParser, argparse.ArgumentParser
]:
    """Return the parent parsers for the configuration, data and console options."""
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument(
        "-c",
        "--config",
        type=Path,
        metavar="FILE",
        help="the configuration file [default: ./cartnet.ini, or the built-in demo "
        "configuration]",
    )
    data = argparse.ArgumentParser(add_help=False)
    data.add_argument(
        "--data",
        type=Path,
        metavar="DIR",
        help="the folder of the replicas' database files [default: as configured]",
    )
    console = argparse.ArgumentParser(add_help=False)
    console.add_argument(
        "--url",
        metavar="URL",
        help="connect through the shop's web server at URL, such as "
        "http://127.0.0.1:8080",
    )
    console.add_argument(
        "--password-file",
        type=Path,
        metavar="FILE",
        help="read the operator account's password from FILE [default: the "
        "configured password, or the generated one in the data folder]",
    )
    return common, data, console
