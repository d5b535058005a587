"""Creates the shop operator's (administrator's) account and its initial password.

The whole cluster gets a single initial password.
"""

import base64
from collections.abc import Callable
from typing import Final, Protocol

from twisted.internet.defer import CancelledError, Deferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.store import Store
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import EndSessions, SetOperatorPassword
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.accounts.rules import (
    find,
    may_have_old_sessions,
)
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.sessions.tables import SessionRow
from cartnet.shop.sessions.users import OPERATOR

PASSWORD_BYTES: Final = 15
"""The random bytes in a generated password, which encode to 20 characters."""


class InitialPasswordStore(Protocol):
    """Stores a generated password so that it survives a crash.

    See :mod:`cartnet.shop.accounts.password_file`. The methods may block on the disk,
    and may raise :class:`OSError`.
    """

    def read_pending(self) -> str | None:
        """Return the password that this replica proposed, if it awaits confirmation."""

    def write_pending(self, password: str) -> None:
        """Store a generated password durably, before proposing it through Raft."""

    def publish(self) -> None:
        """Make the pending password available to the operator, now that it is in
        effect.
        """

    def discard(self) -> None:
        """Discard this replica's pending password, as the account has another one."""


class OperatorAccount:
    """Creates the shop operator's account, and stores its generated password.

    A replica generates at most one initial password. The replica writes the password to
    disk before proposing it to the Raft group, and keeps it there until the account
    exists. Comparing that password with the account's hash then shows whether this
    replica's proposal won, even if the reply was lost, another leader was first, or the
    replica restarted.

    :param password: the configured password, or ``None`` to generate one.
    :param password_store: stores the generated password.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        *,
        password: str | None,
        password_store: InitialPasswordStore,
    ) -> None:
        self._store = store
        self._environment = environment
        self._passwords = passwords
        self._request_timeout = request_timeout
        self._logger = logger
        self._on_fatal_error = on_fatal_error
        self.configured = password
        self._password_store = password_store
        self._generated: str | None = None
        self._resolved = password is not None
        self._check: Deferred[None] | None = None
        self._stopped = False

    async def ensure_exists(self) -> None:
        """Create the account if it does not exist. Call this on the leader.

        :raises ApiError: if the caller should try again.
        """
        account = await self._with_timeout(self._store.read(_find_operator))
        if account is None:
            password_hash = await self._with_timeout(
                self._hash(await self._choose_password())
            )
            command = SetOperatorPassword(password_hash=password_hash)
            await self._with_timeout(self._store.propose(command))
            account = await self._with_timeout(self._store.read(_find_operator))
        if account is not None:
            await self._resolve_pending(account)

    async def end_unchecked_sessions(self) -> None:
        """End the sessions from before common passwords were flagged, on the leader.

        They stay if the account has the configured password, which is never flagged.

        :raises ApiError: if the caller should try again.
        """
        account = await self._with_timeout(self._store.read(_find_unchecked_operator))
        if account is None:
            return
        if self.configured is not None:
            verifying = self._passwords.verify(account.password_hash, self.configured)
            if await self._with_timeout(Deferred.fromCoroutine(verifying)):
                return
        await self._with_timeout(self._store.propose(EndSessions(OPERATOR)))

    async def reset_password(self) -> str | None:
        """Reset the operator's password, which ends all their sessions.

        :returns: the generated password, which also replaces the one in the password
            file, or None if the configured password was restored.
        :raises ApiError: if the caller should try again.
        """
        password = self.configured or self._generate_password()
        command = SetOperatorPassword(
            await self._with_timeout(self._hash(password)), True
        )
        await self._with_timeout(self._store.propose(command))
        if self.configured is not None:
            return None
        await self._on_disk(self._password_store.write_pending, password)
        await self._on_disk(self._password_store.publish)
        return password

    def on_applied(self) -> None:
        """Check whether the account got the password that this replica proposed.

        This is called after log entries have been applied.
        """
        if self._resolved or self._check is not None or self._stopped:
            return
        self._check = Deferred.fromCoroutine(self._check_pending())
        self._check.addErrback(self._on_check_failed)
        if self._check.called:
            self._check = None
        else:
            self._check.addBoth(self._on_check_done)

    def stop(self) -> None:
        """Cancel any running check of the pending password, and start no more."""
        self._stopped = True
        if self._check is not None:
            self._check.cancel()

    async def _choose_password(self) -> str:
        """Return the password to propose, first writing a generated one to disk."""
        if self.configured is not None:
            return self.configured
        password = await self._pending_password()
        if password is None:
            password = self._generated = self._generate_password()
        self._resolved = False
        await self._on_disk(self._password_store.write_pending, password)
        return password

    def _generate_password(self) -> str:
        random_bytes = self._environment.token_bytes(PASSWORD_BYTES)
        return base64.urlsafe_b64encode(random_bytes).decode()

    async def _pending_password(self) -> str | None:
        """Return the password that this replica generated, even before a restart."""
        if self._generated is None:
            proposed = await self._on_disk(self._password_store.read_pending)
            # A password may have been generated while the file was being read.
            self._generated = self._generated or proposed
        return self._generated

    async def _check_pending(self) -> None:
        try:
            if await self._pending_password() is None:
                # No password is pending. That only changes if this replica later
                # becomes the leader and generates one.
                self._resolved = True
                return
            account = await self._with_timeout(
                self._store.read(_find_operator, stale=True)
            )
            if account is not None:
                await self._resolve_pending(account)
        except ApiError as refused:
            # The next applied entry triggers another check.
            self._logger.info(
                "could not initialise the operator password: {message}",
                message=refused.message,
            )

    async def _resolve_pending(self, account: AccountRow) -> None:
        """Publish the pending password if the account has it, or else discard it."""
        if self._resolved:
            return
        password = await self._pending_password()
        if password is not None:
            verifying = self._passwords.verify(account.password_hash, password)
            if await self._with_timeout(Deferred.fromCoroutine(verifying)):
                await self._on_disk(self._password_store.publish)
            else:
                await self._on_disk(self._password_store.discard)
        self._generated = None
        self._resolved = True

    def _hash(self, password: str) -> Deferred[str]:
        return Deferred.fromCoroutine(self._passwords.hash(password))

    async def _on_disk[**P, T](
        self, function: Callable[P, T], *args: P.args, **kw: P.kwargs
    ) -> T:
        try:
            result: T = await self._with_timeout(
                self._environment.in_thread(function, *args, **kw)
            )
        except OSError as error:
            raise ApiError(
                "unavailable", f"could not store the operator password: {error}"
            ) from error
        return result

    def _on_check_done(self, _: None) -> None:
        self._check = None

    def _on_check_failed(self, failure: Failure) -> None:
        if failure.check(CancelledError):
            return
        self._logger.failure(
            "unexpected error while checking the operator password", failure
        )
        self._on_fatal_error(failure)

    def _with_timeout[T](self, deferred: Deferred[T]) -> Deferred[T]:
        return with_timeout(
            self._environment.clock, self._request_timeout, deferred, _timeout_error
        )


def _find_operator(tables: Tables) -> AccountRow | None:
    return find(tables, OPERATOR)


def _find_unchecked_operator(tables: Tables) -> AccountRow | None:
    """Return the operator's account if its sessions predate the password's check."""
    account = _find_operator(tables)
    if account is None or not may_have_old_sessions(tables, account):
        return None
    has_sessions = tables.select(SessionRow, "username = ? LIMIT 1", OPERATOR)
    return account if has_sessions else None


def _timeout_error() -> ApiError:
    return ApiError("timeout", "no answer in time")
