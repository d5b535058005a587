"""Assembles a server process from its replicas, clients and other services.

This is the only package that connects all the others.

Read in this order::

    roles.py               creates the services of a process from its plan
    replicas.py            assembles a replica, or a gateway on PostgreSQL
    handlers.py            creates a group's call handlers, for both engines
    clients.py             creates the clients of the groups and of Stripe
    pictures.py            assembles the picture store
    postgres_groups.py     creates the groups of a shop on PostgreSQL
    background_jobs.py     creates the jobs that the inventory's leader runs
    alerts.py              assembles the alert mails and the ping
    process.py             starts and stops one process
    old_copy_guard.py      keeps a shop closed whose files are older than its bucket
    refusal.py             stores that decision
    unclean_stops.py       skips numbers after a long interruption of a single server
    marker_files.py        the files that those three keep in the data folder
    last_upload.py         has a stopping process wait for the off-site backup
    system_environment.py  the real clock, randomness, network, disk and threads
    shard_lookup.py        reads the shard map before a process starts
    rehearsal_lookup.py    finds the rehearsal that an empty host joins
    command_reactor.py     runs a reactor for the length of one command
"""
