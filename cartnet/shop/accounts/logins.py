"""Login, logout and whoami, for customers and for the shop's operator."""

from functools import partial

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.logs.rate_limit import LogRateLimit
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import staff_rules
from cartnet.shop.accounts.calls import (
    CHECK_PASSWORD,
    ChangePasswordArgs,
    ConfirmedAccountArgs,
    CredentialsArgs,
    LoginArgs,
    ResetPasswordArgs,
)
from cartnet.shop.accounts.commands import CloseSession, OpenSession
from cartnet.shop.accounts.common_passwords import is_common
from cartnet.shop.accounts.passwords import Passwords, is_weak
from cartnet.shop.accounts.results import Session
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.accounts.totp.calls import PasswordArgs
from cartnet.shop.accounts.totp.codes import hash_code
from cartnet.shop.accounts.totp.commands import CodeAttempt
from cartnet.shop.accounts.totp.rules import CodeRefused
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.throttle import LoginAttempt, LoginFailures, rate_limited
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.tokens import (
    TOKEN_BYTES,
    hash_token,
    new_token,
    was_issued_for,
)


class Logins:
    """Handles ``login``, ``logout`` and ``whoami``, and checks passwords.

    :param shard: the shard's name, which ``whoami`` returns. It is ``None`` in the
        inventory group, where the shop's operator logs in.
    :param configured: the operator's configured password, never reported as common.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        passwords: Passwords,
        shard: str | None,
        logger: Logger,
        configured: str | None,
    ) -> None:
        self._configured = configured
        self._dispatcher = dispatcher
        self._passwords = passwords
        self._shard = shard
        self._failures = LoginFailures(dispatcher.environment.real_clock)
        self._logger = logger
        self._log_limit = LogRateLimit(logger, dispatcher.environment.clock)

    async def login(self, context: RequestContext[LoginArgs]) -> Session:
        """Check a username, a password and any second factor, and open a session.

        An unknown username takes the same time and gets the same response as a wrong
        password. Logins have no idempotency key: if the response is lost, nobody knows
        the session's token, and the unused session simply expires.
        """
        username, password = context.args.username, context.args.password
        stored_hash, is_first_check = await self._authenticate(context)
        new_hash = None
        if is_weak(stored_hash):
            # A login is the only time that the password is available to rehash.
            new_hash = await self.hash_password(context, password)
        random_bytes = self._dispatcher.environment.token_bytes(TOKEN_BYTES)
        token = new_token(
            self._dispatcher.store.group.name, random_bytes, new_hash or stored_hash
        )
        seconds = self._dispatcher.session_keep_alive.lifetime_seconds
        code = None
        if context.args.code:
            code = self.make_code_attempt(context, context.args.code)
        common = await self.is_common(password)
        command = OpenSession(
            username,
            stored_hash,
            hash_token(token),
            new_hash,
            seconds,
            code,
            is_common=common,
            is_first_check=is_first_check,
        )
        try:
            result = await self._dispatcher.propose(command, context.deadline)
        except ApiError as refused:
            if refused.code != "unauthenticated":
                raise
            # The stored hash has changed, perhaps because another login rehashed it.
            return await self.login(context)
        if isinstance(result, CodeRefused):
            if self._log_limit.allow():
                self._logger.info(
                    "login as {user} refused despite the right password: {reason}",
                    user=username,
                    reason=result.reason,
                )
            result.to_rejection("unauthenticated").raise_()
        return Session(token, username, common)

    async def check_password(self, context: RequestContext[LoginArgs]) -> object:
        """Fail as a login with a wrong password does, but never open a session."""
        await self._authenticate(context)
        return {}

    async def _authenticate(
        self, context: RequestContext[LoginArgs]
    ) -> tuple[str, bool]:
        """Check a password. Return its hash, and whether this is its first check."""
        username, password = context.args.username, context.args.password
        account, is_first_check = await self._dispatcher.read_linearizable(
            context, lambda tables: _find_account(tables, username)
        )
        if account is None and self._shard is None:
            # The operator's account is created just after the group's bootstrap. Until
            # then, do not report a correct password as wrong.
            NOT_BOOTSTRAPPED.raise_()
        stored_hash = None if account is None else account.password_hash
        wait = context.args.retry_after
        if wait is not None and _login_attempt(context, stored_hash).device is None:
            raise rate_limited(
                "too many failed logins from this address: try again later", wait
            )
        if not await self.verify_password(context, stored_hash, password):
            accounts.WRONG_CREDENTIALS.raise_()
        assert stored_hash is not None
        return stored_hash, is_first_check

    async def is_common(self, password: str) -> bool:
        """Return whether a password is common. The configured one never is."""
        common = await self._dispatcher.environment.in_thread(is_common, password)
        return common and password != self._configured

    def make_code_attempt(self, context: RequestContext, code: str) -> CodeAttempt:
        """Prepare the code of a second factor for the state machine to check."""
        request, environment = context.request, self._dispatcher.environment
        key = request.key or environment.token_bytes(TOKEN_BYTES).hex()
        attempt = hash_token(repr((request.call, request.session, key, code)))
        return CodeAttempt(attempt, hash_code(code), int(environment.wall()))

    async def verify_password(
        self,
        context: RequestContext[CredentialsArgs | ResetPasswordArgs],
        password_hash: str | None,
        password: str,
    ) -> bool:
        """Return whether a password is correct, throttling repeated failures.

        :param password_hash: the account's hash, or None if there is no such account.
        :raises ApiError: ``rate_limited`` after too many failures, or ``overloaded`` if
            the request's deadline passes first.
        """
        attempt = _login_attempt(context, password_hash)
        return (
            await self._find_correct_password(context, attempt, password_hash, password)
            is not None
        )

    async def confirm_password(
        self,
        context: RequestContext[
            ChangePasswordArgs | ConfirmedAccountArgs | PasswordArgs
        ],
        account: AccountRow,
        *passwords: str,
    ) -> str:
        """Return the first of the given passwords that is correct for a logged-in user.

        :raises ApiError: as :meth:`verify_password` does, or ``forbidden`` if none is
            correct. The code is not ``unauthenticated``, because the session is valid.
        """
        device = self._dispatcher.session_hash(context)
        attempt = LoginAttempt(account.username, context.args.address, device)
        correct = await self._find_correct_password(
            context, attempt, account.password_hash, *passwords
        )
        if correct is None:
            raise ApiError("forbidden", "The password is wrong.")
        return correct

    async def _find_correct_password(
        self,
        context: RequestContext,
        attempt: LoginAttempt,
        password_hash: str | None,
        *passwords: str,
    ) -> str | None:
        check_allowed = partial(self._failures.check, attempt)
        check_allowed()
        correct = None
        for password in passwords:
            verifying = self._passwords.verify(password_hash, password, check_allowed)
            if await self._dispatcher.wait_until(
                context.deadline, Deferred.fromCoroutine(verifying), _overloaded_error
            ):
                correct = password
                break
        is_correct = correct is not None
        (
            self._failures.record_success
            if is_correct
            else self._failures.record_failure
        )(attempt)
        if self._shard is None and (is_correct or self._log_limit.allow()):
            self._logger.info(
                "{call} as {user} from {address}: {outcome}",
                call=context.request.call,
                user=attempt.username,
                address=attempt.address or "an unknown address",
                outcome="right password" if is_correct else "wrong password",
            )
        return correct

    async def hash_password(self, context: RequestContext, password: str) -> str:
        """Hash a password, or fail with ``overloaded`` at the request's deadline."""
        hashing = self._passwords.hash(password)
        return await self._dispatcher.wait_until(
            context.deadline, Deferred.fromCoroutine(hashing), _overloaded_error
        )

    async def logout(self, context: RequestContext) -> object:
        """End the request's session."""
        session = self._dispatcher.session_hash(context)
        await self._dispatcher.propose(CloseSession(session=session), context.deadline)
        return {}

    async def whoami(self, context: RequestContext) -> dict[str, object]:
        """Return the session's user.

        For the operator or an API token, the response also lists its rights.
        """
        response: dict[str, object] = {"shard": self._shard}
        if self._shard is None:
            session = self._dispatcher.session_hash(context)
            now = self._dispatcher.store.now()
            staff = await self._dispatcher.read(
                context,
                lambda tables: staff_rules.find(tables, session, time_at(tables, now)),
            )
            if staff is None:
                UNAUTHENTICATED.raise_()
            response |= {"user": staff.user, "rights": staff.rights}
        else:
            user = self._dispatcher.user_query(context)
            response["user"] = await self._dispatcher.read(context, user)
        return {**response, "stale": True} if context.request.stale else response


def _find_account(tables: Tables, username: str) -> tuple[AccountRow | None, bool]:
    """Return an account, and whether this login is the first to check its password."""
    account = accounts.find(tables, username)
    return account, bool(account and accounts.may_have_old_sessions(tables, account))


def _login_attempt(
    context: RequestContext[CredentialsArgs | ResetPasswordArgs],
    password_hash: str | None,
) -> LoginAttempt:
    session, args = context.request.session or "", context.args
    is_known_device = (
        was_issued_for(session, password_hash or "") and password_hash is not None
    )
    device = hash_token(session) if is_known_device else None
    is_one_of_several = context.call is CHECK_PASSWORD
    return LoginAttempt(args.username, args.address, device, is_one_of_several)


def _overloaded_error() -> ApiError:
    return ApiError(
        "overloaded", "too many password checks are waiting: try again later"
    )
