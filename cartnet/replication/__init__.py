"""A replicated state machine over SQLite, built on Raft.

Read in this order::

    cluster/  groups, members and addresses
    raft/     the Raft algorithm, without I/O
    objects/  state as structs that are stored in tables
    storage/  the SQLite file of one replica
    rpc/      the protocol between processes
    replica/  one running member of a group
    client/   sends calls to a group and finds its leader
"""
