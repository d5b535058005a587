"""Checks a file's items against what the shop already has.

Read in this order::

    items.py         adapts each item to the shop's, and warns of doubtful changes
    findings.py      collects the rows that each warning lists
    edits.py         finds the edited cells of an export, by their digests
    price_changes.py uses the shop's prices to choose between two readings of a file's
    damage.py        recognises the SKUs and values that a spreadsheet has damaged
"""
