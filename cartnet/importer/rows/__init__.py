"""Reads any CSV file or workbook as rows of cells, whatever they mean.

The entry point is :func:`~cartnet.importer.rows.sheets.read_sheets`. It detects the
format, the encoding and the separator, and enforces the limits on size::

    for sheet in read_sheets(file):
        for number, cells in sheet.rows():
            ...

A tiny workbook can describe gigabytes of cells, so a server must read workbooks in a
child process with limited memory.

Read in this order::

    sheets.py          detects the file's format, and yields its sheets and their rows
    errors.py          the error that rejects a whole file
    code_pages.py      the encoding in which Excel saves text in each region
    encodings.py       decodes a text file, and picks the words that show a wrong guess
    csv_rows.py        splits CSV into cells
    workbooks.py       reads Excel and LibreOffice workbooks
    old_excel.py       reads the files of Excel 2 to 4
    xml_records.py     parses untrusted XML as a stream of records
    wxr.py             reads the posts of WordPress's own export
    workbook_parts.py  parses the XML parts of a zipped workbook
    sheet_layout.py    holds a sheet's hidden rows, struck-out cells and formats
    xls_layout.py      finds that layout in an .xls file
    xlsx_layout.py     finds it in an .xlsx file
    ods_layout.py      finds it, and the merged cells, in a LibreOffice file
    shown_cells.py     copies the values of merged cells, and finds errors and units
    corrections.py     applies the user's corrections to the cells
    letters.py         converts between the positions and the letters of columns
    text.py            escapes formulas, shortens texts and quotes cells for messages
"""
