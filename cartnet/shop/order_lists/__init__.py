"""Numbered pages of all shards' orders, for programs that poll.

Read in this order::

    calls.py      the API calls, their arguments and their responses
    queries.py    counts a shard's matching orders, and lists their sort keys
    key_cache.py  keeps the sort keys of the lists that clients are paging through
    routes.py     merges the shards' sort keys at a balancer
"""
