"""Writes one chain of the off-site backup, together with its pictures.

A chain is a full backup (the base), followed by batches of log entries (the rounds).
"""

import math
from collections.abc import Callable, Iterable
from contextlib import nullcontext, suppress
from functools import partial
from itertools import batched
from tempfile import SpooledTemporaryFile
from typing import Final

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.disk_room import DiskRoom, NoRoom
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import Backoff, gather, pause
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import BackupWriter, archive_in, mentioned_pictures
from cartnet.ops.backups.guarded_file import GuardedFile
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket, BucketError
from cartnet.ops.backups.offsite.encryption import SALT_BYTES, Cipher
from cartnet.ops.backups.offsite.last_chain import LastChain, ObjectCopy
from cartnet.ops.backups.offsite.layout import BaseContents, Origin, Round
from cartnet.ops.backups.offsite.log_reader import ChainBroken, ShardSilent
from cartnet.ops.backups.offsite.source import Source
from cartnet.ops.errors import ToolError

BASE_PART_BYTES: Final = 2 * 1024 * 1024
"""A full backup is uploaded to the bucket in parts of this size."""

BUCKET_RETRY_SECONDS_MAX: Final = 5.0
"""The longest pause before a failed request to a bucket is repeated."""

_PICTURES_AT_ONCE: Final = 4
_COPIES_AT_ONCE: Final = 8

_SHARD_CHECK_SECONDS: Final = 10.0
"""The interval between checks that a shard is still down, while a chain is copied."""


class CopyNotNeeded(Exception):
    """All shards answer again, so a full backup can be made instead of a copy."""


class RetryingBucket:
    """Uses a bucket from a thread, and repeats each request until it succeeds.

    :param on_failure: called with the reason for each failure, and with None when a
        retry succeeds.
    :param on_step: called whenever an object is stored, or more of the shop is read.
    """

    def __init__(
        self,
        bucket: Bucket,
        cipher: Cipher,
        environment: Environment,
        on_failure: Callable[[str | None], None],
        on_step: Callable[[], None],
    ) -> None:
        self.on_step = on_step
        self.bucket = bucket
        self.cipher = cipher
        self._environment = environment
        self._on_failure = on_failure

    async def request[T](self, method: Callable[..., T], *args: object) -> T:
        """Call one of the bucket's methods."""
        backoff = Backoff(
            self._environment.random,
            seconds_min=0.25,
            seconds_max=BUCKET_RETRY_SECONDS_MAX,
        )
        has_failed = False
        try:
            while True:
                try:
                    result: T = await self._environment.in_thread(method, *args)
                except BucketError as error:
                    has_failed = True
                    self._on_failure(str(error))
                else:
                    return result
                await pause(self._environment.clock, backoff.next())
        finally:
            if has_failed:
                self._on_failure(None)

    async def put(self, name: str, data: bytes, *, compress: bool = True) -> None:
        """Encrypt and store an object. Every attempt sends the same bytes."""
        salt = self._environment.token_bytes(SALT_BYTES)
        encrypt = partial(self.cipher.encrypt, name, data, salt, compress=compress)
        encrypted = await self._environment.in_thread(encrypt)
        await self.request(self.bucket.put, name, encrypted)
        self.on_step()


class Chain:
    """A full backup in the bucket (the base), and the log entries that follow it.

    The chain can be restored once :meth:`begin` or :meth:`begin_as_copy` has run, and
    then :meth:`complete`.

    :ivar path: the chain's folder in the bucket, in the form ``SHOP/CHAIN``.
    :ivar uploaded_at: the chain has every write that was acknowledged before this Unix
        time. For a copy of another chain, it is None until all groups have answered.
    :ivar rounds: the number of rounds that have been uploaded.
    :ivar warnings: messages about data that is missing from the full backup.
    """

    def __init__(
        self,
        path: str,
        source: Source,
        bucket: RetryingBucket,
        configuration: Configuration,
        environment: Environment,
    ) -> None:
        self.path = path
        self.uploaded_at: float | None = None
        self.warnings: list[str] = []
        self._source = source
        self._bucket = bucket
        self._configuration = configuration
        self._environment = environment
        self._logs = source.log_reader()
        self._holding: Deferred[None] | None = None
        self._parts = self.rounds = self._time = 0
        self._is_complete = False
        self._copy_of: str | None = None
        self._group_ids: dict[str, str] = {}
        self._pictures: set[str] = set()
        self._stored_pictures: set[str] = set()

    async def begin(self, *, is_first: bool) -> None:
        """Upload the full backup (the base) and the pictures.

        :param is_first: whether the shop has no other chain in the bucket.
        """
        self._start_holding_logs()
        try:
            # Copy into a temporary file first. A replica serves only one copy at a
            # time, so a slow bucket must not keep it busy.
            with SpooledTemporaryFile(BASE_PART_BYTES) as file:
                room = DiskRoom(
                    "A full backup's temporary copy", self._configuration.data
                )
                origin = await self._copy_into(GuardedFile(file, room, BASE_PART_BYTES))
                room.check()
                if is_first:
                    await self._record_origin(origin)
                file.seek(0)
                while part := file.read(BASE_PART_BYTES):
                    self._parts += 1
                    name = layout.part_name(self.path, self._parts)
                    await self._bucket.put(name, part, compress=False)
        except NoRoom as error:
            raise ToolError(f"{error}.") from None
        except OSError as error:
            raise ToolError(
                "A full backup cannot be written to the temporary folder:"
                f" {error.strerror}. Check that folder's free space and permissions."
            ) from None
        await self._list_stored_pictures()
        await self._add_pictures(await self._source.picture_names(self._bucket.on_step))

    async def begin_as_copy(self, last: LastChain) -> None:
        """Copy another chain's base and rounds, and read the logs from where it ends.

        :raises CopyNotNeeded: if no shard is down any longer.
        :raises ApiError: if the inventory or the directory does not answer.
        :raises ToolError: if that chain is damaged, or the logs do not continue it.
        """
        assert self._logs is not None
        contents, clock = last.contents, self._environment.clock
        await self._logs.resume_after(last.last_round, contents.group_ids)
        self._start_holding_logs()
        check_at = clock.seconds()
        for batch in batched(
            last.list_copies(self.path), _COPIES_AT_ONCE, strict=False
        ):
            if clock.seconds() >= check_at:
                if not await self._logs.has_silent_shard():
                    raise CopyNotNeeded
                check_at = clock.seconds() + _SHARD_CHECK_SECONDS
            await gather(map(self._copy_object, batch))
        self._copy_of, self._group_ids = last.path, contents.group_ids
        self._parts, self.rounds = contents.parts, last.rounds
        self._pictures.update(contents.pictures)
        await self._list_stored_pictures()

    async def complete(self, start_ids: tuple[str, ...], *, is_only: bool) -> None:
        """Upload the entries since the base, and then the base's table of contents.

        The chain can then be restored. Nothing may be uploaded to another chain during
        this call.

        :param start_ids: the ids of the ``StartIndexes`` that are older than the chain.
        :param is_only: whether the uploader has no other chain that could be further
            ahead. Only then may this chain be completed while a shard is down.
        :raises ApiError: after a temporary failure. The call may be repeated.
        """
        # Upload no-op entries too. If the previous chain had any entry that this one
        # lacks, a restore could not tell which of the two chains is the right one.
        with suppress(ShardSilent) if is_only else nullcontext():
            await self.add_round(even_no_ops=True)
        contents = BaseContents(
            self._configuration.topology.cluster,
            self._parts,
            self.rounds,
            tuple(sorted(self._pictures)),
            self._time,
            self._group_ids,
            start_ids,
            self._copy_of,
        )
        name = layout.contents_name(self.path)
        await self._bucket.put(name, msgspec.json.encode(contents))
        self._is_complete = True

    async def add_round(self, *, even_no_ops: bool = False) -> None:
        """Upload the log entries that the groups have added since the last upload.

        :raises ApiError: if a group does not answer. If that group is a shard, the
            other groups' entries have still been uploaded.
        :raises ChainBroken: if the chain cannot be continued, so that a new full backup
            is needed.
        """
        if self._logs is not None:
            started_at = self._environment.wall()
            await self._logs.read_round(self._upload_round, even_no_ops=even_no_ops)
            self.uploaded_at = started_at

    def object_names(self) -> list[str]:
        """Return the names of the objects that this complete chain has uploaded."""
        return layout.chain_names(self.path, self._parts, self.rounds)

    def close(self) -> None:
        """Stop making the replicas keep log entries for this chain."""
        if self._holding is not None:
            self._holding.cancel()

    def _start_holding_logs(self) -> None:
        if self._logs is not None:
            self._holding = Deferred.fromCoroutine(self._logs.keep_holding_logs())
            self._holding.addErrback(lambda failure: failure.trap(CancelledError))

    async def _list_stored_pictures(self) -> None:
        stored = await self._bucket.request(
            self._bucket.bucket.objects, layout.PICTURES
        )
        self._stored_pictures = {each.name for each in stored}

    async def _copy_object(self, copy: ObjectCopy) -> None:
        data, pictures = await self._bucket.request(copy.read)
        await self._bucket.put(copy.name, data, compress=not copy.is_compressed)
        self._pictures.update(pictures)

    async def _copy_into(self, file: GuardedFile) -> Origin:
        self.uploaded_at = self._environment.wall()
        with archive_in(file) as archive:
            # Include the login sessions, because replaying later log entries needs
            # them. A restore removes the sessions afterwards.
            writer = BackupWriter(
                archive, credentials=True, excluded=(), on_write=self._bucket.on_step
            )
            await self._source.copy(writer, self._logs)
            self.warnings = writer.coverage.check_against(self._configuration)
            self._group_ids = writer.coverage.group_ids
            self._time = math.ceil(self._environment.wall())
            contents = writer.finish(self._configuration.topology.cluster, self._time)
        if self._logs is not None:
            self._logs.start_after(contents.groups, writer.coverage.shard_map.values())
        return Origin(writer.coverage.predecessor, writer.coverage.restored_at)

    async def _record_origin(self, origin: Origin) -> None:
        name = layout.origin_name(self.path.partition("/")[0])
        if await self._bucket.request(self._bucket.bucket.get, name) is None:
            await self._bucket.put(name, msgspec.json.encode(origin))

    async def _upload_round(self, new: Round) -> None:
        commands = new.groups[self._configuration.topology.inventory.name].commands
        try:
            pictures = await self._add_pictures(mentioned_pictures(b"".join(commands)))
        except ApiError as error:
            raise ChainBroken(f"A picture cannot be read: {error.message}.") from None
        new = replace(new, pictures=pictures, follows_contents=self._is_complete)
        name = layout.round_name(self.path, self.rounds + 1)
        await self._bucket.put(name, msgspec.json.encode(new))
        self.rounds += 1
        self._time = new.time or self._time

    async def _add_pictures(self, names: Iterable[str]) -> tuple[str, ...]:
        """Upload pictures, and return those that exist and are new to the chain."""
        new = sorted(set(names) - self._pictures)
        waiting = iter(new)

        async def upload_waiting() -> None:
            for picture in waiting:
                name = self._bucket.cipher.picture_name(picture)
                if name not in self._stored_pictures:
                    if (data := await self._source.picture(picture)) is None:
                        continue
                    await self._bucket.put(name, data, compress=False)
                self._pictures.add(picture)

        try:
            await gather(upload_waiting() for _ in range(_PICTURES_AT_ONCE))
        except BaseException:
            new.clear()  # After one upload has failed, the others must not go on.
            raise
        return tuple(picture for picture in new if picture in self._pictures)
