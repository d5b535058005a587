"""The shard map: the list of the shop's shards, with their addresses and states.

It is stored by the directory, the Raft group that the balancers form.

Read in this order::

    tables.py          the stored map
    commands.py        the commands that change it
    rules.py           applies them, and chooses the shard of a new account
    machine.py         lists the tables, and passes each command to its rule
    calls.py           the internal calls that read and change the map
    handlers.py        handles those calls in the directory
    keeper.py          the leader's task that opens shards and keeps their rows current
    follower.py        each process's copy of the map
    clients.py         a client for each shard in that copy
    probe.py           finds out which shards respond
    release_gate.py    shuts out older processes before a new feature is used
    missing_shards.py  describes shards that the configuration lacks
"""
