"""Starts, kills and inspects replicas, in this process or in others.

Read in this order::

    interfaces.py          the Supervisor and HostedReplica protocols
    in_process.py          runs replicas in this process's reactor
    health.py              adds a process's health to its replicas' statuses
    certificate_expiry.py  warns before certificates expire
    disk_space.py          measures the free space on a disk
    maintenance.py         merges all hosts' reports on backups and certificates
    alarm_state.py         keeps what an alarm has counted for the next leader
    due_backups.py         remembers since when a backup has been due
    stalls.py              logs the stalls of this process, and warns of frequent ones
    checkout_reports.py    collects the reports of failing checkouts and payments
    problems.py            the list of problems, derived from the statuses
    alerts/                mails the problems, or pings a monitor if there are none
    periodic_check.py      the base class of checks that run in the background
    shop_section_check.py  warns while the hosts' [shop] sections differ
    group_waits.py         reports the groups whose leader cannot be reached
    child_processes.py     runs each replica in a child process
    child.py               the entry point of a child process
    lifeline.py            stops a child process when its parent exits
    cluster.py             controls any replica, whichever process runs it
    membership_admin.py    adds and removes replicas
    shard_admin.py         lists, adds, closes, opens and gives up shards
    upgrade_admin.py       finishes an upgrade
    shard_launcher.py      starts this host's replicas of added shards
"""
