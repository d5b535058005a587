"""Checkouts and returns, which span a shard and the inventory.

Read in this order::

    allocation.py   allocates stock, and computes total, shipping and tax
    messages.py     the commands that pass between the two groups
    saga.py         the steps of one checkout or return
    coordinator.py  runs those steps on a shard's leader
"""
