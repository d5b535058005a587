"""Backup, restore, recovery, and copying between engines.

The shared steps, in reading order::

    pipeline.py        read, reconcile, verify, write
    working_copy.py    working copies of the groups' tables, and their checks
    workspace.py       temporary folders that are deleted even after an interruption
    file_reader.py     reads a group's tables from replica files
    file_writer.py     writes replica files for a new cluster
    ownership.py       gives the files that root writes to the service's user
    picture_sources.py reads all pictures from folders or PostgreSQL
    database.py        reads and writes a shop in PostgreSQL
    taken_names.py     settles the usernames that two shards have held
    target_shards.py   adapts a copy to the target's shards
    pending_orders.py  runs the features' rules that settle a copy's orders and stock
    order_numbers.py   finds the highest order number in the data that is dropped
    reconcile.py       makes the groups agree after data was lost

The commands and their own checks::

    backup.py          cartnet backup
    archive_file.py    creates its file, which has no name until it is complete
    picture_references.py  finds the pictures that a backup lacks
    verification.py    cartnet backup --verify
    restore.py         cartnet restore
    replacement.py     puts a restored shop in place of the present files
    data_folder.py     lets a restore read a stopped shop's data folder
    offsite.py         restores, lists and verifies the backups in a bucket
    watched_folder.py  gives up on a bucket whose network share hangs
    own_shop.py        asks the running shop which of those backups are its own
    later_data.py      collects the facts from the data that a restore leaves behind
    timelines.py       recognises a clone among that data
    carry_over.py      repeats the later revocations, erasures and unsubscribes
    order_access.py    repeats the later owners and private links of orders
    dropped.py         finds the changes of money and goods that a restore leaves out
    dropped_edits.py   finds the settings, items and accounts that it leaves out
    dropped_report.py  lists those losses, by time and by order number
    upload.py          the child process that uploads backups to a bucket
    live_shop.py       detects a running shop, which a restore must not replace
    copy.py            cartnet copy
    recovery/          cartnet recover
"""
