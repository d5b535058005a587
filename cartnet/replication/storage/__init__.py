"""One SQLite file a replica: its log, its hard state and the state it has applied.

Read in this order::

    journal.py            the log and the hard state as tables (pure over a cursor)
    digest.py             a digest of the tables, kept as they are written
    schema.py             which tables there are, their definitions kept beside them
    apply.py              what an entry does to the machine's tables
    snapshot.py           the tables as rows, copied out at one index
    incoming_snapshot.py  a snapshot that comes, put in place at once
    transaction.py        what one commit holds
    read_ahead.py         what the next commands will need, after a start
    owner.py              whose file it is
    join_marker.py        beside a file: its group has changed its members
    recovery.py           one file goes on for a group that has lost its majority
    folders.py            names that outlast a power cut
    lock.py               one process a file
    claims.py             before the reactor runs: may this replica have this file?
    table_scan.py         all rows of a table, some hundred in one step
    syncs.py              syncs that have failed, whatever SQLite says
    database.py           threads and connections, over adbapi
    storage.py            what a replica holds in its hand
"""
