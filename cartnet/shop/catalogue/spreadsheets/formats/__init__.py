"""Reads CSV files, workbooks and product feeds as rows of cells.

Read in this order::

    file_types.py  detects the file's format, and yields rows of cells
    encodings.py   detects the encoding of a text file
    code_pages.py  guesses which legacy code page a text is in
    csv_rows.py    splits CSV into cells
    workbooks.py   reads Excel and LibreOffice workbooks
    old_excel.py   reads the files of Excel 2 to 4
    appearance.py  finds the hidden rows and the number formats of a workbook
    feeds.py       reads product feeds in XML
"""
