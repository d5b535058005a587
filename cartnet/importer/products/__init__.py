"""Turns fields into products and their variants.

Read in this order::

    reader.py         reads the chosen sheets of a file into one table of items
    table_reader.py   reads one sheet in two passes, with the next four packages
    list_rows.py      tells the products of a price list from headings, totals and notes
    parsed_file.py    the result of reading a file
    item_table.py     the items of a file, kept on disk with unique ids
    variant_prices.py splits a row that has a price for each of several variants
    structures.py     the ways in which files link the rows of one product
    completion.py     completes a row from its product, and gives it an id and a name
    variant_rules.py  BigCommerce's rules for the prices of variants
    options.py        reads the options of a variant
    findings.py       collects the rows that each warning lists
    edits.py          finds the edited cells of an export, by their digests
    price_changes.py  uses the shop's prices to choose between two readings of a file's
    values/           converts the fields of a row to an item's values
"""
