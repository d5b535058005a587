"""One member of one group, alive: its sockets, its driver, its calls.

Read in this order::

    interfaces.py          the seams: what calls see of a replica, what it asks of them
    config.py              which replica of which group one is
    replica.py             everything put together; its life from claim to end
    startup.py             what is made once its file has been read
    driver.py              the loop around Raft: messages, Ready, storage, replies
    flush_schedule.py      when its tables follow: members take turns
    ticker.py              ticks, and how many have passed
    pending.py             proposals and reads that wait for the log
    leadership.py          the leader's office: who has it, and handing it over
    log_time.py            the time that a leader stamps its commands with
    snapshots.py           snapshots on their way, sent and taken
    backup_source.py       its tables at one moment, for a backup
    peer_sessions.py       whom it meets and lets in, and what Raft hears of them
    bootstrap.py           whose files count: a group forms, a lost file is noticed
    peer_set.py            whom it keeps a connection to, and where they are
    reconfiguration.py     members are added, admitted, promoted and removed
    version_upgrade.py     which version its group speaks, and how the next one comes
    scrubber.py            damage to its file is looked for
    report.py              what it reports, when asked and to its log
    listener.py            the port: who may connect, how many
    inbound_connection.py  one connection: a peer's, a process's or a client's
    refusals.py            who was turned away, logged once
    request_dispatcher.py  a client's requests: in hand, answered, watched
    fault_gate.py          paused or isolated: what gets through
    gated_environment.py   endpoints behind the gate
    peers.py               this replica's own connections to the other members
    status.py              what is known of one replica at one moment
"""
