"""Makes PDF/A-3 files of invoices and credit notes, with an e-invoice inside.

A file depends only on its stored document, the translations, the fonts and the logo.
Amounts are copied from the document, and tax is never calculated again.

Read in this order::

    extra.py        checks whether the extra ``invoices`` is installed
    renderer.py     makes the files in a child process
    content.py      the translated texts of a document
    layout.py       arranges those texts on pages
    fonts.py        chooses fonts for them, and replaces missing characters
    net_amounts.py  divides each rate's net amount among the lines
    e_invoice.py    writes the XML of EN 16931
    xml_nodes.py    the XML elements for texts, dates and parties
    archive.py      combines pages, XML and metadata into PDF/A-3
"""
