"""The shop's own copies of item pictures that were hosted on other sites.

``cartnet copy-pictures`` records which uploaded picture it has made from each URL. The
command can therefore continue after an interruption. A later catalogue import that
lists the same URLs also keeps using the copies.

Read in this order::

    calls.py     the API calls and their arguments
    tables.py    the stored copies
    commands.py  the log command that records a copy
    results.py   copies as the API returns them
    rules.py     finds copies, and points items at them
    machine.py   lists the table, and passes the command to its rule
"""
