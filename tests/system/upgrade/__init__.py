"""A rolling upgrade from the previous release while customers shop.

It upgrades the processes in random order, and runs long enough for all tables to be
scrubbed::

    python -m tests.system.upgrade --minutes 3 --seed 7

Read in this order::

    __main__.py         the command line
    rolling_upgrade.py  one upgrade, from the first old process to the result
    groups.py           polls the groups' status and compares their digests
    clients.py          the clients, and the time that they wait
"""
