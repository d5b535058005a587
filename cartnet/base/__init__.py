"""Foundations that every other package uses.

Read in this order::

    errors.py       the error codes of all interfaces
    versions.py     the versions of files, tables and messages
    limits.py       size and time limits
    environment.py  interfaces to the clock, randomness, network, disk and threads
    resources.py    finds the files that ship with the package
    timeouts.py     timeouts, pauses and backoff on an injected clock
    quoting.py      makes untrusted text safe for messages and logs
    logs/           log files, the audit log and terminal output
"""
