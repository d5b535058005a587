"""Imports and exports the catalogue as CSV files and workbooks, without any I/O.

Read in this order::

    reader.py        reads a whole file into items, errors and notices
    file_types.py    detects the file's format and yields rows of cells
    encodings.py     detects the encoding of a text file
    workbooks.py     reads Excel and LibreOffice workbooks
    headers.py       finds the header row and the role of each column
    column_names.py  the known column titles, in many languages
    platforms.py     the shop platforms whose exports are recognised, as data
    products.py      turns rows into products and their variants
    visibility.py    decides which rows are hidden
    values.py        converts and validates an item's fields
    money.py         parses numbers and prices in any locale's notation
    currencies.py    recognises the currency in a title or a cell
    text.py          escapes formulas, strips HTML and quotes cells for messages
    import_plan.py   compares a file with the catalogue, and splits it into batches
    report.py        the import report, for the terminal and the operator's page
    writer.py        exports the catalogue as CSV
    errors.py        the error that rejects a whole file
"""
