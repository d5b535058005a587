"""Gets a stopping process's last changes into the off-site backup.

The inventory's leader does the upload, and it may run in any process.
"""

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import DRAIN_SECONDS_MAX
from cartnet.base.timeouts import gather, pause
from cartnet.replication.raft.quorum import majority
from cartnet.supervisor.cluster import Cluster

MISSED_UPLOAD: Final = "last-upload-missed"
"""The file that is in the data folder from a stop until the bucket has its changes."""

MISSED_UPLOAD_WARNING: Final = (
    "The last stop did not finish its upload, so the off-site backup may lack the last"
    " changes. Keep the data folder until the running shop has completed an upload."
)

_FIRST_STEP_SECONDS: Final = 8.0
_NEXT_STEP_SECONDS: Final = 30.0
_REPLICAS_STOP_SECONDS: Final = 6
_DEFAULT_STOP_SECONDS: Final = 120

_POLL_SECONDS: Final = 0.1


async def upload_last_changes(
    cluster: Cluster, environment: Environment, data: Path
) -> str | None:
    """Turn this process's clients away, and wait while their writes are being uploaded.

    :return: the reason why the bucket may lack some, or None.
    """
    with suppress(OSError):  # Write the marker first, in case the process is killed.
        (data / MISSED_UPLOAD).touch()
    clock = environment.real_clock
    progress: tuple[str, int, int] | None = None
    limit = clock.seconds() + _stop_seconds_max() - _REPLICAS_STOP_SECONDS
    deadline = clock.seconds() + _FIRST_STEP_SECONDS
    await gather(_drain(cluster, name, clock) for name in cluster.local_names)
    # Each leader's own clock is used, because the hosts' clocks may differ.
    asked_at: dict[str, float] = {}
    reason = no_leader = "The inventory has no leader to upload them."
    while clock.seconds() < min(deadline, limit):
        statuses = await cluster.statuses(cluster.topology.inventory.names)
        leader = next((each for each in statuses if each.role == "leader"), None)
        running = sum(each.state != "dead" and not each.stopped for each in statuses)
        if leader is not None:
            if (offsite := leader.offsite) is None:
                return f"The inventory's leader, {leader.name}, has no [backup] bucket."
            if (offsite.uploaded_at or 0) > asked_at.get(leader.name, float("inf")):
                _remove_marker(data)
                return None
            earlier, progress = progress, (leader.name, offsite.steps, offsite.rounds)
            if earlier not in (None, progress):
                deadline = clock.seconds() + _NEXT_STEP_SECONDS
            reason = offsite.failure or "The upload did not finish in time."
            with suppress(ApiError):
                time = await cluster.request_upload(leader.name)
                asked_at.setdefault(leader.name, time)
        elif running < majority(len(statuses)):
            return no_leader
        await pause(clock, _POLL_SECONDS)
    return reason


async def watch_missed_upload(
    cluster: Cluster,
    environment: Environment,
    data: Path,
    is_running: Callable[[], bool],
) -> None:
    """Remove the marker of a missed upload once a later upload is complete."""
    started_at = environment.wall()
    while is_running() and os.path.exists(data / MISSED_UPLOAD):
        statuses = await cluster.statuses(cluster.topology.inventory.names)
        times = [each.offsite.uploaded_at or 0 for each in statuses if each.offsite]
        if is_running() and max(times, default=0) > started_at:
            _remove_marker(data)
        await pause(environment.clock, 1.0)


def _remove_marker(data: Path) -> None:
    with suppress(OSError):
        (data / MISSED_UPLOAD).unlink()


def _stop_seconds_max() -> int:
    """Return the time after which the service manager kills a stopping process."""
    with suppress(KeyError, ValueError):
        return int(os.environ["CARTNET_STOP_SECONDS"])
    return _DEFAULT_STOP_SECONDS


async def _drain(cluster: Cluster, name: str, clock: IReactorTime) -> None:
    deadline = clock.seconds() + DRAIN_SECONDS_MAX
    while clock.seconds() < deadline:
        with suppress(ApiError):
            (status,) = await cluster.statuses([name])
            if status.state == "dead" or await cluster.drain(name):
                return
        await pause(clock, _POLL_SECONDS)
