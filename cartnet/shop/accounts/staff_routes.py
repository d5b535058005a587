"""A balancer's routes for staff rights and API tokens."""

import base64
from contextlib import suppress

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts import calls
from cartnet.shop.accounts.apps.calls import CREATE_APP_KEY, CreateAppKeyArgs, NewAppKey
from cartnet.shop.accounts.apps.keys import derive_key, derive_token
from cartnet.shop.accounts.results import NewToken
from cartnet.shop.accounts.routes import AccountRoutes
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.new_secret import new_secret
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.sessions.users import FORBIDDEN


class StaffRoutes:
    """Forwards calls about staff and API tokens to the inventory group.

    :param accounts: Looks up the accounts that are to get rights.
    """

    def __init__(
        self,
        routes: Routes,
        accounts: AccountRoutes,
        environment: Environment,
    ) -> None:
        self._forwarder = routes.forwarder
        self._routes = routes
        self._accounts = accounts
        self._token_bytes = environment.token_bytes
        routes.add(calls.CREATE_TOKEN, self._create_token)
        routes.add(CREATE_APP_KEY, self._create_app_key)
        routes.add(calls.PUT_STAFF, self._put_staff)

    async def _put_staff(
        self, context: RequestContext[calls.PutStaffArgs]
    ) -> msgspec.Raw:
        """Set a user's rights. Granting rights needs an existing account."""
        group, args = (
            self._forwarder.require_inventory_session(context.request),
            context.args,
        )
        staff_args: dict[str, object] = {"user": args.user, "rights": args.rights}
        if args.expected_version is not None:
            staff_args["expected_version"] = args.expected_version
        if args.if_absent:
            staff_args["if_absent"] = True
        elif not args.rights:
            with suppress(ValueError):
                staff_args["user"] = canonical_username(args.user)
            return await self._forwarder.forward(context, group, staff_args, write=True)
        # Check this before the lookup, which reveals whether the account exists.
        if not await self._routes.is_staff(context):
            FORBIDDEN.raise_()
        shard, found = await self._accounts.look_up(args.user, context.deadline)
        staff_args |= {"user": found.user, "created_at": found.created_at}
        response = await self._forwarder.forward(context, group, staff_args, write=True)
        # Revoke the account's password reset links only after granting the rights. From
        # then on, staff with fewer rights cannot create a new link.
        await _revoke_resets(shard, found.user, context.deadline)
        return response

    async def _create_token(
        self, context: RequestContext[calls.CreateTokenArgs]
    ) -> NewToken:
        """Create an API token, and send only its hash to the inventory group."""
        group = self._forwarder.require_inventory_session(context.request)
        secret = new_secret(context, self._token_bytes)
        encoded = base64.urlsafe_b64encode(secret).decode()
        token = f"{group.group.name}.{encoded.rstrip('=')}"
        args = {**msgspec.to_builtins(context.args), "token": hash_token(token)}
        await self._forwarder.forward(context, group, args, write=True)
        return NewToken(context.args.name, token, context.args.rights)

    async def _create_app_key(
        self, context: RequestContext[CreateAppKeyArgs]
    ) -> NewAppKey:
        """Create an app key. Its secret is never sent to the inventory group."""
        group = self._forwarder.require_inventory_session(context.request)
        key, secret, salt = derive_key(new_secret(context, self._token_bytes))
        token = hash_token(derive_token(group.group.name, salt, secret))
        args = msgspec.structs.replace(
            context.args, token=token, app_key=hash_token(key), salt=salt
        )
        await self._forwarder.forward(context, group, args, write=True)
        return NewAppKey(args.name, key, secret)


async def _revoke_resets(shard: Client, username: str, deadline: float) -> None:
    """Invalidate the password reset links of an account that has gained rights."""
    call = calls.REVOKE_RESETS(username=username)
    try:
        await send(shard.call, call, resend=True, deadline=deadline)
    except ApiError as error:
        raise ApiError(
            "timeout",
            "the rights were granted, but the account's password reset links "
            "may still work: repeat the call",
        ) from error
