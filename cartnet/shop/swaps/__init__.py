"""Replaces items of an unshipped order, and keeps its total, taxes and payment.

A swap is a saga, like a checkout. The shard checks the order and freezes it. The
inventory takes the new units and returns the old ones. The shard then rewrites the
lines. The checkout's coordinator drives these steps.

Read in this order::

    calls.py       the API calls and their arguments
    commands.py    the three commands, and the inventory's decisions
    rules.py       begins and finishes a swap in the shard
    lines.py       splits and merges an order's lines, with their amounts and texts
    stock.py       moves the stock in the inventory
    rejections.py  the reasons why a swap fails
    machine.py     applies each of the shard's two commands only once
    messages.py    builds the commands that pass between the two groups
    saga.py        a swap's next step, and its outcome
    shipping.py    checks that the new items suit the order's shipping
    handlers.py    begins a swap, and waits for its saga
    routes.py      checks the rights, and finds the order's shard
    reconciliation.py  corrects the swapped stock after a restore
"""
