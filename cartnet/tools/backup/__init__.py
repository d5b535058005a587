"""Backup, restore, recovery, and copying between engines.

Read in this order::

    archive.py         reads and writes that file
    backup.py          cartnet backup
    coverage.py        checks that a backup has every shard
    verification.py    cartnet backup --verify
    restore.py         cartnet restore
    live_shop.py       keeps a restore from replacing a running shop
    recover.py         cartnet recover
    recover_files.py   inspects the files that a group has left
    copy.py            cartnet copy
    group_copy.py      one group's tables in a working file
    file_reader.py     reads a group's tables from replica files
    file_writer.py     writes replica files for a new cluster
    pending_orders.py  finishes the checkouts and returns in a copy
    reconcile.py       makes the groups agree after data was lost
    consistency.py     checks that copies of all groups form a shop
"""
