"""Shops in memory, and the places to which their backups are restored."""

import os
from dataclasses import replace
from pathlib import Path

from cartnet.config.configuration import Configuration
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.shop.accounts.commands import ReassignShard
from cartnet.shop.catalogue.commands import ImportItems, StagedItem, StageItems
from cartnet.shop.checkout.commands import FinishCheckout
from cartnet.shop.customers.commands import RaiseEpoch, ReleaseName
from cartnet.shop.shards.commands import SetShardState, UpdateShard
from cartnet.shop.shards.tables import State
from cartnet.tools.backup import backup
from cartnet.tools.backup.picture_sources import replica_folders
from cartnet.tools.backup.restore import restore
from cartnet.verification.offline import check
from cartnet.verification.offline.shard_map import read_shard_map
from tests.shop.pictures.photos import name_of, small
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import ADDED_SHARD, ClusterFiles, topology

NOW = 2_000_000


def take_dans_name(files: ClusterFiles, state: State) -> None:
    """Lose s3 during Dan's checkout, register his name on s1, and let s3 return."""
    files.add_shard()
    for group in files.groups.values():
        group.append(b'{"upgrade":8,"required":true}')
    directory, shard = files.groups["lb"], files.groups["s3"]
    begun = files.begin("dan", "s3", "cut-off")
    decision = files.take("s3", begun)
    directory.propose(SetShardState("s3", "lost"))
    directory.propose(ReassignShard("dan", "s1"))
    files.register("dan", "s1")
    if state != "lost":
        directory.propose(SetShardState("s3", "open"))
        shard.propose(RaiseEpoch(1))
    if state == "open":
        for created_at in range(1_000, 1_010):  # Only the account's own time counts.
            shard.propose(ReleaseName("dan", created_at))
        assert shard.propose(FinishCheckout(begun.order, decision)).user == "~dan~1"
        addresses = ADDED_SHARD.replicas_setting
        directory.propose(UpdateShard("s3", "joining", addresses, "id-of-s3", 1))


def add_pictured_items(files: ClusterFiles, shop: Configuration) -> tuple[str, str]:
    """Add the items a and b, and return their pictures. Only a's is stored."""
    kept, lost = name_of(small(0)), name_of(small(1))
    items = (
        StagedItem("a", "A", 1, 1, picture=kept),
        StagedItem("b", "B", 1, 1, picture=lost),
    )
    files.shut_out_older_releases()
    inventory = files.groups["it"]
    inventory.propose(StageItems(None, None, "pictured", 0, items))
    inventory.propose(
        ImportItems(None, None, "pictured", parts=1, replace=False, check=False)
    )
    replica_folders(shop)[0].write(kept, small(0))
    return kept, lost


def elsewhere() -> Topology:
    """Return the same groups on another machine, with one replica each."""
    groups = [
        group_of_addresses(group.name, group.kind, (f"10.0.0.9:{7000 + at}",))
        for at, group in enumerate(topology().groups)
    ]
    return Topology("demo", tuple(groups))


class TwoShardShop:
    """A shop whose configuration has s1 and s2."""

    def __init__(self, folder: Path) -> None:
        self.source = Configuration(topology(), data=folder / "here")
        self.target = replace(self.source, data=folder / "there")
        self.source.data.mkdir()
        self.files = ClusterFiles(self.source.data)
        self.file = folder / "shop.backup"

    def add_shard(self, *states: State) -> None:
        self.files.add_shard()
        for state in states:
            self.files.groups["lb"].propose(SetShardState("s3", state))

    def delete(self, pattern: str) -> None:
        self.files.close()
        for path in self.source.data.glob(pattern):
            path.unlink()

    def back_up(self) -> list[str]:
        """Write a backup, and return the warnings."""
        self.files.close()
        warnings: list[str] = []
        backup.run(
            self.source, self.file, quiet, warnings.append, credentials=True, files=True
        )
        return warnings

    def restore(self, target: Topology, **more_shards: str) -> str:
        for name, address in more_shards.items():
            target = target.with_group(group_of_addresses(name, "shard", (address,)))
        self.target = replace(self.target, topology=target)
        report = restore(self.target, self.file, quiet, os.urandom, NOW)
        assert checked(self.target).endswith("clean")
        return report

    def restored_map(self) -> dict[str, tuple[str, str]]:
        rows = read_shard_map(self.target)
        return {row.name: (row.state, row.addresses) for row in rows}


def checked(configuration: Configuration) -> str:
    return "\n".join(check.run(configuration, quiet).lines())
