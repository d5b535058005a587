"""The shell commands that install and start the systemd service.

Each command is safe to repeat.
"""

import os
import shlex
import subprocess
import time  # noqa: TID251 (commands use the real system)
from collections.abc import Iterable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import Final

from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops import ctl
from cartnet.ops.backups.offsite.bucket import open_bucket, require_settings
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import split
from cartnet.tools.doctor.shop import local_server

FOLDER: Final = Path("/etc/cartnet")
"""The folder in which the unit file expects the configuration."""

PROGRAM: Final = Path("/opt/cartnet/bin/cartnet")
"""The ``cartnet`` command of the installation that the unit file runs."""

CADDYFILE: Final = Path("/etc/caddy/Caddyfile")

_START_SECONDS_MAX: Final = 60
_OTHER_HOSTS_SECONDS_MAX: Final = 5

_PREPARE: Final = (
    "systemd-sysusers --inline 'u cartnet - - /var/lib/cartnet'",
    f"chown -R root:cartnet {FOLDER}",
    f"chmod -R u=rwX,g=rX,o= {FOLDER}",
)

_START_CARTNET: Final = (
    f"install -Cb -m 644 {FOLDER}/cartnet.service /etc/systemd/system/",
    "systemctl enable cartnet",
    "systemctl restart cartnet",
)

# The main Caddyfile may define other sites, so only this import line is added to it.
_IMPORT: Final = "import cartnet.caddyfile"
# Caddy's own unit does not restart it after a crash.
_RESTART: Final = r"[Service]\nRestart=always\nRestartSec=5\n"
_CADDY_DROP_INS: Final = "/etc/systemd/system/caddy.service.d"
_START_CADDY: Final = (
    f"install -d {_CADDY_DROP_INS}",
    f"printf '{_RESTART}' >{_CADDY_DROP_INS}/cartnet.conf",
    "systemctl daemon-reload",
    f"install -Cb -m 644 {FOLDER}/Caddyfile {CADDYFILE.parent}/cartnet.caddyfile",
    f"grep -q '{_IMPORT}' {CADDYFILE} || printf '\\n{_IMPORT}\\n' >>{CADDYFILE}",
    "systemctl reload-or-restart caddy",
)


def hosts_of(configuration: Configuration) -> tuple[str, ...]:
    """Return the hosts of all replicas, in the order of the configuration."""
    members = (
        each for group in configuration.topology.groups for each in group.members
    )
    return tuple(dict.fromkeys(split(member.address)[0] for member in members))


def start_command(domain: str | None = None) -> str:
    """Return the command that starts the shop. A new shop needs a ``domain``."""
    command = f"{PROGRAM} init --start {FOLDER}"
    return command if domain is None else f"{command} --domain {domain}"


def list_commands(bucket: str | None, *, with_caddy: bool) -> list[str]:
    """Return the commands that start the shop whose files are in :data:`FOLDER`.

    :param bucket: the address of the backup to restore first, if any.
    """
    commands = list(_PREPARE)
    if bucket is not None:
        commands.append(
            f"{PROGRAM} restore --config {FOLDER}/cartnet.ini {shlex.quote(bucket)}"
        )
    return [*commands, *_START_CARTNET, *(_START_CADDY if with_caddy else ())]


def is_empty_server(configuration: Configuration) -> bool:
    """Return whether the shop runs on SQLite on one host, and has no database yet."""
    files = (configuration.data / f"{name}.db" for name in configuration.topology.names)
    is_alone = configuration.engine is None and len(hosts_of(configuration)) == 1
    return is_alone and not any(map(os.path.exists, files))


def find_backup(configuration: Configuration) -> str | None:
    """Return the address of the off-site backup to restore first, if there is one.

    Only a shop's sole server is restored, and only if it has no data. In a shop with
    several hosts, a host must start empty instead, and copy the data from the others.

    :raises ToolError: if the bucket cannot be read. To start anyway could open an empty
        shop in place of the real one.
    """
    settings = configuration.offsite
    if settings is None or not is_empty_server(configuration):
        return None
    require_settings(settings)
    assert settings.encryption_key is not None
    chains = BucketReader(
        open_bucket(settings), Cipher(settings.encryption_key)
    ).chains()
    has_backup = any(chain.contents or chain.problem for chain in chains)
    return settings.bucket if has_backup else None


def require_server(folder: Path) -> None:
    """Raise ToolError unless the service can be installed here from ``folder``."""
    if folder.resolve() != FOLDER.resolve():
        raise ToolError(
            f"The service reads its files from {FOLDER}. Give that path as the folder,"
            " or omit --start."
        )
    if os.geteuid() != 0:
        raise ToolError("Only root can install the service. Use sudo, or omit --start.")
    if not PROGRAM.exists():
        raise ToolError(
            f"The service runs cartnet from {PROGRAM.parents[1]}, but it is not there."
            f" Install it as {cite_manual('operator/README', 'Installing')} describes."
        )


def run_commands(commands: Iterable[str], retry: str) -> None:
    """Show and run each command.

    :param retry: the command that the user should run after a failure.
    :raises ToolError: at the first one that fails.
    """
    for command in commands:
        print(f"+ {command}", flush=True)
        if subprocess.run(["/bin/sh", "-c", command], check=False).returncode != 0:
            raise ToolError(
                f"The last command has failed. Correct the cause, then run: {retry}"
            )


def wait_until_running(configuration: Configuration) -> None:
    """Wait until the admin port answers, as systemd does not report a failed start.

    :raises ToolError: if the port does not answer in time.
    """
    deadline = time.monotonic() + _START_SECONDS_MAX
    while configuration.admin_listen is not None and not _answers(configuration):
        if time.monotonic() > deadline:
            raise ToolError(
                "The service has not started. To see why, run: journalctl -u cartnet"
            )
        time.sleep(0.2)


def wait_until_open(configuration: Configuration, *, is_new: bool = True) -> bool:
    """Wait until the shop can take orders, and return whether it can.

    :param is_new: whether the shop is being installed. If so, one host of several waits
        only briefly, as the others may not be installed yet.
    """
    server, is_alone = local_server(configuration), len(hosts_of(configuration)) == 1
    seconds = (
        _OTHER_HOSTS_SECONDS_MAX if is_new and not is_alone else _START_SECONDS_MAX
    )
    deadline = time.monotonic() + seconds
    while server is not None and time.monotonic() < deadline:
        with suppress(OSError):
            response = server.get("/readyz")
            if response.status == HTTPStatus.OK:
                return True
            if b'"stopped"' in response.body:  # A group waits for the operator.
                break
        time.sleep(0.2)
    return False


def _answers(configuration: Configuration) -> bool:
    try:
        _, has_succeeded = ctl.run(configuration, ["help"], None)
    except ToolError:
        return False
    return has_succeeded
