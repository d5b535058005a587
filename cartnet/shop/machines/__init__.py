"""The shard and inventory state machines, assembled from the features' rules.

The state machines are deterministic. They use no clock, randomness or floating point,
and sort every search whose order matters. They validate a command before its first
write, and return rejections instead of raising them.

Read in this order::

    tables.py             the list of each machine's tables
    commands.py           the base classes of the features' commands
    locks.py              the locks that commands declare for PostgreSQL
    registry.py           the commands that each machine accepts
    results.py            the result of a command that returns nothing
    idempotency.py        stores outcomes by idempotency key
    stored_rejections.py  the rejection messages that must never change
    read_ahead.py         warms the cache with active users' rows
    shard.py              a shard's state machine
    inventory.py          the inventory's state machine
    factory.py            creates the machine for a kind of group
"""
