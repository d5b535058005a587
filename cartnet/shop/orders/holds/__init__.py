"""The one answer to the question whether an order may be shipped.

Each reason not to ship is a *hold*, which is derived whenever it is needed. Everything
that ships an order, or offers it for shipping, uses the resulting list.

A withdrawal may be stored on another shard than its order. The job in
:mod:`cartnet.shop.withdrawals.holds_job` therefore copies it to that order as a *flag*.

Read in this order::

    kinds.py     each kind of hold, with its level, its rule and its SQL
    reads.py     adds the holds to an order, and selects the orders on hold
    refunded.py  finds the orders whose goods have been refunded
    linked.py    finds the orders to pack with an order, and an exchange's disputed ones
    flags.py     the table of flags, and the orders that a flag covers
    sync.py      stores a flag, and records the events of holds that lack their own
    calls.py     the job's calls to a shard
"""
