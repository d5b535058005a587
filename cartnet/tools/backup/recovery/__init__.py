"""``cartnet recover``: rebuilds a group that has lost its majority.

Read in this order::

    recover.py          chooses a surviving file, and makes its replica the only voter
    surviving_files.py  inspects the surviving files of a group
    guard.py            refuses a recovery while a majority may be running
"""
