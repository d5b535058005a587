"""Imports the catalogue from spreadsheets and other shops' exports, and exports it.

Callers supply the file, a temporary database and the connection to the shop.

Read in this order::

    importer.py     the course of an import: reading, comparing and uploading
    import_plan.py  the steps of an import that need no network
    options.py      parses the options for sheets, rows, columns and encoding
    reader.py       reads the chosen sheets of a file into one table of items
    sheets.py       finds the header of each sheet, and chooses the sheets to import
    corrections.py  applies the user's corrections to the cells
    table_reader.py reads one sheet in two passes, with the next four packages
    formats/        reads CSV files, workbooks and product feeds as rows of cells
    columns/        recognises the columns, and the platform that exported them
    products/       turns rows into products and their variants
    fields/         converts the cells of a row to the fields of an item
    list_rows.py    tells the products of a price list from headings, totals and notes
    parsed_file.py  the result of reading a file
    item_table.py   the items of a file, kept on disk with unique ids
    scratch.py      collections that are kept in a temporary database
    copied_pictures.py  replaces picture links with the shop's own copies
    comparison.py   compares a file's items with the catalogue
    review/         checks the items against the shop's, and merges edited exports
    changes.py      finds the fields of an item that differ from the shop's
    newer_fields.py the fields that an import leaves out during an upgrade
    report.py       the import report, for the terminal and the operator's page
    preview.py      the first rows of a file, for the import page
    writer.py       exports the catalogue as CSV
    text.py         escapes formulas, shortens texts and quotes cells for messages
    errors.py       the errors that reject a file or a row
"""
