"""Handlers for account calls, from customers and from the shop's operator."""

from collections.abc import Callable
from typing import Final, Protocol
from urllib.parse import quote

from msgspec.structs import asdict, replace
from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import LOGIN_FAILURES_REMEMBERED_MAX
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import calls, email_lookup, shard_rules
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import (
    ChangeAccount,
    CreateAccount,
    CreateGuest,
    CreateResetToken,
    DeleteAccount,
    EndSessions,
    RevokeResets,
    SetPassword,
)
from cartnet.shop.accounts.common_passwords import common_password_error
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.accounts.other_shards import (
    ALIAS_PREFIX,
    find_by_alias,
    require_corrected,
    unavailable_without_balancer,
)
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.accounts.results import (
    Account,
    AccountCreated,
    AccountDeleted,
    AccountExists,
    FoundLogins,
    GuestSession,
    ResetLink,
)
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.accounts.totp.handlers import TotpHandlers
from cartnet.shop.accounts.usernames import skeleton
from cartnet.shop.addresses.mail_addresses import is_address
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.identity import GET_ACCOUNT, WHOAMI, AccountArgs, OwnAccount
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.throttle import RateLimit
from cartnet.shop.sessions.tokens import TOKEN_BYTES, hash_token, new_token
from cartnet.shop.sessions.users import GUEST_PREFIX, is_guest

RESET_MAILS_PER_HOUR_MAX: Final = 5
"""The most password reset mails sent to one account per hour."""


GUEST_LETTERS: Final = 16
"""The number of random letters in a guest's name, enough to make it unique."""

_A: Final = ord("a")

_AboutAccount = AccountArgs | calls.CreateResetArgs | calls.ChangePasswordArgs


class MailLink(Protocol):
    """Mails a password reset link."""

    def __call__(
        self, address: str, username: str, link: str, *, has_bought: bool
    ) -> None:
        """Mail ``link`` to ``address``.

        :param has_bought: whether the account has a paid or shipped order.
        """


class CorrectOrders(Protocol):
    """Gives an account's new email address to its open orders."""

    async def __call__(
        self,
        context: RequestContext,
        username: str,
        old: str | None,
        new: str,
        by: str | None,
    ) -> None:
        """Replace ``old`` with ``new``, in the name of the staff member ``by``."""


class CommonAccountHandlers:
    """The account calls that customers and the operator have in common."""

    def __init__(
        self, dispatcher: Dispatcher, passwords: Passwords, configured: str | None
    ) -> None:
        group = dispatcher.store.group
        shard = group.name if group.kind == "shard" else None
        self._dispatcher = dispatcher
        self._logins = logins = Logins(
            dispatcher, passwords, shard, dispatcher.logger, configured
        )
        dispatcher.serve(calls.LOGOUT, logins.logout)
        dispatcher.serve_unchecked(WHOAMI, logins.whoami)
        dispatcher.serve(GET_ACCOUNT, self._get)
        dispatcher.serve(calls.END_SESSIONS, self._end_sessions)
        dispatcher.serve(calls.LOGIN, logins.login)
        dispatcher.serve(calls.CHANGE_PASSWORD, self._change_password)
        TotpHandlers(dispatcher, logins)

    async def _find_account(self, context: RequestContext[_AboutAccount]) -> AccountRow:
        """Return the session's account or, for staff, the account of ``user``.

        :raises ApiError: ``unauthenticated`` or ``not_found``.
        """
        args = context.args
        if isinstance(args, calls.ChangePasswordArgs) or args.by is None:
            user = self._dispatcher.user_query(context)
        else:
            username = args.user

            def user(_: Tables) -> str:
                return str(username)

        def find(tables: Tables) -> AccountRow:
            name = user(tables)
            # An alias must not change its account, because balancers take it for a
            # guest's name, and so skip the checks of the account's rights.
            if context.call is GET_ACCOUNT and name.startswith(ALIAS_PREFIX):
                return find_by_alias(tables, name) or accounts.UNKNOWN_ACCOUNT.raise_()
            return accounts.find(tables, name) or accounts.UNKNOWN_ACCOUNT.raise_()

        return await self._dispatcher.read_linearizable(context, find)

    async def _get(self, context: RequestContext[_AboutAccount]) -> OwnAccount:
        account, now = await self._find_account(context), self._dispatcher.store.now()
        # Staff must not learn whose password is easy to guess.
        is_own = getattr(context.args, "by", None) is None

        def describe(tables: Tables) -> OwnAccount:
            details = accounts.to_response(tables, account, time_at(tables, now))
            is_unchecked = is_own and accounts.may_have_old_sessions(tables, account)
            return OwnAccount(
                **asdict(details),
                common_password=is_own and bool(account.common_password),
                unchecked_password=is_unchecked,
            )

        return await self._dispatcher.read_linearizable(context, describe)

    async def _change_password(
        self, context: RequestContext[calls.ChangePasswordArgs]
    ) -> OwnAccount:
        """Change the caller's password.

        If the account already has the new password, the call is treated as a retry.
        """
        account, args = await self._find_account(context), context.args
        if is_guest(account.username):
            raise ApiError("forbidden", "a guest has no password: create an account")
        matched = await self._logins.confirm_password(
            context, account, args.password, args.new_password
        )
        if matched != args.password:
            return await self._get(context)
        is_common = await self._logins.is_common(args.new_password)
        command = SetPassword(
            username=account.username,
            password_hash=await self._logins.hash_password(context, args.new_password),
            was=account.password_hash,
            session=self._dispatcher.session_hash(context),
            is_common=is_common,
        )
        details = await self._dispatcher.propose(command, context.deadline)
        return OwnAccount(**asdict(details), common_password=command.is_common)

    async def _end_sessions(self, context: RequestContext[AccountArgs]) -> object:
        account = await self._find_account(context)
        await self._dispatcher.propose(EndSessions(account.username), context.deadline)
        return {}


class CustomerAccountHandlers(CommonAccountHandlers):
    """Handles the calls about customers' accounts, on the shard that stores them.

    :param mail_link: Mails password reset links; None if the shop sends no mail.
    :param has_bought: A query for whether a user has a paid or shipped order.
    """

    def __init__(
        self,
        dispatcher: Dispatcher,
        passwords: Passwords,
        shop: ShopConfig,
        mail_link: MailLink | None,
        has_bought: Callable[[Tables, str], bool],
        correct_orders: CorrectOrders,
    ) -> None:
        super().__init__(dispatcher, passwords, None)
        environment = dispatcher.environment
        self._token_bytes = environment.token_bytes
        self._shop = shop
        self._mail_link = mail_link
        self._has_bought = has_bought
        self._correct_orders = correct_orders
        self._mail_limit = RateLimit(
            environment.real_clock,
            count_max=RESET_MAILS_PER_HOUR_MAX,
            seconds=3600,
            keys_max=LOGIN_FAILURES_REMEMBERED_MAX,
        )
        dispatcher.serve(calls.FIND_LOGINS, self._find_logins)
        dispatcher.serve(calls.CHECK_PASSWORD, self._logins.check_password)
        dispatcher.serve(calls.CREATE_ACCOUNT, self._create)
        dispatcher.serve(calls.CREATE_GUEST, self._create_guest)
        dispatcher.serve(calls.CHANGE_ACCOUNT, self._change)
        dispatcher.serve(calls.DELETE_ACCOUNT, self._delete)
        dispatcher.serve(calls.REQUEST_RESET, self._request_reset)
        dispatcher.serve(calls.CREATE_RESET, self._create_reset)
        dispatcher.serve(calls.RESET_PASSWORD, self._reset_password)
        dispatcher.serve(calls.REVOKE_RESETS, self._revoke_resets)

    async def _find_logins(
        self, context: RequestContext[calls.FindLoginsArgs]
    ) -> FoundLogins:
        email, has_bought = context.args.email, self._has_bought
        return await self._dispatcher.read_linearizable(
            context, lambda tables: email_lookup.find_logins(tables, email, has_bought)
        )

    # --- Creating accounts -----------------------------------------------------------

    async def _create(
        self, context: RequestContext[calls.CreateAccountArgs]
    ) -> Account:
        username, key = context.args.username, context.request.key
        store = self._dispatcher.store
        email = context.args.email or (username if is_address(username) else None)
        account = await self._dispatcher.read_linearizable(
            context, lambda tables: accounts.find(tables, username)
        )
        same_key = (
            account is not None and key is not None and key == account.creation_key
        )
        if account is not None and not (same_key and store.atomic_checkout):
            exists = AccountExists(username, account.password_hash, same_key)
            await self._require_retry_by_creator(context, exists)
        else:
            name_skeleton = skeleton(username)
            command = CreateAccount(
                username=username,
                password_hash=await self._logins.hash_password(
                    context, context.args.password
                ),
                key=key,
                email=email,
                skeleton=None if name_skeleton == username else name_skeleton,
                guest_session=self._guest_session(context),
                epoch=context.args.shard_epoch,
            )
            result = await self._dispatcher.propose(command, context.deadline)
            if isinstance(result, AccountExists):
                await self._require_retry_by_creator(context, result)
            else:
                assert isinstance(result, AccountCreated)
        return Account(username, store.group.name)

    def _guest_session(
        self, context: RequestContext[calls.CreateAccountArgs]
    ) -> str | None:
        """Return the hash of the guest session whose orders move to the new account.

        Return None if no orders are to move.
        """
        session = context.request.session
        if session is None or not context.args.keep_orders:
            return None
        return hash_token(session)

    async def _require_retry_by_creator(
        self, context: RequestContext[calls.CreateAccountArgs], exists: AccountExists
    ) -> None:
        """Reject a sign-up for a taken username, unless it retries the original one."""
        if not exists.same_key:
            raise ApiError("username_taken", "This username is taken: choose another.")
        # The idempotency key matches, so check that the password does too. It is not
        # stored with the key, because neither a password nor a fast hash of one may
        # enter the log. Compare it with the account's slow hash instead.
        password = context.args.password
        if not await self._logins.verify_password(
            context, exists.password_hash, password
        ):
            raise ApiError(
                "conflict",
                "This idempotency key already created the account with a different "
                "password: use a new key.",
            )

    async def _create_guest(self, context: RequestContext) -> GuestSession:
        """Open a guest session. If it is never used, it expires and leaves no data."""
        letters = [chr(_A + each % 26) for each in self._token_bytes(GUEST_LETTERS)]
        username = GUEST_PREFIX + "".join(letters)
        random_bytes = self._token_bytes(TOKEN_BYTES)
        store = self._dispatcher.store
        token = new_token(store.group.name, random_bytes, "")
        await self._dispatcher.propose(
            CreateGuest(username, hash_token(token), is_fresh=True), context.deadline
        )
        return GuestSession(token, username)

    # --- Changing and deleting accounts ----------------------------------------------

    async def _change(
        self, context: RequestContext[calls.ChangeAccountArgs]
    ) -> OwnAccount:
        # Whoever controls the email address can reset the password, so changing the
        # address requires the password.
        account = await self._account_to_change(context)
        while True:
            try:
                return await self._change_email(context, account)
            except ApiError as error:
                if not shard_rules.EMAIL_CHANGED_MEANWHILE.caused(error):
                    raise
            # The other change may have overwritten this one's addresses in the orders.
            account = await self._find_account(context)

    async def _change_email(
        self, context: RequestContext[calls.ChangeAccountArgs], account: AccountRow
    ) -> OwnAccount:
        """Change the open orders, and then the account, if it still has its address."""
        args, dispatcher = context.args, self._dispatcher
        command = ChangeAccount(account.username, args.email)
        if args.email:
            if versions.ALIAS_EMAILS.is_available(dispatcher.store.version):
                require_corrected(account, args.replaced_email, args.by)
            await self._correct_orders(
                context, account.username, account.email, args.email, args.by
            )
            command = replace(command, replaces=account.email or "")
        return OwnAccount(**asdict(await dispatcher.propose(command, context.deadline)))

    async def _delete(self, context: RequestContext[calls.DeleteAccountArgs]) -> object:
        if context.args.by is None:
            username = (await self._account_to_change(context)).username
        else:
            # Do not look the account up. A guest may have only orders left, and a retry
            # finds the account already deleted.
            username = context.args.user or ""
        command = DeleteAccount(username, context.args.fenced_ticket or 0)
        while True:
            with unavailable_without_balancer(context.args.fenced_ticket):
                result = await self._dispatcher.propose(command, context.deadline)
            assert isinstance(result, AccountDeleted)
            if result.done:
                return {}

    async def _account_to_change(
        self, context: RequestContext[calls.ConfirmedAccountArgs]
    ) -> AccountRow:
        """Return the account to change, after checking its owner's password.

        Staff and guests do not have to give a password.
        """
        account, args = await self._find_account(context), context.args
        if args.by is not None or is_guest(account.username):
            return account
        if args.password is None:
            raise ApiError(
                "bad_request",
                "password is missing: enter the account's current password",
            )
        await self._logins.confirm_password(context, account, args.password)
        return account

    # --- Password resets -------------------------------------------------------------

    async def _request_reset(
        self, context: RequestContext[calls.RequestResetArgs]
    ) -> object:
        """Mail a reset link to each selected account that has an email address.

        Neither the response nor its timing reveals whether an account exists.
        """
        if self._mail_link is None:
            raise ApiError(
                "forbidden",
                "this shop sends no mail: contact the shop for a password reset link",
            )
        args, dispatcher = context.args, self._dispatcher
        if args.username is not None:
            await self._mail_reset(context, args.username)
            return {}
        assert args.email is not None, "the arguments have a username or an address"
        # Each account that is found takes a commit, so respond before the search, as
        # soon as it is certain that this process can do it.
        await dispatcher.read_linearizable(context, lambda _: None)
        Deferred.fromCoroutine(self._mail_resets(context, args.email)).addErrback(
            lambda failure: dispatcher.logger.failure(
                "unexpected error while creating password reset links", failure
            )
        )
        return {}

    async def _mail_resets(self, context: RequestContext, email: str) -> None:
        """Mail a link to the accounts with an address, after the request has ended."""
        dispatcher = self._dispatcher
        deadline = dispatcher.environment.clock.seconds() + dispatcher.request_timeout
        context = replace(context, deadline=deadline)
        try:
            usernames = await dispatcher.read_linearizable(
                context,
                lambda tables: email_lookup.find(tables, email, self._has_bought),
            )
            for username in usernames:
                await self._mail_reset(context, username)
        except ApiError as error:
            dispatcher.logger.warn(
                "could not create a password reset link: {why}", why=error.message
            )

    async def _mail_reset(self, context: RequestContext, username: str) -> None:
        assert self._mail_link is not None
        try:
            self._mail_limit.admit(username)
        except ApiError:
            return  # Enough mails were sent recently; do not reveal that.
        token = await self._create_reset_token(context, username)
        # Read the address after storing the token, so that a later change of address
        # revokes the token.
        account, has_bought = await self._dispatcher.read_linearizable(
            context,
            lambda tables: (
                accounts.find(tables, username),
                self._has_bought(tables, username),
            ),
        )
        if account is not None and account.email is not None:
            link = self._link(username, token) or ""
            self._mail_link(account.email, username, link, has_bought=has_bought)

    async def _create_reset(
        self, context: RequestContext[calls.CreateResetArgs]
    ) -> ResetLink:
        username = (await self._find_account(context)).username
        if is_guest(username):
            accounts.UNKNOWN_ACCOUNT.raise_()
        token = await self._create_reset_token(context, username)
        return ResetLink(username, token, self._link(username, token))

    async def _create_reset_token(self, context: RequestContext, username: str) -> str:
        token = new_token("", self._token_bytes(TOKEN_BYTES), "")[1:]
        await self._dispatcher.propose(
            CreateResetToken(username, hash_token(token)), context.deadline
        )
        return token

    async def _revoke_resets(
        self, context: RequestContext[calls.RevokeResetsArgs]
    ) -> object:
        command = RevokeResets(context.args.username)
        await self._dispatcher.propose(command, context.deadline)
        return {}

    def _link(self, username: str, token: str) -> str | None:
        if self._shop.url is None:
            return None
        return f"{self._shop.url.rstrip('/')}/#/reset/{quote(username, '')}/{token}"

    async def _reset_password(
        self, context: RequestContext[calls.ResetPasswordArgs]
    ) -> object:
        args, now = context.args, self._dispatcher.store.now()
        reset = hash_token(args.reset_token)
        account, is_valid = await self._dispatcher.read_linearizable(
            context,
            lambda tables: (
                accounts.find(tables, args.username),
                shard_rules.may_reset(
                    tables, time_at(tables, now), args.username, reset
                ),
            ),
        )
        if is_valid:
            # Only a balancer without `versions.COMMON_PASSWORDS_REFUSED` sends this.
            if args.refuse_common:
                raise common_password_error()
            command = SetPassword(
                username=args.username,
                password_hash=await self._logins.hash_password(context, args.password),
                reset=reset,
            )
            await self._dispatcher.propose(command, context.deadline)
            return {}
        # The token is used up. If the new password is already set, this is a retry.
        current_hash = None if account is None else account.password_hash
        if not await self._logins.verify_password(context, current_hash, args.password):
            shard_rules.INVALID_RESET_LINK.raise_()
        return {}
