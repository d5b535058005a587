"""The second factor of the operator and staff: TOTP (RFC 6238) and recovery codes.

A factor is stored beside its account: in the inventory group for the operator, and in a
shard for staff. The state machine checks each code, so that a code works once and every
guess is counted, whichever process receives it.

Read in this order::

    calls.py     the API calls, their arguments and their responses
    codes.py     computes secrets, codes and their hashes
    tables.py    the tables of factors and one-time codes
    commands.py  the log entries that change them
    rules.py     checks codes and limits guesses in the state machine
    machine.py   lists the tables, and applies the commands
    handlers.py  handles the calls in the account's group
    routes.py    routes the calls at a balancer, and makes the QR code
"""
