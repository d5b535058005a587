"""Files that shops have -> items, and back: pure, whatever has written them.

Read in this order::

    reader.py        a whole file -> items, with all that is wrong
    file_types.py    a file -> rows of cells
    encodings.py     bytes -> text
    workbooks.py     the same of Excel and LibreOffice
    headers.py       which column says what
    column_names.py  what columns are called, in exports and price lists
    platforms.py     the shop platforms whose exports are recognised, as data
    products.py      rows -> what is for sale, in its sizes and colours
    visibility.py    decides which rows are hidden
    values.py        texts -> an item's fields
    money.py         numbers as people write them
    currencies.py    recognises the currency in a title or a cell
    text.py          text as spreadsheets and web pages have it
    import_plan.py   what a file changes in a catalogue, and the parts it is sent in
    report.py        all that, for a terminal and for a page
    writer.py        the catalogue as a file
    errors.py        how a file is refused as a whole
"""
