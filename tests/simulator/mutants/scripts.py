"""Scripts for situations that random faults seldom produce.

A script waits for each step of its situation, and raises ``NotReached`` if one does
not occur. It does not wait for the product's reaction: the checkers judge that.
"""

import sqlite3
from collections.abc import Sequence
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.task import deferLater
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.raft.raft import Raft
from cartnet.shop.assembly.router import Router
from cartnet.verification.simulator.faults.disks import WRITES
from cartnet.verification.simulator.faults.replays import ReplayFaults
from cartnet.verification.simulator.faults.starvation import SLICES, starve
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.web.monitoring.load import SERVER_ERRORS
from tests.simulator.profiles import NotReached, ScriptedRun

SHARD = "s1"
INVENTORY = "it0"
"""The only replica of the inventory."""

ATTEMPTS_MAX = 20


# --- Steps that scripts share --------------------------------------------------------


def _raft(run: ScriptedRun, name: str) -> Raft:
    raft = run.cluster.replicas[name].raft
    assert raft is not None
    return raft


def _leader(run: ScriptedRun, other_than: str | None = None) -> str:
    """Wait until the shard has a leader, and return its name."""
    cluster = run.cluster
    run.wait("a leader", lambda: cluster.leader(SHARD) not in (None, other_than))
    return str(cluster.leader(SHARD))


def _others(run: ScriptedRun, name: str) -> list[str]:
    return [
        each
        for each in run.cluster.committed_configuration(SHARD).members
        if each != name
    ]


def _follower(run: ScriptedRun) -> str:
    return _others(run, _leader(run))[0]


def _commit_beyond(run: ScriptedRun, leader: str, index: int) -> None:
    raft = _raft(run, leader)
    run.wait(f"a commit beyond {index}", lambda: raft.commit_index > index)


def _cut_until_append(run: ScriptedRun, *, both_ways: bool) -> str:
    """Cut the leader off from its followers until it has synced a new entry.

    Customers may all be waiting for reads, so this can take several attempts.

    :param both_ways: if false, the followers still receive the entry.
    :return: the leader's name.
    """
    network = run.cluster.world.network
    for _ in range(ATTEMPTS_MAX):
        leader = _leader(run)
        raft = _raft(run, leader)
        network.cut(_others(run, leader), [leader])
        if both_ways:
            network.cut([leader], _others(run, leader))
        if _appends_soon(run, raft):
            return leader
        network.heal()
        run.cluster.run_for(0.2)
    raise NotReached("a leader appends an entry while it is cut off")


def _appends_soon(run: ScriptedRun, raft: Raft) -> bool:
    last_index = raft.log.last_index
    return run.run_until(lambda: raft.synced_index > last_index, 0.3)


def _cut_at_message(
    run: ScriptedRun, source: str, part: bytes, *, lost: tuple[str, str]
) -> None:
    """Wait until ``source`` is about to write ``part``, and cut one link then.

    :param lost: the source and the target of the link, which loses all it is given.
    """
    network = run.cluster.world.network
    hooks = network.before_write.setdefault(source, {})

    def cut(data: bytes) -> None:
        if part in data:
            del hooks[cut]
            network.cut([lost[0]], [lost[1]], "lost")

    hooks[cut] = None
    run.wait(f"{source} writes {part!r}", lambda: cut not in hooks)


def _abandon_calls(run: ScriptedRun) -> None:
    """Let the customers' current calls time out, without retries."""
    run.workload.stop()
    for device in run.workload.devices:
        device.retry_probability = 0.0
    run.cluster.run_for(6)


def _damage_follower(run: ScriptedRun, table: str, assignment: str) -> None:
    """Restart a follower after corrupting all rows of one table."""
    cluster, name = run.cluster, _follower(run)
    count = f"SELECT COUNT(*) FROM {table}"
    run.wait(
        f"{table} has rows",
        lambda: cluster.plain_cursor(name).execute(count).fetchone()[0],
    )
    cluster.kill(name)
    cluster.plain_cursor(name).execute(f"UPDATE {table} SET {assignment}")
    disk = cluster.world.hosts[name].disk
    disk.restore(disk.copy())  # The checkers now know that the file is damaged.
    cluster.start(name)


def _request(run: ScriptedRun, leader: str, call: str, **args: str) -> None:
    run.cluster.call_as_operator(leader, call, **args).addErrback(
        lambda f: f.trap(ApiError)
    )


def _ready_leader(run: ScriptedRun) -> str:
    """Wait until the shard's leader accepts a change of members."""
    leader = _leader(run)
    run.wait("members may change", lambda: _raft(run, leader).may_change)
    return leader


def _add_replica(run: ScriptedRun, leader: str) -> str:
    """Start a new replica, and ask the leader to add it."""
    member = run.cluster.add_host(SHARD)
    run.cluster.start(member.name)
    _request(run, leader, "add_replica", name=member.name, address=member.address)
    return member.name


def _add_voter(run: ScriptedRun) -> str:
    name = _add_replica(run, _ready_leader(run))
    run.wait(
        f"{name} votes",
        lambda: name in run.cluster.committed_configuration(SHARD).voters,
    )
    return name


def _log_removal_alone(run: ScriptedRun, leader: str, name: str) -> None:
    """Cut the leader off, and have it sync a removal that no follower receives."""
    raft, committed = (
        _raft(run, leader),
        run.cluster.committed_configuration(SHARD).index,
    )
    run.cluster.world.network.partition([leader], _others(run, leader))
    _request(run, leader, "remove_replica", name=name)
    run.wait(
        "the removal is synced",
        lambda: committed < raft.configurations.latest.index <= raft.synced_index,
    )


def _return_by_snapshot(run: ScriptedRun, name: str) -> None:
    """Start a stopped follower once the leader has compacted all that it has now."""
    log = _raft(run, _leader(run)).log
    last_index = log.last_index
    run.wait("the log is compacted", lambda: log.base_index > last_index)
    run.cluster.start(name)


def _depose_preferred(run: ScriptedRun) -> str:
    """Have the preferred replica follow another leader; return its name."""
    preferred, other, _ = run.cluster.committed_configuration(SHARD).members
    if _leader(run) == preferred:
        run.cluster.replicas[preferred].transfer(other)
    _commit_beyond(run, preferred, _raft(run, _leader(run, preferred)).commit_index)
    return preferred


# --- Elections and the log -----------------------------------------------------------


def reelect_with_uncommitted_entry(run: ScriptedRun) -> None:
    """A leader is elected again while only it has an entry of its previous term."""
    run.open_shop()
    leader = _cut_until_append(run, both_ways=True)
    followers = _others(run, leader)
    run.cluster.kill(leader, *followers)
    network = run.cluster.world.network
    network.heal()
    # The checkers look at every tick. Let one pass between two acknowledgements.
    network.link(followers[0], leader).delay_min = 0.05
    run.cluster.start(leader, followers[0])
    _leader(run)


def return_with_conflicting_entry(run: ScriptedRun) -> None:
    """A former leader returns with an entry that a longer log has replaced."""
    run.open_shop()
    former = _cut_until_append(run, both_ways=True)
    last_index = _raft(run, former).log.last_index
    run.cluster.kill(former)
    _commit_beyond(run, _leader(run), last_index + 2)
    run.cluster.world.network.heal()
    run.cluster.start(former)


def depose_leader_with_replicated_entry(run: ScriptedRun) -> None:
    """A leader steps down without learning that its followers have its last entry."""
    run.open_shop()
    former = _cut_until_append(run, both_ways=False)
    run.wait("it steps down", lambda: not _raft(run, former).is_leader)
    _leader(run, other_than=former)


def elect_while_preferred_is_behind(run: ScriptedRun) -> None:
    """The preferred replica campaigns first, but lacks committed entries."""
    run.open_shop()
    preferred = _depose_preferred(run)
    others = _others(run, preferred)
    last_index = _raft(run, preferred).log.last_index
    run.cluster.kill(preferred)
    _commit_beyond(run, _leader(run), last_index + 2)
    run.cluster.kill(*others)
    run.cluster.start(preferred, *others)
    _leader(run)


def split_vote(run: ScriptedRun) -> None:
    """Both followers become candidates in one term, and refuse each other."""
    run.open_shop()
    leader = _leader(run)
    one, other = _others(run, leader)
    rafts = {name: _raft(run, name) for name in (one, other)}
    run.wait(
        "neither follower lags",
        lambda: all(
            each.log.last_index == _raft(run, leader).log.last_index
            for each in rafts.values()
        ),
    )
    for source, target in ((one, other), (other, one)):
        run.cluster.world.network.link(source, target).delay_min = 0.15
    run.cluster.kill(leader)
    term = max(raft.term for raft in rafts.values())
    run.wait(
        "each has voted for itself",
        lambda: all(r.term > term and r.vote == name for name, r in rafts.items()),
    )


def separate_all_twice(run: ScriptedRun) -> None:
    """Every replica has to campaign twice without a restart in between."""
    run.open_shop()
    network = run.cluster.world.network
    for _ in range(2):
        network.heal()
        run.cluster.run_for(2)
        network.partition(
            *([name] for name in run.cluster.committed_configuration(SHARD).members)
        )
        run.cluster.run_for(2)
        run.wait("nobody leads", lambda: run.cluster.leader(SHARD) is None)


def resume_deposed_leader(run: ScriptedRun) -> None:
    """A paused leader resumes after its successor has committed entries."""
    run.open_shop()
    former = _leader(run)
    replica = run.cluster.replicas[former]
    replica.gate.inject("pause")
    run.cluster.world.network.partition([former], _others(run, former))
    _commit_beyond(run, _leader(run, former), _raft(run, former).log.last_index + 1)
    replica.gate.inject("resume")


def deafen_starved_leader(run: ScriptedRun) -> None:
    """A leader that keeps stalling hears nobody, although its heartbeats arrive."""
    run.open_shop()
    leader = _leader(run)
    starve(run.cluster, [leader], SLICES[1])
    run.cluster.world.network.cut(_others(run, leader), [leader])


def pause_only_machine(run: ScriptedRun) -> None:
    """All replicas pause together, as in a shop that has one process."""
    _pause_amid_calls(run, run.cluster.topology.names)


def pause_leading_machine(run: ScriptedRun) -> None:
    """The preferred replicas of all groups pause together."""
    groups = run.cluster.topology.groups
    _pause_amid_calls(run, [group.preference[0] for group in groups])


def _pause_amid_calls(run: ScriptedRun, names: Sequence[str]) -> None:
    """Check the balancers' responses, because the customers' retries hide failures."""
    cluster, route = run.cluster, Router.call
    errors: list[tuple[Any, ApiError]] = []
    logged_out = set()
    last_reads: dict[Router, tuple[Any, Any]] = {}

    def call(router: Router, request: Any, caller: Any) -> Deferred[object]:
        def record(failure: Failure) -> Failure:
            if failure.check(ApiError) and failure.value.code in SERVER_ERRORS:
                errors.append((request, failure.value))
            return failure

        if request.call == "logout" and request.session:
            logged_out.add(request.session)
        if request.call == "get_cart":
            last_reads[router] = request, caller
        return route(router, request, caller).addErrback(record)

    with patch.object(Router, "call", call):
        run.open_shop()
        run.wait("a cart has been read", lambda: last_reads)
        errors.clear()
        for seconds in (2, 4):
            cluster.run_for(0.5)
            # Customers leave a balancer that has paused, so give it a call of our own.
            for router, read in list(last_reads.items()):
                router.call(*read).addErrback(lambda failure: failure.trap(ApiError))
            for name in names:
                cluster.world.hosts[name].stall(seconds)
            cluster.run_for(seconds + 4)
    # Without a session, a retry cannot learn whether the first attempt took effect.
    failed = [(r.call, error) for r, error in errors if r.session not in logged_out]
    run.tally.require("L9 a pause fails no call", not failed, failed)


def transfer_from_preferred(run: ScriptedRun) -> None:
    """The preferred replica is healthy, but another one leads."""
    run.open_shop()
    _depose_preferred(run)


def transfer_with_uncommitted_entry(run: ScriptedRun) -> None:
    """A leader is told to hand over while its last entry is not committed."""
    run.open_shop()
    leader = _cut_until_append(run, both_ways=True)
    run.cluster.replicas[leader].transfer(_others(run, leader)[0])


def catch_up_by_snapshot(run: ScriptedRun) -> None:
    """A follower returns after the entries that it lacks were compacted."""
    run.open_shop()
    name = _follower(run)
    run.cluster.kill(name)
    _return_by_snapshot(run, name)


def replay_snapshot(run: ScriptedRun) -> None:
    """A follower receives a snapshot again after it has committed later entries."""
    cluster = run.cluster
    replays = ReplayFaults(Victims(cluster, cluster.random("script"), SHARD))
    catch_up_by_snapshot(run)
    run.wait(
        "a snapshot is installed",
        lambda: any("installed a snapshot" in line for line in cluster.logs.lines),
    )
    leader = _leader(run)
    for name in _others(run, leader):
        _commit_beyond(run, name, _raft(run, leader).commit_index + 5)
    replays.replay()
    replays.disarm()


# --- Disks ---------------------------------------------------------------------------


def restart_follower_often(run: ScriptedRun) -> None:
    """A follower restarts several times, while it keeps compacting its log."""
    run.open_shop()
    cluster, name = run.cluster, _follower(run)
    run.wait("a compacted log", lambda: _raft(run, name).log.base_index)
    for _ in range(4):
        cluster.run_for(0.5)
        cluster.kill(name)
        cluster.start(name)


def damage_log(run: ScriptedRun) -> None:
    """A follower starts on a log whose entries have other, but valid, timestamps."""
    run.open_shop()
    changed = "replace(CAST(command AS TEXT), '[1', '[2')"
    _damage_follower(run, "log", f"command = CAST({changed} AS BLOB)")


def damage_table(run: ScriptedRun) -> None:
    """A follower starts on a file whose accounts were changed."""
    run.open_shop()
    _damage_follower(run, "accounts", "created_at = created_at + 1")


def stall_leader_disk(run: ScriptedRun) -> None:
    """The leader applies entries that its own disk lacks, while customers search."""
    run.open_shop()
    for _ in range(4):
        leader = _leader(run)
        run.cluster.world.hosts[leader].disk.stall(0.5)
        run.cluster.run_for(0.6)


def elect_with_empty_disk(run: ScriptedRun) -> None:
    """A follower loses its disk; elections come before and after it is admitted."""
    run.open_shop()
    cluster, name = run.cluster, _follower(run)
    members = cluster.committed_configuration(SHARD).members
    log = _raft(run, _leader(run)).log
    run.wait("the log is compacted", lambda: log.base_index > 0)
    cluster.kill(*members)
    cluster.world.hosts[name].disk.wipe()
    cluster.start(*members)
    _leader(run)
    # Some mutants never admit it. The liveness checks report that.
    if run.run_until(lambda: cluster.is_fully_joined(SHARD), 3):
        cluster.kill(_leader(run))


def fail_table_write(run: ScriptedRun) -> None:
    """One write to a follower's table of carts fails."""
    run.open_shop()
    hooks = run.cluster.world.hosts[_follower(run)].disk.before

    def fail(sql: str) -> None:
        if sql.startswith(WRITES) and " carts" in sql:
            del hooks[fail]
            raise sqlite3.OperationalError("disk I/O error")

    hooks[fail] = None
    run.wait("the write has failed", lambda: fail not in hooks)


# --- Calls ---------------------------------------------------------------------------


def lose_checkout_request(run: ScriptedRun) -> None:
    """A checkout never reaches the inventory, and then the shard's leader crashes.

    The customer does not retry.
    """
    run.open_shop()
    leader = _leader(run)
    _cut_at_message(run, leader, b'"take"', lost=(leader, INVENTORY))
    _abandon_calls(run)
    run.cluster.kill(leader)


def lose_checkout_decision(run: ScriptedRun) -> None:
    """The inventory's reply to a checkout is lost, and the shard's leader crashes.

    The stock has been allocated, and the customer does not retry.
    """
    run.open_shop()
    leader = _leader(run)
    _cut_at_message(run, INVENTORY, b'"taken"', lost=(INVENTORY, leader))
    _abandon_calls(run)
    run.cluster.kill(leader)


def crash_shard_before_reply(run: ScriptedRun) -> None:
    """The whole shard crashes after replicating a write, but before replying."""
    run.open_shop()
    _cut_until_append(run, both_ways=False)
    run.cluster.run_for(0.05)
    run.cluster.kill(*run.cluster.committed_configuration(SHARD).members)
    _abandon_calls(run)


def race_for_usernames(run: ScriptedRun) -> None:
    """Two customers register each of several usernames at the same moment."""
    run.open_idle_shop()
    calls = [
        device.call(
            name,
            "create_account",
            {"username": name, "password": f"password of {device.name}"},
            key=device.new_key(),
            anonymous=True,
        )
        for name in (f"contested{number}" for number in range(8))
        for device in run.workload.devices[:2]
    ]
    run.cluster.run_until_complete(
        gatherResults([Deferred.fromCoroutine(call) for call in calls])
    )


def assign_while_shard_closes(run: ScriptedRun) -> None:
    """Usernames are proposed for a shard whose closing is not committed yet."""
    run.open_idle_shop()
    cluster, raft = run.cluster, _raft(run, "lb0")
    cluster.run_until_complete(cluster.call_as_operator("lb0", "open_shard", name="s2"))
    index = raft.log.last_index
    closing = cluster.call_as_operator("lb0", "close_shard", name="s2")
    run.wait("the closing is proposed", lambda: raft.log.last_index > index)
    if closing.called:
        raise NotReached("an uncommitted closing")
    assignments = [
        cluster.call_as_operator("lb0", "assign", username=f"late{number}")
        for number in range(8)
    ]
    cluster.run_until_complete(gatherResults([closing, *assignments]))
    cluster.run_until_complete(cluster.call_as_operator("lb0", "open_shard", name="s2"))


def leave_order_unpaid(run: ScriptedRun) -> None:
    """The last thing that any customer does is an order that is never paid."""
    run.open_idle_shop()
    run.call("add_to_cart", item="A", quantity=1)
    if run.call("checkout").response["status"] != "unpaid":
        raise NotReached("an unpaid order")


def repeat_reports_to_inventory(run: ScriptedRun) -> None:
    """The shard repeats an event report and a restock, because the replies are lost."""
    leave_order_unpaid(run)
    for call in (b'"place_events"', b'"take_back"'):
        leader = _leader(run)
        _cut_at_message(run, leader, call, lost=(INVENTORY, leader))
        run.cluster.run_for(0.05)
        run.cluster.kill(leader)
        run.cluster.world.network.heal()
        run.cluster.start(leader)


def shop_during_checkout(run: ScriptedRun) -> None:
    """A customer changes a cart during its checkout, orders again, and lists both."""
    run.open_idle_shop()
    run.call("add_to_cart", item="A", quantity=1)
    run.cluster.world.hosts[INVENTORY].disk.stall(0.5)
    device = run.workload.devices[0]
    checkout = Deferred.fromCoroutine(
        device.call(device.user, "checkout", key=device.new_key())
    )
    run.cluster.run_for(0.1)
    if checkout.called:
        raise NotReached("an undecided checkout")
    run.call("add_to_cart", item="A", quantity=2)
    run.cluster.run_until_complete(checkout)
    run.call("checkout")
    run.cluster.run_until_complete(
        device.call(device.user, "list_orders", {"limit": 1000})
    )


def check_out_at_wrong_total(run: ScriptedRun) -> None:
    """A customer confirms a total that the cart does not have."""
    run.open_idle_shop()
    run.call("add_to_cart", item="A", quantity=1)
    run.call("checkout", expected_total=1)


def repeat_refused_call(run: ScriptedRun) -> None:
    """A customer repeats a refused call with the same key."""
    run.open_idle_shop()
    operation = run.call("add_to_cart", item="unknown", quantity=1)
    if operation.outcome != "refused":
        raise NotReached("a refusal")
    run.cluster.run_until_complete(run.workload.devices[0].repeat_call(operation))


def take_out_too_much_stock(run: ScriptedRun) -> None:
    """The operator lowers an item's stock by more than there is."""
    run.open_idle_shop()
    run.cluster.run_until_complete(run.workload.operator.change_stock("A", -11))


def log_in_before_operator_exists(run: ScriptedRun) -> None:
    """The operator logs in while the inventory is still hashing the first password."""
    host = run.cluster.world.hosts[INVENTORY]
    delays = iter([0.5])

    def slow_at_first(*call: Any) -> Any:
        return deferLater(host.environment.clock, next(delays, 0), *call)

    host.environment = replace(host.environment, in_thread=slow_at_first)
    run.open_shop()


# --- Members -------------------------------------------------------------------------


def change_members_too_early(run: ScriptedRun) -> None:
    """Changes are requested at the moment of an election, and two at once."""
    run.open_shop()
    former, successor = _leader(run), _follower(run)
    run.cluster.replicas[former].transfer(successor)
    run.wait("an election is won", lambda: _raft(run, successor).is_leader)
    name = _add_replica(run, successor)
    added = run.cluster.topology.member(name)
    run.cluster.run_for(0.3)  # A leader removes nobody until its peers have replied.
    leader = _ready_leader(run)
    _request(run, leader, "remove_replica", name=former)
    _request(run, leader, "add_replica", name=added.name, address=added.address)


def leave_leader_with_learner(run: ScriptedRun) -> None:
    """A leader reaches a learner, but none of the other voters."""
    run.open_shop()
    leader = _ready_leader(run)
    voters = _others(run, leader)
    name = _add_replica(run, leader)
    run.wait(
        "a learner", lambda: name in run.cluster.committed_configuration(SHARD).learners
    )
    run.cluster.world.network.partition([leader], voters)


def abandon_removal(run: ScriptedRun) -> None:
    """A leader logs a removal that nobody receives, restarts, and has to drop it."""
    run.open_shop()
    added = _add_voter(run)
    former = _ready_leader(run)
    _log_removal_alone(run, former, added)
    run.cluster.kill(former)
    run.cluster.start(former)
    _leader(run, other_than=former)
    run.cluster.world.network.heal()


def add_voter_while_follower_is_away(run: ScriptedRun) -> None:
    """A follower learns of a new voter only from a snapshot."""
    run.open_shop()
    name = _follower(run)
    run.cluster.kill(name)
    _add_voter(run)
    _return_by_snapshot(run, name)


def remove_leader_with_slow_follower(run: ScriptedRun) -> None:
    """A leader removes itself while one of the two other voters cannot sync."""
    run.open_shop()
    leader = _ready_leader(run)
    run.cluster.world.hosts[_follower(run)].disk.stall(0.5)
    _request(run, leader, "remove_replica", name=leader)
    run.wait(
        "it is removed",
        lambda: leader not in run.cluster.committed_configuration(SHARD).members,
    )


def campaign_after_own_removal(run: ScriptedRun) -> None:
    """A replica that has logged its own removal campaigns, and only one voter runs."""
    run.open_shop()
    leader = _ready_leader(run)
    followers = _others(run, leader)
    _log_removal_alone(run, leader, leader)
    run.cluster.kill(leader, *followers)
    run.cluster.world.network.heal()
    run.cluster.start(leader, followers[0])


# --- Upgrades ------------------------------------------------------------------------


def lead_old_followers(run: ScriptedRun) -> None:
    """The shard's leader has the new release, and its followers have the old one."""
    preferred, *others = run.cluster.committed_configuration(SHARD).members
    run.cluster.old_hosts.update(others)
    run.open_shop()
    run.wait("the new release leads", lambda: run.cluster.leader(SHARD) == preferred)


def return_with_old_release(run: ScriptedRun) -> None:
    """The old release is started on an empty disk after its group was upgraded."""
    run.open_shop()
    cluster, name = run.cluster, _follower(run)
    run.wait("the upgrade", lambda: cluster.replicas[name].version == versions.NEWEST)
    cluster.kill(name)
    cluster.world.hosts[name].disk.wipe()
    cluster.old_hosts.add(name)
    cluster.start(name)


def rename_during_sale(run: ScriptedRun) -> None:
    """Rename the category that a running sale names."""
    run.open_idle_shop()
    operator = run.workload.operator
    for call, args in {
        "change_item": {"item": "A", "category": "Men"},
        "put_sale": {"sale": "s", "percent": "25", "categories": ["Men"]},
        "rename_category": {"category": "Men", "to": "Gents"},
    }.items():
        sent = operator.call("operator", call, args, key=operator.new_key())
        assert run.cluster.run_until_complete(sent).outcome == "ok"
