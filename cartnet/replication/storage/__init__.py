"""A replica's SQLite database: its Raft log, hard state and applied state.

Read in this order::

    storage.py            the Storage class, which the replica uses
    workers.py            runs jobs on the connections, and closes them
    opening.py            prepares a database, and reads its state at start-up
    files.py              writes the markers; watches and quarantines the files
    scans.py              runs snapshots and scrubs beside reads and writes
    transaction.py        the transactions that append, apply and flush
    journal.py            the tables of the log and the hard state
    apply.py              applies one entry, including schema migrations
    digest.py             an incremental digest of the tables, and scrubbing
    schema.py             detects damaged and foreign table definitions
    snapshot.py           takes a snapshot of the tables
    incoming_snapshot.py  stages and installs a snapshot from the leader
    owner.py              the meta table: owner, storage ids and format version
    claims.py             locks a database and checks its owner at start-up
    lock.py               the lock file that allows one process per database
    join_marker.py        a marker file that prevents a second bootstrap
    traces.py             the files that show that a replica once had data
    open_files.py         detects that an open database was deleted or replaced
    recovery.py           recovers a group from one surviving database
    set_aside.py          counts the log entries that a recovery discarded
    database.py           SQLite connections and their threads
    local_files.py        the disk operations that need no SQLite
    syncs.py              detects failed fsync calls that SQLite hides
    table_scan.py         reads whole tables in chunks
    folders.py            creates and syncs folders durably
"""
