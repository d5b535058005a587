"""Redirects from the URLs of the owner's previous shop to this shop's pages.

If an old address contains an item's handle (its name in URLs), it leads to that item.
Otherwise, it leads to the target of a stored redirect. The inventory group stores both
the items and the redirects.

Read in this order::

    paths.py     compares addresses, and finds the handle in one
    calls.py     the API calls and their arguments
    tables.py    the stored redirects
    commands.py  the commands that change them
    results.py   redirects as the API returns them
    rules.py     reads and changes redirects in the state machine
    machine.py   lists the tables, and passes each command to its rule
    lookup.py    finds where an address leads, and lists the sources' hashes
    handlers.py  handles changes in the inventory group
    routes.py    keeps requests for unknown addresses away from that group
"""
