"""The Raft consensus algorithm, as a state machine without I/O.

It follows Diego Ongaro's dissertation (2014), and numbers such as (3.4) refer to its
sections. As in etcd, time is counted in ticks, and the caller performs all writes and
sends.

Read in this order::

    messages.py           peer messages, log entries and the hard state
    raft.py               the Raft class: tick, step, propose, read, ready, advance
    votes.py              the rules for granting votes and pre-votes
    follower.py           the follower role
    candidate.py          the pre-candidate and candidate roles
    leader.py             the leader role: replication, commitment and reads
    progress.py           the leader's replication state and flow control per follower
    silence.py            measures a peer's silence, allowing for stalls of this process
    digests.py            detects replicas whose tables have diverged
    reads.py              linearizable reads with the read index protocol
    leader_preference.py  the preferred leader: election delays and leadership transfers
    log.py                the in-memory part of the log
    configurations.py     the cluster configurations in the log
    quorum.py             majority arithmetic
    timing.py             all durations, in ticks
"""
