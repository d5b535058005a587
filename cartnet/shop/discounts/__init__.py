"""Discount codes. The inventory group stores them, and counts their uses.

Read in this order::

    calls.py        the API calls and their arguments
    selection.py    the items that a code or a sale applies to
    tables.py       the stored codes
    commands.py     the commands that change them
    results.py      codes as the API returns them
    rules.py        changes, checks and counts codes in the state machine
    once.py         limits a code to one use for each email address
    machine.py      lists the tables, and passes each command to its rule
    handlers.py     handles the calls in the inventory
    guess_limit.py  limits the rate at which customers can try unknown codes
"""
