"""Guests' orders that a customer adds to an account, on its own shard or on another.

Read in this order::

    calls.py           ``keep_order``, and the internal calls to an account's shards
    rules.py           the commands that give an order to an account, and their rules
    handlers.py        handles these calls in a shard
    routes.py          routes ``keep_order``, and merges an account's lists of orders
    account_routes.py  deletes an account on all its shards
    reconciliation.py  links accounts to their orders again after a restore
"""
