"""Creates the operator's account, with one initial password for the whole cluster."""

from __future__ import annotations

import base64
from typing import TYPE_CHECKING, Final, ParamSpec, Protocol, TypeVar

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import Refused
from cartnet.base.timeouts import within
from cartnet.shop.accounts.rules import OPERATOR, find
from cartnet.shop.machines.inventory_commands import SetOperatorPassword

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.machines.state import Account

P = ParamSpec("P")
T = TypeVar("T")

PASSWORD_BYTES: Final = 15
"""The random bytes in a generated password, which encode to 20 characters."""


class FirstPassword(Protocol):
    """Stores a generated password so that it survives a crash.

    See :mod:`cartnet.shop.accounts.password_file`. The methods may block on the disk,
    and may raise :class:`OSError`.
    """

    def proposed(self) -> str | None:
        """Return the password that this replica proposed, if its outcome is unknown."""

    def propose(self, password: str) -> None:
        """Store a password durably before it is proposed."""

    def keep(self) -> None:
        """Publish the pending password, which has become the operator's."""

    def drop(self) -> None:
        """Discard the pending password, because another one was applied."""


class OperatorAccount:
    """Makes sure that the operator's account exists and its password can be found.

    A replica generates at most one initial password. It writes the password to disk
    before proposing it, and keeps it there until the account exists. Checking it
    against the account's hash then shows whether this replica's proposal won, even if
    the reply was lost, another leader was first, or the replica restarted.

    :param password: the configured password, or ``None`` to generate one.
    :param password_store: stores the generated password.
    """

    def __init__(
        self,
        store: Store,
        seams: Seams,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        *,
        password: str | None,
        first: FirstPassword,
    ) -> None:
        self._store = store
        self._seams = seams
        self._passwords = passwords
        self._request_timeout = request_timeout
        self._logger = logger
        self._broken = broken
        self._password = password
        self._first = first
        self._made: str | None = None
        self._settled = password is not None
        self._looking: Deferred[None] | None = None
        self._stopped = False

    async def make(self) -> None:
        """Create the account if it does not exist. Call this on the leader.

        :raises Refused: if the caller should try again.
        """
        account = await self._timely(self._store.read(_operator))
        if account is None:
            password_hash = await self._timely(self._hashed(await self._new()))
            command = SetOperatorPassword(password_hash=password_hash)
            await self._timely(self._store.propose(command))
            account = await self._timely(self._store.read(_operator))
        if account is not None:
            await self._conclude(account)

    async def renew(self) -> str | None:
        """Reset the operator's password, which ends all their sessions.

        :returns: the generated password, which also replaces the one in the password
            file, or None if the configured password was restored.
        :raises Refused: if the caller should try again.
        """
        password = self._password or self._drawn()
        command = SetOperatorPassword(await self._timely(self._hashed(password)), True)
        await self._timely(self._store.propose(command))
        if self._password is not None:
            return None
        await self._on_disk(self._first.propose, password)
        await self._on_disk(self._first.keep)
        return password

    def applied(self) -> None:
        """Check whether this replica's pending password has been decided."""
        if self._settled or self._looking is not None or self._stopped:
            return
        self._looking = Deferred.fromCoroutine(self._look())
        self._looking.addErrback(self._failed)
        if self._looking.called:
            self._looking = None
        else:
            self._looking.addBoth(self._looked)

    def stop(self) -> None:
        """Cancel any running check, and start no more."""
        self._stopped = True
        if self._looking is not None:
            self._looking.cancel()

    async def _new(self) -> str:
        """Return the password to propose, first writing a generated one to disk."""
        if self._password is not None:
            return self._password
        password = await self._of_mine()
        if password is None:
            password = self._made = self._drawn()
        self._settled = False
        await self._on_disk(self._first.propose, password)
        return password

    def _drawn(self) -> str:
        drawn = self._seams.token_bytes(PASSWORD_BYTES)
        return base64.urlsafe_b64encode(drawn).decode()

    async def _of_mine(self) -> str | None:
        """Return the password that this replica generated, even before a restart."""
        if self._made is None:
            proposed = await self._on_disk(self._first.proposed)
            # A password may have been generated while the file was being read.
            self._made = self._made or proposed
        return self._made

    async def _look(self) -> None:
        try:
            if await self._of_mine() is None:
                # Nothing is pending, unless this replica later leads and generates one.
                self._settled = True
                return
            account = await self._timely(self._store.read(_operator, stale=True))
            if account is not None:
                await self._conclude(account)
        except Refused as refused:
            # The next applied entry triggers another check.
            self._logger.info(
                "cannot see to the operator's password: {message}",
                message=refused.message,
            )

    async def _conclude(self, account: Account) -> None:
        """Publish the pending password if it matches the account, or discard it."""
        if self._settled:
            return
        password = await self._of_mine()
        if password is not None:
            verifying = self._passwords.verify(account.password_hash, password)
            if await self._timely(Deferred.fromCoroutine(verifying)):
                await self._on_disk(self._first.keep)
            else:
                await self._on_disk(self._first.drop)
        self._made = None
        self._settled = True

    def _hashed(self, password: str) -> Deferred[str]:
        return Deferred.fromCoroutine(self._passwords.hash(password))

    async def _on_disk(self, do: Callable[P, T], *args: P.args, **kw: P.kwargs) -> T:
        try:
            done: T = await self._timely(self._seams.in_thread(do, *args, **kw))
        except OSError as error:
            raise Refused(
                "unavailable", f"the operator's password cannot be kept: {error}"
            ) from error
        return done

    def _looked(self, _: None) -> None:
        self._looking = None

    def _failed(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure("the operator's account broke", failure)
        self._broken(failure)

    def _timely(self, waited: Deferred[T]) -> Deferred[T]:
        return within(self._seams.clock, self._request_timeout, waited, _late)


def _operator(tables: Tables) -> Account | None:
    return find(tables, OPERATOR)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")
