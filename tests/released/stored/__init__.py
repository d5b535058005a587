"""A shop as each release stored it, and tests that today's code loses none of it.

``../shop-VERSION.tar.xz`` has these folders. Each has a ``record.json`` with requests,
and the responses that the release gave after reopening the same data::

    replicas/    db/, the data folder of a stopped cluster, with its pictures
    backup/      shop.backup, made of that cluster while it ran
    offsite/     bucket/, to which that cluster uploaded (since 0.7.0)
    postgresql/  dump.sql from pg_dump, and db/ with the pictures

``python -m tests.released.stored`` wrote the latest release's archive. Do not write it
again to make a test pass: a later release adds an archive of its own. The modules are::

    shop.py        the shop's configuration, its processes and its clock
    history.py     the actions of staff and customers that fill it
    features.py    further actions, which use the features of format version 7
    books.py       further actions, which use those of format version 8
    version_9.py   further actions, which use those of format version 9
    version_10.py  further actions, which use those of format version 10
    version_11.py  further actions, which use those of format version 11
    version_12.py  further actions, which use those of format version 12
    version_13.py  further actions, which use those of format version 13
    record.py      the recorded requests and responses
    __main__.py    writes the archive
"""
