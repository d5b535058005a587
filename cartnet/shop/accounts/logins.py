"""Login, logout and whoami, for a shard's users and the inventory's operator."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.logs.rate_limit import Ration
from cartnet.replication.objects.group import FORMING, time_at
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import staff_rules
from cartnet.shop.accounts.passwords import is_weak
from cartnet.shop.accounts.session_tokens import TOKEN_BYTES, hashed, is_of, new_token
from cartnet.shop.api.throttle import Attempt, LoginFailures
from cartnet.shop.machines.commands import CloseSession, OpenSession

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.api.dispatcher import Answering
    from cartnet.shop.api.request_context import Asked
    from cartnet.shop.machines.state import Account


class Logins:
    """Handles ``login``, ``logout`` and ``whoami``, and checks passwords.

    :param shard: the shard's name, which ``whoami`` returns, or ``None`` in the
        inventory.
    """

    def __init__(
        self,
        answering: Answering,
        passwords: Passwords,
        shard: str | None,
        logger: Logger,
    ) -> None:
        self._answering = answering
        self._passwords = passwords
        self._shard = shard
        self._failures = LoginFailures(answering.seams.clock)
        self._logger = logger
        self._ration = Ration(logger, answering.seams.clock)

    async def login(self, asked: Asked) -> object:
        """Check a username and password, and open a session.

        An unknown username takes the same time and gets the same response as a wrong
        password. Logins have no idempotency key: if the response is lost, nobody knows
        the session's token, and it simply expires.
        """
        username, password = asked.args.username, asked.args.password
        account = await self._answering.read_now(
            asked, lambda tables: accounts.find(tables, username)
        )
        if account is None and self._shard is None:
            # The operator's account is created just after the group's bootstrap. Until
            # then, do not report a correct password as wrong.
            FORMING.raise_()
        known = None if account is None else account.password_hash
        if not await self.prove(asked, known, password):
            accounts.WRONG_CREDENTIALS.raise_()
        assert known is not None
        renewed = None
        if is_weak(known) and self._answering.store.version >= versions.DESCRIBED:
            # A login is the only time that the password is available to rehash.
            renewed = await self.hash(asked, password)
        drawn = self._answering.seams.token_bytes(TOKEN_BYTES)
        token = new_token(self._answering.store.group.name, drawn, renewed or known)
        seconds = self._answering.idleness.seconds
        opened = OpenSession(username, known, hashed(token), renewed, seconds)
        try:
            await self._answering.propose(opened, asked.deadline)
        except Refused as refused:
            if refused.code != "unauthenticated":
                raise
            # The stored hash has changed, perhaps because another login rehashed it.
            return await self.login(asked)
        return {"session": token, "user": username}

    async def prove(
        self, asked: Asked, password_hash: str | None, password: str
    ) -> bool:
        """Return whether a password is correct, throttling repeated failures.

        :param password_hash: the account's hash, or None if there is no such account.
        :raises Refused: ``rate_limited`` after too many failures, or ``overloaded`` if
            the request's deadline passes first.
        """
        attempt = _attempt(asked, password_hash)
        return await self._prove(asked, attempt, password_hash, password) is not None

    async def prove_own(self, asked: Asked, account: Account, *passwords: str) -> str:
        """Return the first of ``passwords`` that is correct for a logged-in user.

        :raises Refused: as :meth:`verify_password` does, or ``forbidden`` if none is
            correct. It is not ``unauthenticated``, because the session is valid.
        """
        device = self._answering.session(asked)
        attempt = Attempt(account.username, asked.args.address, device)
        right = await self._prove(asked, attempt, account.password_hash, *passwords)
        if right is None:
            raise Refused("forbidden", "The password is wrong.")
        return right

    async def _prove(
        self, asked: Asked, attempt: Attempt, password_hash: str | None, *passwords: str
    ) -> str | None:
        allowed = partial(self._failures.check, attempt)
        allowed()
        right = None
        for password in passwords:
            verifying = self._passwords.verify(password_hash, password, allowed)
            if await self._answering.until(
                asked.deadline, Deferred.fromCoroutine(verifying), _too_busy
            ):
                right = password
                break
        is_right = right is not None
        (self._failures.succeeded if is_right else self._failures.failed)(attempt)
        if self._shard is None and (is_right or self._ration.admits()):
            self._logger.info(
                "{call} as {user} from {address}: {outcome}",
                call=asked.request.call,
                user=attempt.username,
                address=attempt.address or "an unknown address",
                outcome="ok" if is_right else "wrong password",
            )
        return right

    async def hash(self, asked: Asked, password: str) -> str:
        """Hash a password, or fail with ``overloaded`` at the request's deadline."""
        hashing = self._passwords.hash(password)
        return await self._answering.until(
            asked.deadline, Deferred.fromCoroutine(hashing), _too_busy
        )

    async def logout(self, asked: Asked) -> object:
        """End the request's session."""
        session = self._answering.session(asked)
        await self._answering.propose(CloseSession(session=session), asked.deadline)
        return {}

    async def whoami(self, asked: Asked) -> object:
        """Return the session's user and, in the inventory, their rights."""
        answer: dict[str, object] = {"shard": self._shard}
        if self._shard is None:
            session = self._answering.session(asked)
            now = self._answering.store.now()
            found = await self._answering.read(
                asked,
                lambda tables: staff_rules.find(tables, session, time_at(tables, now)),
            )
            if found is None:
                accounts.UNAUTHENTICATED.raise_()
            answer |= {"user": found.user, "rights": found.rights}
        else:
            user = self._answering.user(asked)
            answer["user"] = await self._answering.read(asked, user)
        return {**answer, "stale": True} if asked.request.stale else answer


def _attempt(asked: Asked, password_hash: str | None) -> Attempt:
    session, args = asked.request.session or "", asked.args
    known = is_of(session, password_hash or "") and password_hash is not None
    return Attempt(args.username, args.address, hashed(session) if known else None)


def _too_busy() -> Refused:
    return Refused("overloaded", "too many passwords to check: try later")
