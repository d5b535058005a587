"""The offline tools, with a username that two shards have held."""

from __future__ import annotations

from pathlib import Path

import pytest

from cartnet.shop.accounts.commands import ReassignShard
from cartnet.shop.checkout.commands import FinishCheckout
from cartnet.shop.customers.commands import RaiseEpoch, ReleaseName
from cartnet.shop.shards.commands import SetShardState, UpdateShard
from cartnet.shop.shards.tables import State
from tests.tools.backup.test_shards import TwoShardShop, checked
from tests.verification.offline.cluster_files import ADDED_SHARD, ClusterFiles, topology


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


@pytest.mark.parametrize("state", ["lost", "joining", "open"])
@pytest.mark.full
def test_check_backup_and_restore(tmp_path: Path, state: State) -> None:
    shop = TwoShardShop(tmp_path)
    take_dans_name(shop.files, state)
    shop.back_up()

    before = checked(shop.source)
    report = shop.restore(topology())

    assert before.endswith("clean")
    assert state == "lost" or ("dan has moved to s1" in before) == (state == "joining")
    assert report.startswith(f"4 users, 3 items, {7 if state == 'lost' else 9} orders")
    assert ("dan was registered again" in report) == (state == "joining")


def test_check_reports_a_name_that_an_open_shard_has_kept(tmp_path: Path) -> None:
    shop = TwoShardShop(tmp_path)
    take_dans_name(shop.files, "joining")
    opening = UpdateShard("s3", "joining", ADDED_SHARD.replicas_setting, "id-of-s3", 1)
    shop.files.groups["lb"].propose(opening)
    shop.files.close()

    assert "the username dan is on s1 and on s3" in checked(shop.source)
