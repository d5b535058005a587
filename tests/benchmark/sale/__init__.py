"""A flash sale over HTTP: ``python -m tests.benchmark.sale``.

Read in this order::

    __main__.py     the command: prepares the shop, runs the sale and checks the result
    guests.py       the visits of regular guests, and of those who come for the sale
    browser.py      the requests and retries of the storefront's scripts
    connections.py  lightweight HTTP and WebSocket clients
    tally.py        the times and errors of one phase, and their figures
"""
