"""Finds the field that each cell of a row holds.

Read in this order::

    options.py parses the options for sheets, rows, columns and encoding
    sheets.py  finds the header of each sheet, and chooses the sheets to import
    preview.py the first rows of a file, for the import page
    rows.py    a row's cells by role, and the rows that are no products at all
    context.py the user's options, and other facts that apply to a whole file
    cells/     parses the text of single cells
    columns/   recognises a file's columns, and the shop platform that exported it
"""
