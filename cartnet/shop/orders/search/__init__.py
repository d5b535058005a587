"""The staff's search of one shard's orders.

Read in this order::

    criteria.py     the filters of a search, and an order's position in its results
    finder.py       finds a page of matching orders
    conditions.py   turns the criteria into SQL conditions
    words.py        splits a search's text into words, and spells out umlauts
    slices.py       chooses the orders that one read of a search examines
    page_search.py  runs a search slice by slice, in as many attempts as it needs
    interrupted.py  keeps the progress of searches that ran out of time
"""
