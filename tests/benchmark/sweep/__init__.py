"""Times every call, route and command once, in a small shop and in a large one.

The operations come from cartnet's own lists, so a new one is timed without being added
here. If the shop refuses it, ``test_sweep.py`` fails until it gets a case. Read in this
order::

    __main__.py    the command, and its table
    operations.py  lists the operations, and runs one
    cases.py       the arguments that an operation needs, and the operations to skip
    meter.py       measures processor time, and a shopper's longest wait
    shop.py        fills the shop, and makes the orders and accounts that cases use
    uploads.py     the files to upload, which grow with the shop
"""
