"""What cartnet does a second, beside PostgreSQL and etcd, in one run on one machine.

Each load meets processes that have just been started on a copy of the same files, so no
figure depends on how fast another load was. Read in this order::

    __main__.py    the command
    work.py        what all systems are asked for, and what they have in common
    rates.py       the rows that are loads, system after system
    events.py      the other rows: starts, failover, snapshot, idling, WebSockets
    figures.py     what was measured, as a table
    load.py        clients that cost little
    shop.py        cartnet: of this checkout, of another, and on PostgreSQL
    filling.py     its users, carts and items, without their calls
    postgresql.py  PostgreSQL with the same work
    etcd.py        etcd with the same keys
    processes.py   what processes cost
    hops.py        a command of its own: the files that one call goes through
"""
