"""Scheduled backups (``[backup]``). The ``cartnet backup`` command writes each file.

Read in this order::

    format.py    the table of contents of a backup file
    folder.py    which files in the folder are good backups, and which may be deleted
    schedule.py  makes a backup when one is due, and reports the outcome
"""
