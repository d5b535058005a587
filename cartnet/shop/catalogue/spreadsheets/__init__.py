"""Imports and exports the catalogue as CSV files and workbooks.

Callers supply the file, a temporary database and the connection to the shop.

Read in this order::

    importer.py      the course of an import: reading, comparing and uploading
    reader.py        reads a file into items, errors and notices
    scratch.py       collections that are kept in a temporary database
    file_types.py    detects the file's format and yields rows of cells
    encodings.py     detects the encoding of a text file
    workbooks.py     reads Excel and LibreOffice workbooks
    headers.py       finds the header row and the role of each column
    column_names.py  the known column titles, in many languages
    platforms.py     the shop platforms whose exports are recognised, as data
    products.py      turns rows into products and their variants
    visibility.py    decides which rows are hidden
    values.py        converts and validates an item's fields
    options.py       the notation of named options in one cell
    prices.py        reads the price columns, and checks their unit and currency
    money.py         parses numbers and prices in any locale's notation
    currencies.py    recognises the currency in a title or a cell
    text.py          escapes formulas, strips HTML and quotes cells for messages
    import_plan.py   compares a file with the catalogue, and splits it into parts
    changes.py       finds the fields of an item that differ from the shop's
    report.py        the import report, for the terminal and the operator's page
    writer.py        exports the catalogue as CSV
    errors.py        the error that rejects a whole file
"""
