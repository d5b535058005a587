"""The commands of the shard map, and the assignment of accounts to open shards."""

import pytest

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.accounts.commands import AssignShard, ReassignShard
from cartnet.shop.accounts.results import ShardAssigned
from cartnet.shop.shards.commands import (
    AddShard,
    AdoptShards,
    SetShardState,
    UpdateShard,
)
from cartnet.shop.shards.rules import all_shards
from cartnet.shop.shards.tables import ShardRow
from tests.shop.log_fixture import LogFixture

SHARDS = {"open": "s1", "closed": "s2", "lost": "s3", "joining": "s4"}


@pytest.fixture
def log() -> LogFixture:
    """A map with a shard in each state, and a second open shard, s10."""
    log = LogFixture("balancer")
    log.do(AdoptShards({name: f"{name}:1" for name in ("s10", "s1", "s2", "s3")}))
    log.do(SetShardState("s2", "closed"))
    log.do(SetShardState("s3", "lost"))
    log.do(AddShard("s4", "s4:1"))
    return log


def rows(log: LogFixture) -> dict[str, ShardRow]:
    return {row.name: row for row in log.read(all_shards)}


def outcome(log: LogFixture, command) -> str:
    """Return the rejection's code, or else the shard's state."""
    before, result = rows(log), log.do(command)
    if isinstance(result, CommandRejected):
        assert rows(log) == before
        return result.code
    return rows(log)[command.name].state


@pytest.mark.parametrize(
    ("state", "opened", "closed", "added_elsewhere"),
    [
        ("open", "open", "closed", "conflict"),
        ("closed", "open", "closed", "conflict"),
        ("joining", "joining", "conflict", "joining"),
        ("lost", "joining", "conflict", "joining"),
    ],
)
@pytest.mark.parametrize("change", range(4))
def test_transitions(log, state, opened, closed, added_elsewhere, change):
    name = SHARDS[state]
    command, expected = [
        (SetShardState(name, "open"), opened),
        (SetShardState(name, "closed"), closed),
        (SetShardState(name, "lost"), "lost"),
        (AddShard(name, "elsewhere:1"), added_elsewhere),
    ][change]

    assert [outcome(log, command), outcome(log, command)] == [expected] * 2


def test_rejections(log):
    assert outcome(log, SetShardState("s9", "closed")) == "not_found"
    assert outcome(log, SetShardState("s10", "closed")) == "closed"
    assert outcome(log, SetShardState("s1", "closed")) == "conflict"
    assert outcome(log, SetShardState("s1", "lost")) == "conflict"
    log.do(AdoptShards({"s9": ""}))
    assert outcome(log, SetShardState("s9", "open")) == "conflict"


def test_repeated_addition_does_not_reopen_a_shard(log):
    assert outcome(log, AddShard("s2", "s2:1")) == "closed"


def test_configuration_only_adds_joining_shards_to_a_started_map(log):
    before = rows(log)

    log.do(AdoptShards({"s3": "elsewhere:1", "s5": "s5:1"}))

    assert rows(log) == {**before, "s5": ShardRow("s5", "s5:1", "joining")}
    assert [*rows(log)] == ["s1", "s2", "s3", "s4", "s5", "s10"]


def test_late_update_does_not_undo_the_operators_change(log):
    opening = UpdateShard("s4", "joining", "s4:1", "id")
    assert outcome(log, opening) == "open"
    log.do(SetShardState("s4", "closed"))

    assert outcome(log, opening) == "closed"
    assert outcome(log, UpdateShard("s4", "closed", "s4:2", "id")) == "closed"
    assert rows(log)["s4"].addresses == "s4:2"


@pytest.mark.parametrize("preferred", [False, True])
@pytest.mark.parametrize("proposed", ["s2", "s3", "s4", "s9"])
def test_assignment_is_checked_when_it_is_applied(log, proposed, preferred):
    homes = {log.do(AssignShard(name, proposed, preferred)).shard for name in "abcd"}

    assert homes == ({"s2"} if preferred and proposed == "s2" else {"s1", "s10"})


def test_name_of_a_lost_shard_that_had_opened_is_not_reused(log):
    log.do(UpdateShard("s4", "joining", "s4:1", "id"))
    log.do(SetShardState("s4", "lost"))

    assert outcome(log, AddShard("s4", "elsewhere:1")) == "conflict"
    assert outcome(log, SetShardState("s4", "open")) == "joining"
    assert outcome(log, AddShard("s4", "elsewhere:1")) == "conflict"


def test_assignment_below_version_7_needs_no_map_table():
    log = LogFixture("balancer", version=6)
    log.replica.cursor.execute("DROP TABLE shards")

    assert log.do(AssignShard("ann", "s2")).shard == "s2"


def test_only_a_lost_shards_names_move(log: LogFixture) -> None:
    log.do(AssignShard("ann", "s1"))
    assert log.do(ReassignShard("ann", "s10")) == ShardAssigned("s1")

    log.do(SetShardState("s1", "lost"))
    assert log.do(AssignShard("ann", "s10")) == ShardAssigned("s1")
    for _ in range(2):
        assert log.do(ReassignShard("ann", "s10")) == ShardAssigned("s10")
    assert rows(log)["s1"].epoch == 1


def test_shard_opens_only_after_a_scan_in_its_newest_epoch(log: LogFixture) -> None:
    log.do(AssignShard("ann", "s1"))
    log.do(SetShardState("s1", "lost"))
    log.do(ReassignShard("ann", "s10"))
    log.do(AddShard("s1", "s1:2"))  # Its id was never recorded, so this is allowed.
    assert rows(log)["s1"].is_suspended

    assert outcome(log, UpdateShard("s1", "joining", "s1:2", "id")) == "joining"
    assert outcome(log, UpdateShard("s1", "joining", "s1:2", "id", 1)) == "open"
