"""Refunds of all or part of an order, restocking of refunded items, and disputes.

Read in this order::

    calls.py            the API calls and their arguments
    results.py          refunds as the API returns them
    amounts.py          calculates a refund and its tax from the prices paid
    tables.py           the stored refunds and disputes
    commands.py         the commands that create and complete them
    history.py          reads an order's refunds, now or at any of its events
    failures.py         recognises disputes and server errors among Stripe's failures
    disputes.py         reads an order's disputes, and finds the money that they cover
    restocks.py         records which units refunds and cancellations restock
    rules.py            creates and completes refunds in a shard's state machine
    moves.py            closes a refund whose money pays for another order
    shipping_hold.py    holds an order while Stripe's dashboard refunds all of it
    dispute_reports.py  applies Stripe's reports about disputes
    stripe_reports.py   applies Stripe's reports about refunds
    machine.py          lists the tables, and passes each command to its rule
    reconciliation.py   corrects the restocks after a restore
"""
