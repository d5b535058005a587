"""Lets staff send an order's confirmation again.

The call only records an order event, for which ``notifications`` sends the mail. Read
in this order::

    calls.py     the API call
    routes.py    a balancer's route, which checks that the shop sends mail
    handlers.py  a shard's handler
    machine.py   the log command, and its rule in a shard's state machine
"""
