"""Handles the calls about a second factor, in the group that stores the account."""

import base64

from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.accounts.totp import calls, codes, rules
from cartnet.shop.accounts.totp.commands import (
    BeginTotp,
    ConfirmTotp,
    CreateLoginCode,
    DisableTotp,
)
from cartnet.shop.accounts.totp.machine import NOT_BEGUN
from cartnet.shop.accounts.totp.tables import OneTimeCodeRow
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.sessions.users import OPERATOR


class TotpHandlers:
    """Sets up and removes second factors. An API token cannot, as it has no account."""

    def __init__(self, dispatcher: Dispatcher, logins: Logins) -> None:
        self._dispatcher = dispatcher
        self._logins = logins
        self._token_bytes = dispatcher.environment.token_bytes
        dispatcher.serve(calls.GET_TOTP, self._get)
        dispatcher.serve_unchecked(calls.BEGIN_TOTP, self._begin)
        dispatcher.serve(calls.CONFIRM_TOTP, self._confirm)
        dispatcher.serve(calls.DISABLE_TOTP, self._disable)
        dispatcher.serve(calls.REMOVE_TOTP, dispatcher.propose_command)
        if dispatcher.store.group.kind == "inventory":
            dispatcher.serve(calls.CREATE_LOGIN_CODE, self._create_login_code)

    async def _get(self, context: RequestContext) -> calls.TotpStatus:
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> calls.TotpStatus:
            username, condition = user(tables), "username = ? AND ends_at IS NULL"
            unused = tables.select(OneTimeCodeRow, condition, username)
            return calls.TotpStatus(rules.is_enabled(tables, username), len(unused))

        return await self._dispatcher.read_linearizable(context, query)

    async def _begin(
        self, context: RequestContext[calls.PasswordArgs]
    ) -> dict[str, str]:
        username = await self._confirm_password(context)
        secret = base64.b32encode(self._token_bytes(codes.SECRET_BYTES)).decode()
        session = self._dispatcher.session_hash(context)
        command = BeginTotp(username, session, codes.SECRET_PREFIX + secret)
        await self._propose(context, command)
        return {"secret": secret}

    async def _confirm(
        self, context: RequestContext[calls.ConfirmTotpArgs]
    ) -> calls.RecoveryCodes:
        user = self._dispatcher.user_query(context)
        factor = await self._dispatcher.read_linearizable(
            context,
            lambda tables: rules.find(tables, user(tables)) or NOT_BEGUN.raise_(),
        )
        token = str(context.request.session)
        recovery_codes = codes.derive_recovery_codes(factor.secret, token)
        command = ConfirmTotp(
            factor.username,
            self._dispatcher.session_hash(context),
            self._logins.make_code_attempt(context, context.args.code),
            tuple(map(codes.hash_code, recovery_codes)),
        )
        await self._propose(context, command)
        return calls.RecoveryCodes(recovery_codes)

    async def _disable(self, context: RequestContext[calls.DisableTotpArgs]) -> object:
        username = await self._confirm_password(context)
        code = self._logins.make_code_attempt(context, context.args.code)
        session = self._dispatcher.session_hash(context)
        await self._propose(context, DisableTotp(username, code, session))
        return {}

    async def _create_login_code(self, context: RequestContext) -> calls.OneTimeCode:
        random_bytes = self._token_bytes(codes.SHORT_CODE_BYTES)
        # The prefix keeps the audit log from taking this for a recovery code.
        code = f"admin-{codes.format_one_time_code(random_bytes)}"
        await self._propose(context, CreateLoginCode(OPERATOR, codes.hash_code(code)))
        return calls.OneTimeCode(code)

    async def _confirm_password(
        self, context: RequestContext[calls.PasswordArgs]
    ) -> str:
        """Check the caller's password, and return their username."""
        user = self._dispatcher.user_query(context)
        account = await self._dispatcher.read_linearizable(
            context,
            lambda tables: (
                accounts.find(tables, user(tables)) or accounts.UNKNOWN_ACCOUNT.raise_()
            ),
        )
        await self._logins.confirm_password(context, account, context.args.password)
        return account.username

    async def _propose(self, context: RequestContext, command: Command) -> None:
        result = await self._dispatcher.propose(command, context.deadline)
        if isinstance(result, rules.CodeRefused):
            # The error is not ``unauthenticated``, because the session is valid.
            result.to_rejection("forbidden").raise_()
