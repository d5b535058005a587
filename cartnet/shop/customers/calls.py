"""The internal calls by which a shard that was lost gives up usernames."""

from __future__ import annotations

from typing import Final

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.accounts.calls import IdentityArgs
from cartnet.shop.api.call import Call
from cartnet.shop.customers.commands import RaiseEpoch


class RaiseEpochArgs(Arguments, frozen=True):
    epoch: Index


class ListNamesArgs(Arguments, frozen=True):
    """Selects the page of usernames that follows the name in ``after``."""

    after: str = ""


RAISE_EPOCH: Final = Call(
    "raise_epoch", RaiseEpochArgs, "replica", group="shard", command=RaiseEpoch
)

LIST_ACCOUNTS: Final = Call(
    "list_accounts", ListNamesArgs, "replica", is_read=True, group="shard"
)

RELEASE_NAME: Final = Call("release_name", IdentityArgs, "replica", group="shard")

LIST_RELEASED_NAMES: Final = Call(
    "list_released_names", ListNamesArgs, "replica", is_read=True, group="shard"
)

CALLS: Final = (RAISE_EPOCH, LIST_ACCOUNTS, RELEASE_NAME, LIST_RELEASED_NAMES)
