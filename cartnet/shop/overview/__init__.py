"""The owner's overview: sales by day, orders that need attention, and low stock.

Read in this order::

    calls.py    the API calls and their arguments
    results.py  the API's response, and each shard's part of it
    queries.py  counts a shard's orders and users, and adds up its sales
    routes.py   combines the shards' figures at a balancer
"""
