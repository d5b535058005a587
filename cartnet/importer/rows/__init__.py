"""Reads a file as rows of cells.

Read in this order::

    corrections.py applies the user's corrections to the cells
    scratch.py     collections that are kept in a temporary database
    text.py        escapes formulas, shortens texts and quotes cells for messages
    errors.py      the errors that reject a file or a row
    file_types.py  detects the file's format, and yields rows of cells
    encodings.py   detects the encoding of a text file
    code_pages.py  guesses which legacy code page a text is in
    csv_rows.py    splits CSV into cells
    workbooks.py   reads Excel and LibreOffice workbooks
    old_excel.py   reads the files of Excel 2 to 4
    appearance.py  finds the hidden rows and the number formats of a workbook
    feeds.py       reads product feeds in XML
    letters.py     converts between the positions and the letters of columns
"""
