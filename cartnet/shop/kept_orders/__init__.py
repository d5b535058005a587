"""Guests' orders that a customer adds to an account, on its own shard or on another.

An order *joins* an account, which then owns it, if the customer has the guest's session
and the order's email address. With only its private link, the account *keeps* it: it
lists the order, which stays the guest's.

Read in this order::

    calls.py           the public calls, and the internal calls to an account's shards
    rules.py           the commands that keep an order or make it join, and their rules
    handlers.py        handles these calls in a shard
    tickets.py         adds orders to an account on another shard
    routes.py          routes ``keep_order``, and merges an account's lists of orders
    login_routes.py    makes a guest's orders join the account that logs in
    account_routes.py  changes and deletes an account on all its shards
    reconciliation.py  links accounts to their orders again after a restore
    old_transfers.py   the rule by which 0.14.0 gave orders away, and its correction
    settlement_job.py  the background job that applies that correction
"""
