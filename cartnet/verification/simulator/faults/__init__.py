"""Fault injection for a simulated cluster.

Read in this order::

    nemesis.py           picks the next fault or repair, and heals everything at the end
    victims.py           picks target replicas without losing a majority of disks
    hooks.py             tracks hooks on disks and hosts, so that they can be removed
    processes.py         crashes and pauses
    starvation.py        short, repeated stalls, which never end
    failpoints.py        named points at which a process is killed
    links.py             partitions, resets, delays and half-open connections
    frames.py            corrupt, truncated and oversized lines
    replays.py           duplicated and replayed Raft messages
    disks.py             slow, stalled, full, failing, wiped, outdated and corrupt disks
    clocks.py            wall clock jumps
    members.py           adding and removing replicas
    shards.py            adding, closing and reopening shards
    rollout.py           a rolling upgrade from the previous release
    upgrade_finisher.py  finishes that upgrade
"""
