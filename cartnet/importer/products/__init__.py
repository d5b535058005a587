"""Converts the fields of a file's rows to products and their variants.

``FileReader`` produces a ``ParsedFile``, without looking at the shop's catalogue.

Read in this order::

    reader.py          reads the chosen sheets of a file into one table of items
    table_reader.py    reads one sheet in two passes
    list_rows.py       tells a price list's products from headings, totals and notes
    variant_prices.py  splits a row that has a price for each of several variants
    structures.py      the ways in which files link the rows of one product
    completion.py      completes a row from its product, and gives it an id and a name
    options.py         reads the options of a variant
    option_readings.py reads the further options that only new products get
    choices.py         makes variants of the choices that a row lists in one cell
    fixed_options.py   reads the sizes and colours that all variants share
    colour_words.py    recognises the names of colours
    linked_options.py  makes Shopify's handles readable
    variant_rules.py   BigCommerce's rules for the prices of variants
    prices/            reads and checks the prices
    values/            reads all other values of an item
    edits.py           finds the edited cells of an export, by their digests
    parsed_file.py     the result of reading a file
    item_table.py      the items of a file, kept on disk with unique ids
    scratch.py         collections that are kept in a temporary database
    errors.py          the errors for an invalid cell and for too many items
"""
