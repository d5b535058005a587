"""Sessions, which tell the handlers and rules of every feature who is calling.

Logging in and out belongs to :mod:`cartnet.shop.accounts`.

Read in this order::

    users.py     the kinds of user, and the rights of staff
    tokens.py    creates and recognises session tokens
    tables.py    the stored sessions
    commands.py  the command that keeps a session alive
    rules.py     looks up and extends sessions in a state machine
    machine.py   lists the tables, and passes each command to its rule
"""
