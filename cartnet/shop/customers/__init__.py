"""Changes to an account that also concern its orders.

Read in this order::

    deletion.py        deletes an account, and the personal data in its orders
    guest_orders.py    moves a guest's orders to a new account
    returns.py         makes a shard that was lost give up the names taken meanwhile
    calls.py           the internal calls that it makes
    handlers.py        handles those calls in that shard
    commands.py        the commands that they propose
    tables.py          the names that the shard has given up
    released_names.py  applies those commands in the state machine
    machine.py         lists the tables, and passes each command to its rule
"""
