"""Rare moments at which an off-site backup could stall, or a restore could refuse."""

from cartnet.base.timeouts import pause
from cartnet.ops.backups.offsite import chain, layout, log_reader
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from tests.simulator.backups.chains import wait_for_new_chain
from tests.simulator.mutants.shard_scripts import Visitor
from tests.simulator.profiles import ScriptedRun, scripted

SIZES = {"lb": 1, "s1": 1, "it": 3}


def run_script(script, sizes=SIZES, **offsite) -> None:
    options = OffsiteOptions(**offsite)
    assert scripted(script, sizes=sizes, users=1, offsite=options).run(1).error == ""


def test_old_uploader_reads_the_directory_after_the_election(monkeypatch) -> None:
    read_log, stalls = log_reader.read_log, []

    async def read_after_stall(client, *args):
        if stalls and client.group.name == "lb":
            await stalls.pop()()
        return await read_log(client, *args)

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        wait_for_new_chain(run)
        clock, leader = run.cluster.world.clock, run.cluster.leader("it")
        stalls.append(lambda: pause(clock, 10))
        run.wait("the stall", lambda: not stalls)
        run.cluster.world.hosts[leader].pause()
        wait_for_new_chain(run)
        run.backup.parents[run.cluster.leader("it")].child.host.pause()
        call = run.cluster.client().call("assign", {"username": "ann"}, resend=True)
        run.cluster.run_until_complete(call)
        run.cluster.run_for(10)

    monkeypatch.setattr(log_reader, "read_log", read_after_stall)
    run_script(script)


def test_previous_leaders_clock_was_ahead() -> None:
    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        leader = run.cluster.leader("it")
        run.cluster.world.hosts[leader].wall_offset = 3_600
        run.call("add_to_cart", item="A", quantity=1)
        run.cluster.run_for(3)
        run.cluster.kill(leader)
        wait_for_new_chain(run)

    run_script(script)


def test_unfinished_chain_is_no_sign_of_another_server() -> None:
    """A killed uploader's first part lands after its successor has chosen a name."""

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        run.wait("a chain", lambda: run.backup.checker.chosen)
        path = run.backup.checker.chosen.path[:-8] + "f" * 8
        run.backup.bucket.contents.put(layout.part_name(path, 1), b"")
        run.cluster.run_for(5)

    run_script(script)


def test_shard_is_lost_after_its_copy_was_taken(monkeypatch) -> None:
    add_group, stalls = log_reader.LogReader.add_group, []

    async def add_after_stall(reader, name) -> None:
        if stalls and name == "it":
            await stalls.pop()()
        await add_group(reader, name)

    def script(run: ScriptedRun) -> None:
        visitor = Visitor(run)
        stalls.append(lambda: pause(run.cluster.world.clock, 5))
        run.wait("the shards are copied", lambda: not stalls)
        run.cluster.kill("s2r0")
        visitor.insist("lose_shard", name="s2")
        wait_for_new_chain(run)
        run.cluster.start("s2r0")
        visitor.insist("open_shard", name="s2")

    monkeypatch.setattr(log_reader.LogReader, "add_group", add_after_stall)
    run_script(script, {"lb": 1, "s1": 1, "s2": 1, "it": 1}, chain_seconds=3)


def test_old_chain_gets_a_no_op_just_before_the_switch(monkeypatch) -> None:
    add_round, stalls = chain.Chain.add_round, []

    async def add_round_and_stall(instance, **options) -> None:
        await add_round(instance, **options)
        if stalls and not instance._is_complete:
            await stalls.pop()()

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        wait_for_new_chain(run)
        cluster, (child,) = run.cluster, run.backup.children
        shard = cluster.topology.group("s1").names
        stalls.append(lambda: pause(cluster.world.clock, 10))
        run.wait("the new chain's first round", lambda: not stalls)
        cluster.world.network.partition([child.host.name], shard)
        leader = cluster.leader("s1")
        cluster.replicas[leader].transfer(min({*shard} - {leader}))
        cluster.run_for(5)
        cluster.world.network.heal()
        wait_for_new_chain(run)

    monkeypatch.setattr(chain.Chain, "add_round", add_round_and_stall)
    run_script(script, {"lb": 1, "s1": 3, "it": 1}, chain_seconds=8)
