"""Sends calls to a group: finds its leader and retries where that is safe."""

from collections.abc import Callable
from typing import Final

import msgspec
from twisted.internet.defer import (
    CancelledError,
    Deferred,
    DeferredQueue,
    fail,
    succeed,
)
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.task import deferLater
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    RETRY_SECONDS_MAX,
    RETRY_SECONDS_MIN,
)
from cartnet.base.timeouts import gather
from cartnet.replication.client.link import Link, LinkLostError, UnansweredError
from cartnet.replication.client.member_dialer import make_dialer
from cartnet.replication.client.member_links import MemberLinks
from cartnet.replication.client.outcome import CallOutcome, RetryAction
from cartnet.replication.client.watch import Arguments, FeedRequest, Watch
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, describe_group
from cartnet.replication.rpc.call_table import CallTable
from cartnet.replication.rpc.handshake import Purpose
from cartnet.replication.rpc.replies import Reply
from cartnet.replication.rpc.requests import encode_request

CALLS_PER_GROUP_MAX: Final = 8_192
"""The most calls in flight from one process to one group. Further ones get
``overloaded``.
"""

MEMBER_REPLY_SECONDS_MAX: Final = 1.5
"""If any member can serve a call, the next member is asked as well after this long
without a reply.
"""

LEADER_WAIT_SECONDS_MAX: Final = 0.2
"""If any member can serve a call, the call waits at most this long for the leader to be
found.
"""

SILENT_MEMBER_SECONDS: Final = 10.0
"""After a member fails to reply, it is tried last for this long. This applies to calls
that any member can serve.
"""


class _PendingCall(msgspec.Struct):
    """The parameters of one call across its retries; see :meth:`GroupClient.call`."""

    call: str
    args: Arguments
    session: str | None
    key: str | None
    stale: bool
    resend: bool
    deadline: float


class GroupClient:
    """The client through which a process or replica calls a group.

    Connections are opened on first use and authenticated with the cluster's secret. All
    calls share them and are pipelined.

    :ivar group: the group to call.
    :param calls: describes the application's calls.
    :param cluster: the cluster's name.
    :param secrets: the cluster's secret (``b""`` if there is none), followed by any
        other secrets that are accepted during a rotation.
    :param name: the name of the calling replica or tool, for the server's log.
    :param request_timeout: the default number of seconds for which a call is retried.
    :param purpose: see :class:`cartnet.replication.rpc.handshake.Identity`.
    :param membership: supplies membership changes. Without it the members are fixed.
    """

    def __init__(
        self,
        group: Group,
        calls: CallTable,
        environment: Environment,
        cluster: str,
        secrets: tuple[bytes, ...],
        name: str,
        request_timeout: float,
        purpose: Purpose = "client",
        membership: MembershipView | None = None,
    ) -> None:
        self.group = group
        self._calls = calls
        self._environment = environment
        self._clock = environment.clock
        self._random = environment.random
        self._request_timeout = request_timeout
        self._members = MemberLinks(
            group,
            environment,
            make_dialer(environment, cluster, secrets, name, group, purpose),
            membership,
        )
        self._in_flight_count = 0
        # Dicts serve as ordered sets, so that stop() is deterministic.
        self._backoff_waits: dict[Deferred[None], None] = {}
        self._watches: dict[Watch, None] = {}
        self._silent_until: dict[str, float] = {}
        self._stopped = False

    @property
    def leader(self) -> str | None:
        """The name of the member that is believed to lead, if any."""
        return self._members.leader

    def call(
        self,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
        resend: bool,
        deadline: float | None = None,
    ) -> Deferred[msgspec.Raw]:
        """Send a call to the group's leader, or to any member if ``stale`` is set.

        The call waits while there is no leader, and is retried if it certainly did not
        take effect. If its outcome is unknown, it is retried only with ``resend``. Set
        ``resend`` for reads, idempotent writes, and writes with an idempotency ``key``.

        :param deadline: when to stop retrying, on the injected clock. A request that is
            in flight to a responsive member gets another ``RESPONSE_GRACE_SECONDS``.
        :return: a Deferred that fires with the reply's ``ok`` value, or fails with
            :class:`ApiError`. The error is the group's own, or ``unavailable`` if the
            call certainly had no effect, ``timeout`` if it may have had one, or
            ``overloaded`` if too many calls are in flight.
        """
        if self._in_flight_count >= CALLS_PER_GROUP_MAX:
            group = describe_group(self.group.name)
            too_many = f"too many calls to {group} are in flight; try again shortly"
            return fail(ApiError("overloaded", too_many))
        now = self._clock.seconds()
        if deadline is None:
            deadline = now + self._request_timeout
        pending = _PendingCall(call, args, session, key, stale, resend, deadline)
        link = self._members.link(stale)
        if link is None or link.is_full or now >= deadline or self._stopped:
            return Deferred.fromCoroutine(self._call_with_retry(pending))
        # Fast path: the first attempt nearly always succeeds, and a coroutine would
        # cost more than the rest of the call.
        sent = self._send(pending, link)
        self._in_flight_count += 1
        return sent.addBoth(self._on_first_reply, pending, link)

    def _send(self, pending: _PendingCall, link: Link) -> Deferred[Reply]:
        request_id = next(self._members.ids)
        line = encode_request(
            request_id,
            pending.call,
            self._calls.downgrade_arguments(
                link.peer_version, pending.call, pending.args
            ),
            session=pending.session,
            key=pending.key,
            stale=pending.stale,
        )
        return link.send(
            request_id,
            line,
            pending.deadline,
            resend=pending.resend,
            stale=pending.stale,
        )

    def _on_first_reply(
        self, reply: Reply | Failure, pending: _PendingCall, link: Link
    ) -> msgspec.Raw | Deferred[msgspec.Raw]:
        self._in_flight_count -= 1
        if isinstance(reply, Reply) and reply.ok is not None:
            self._members.release_slot()
            return reply.ok
        sent = succeed(reply) if isinstance(reply, Reply) else fail(reply)
        return Deferred.fromCoroutine(self._call_with_retry(pending, link, sent))

    async def _call_with_retry(
        self,
        pending: _PendingCall,
        link: Link | None = None,
        sent: Deferred[Reply] | None = None,
    ) -> msgspec.Raw:
        """Retry the call until it succeeds, fails permanently or reaches its deadline.

        :param sent: the result of a first attempt that was already made on ``link``.
        """
        outcome = CallOutcome(
            self.group.name,
            resend=pending.resend,
            keyed=pending.key is not None,
            reads=pending.call in self._calls.reads,
        )
        backoff_seconds = RETRY_SECONDS_MIN
        self._in_flight_count += 1
        try:
            while link := link or await self._wait_for_link(
                pending.stale, pending.deadline
            ):
                sent = sent or self._send(pending, link)
                try:
                    reply = await sent
                except LinkLostError:
                    action = outcome.record_no_reply()
                except UnansweredError:
                    action = outcome.record_no_reply(is_late=True)
                else:
                    if reply.error is None:
                        assert reply.ok is not None
                        return reply.ok
                    if reply.error.code == "not_leader":
                        leader = reply.error.details.get("leader")
                        self._members.on_not_leader(link.name, leader)
                    action = outcome.record_error(reply.error)
                if action is RetryAction.RAISE:
                    break
                if action is RetryAction.BACK_OFF:
                    await self._back_off(backoff_seconds, pending.deadline)
                    backoff_seconds = min(2 * backoff_seconds, RETRY_SECONDS_MAX)
                link = sent = None
            raise outcome.error()
        finally:
            self._in_flight_count -= 1
            self._members.release_slot()

    async def _wait_for_link(self, stale: bool, deadline: float) -> Link | None:
        """Wait for a connection that can take another call; None at the deadline."""
        members = self._members
        while not self._stopped and self._clock.seconds() < deadline:
            link = members.link(stale)
            if link is None:
                await members.wait_for_link(stale, deadline)
            elif link.is_full:
                await members.wait_for_slot(deadline)
            else:
                return link
        return None

    async def _back_off(self, seconds: float, deadline: float) -> None:
        """Sleep for ``seconds`` with jitter, but not past the deadline or a stop."""
        if self._stopped:
            return
        jittered = seconds * self._random.uniform(0.5, 1.5)
        remaining = max(0.0, deadline - self._clock.seconds())
        waiting: Deferred[None] = deferLater(self._clock, min(jittered, remaining))
        self._backoff_waits[waiting] = None
        try:
            await waiting
        except CancelledError:
            if not self._stopped:
                raise
        finally:
            del self._backoff_waits[waiting]

    async def call_member(
        self,
        name: str,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        timeout: float | None = None,
    ) -> msgspec.Raw:
        """Send a call to one member, whether or not it leads, without retrying.

        :param timeout: total seconds allowed for connecting and for the reply.
        :raises ApiError: the member's own error; ``unavailable`` if it cannot be
            reached; ``timeout`` if it did not reply.
        :raises KeyError: the group never had a member of this name.
        """
        link = self._members.link_to(name)
        seconds = self._request_timeout if timeout is None else timeout
        deadline = self._clock.seconds() + seconds
        if not await self._members.wait_for_member(link, deadline):
            raise link.unreachable_error()
        request_id = next(self._members.ids)
        args = self._calls.downgrade_arguments(link.peer_version, call, args)
        line = encode_request(request_id, call, args, session=session)
        try:
            reply = await link.send(request_id, line, deadline, is_pinned=True)
        except LinkLostError, UnansweredError:
            raise ApiError("timeout", f"{name} did not reply") from None
        if reply.error is not None:
            raise reply.error
        assert reply.ok is not None
        return reply.ok

    async def call_any_member(
        self, call: str, args: Arguments, *, deadline: float
    ) -> msgspec.Raw:
        """Send a read to one member after another, until one serves it.

        The leader is asked first, because it has applied every acknowledged write.
        After an error, the next member is tried, because a member that runs an older
        release may not know the call. The exception is ``too_large``, which every
        member would return. A slow member keeps its call after the next one is asked.

        :raises ApiError: ``unavailable`` at the deadline, ``overloaded`` or
            ``too_large``.
        """
        members, clock = self._members, self._clock
        if members.link(False) is None:
            wait_until = min(deadline, clock.seconds() + LEADER_WAIT_SECONDS_MAX)
            await members.wait_for_link(False, wait_until)
        group = describe_group(self.group.name)
        reason = f"no member of {group} can serve {call}: try again later"
        last_error = ApiError("unavailable", reason)
        backoff_seconds = RETRY_SECONDS_MIN
        unanswered: set[str] = set()
        outcomes: DeferredQueue[msgspec.Raw | ApiError] = DeferredQueue()

        async def ask(name: str, seconds: float) -> None:
            unanswered.add(name)
            outcome = await self._try_member(name, call, args, seconds)
            unanswered.remove(name)
            outcomes.put(outcome)

        while not self._stopped and clock.seconds() < deadline:
            for name in sorted(members.links, key=self._preference):
                seconds = deadline - clock.seconds()
                if seconds <= 0 or self._stopped:
                    break
                if name not in unanswered:
                    Deferred.fromCoroutine(ask(name, seconds))
                seconds = min(seconds, MEMBER_REPLY_SECONDS_MAX)
                try:
                    outcome = await outcomes.get().addTimeout(seconds, clock)
                except DeferredTimeoutError:
                    self._silent_until[name] = clock.seconds() + SILENT_MEMBER_SECONDS
                    continue
                if not isinstance(outcome, ApiError):
                    return outcome
                if outcome.code == "too_large":
                    raise outcome
                if outcome.code == "overloaded":
                    last_error = outcome
            if last_error.code == "overloaded":
                break
            if not unanswered:
                await self._back_off(backoff_seconds, deadline)
                backoff_seconds = min(2 * backoff_seconds, RETRY_SECONDS_MAX)
        raise last_error

    async def _try_member(
        self, name: str, call: str, args: Arguments, timeout: float
    ) -> msgspec.Raw | ApiError:
        try:
            return await self.call_member(name, call, args, timeout=timeout)
        except ApiError as error:
            return error

    def _preference(self, name: str) -> tuple[bool, ...]:
        """Return a sort key that puts the member most likely to reply first."""
        return (
            self._silent_until.get(name, 0.0) > self._clock.seconds(),
            not self._members.link_to(name).is_responsive,
            name != self.leader,
        )

    async def call_members(
        self, call: str, *, timeout: float
    ) -> list[msgspec.Raw | ApiError]:
        """Send a call to all current members at once, and return each one's outcome."""
        return await gather(
            [
                self._try_member(name, call, None, timeout)
                for name in self._members.links
            ]
        )

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[ApiError], None] | None = None,
    ) -> Watch:
        """Subscribe to a feed of events, switching to another replica if one fails.

        :param resume: returns the arguments to resume with; called on each
            subscription.
        :param on_event: called with each event.
        :param on_state: called with True at the first event from a replica, and with
            False when that replica is lost.
        :param session: the session token, for a feed that belongs to a user.
        :param on_end: called if the session is invalid or has ended, which ends the
            subscription.
        """
        watch = Watch(
            self._members,
            self._calls,
            self._environment,
            FeedRequest(call, resume, session),
            on_event,
            on_state or (lambda is_live: None),
            on_end or (lambda error: None),
            self._watches.pop,
        )
        self._watches[watch] = None
        watch.start()
        return watch

    def stop(self) -> None:
        """Close all connections and end all subscriptions.

        Calls in flight fail as if their deadline had passed. The client must not be
        used afterwards.
        """
        self._stopped = True
        for watch in list(self._watches):
            watch.stop()
        for pause in list(self._backoff_waits):
            pause.cancel()
        self._members.stop()
