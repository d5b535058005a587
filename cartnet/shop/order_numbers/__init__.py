"""Lets staff raise the next order number.

Read in this order::

    calls.py    the API call and its argument
    machine.py  the command, and its rule in the inventory's state machine
"""
