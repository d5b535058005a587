"""Card payments through Stripe, and payments that match no order.

Read in this order::

    tables.py     payment sessions and unmatched payments
    commands.py   the commands that change them
    sessions.py   opens and closes payment sessions in a shard's state machine
    unmatched.py  records unmatched payments in the inventory's state machine
    results.py    their results and responses
    calls.py      the API calls
    stripe/       talks to Stripe
"""
