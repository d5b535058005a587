"""A group whose replicas are all slow is not taken for an absent one."""

from types import SimpleNamespace
from typing import Any, cast

from cartnet.base import versions
from cartnet.config.configuration import load
from cartnet.shop.assembly.witnesses import find_witness
from cartnet.shop.pictures.replicated_store import ReplicatedStore
from cartnet.shop.shards.probe import ShardProbe
from cartnet.shop.shards.release_gate import ReleaseGate
from tests.replication.client.scripted import ScriptedGroup, ScriptedMember, ok


def slow_group(name: str, kind: str, seconds: float, **response: Any) -> ScriptedGroup:
    """Return a group whose members take ``seconds`` to give ``response``."""
    group = ScriptedGroup(name, kind)
    group.lead(0)

    def slow_down(member: ScriptedMember) -> None:
        def answer(request: dict[str, Any]) -> None:
            reply = member.connections[-1].reply
            group.world.clock.callLater(seconds, reply, request["id"], ok(**response))

        member.answer = answer

    for member in group.members:
        slow_down(member)
    return group


def picture_store(group: ScriptedGroup) -> ReplicatedStore:
    membership = SimpleNamespace(topology=SimpleNamespace(inventory=group.group))
    environment = group.world.host("client").environment
    return ReplicatedStore(group.client(), cast("Any", membership), environment)


def test_slow_shard_is_a_witness_of_the_lost_inventory() -> None:
    shard = slow_group("s1", "shard", 4, replica="s1r0", groups=["it"])
    topology = cast("Any", SimpleNamespace(shards=[shard.group]))
    inventory, clients = load().topology.inventory, {"s1": shard.client()}

    finding = find_witness(inventory, topology, clients, shard.world.clock)

    assert shard.run(finding) == "s1r0"


def test_slow_shard_takes_a_new_user() -> None:
    shard = slow_group("s1", "shard", 2)
    probe = ShardProbe({"s1": shard.client()}, shard.world.clock)

    assert shard.run(probe.choose(["s1"], deadline=9)) == "s1"


def test_release_gate_waits_until_the_deadline() -> None:
    newest, topology = versions.NEWEST, load().topology
    inventory = slow_group("it", "inventory", 1.5, version=newest, minimum=newest)
    clients = {group.name: inventory.client() for group in topology.groups}
    gate = ReleaseGate(topology, clients, inventory.world.clock)

    inventory.run(gate.require(newest, deadline=3))

    assert inventory.world.clock.seconds() < 3


def test_picture_is_found_on_slow_replicas() -> None:
    name = "0" * 64
    inventory = slow_group("it", "inventory", 4, names=[name])

    assert inventory.run(picture_store(inventory).has(name))


def test_listing_of_pictures_does_not_wait_for_one_hung_replica() -> None:
    inventory = slow_group("it", "inventory", 0, names=[])
    inventory.members[2].host.pause()

    assert inventory.run(picture_store(inventory).names_in("00"), 1.5) == set()
