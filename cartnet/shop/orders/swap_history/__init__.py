"""An order's swaps, and the lines that it had before each.

Responses need these, so they are here and not in :mod:`cartnet.shop.swaps`, which makes
the swaps.

Read in this order::

    tables.py  the stored swaps
    reads.py   reads an order's swaps and its earlier lines
"""
