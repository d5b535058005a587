"""Serves ``watch_inventory`` from any replica of the inventory group."""

from collections.abc import Callable
from functools import cached_property
from typing import Any, Final, override

import msgspec
from twisted.internet.interfaces import IDelayedCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS, FEED_SECONDS_MIN
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.feeds import FeedSubscription, StoreFeed
from cartnet.shop.catalogue import size
from cartnet.shop.catalogue.results import CatalogueChanges
from cartnet.shop.catalogue.rules import changes

FEED_REVISIONS_AT_ONCE_MAX: Final = 64
"""The most queries in one poll of the catalogue feed. Subscribers that are at the same
catalogue revision share a query.
"""


_encode = msgspec.json.Encoder().encode


def too_large_to_watch() -> ApiError:
    """Return the error for a subscriber that would need all of a large catalogue."""
    return ApiError(
        "too_large", "the catalogue is too large to watch as a whole: use watch_items"
    )


class _CatalogueSubscription(FeedSubscription):
    """A subscription to the catalogue, with the revision that the subscriber has.

    :ivar revision: None until the first event, unless the subscriber gave a revision to
        resume from.
    :ivar reloads: Whether the subscriber understands ``reload``. Otherwise it needs the
        whole catalogue, and can only follow a small one.
    :ivar has_first_event: Whether an event has been sent, which means that this replica
        has reached ``revision``.
    :ivar catch_up_timer: Limits the wait for this replica to catch up with
        ``revision``.
    """

    def __init__(
        self, feed: CatalogueFeed, sink: Sink, revision: int | None, reloads: bool
    ) -> None:
        super().__init__(feed, sink)
        self.reloads = reloads
        self.revision = revision
        self.has_first_event = False
        self.catch_up_timer: IDelayedCall | None = None

    @override
    def cancel(self) -> None:
        self.cancel_catch_up_timer()
        super().cancel()

    def cancel_catch_up_timer(self) -> None:
        timer, self.catch_up_timer = self.catch_up_timer, None
        if timer is not None and timer.active():
            timer.cancel()


class CatalogueFeed(StoreFeed[_CatalogueSubscription]):
    """Sends catalogue changes to subscribers as this replica applies them.

    Only a revision is kept for each subscriber, so a slow one receives merged changes.
    Subscribers at the same revision share one query and one encoded event.

    :param hidden: Whether the subscribers see hidden items.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        *,
        hidden: bool = True,
    ) -> None:
        super().__init__(store, environment, request_timeout, logger, on_fatal_error)
        self._hidden = hidden
        # The changes since each revision, cached until the next entry is applied.
        self._deltas: dict[int | None, _Delta] = {}
        self._is_retrying = False

    def subscribe(
        self, from_revision: int | None, sink: Sink, *, reloads: bool = False
    ) -> FeedSubscription:
        """Send ``sink`` all past and future changes after ``from_revision``.

        :param reloads: Whether the subscriber can follow a large catalogue.
        """
        return self._add(_CatalogueSubscription(self, sink, from_revision, reloads))

    @override
    def on_applied(self) -> None:
        self._deltas.clear()
        super().on_applied()

    @override
    async def _poll(self) -> float:
        """Send the latest changes to each subscriber whose connection is writable."""
        unknown = dict.fromkeys(
            subscription.revision
            for subscription in self.subscriptions
            if subscription.sink.writable and subscription.revision not in self._deltas
        )
        revisions = tuple(unknown)[:FEED_REVISIONS_AT_ONCE_MAX]
        if len(revisions) < len(unknown):
            self._poller.due = True
        deltas = dict(self._deltas)
        was_retrying, self._is_retrying = self._is_retrying, False
        if revisions:
            try:
                deltas.update(await self._read_deltas(revisions))
            except ApiError as error:
                if not was_retrying:
                    self._logger.info(
                        "the catalogue feed cannot read the store and will "
                        "retry: {message}",
                        message=error.message,
                    )
                self._poller.due = self._is_retrying = True
        if not self._poller.due:
            # Nothing was applied during the read, so the result is valid for later
            # polls.
            self._deltas = deltas
        for subscription in self.subscriptions:
            delta = deltas.get(subscription.revision)
            if delta is not None and subscription.sink.writable:
                self._send(subscription, delta)
        return FEED_RETRY_SECONDS if self._is_retrying else FEED_SECONDS_MIN

    async def _read_deltas(
        self, revisions: tuple[int | None, ...]
    ) -> dict[Any, _Delta]:
        found = await self._query(revisions, stale=True)
        ahead = tuple(
            [revision for revision in revisions if found[revision].is_behind(revision)]
        )
        if ahead and self._store.is_leader:
            # A subscriber may have its revision from a follower that applied an entry
            # before the leader did. So the revision is invalid only if a linearizable
            # read on the leader has not reached it either.
            found.update(await self._query(ahead, stale=False))
            for revision in ahead:
                found[revision].is_linearizable = True
        return found

    async def _query(
        self, revisions: tuple[int | None, ...], *, stale: bool
    ) -> dict[int | None, _Delta]:
        def query(tables: Tables) -> tuple[bool, list[CatalogueChanges]]:
            results = [changes(tables, each, hidden=self._hidden) for each in revisions]
            return size.is_listable(tables), results

        is_small, results = await self._read(query, stale=stale)
        found = {
            revision: _Delta(result, is_small)
            for revision, result in zip(revisions, results, strict=True)
        }
        # After these events every subscriber is at the latest revision, so cache that
        # too.
        latest = results[0].revision
        found.setdefault(
            latest, _Delta(CatalogueChanges(latest, False, (), ()), is_small)
        )
        return found

    def _send(self, subscription: _CatalogueSubscription, delta: _Delta) -> None:
        latest = delta.changes.revision
        if delta.is_behind(subscription.revision) and not delta.is_linearizable:
            if subscription.catch_up_timer is None and self._store.leader is not None:
                subscription.catch_up_timer = self._clock.callLater(
                    self._request_timeout, self._request_poll
                )
            if (
                subscription.catch_up_timer is not None
                and subscription.catch_up_timer.active()
            ):
                return
        if not (delta.is_small or subscription.reloads):
            subscription.sink.end(too_large_to_watch())
            subscription.cancel()
            return
        if subscription.revision == latest and subscription.has_first_event:
            return
        subscription.cancel_catch_up_timer()
        same = subscription.revision == latest
        event = self._empty_event(latest) if same else delta.event
        subscription.revision = latest
        subscription.has_first_event = True
        subscription.sink.send(event)

    @override
    def _keep_alive(self) -> None:
        """Send each subscriber an empty event, marked stale if no leader is known."""
        events: dict[int, bytes] = {}
        for subscription in self.subscriptions:
            revision = subscription.revision
            if not subscription.has_first_event or not subscription.sink.writable:
                continue
            assert revision is not None, "the first event sets the revision"
            event = events.get(revision)
            if event is None:
                event = events[revision] = self._empty_event(revision)
            subscription.sink.send(event)

    def _empty_event(self, revision: int) -> bytes:
        event: dict[str, Any] = {
            "revision": revision,
            "full": False,
            "items": [],
            "removed": [],
        }
        if self._store.leader is None:
            event["stale"] = True
        return _encode(event)


class _Delta:
    """The catalogue's changes since one revision, encoded at most once.

    :ivar is_small: Whether the catalogue is small after the changes.
    :ivar is_linearizable: Whether the changes come from a linearizable read. If so, a
        subscriber that claims a newer revision is wrong, and not just ahead of this
        replica.
    """

    def __init__(self, changed: CatalogueChanges, is_small: bool) -> None:
        self.is_small = is_small
        self.changes = changed
        self.is_linearizable = False

    @cached_property
    def event(self) -> bytes:
        return _encode(self.changes)

    def is_behind(self, revision: int | None) -> bool:
        """Return whether this replica is behind a subscriber that has ``revision``."""
        return revision is not None and self.changes.revision < revision
