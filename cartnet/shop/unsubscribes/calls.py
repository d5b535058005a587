"""API calls and their arguments for unsubscribing."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Email
from cartnet.shop.unsubscribes import queries
from cartnet.shop.unsubscribes.commands import EraseUnsubscribe
from cartnet.shop.unsubscribes.results import (
    FoundUnsubscribe,
    SweepResult,
    Unsubscribe,
    Unsubscribes,
)

UnsubscribeToken = Annotated[
    str, Meta(max_length=2_048, description="the token in an unsubscribe link")
]
UnsubscribesCursor = Annotated[
    str,
    Meta(
        pattern=r"\A[^\x00-\x1f]{1,1024}\Z",
        description="the value of 'next' from the previous page",
    ),
]


class UnsubscribeArgs(Arguments, frozen=True):
    unsubscribe_token: UnsubscribeToken


class UnsubscribeCustomerArgs(Arguments, frozen=True):
    email: Email


class ListUnsubscribesArgs(Arguments, frozen=True):
    after: UnsubscribesCursor | None = None


UNSUBSCRIBE: Final = Call(
    "unsubscribe",
    UnsubscribeArgs,
    "anyone",
    "Unsubscribe from marketing, with the token from the link in a request for a"
    " review. It acts like `unsubscribe_customer` for the mail's recipient",
    http="POST /unsubscribe",
    errors=("not_found",),
    group="router",
)

UNSUBSCRIBE_CUSTOMER: Final = Call(
    "unsubscribe_customer",
    UnsubscribeCustomerArgs,
    "staff",
    "Void every marketing consent that an email address has given so far, in any letter"
    " case. The consents are removed from its orders at once, or when their shard is"
    " available again. The consent in a later order is valid. Repeating the call is"
    " harmless, but if the shop has had any order since, it updates the record's time"
    " and tells the owner again",
    http="POST /customers/unsubscribe",
    right="orders",
    group="router",
    audit="staff",
)

LIST_UNSUBSCRIBES: Final = Call(
    "list_unsubscribes",
    ListUnsubscribesArgs,
    "staff",
    f"List {queries.UNSUBSCRIBES_PER_PAGE} unsubscribed email addresses, sorted by"
    " address. An address stays in the list after a later consent",
    Unsubscribes,
    http="GET /unsubscribes",
    right="customers",
    is_large=True,
    group="inventory",
    query=lambda tables, args: queries.list_page(tables, args.after),
)


# --- Internal calls ------------------------------------------------------------------


class RecordArgs(Arguments, frozen=True):
    """Names an address, either directly or by its token."""

    email: Email | None = None
    unsubscribe_token: UnsubscribeToken | None = None
    by: str | None = None


class AddressArgs(Arguments, frozen=True):
    """Names an address. A folded one can be longer than ``Email`` allows."""

    email: str


class SweptArgs(AddressArgs, frozen=True):
    """Names an address, and the last order number whose consent is void."""

    last_number: Index


class RemoveConsentsArgs(SweptArgs, frozen=True):
    by: str | None = None


RECORD_UNSUBSCRIBE: Final = Call(
    "record_unsubscribe",
    RecordArgs,
    "replica",
    response=Unsubscribe,
    group="inventory",
)

FIND_UNSUBSCRIBE: Final = Call(
    "find_unsubscribe",
    AddressArgs,
    "replica",
    response=FoundUnsubscribe,
    group="inventory",
    query=lambda tables, args: FoundUnsubscribe(queries.find(tables, args.email)),
)

ERASE_UNSUBSCRIBE: Final = Call(
    "erase_unsubscribe",
    SweptArgs,
    "replica",
    group="inventory",
    command=EraseUnsubscribe,
)

REMOVE_CONSENTS: Final = Call(
    "remove_consents",
    RemoveConsentsArgs,
    "replica",
    response=SweepResult,
    group="shard",
)

CALLS: Final = (
    UNSUBSCRIBE,
    UNSUBSCRIBE_CUSTOMER,
    LIST_UNSUBSCRIBES,
    RECORD_UNSUBSCRIBE,
    FIND_UNSUBSCRIBE,
    ERASE_UNSUBSCRIBE,
    REMOVE_CONSENTS,
)
