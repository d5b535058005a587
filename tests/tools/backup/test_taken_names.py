"""The offline tools, with a username that two shards have held."""

from pathlib import Path

import pytest

from cartnet.shop.shards.commands import UpdateShard
from cartnet.shop.shards.tables import State
from tests.tools.backup.shops import TwoShardShop, checked, take_dans_name
from tests.verification.offline.cluster_files import ADDED_SHARD, topology

pytestmark = pytest.mark.full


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
