"""Makes a returning shard give up the usernames that were taken while it was lost.

When a shard is declared lost, its usernames can be registered again on other shards. If
the shard then comes back, its old accounts with those names must be erased.

This runs on the directory's leader while the shard is in the state ``joining``. In that
state the shard serves no customers, and no more of its usernames can move to other
shards. The directory stores only hashes of most names, so the shard lists its accounts
page by page, and each is looked up in the directory. Every step is idempotent, so a new
leader simply starts again.
"""

from functools import partial

from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import directory
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.sender import send
from cartnet.shop.customers.calls import LIST_ACCOUNTS, RAISE_EPOCH, RELEASE_NAME
from cartnet.shop.sessions.users import AccountIdentity


async def release_taken_names(
    dispatcher: Dispatcher, shard: Client, epoch: int
) -> None:
    """Erase each account of a shard whose username is now assigned to another shard.

    :raises ApiError: The shard or the directory did not respond.
    """
    name, after = shard.group.name, ""
    # Raise the epoch first. The shard then refuses any delayed sign-up, which could
    # otherwise add an account that the scan below has already passed.
    await send(shard.call, RAISE_EPOCH(epoch=epoch), resend=True)
    while True:
        response = await send(shard.call, LIST_ACCOUNTS(after=after), resend=True)
        page = response.accounts
        if not page:
            return
        reading = dispatcher.store.read(partial(_select_taken, name, page))
        deadline = dispatcher.environment.clock.seconds() + dispatcher.request_timeout
        for account in await dispatcher.wait_until(deadline, reading, read_timed_out):
            release = RELEASE_NAME(user=account.user, created_at=account.created_at)
            await send(shard.call, release, resend=True)
        after = page[-1].user


def _select_taken(
    shard: str, accounts: list[AccountIdentity], tables: Tables
) -> list[AccountIdentity]:
    return [e for e in accounts if directory.is_elsewhere(tables, e.user, shard)]
