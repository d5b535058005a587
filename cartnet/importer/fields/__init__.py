"""Decides which field of a product each cell of a file holds.

``find_tables`` gives each column a role, such as ``price``. ``parse_rows`` then yields
a ``ProductRow`` for each row, which has the text of its cells by role.

Read in this order::

    tables.py        finds the header of each sheet, and chooses the sheets to import
    columns/         recognises the columns, and the platform that exported them
    product_rows.py  sorts a row's cells by role, and skips rows such as totals
    cells/           parses the text of single cells
    feeds.py         reads a product feed in XML as a sheet
    context.py       the user's options, and other facts that apply to a whole file
    options.py       parses the options for sheets, rows, columns and encoding
    preview.py       the first rows of a file, for the import page
    notices.py       the notices and remarks that are collected for the report
"""
