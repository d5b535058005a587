"""The review that follows a restore, during which unpaid orders do not expire.

A restored shop lacks its last changes, so an order that looks overdue may have been
paid and shipped, and a refund that looks due may have been sent. Whatever restores a
group begins the review in that group's tables, before any process can act on them. The
inventory holds the shop's review, and a job keeps each shard's copy in step with it.

Read in this order::

    calls.py     the API calls and their arguments
    results.py   the review as staff see it
    commands.py  the commands of the inventory and of the shards
    rules.py     begins and finishes a review, and moves the payment deadlines
    machine.py   lists the tables, and passes each command to its rule
    queries.py   lists the orders to review
    handlers.py  handles the internal calls
    routes.py    gathers the review at a balancer
    job.py       carries the review between the inventory and the shards
"""
