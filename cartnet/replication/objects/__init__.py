"""State as immutable structs, each of which is a row of a table.

Pure.

Read in this order::

    layout.py   maps structs to tables and columns
    tables.py   the object cache, and its deferred writes
    rows.py     computes the row changes for changed objects
    group.py    a group's id, log time and version
    machine.py  the interface of a state machine
    store.py    the interface of a group's store, on either engine
"""
