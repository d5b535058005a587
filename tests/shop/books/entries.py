"""Builds entries of the ledger."""

from cartnet.shop.books.results import LedgerEntry
from cartnet.shop.documents.results import RateTotal


def entry(index, net=100, **fields):
    return LedgerEntry(
        id=f"{index}-0",
        kind="invoice",
        order=f"shard-{index}",
        currency="EUR",
        decimals=2,
        total=net,
        taxes=(RateTotal(None, net, 0),),
        **fields,
    )
