"""The entry point and argument parser of the ``cartnet`` command."""

from __future__ import annotations

import argparse
import io
import os
import sys
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from cartnet import __version__
from cartnet.base.logs.terminal import escape_unencodable_output
from cartnet.config.configuration import Configuration, load
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from cartnet.ops import ctl
from cartnet.ops.errors import CANNOT_CHECK, ToolError
from cartnet.ops.option_types import integer_between
from cartnet.tools import catalogue_options, simulate_options, talk
from cartnet.tools.operator_client import operator_password
from cartnet.verification.live import options as live_options
from cartnet.verification.offline.help import CHECK_DESCRIPTION, CHECK_EPILOG

if TYPE_CHECKING:
    from cartnet.verification.report import Progress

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
"""

RESTORE_DESCRIPTION = """\
Create the files of all replicas from a backup, in a data folder that has no replica
files yet. If [cluster] engine names a database, fill that empty database instead.

The configuration may have other addresses, other numbers of replicas and more shards
than the backup. If it has other addresses, it must list every shard in the backup. Copy
the files to their replicas' hosts before you start any replica. First stop all replicas
of the former cluster, including removed ones, or use another [cluster] name or secret.
"""

RECOVER_DESCRIPTION = """\
Recover a group that has permanently lost most of its replicas. Stop the surviving
replicas first, and collect their files in one folder. This command describes each file
and what would be lost, asks for confirmation, and makes one replica the group's only
voter. The other replicas rebuild their files when they connect to it.
"""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run a subcommand and return its exit status."""
    escape_unencodable_output()
    parsed = _parser().parse_args(arguments)
    try:
        configured = (_configuration(parsed),) if "config" in parsed else ()
        status: int = parsed.run(parsed, *configured)
        sys.stdout.flush()
    except (ToolError, ConfigurationError) as error:
        lines = str(error).splitlines()
        sys.stderr.write("".join(f"cartnet: {line}\n" for line in lines))
        status = error.status if isinstance(error, ToolError) else 1
        # For ``check``, status 1 is reserved for a broken guarantee.
        return CANNOT_CHECK if parsed.run is _check else status
    except BrokenPipeError:
        # The reader has gone. Keep Python from failing again when it flushes at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1
    except KeyboardInterrupt:
        sys.stderr.write("cartnet: interrupted\n")
        return 130
    return status


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="cartnet",
        description="Manage a cartnet shop and its servers. To start the shop, run: "
        "twistd cartnet",
    )
    parser.add_argument("--version", action="version", version=f"cartnet {__version__}")
    common, data, console = _shared_options()
    tools = parser.add_subparsers(required=True, metavar="TOOL")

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
    tool.set_defaults(run=_ctl)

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
    tool.set_defaults(run=_talk)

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
    tool.set_defaults(run=_databases)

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
    tool.set_defaults(run=_check, misused=tool.error)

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
    tool.set_defaults(run=_copy)

    tool = tools.add_parser(
        "backup",
        parents=[common, data],
        help="back up the whole shop to one file",
        description=BACKUP_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    tool.add_argument("file", type=Path, metavar="FILE")
    tool.add_argument(
        "--with-credentials",
        action="store_true",
        help="include password hashes and API tokens; the backup must then be kept "
        "secret",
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
        help="keep the pictures in the folder 'pictures' beside FILE, and copy only "
        "the new ones",
    )
    tool.add_argument(
        "--verify",
        action="store_true",
        help="check that the existing backup FILE can be restored, instead of "
        "creating a backup",
    )
    tool.set_defaults(run=_backup)

    tool = tools.add_parser(
        "restore",
        parents=[common, data],
        help="restore a backup into new replica files or an empty PostgreSQL database",
        description=RESTORE_DESCRIPTION,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    tool.add_argument("file", type=Path, metavar="FILE")
    tool.set_defaults(run=_restore)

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
    tool.set_defaults(run=_recover)

    tool = tools.add_parser(
        "config",
        parents=[common],
        help="print the configuration, with all default values filled in",
    )
    tool.set_defaults(run=_config)

    tool = tools.add_parser(
        "import-catalog",
        parents=[common, data, console],
        help="import items from a CSV file (id,name,price,stock), a spreadsheet or "
        "another shop's export",
        description=catalogue_options.DESCRIPTION,
    )
    catalogue_options.add_import_options(tool)
    tool.set_defaults(run=_import_catalog)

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
    tool.add_argument("folder", type=Path, metavar="FOLDER")
    tool.set_defaults(run=_certs)

    tool = tools.add_parser(
        "export-catalog",
        parents=[common, data, console],
        help="export the catalogue as a CSV file that can be imported again",
    )
    catalogue_options.add_export_options(tool)
    tool.set_defaults(run=_export_catalog)

    tool = tools.add_parser(
        "sample",
        parents=[common, data, console],
        help="load a sample catalogue with pictures",
        description="Load a sample catalogue through the shop's web server. Your own "
        "products stay as they are. In a new shop, it replaces the demo items "
        "A, B and C.",
    )
    tool.add_argument(
        "--remove", action="store_true", help="remove the sample catalogue instead"
    )
    tool.set_defaults(run=_sample)

    tool = tools.add_parser(
        "translations",
        help="create, update and check the .po file of a language",
        description="Add the shop's current texts to each FILE, remove the texts that "
        "are no longer used, and check the translations.",
    )
    tool.add_argument(
        "files", nargs="+", type=Path, metavar="FILE", help="such as locales/it.po"
    )
    tool.set_defaults(run=_translations)

    tool = tools.add_parser(
        "simulate",
        help="simulate a whole cluster under injected faults",
        description=simulate_options.DESCRIPTION,
        epilog=simulate_options.EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    simulate_options.add_options(tool)
    tool.set_defaults(run=_simulate)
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


def _configuration(parsed: argparse.Namespace) -> Configuration:
    configuration = load(parsed.config)
    data: Path | None = getattr(parsed, "data", None)
    return configuration if data is None else replace(configuration, data=data)


def _ctl(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if not " ".join(parsed.command).strip():
        raise ToolError("ctl needs a command, such as: cartnet ctl help")
    if parsed.url is None:
        reply, succeeded = ctl.run(configuration, parsed.command, parsed.admin)
    else:
        from cartnet.server import command_reactor
        from cartnet.tools import ctl_http

        reply, succeeded = command_reactor.run_reactor(
            partial(
                ctl_http.run_command,
                url=parsed.url,
                password=operator_password(parsed.password_file, configuration),
                words=parsed.command,
                timeout=ctl.REPLY_SECONDS_MAX,
            )
        )
    (sys.stdout if succeeded else sys.stderr).write(reply)
    return 0 if succeeded else 1


def _talk(parsed: argparse.Namespace, configuration: Configuration) -> int:
    return talk.run(configuration, parsed.address)


def _certs(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import certificates

    topology, folder = configuration.topology, parsed.folder
    names = (*topology.names, "console")
    created = certificates.create_missing(folder, topology.cluster, names, parsed.days)
    sys.stdout.write(
        f"made in {folder}: {' '.join(created) or 'nothing, all are there'}\n"
        "add this to [cluster] in cartnet.ini on every host, and once all have it,"
        " change offered to required:\n"
        f"tls = offered\ntls_certificate = {folder}/{{replica}}.pem\n"
        f"tls_key = {folder}/{{replica}}-key.pem\n"
        f"tls_authority = {folder}/authority.pem\n"
    )
    return 0


def _databases(parsed: argparse.Namespace, configuration: Configuration) -> int:
    # Subcommands are imported on demand, so that each pays only for its own imports.
    from cartnet.tools import databases

    for line in databases.describe(configuration, parsed.rows):
        sys.stdout.write(f"{line}\n")
    return 0


def _check(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if (problem := live_options.usage_error(parsed)) is not None:
        parsed.misused(problem)
    if parsed.live:
        return _check_live(parsed, configuration, _progress)
    from cartnet.verification.offline import check

    try:
        report = check.run(configuration, _progress)
    finally:
        _progress("")
    for line in report.lines():
        sys.stdout.write(f"{line}\n")
    return 0 if report.clean else 1


def _progress(step: str) -> None:
    """Show the current step on the terminal, overwriting the previous one."""
    if sys.stderr.isatty():
        with suppress(OSError):  # Keep working even if the terminal is closed.
            sys.stderr.write(f"\r\x1b[K{step}")
            sys.stderr.flush()


def _warn(line: str) -> None:
    _progress("")
    sys.stderr.write(f"cartnet: {line}\n")


def _copy(parsed: argparse.Namespace, configuration: Configuration) -> int:
    try:
        from cartnet.tools.backup import copy as copying
    except ImportError as error:
        raise ToolError(
            f"copy needs the PostgreSQL driver ({error}): run pip install "
            "'.[postgresql]' in cartnet's source directory"
        ) from None

    try:
        if parsed.to is not None:
            copied = copying.into_database(
                configuration,
                parsed.to,
                _progress,
                os.urandom,  # noqa: TID251 (commands use the real system)
            )
            destination = "into the database"
        else:
            copied = copying.into_files(
                configuration,
                parsed.source,
                _progress,
                os.urandom,  # noqa: TID251 (commands use the real system)
            )
            destination = f"into {configuration.data}"
    finally:
        _progress("")
    sys.stdout.write(f"copied {destination}: {copied}\n")
    return 0


def _check_live(
    parsed: argparse.Namespace, configuration: Configuration, progress: Progress
) -> int:
    from cartnet.verification.live import command

    return command.run(
        configuration,
        operator_password(parsed.password_file, configuration),
        live_options.options(parsed),
        parsed.report,
        parsed.history,
        progress,
    )


def _verify_backup(path: Path) -> int:
    from cartnet.tools.backup.verification import verify

    try:
        lines = verify(
            path,
            _progress,
            _warn,
            os.urandom,  # noqa: TID251 (commands use the real system)
            int(time.time()),
        )
    finally:
        _progress("")
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0


def _backup(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if parsed.verify:
        return _verify_backup(parsed.file)
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import backup

    path: Path = parsed.file
    credentials: bool = parsed.with_credentials
    try:
        with audited(
            configuration.logs, _warn, "backup", file=str(path), credentials=credentials
        ):
            written = backup.run(
                configuration,
                path,
                _progress,
                _warn,
                credentials=credentials,
                files=parsed.data is not None and not parsed.running,
                share_pictures=parsed.share_pictures,
            )
    finally:
        _progress("")
    sys.stdout.write(f"{path}: {written}\n")
    if not credentials:
        sys.stdout.write(
            "The backup has no passwords, so every user needs a new one after "
            "a restore. Use --with-credentials to include them.\n"
        )
    return 0


def _restore(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.shop.search.sqlite_index import is_index
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import live_shop, restore

    try:
        with audited(configuration.logs, _warn, "restore", file=str(parsed.file)):
            # If the folder has replica files, the restore fails with a clearer error.
            databases = configuration.data.glob("*.db")
            if parsed.data is None and all(map(is_index, databases)):
                live_shop.refuse_if_running(configuration, parsed.file)
            restored = restore.restore(
                configuration,
                parsed.file,
                _progress,
                os.urandom,  # noqa: TID251 (commands use the real system)
                int(time.time()),
            )
    finally:
        _progress("")
    sys.stdout.write(f"restored: {restored}\n")
    if live_shop.is_running(configuration, parsed.file):
        sys.stdout.write(f"{live_shop.WARNING}\n")
    return 0


def _recover(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import recover

    def confirm() -> bool:
        if parsed.yes:
            return True
        sys.stdout.write(f"To go ahead, type {parsed.group}: ")
        sys.stdout.flush()
        return bool(sys.stdin.readline().strip() == parsed.group)

    now_ms = int(1000 * time.time())
    with audited(
        configuration.logs, _warn, "recover", group=parsed.group, source=parsed.source
    ):
        configuration = recover.with_added_shard(configuration, parsed.group)
        group = recover.require_leaderless_group(configuration, parsed.group)
        for line in recover.run(
            configuration, group, parsed.source, confirm, _progress, now_ms
        ):
            sys.stdout.write(f"{line}\n")
    return 0


def _config(parsed: argparse.Namespace, configuration: Configuration) -> int:
    for line in configuration.warnings:
        _warn(f"warning: {line}")
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The output is a configuration file, and those are UTF-8 in every locale.
        sys.stdout.reconfigure(encoding="utf-8", errors="surrogateescape")
    sys.stdout.write(f"# {configuration.source}\n{to_ini(configuration)}")
    return 0


def _translations(parsed: argparse.Namespace) -> int:
    from cartnet.tools import translations

    summaries, problems = translations.update(parsed.files)
    sys.stdout.write("".join(f"{line}\n" for line in summaries))
    if problems:
        raise ToolError("\n".join(problems))
    return 0


def _simulate(parsed: argparse.Namespace) -> int:
    from cartnet.tools import simulate

    return simulate.run(parsed)


def _import_catalog(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import catalogue

    try:
        lines = catalogue.import_catalogue(parsed, configuration, _progress)
    finally:
        _progress("")
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0


def _sample(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.server import command_reactor
    from cartnet.tools import sample

    url = parsed.url or sample.console_url(configuration)
    password = operator_password(parsed.password_file, configuration)
    job = partial(sample.run, url=url, password=password, remove=parsed.remove)
    print(command_reactor.run_reactor(job))
    return 0


def _export_catalog(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import catalogue

    try:
        catalogue.export_catalogue(parsed, configuration, _progress)
    finally:
        _progress("")
    return 0
