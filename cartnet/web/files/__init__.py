"""Uploads and downloads.

Read in this order::

    routes.py            the routes that accept or return files
    upload_limits.py     limits the size and number of uploads
    retry.py             retries a call across an election
    catalogue.py         imports and exports the catalogue
    plan_runners.py      reads large files and workbooks in a child process
    sample.py            loads and removes the sample catalogue
    sample_items.py      the items of the sample catalogue
    order_export.py      streams orders as a CSV file
    order_rows.py        formats orders as CSV rows
    pictures.py          uploads and serves pictures of items
"""
