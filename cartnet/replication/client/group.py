"""Reach a group: find its leader, retry what is safe to retry, say what is known."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import CancelledError, Deferred, fail, succeed
from twisted.internet.task import deferLater
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    ANSWER_GRACE_SECONDS,
    CALLS_PER_GROUP_MAX,
    RETRY_SECONDS_MAX,
    RETRY_SECONDS_MIN,
)
from cartnet.replication.client.dial import dialler
from cartnet.replication.client.link import LinkLostError, UnansweredError
from cartnet.replication.client.members import Members
from cartnet.replication.client.outcome import Next, Outcome
from cartnet.replication.client.watch import Feed, Watch
from cartnet.replication.rpc.replies import Reply
from cartnet.replication.rpc.requests import encode_request
from cartnet.shop.api.arguments import told_to
from cartnet.shop.api.definitions import READS

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.base.environment import Seams
    from cartnet.replication.client.link import Link
    from cartnet.replication.client.watch import Arguments
    from cartnet.replication.cluster.membership_view import Book
    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.rpc.handshake import Purpose


class _Errand(msgspec.Struct):
    """One call, however often it is sent; see :meth:`GroupClient.call`."""

    call: str
    args: Arguments
    session: str | None
    key: str | None
    stale: bool
    resend: bool
    deadline: float


class GroupClient:
    """How one process (or one replica) calls another group.

    Connections are made when they are first needed, prove the cluster's secret, and
    are shared by all calls, which are pipelined on them.

    :ivar group: whom it calls.

    :param cluster: the cluster's name, and
    :param secrets: its secret (``b""`` without one), which both sides prove to know,
        and any other that it has for now.
    :param name: who calls, for the other side's log: a replica's name or a tool's.
    :param request_timeout: seconds a call is tried for, unless it says otherwise.
    :param purpose: what for (:class:`cartnet.replication.rpc.handshake.Identity`).
    :param book: says who the members are by now; without one they never change.
    """

    def __init__(
        self,
        group: Group,
        seams: Seams,
        cluster: str,
        secrets: tuple[bytes, ...],
        name: str,
        request_timeout: float,
        purpose: Purpose = "client",
        book: Book | None = None,
    ) -> None:
        self.group = group
        self._clock = seams.clock
        self._random = seams.random
        self._request_timeout = request_timeout
        self._members = Members(
            group, seams, dialler(seams, cluster, secrets, name, group, purpose), book
        )
        self._under_way = 0
        # In the order in which they came; dicts, since sets have none.
        self._pauses: dict[Deferred[None], None] = {}
        self._watches: dict[Watch, None] = {}
        self._stopped = False

    @property
    def leader(self) -> str | None:
        """The name of the member that is taken for the leader, if any."""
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
        """Have the group's leader (any member, if ``stale``) do a call.

        While there is no leader the call is held, and sent again where it was
        certainly not done; where that is unknown only if ``resend``: a read, or a
        write with a ``key`` that the log remembers, or one that may be done twice.

        :param deadline: when to give up, by the injected clock; nothing is sent after
            it, an answer under way is awaited ``ANSWER_GRACE_SECONDS`` longer.
        :return: fires with the ``ok`` of the answer. Fails with :class:`Refused`: the
            group's own refusal; ``unavailable`` if certainly nothing was done by the
            deadline (or there was nothing to do but read), else ``timeout``;
            ``overloaded`` if too many calls are under way.
        """
        if self._under_way >= CALLS_PER_GROUP_MAX:
            too_many = f"too many calls to {self.group.name} are under way"
            return fail(Refused("overloaded", too_many))
        now = self._clock.seconds()
        if deadline is None:
            deadline = now + self._request_timeout
        errand = _Errand(call, args, session, key, stale, resend, deadline)
        link = self._members.link(stale)
        if link is None or link.full or now >= deadline or self._stopped:
            return Deferred.fromCoroutine(self._insist(errand))
        # Nearly always the first answer is good, and a coroutine would cost more than
        # all the rest.
        sent = self._send(errand, link, now)
        self._under_way += 1
        return sent.addBoth(self._first_answered, errand, link)

    def _send(self, errand: _Errand, link: Link, now: float) -> Deferred[Reply]:
        request_id = next(self._members.ids)
        line = encode_request(
            request_id,
            errand.call,
            told_to(link.speaks, errand.args),
            session=errand.session,
            key=errand.key,
            stale=errand.stale,
        )
        expires_at = errand.deadline + ANSWER_GRACE_SECONDS
        return link.send(request_id, line, now, expires_at, errand.resend)

    def _first_answered(
        self, reply: Reply | Failure, errand: _Errand, link: Link
    ) -> msgspec.Raw | Deferred[msgspec.Raw]:
        self._under_way -= 1
        if isinstance(reply, Reply) and reply.ok is not None:
            self._members.release()
            return reply.ok
        sent = succeed(reply) if isinstance(reply, Reply) else fail(reply)
        return Deferred.fromCoroutine(self._insist(errand, link, sent))

    async def _insist(
        self,
        errand: _Errand,
        link: Link | None = None,
        sent: Deferred[Reply] | None = None,
    ) -> msgspec.Raw:
        """Send as often as it takes; ``sent`` is a first sending, by ``link``."""
        outcome = Outcome(
            self.group.name,
            resend=errand.resend,
            keyed=errand.key is not None,
            reads=errand.call in READS,
        )
        pause = RETRY_SECONDS_MIN
        self._under_way += 1
        try:
            while link := link or await self._link(errand.stale, errand.deadline):
                sent = sent or self._send(errand, link, self._clock.seconds())
                try:
                    reply = await sent
                except (LinkLostError, UnansweredError):
                    then = outcome.lost()
                else:
                    if reply.error is None:
                        assert reply.ok is not None
                        return reply.ok
                    if reply.error.code == "not_leader":
                        leader = reply.error.details.get("leader")
                        self._members.denied(link.name, leader)
                    then = outcome.refused(reply.error)
                if then is Next.RAISE:
                    break
                if then is Next.PAUSE:
                    await self._pause(pause)
                    pause = min(2 * pause, RETRY_SECONDS_MAX)
                link = sent = None
            raise outcome.error()
        finally:
            self._under_way -= 1
            self._members.release()

    async def _link(self, stale: bool, deadline: float) -> Link | None:
        """The link to send by, as soon as there is one; None at the deadline."""
        members = self._members
        while not self._stopped and self._clock.seconds() < deadline:
            link = members.link(stale)
            if link is None:
                await members.reach(stale, deadline)
            elif link.full:
                await members.reach_slot(deadline)
            else:
                return link
        return None

    async def _pause(self, seconds: float) -> None:
        """Wait for about ``seconds``, or until this client is stopped."""
        if self._stopped:
            return
        jittered = seconds * self._random.uniform(0.5, 1.5)
        waiting: Deferred[None] = deferLater(self._clock, jittered)
        self._pauses[waiting] = None
        try:
            await waiting
        except CancelledError:
            if not self._stopped:
                raise
        finally:
            del self._pauses[waiting]

    async def call_member(
        self,
        name: str,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        timeout: float | None = None,
    ) -> msgspec.Raw:
        """Have one member do a call, whether or not it leads; once, without a retry.

        :param timeout: seconds for connection and answer together.
        :raises Refused: the member's own refusal; ``unavailable`` if it cannot be
            reached; ``timeout`` if it did not answer.
        :raises KeyError: if the group never had such a member.
        """
        link = self._members.link_to(name)
        seconds = self._request_timeout if timeout is None else timeout
        deadline = self._clock.seconds() + seconds
        if not await self._members.reach_member(link, deadline):
            address = link.member.address
            raise Refused("unavailable", f"{name} cannot be reached at {address}")
        request_id = next(self._members.ids)
        line = encode_request(request_id, call, args, session=session)
        now = self._clock.seconds()
        try:
            reply = await link.send(request_id, line, now, deadline, resend=False)
        except (LinkLostError, UnansweredError):
            raise Refused("timeout", f"{name} has not answered") from None
        if reply.error is not None:
            raise reply.error
        assert reply.ok is not None
        return reply.ok

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[Refused], None] | None = None,
    ) -> Watch:
        """Follow a feed for ever, from whichever member serves it.

        :param resume: the arguments to go on with, asked at every new source.
        :param on_event: is handed each event.
        :param on_state: is told True at a source's first event and False when it is
            lost; by default nobody is.
        :param session: whose feed it is, where it is a user's.
        :param on_end: is told that the session is none, or none any more, which ends
            the watch; by default nobody is.
        """
        watch = Watch(
            self._members,
            self._clock,
            self._random,
            Feed(call, resume, session),
            on_event,
            on_state or (lambda followed: None),
            on_end or (lambda refused: None),
        )
        self._watches = {one: None for one in self._watches if not one.stopped}
        self._watches[watch] = None
        watch.start()
        return watch

    def stop(self) -> None:
        """Close all connections and end all watches.

        Calls under way fail as if their deadline had come; nothing may be called
        after.
        """
        self._stopped = True
        for watch in self._watches:
            watch.stop()
        for pause in list(self._pauses):
            pause.cancel()
        self._members.stop()
