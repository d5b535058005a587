"""A recent release and today's code apply the same logs, and store the same rows.

During a rolling upgrade, a group has members on both releases and keeps the older
format version. Any other result of ``apply`` would make the members diverge. If a test
here fails, make the change depend on ``group.version(tables)``. The modules are::

    mixed_group.py  a group with one member on each release, which compares the two
    groups.py       a shop's groups, and the release's commands for them
    staff.py        random changes to the catalogue, the settings and the shard map
    customers.py    random accounts, checkouts, payments and refunds
    version_8.py    the commands that release 0.7.0 added
    version_9.py    the commands that release 0.8.0 added
    version_10.py   the commands that release 0.9.0 added
    version_11.py   the commands that release 0.10.0 added
    version_12.py   the commands that release 0.11.0 added
    version_13.py   the commands that release 0.12.0 added
"""
