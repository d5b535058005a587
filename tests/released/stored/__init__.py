"""A shop as release 0.5.0 stored it, and tests that today's version opens it whole.

``../shop-0.5.0.tar.xz`` has three folders. Each has a ``record.json`` with questions
and with the answers that the release gave after it had opened the same data again::

    replicas/    db/, the data folder of a stopped cluster, with its pictures
    backup/      shop.backup, made of that cluster while it ran
    postgresql/  dump.sql from pg_dump, and db/ with the pictures

``python -m tests.released.stored`` wrote the archive. Do not write it again to make a
test pass: a later release adds an archive of its own.

    shop.py      the shop's configuration, its processes and its clock
    history.py   what staff and customers do in it
    record.py    questions and answers
    __main__.py  writes the archive
"""
