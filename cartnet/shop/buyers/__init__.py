"""The list of buyers. A buyer is an email address that has placed an order.

Read in this order::

    calls.py    the API calls, their arguments and their responses
    queries.py  finds a shard's buyers, and reads their orders
    routes.py   merges the shards' buyers at a balancer, and adds up their orders
"""
