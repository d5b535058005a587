"""The uploader's interface for reading a shop, and its implementation for replicas."""

from collections.abc import Callable
from typing import Protocol

from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.offsite.log_reader import LeaderChanged, LogReader, read_log
from cartnet.ops.backups.running_shop import RunningShop, copy_groups
from cartnet.ops.errors import ToolError
from cartnet.shop.pictures.names import BUCKETS


class Source(Protocol):
    """Reads a shop's data for the off-site backup, from replicas or PostgreSQL.

    On failure, the methods raise ApiError or ToolError.
    """

    async def shop_id(self) -> str:
        """Return the inventory's group id."""

    def log_reader(self) -> LogReader | None:
        """Return a Raft log reader for a new backup, or None on PostgreSQL."""

    async def copy(self, writer: BackupWriter, logs: LogReader | None) -> None:
        """Write each group's tables to ``writer``, and have ``logs`` follow its log."""

    async def picture_names(self, on_step: Callable[[], None]) -> set[str]: ...

    async def picture(self, name: str) -> bytes | None:
        """Return a picture, or None if the shop has no intact copy."""


class ReplicaSource:
    """Reads a shop on replicas for the uploader. Implements :class:`Source`.

    It works for only one term of the inventory's leader. An uploader that is still
    running after an election therefore cannot upload entries that the new leader's
    backup chain lacks.

    :param term: that term. By default, it is the one in which the inventory first
        answers.
    """

    def __init__(self, shop: RunningShop, term: int | None = None) -> None:
        self._shop = shop
        self._term = term

    async def shop_id(self) -> str:
        end = await read_log(self._shop.inventory, self._shop.environment.clock)
        if self._term not in (None, end.term):
            raise LeaderChanged
        self._term = end.term
        if end.group_id is None:
            raise ToolError("The shop is still starting.")
        return end.group_id

    def log_reader(self) -> LogReader:
        assert self._term is not None, "shop_id() must be called first"
        return LogReader(self._shop, self._term)

    async def copy(self, writer: BackupWriter, logs: LogReader | None) -> None:
        assert logs is not None
        await copy_groups(self._shop, writer, _ignore, _ignore, logs.add_group)

    async def picture_names(self, on_step: Callable[[], None]) -> set[str]:
        names: set[str] = set()
        for each in BUCKETS:
            names.update(await self._shop.pictures.names_in(each))
            on_step()
        return names

    async def picture(self, name: str) -> bytes | None:
        return await self._shop.pictures.get(name)


def _ignore(line: str) -> None:
    pass
