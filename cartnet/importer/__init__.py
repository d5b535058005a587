"""Imports the catalogue from spreadsheets and other shops' exports, and exports it.

Callers supply the file, a temporary database and the connection to the shop.

Read in this order::

    importer.py the course of an import: reading, comparing and uploading
    writer.py   exports the catalogue as CSV
    rows/       reads a file as rows of cells
    fields/     finds the field that each cell of a row holds
    products/   turns fields into products and their variants
    plan/       compares a file's products with the catalogue, and plans the changes
"""
