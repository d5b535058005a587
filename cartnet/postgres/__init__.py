"""Stores a group's objects in PostgreSQL instead of a replicated log.

Read in this order::

    connection.py       a non-blocking connection, driven by the reactor
    encoding.py         checks that the database can store every name
    pool.py             the connection pool and the database's clock
    transaction.py      runs synchronous code as a pipelined transaction
    backlog_queries.py  SQL for revisions and feed offsets that includes the backlog
    dialect.py          translates the state machines' SQL from SQLite's dialect
    server_state.py     detects that the database may have lost commits
    schema.py           creates and migrates one schema for each group
    backlog.py          gives sequence numbers to committed changes of orders
    objects.py          reads and writes the objects of one transaction
    locks.py            locks the rows that a command may change, in a fixed order
    sequences.py        keeps the sequences above the stored values
    restores.py         skips ids that a restored database may have handed out before
    older_releases.py   makes the database reject the writes of older releases
    rehearsal.py        reads whether the database holds a rehearsal
    blockers.py         finds the connections that lock the shop's tables
    heartbeat.py        a regular write, which shows whether the database is ready
    command_runner.py   applies a command inside its transaction
    store.py            the Store of one group, with retries and timeouts
    change_notifier.py  LISTEN and NOTIFY between the shop's processes
    leader_election.py  elects the process that runs the background jobs
    pictures.py         the picture store
    search_index.py     the tables from which searches are answered
    bulk.py             reads and writes whole tables, for ``cartnet copy``
    inspection.py       reads the state of the server, for ``cartnet doctor``
    gateway/            a stateless balancer in front of the database
"""
