"""Changes that one order passes on to others, such as its additions.

On PostgreSQL, a command locks one order and records at most one event. So the command
that changes the *source* only stores a *step* for each *target*. The call's handler
then applies each step with a command of its own, and ``PaymentMoveJob`` takes over if
the handler is interrupted. Until then, a target accepts no other change by staff.

To add a kind of step, give it a struct in ``tables.py`` and a case in ``machine.py``.

Read in this order::

    tables.py    the stored steps, and their kinds
    planner.py   stores the steps that an order's change requires
    commands.py  the command that applies a step
    machine.py   the rule of that command
    runner.py    proposes those commands for a shard's handlers
"""
