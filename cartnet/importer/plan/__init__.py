"""Compares a file's products with the catalogue, and plans the changes.

Read in this order::

    import_plan.py     the steps of an import that need no network
    copied_pictures.py replaces picture links with the shop's own copies
    comparison.py      compares a file's items with the catalogue
    changes.py         finds the fields of an item that differ from the shop's
    newer_fields.py    the fields that an import leaves out during an upgrade
    report.py          the import report, for the terminal and the operator's page
    items.py           adapts each item to the shop's, and warns of doubtful changes
    damage.py          recognises the SKUs and values that a spreadsheet has damaged
"""
