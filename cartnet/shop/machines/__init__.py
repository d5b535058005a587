"""The building blocks of the features' commands and rules.

The state machines are deterministic. They use no clock, randomness or floating point,
and sort every search whose order matters. They validate a command before its first
write, and return rejections instead of raising them.

Read in this order::

    machine.py            a feature's part of a state machine, and the dispatch
    callers.py            the identity of a staff member, API token or app
    commands.py           the base classes of the features' commands
    locks.py              the locks that commands declare for PostgreSQL
    results.py            the result of a command that returns nothing
    tables.py             the table of idempotency keys
    idempotency.py        stores outcomes by idempotency key
    stored_rejections.py  the rejection messages that must never change
    content_versions.py   the versions that reveal a concurrent edit
    preconditions.py      refuses an edit whose author has not seen the stored values
    old_rules.py          the format versions at which the rules have changed
    owner_notices.py      the queue of notices to be mailed to the owner
    daily_notices.py      the queue for the mails that the owner gets once a day
    restore_reviews.py    the table that records the latest restore
    revocations.py        the record of revocations and erasures, for restores
    common.py             the part that every kind of group has
"""
