"""Polls the status of groups while their members are upgraded."""

import contextlib
import re
from functools import partial
from typing import Any, Final

from cartnet.base import versions
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.line_clients import ErrorResponse, LineClient, NoResponse

STATUS_PAUSE_SECONDS: Final = 0.1


class GroupMonitor:
    """Queries each replica directly and checks that their digests agree."""

    def __init__(self, cluster: ProcessCluster) -> None:
        self._cluster = cluster
        self._members = {group: cluster.members(group) for group in cluster.groups}
        self._digests: dict[tuple[str, int | None], str | None] = {}

    def group_of(self, name: str) -> str:
        """Return the name of a replica's group."""
        return next(group for group in self._members if name in self._members[group])

    def wait_until_healthy(self, group: str) -> None:
        """Wait until all running members vote and have applied all earlier commits."""
        running = self._cluster.processes.keys() & set(self._members[group])
        roles = ["follower"] * (len(running) - 1) + ["leader"]
        committed: list[int] = []

        def is_healthy() -> bool:
            self._cluster.check_running()
            statuses = self._statuses(group)
            if sorted(each["role"] for each in statuses) != roles:
                return False
            committed.append(max(each["commit"] for each in statuses))
            return all(each["applied"] >= committed[0] for each in statuses)

        eventually(is_healthy, f"{group} is healthy", STATUS_PAUSE_SECONDS)

    def wait_until_upgraded(self) -> None:
        """Wait until every replica reports the newest format version."""
        for group in self._members:
            self.wait_until_healthy(group)
            newest = partial(self._is_upgraded, group)
            eventually(newest, f"{group} is upgraded", STATUS_PAUSE_SECONDS)

    def _is_upgraded(self, group: str) -> bool:
        reported = [status.get("version") for status in self._statuses(group)]
        return reported == [versions.NEWEST] * len(self._members[group])

    def _statuses(self, group: str) -> list[dict[str, Any]]:
        """Return the statuses of the members that respond.

        :raises AssertionError: two members have different digests at the same index.
        """
        statuses = []
        for name in self._members[group]:
            with (
                contextlib.suppress(NoResponse, ErrorResponse),
                LineClient(self._cluster.addresses[name]) as line,
            ):
                statuses.append(line.call("status"))
        for status in statuses:
            at = group, status["digest_index"]
            digest = self._digests.setdefault(at, status["digest"])
            assert digest == status["digest"], (at, digest, status)
        return statuses

    def wait_until_blocked_by(self, absent: str, version: int) -> None:
        """Wait until ``list`` shows that only ``absent`` still blocks an upgrade.

        Its group must be at ``version``, and all other groups at the newest one.
        """
        waiting = self._members[self.group_of(absent)]

        def listed() -> bool:
            listed_versions = {
                line.split()[0]: re.findall(r" version=(.*)", " ".join(line.split()))
                for line in self._cluster.admin_command("list").splitlines()
            }
            old = sorted(each for name in waiting for each in listed_versions.pop(name))
            return (
                old == [f"{version}", f"{version} waits for {absent}"]
                and listed_versions.keys()
                == self._cluster.addresses.keys() - set(waiting)
                and all(
                    each == [f"{versions.NEWEST}"] for each in listed_versions.values()
                )
            )

        eventually(listed, f"only {absent} blocks the upgrade", STATUS_PAUSE_SECONDS)
