"""The shop's settings, which the inventory group stores and all processes follow.

Read in this order::

    model.py     the settings, with tax rates, shipping methods and payment methods
    tables.py    the row that stores them
    commands.py  the command that saves them
    rules.py     reads and saves them in the state machine
    cache.py     a process's copy of them
"""
