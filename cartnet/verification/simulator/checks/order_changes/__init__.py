"""Reference models and checks of swaps, additions and resent confirmations.

Read in this order::

    model.py      a shard's swaps, and the reasons for which it must refuse a change
    steps.py      the steps by which an order and its additions follow each other
    exchanges.py  how exchanges affect refunds and cancellations
    stock.py      the reasons for which the inventory must refuse a swap
    checks.py     compares the swaps of shards, inventory and callers (O12, I8)
"""
