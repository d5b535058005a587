"""Keeps a shop closed if its files are older than its off-site backup.

The log of a single replica may lag behind the bucket. Only if the logs of a whole group
do are its files an old copy, such as a provider's snapshot. A process that runs all
voters of a group can tell that before it starts them.

Any other process tells its replicas up to which index the bucket has committed entries.
They then elect only a leader that has those entries. Raft guarantees that for every
leader anyway, so this stops no group but one of old copies.

A refusal is stored, and stands in for the bucket while that does not answer. Without
one, the shop then opens, and the uploader compares later. It also opens if the newest
chain turns out to be a clone's.
"""

import importlib
import json
import os
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple, override

from msgspec.structs import replace
from twisted.logger import Logger

from cartnet.base.logs.terminal import warn
from cartnet.config.placement import ProcessPlan
from cartnet.ops.backups.offsite.end_lookup import BucketState, look_up
from cartnet.ops.backups.offsite.layout import original_id
from cartnet.ops.backups.offsite.lost_chains import ChainEnd
from cartnet.ops.backups.offsite.remedies import describe_closed_shop
from cartnet.ops.replica_files import connect_read_only
from cartnet.replication.raft.quorum import majority
from cartnet.replication.storage import journal
from cartnet.replication.storage.database import choose_library
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.recovery import latest_configuration
from cartnet.server.refusal import Refusal, read_refusal, remove_refusal, save_refusal
from cartnet.supervisor.health import ProcessHealth
from cartnet.supervisor.lifeline import SUPERVISED
from cartnet.supervisor.periodic_check import PeriodicCheck
lazy from cartnet.ops.backups.offsite import second_server

_COMMITTED: Final = "CARTNET_COMMITTED_INDEXES"
"""The environment variable that passes the bucket's indexes to supervised children."""

_CHECK_SECONDS: Final = 1.0


class _Log(NamedTuple):
    """The end of the log in a replica's file.

    :ivar last_index: the last entry's index. The stored commit index cannot be used,
        because it lags behind the bucket after a crash.
    """

    group_id: str
    last_index: int
    voters: tuple[str, ...]

    def is_behind(self, end: ChainEnd) -> bool:
        return end.is_ahead_of({self.group_id: self.last_index})


class OldCopyGuard(PeriodicCheck):
    """Compares a starting process's files with the bucket, and explains a closed shop.

    Call :meth:`check` before the replicas start, and :meth:`start` afterwards.
    """

    failure_message = "the comparison with the off-site backup failed"

    def __init__(
        self, plan: ProcessPlan, health: ProcessHealth, logger: Logger
    ) -> None:
        super().__init__(health.environment.clock, logger)
        self._plan = plan
        self._health = health
        self._data = plan.configuration.data
        self._refusal: Refusal | None = None
        # For each group whose local files are all behind the bucket, by name: its
        # original id, and the bucket's last index.
        self._behind: dict[str, tuple[str, int]] = {}

    def check(self) -> bool:
        """Ask the bucket, and set the process's ``committed_indexes``. This blocks.

        :return: whether the bucket has answered with a chain to compare the files with.
        :raises StartError: if all files of a group are older than the bucket.
        """
        if SUPERVISED in os.environ:
            self._health.committed_indexes = json.loads(os.getenv(_COMMITTED, "{}"))
            return False
        configuration = self._plan.configuration
        name, settings = configuration.topology.inventory.name, configuration.offsite
        if not (inventory := self._read_logs().get(name)):
            return False
        shop = next(iter(inventory.values())).group_id
        stored = read_refusal(self._data, shop)
        answer = look_up(settings, shop) if settings else None
        bucket = answer or (stored.bucket if stored else None)
        if isinstance(bucket, BucketState):
            self._compare(shop, bucket, stored, is_reachable=answer is not None)
        if not self._behind:
            remove_refusal(self._data)
        self._publish()
        return isinstance(answer, BucketState)

    def _read_logs(self) -> dict[str, dict[str, _Log]]:
        """Return the logs of this process's replicas, by group and replica."""
        logs: dict[str, dict[str, _Log]] = defaultdict(dict)
        for name in self._plan.replicas:
            if log := _read_log(self._plan.database(name)):
                logs[self._plan.group_of(name).name][name] = log
        return logs

    def _compare(
        self,
        shop: str,
        bucket: BucketState,
        stored: Refusal | None,
        *,
        is_reachable: bool,
    ) -> None:
        """Note the groups whose files are all behind, or raise if one has no others."""
        configuration, end = self._plan.configuration, bucket.newest
        # Read the files again, in case another process is running and uploading them.
        logs = self._read_logs()
        inventory = logs[configuration.topology.inventory.name].values()
        if any(_has_own_history(log, bucket) for log in inventory):
            return
        behind = {
            group: files
            for group, files in logs.items()
            if files and all(log.is_behind(end) for log in files.values())
        }
        if not behind:
            return
        is_closed = any(
            all(voter in files for log in files.values() for voter in log.voters)
            for files in behind.values()
        )
        message = describe_closed_shop(configuration, end.time, bucket.address)
        self._refusal = Refusal(
            shop, bucket, message, stored.compared if stored else ""
        )
        # A replica that merely lags must not wait for the whole backup to be replayed.
        if is_closed or stored:
            save_refusal(self._data, self._refusal)
            if is_reachable and self._has_second_server(logs):
                return
        if is_closed:
            raise StartError(message)
        for group, files in behind.items():
            group_id = next(iter(files.values())).group_id
            self._behind[group] = original_id(group_id), end.indexes[group_id]

    def _has_second_server(self, logs: dict[str, dict[str, _Log]]) -> bool:
        """Return whether a clone has written the chain that the files are behind."""
        settings, refusal = self._plan.configuration.offsite, self._refusal
        assert settings is not None and refusal is not None  # noqa: PT018
        ends = {
            name: log.last_index
            for files in logs.values()
            for name, log in files.items()
            if self._plan.group_of(name).kind == "shard"
        }
        newest = refusal.bucket.newest.path
        if (compared := json.dumps([newest, ends])) == refusal.compared:
            return False
        found = second_server.detect(settings, newest, map(self._plan.database, ends))
        if found is False:
            self._refusal = replace(refusal, compared=compared)
            save_refusal(self._data, self._refusal)
        return bool(found)

    def _publish(self) -> None:
        self._health.committed_indexes = dict(self._behind.values())
        os.environ[_COMMITTED] = json.dumps(self._health.committed_indexes)

    @override
    async def _run(self) -> None:
        """Report the groups that cannot elect a leader, until each has one."""
        problems, refusal = self._health.environment.setup_problems, self._refusal
        if refusal is None:
            return
        while self._behind:
            await self._pause(_CHECK_SECONDS)
            stuck = [name for name in list(self._behind) if await self._is_stuck(name)]
            self._publish()
            if stuck and "backup_ahead" not in problems:
                problems["backup_ahead"] = (
                    f"{refusal.message} But if a host that is still down has the newer"
                    " data, simply start it. If a copy of the shop has run on other"
                    " servers, first restart cartnet on all hosts: it then opens if it"
                    " has orders or payments that the copy lacks."
                )
                save_refusal(self._data, refusal)
                warn(self._logger, problems["backup_ahead"])
        problems.pop("backup_ahead", None)
        remove_refusal(self._data)

    async def _is_stuck(self, name: str) -> bool:
        """Return whether a majority of a group runs, and none has the bucket's entries.

        A group that has a leader is not watched any longer.
        """
        cluster = self._health.cluster
        assert cluster is not None
        group = cluster.topology.group(name)
        statuses = await cluster.statuses(group.names)
        if any(each.leader for each in statuses):
            del self._behind[name]
            return False
        ends = [each.last for each in statuses if each.last]
        _, committed = self._behind[name]
        return len(ends) >= majority(len(group.voters)) and max(ends) < committed


def _has_own_history(inventory: _Log, bucket: BucketState) -> bool:
    """Return whether an inventory's log may have entries that the newest chain lacks.

    That is so if it is longer than that chain, or reaches the end of a lost chain. The
    files may then be the real shop's, and the newest chain a clone's.
    """
    is_ahead = inventory.last_index > bucket.newest.indexes.get(inventory.group_id, 0)
    return is_ahead or not all(inventory.is_behind(each) for each in bucket.lost)


def _read_log(path: Path) -> _Log | None:
    """Return the end of a file's log, or None if it is missing, new or damaged."""
    dbapi = importlib.import_module(choose_library()[0])
    try:
        with closing(connect_read_only(dbapi, path)) as connection:
            cursor = connection.cursor()
            cursor.execute("BEGIN")
            row = cursor.execute("SELECT group_id FROM machine").fetchone()
            last_index, _ = journal.last(cursor)
            voters = latest_configuration(cursor).voters
    except dbapi.Error, Damaged, OSError, UnicodeDecodeError:
        return None  # The replica reports the damage.
    if row is None or not isinstance(row[0], str) or not voters:
        return None  # The group has not been formed yet.
    return _Log(row[0], last_index, voters)
