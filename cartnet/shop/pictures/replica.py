"""Serves one inventory replica's copy of the pictures, and keeps it complete.

Two tasks run in the background. The repair task compares a hash of the names in each
bucket (a group of pictures) with the other replicas' hashes, and fetches any missing
pictures. The scrub task rereads the files, and sets damaged ones aside so that the
repair task replaces them.
"""

from bisect import bisect_right
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import IterativeSemaphore, pause
from cartnet.shop.api.dispatcher import Dispatcher, Listener
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.pictures import calls
from cartnet.shop.pictures.calls import NAMES_PER_CALL_MAX, Chunk, Digests, Names
from cartnet.shop.pictures.folder import PictureFolder
from cartnet.shop.pictures.replicated_store import ReplicatedStore

PICTURE_REPAIR_SECONDS: Final = 5.0
"""The interval at which a replica compares its pictures with those of its peers."""

PICTURE_REPAIR_BYTES_PER_SECOND: Final = 32 * 1024**2
"""The highest rate at which a replica fetches the pictures that it lacks."""

PICTURE_SCRUB_SECONDS: Final = 24 * 3600.0
"""The pause between two checks of all of a replica's pictures."""

PICTURE_SCRUB_BYTES_PER_SECOND: Final = 2 * 1024**2
"""The highest rate at which a replica rereads its pictures to find damage."""

THREADS_MAX: Final = 2


class PictureReplica(Listener):
    """One replica's part in the picture store.

    :param name: the replica's name.
    :param peers: the client through which it reaches the other members.
    """

    def __init__(
        self,
        name: str,
        folder: PictureFolder,
        peers: ReplicatedStore,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._name = name
        self._folder = folder
        self._peers = peers
        self._environment = environment
        self._logger = logger
        self._threads = IterativeSemaphore(THREADS_MAX)
        self._tasks: list[Deferred[None]] = []
        self._stopped = False
        # By peer and bucket: the peer's digest and this replica's digest, from the last
        # comparison that found nothing to fetch. The repair skips the bucket until one
        # of the two changes.
        self._compared: dict[tuple[str, str], tuple[str, str | None]] = {}
        self._fetched_count = 0

    def serve(self, dispatcher: Dispatcher) -> None:
        """Register the handlers of the internal calls."""
        dispatcher.listeners.append(self)
        dispatcher.serve(calls.WRITE_PICTURE, self._write)
        dispatcher.serve(calls.READ_PICTURE, self._read)
        dispatcher.serve(calls.CHECK_PICTURE, self._check_on_request)
        dispatcher.serve(calls.FIND_PICTURES, self._find)
        dispatcher.serve(calls.LIST_PICTURES, self._list)
        dispatcher.serve(calls.GET_PICTURE_DIGESTS, self._get_digests)

    def start(self) -> None:
        """Start the tasks that fetch missing pictures and look for damaged ones."""
        self._tasks = [
            Deferred.fromCoroutine(self._repeat(self.repair, PICTURE_REPAIR_SECONDS)),
            Deferred.fromCoroutine(self._repeat(self.scrub, PICTURE_SCRUB_SECONDS)),
        ]

    @override
    def stop(self) -> None:
        """Stop the background work, and close the connections to the peers."""
        self._stopped = True
        for task in self._tasks:
            task.cancel()
        self._peers.stop()

    async def _on_disk[T](self, function: Callable[..., T], *args: Any) -> T:
        try:
            async with self._threads:
                result: T = await self._environment.in_thread(function, *args)
                return result
        except OSError as error:
            raise _DiskError(self._name, error) from None

    # --- Calls -----------------------------------------------------------------------

    async def _write(self, context: RequestContext[calls.WritePicture]) -> object:
        args = context.args
        chunk = args.name, args.transfer, args.offset, args.data, args.last
        await self._on_disk(self._folder.write_chunk, *chunk)
        return {}

    async def _read(self, context: RequestContext[calls.ReadPicture]) -> Chunk:
        name, offset = context.args.name, context.args.offset
        return Chunk(await self._on_disk(self._folder.read_chunk, name, offset))

    async def _check_on_request(
        self, context: RequestContext[calls.CheckPicture]
    ) -> object:
        await self._check(context.args.name)
        return {}

    async def _find(self, context: RequestContext[calls.FindPictures]) -> Names:
        return Names(await self._on_disk(self._folder.find, context.args.names))

    async def _list(self, context: RequestContext[calls.ListPictures]) -> Names:
        names = await self._on_disk(self._folder.names_in, context.args.bucket)
        start = bisect_right(names, context.args.after or "")
        return Names(names[start : start + NAMES_PER_CALL_MAX])

    async def _get_digests(self, _: RequestContext) -> Digests:
        return Digests(await self._on_disk(self._folder.digests))

    # --- Background work -------------------------------------------------------------

    async def _repeat(
        self, step: Callable[[], Awaitable[None]], seconds: float
    ) -> None:
        last_error = None
        with suppress(CancelledError):
            await pause(self._environment.clock, PICTURE_REPAIR_SECONDS)
            while not self._stopped:
                try:
                    await step()
                    last_error = None
                except CancelledError:
                    raise
                except Exception as error:
                    if str(error) != last_error:
                        last_error = str(error)
                        self._logger.error(
                            "pictures cannot be repaired: {why}", why=last_error
                        )
                await pause(self._environment.clock, seconds)

    async def repair(self) -> None:
        """Fetch every picture that a reachable member has and this replica lacks."""
        self._fetched_count = 0
        for peer in self._peers.members:
            if peer != self._name:
                try:
                    await self._repair_from(peer)
                except _DiskError:
                    raise
                except ApiError:
                    continue  # The peer is down.
        if self._fetched_count:
            self._logger.info(
                "pictures fetched from other replicas: {count}",
                count=self._fetched_count,
            )

    async def _repair_from(self, peer: str) -> None:
        theirs = await self._peers.digests_at(peer)
        ours = await self._on_disk(self._folder.digests)
        for bucket, digest in theirs.items():
            both = digest, ours.get(bucket)
            if digest == ours.get(bucket) or self._compared.get((peer, bucket)) == both:
                continue
            missing = set(await self._peers.list_at(peer, bucket))
            missing.difference_update(
                await self._on_disk(self._folder.names_in, bucket)
            )
            if not missing:
                self._compared[peer, bucket] = both
            for name in sorted(missing):
                await self._fetch(peer, name)

    async def _fetch(self, peer: str, name: str) -> None:
        try:
            data = await self._peers.read_from(peer, name)
        except ApiError:
            # This raises if the peer is unreachable. If the peer responds, only this
            # file is at fault, and the repair continues with the next one.
            await self._peers.find_at(peer, [])
            return
        if data is not None:
            await self._on_disk(self._folder.write, name, data)
            self._fetched_count += 1
            seconds = len(data) / PICTURE_REPAIR_BYTES_PER_SECOND
            await pause(self._environment.clock, seconds)

    async def scrub(self) -> None:
        """Check every file against its hash."""
        await self._on_disk(self._folder.delete_abandoned, self._environment.wall())
        buckets = list(await self._on_disk(self._folder.digests))
        # Use a random order, so that even a replica that restarts often checks every
        # bucket sooner or later.
        self._environment.random.shuffle(buckets)
        for bucket in buckets:
            for name in await self._on_disk(self._folder.names_in, bucket):
                seconds = await self._check(name) / PICTURE_SCRUB_BYTES_PER_SECOND
                await pause(self._environment.clock, seconds)

    async def _check(self, name: str) -> int:
        """Set a picture aside if it is damaged, and otherwise return its size."""
        size = await self._on_disk(self._folder.check, name)
        if size is None:
            self._logger.warn(
                "{path} is damaged, and will be replaced from another replica",
                path=str(self._folder.file(name)),
            )
        return size or 0


class _DiskError(ApiError):
    """This replica's own disk failed."""

    def __init__(self, replica: str, error: OSError) -> None:
        super().__init__("unavailable", f"{replica}: {error.strerror or 'disk error'}")
