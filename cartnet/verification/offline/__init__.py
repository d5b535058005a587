"""``cartnet check``: examines the files of a stopped cluster.

Read in this order::

    check.py      runs all checks
    files.py      copies and opens the replicas' files
    raft_logs.py  checks one group's logs (S1 to S3)
    digests.py    checks one group's tables (S4)
    shard_map.py  finds the shards that are not configured
"""
