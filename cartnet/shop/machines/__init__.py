"""The shard and inventory state machines, assembled from the features' rules.

Pure. They use no clock, randomness or float, and sort every search whose order matters.
They return refusals instead of raising them, and decide before the first write.

Read in this order::

    state.py               the stored structs, one for each table
    commands.py            the log commands of shards and the directory
    inventory_commands.py  the log commands of the inventory
    results.py             the results of commands and queries
    idempotency.py         remembers results by idempotency key
    shard.py               a shard's state machine
    inventory.py           the inventory's state machine
"""
