"""Checks that the shop answers at its public URL, as customers would find it."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.store import Store
from cartnet.shop.api.errors import timed_out
from cartnet.shop.notifications.alert_rules import was_reached
from cartnet.shop.notifications.commands import RecordReachedUrl


class ShopUrlCheck:
    """Reports failures of a URL that has worked at least once.

    Some networks never let a server reach its own public address. Such a shop must
    still send its pings.

    :param request: requests ``url``, and returns why that failed, or None.
    """

    def __init__(
        self,
        url: str,
        request: Callable[[], Awaitable[str | None]],
        store: Store,
        clock: IReactorTime,
        request_timeout: float,
        logger: Logger,
    ) -> None:
        self._url = url
        self._request = request
        self._store = store
        self._clock = clock
        self._timeout = request_timeout
        self._logger = logger
        self._has_worked = self._has_logged = False

    async def run(self) -> str | None:
        """Request the URL, and return a sentence about the problem, if there is one.

        :raises ApiError: if the store cannot be read.
        """
        store, url = self._store, self._url
        failure = await self._request()
        reading = store.read(partial(was_reached, url=url))
        is_stored = await with_timeout(self._clock, self._timeout, reading, timed_out)
        self._has_worked |= is_stored or failure is None
        if not self._has_worked:
            if not self._has_logged:
                self._has_logged = True
                self._logger.info(
                    "{url} has never answered this server, so the ping does not yet "
                    "depend on it: {why}",
                    url=url,
                    why=failure,
                )
            return None
        if not is_stored:
            with suppress(ApiError):  # The next run tries again.
                storing = store.propose(RecordReachedUrl(url))
                await with_timeout(self._clock, self._timeout, storing, timed_out)
        return failure and f"{url} cannot be reached: {failure.rstrip('.')}."
