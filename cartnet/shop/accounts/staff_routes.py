"""A balancer's routes for staff rights, API tokens and order feed subscribers."""

from __future__ import annotations

import base64
import hmac
from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.shop.accounts.session_tokens import TOKEN_BYTES, hashed
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.definitions import CALLS

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from cartnet.base.environment import Seams
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.accounts.rights import Rights
    from cartnet.shop.accounts.routes import AccountRoutes
    from cartnet.shop.api.forwarder import Routing
    from cartnet.shop.api.request_context import Asked


class StaffRoutes:
    """Forwards administrative calls to the inventory.

    :ivar methods: The handlers, by call name.
    :param accounts: Looks up the accounts that are to get rights.
    """

    def __init__(
        self, routing: Routing, rights: Rights, accounts: AccountRoutes, seams: Seams
    ) -> None:
        self._routing = routing
        self._rights = rights
        self._accounts = accounts
        self._token_bytes = seams.token_bytes
        self.methods: Mapping[str, Callable[[Asked], Awaitable[object]]] = {
            "create_token": self._create_token,
            "put_staff": self._put_staff,
        }

    async def _put_staff(self, asked: Asked) -> object:
        """Set a user's rights. Granting rights needs an existing account."""
        group, args = self._routing.operators_group(asked.request), asked.args
        named = {"user": args.user, "rights": args.rights}
        if not args.rights:
            with suppress(ValueError):
                named["user"] = canonical_username(args.user)
            return await self._routing.forward(asked, group, named, write=True)
        shard, found = await self._accounts.look_up(args.user, asked.deadline)
        named |= {"user": found.user, "created_at": found.created_at}
        answer = await self._routing.forward(asked, group, named, write=True)
        # Revoke after the grant, when staff with fewer rights can no longer create a
        # link.
        await _revoke_resets(shard, found.user, asked.deadline)
        return answer

    async def pass_on(self, asked: Asked) -> object:
        """Check the caller's right, then forward the call. The inventory trusts this
        check.
        """
        request = asked.request
        right = CALLS[request.call].right
        assert right is not None, "staff needs one for each of these"
        await self._rights.confirm(request.session, right, asked.deadline)
        return await self._routing.inventory.call(
            request.call, request.args, resend=True, deadline=asked.deadline
        )

    async def _create_token(self, asked: Asked) -> object:
        """Create an API token, and send only its hash to the inventory.

        With an idempotency key the token is derived from the request, so a retry
        returns the same token.
        """
        group, request = self._routing.operators_group(asked.request), asked.request
        made = self._token_bytes(TOKEN_BYTES)
        if request.key is not None:
            what = msgspec.json.encode((request.key, asked.args))
            made = hmac.digest(str(request.session).encode(), what, "sha256")
        drawn = base64.urlsafe_b64encode(made).decode()
        token = f"{group.group.name}.{drawn.rstrip('=')}"
        args = {**msgspec.to_builtins(asked.args), "token": hashed(token)}
        await self._routing.forward(asked, group, args, write=True)
        return {"name": asked.args.name, "token": token, "rights": asked.args.rights}


async def _revoke_resets(shard: Client, username: str, deadline: float) -> None:
    """Invalidate the password reset links of an account that has gained rights."""
    try:
        await shard.call(
            "revoke_resets", {"username": username}, resend=True, deadline=deadline
        )
    except Refused as refused:
        if refused.code == "bad_request":
            return  # The shard runs an older release.
        raise Refused(
            "timeout",
            "the rights are granted, but the account's password reset links may still"
            " work: repeat the call",
        ) from refused
