"""Replicated state as immutable structs, each stored as a row of a table.

This package is deterministic and does no I/O except through a given cursor.

Read in this order::

    layout.py    maps structs to tables and columns
    tables.py    the object cache, and its deferred writes
    rows.py      computes the row changes for changed objects
    commands.py  the base of all commands, and rejections
    group.py     a group's id, log time and format version
    machine.py   the interface of a state machine
    store.py     the interface of a group's store, on either engine
"""
