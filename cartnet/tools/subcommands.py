"""One function for each subcommand of ``cartnet``, which returns its exit status.

Each function imports its implementation itself, so that a command starts without
loading the code of the others.
"""

from __future__ import annotations

import argparse
import io
import os
import sys
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.config.printer import to_ini
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.tools import talk
from cartnet.tools.backup.ownership import keeping_owners
from cartnet.tools.operator_client import operator_password
from cartnet.verification.live import options as live_options


def run_init(parsed: argparse.Namespace) -> int:
    from cartnet.tools.init import command

    command.run(parsed, os.urandom)  # noqa: TID251 (commands use the real system)
    return 0


def run_ctl(parsed: argparse.Namespace, configuration: Configuration) -> int:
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
                password=operator_password(
                    parsed.password_file, configuration, parsed.url
                ),
                words=parsed.command,
                timeout=ctl.REPLY_SECONDS_MAX,
            )
        )
    (sys.stdout if succeeded else sys.stderr).write(reply)
    return 0 if succeeded else 1


def run_talk(parsed: argparse.Namespace, configuration: Configuration) -> int:
    return talk.run(configuration, parsed.address)


def run_databases(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import databases

    for line in databases.describe(configuration, parsed.rows):
        sys.stdout.write(f"{line}\n")
    return 0


def run_check(parsed: argparse.Namespace, configuration: Configuration) -> int:
    if (problem := live_options.usage_error(parsed)) is not None:
        parsed.misused(problem)
    if parsed.live:
        return _check_live(parsed, configuration)
    from cartnet.verification.offline import check

    with _progress_cleared():
        report = check.run(configuration, _progress)
    for line in report.lines():
        sys.stdout.write(f"{line}\n")
    return 0 if report.clean else 1


def _check_live(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.ops.rehearsal import with_rehearsal
    from cartnet.verification.live import command

    return command.run(
        with_rehearsal(configuration),
        operator_password(parsed.password_file, configuration, url=None),
        live_options.options(parsed),
        parsed.report,
        parsed.history,
        _progress,
    )


def run_copy(parsed: argparse.Namespace, configuration: Configuration) -> int:
    try:
        from cartnet.tools.backup import copy as copying
    except ImportError as error:
        raise ToolError(
            f"copy needs the PostgreSQL driver ({error}): run pip install "
            "'.[postgresql]' in cartnet's source directory"
        ) from None
    from cartnet.tools.backup.live_shop import is_inventory_running

    with _progress_cleared():
        if parsed.to is not None:
            copied = copying.into_database(
                configuration,
                parsed.to,
                _progress,
                os.urandom,  # noqa: TID251 (commands use the real system)
                lambda: is_inventory_running(configuration),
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
    sys.stdout.write(f"copied {destination}: {copied}\n")
    return 0


def run_backup(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.ops.rehearsal import with_rehearsal

    configuration = with_rehearsal(configuration)
    if parsed.upload:
        from cartnet.tools.backup import upload
        from cartnet.tools.rehearsal import refuse_in_rehearsal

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
        from cartnet.tools.backup.offsite import list_chains

        print(*list_chains(configuration, parsed.file), sep="\n")
        return 0
    if _is_bucket(parsed.file):
        parsed.misused(
            "this command cannot back up to a bucket: give a file name instead. The"
            " running shop uploads to [backup] bucket automatically"
        )
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import backup

    path = Path(parsed.file)
    credentials: bool = parsed.with_credentials
    with (
        _progress_cleared(),
        audited(
            configuration.logs, _warn, "backup", file=str(path), credentials=credentials
        ),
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
    sys.stdout.write(f"{path}: {written}\n")
    if not credentials:
        sys.stdout.write(
            "The backup has no passwords, so every user needs a new one after "
            "a restore. Use --with-credentials to include them.\n"
        )
    return 0


def _is_bucket(backup: str) -> bool:
    return backup.startswith(("s3://", "file://"))


def _verify_backup(backup: str, configuration: Configuration) -> int:
    from cartnet.tools.backup.verification import verify

    with _progress_cleared(), ExitStack() as stack:
        path, name = Path(backup), None
        if _is_bucket(backup):
            from cartnet.tools.backup.offsite import download

            found = stack.enter_context(
                download(configuration, backup, None, _progress, latest_shop=True)
            )
            path, name = found.file, found.address
            if warnings := found.outcome.warnings():
                raise ToolError("\n".join(warnings))
        lines = verify(
            path,
            _progress,
            _warn,
            os.urandom,  # noqa: TID251 (commands use the real system)
            int(time.time()),
            name=name,
        )
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0


def run_restore(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.ops.rehearsal import NOTICE
    from cartnet.shop.search.sqlite_index import is_index
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import live_shop, restore

    if parsed.until is not None and not _is_bucket(parsed.file):
        parsed.misused(
            "--until needs a bucket, because a backup file holds the shop"
            " at only one point in time"
        )
    with (
        _progress_cleared(),
        keeping_owners(configuration.data, configuration.logs),
        audited(
            configuration.logs,
            _warn,
            "restore",
            file=parsed.file,
            rehearsal=parsed.rehearsal,
        ),
        _backup_file(parsed, configuration) as (path, notes),
    ):
        # If the folder has replica files, the restore fails with a clearer error.
        databases = configuration.data.glob("*.db")
        if not (parsed.rehearsal or parsed.data) and all(map(is_index, databases)):
            live_shop.refuse_if_running(configuration, path)
        restored = restore.restore(
            configuration,
            path,
            _progress,
            os.urandom,  # noqa: TID251 (commands use the real system)
            int(time.time()),
            as_rehearsal=parsed.rehearsal,
        )
        is_real = NOTICE not in restored.splitlines()
        if is_real and live_shop.is_running(configuration, path):
            notes.append(live_shop.WARNING)
    print(f"restored: {restored}", *notes, sep="\n")
    return 0


@contextmanager
def _backup_file(
    parsed: argparse.Namespace, configuration: Configuration
) -> Iterator[tuple[Path, list[str]]]:
    """Yield the file to restore, and notes about it for the end of the report."""
    if not _is_bucket(parsed.file):
        yield Path(parsed.file), []
        return
    from cartnet.tools.backup.file_writer import require_no_replica_files
    from cartnet.tools.backup.offsite import download

    workspace = None
    if configuration.engine is None:
        require_no_replica_files(configuration)  # The download may take long.
        workspace = configuration.data
    with download(
        configuration, parsed.file, parsed.until, _progress, workspace
    ) as found:
        yield found.file, found.notes()


def run_recover(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.ops.rehearsal import with_rehearsal
    from cartnet.tools.audit import audited
    from cartnet.tools.backup import recover

    def confirm() -> bool:
        if parsed.yes:
            return True
        sys.stdout.write(f"To go ahead, type the group's name ({parsed.group}): ")
        sys.stdout.flush()
        return bool(sys.stdin.readline().strip() == parsed.group)

    configuration = with_rehearsal(configuration)
    now_ms = int(1000 * time.time())
    with (
        keeping_owners(configuration.data, configuration.logs),
        audited(
            configuration.logs,
            _warn,
            "recover",
            group=parsed.group,
            source=parsed.source,
        ),
    ):
        configuration = recover.with_added_shard(configuration, parsed.group)
        group = recover.require_leaderless_group(configuration, parsed.group)
        for line in recover.run(
            configuration, group, parsed.source, confirm, _progress, now_ms
        ):
            sys.stdout.write(f"{line}\n")
    return 0


def run_config(parsed: argparse.Namespace, configuration: Configuration) -> int:
    for line in configuration.warnings:
        _warn(f"warning: {line}")
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The output is a configuration file, and those are UTF-8 in every locale.
        sys.stdout.reconfigure(encoding="utf-8", errors="surrogateescape")
    sys.stdout.write(f"# {configuration.source}\n{to_ini(configuration)}")
    return 0


def run_doctor(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools.doctor import command

    command.run(configuration, parsed.mail_to, no_mail=parsed.no_mail)


def run_import_catalog(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import catalogue

    with _progress_cleared():
        lines = catalogue.import_catalogue(parsed, configuration, _progress)
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return 0


def run_copy_pictures(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.server import command_reactor
    from cartnet.tools.copy_pictures import command, options
    from cartnet.tools.rehearsal import refuse_in_rehearsal
    from cartnet.tools.sample import console_url

    if parsed.url is None:
        refuse_in_rehearsal(configuration, "download pictures")
    job = partial(
        command.run,
        url=parsed.url or console_url(configuration),
        password=operator_password(parsed.password_file, configuration, parsed.url),
        show=_progress,
        warn=_warn,
        allow_private=parsed.allow_private,
    )
    with _progress_cleared():
        counts = command_reactor.run_reactor(job)
    print(command.describe_result(counts))
    return options.SOME_NOT_COPIED if counts.failed else 0


def run_certs(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import certificates

    topology, folder = configuration.topology, parsed.folder
    names = (*topology.names, "console")
    created = certificates.create_missing(
        folder, topology.cluster, names, parsed.days, renew=parsed.renew
    )
    sys.stdout.write(
        f"made in {folder}: {' '.join(created) or 'nothing, all are there'}\n"
    )
    if configuration.tls is None:
        sys.stdout.write(
            "add this to [cluster] in cartnet.ini on every host, and once all have it,"
            " change offered to required:\n"
            f"tls = offered\ntls_certificate = {folder}/{{replica}}.pem\n"
            f"tls_key = {folder}/{{replica}}-key.pem\n"
            f"tls_authority = {folder}/authority.pem\n"
        )
    return 0


def run_export_catalog(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.tools import catalogue

    with _progress_cleared():
        catalogue.export_catalogue(parsed, configuration, _progress)
    return 0


def run_sample(parsed: argparse.Namespace, configuration: Configuration) -> int:
    from cartnet.server import command_reactor
    from cartnet.tools import sample

    url = parsed.url or sample.console_url(configuration)
    password = operator_password(parsed.password_file, configuration, parsed.url)
    job = partial(sample.run, url=url, password=password, remove=parsed.remove)
    print(command_reactor.run_reactor(job))
    return 0


def run_translations(parsed: argparse.Namespace) -> int:
    from cartnet.tools import translations

    summaries, problems = translations.update(parsed.files)
    sys.stdout.write("".join(f"{line}\n" for line in summaries))
    if problems:
        raise ToolError("\n".join(problems))
    return 0


def run_simulate(parsed: argparse.Namespace) -> int:
    from cartnet.tools import simulate

    return simulate.run(parsed)


def _progress(step: str) -> None:
    """Show the current step on the terminal, overwriting the previous one."""
    if sys.stderr.isatty():
        with suppress(OSError):  # Keep working even if the terminal is closed.
            sys.stderr.write(f"\r\x1b[K{step}")
            sys.stderr.flush()


@contextmanager
def _progress_cleared() -> Iterator[None]:
    """Erase the last step from the terminal when the block ends."""
    try:
        yield
    finally:
        _progress("")


def _warn(line: str) -> None:
    _progress("")
    sys.stderr.write(f"cartnet: {line}\n")
