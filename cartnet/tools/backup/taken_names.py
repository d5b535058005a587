"""Resolves usernames that have had accounts on two shards of a copied shop."""

from cartnet.shop.accounts import directory
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.customers import released_names
from cartnet.shop.shards import rules as shard_map
from cartnet.tools.backup.working_copy import ShopCopy


def release_taken_names(shop: ShopCopy) -> list[str]:
    """Erase the accounts whose names were registered again while their shard was lost.

    A lost shard erases these accounts itself when it rejoins the shop, but it may have
    been copied before it finished doing so. The username directory is copied last, so
    it knows every name's newest owner. Call this while the copy still has its shard
    map.

    :return: A note on each account.
    """
    homes, notes = shop.directory.objects, []
    for shard in shop.shards:
        name, objects = shard.group.name, shard.objects
        if not (epoch := shard_map.epoch(homes, name)):
            continue
        for account in objects.select(AccountRow, "TRUE ORDER BY username"):
            if directory.is_elsewhere(homes, account.username, name):
                guest = released_names.guest_name(account.username, epoch)
                while not released_names.hand_over(objects, account.username, guest):
                    pass
                notes.append(
                    f"The username {account.username} was registered again while "
                    f"{name} was lost. The old account is closed; its orders are kept."
                )
    return notes
