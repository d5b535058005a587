"""Backs up a ``CoffeeShop`` to a real file, and lets it trade on after a restore."""

from functools import partial
from types import SimpleNamespace
from unittest.mock import patch

from twisted.internet.task import Clock

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.completeness import groups_in_copy_order
from cartnet.ops.replica_files import find_replica_files
from cartnet.replication.objects.commands import InitGroup
from cartnet.tools.backup import backup
from cartnet.tools.backup.archive_file import create_archive
from cartnet.tools.backup.carry_over import read_later_groups
from cartnet.tools.backup.file_reader import open_group
from cartnet.tools.backup.restore import restore as restore_files
from cartnet.tools.backup.working_copy import GroupCopy, tables_of
from tests.shop import market
from tests.shop.memory import MemoryGroup
from tests.tools.backup.reconciliation import assert_clean
from tests.tools.backup.small_disk import quiet


class RestoredGroup(MemoryGroup):
    """A group that continues from the tables and the log index of its restored file."""

    def __init__(self, target, *args, **named):
        super().__init__(*args, **named)
        (log,) = self.members.values()
        files, folder = find_replica_files(target), target.data / self.name
        folder.mkdir()
        own = GroupCopy(self.group, log.cursor, 0)
        with open_group(target, self.group, files, folder, quiet) as restored:
            for table in tables_of(self.group):
                own.write(table, restored.read(table))
        self.skipped, apply = restored.index, log._machine.apply
        log._tables.clear_cache()
        log._machine = SimpleNamespace(
            apply=lambda tables, at, entry: apply(tables, self.skipped + at, entry)
        )


def _as_copy(memory):
    (log,) = memory.members.values()
    skipped = memory.skipped if isinstance(memory, RestoredGroup) else 0
    return GroupCopy(memory.group, log.cursor, skipped + len(memory.entries))


def check(shop):
    """Check a shop's tables as ``cartnet check`` does."""
    shop.run(2)
    groups = {name: _as_copy(each) for name, each in shop.groups.items()}
    # A Bookshop's own customers are not in the directory of usernames.
    assert_clean(SimpleNamespace(topology=shop.topology, groups=groups), but="S9")


def back_up(shop, folder, name="shop", meanwhile=lambda: None, credentials=True):
    """Write a backup. Call ``meanwhile`` between the shards and the inventory."""
    # A Market leaves its directory uninitialised, which a restore refuses.
    shop.wait(shop.groups["lb"].members["lb0"].propose(InitGroup("directory")))
    path = folder / f"{name}.backup"
    with create_archive(path) as archive:
        writer = BackupWriter(archive, credentials=credentials)
        for group in groups_in_copy_order(shop.topology):
            if group.kind == "inventory":
                meanwhile()
            backup._write(_as_copy(shop.groups[group.name]), group, writer)
        writer.finish(shop.topology.cluster, shop.now)
    return path


def restore(shop, path, **later_options):
    """Replace a shop with a backup, start it again, and return the restore's report."""
    later = read_later_groups(back_up(shop, path.parent, "later", **later_options))
    shop.stop()
    target = Configuration(shop.topology, data=path.with_suffix(""))
    token_bytes = shop.environment.token_bytes
    report = restore_files(target, path, quiet, token_bytes, shop.now, later=later)
    clock = Clock()
    clock.advance(shop.clock.seconds())
    with patch.multiple(
        market,
        Clock=lambda: clock,
        counting_bytes=lambda: token_bytes,
        MemoryGroup=partial(RestoredGroup, target),
    ):
        shop.restart()
    return report
