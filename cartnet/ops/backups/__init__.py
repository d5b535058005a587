"""Scheduled backups.

The cartnet backup command writes each file.

Read in this order::

    format.py    the layout of a backup file
    schedule.py  makes backups when they are due
    folder.py    lists and prunes scheduled backups
"""
