"""``cartnet backup``: saves the tables of all groups while the shop is running."""

from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any, Final

from twisted.internet.task import deferLater

from cartnet.base import versions
from cartnet.base.disk_room import DiskRoom
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.manual import cite_manual
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import (
    BackupWriter,
    open_backup,
    shared_folder,
)
from cartnet.ops.backups.completeness import (
    groups_in_copy_order,
    require_configured,
)
from cartnet.ops.backups.running_shop import (
    POLL_SECONDS,
    RETRY_SECONDS_MAX,
    RunningShop,
    copy_groups,
)
from cartnet.ops.errors import ToolError
from cartnet.ops.output import Progress, count
from cartnet.ops.replica_files import find_replica_files
from cartnet.replication.client.discovery import Discovery
from cartnet.replication.client.link import OWN_EXPIRED, THEIRS_EXPIRED, RejectedError
from cartnet.replication.client.survey import (
    NoAnswer,
    has_answer_or_none_is_slow,
    survey,
)
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.objects.layout import Table
from cartnet.replication.storage import owner
from cartnet.server import command_reactor
from cartnet.server.clients import group_clients
from cartnet.server.pictures import connect_to_replicas
from cartnet.shop.api.calls import HEARTBEAT
from cartnet.shop.pictures.names import BUCKETS
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.tools.backup.archive_file import create_archive
from cartnet.tools.backup.file_reader import find_shards, open_group
from cartnet.tools.backup.file_writer import writing_to
from cartnet.tools.backup.picture_references import describe_missing_from_backup
from cartnet.tools.backup.picture_sources import (
    PictureSource,
    read_pictures,
    replica_folders,
)
from cartnet.tools.backup.restore import load_group
from cartnet.tools.backup.working_copy import ShopCopy, TableStore, tables_of
from cartnet.tools.backup.workspace import workspace
lazy from cartnet.postgres.bulk import BulkDatabase
lazy from cartnet.tools.backup.database import open_shop

BATCH_ROWS: Final = 5_000


def run(
    configuration: Configuration,
    path: Path,
    progress: Progress,
    warn: Progress,
    *,
    credentials: bool,
    files: bool = False,
    share_pictures: bool = False,
) -> str:
    """Write a backup of the shop, and return a summary of its contents.

    :param warn: called with warnings about an unavailable group, a lost shard, orders
        that belong to no shard, and pictures that cannot be found.
    :param share_pictures: keep the pictures in a folder beside the backup, where only
        new ones are added.
    :param files: read the files in the data folder instead of querying the replicas.
    :param credentials: include password hashes and API tokens.
    :raises ToolError: if no backup was written.
    """
    topology = configuration.topology
    room = DiskRoom("the backup", configuration.data, path.parent)
    with create_archive(path, room) as archive:
        shared = shared_folder(path) if share_pictures else None
        writer = BackupWriter(
            archive, credentials=credentials, shared=shared, room=room
        )
        if files:
            made_at = _copy_files(configuration, writer, progress)
        elif configuration.engine is not None:
            made_at = _copy_database(configuration.engine, configuration, writer)
        else:
            made_at = command_reactor.run_reactor(
                lambda reactor: _copy_cluster(
                    reactor, configuration, writer, progress, warn
                )
            )
        for warning in writer.coverage.check_against(configuration):
            warn(warning)
        contents = writer.finish(topology.cluster, made_at)
    if contents.missing_pictures:
        _warn_of_missing_pictures(path, topology, warn)
    rows = sum(each.rows for each in contents.groups)
    return (
        f"{count(len(contents.groups), 'group')}, {count(rows, 'row')},"
        f" {count(contents.picture_count, 'uploaded picture')}"
    )


def save_tables(configuration: Configuration, path: Path, progress: Progress) -> None:
    """Write a backup of the files in the data folder, without their pictures.

    :raises ToolError: if no backup was written.
    """
    room = DiskRoom("the backup", configuration.data, path.parent)
    with create_archive(path, room) as archive:
        writer = BackupWriter(archive, credentials=True, room=room)
        made_at = _copy_files(configuration, writer, progress, with_pictures=False)
        writer.finish(configuration.topology.cluster, made_at)


def _warn_of_missing_pictures(path: Path, topology: Topology, warn: Progress) -> None:
    """Read the finished backup, to find out which missing pictures are still in use."""
    with (
        open_backup(path) as backup,
        writing_to("the temporary folder"),
        workspace("cartnet-backup-") as folder,
        ShopCopy(topology, folder) as shop,
    ):
        inventory = load_group(backup, shop, topology.inventory)
        if warning := describe_missing_from_backup(backup.contents, inventory):
            warn(warning)


def _copy_pictures(
    configuration: Configuration, sources: Iterable[PictureSource], writer: BackupWriter
) -> None:
    for name, data in read_pictures(configuration, sources, writer.lacks_picture):
        writer.write_picture(name, data)


# --- From running replicas -----------------------------------------------------------


async def _copy_cluster(
    reactor: Any,
    configuration: Configuration,
    writer: BackupWriter,
    progress: Progress,
    warn: Progress,
) -> int:
    with connect(configuration, reactor) as shop:
        await _require_answer(shop)
        await copy_groups(shop, writer, progress, warn)
        # Pictures come last, so that every picture of the saved items exists by now.
        made_at = int(shop.environment.wall())
        writer.reuse_shared_pictures(made_at)
        await _fetch_pictures(shop.environment, shop.pictures, writer, progress)
        _copy_pictures(configuration, (), writer)
    return made_at


@contextmanager
def connect(configuration: Configuration, reactor: Any) -> Iterator[RunningShop]:
    """Yield clients of all groups, which follow changes of the members."""
    membership = MembershipView(configuration.topology)
    environment = command_reactor.client_environment(configuration, reactor, membership)
    clients = group_clients(configuration, environment, "backup", membership=membership)
    discovery = Discovery(membership, clients, environment.clock)
    pictures = connect_to_replicas("backup", configuration, environment, membership)
    discovery.start()
    try:
        yield RunningShop(configuration, environment, membership, clients, pictures)
    finally:
        discovery.stop()
        pictures.stop()
        clients.stop()


async def _require_answer(shop: RunningShop) -> None:
    """Raise ToolError unless a replica answers. Wait for replicas that are slow."""
    topology, source = shop.configuration.topology, shop.configuration.source
    addresses = [(name, topology.member(name).address) for name in topology.names]
    expiries: list[str] = []

    async def ask(name: str) -> object:
        client = shop.clients[topology.group_of(name).name]
        try:
            return await client.call_member(name, HEARTBEAT.name)
        except RejectedError as error:
            if error.reason in (OWN_EXPIRED, THEIRS_EXPIRED):
                expiries.append(error.message)
            raise

    network, clock = shop.environment.network, shop.environment.clock
    replies = await survey(
        network,
        clock,
        lambda: addresses,
        ask,
        RETRY_SECONDS_MAX,
        has_answer_or_none_is_slow,
    )
    if not all(isinstance(each, NoAnswer) for each in replies.values()):
        return
    advice = (
        "is the cluster running? To back up a stopped cluster's files, use --data DIR"
    )
    if expiries:
        section = cite_manual("operator/certificates", "Renewing")
        advice = f"{expiries[0]}. Renew it: see {section}"
    elif NoAnswer.REJECTING in replies.values():
        advice = (
            "does the cluster use the same [cluster] secret, name and TLS settings?"
        )
    elif NoAnswer.SLOW in replies.values():
        advice = (
            f"some have accepted connections for {RETRY_SECONDS_MAX:.0f} s without "
            "answering. Check whether their hosts are overloaded, and try again"
        )
    raise ToolError(f"no replica listed in {source} responds: {advice}")


async def _fetch_pictures(
    environment: Environment,
    store: ReplicatedStore,
    writer: BackupWriter,
    progress: Progress,
) -> None:
    clock, buckets = environment.clock, list(BUCKETS)
    deadline = clock.seconds() + RETRY_SECONDS_MAX
    while buckets:
        progress(f"copying pictures, {100 - 100 * len(buckets) // len(BUCKETS)} %")
        try:
            for name in filter(writer.lacks_picture, await store.names_in(buckets[-1])):
                if data := await store.get(name):
                    writer.write_picture(name, data)
                    deadline = clock.seconds() + RETRY_SECONDS_MAX
        except ApiError as error:
            if clock.seconds() > deadline:
                raise ToolError(
                    f"the pictures cannot be copied: {error.message}"
                ) from None
            await deferLater(clock, POLL_SECONDS)
        else:
            buckets.pop()
            deadline = clock.seconds() + RETRY_SECONDS_MAX


# --- From PostgreSQL or from replica files -------------------------------------------


def _copy_database(url: str, configuration: Configuration, writer: BackupWriter) -> int:
    """Back up all groups from PostgreSQL in one transaction, for a consistent copy."""
    with open_shop(url, configuration.topology) as database:
        copy_database_groups(database, configuration, writer)
        made_at = database.now()
        writer.reuse_shared_pictures(made_at)
        _copy_pictures(configuration, [database.pictures], writer)
        return made_at


def copy_database_groups(
    database: BulkDatabase, configuration: Configuration, writer: BackupWriter
) -> None:
    require_configured(database.shards(), configuration)
    for group in groups_in_copy_order(configuration.topology):
        _write(database.group(group.name), group, writer)


def _copy_files(
    configuration: Configuration,
    writer: BackupWriter,
    progress: Progress,
    *,
    with_pictures: bool = True,
) -> int:
    """Back up each group from the database files of a majority of its replicas.

    Return the time of the latest command in any group, for use as the backup's date.
    """
    configuration, shards = find_shards(configuration)
    files, times = find_replica_files(configuration), set()
    groups = groups_in_copy_order(configuration.topology, shards)
    size = max(
        sum(files[n].stat().st_size for n in g.names if n in files) for g in groups
    )
    with workspace("cartnet-backup-"):  # This deletes the copies of killed commands.
        DiskRoom("the temporary copy of the databases", configuration.data).require(
            size
        )
    for group in groups:
        with (
            workspace("cartnet-backup-") as folder,
            open_group(configuration, group, files, folder, progress) as copy,
        ):
            _write(copy, group, writer)
            writer.epoch = max(writer.epoch, owner.epoch(owner.read(copy.cursor)))
            times |= copy.column("SELECT log_time - ahead FROM machine")
    if with_pictures:
        writer.reuse_shared_pictures(max(times))
        _copy_pictures(configuration, replica_folders(configuration), writer)
    return max(times)


def _write(tables: TableStore, group: Group, writer: BackupWriter) -> None:
    for table in tables_of(group):
        for batch in _batches(tables, table):
            writer.write([(table.name, batch)], group.kind)
    writer.end(group, tables.index, versions.NEWEST)


def _batches(tables: TableStore, table: Table) -> Iterator[list[list[Any]]]:
    batch: list[list[Any]] = []
    with closing(tables.read(table)) as rows:
        for row in rows:
            batch.append(list(row))
            if len(batch) == BATCH_ROWS:
                yield batch
                batch = []
    yield batch
