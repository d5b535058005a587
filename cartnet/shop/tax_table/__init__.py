"""The tax table: tax rates by postcode, which refine the rates in the settings.

A table is too large for one log entry, so it is staged in parts, under a batch id. One
entry then makes that batch the shop's table, and a job deletes the previous batch.

Read in this order::

    tables.py    the stored rates and batches
    results.py   the rates of a place, and the API's responses
    lookup.py    finds the rates of an address
    check.py     finds the postcodes that no address can have
    commands.py  the commands that replace the table
    rules.py     applies those commands
    machine.py   lists the tables, and passes each command to its rule
    calls.py     the API calls and their arguments
    handlers.py  stages rates, and checks the table, in the inventory group
    job.py       deletes unused batches
"""
