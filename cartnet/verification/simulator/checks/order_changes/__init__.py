"""Reference models and checks of swaps, additions and resent confirmations.

Read in this order::

    model.py   a shard's swaps, and the reasons for which it must refuse a change
    stock.py   the reasons for which the inventory must refuse a swap
    checks.py  the swaps of shards, inventory and callers against each other (O12, I8)
"""
