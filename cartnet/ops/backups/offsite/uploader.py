"""Keeps the off-site backup up to date.

The uploader starts a backup chain with a full backup (the base), and adds a batch of
log entries (a round) every few seconds. It starts a new chain whenever one is needed.

The old chain still gets rounds while the new chain's base is uploaded. It gets none
while the new chain catches up and is completed. The newest complete chain therefore has
every write that the earlier ones have.

If a shard is down and the uploader has no chain yet, it continues a copy of the last
chain in the bucket until a full backup succeeds.
"""

from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from typing import Final

from twisted.internet.defer import Deferred, DeferredLock, FirstError, gatherResults
from twisted.internet.task import LoopingCall

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import Backoff, pause
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import Bucket, BucketError
from cartnet.ops.backups.offsite.chain import Chain, CopyNotNeeded, RetryingBucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.last_chain import find_last_chain
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.log_reader import ChainBroken, ShardSilent
from cartnet.ops.backups.offsite.lost_chains import (
    StartIndexes,
    choose_address,
    find_newest_end,
    is_of_second_server,
    list_lost,
    read_end,
)
from cartnet.ops.backups.offsite.other_shops import find_warning
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.ops.backups.offsite.pruning import prune
from cartnet.ops.backups.offsite.remedies import (
    describe_open_shop,
    describe_second_server,
)
from cartnet.ops.backups.offsite.source import Source
from cartnet.ops.errors import ToolError

CHAIN_RETRY_SECONDS_MAX: Final = 300.0
"""The longest pause before a new full backup is uploaded after repeated failures."""

CHAIN_CHECK_SECONDS: Final = 900.0
"""The longest interval between checks that the backup is still in the bucket."""

_FIRST_CHECK_SECONDS: Final = 4.0
"""The interval doubles from this, because most mistakes are made around a start."""

_POLL_SECONDS: Final = 1.0
_REPORT_SECONDS: Final = 60.0

_NOTHING_SAVED: Final = "Nothing is saved until that shard answers or is declared lost."


class Uploader:
    """Keeps a bucket up to date with a shop.

    :param report: called whenever the progress may have changed.
    :param starts: the indexes to compare with the bucket before anything is uploaded.
    """

    def __init__(
        self,
        source: Source,
        bucket: Bucket,
        configuration: Configuration,
        environment: Environment,
        report: Callable[[UploadProgress], None],
        starts: Sequence[StartIndexes] = (),
    ) -> None:
        settings = configuration.offsite
        assert settings is not None and settings.encryption_key is not None  # noqa: PT018
        self._settings = settings
        self._source = source
        self._bucket = RetryingBucket(
            bucket,
            Cipher(settings.encryption_key),
            environment,
            lambda reason: self._set_failure("bucket", reason),
            self._count_step,
        )
        self._steps = 0
        self._reader = BucketReader(bucket, self._bucket.cipher)
        self._pauses: list[Deferred[None]] = []
        self._configuration = configuration
        self._environment = environment
        self._clock = environment.clock
        self._report = report
        self._starts = starts
        self._lost_writes: str | None = None
        self._chain: Chain | None = None
        self._is_broken = False
        self._why_no_copy: str | None = None
        self._one_round = DeferredLock()
        self._failures: dict[str, str | None] = {}
        self._warnings: dict[str, str | None] = {}

    async def run(self) -> None:
        """Upload until cancelled.

        :raises LeaderChanged: once another uploader is due to take over.
        """
        loops = [*map(Deferred.fromCoroutine, (self._add_chains(), self._add_rounds()))]
        try:
            await gatherResults(loops, consumeErrors=True)
        except FirstError as first:
            first.subFailure.raiseException()
        finally:
            for loop in loops:
                loop.cancel()
            if self._chain is not None:
                self._chain.close()

    def upload_now(self) -> None:
        """End any pause before the next round, or the next attempt at a new chain."""
        for each in list(self._pauses):
            if not each.called:
                each.callback(None)

    async def _pause(self, seconds: float, *, is_silent: bool = False) -> None:
        """Wait for some seconds, or until :meth:`upload_now` is called.

        Keep reporting unless ``is_silent``, or the server would take this for a hang.
        """
        reports = LoopingCall(self._report_progress)
        reports.clock = self._clock
        if seconds > _REPORT_SECONDS and not is_silent:
            reports.start(_REPORT_SECONDS, now=False)
        ended: Deferred[None] = Deferred()
        timer = self._clock.callLater(seconds, ended.callback, None)
        self._pauses.append(ended)
        try:
            await ended
        finally:
            self._pauses.remove(ended)
            if timer.active():
                timer.cancel()
            if reports.running:
                reports.stop()

    # --- Chains ----------------------------------------------------------------------

    async def _add_chains(self) -> None:
        backoff = self._new_backoff()
        while True:
            started_at = self._environment.uptime.seconds()
            try:
                chain = await self._add_chain()
            except ShardSilent as error:
                await self._continue_last_chain(_describe(error))
            except (ApiError, ToolError) as error:
                self._set_failure("base", _describe(error))
            else:
                completed_at = self._clock.seconds()
                await self._check_key(chain)
                await self._prune(chain)
                await self._watch(chain, started_at + 3600 * self._settings.hours)
                if self._clock.seconds() - completed_at > CHAIN_RETRY_SECONDS_MAX:
                    backoff = self._new_backoff()
            await self._pause(backoff.next())

    def _new_backoff(self) -> Backoff:
        random = self._environment.random
        return Backoff(random, seconds_min=0.5, seconds_max=CHAIN_RETRY_SECONDS_MAX)

    async def _continue_last_chain(self, failure: str) -> None:
        """Keep saving the other groups while a shard prevents a full backup.

        :param failure: the message about that shard.
        """
        if self._chain is None and self._why_no_copy is None:
            self._set_failure("base", failure)
            try:
                await self._add_chain(as_copy=True)
            except ApiError, CopyNotNeeded:
                pass
            except ToolError as error:
                # Do not try again, because each attempt may copy the whole chain.
                self._why_no_copy = _describe(error)
        if self._chain is None and self._why_no_copy is not None:
            failure += f" {_NOTHING_SAVED} {self._why_no_copy}"
        elif self._is_broken:
            failure += f" {_NOTHING_SAVED}"
        self._set_failure("base", failure)

    async def _add_chain(self, *, as_copy: bool = False) -> Chain:
        shop = await self._source.shop_id()
        previous = self._chain
        if previous is None and self._starts:
            await self._compare_with_starts(shop)
        existing = await self._bucket.request(self._bucket.bucket.folders, shop)
        name = layout.next_chain(existing, self._environment.token_bytes(4))
        chain = Chain(
            f"{shop}/{name}",
            self._source,
            self._bucket,
            self._configuration,
            self._environment,
        )
        try:
            if as_copy:
                last = await self._bucket.request(find_last_chain, self._reader, shop)
                await chain.begin_as_copy(last)
            else:
                is_first = not any(map(layout.CHAIN.fullmatch, existing))
                await chain.begin(is_first=is_first)
            while not await self._switch_to(chain):
                await self._pause(self._settings.seconds)
        except BaseException:
            chain.close()
            raise
        if previous is not None and previous.rounds:
            await self._compare_chains(previous, chain)
        return chain

    async def _switch_to(self, chain: Chain) -> bool:
        """Complete a new backup chain and end the old one, if all groups answer.

        Without an old chain, only the inventory and the directory have to answer.
        """
        start_ids = tuple(each.id for each in self._starts)
        try:
            # This first round may take long. Do it outside the lock, so that the old
            # chain keeps getting its rounds meanwhile.
            with suppress(ShardSilent) if self._chain is None else nullcontext():
                await chain.add_round()
            async with self._one_round:
                await chain.complete(start_ids, is_only=self._chain is None)
                if self._chain is not None:
                    self._chain.close()
                self._chain, self._is_broken = chain, False
                self._failures.clear()
        except ApiError as error:
            self._set_failure("base", _describe(error))
            return False
        self._report_progress()
        return True

    async def _check_key(self, chain: Chain) -> None:
        """Warn if the encryption key has changed: the owner's copy may be outdated."""
        request, bucket = self._bucket.request, self._bucket.bucket
        shop, _, own = chain.path.partition("/")
        self._warnings["key"] = None
        for earlier in reversed(await request(bucket.folders, shop)):
            name = layout.contents_name(f"{shop}/{earlier}")
            if earlier < own and (contents := await request(bucket.get, name)):
                if self._bucket.cipher.is_foreign(contents):
                    self._warnings["key"] = (
                        "The previous backup was encrypted with another key. Check that"
                        " the copy of cartnet.ini that you keep off the server has the"
                        " new [backup] encryption_key, and keep the old key too."
                    )
                return

    async def _prune(self, chain: Chain) -> None:
        days = self._settings.days
        self._warnings["pruning"] = None
        try:
            await self._environment.in_thread(prune, self._reader, chain.path, days)
        except BucketError as error:
            self._warnings["pruning"] = f"Old backups cannot be deleted. {error}"
        self._report_progress()

    async def _watch(self, chain: Chain, due_at: float) -> None:
        """Wait until a new chain is needed, or until the uptime reaches ``due_at``."""
        uptime = self._environment.uptime
        began_at = check_at = uptime.seconds()
        while not self._is_broken and (now := uptime.seconds()) < due_at:
            if now >= check_at:
                await self._check_bucket(chain, now - began_at)
                interval = max(now - began_at, _FIRST_CHECK_SECONDS)
                check_at = uptime.seconds() + min(interval, CHAIN_CHECK_SECONDS)
            await pause(self._clock, _POLL_SECONDS)

    async def _check_bucket(self, chain: Chain, age: float) -> None:
        """Notice if the chain has lost an object, or if somebody else is uploading.

        :param age: the seconds since the chain was completed.
        """
        request, bucket = self._bucket.request, self._bucket.bucket
        expected = chain.object_names()  # More rounds may be added during the listing.
        listed = await request(bucket.objects, chain.path)
        stored = {each.name: each.stored_at for each in listed}
        for name in expected:
            # Some providers' listings lag behind.
            if name not in stored and await request(bucket.get, name) is None:
                self._break(chain, f"The object {name} has vanished from the bucket.")
                return
        shop, _, own = chain.path.partition("/")
        if self._lost_writes is not None:
            await self._check_lost_chains(shop)
        if completed_at := stored.get(layout.contents_name(chain.path)):
            await self._check_other_shops(shop, completed_at + age)
        names = filter(layout.CHAIN.fullmatch, await request(bucket.folders, shop))
        newest = max(names, default=own)
        # A killed or deposed uploader may leave an unfinished chain with a later name.
        contents = layout.contents_name(f"{shop}/{newest}")
        has_rival = newest > own and await request(bucket.get, contents) is not None
        self._warnings["rival"] = None
        if has_rival:
            self._warnings["rival"] = (
                f"Another server has written the chain {shop}/{newest}, so a restore"
                " may have to ask which one you want. If a copy of this shop is running"
                " somewhere, remove [backup] bucket from its configuration."
            )
        self._report_progress()

    async def _check_other_shops(self, shop: str, now: float) -> None:
        # Do not retry: another shop's objects must never hold up this shop's backup.
        with suppress(BucketError):
            self._warnings["shops"] = await self._environment.in_thread(
                find_warning, self._reader, shop, self._configuration, now
            )

    # --- Lost chains -----------------------------------------------------------------

    async def _compare_with_starts(self, shop: str) -> None:
        """Look for writes that were lost before this uploader began."""
        end = await self._bucket.request(find_newest_end, self._reader, shop)
        if end is not None and end.is_lost(self._starts):
            # Check that there has been no election, whose leader may have written it.
            await self._source.shop_id()
            name = layout.lost_name(end.path)
            # The start may have recorded the chain already, with the cause.
            if await self._bucket.request(self._bucket.bucket.get, name) is None:
                await self._bucket.put(name, b"")
        await self._check_lost_chains(shop)

    async def _compare_chains(self, previous: Chain, chain: Chain) -> None:
        """Look for writes that a shard has lost while the inventory kept running."""
        old = await self._bucket.request(read_end, self._reader, previous.path)
        new = await self._bucket.request(read_end, self._reader, chain.path)
        if old is not None and new is not None and old.is_ahead_of(new.indexes):
            await self._bucket.put(layout.lost_name(old.path), b"")
            await self._check_lost_chains(chain.path.partition("/")[0])

    async def _check_lost_chains(self, shop: str) -> None:
        lost = await self._bucket.request(list_lost, self._bucket.bucket, shop)
        if not lost:
            self._lost_writes = None
        elif await self._bucket.request(is_of_second_server, self._reader, lost[-1]):
            address = f"{self._bucket.bucket.url}/{lost[-1]}"
            self._lost_writes = describe_second_server(self._configuration, address)
        else:
            address = await self._bucket.request(choose_address, self._reader, lost[-1])
            self._lost_writes = describe_open_shop(self._configuration, address)

    # --- Rounds ----------------------------------------------------------------------

    async def _add_rounds(self) -> None:
        # PostgreSQL has no rounds, and their reports would hide a hang.
        while self._configuration.engine is None:
            due_at = self._clock.seconds() + self._settings.seconds
            async with self._one_round:
                if self._chain is not None and not self._is_broken:
                    await self._add_round(self._chain)
            # Without a chain, reports would hide a full backup that hangs.
            is_silent = self._chain is None or self._is_broken
            seconds = max(0.0, due_at - self._clock.seconds())
            await self._pause(seconds, is_silent=is_silent)

    async def _add_round(self, chain: Chain) -> None:
        try:
            await chain.add_round()
        except ApiError as error:
            self._set_failure("round", _describe(error))
        except ChainBroken as error:
            self._break(chain, str(error))
        else:
            if not self._is_broken:
                self._set_failure("round", None)

    def _break(self, chain: Chain, reason: str) -> None:
        self._is_broken = True
        chain.close()
        self._set_failure("round", f"{reason} A new full backup is being made.")

    # --- Progress --------------------------------------------------------------------

    def _count_step(self) -> None:
        self._steps += 1
        self._report_progress()

    def _set_failure(self, step: str, reason: str | None) -> None:
        self._failures[step] = reason
        self._report_progress()

    def _report_progress(self) -> None:
        chain = self._chain
        failures = (self._failures.get(step) for step in ("bucket", "base", "round"))
        warnings = (*(chain.warnings if chain else ()), *self._warnings.values())
        self._report(
            UploadProgress(
                chain.uploaded_at if chain else None,
                chain.path if chain else None,
                next(filter(None, failures), None),
                tuple(filter(None, warnings)),
                chain.rounds if chain else 0,
                self._steps,
                self._lost_writes,
            )
        )


def _describe(error: ApiError | ToolError) -> str:
    text = error.message if isinstance(error, ApiError) else str(error)
    return text if text.endswith(".") else f"{text}."
