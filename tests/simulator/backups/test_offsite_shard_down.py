"""The off-site backup goes on while a shard is down, whoever leads the inventory."""

from collections.abc import Callable

import msgspec
import pytest

from cartnet.base.timeouts import pause
from cartnet.ops.backups.offsite import chain, layout, log_reader
from cartnet.verification.simulator.offsite.options import OffsiteOptions
from tests.simulator.backups.chains import wait_for_new_chain
from tests.simulator.mutants.shard_scripts import NEW_PASSWORD, Visitor
from tests.simulator.profiles import ScriptedRun, scripted

SIZES = {"lb": 1, "s1": 1, "s2": 1, "it": 3}
NOTHING_SAVED = "Nothing is saved until that shard answers or is declared lost."


class Outage:
    """A shop with a complete chain, in which Ann's account is on s2."""

    def __init__(self, run: ScriptedRun) -> None:
        self.run, self.cluster, self.checker = run, run.cluster, run.backup.checker
        self.visitor = Visitor(run)
        self.ann = self.visitor.register_on_s2("ann")
        self.cluster.run_for(5)
        self.first = self.checker.chosen.path
        self._names = 0

    def change_leader(self) -> None:
        leader = self.cluster.leader("it")
        self.cluster.kill(leader)
        self.run.wait("an election", lambda: self.cluster.leader("it"))
        self.cluster.start(leader)

    def write(self) -> None:
        """Write to s1, the inventory and the directory."""
        self._names += 1
        name = f"customer{self._names}"
        self.visitor.insist("assign", username=name, preferred_shard="s1")
        self.visitor.insist("create_account", username=name, password=NEW_PASSWORD)
        self.cluster.run_until_complete(self.run.workload.operator.put("A", 10))

    def assert_writes_are_saved(self) -> None:
        self.write()
        indexes = self.checker.acknowledged()
        self.run.wait("an upload", lambda: not self.checker.missing(indexes))

    def assert_nothing_is_saved(self, reason: str) -> None:
        def failure() -> str:
            status = self.run.backup.status()
            return (status and status.failure) or ""

        self.run.wait("the reason", lambda: NOTHING_SAVED in failure())
        assert reason in failure()
        assert self.checker.chosen.path == self.first


def run_outage(script: Callable[[Outage], None], **options) -> None:
    offsite = OffsiteOptions(part_bytes=3_000, round_bytes=2_000)
    profile = scripted(
        lambda run: script(Outage(run)),
        sizes=SIZES,
        users=1,
        offsite=offsite,
        **options,
    )
    assert profile.run(1).error == ""


def test_other_groups_are_saved_after_each_election() -> None:
    def script(outage: Outage) -> None:
        outage.cluster.kill("s2r0")
        for _ in range(2):
            outage.change_leader()
            outage.assert_writes_are_saved()
            outage.cluster.run_for(1)
            status = outage.run.backup.status()
            assert status.chain == outage.checker.chosen.path
            assert status.uploaded_at is None
            assert status.failure.startswith("s2 cannot be read")
            assert NOTHING_SAVED not in status.failure

        outage.cluster.start("s2r0")
        wait_for_new_chain(outage.run)
        assert outage.checker.chosen.contents.copy_of is None

    run_outage(script)


def test_shard_that_returns_is_saved_before_the_next_full_backup(monkeypatch) -> None:
    def script(outage: Outage) -> None:
        outage.cluster.kill("s2r0")
        outage.change_leader()
        outage.assert_writes_are_saved()
        clock, begin = outage.cluster.world.clock, chain.Chain.begin

        async def begin_late(instance, **options) -> None:
            await pause(clock, 15)
            await begin(instance, **options)

        with monkeypatch.context() as patches:
            patches.setattr(chain.Chain, "begin", begin_late)
            outage.cluster.run_for(5)
            outage.cluster.start("s2r0")
            outage.visitor.insist("add_to_cart", outage.ann, item="A", quantity=1)
            now = outage.cluster.world.hosts["it0"].environment.wall()
            status = outage.run.backup.status
            outage.run.wait("all writes", lambda: (status().uploaded_at or 0) > now)
            assert outage.checker.chosen.contents.copy_of == outage.first

    run_outage(script)


def test_shard_fails_just_after_the_full_backup_has_read_it(monkeypatch) -> None:
    def script(outage: Outage) -> None:
        start_after = log_reader.LogReader.start_after

        def kill_and_start(*args) -> None:
            monkeypatch.undo()
            outage.cluster.world.clock.callLater(0, outage.cluster.kill, "s2r0")
            start_after(*args)

        monkeypatch.setattr(log_reader.LogReader, "start_after", kill_and_start)
        outage.change_leader()
        outage.run.wait("the failure", lambda: "s2r0" not in outage.cluster.replicas)
        outage.assert_writes_are_saved()

    run_outage(script)


def test_deposed_uploaders_last_round_lands_after_the_copy(monkeypatch) -> None:
    """It has an entry of s2 that the copy lacks, but a restore must not refuse."""

    def script(outage: Outage) -> None:
        bucket, late = outage.run.backup.bucket, []
        with monkeypatch.context() as patches:
            patches.setattr(bucket, "put", lambda *request: late.append(request))
            outage.visitor.insist("add_to_cart", outage.ann, item="A", quantity=1)
            outage.run.wait("a round", lambda: late)
            outage.run.backup.children[0].signalProcess("KILL")
            outage.cluster.kill("s2r0")
        outage.change_leader()
        outage.assert_writes_are_saved()

        bucket.put(*late[0])

        reader = outage.checker.archive
        (old,), new = reader.chains(outage.first), reader.choose()
        assert old.last_round.groups["s2"].end > new.last_round.groups["s2"].end
        assert new.contents.copy_of == outage.first

    run_outage(script)


def test_slow_copy_gives_way_to_a_full_backup_when_the_shard_returns() -> None:
    def script(outage: Outage) -> None:
        for _ in range(60):
            outage.visitor.insist("add_to_cart", outage.ann, item="A", quantity=1)
            outage.visitor.insist("remove_from_cart", outage.ann, item="A")
            outage.cluster.run_for(0.5)
        bucket = outage.run.backup.bucket
        outage.cluster.kill("s2r0")
        outage.change_leader()
        known = len(bucket.changes)
        outage.run.wait("the copy", lambda: len(bucket.changes) > known + 2)
        bucket.latency = 0.5
        outage.cluster.start("s2r0")
        outage.cluster.run_for(15)
        bucket.heal()
        wait_for_new_chain(outage.run)

        chains = outage.checker.archive.chains()
        assert chains[-2].describe() == "incomplete"
        assert not any(each.contents and each.contents.copy_of for each in chains)

    run_outage(script)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"epoch": 7}, "The data of s1 was replaced."),
        ({"term": 99}, "The data of s1 was replaced."),
        ({"epoch": None, "term": None}, "was made by an older release."),
    ],
    ids=["recovered", "another log", "older release"],
)
def test_chain_of_another_history_is_not_continued(
    monkeypatch, changes, reason
) -> None:
    take = log_reader._Tail.take

    def take_changed(tail):
        own = changes if tail.client.group.name == "s1" else {}
        return msgspec.structs.replace(take(tail), **own)

    def script(outage: Outage) -> None:
        outage.cluster.kill("s2r0")
        outage.change_leader()
        outage.assert_nothing_is_saved(reason)
        assert outage.checker.archive.chains()[-1].path == outage.first

    monkeypatch.setattr(log_reader._Tail, "take", take_changed)
    run_outage(script)


def test_chain_is_not_continued_across_a_gap_in_a_log() -> None:
    def script(outage: Outage) -> None:
        outage.cluster.kill("s2r0")
        outage.run.backup.bucket.is_down = True
        outage.change_leader()
        outage.cluster.run_for(10)  # The old uploader's holds expire.
        for _ in range(30):
            outage.write()
        outage.cluster.run_for(3)
        outage.run.backup.bucket.heal()
        outage.assert_nothing_is_saved("no longer has the entries")

    run_outage(script, log_kept=5)


def test_damaged_chain_is_copied_only_once(monkeypatch) -> None:
    def script(outage: Outage) -> None:
        bucket, name = outage.run.backup.bucket, layout.round_name(outage.first, 1)
        get = bucket.get
        monkeypatch.setattr(bucket, "get", lambda it: None if it == name else get(it))
        outage.cluster.kill("s2r0")
        outage.change_leader()
        outage.assert_nothing_is_saved(f"{name} is missing.")
        outage.cluster.run_for(15)

        later = [it for it in outage.checker.archive.chains() if it.path > outage.first]
        assert [each.describe() for each in later] == ["incomplete"]

    run_outage(script)
