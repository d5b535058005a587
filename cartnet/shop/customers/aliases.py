"""Tells an account's orders on other shards from the orders of guests, at a balancer.

Such orders belong to the account's alias, which looks like a guest's name. They count
as a guest's if the account is gone, or if a restore has made it forget their shard.
"""

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX
from cartnet.shop.api.identity import GET_ACCOUNT
from cartnet.shop.api.sender import send
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.sessions.users import OPERATOR


async def is_in_use(
    forwarder: Forwarder, user: str | None, shard: Client, deadline: float
) -> bool:
    """Return whether ``user`` is the alias of an account that knows of a shard."""
    if user is None or not user.startswith(ALIAS_PREFIX):
        return False
    call = GET_ACCOUNT(user=user, by=OPERATOR)
    for home in await forwarder.shards.all(deadline):
        try:
            account = await send(home.call, call, resend=True, deadline=deadline)
        except ApiError as error:
            if error.code != "not_found":
                raise
        else:
            return shard.group.name in account.other_shards
    return False
