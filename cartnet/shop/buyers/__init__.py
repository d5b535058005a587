"""The list of buyers. A buyer is an email address that has placed an order.

Read in this order::

    calls.py    the API calls, their arguments and their responses
    details.py  chooses a buyer's name, phone number and addresses from her orders
    queries.py  finds a shard's buyers, and reads their orders
    routes.py   merges the shards' buyers at a balancer, and adds up their orders
"""
