"""The internal calls by which the job for review requests reads a shard."""

from typing import Final

from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Timestamp
from cartnet.shop.product_reviews.calls import OrderArgs
from cartnet.shop.product_reviews.requests import shipments


class ListShipmentsArgs(Arguments, frozen=True):
    after_time: Timestamp
    after_index: Index
    until: Timestamp


LIST_SHIPMENTS: Final = Call(
    "list_shipments",
    ListShipmentsArgs,
    "replica",
    response=shipments.Shipments,
    group="shard",
    query=lambda tables, args: shipments.list_shipments(
        tables, (args.after_time, args.after_index), args.until
    ),
)

READ_CONSENTING_ORDER: Final = Call(
    "read_consenting_order",
    OrderArgs,
    "replica",
    response=shipments.ConsentingOrder,
    is_large=True,
    group="shard",
    query=lambda tables, args: shipments.read_consenting_order(tables, args.order),
)

CALLS: Final = (LIST_SHIPMENTS, READ_CONSENTING_ORDER)
