"""The owner's overview: sales, sources, takings, waiting orders, and low stock.

Read in this order::

    calls.py         the API calls and their arguments
    results.py       the API's response, and each shard's part of it
    queries.py       counts a shard's orders and users, and adds up its sales
    handlers.py      counts a shard's orders by its clock
    sold.py          the rule for the orders that count as sold
    takings.py       adds up a shard's payments by method, and its units sold
    sources.py       adds up the visits, and joins them with the orders by source
    shard_reader.py  reads one shard's figures within a request's deadline
    routes.py        combines the shards' figures at a balancer
"""
