"""Invoices and credit notes, as a shard stores them.

``orders/invoicing.py`` decides when a document is written, and the package ``books``
gives it its number.

Read in this order::

    results.py  a document, and its summary in an order
    calls.py    the internal call that reads a document
    tables.py   the stored documents, and the inventory's record that books are kept
    rules.py    stores and reads documents in a shard's state machine
    days.py     calendar days, as the API shows them and as tables store them
    pdf/        makes PDF files and e-invoices of documents
"""
