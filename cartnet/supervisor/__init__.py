"""Starts, kills and inspects replicas, in this process or in others.

Read in this order::

    interfaces.py          the Supervisor and HostedReplica protocols
    in_process.py          runs replicas in this process's reactor
    health.py              reports missing shards, backups and certificate expiry
    certificate_expiry.py  warns before certificates expire
    disk_space.py          measures the free space on a disk
    shop_section_check.py  warns while the hosts' [shop] sections differ
    child_processes.py     runs each replica in a child process
    child.py               the entry point of a child process
    lifeline.py            stops a child process when its parent exits
    cluster.py             controls any replica, whichever process runs it
    membership_admin.py    adds and removes replicas
    shard_admin.py         lists, adds, closes, opens and gives up shards
    shard_launcher.py      starts this host's replicas of added shards
"""
