"""The task that opens new shards."""

from unittest.mock import AsyncMock, MagicMock

from twisted.internet.task import Clock

from cartnet.base import versions
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.shards.calls import ShardIdentity
from cartnet.shop.shards.follower import MAP_POLL_SECONDS
from cartnet.shop.shards.keeper import MapKeeper
from cartnet.shop.shards.tables import ShardRow

GROUP_ID = "4c576b0d99534a53"


def test_opening_a_shard_keeps_addresses_that_were_corrected_meanwhile(monkeypatch):
    clock = Clock()
    rows = [ShardRow("s2", "wrong:1", "joining")]
    dispatcher = MagicMock(request_timeout=3, propose=AsyncMock())
    dispatcher.environment.clock = clock
    dispatcher.store.version = versions.NEWEST
    dispatcher.wait_until = AsyncMock(side_effect=lambda *_: list(rows))

    async def correct_then_identify(name, deadline):
        rows[0] = ShardRow("s2", "right:1", "joining")
        return ShardIdentity(GROUP_ID, has_data=False)

    monkeypatch.setattr(
        "cartnet.shop.shards.keeper.ReleaseGate", lambda *_: AsyncMock()
    )
    clients = {"s2": MagicMock(), INVENTORY: MagicMock()}
    keeper = MapKeeper(dispatcher, MagicMock(), clients, AsyncMock(), AsyncMock())
    keeper._identify = correct_then_identify

    keeper.on_elected()
    clock.advance(MAP_POLL_SECONDS)
    keeper.on_step_down()

    proposed = [each.args[0].addresses for each in dispatcher.propose.call_args_list]
    assert proposed == ["right:1"]
