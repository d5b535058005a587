"""Backup files, and the backups that a server makes by itself.

The commands are in :mod:`cartnet.tools.backup`. Read in this order::

    format.py        the layout of a backup file
    archive.py       reads and writes a backup file
    guarded_file.py  keeps that file from filling its disk
    completeness.py  decides which shards a backup needs
    running_shop.py  copies the groups' tables from their leaders
    schedule.py      runs cartnet backup when a backup is due
    folder.py        lists and prunes scheduled backups
    upgrade_copy.py  copies the data folder before an upgrade on one server
    go_back.py       writes the script that returns to that copy
    raise_order_number.py  keeps that script from reusing order numbers
    list_dropped_orders.py lists the orders that it would drop
    offsite/         continuous backups in a bucket
"""
