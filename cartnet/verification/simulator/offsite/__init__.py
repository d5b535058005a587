"""The off-site backup in a simulated cluster, and checks of guarantees U1 to U5.

The backup consists of *chains*. A chain begins with a full backup, its *base*. Each
*round* then adds the log entries that the groups have committed since the previous
round.

Read in this order::

    options.py    the backup's limits and faults, drawn from the seed
    bucket.py     a bucket with outages, lost replies and late writes
    pictures.py   a client that uploads pictures, and the store that holds them
    uploaders.py  the child processes with which inventory leaders upload
    checks.py     compares the bucket and the uploaders' reports with the logs
    restores.py   replays every chain that was ever complete
    backup.py     connects all of these to a cluster, and injects the faults
"""
