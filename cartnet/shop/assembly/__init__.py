"""Builds the API, the state machines and the request handlers from the features.

Read in this order::

    definitions.py         the registry of calls
    tables.py              the list of each machine's tables
    registry.py            the commands that each machine accepts
    shard_machine.py       a shard's state machine
    inventory_machine.py   the inventory's state machine
    machines.py            creates the machine for a kind of group
    shard_handlers.py      the handlers of a shard
    inventory_handlers.py  the handlers of the inventory
    directory_handlers.py  the handlers of a balancer
    router.py              routes every public call at a balancer
    rate_limits.py         the configured limits on calls per minute
    shop_info.py           the response to get_shop
    witnesses.py           asks the other groups whether a group once had data
"""
