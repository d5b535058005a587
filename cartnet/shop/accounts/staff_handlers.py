"""The inventory group's handlers for API tokens and staff rights."""

from collections.abc import Callable

from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import calls, staff_rules
from cartnet.shop.accounts.apps.calls import CREATE_APP_KEY, LIST_APPS, CreateAppKeyArgs
from cartnet.shop.accounts.apps.machine import Apps, list_apps
from cartnet.shop.accounts.operator import OperatorAccount
from cartnet.shop.accounts.results import AccountList, NewPassword, Staff, Tokens
from cartnet.shop.accounts.tables import StaffMemberRow
from cartnet.shop.accounts.totp import rules as totp
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.identity import FIND_STAFF, IdentityArgs, StaffRights
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.sessions.users import AccountIdentity


class StaffHandlers:
    """Handles the calls that manage and look up API tokens and staff rights."""

    def __init__(self, dispatcher: Dispatcher, operator: OperatorAccount) -> None:
        self._operator = operator
        self._dispatcher = dispatcher
        dispatcher.serve_unchecked(calls.CREATE_TOKEN, self._create_token)
        dispatcher.serve(calls.LIST_TOKENS, self._list_tokens)
        dispatcher.serve_unchecked(CREATE_APP_KEY, self._create_app_key)
        dispatcher.serve(LIST_APPS, self._list_apps)
        dispatcher.serve(calls.LIST_STAFF, self._list_staff)
        dispatcher.serve(FIND_STAFF, self._find_staff)
        dispatcher.serve(calls.IDENTIFY_STAFF, self._identify_staff)
        dispatcher.serve(calls.RESET_OPERATOR_PASSWORD, self._reset_operator_password)

    async def _create_token(
        self, context: RequestContext[calls.CreateTokenArgs]
    ) -> object:
        _require_generated(context.args.token)
        return await self._dispatcher.propose_command(context)

    async def _create_app_key(
        self, context: RequestContext[CreateAppKeyArgs]
    ) -> object:
        _require_generated(context.args.token, context.args.app_key, context.args.salt)
        return await self._dispatcher.propose_command(context)

    async def _list_apps(self, context: RequestContext) -> Apps:
        return await self._read_as_operator(
            context, lambda tables, _: list_apps(tables)
        )

    async def _list_tokens(self, context: RequestContext) -> Tokens:
        return await self._read_as_operator(context, staff_rules.list_tokens)

    async def _list_staff(self, context: RequestContext) -> Staff:
        return await self._read_as_operator(
            context, lambda tables, _: staff_rules.list_staff(tables)
        )

    async def _read_as_operator[T](
        self, context: RequestContext, query: Callable[[Tables, int], T]
    ) -> T:
        """Check that the caller is the operator, and run a query.

        The query is given the time on the group's replicated clock.
        """
        session = self._dispatcher.session_hash(context)
        now = self._dispatcher.store.now()

        def checked(tables: Tables) -> T:
            log_time = time_at(tables, now)
            rejection = staff_rules.reject_unless_operator(tables, session, log_time)
            return query(tables, log_time) if rejection is None else rejection.raise_()

        return await self._dispatcher.read_linearizable(context, checked)

    async def _find_staff(self, context: RequestContext[IdentityArgs]) -> StaffRights:
        user, created_at = context.args.user, context.args.created_at

        def query(tables: Tables) -> StaffRights:
            rights = staff_rules.rights_of(tables, user, created_at)
            return StaffRights(user, rights, bool(rights) and totp.is_required(tables))

        return await self._dispatcher.read(context, query)

    async def _identify_staff(
        self, context: RequestContext[calls.LocateArgs]
    ) -> AccountList:
        """List the staff accounts whose name equals or resembles the given one."""
        key = directory_key(context.args.username)
        rows = await self._dispatcher.read_linearizable(
            context,
            lambda tables: tables.select(StaffMemberRow, "TRUE ORDER BY username"),
        )
        return AccountList(
            [
                AccountIdentity(row.username, row.created_at)
                for row in rows
                if directory_key(row.username) == key
            ]
        )

    async def _reset_operator_password(self, _: RequestContext) -> NewPassword:
        return NewPassword(await self._operator.reset_password())


def _require_generated(*values: str | None) -> None:
    if None in values:
        raise ApiError(
            "bad_request",
            "send this call to a balancer, not to a shard: only balancers "
            "generate API tokens",
        )
