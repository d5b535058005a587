"""A running replica: Raft, storage and the network, wired together.

Read in this order::

    interfaces.py          the interfaces between a replica and its application
    config.py              a replica's name, group and settings
    replica.py             :class:`Replica`, the entry point, and its life cycle
    startup.py             builds the components once the database is open
    driver.py              the loop around Raft: messages, storage and replies
    flush_schedule.py      staggers the members' flushes to their tables
    ticker.py              the timer that drives Raft's ticks
    pending_requests.py    proposals and reads that wait for the log
    leadership.py          redirects to the leader, and leadership transfer
    log_time.py            the clock with which a leader timestamps commands
    snapshots.py           sends, receives and installs snapshots
    backup_source.py       serves a consistent copy of the tables to a backup
    log_source.py          serves and holds log entries for an off-site backup
    peer_sessions.py       accepts or rejects peers, and reports them to Raft
    bootstrap.py           forms a new group, and detects lost or outdated files
    bootstrap_guard.py     keeps a group that has lost its data from starting empty
    peer_set.py            decides which peers to connect to, and at which address
    reconfiguration.py     adds, admits, promotes and removes members
    version_upgrade.py     raises the group's format version
    scrubber.py            checks the database for damage
    report.py              builds the status, and logs changes of state
    listener.py            the replica's port and its connection limits
    inbound_connection.py  one connection from a peer, a process or a client
    older_clients.py       tracks and refuses the clients of older releases
    request_dispatcher.py  tracks one connection's requests and watches
    fault_gate.py          fault injection: pauses or isolates a replica
    gated_environment.py   routes clock, disk and network through that gate
    peers.py               outbound connections to the other members
    status.py              the responses to ``status`` and ``heartbeat``
"""
