"""Backups, restores and the other offline tools, with shards that were added later."""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from cartnet.config.sections import ConfigurationError
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.shop.shards.commands import AddShard
from cartnet.tools import databases
from cartnet.tools.backup.recovery import recover
from cartnet.tools.backup.verification import verify
from tests.tools.backup.shops import NOW, TwoShardShop, checked, elsewhere
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import ADDED_SHARD, topology

pytestmark = pytest.mark.full


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[TwoShardShop]:
    shop = TwoShardShop(tmp_path)
    yield shop
    shop.files.close()


def test_restore_in_place(shop: TwoShardShop) -> None:
    """The map supplies the addresses of a shard that the configuration lacks."""
    shop.add_shard("closed")
    assert shop.back_up() == []

    with pytest.raises(ConfigurationError, match="has the same address"):
        shop.restore(topology(), s4=ADDED_SHARD.members[0].address)
    assert shop.restore(topology()).startswith("4 users, 3 items, 8 orders\n")

    assert shop.restored_map()["s3"] == ("closed", ADDED_SHARD.replicas_setting)
    assert "8 orders placed and 0 pending on s1, s2, s3" in checked(shop.target)


@pytest.mark.full
def test_restore_elsewhere(shop: TwoShardShop) -> None:
    """No address of the original shop remains in the map of a rehearsal."""
    shop.add_shard()
    shop.files.groups["lb"].propose(AddShard("s4", "127.0.0.1:9105"))
    assert shop.back_up() == []

    with pytest.raises(ToolError, match=r"lacks \[shard:s3\]"):
        shop.restore(elsewhere())
    report = shop.restore(elsewhere(), s3="10.0.0.9:3", s5="10.0.0.9:5")

    assert report.startswith("4 users")
    assert "s4 was still joining" in report
    assert shop.restored_map() == {
        "s1": ("open", "10.0.0.9:7001"),
        "s2": ("open", "10.0.0.9:7002"),
        "s3": ("open", "10.0.0.9:3"),
        "s5": ("joining", "10.0.0.9:5"),
    }


@pytest.mark.full
def test_backup_from_before_the_map(shop: TwoShardShop) -> None:
    """More shards start empty, and a later shard's old files are never reused."""
    shop.back_up()
    shop.target.data.mkdir()
    (shop.target.data / "s4r0.db").touch()
    with pytest.raises(ToolError, match="still has files of shard s4"):
        shop.restore(topology())
    (shop.target.data / "s4r0.db").unlink()
    without_s2 = tuple(group for group in topology().groups if group.name != "s2")
    with pytest.raises(ToolError, match=r"lacks \[shard:s2\]"):
        shop.restore(Topology("demo", without_s2))

    assert "s3 starts empty" in shop.restore(topology(), s3="127.0.0.1:3")

    assert "on s1, s2, s3" in checked(shop.target)
    assert shop.restored_map() == {}


@pytest.mark.full
def test_files_of_an_added_shard_are_gone(shop: TwoShardShop) -> None:
    shop.add_shard()
    shop.delete("s3r*")

    with pytest.raises(ToolError, match="s3: only 0 of 3 replica files"):
        shop.back_up()
    assert "s3 has lost its majority" in checked(shop.source)


def test_lost_shard(shop: TwoShardShop) -> None:
    """The backup, its verification and the restore all say what is missing."""
    shop.add_shard("lost")
    shop.delete("s3r[12]*")
    warning = "the backup lacks the customers of shard s3, which was declared lost"

    assert shop.back_up()[0] == warning

    warnings: list[str] = []
    verify(shop.file, quiet, warnings.append, os.urandom, NOW)
    assert warnings[0] == warning
    assert "the customers of shard s3 are missing" in shop.restore(topology())
    assert shop.restored_map()["s3"] == ("lost", "")
    assert checked(shop.source).endswith("clean")


@pytest.mark.full
def test_rejoining_shard_is_included(shop: TwoShardShop) -> None:
    """A lost shard that is opened again has customers while it is still joining."""
    shop.add_shard("lost", "open")
    assert shop.back_up() == []

    assert shop.restore(topology()).startswith("4 users")
    assert shop.restored_map()["s3"][0] == "joining"


def test_files_of_a_shard_that_is_not_added(shop: TwoShardShop) -> None:
    shop.add_shard()
    (shop.source.data / "s4r0.db").touch()

    with pytest.raises(ToolError, match=r"lacks \[shard:s4\]"):
        shop.back_up()


def test_section_of_a_shard_that_is_not_added(shop: TwoShardShop) -> None:
    shop.add_shard()
    prepared = group_of_addresses("s4", "shard", ("127.0.0.1:4",))
    shop.source = replace(shop.source, topology=topology().with_group(prepared))

    assert shop.back_up() == []


def test_recover_and_list_an_added_shard(shop: TwoShardShop) -> None:
    shop.add_shard()
    shop.delete("s3r[01]*")

    configuration = recover.with_added_shard(shop.source, "s3")
    group = configuration.topology.group("s3")
    lines = recover.run(configuration, group, None, lambda: True, quiet, 5_000)

    assert "recovered: start s3r2" in "\n".join(lines)
    assert "s3r2.db" in "\n".join(databases.describe(shop.source, 0))
