"""Crashes around the log entry that raises a new group to a served format."""

import sys
from typing import Final

from cartnet.base.versions import OLDEST_SERVED
from cartnet.replication.raft.messages import Upgrade, decode_group_command
from cartnet.replication.raft.raft import Raft
from tests.simulator.profiles import ScriptedRun

MOMENTS: Final = ("elected", "appended", "committed", "applied")
"""The stages of that entry, from the leader's election until all have applied it."""

DOWN_SECONDS: Final = 3.0
"""Long enough for the other members to elect a leader and open the group."""


def crash_while_opening(run: ScriptedRun, moment: str, *, everyone: bool) -> None:
    """Cut the power of each group's leader at one moment, while customers call.

    :param everyone: whether the followers lose their power too.
    """
    cluster = run.cluster
    cluster.start()
    run.workload.start()
    waiting = [group.name for group in cluster.topology.groups]

    def list_due() -> list[str]:
        return [group for group in waiting if _find_moment(run, group) == moment]

    while waiting:
        run.wait(f"{waiting} are at the moment {moment!r}", list_due)
        for group in list_due():
            waiting.remove(group)
            leader = cluster.reachable_leader(group)
            assert leader is not None
            victims = cluster.topology.group(group).names if everyone else [leader]
            cluster.kill(*victims, power_lost=True)
            cluster.world.clock.callLater(DOWN_SECONDS, cluster.start, *victims)
    cluster.run_for(DOWN_SECONDS)
    cluster.run_until_serving()


def _find_moment(run: ScriptedRun, group: str) -> str | None:
    """Return the stage that a group is at, or None if it has no leader."""
    cluster = run.cluster
    if (leader := cluster.reachable_leader(group)) is None:
        return None
    members = [cluster.replicas[name] for name in cluster.topology.group(group).names]
    if all(each.version >= OLDEST_SERVED for each in members):
        return "applied"
    if run.checks.committed_logs[group].upgrades:
        return "committed"
    raft = cluster.replicas[leader].raft
    assert raft is not None
    return "appended" if _has_upgrade(raft) else "elected"


def _has_upgrade(raft: Raft) -> bool:
    entries = raft.log.slice(1, raft.log.last_index, sys.maxsize) or ()
    commands = (decode_group_command(bytes(entry.command)) for entry in entries)
    return any(isinstance(each, Upgrade) for each in commands)
