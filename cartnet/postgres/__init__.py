"""Stores a group's objects in PostgreSQL instead of a replicated log.

Read in this order::

    connection.py       one connection, in the reactor's hands
    connections.py      those of a process, and the database's clock
    transaction.py      a function whose reads are asked for as it needs them
    dialect.py          the machines' SQL, as PostgreSQL takes it
    schema.py           one schema a group, with the tables of its objects
    objects.py          the objects of one transaction
    locks.py            what a command may change, locked in one order
    restores.py         skips ids that a restored database may have handed out before
    heartbeat.py        a regular write, which shows whether the database is ready
    command_runner.py   what a command does within its transaction
    store.py            a group whose commands are transactions, whatever ends meanwhile
    change_notifier.py  what other processes have changed
    leadership.py       the one process that does what must not be done by several
    bulk.py             whole tables at once, for a shop that moves in or out
    gateway/            a stateless balancer in front of the database
"""
