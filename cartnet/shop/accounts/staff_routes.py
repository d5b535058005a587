"""A balancer's routes for staff rights, API tokens and order feed subscribers."""

from __future__ import annotations

import base64
import hmac
from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.sessions.tokens import TOKEN_BYTES, hash_token

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from cartnet.base.environment import Environment
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.accounts.routes import AccountRoutes
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.routing.forwarder import Forwarder
    from cartnet.shop.routing.rights import RightsChecker


class StaffRoutes:
    """Forwards calls about staff, API tokens and subscribers to the inventory group.

    :ivar handlers: The handlers, by call name.
    :param accounts: Looks up the accounts that are to get rights.
    """

    def __init__(
        self,
        forwarder: Forwarder,
        rights: RightsChecker,
        accounts: AccountRoutes,
        environment: Environment,
    ) -> None:
        self._forwarder = forwarder
        self._rights = rights
        self._accounts = accounts
        self._token_bytes = environment.token_bytes
        self.handlers: Mapping[str, Callable[[RequestContext], Awaitable[object]]] = {
            "create_token": self._create_token,
            "put_staff": self._put_staff,
        }

    async def _put_staff(self, context: RequestContext) -> object:
        """Set a user's rights. Granting rights needs an existing account."""
        group, args = (
            self._forwarder.require_inventory_session(context.request),
            context.args,
        )
        staff_args = {"user": args.user, "rights": args.rights}
        if not args.rights:
            with suppress(ValueError):
                staff_args["user"] = canonical_username(args.user)
            return await self._forwarder.forward(context, group, staff_args, write=True)
        shard, found = await self._accounts.look_up(args.user, context.deadline)
        staff_args |= {"user": found.user, "created_at": found.created_at}
        response = await self._forwarder.forward(context, group, staff_args, write=True)
        # Revoke after the grant, when staff with fewer rights can no longer create a
        # link.
        await _revoke_resets(shard, found.user, context.deadline)
        return response

    async def forward(self, context: RequestContext) -> object:
        """Check the caller's right, then forward the call to the inventory group."""
        request = context.request
        right = CALLS[request.call].right
        assert right is not None, "every call on this route requires a right"
        user = await self._rights.confirm(request.session, right, context.deadline)
        inventory = self._forwarder.inventory
        if "by" in context.args.__struct_fields__:
            return await self._forwarder.forward_as_staff(context, inventory, user)
        return await inventory.call(
            request.call, request.args, resend=True, deadline=context.deadline
        )

    async def _create_token(self, context: RequestContext) -> object:
        """Create an API token, and send only its hash to the inventory group.

        With an idempotency key the token is derived from the request, so a retry
        returns the same token.
        """
        group, request = (
            self._forwarder.require_inventory_session(context.request),
            context.request,
        )
        secret = self._token_bytes(TOKEN_BYTES)
        if request.key is not None:
            message = msgspec.json.encode((request.key, context.args))
            secret = hmac.digest(str(request.session).encode(), message, "sha256")
        encoded = base64.urlsafe_b64encode(secret).decode()
        token = f"{group.group.name}.{encoded.rstrip('=')}"
        args = {**msgspec.to_builtins(context.args), "token": hash_token(token)}
        await self._forwarder.forward(context, group, args, write=True)
        return {
            "name": context.args.name,
            "token": token,
            "rights": context.args.rights,
        }


async def _revoke_resets(shard: Client, username: str, deadline: float) -> None:
    """Invalidate the password reset links of an account that has gained rights."""
    try:
        await shard.call(
            "revoke_resets", {"username": username}, resend=True, deadline=deadline
        )
    except ApiError as error:
        if error.code == "bad_request":
            return  # The shard runs an older release.
        raise ApiError(
            "timeout",
            "the rights were granted, but the account's password reset links "
            "may still work: repeat the call",
        ) from error
