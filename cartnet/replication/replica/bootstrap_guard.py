"""Keeps a group that has lost all its databases from beginning again without data.

The members of such a group look like those of a new one. A replica with an empty
database therefore vetoes the bootstrap until it has searched for evidence of earlier
data, in its own folder and in the other groups. If there is any, the veto stays until
the operator overrides it. One member's veto is enough, because a bootstrap needs every
member. A veto never keeps a replica from joining a group that still exists.

If the other groups do not respond, the group may form and elect a leader, so that a new
shop's groups can start in any order. But a group accepts no data until it has an id,
and its leader assigns the id only after the other groups have answered.
"""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Final

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.manual import cite_manual
from cartnet.base.timeouts import pause
from cartnet.replication.objects.group import group_id
from cartnet.replication.replica.bootstrap import Bootstrap, Veto
from cartnet.replication.replica.driver import Driver
from cartnet.replication.storage.files import DatabaseFiles

GUARD_POLL_SECONDS: Final = 0.2
"""While a replica blocks its group's bootstrap, it waits this long before it asks the
other groups again, or looks again for the file with which the operator allows an empty
start.
"""

type FindWitness = Callable[[], Awaitable[str | None]]
"""Returns the name of another group's replica that knows of this group's data, or None.

It raises :class:`~cartnet.base.errors.ApiError` if that cannot be decided yet.
"""


class BootstrapGuard:
    """Keeps one replica from forming a new group if the group may have had data.

    :param has_lost_files: whether this process saw the replica's database disappear.
    :param expect_data: whether the configuration says that the group once had data.
    :param on_lifted: called when the veto has been lifted.
    :param on_failure: called when the disk fails.
    """

    def __init__(
        self,
        bootstrap: Bootstrap,
        driver: Driver,
        files: DatabaseFiles,
        find_witness: FindWitness,
        clock: IReactorTime,
        logger: Logger,
        on_lifted: Callable[[], None],
        on_failure: Callable[[Failure], None],
        *,
        has_lost_files: bool,
        expect_data: bool,
    ) -> None:
        self._bootstrap = bootstrap
        self._driver = driver
        self._files = files
        self._find_witness = find_witness
        self._clock = clock
        self._logger = logger
        self._on_lifted = on_lifted
        self._on_failure = on_failure
        self._has_lost_files = has_lost_files
        self._expect_data = expect_data
        self._is_new = False
        self._work: Deferred[None] | None = None

    def start(self) -> None:
        """Veto the bootstrap of an unformed group, and look for earlier data."""
        if not self._bootstrap.founders:
            self._bootstrap.veto = Veto("the other groups have not answered yet")
            self._work = Deferred.fromCoroutine(self._run())
            self._work.addErrback(self._on_error)

    def stop(self) -> None:
        if self._work is not None:
            self._work.cancel()

    def tick(self) -> None:
        """Delete the file that allows an empty start, once the group has formed.

        Otherwise the group would also start empty after a later loss of its data.
        """
        if self._bootstrap.founders and self._files.traces.may_start_empty:
            deleted = Deferred.fromCoroutine(self._delete_start_empty_file())
            deleted.addErrback(self._on_error)

    async def _delete_start_empty_file(self) -> None:
        with suppress(ApiError):  # The next tick tries again.
            if await self._driver.read_applied(group_id):
                await self._files.delete_start_empty_file()

    async def confirm_new(self) -> None:
        """Wait until the group is known to be new, or is allowed to start empty.

        The leader of a group without an id calls this.
        """
        bootstrap, obstacle = self._bootstrap, None
        try:
            while not (self._is_new or self._files.traces.may_start_empty):
                try:
                    if not bootstrap.held_reason and (evidence := await self._ask()):
                        bootstrap.held_reason = self._describe(evidence)
                except ApiError as error:
                    if obstacle != error.message:
                        obstacle = error.message
                        self._logger.info("taking no data yet: {why}", why=obstacle)
                if not self._is_new:
                    await pause(self._clock, GUARD_POLL_SECONDS)
        finally:
            bootstrap.held_reason = None

    async def _run(self) -> None:
        bootstrap, traces = self._bootstrap, self._files.traces
        evidence = None
        if not traces.may_start_empty:
            with suppress(ApiError):  # The leader asks again.
                evidence = self._find_local_evidence() or await self._ask()
        while evidence and not (bootstrap.founders or traces.may_start_empty):
            bootstrap.veto = Veto(self._describe(evidence), is_data_lost=True)
            await pause(self._clock, GUARD_POLL_SECONDS)
        bootstrap.veto = None
        self._on_lifted()

    def _find_local_evidence(self) -> str | None:
        if (trace := self._files.traces.find()) is not None:
            return f"{trace} shows that it once had data"
        if self._has_lost_files:
            return "its files were deleted while it ran"
        if self._expect_data:
            return "[cluster] expect_data says that it once had data"
        return None

    async def _ask(self) -> str | None:
        """Ask the other groups for evidence that this one had data. None if it is new.

        :raises ApiError: if they do not respond.
        """
        if (witness := await self._find_witness()) is None:
            self._is_new = True
            return None
        # Record on disk that this group once had data, because the group that told us
        # so may be down at the next start.
        await self._files.write_data_marker()
        return f"{witness} knows that it once had data"

    def _describe(self, evidence: str) -> str:
        traces, way_back = self._files.traces, "put the files back"
        if traces.find_quarantined() is not None:
            way_back = f"run `cartnet recover {traces.group}` if that file is intact"
        return (
            f"no replica has the group's data, but {evidence}. Stop cartnet, then "
            f"{way_back}, or move the data folder away and run `cartnet restore`, "
            "which rolls back all groups. Starting the group empty harms the other "
            "groups too, so read "
            f"{cite_manual('operator/repair', 'A group without data')} "
            "before you create the file "
            f"{traces.start_empty_file}"
        )

    def _on_error(self, failure: Failure) -> None:
        if not failure.check(CancelledError):
            self._on_failure(failure)
