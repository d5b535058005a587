"""``cartnet backup --upload``: the child process that writes the off-site backup."""

import os
import sys
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack, closing, suppress
from functools import partial
from typing import Any

import msgspec

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.format import column
from cartnet.ops.backups.offsite.bucket import Bucket, open_bucket, require_settings
from cartnet.ops.backups.offsite.child import read_starts
from cartnet.ops.backups.offsite.log_reader import LeaderChanged, LogReader
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.ops.backups.offsite.source import ReplicaSource, Source
from cartnet.ops.backups.offsite.uploader import Uploader
from cartnet.ops.errors import ToolError
from cartnet.server import command_reactor
from cartnet.server.system_environment import system_environment
from cartnet.shop.assembly.machines import TABLES
from cartnet.tools.backup.backup import connect, copy_database_groups
lazy from cartnet.postgres.bulk import BulkDatabase
lazy from cartnet.tools.backup.database import open_shop


def run(configuration: Configuration) -> None:
    """Upload until standard input is closed or the inventory has an election."""
    if configuration.offsite is None:
        raise ToolError(f"{configuration.source} has no [backup] bucket any more.")
    require_settings(configuration.offsite)
    bucket = open_bucket(configuration.offsite)
    # Leave the process group, so that Ctrl-C reaches only the server. It needs this
    # process for its last upload.
    with suppress(PermissionError):
        os.setpgid(0, 0)
    # An interrupt is not an error. The server starts this process again if necessary.
    with suppress(LeaderChanged, KeyboardInterrupt):
        command_reactor.run_reactor(partial(_upload, configuration, bucket))


def _follow_parent(on_request: Callable[[], None]) -> None:
    while os.read(sys.stdin.fileno(), 4096):
        on_request()
    # Exit without cleaning up, because a request to the bucket may hang. The backup
    # stays valid wherever its upload is cut off.
    os._exit(0)


async def _upload(configuration: Configuration, bucket: Bucket, reactor: Any) -> None:
    source: Source
    starts = read_starts(os.environ)
    with ExitStack() as stack:
        if configuration.engine is None:
            shop = stack.enter_context(connect(configuration, reactor))
            source = ReplicaSource(shop, starts[-1].term if starts else None)
            environment = shop.environment
        else:
            source = DatabaseSource(configuration.engine, configuration)
            environment = system_environment(reactor)
        uploader = Uploader(source, bucket, configuration, environment, _print, starts)
        on_request = partial(reactor.callFromThread, uploader.upload_now)
        threading.Thread(target=_follow_parent, args=[on_request], daemon=True).start()
        await uploader.run()


def _print(progress: UploadProgress) -> None:
    sys.stdout.buffer.write(msgspec.json.encode(progress) + b"\n")
    sys.stdout.flush()


class DatabaseSource:
    """Reads a shop on PostgreSQL for the off-site backup. Implements ``Source``.

    Its methods may block. Such a shop uploads only full backups, so there are no
    periodic uploads of log entries to delay.
    """

    def __init__(self, url: str, configuration: Configuration) -> None:
        self._url = url
        self._configuration = configuration

    def _open(self) -> AbstractContextManager[BulkDatabase]:
        return open_shop(self._url, self._configuration.topology)

    async def shop_id(self) -> str:
        return self.read_shop_id()

    def read_shop_id(self) -> str:
        name = self._configuration.topology.inventory.name
        with (
            self._open() as database,
            closing(database.group(name).read(TABLES["machine"])) as rows,
        ):
            (shop,) = column("machine", "group_id", [list(row) for row in rows])
        if shop is None:
            raise ToolError("The shop is still starting.")
        return str(shop)

    def log_reader(self) -> None:
        return None

    async def copy(self, writer: BackupWriter, logs: LogReader | None) -> None:
        with self._open() as database:
            copy_database_groups(database, self._configuration, writer)

    async def picture_names(self, on_step: Callable[[], None]) -> set[str]:
        with self._open() as database:
            return set(database.pictures.names())

    async def picture(self, name: str) -> bytes | None:
        with self._open() as database:
            return database.pictures.read(name)
