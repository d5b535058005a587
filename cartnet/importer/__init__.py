"""Imports the catalogue from spreadsheets and other shops' exports, and exports it.

An import has four stages, and each uses only the earlier ones. The package is pure:
callers supply the file, a temporary database and the connection to the shop.

Read in this order::

    importer.py  the course of an import: reading, comparing and uploading
    rows/        stage 1: reads any CSV file or workbook as rows of cells
    fields/      stage 2: decides which field of a product each cell holds
    products/    stage 3: converts those fields to products and their variants
    plan/        stage 4: compares the products with the shop's, and plans the changes
    writer.py    exports the catalogue as CSV
    uploads/     reads files of redirects, tax rates and tracking numbers
"""
