"""Replaces items of an unshipped order, and keeps its total, taxes and payment.

A swap is a saga, like a checkout. The shard checks the order and freezes it. The
inventory takes the new units and returns the old ones. The shard then rewrites the
lines. The checkout's coordinator drives these steps.

Read in this order::

    calls.py     the API calls and their arguments
    commands.py  the three commands, and the inventory's decisions
    rules.py     begins and finishes a swap in the shard
    stock.py     moves the stock in the inventory
    messages.py  builds the commands that pass between the two groups
    machine.py   lists the shard's table, and passes each command to its rule
"""
