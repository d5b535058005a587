"""A shop as each release stored it, and tests that today's code loses none of it.

``../shop-VERSION.tar.xz`` has these folders. Each has a ``record.json`` with requests,
and the responses that the release gave after reopening the same data::

    replicas/    db/, the data folder of a stopped cluster, with its pictures
    backup/      shop.backup, made of that cluster while it ran (since 0.4.0)
    offsite/     bucket/, to which that cluster uploaded (since 0.7.0)
    postgresql/  dump.sql from pg_dump, and db/ with the pictures

``../killed-VERSION.tar.xz`` has a second shop, which was killed under load.

The killed shops of 0.2.0 to 0.4.0 come from the commits ``f4e53ea``, ``df7f2ca`` and
``779e029``. The other shops of 0.2.0 and 0.3.0 come from those versions' last commits,
``a980fd2`` and ``0dd058b``, which can run them on PostgreSQL too.

To archive the latest release, add it to ``releases.py``, give it a ``version_N.py``,
and run ``python -m tests.released.stored``. That writes both archives, and extends
``changed_rows.json``. It needs the source archive of the release before, which creates
the empty replicas (since 0.14.0), so that they belong to an upgraded shop. Never write
an archive again to make a test pass. The modules are::

    releases.py    the archived releases, and their format versions
    shop.py        the shop's configuration, its processes and its clock
    history.py     the actions of staff and customers that fill it
    features.py    further actions, which use the features of format version 7
    books.py       further actions, which use those of format version 8
    version_9.py   further actions, which use those of format version 9
    version_10.py  further actions, which use those of format version 10
    version_11.py  further actions, which use those of format version 11
    version_12.py  further actions, which use those of format version 12
    version_13.py  further actions, which use those of format version 13
    version_14.py  further actions, which use those of format version 14
    version_15.py  further actions, which use those of format version 15
    record.py      the recorded requests and responses
    rows.py        the rows of the replica files, and those that reopening changes
    killed.py      the killed shop's configuration, files and acknowledged orders
    killer.py      puts that shop under load, and kills it
    __main__.py    writes the archives
"""
