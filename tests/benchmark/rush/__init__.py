"""A flash sale over HTTP: ``python -m tests.benchmark.rush``.

Read in this order::

    __main__.py     the command: prepares the shop, runs the sale and checks the result
    shop.py         the settings, the catalogue and the item on sale
    guests.py       the visits of regular guests, and of those who come for the sale
    drop.py         the opening at a set time, and the guests who wait for it
    browser.py      the requests and retries of the storefront's scripts
    contents.py     the scripts, styles and pictures that each page needs
    connections.py  lightweight HTTP and WebSocket clients
    tally.py        the times and errors of one phase, and their figures
    compare.py      a separate command: the cost of guests, beside another version
    watchers.py     the messages about one item's stock, for that command
    phone.py        a real Chromium in the same shop
"""
