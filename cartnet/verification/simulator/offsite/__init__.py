"""The off-site backup in a simulated cluster, and the checks of U1 to U5.

Read in this order::

    options.py    the backup's limits and faults, drawn from the seed
    bucket.py     a bucket with outages, lost replies and late writes
    pictures.py   a photographer, and the store of the pictures
    uploaders.py  the child processes of the inventory's leaders
    checks.py     compares the bucket and the uploaders' reports with the logs
    restores.py   replays every chain that was ever complete
    backup.py     connects all of these to a cluster, and injects the faults
"""
