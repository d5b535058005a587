"""Gets a stopping process's last changes into the off-site backup.

The inventory's leader does the upload, and it may run in any process.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final

from cartnet.base.errors import ApiError
from cartnet.base.limits import DRAIN_SECONDS_MAX
from cartnet.base.timeouts import gather, pause
from cartnet.replication.raft.quorum import majority

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

    from cartnet.base.environment import Environment
    from cartnet.supervisor.cluster import Cluster

LAST_UPLOAD_SECONDS_MAX: Final = 8.0
"""The longest that a stopping process waits for its last changes to be uploaded."""

_POLL_SECONDS: Final = 0.1


async def upload_last_changes(cluster: Cluster, environment: Environment) -> str | None:
    """Turn this process's clients away, and wait until the bucket has their writes.

    :return: the reason why the bucket may lack some, or None.
    """
    clock = environment.clock
    deadline = clock.seconds() + LAST_UPLOAD_SECONDS_MAX
    await gather(_drain(cluster, name, clock) for name in cluster.local_names)
    # Each leader's own clock is used, because the hosts' clocks may differ.
    asked_at: dict[str, float] = {}
    reason = no_leader = "The inventory has no leader to upload them."
    while clock.seconds() < deadline:
        statuses = await cluster.statuses(cluster.topology.inventory.names)
        leader = next((each for each in statuses if each.role == "leader"), None)
        running = sum(each.state != "dead" and not each.stopped for each in statuses)
        if leader is not None:
            if (offsite := leader.offsite) is None:
                return f"The inventory's leader, {leader.name}, has no [backup] bucket."
            if (offsite.uploaded_at or 0) > asked_at.get(leader.name, float("inf")):
                return None
            reason = offsite.failure or "The upload did not finish in time."
            try:
                time = await cluster.request_upload(leader.name)
                asked_at.setdefault(leader.name, time)
            except ApiError as error:
                if error.code == "bad_request":  # 0.7.0 uploads at its usual interval.
                    asked_at.setdefault(leader.name, environment.wall())
        elif running < majority(len(statuses)):
            return no_leader
        await pause(clock, _POLL_SECONDS)
    return reason


async def _drain(cluster: Cluster, name: str, clock: IReactorTime) -> None:
    deadline = clock.seconds() + DRAIN_SECONDS_MAX
    while clock.seconds() < deadline:
        with suppress(ApiError):
            (status,) = await cluster.statuses([name])
            if status.state == "dead" or await cluster.drain(name):
                return
        await pause(clock, _POLL_SECONDS)
