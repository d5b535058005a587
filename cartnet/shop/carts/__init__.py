"""Shopping carts.

Read in this order::

    calls.py       the API calls and their arguments
    tables.py      the stored carts
    commands.py    the commands that change a cart
    results.py     carts as the API returns them
    rules.py       applies those commands in the state machine
    handlers.py    handles cart calls in a shard
    feed.py        sends cart changes to subscribers
    read_ahead.py  warms the cache with active users' rows
"""
