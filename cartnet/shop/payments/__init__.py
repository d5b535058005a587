"""Payments through Stripe, and payments that match no order.

Read in this order::

    tables.py     the unmatched payments
    commands.py   the commands that change them, and payment sessions
    sessions.py   opens and closes payment sessions in a shard's state machine
    clearing.py   records in a shard that a payment is still clearing, or has failed
    unmatched.py  records unmatched payments in the inventory's state machine
    machine.py    lists the tables, and passes each command to its rule
    results.py    the commands' results, and the API's responses
    calls.py      the API calls
    handlers.py   the groups' handlers for the internal calls
    records.py    makes the internal calls from any process
    transfer_qr.py  the QR code for a bank transfer in euros
    move_target.py  checks the order to which a payment is moved
    routes.py     a balancer's routes for the public calls
    stripe/       talks to Stripe
"""
