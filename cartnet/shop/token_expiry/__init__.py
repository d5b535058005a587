"""Warns the owner before an API token that is in use expires. App keys never expire.

Read in this order::

    usage.py    records when each token was last used
    machine.py  the command that queues the warnings, and its rule
    job.py      proposes that command when a warning is due
"""
